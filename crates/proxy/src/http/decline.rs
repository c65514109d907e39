//! How a client's proxy allows a server's sidecar to decline a request, and how that sidecar does so (ADR 41).
//!
//! A decline makes the client send even a POST again, so it must repeat the random token of the request. Every version of the
//! proxy removes the request's header, so no application knows the token.

use std::time::Duration;

use http::{HeaderMap, HeaderName, HeaderValue, Response, StatusCode};
use mesh::request::{Decline, parse_value};

use crate::http::body::{self, Body};

static MAY_DECLINE: HeaderName = HeaderName::from_static("x-isthmus-spill");
static DECLINED: HeaderName = HeaderName::from_static("x-isthmus-declined");
static USUAL_LATENCY: HeaderName = HeaderName::from_static("x-isthmus-usual-ms");

/// Asks a sidecar to say if its application has not seen the request.
#[derive(Debug, Clone)]
pub(crate) struct DeclineToken(HeaderValue);

/// Why the application has not seen a request that has a token.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Unserved {
    Declined(Decline),
    /// By a policy or a limit. The response is the usual one for that.
    Refused,
}

impl Unserved {
    const ALL: [Self; 3] = [Self::Declined(Decline::Overloaded), Self::Declined(Decline::Failing), Self::Refused];

    fn as_str(self) -> &'static str {
        match self {
            Self::Declined(why) => why.as_str(),
            Self::Refused => "refused",
        }
    }
}

/// The decline tokens of one destination. All its requests share them, so that HPACK sends each once.
#[derive(Debug)]
pub(crate) struct DeclineTokens {
    pub(crate) declinable: DeclineToken,
    /// The token with a plus sign, which asks the pod to decline at the first sign of a queue.
    pub(crate) if_idle: DeclineToken,
    /// A negative token permits no decline.
    pub(crate) refusable: DeclineToken,
}

impl Default for DeclineTokens {
    fn default() -> Self {
        let token = rand::random_range(1..i64::MAX);
        let if_idle = HeaderValue::try_from(format!("{token:+}")).unwrap_or_else(|_| token.into());
        Self {
            declinable: DeclineToken(token.into()),
            if_idle: DeclineToken(if_idle),
            refusable: DeclineToken((-token).into()),
        }
    }
}

impl DeclineToken {
    pub(crate) fn permits_decline(&self) -> bool {
        !self.0.as_bytes().starts_with(b"-")
    }

    /// Whether the pod should take the request only if it has room to spare.
    pub(crate) fn needs_spare_room(&self) -> bool {
        self.0.as_bytes().starts_with(b"+")
    }

    pub(crate) fn add_to(&self, request: &mut HeaderMap) {
        request.insert(&MAY_DECLINE, self.0.clone());
    }

    /// Only for the head of a peer's own stream: a request inside a flow is written by the peer's application.
    pub(crate) fn take(request: &mut HeaderMap) -> Option<Self> {
        request.remove(&MAY_DECLINE).map(Self)
    }

    /// Builds the response that declines the request. The response reports the application's usual latency, so that the
    /// client knows how much of its timeout to leave for the application.
    pub(crate) fn decline(&self, why: Decline, usual_latency: Duration) -> Response<Body> {
        let mut response = Response::new(body::empty());
        *response.status_mut() = StatusCode::SERVICE_UNAVAILABLE;
        self.answer(Unserved::Declined(why), response.headers_mut());

        let millis = u32::try_from(usual_latency.as_millis()).unwrap_or(u32::MAX);
        response.headers_mut().insert(&USUAL_LATENCY, millis.into());
        response
    }

    pub(crate) fn answer(&self, why: Unserved, response: &mut HeaderMap) {
        if let Ok(value) = HeaderValue::from_bytes(&[self.0.as_bytes(), b";", why.as_str().as_bytes()].concat()) {
            response.insert(&DECLINED, value);
        }
    }

    /// Removes the answer from a response, and returns it if it has the token.
    pub(crate) fn take_answer(&self, response: &mut HeaderMap) -> Option<Unserved> {
        // Comparing a few names is cheaper than hashing one.
        response.keys().find(|name| **name == DECLINED)?;
        let value = response.remove(&DECLINED)?;
        let why = value.as_bytes().strip_prefix(self.0.as_bytes())?.strip_prefix(b";")?;
        Unserved::ALL.into_iter().find(|it| it.as_str().as_bytes() == why)
    }
}

/// Reads the application's usual latency from the headers of a decline. Returns zero if they have none.
pub(crate) fn usual_latency(decline: &HeaderMap) -> Duration {
    Duration::from_millis(decline.get(&USUAL_LATENCY).and_then(parse_value::<u32>).unwrap_or(0).into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_answer_with_the_token_of_the_request_is_believed() {
        let decline_token = DeclineTokens::default().declinable;
        for why in Unserved::ALL {
            let mut headers = HeaderMap::new();
            decline_token.add_to(&mut headers);
            DeclineToken::take(&mut headers).unwrap().answer(why, &mut headers);
            assert_eq!(decline_token.take_answer(&mut headers), Some(why));
            DeclineTokens::default().declinable.answer(why, &mut headers);
            assert_eq!(decline_token.take_answer(&mut headers), None);
            assert!(headers.is_empty());
        }
    }
}
