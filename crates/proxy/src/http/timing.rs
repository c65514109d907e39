//! The time between two proxies, measured without a common clock (ADR 21).
//!
//! For a sampled request, the client's proxy sends a random token in `x-isthmus-timing`. The server's proxy responds with
//! the same token and the microseconds that it took to produce the head of the response. The rest of the client's wait was
//! spent between the two. Every version of the proxy removes the request header, so no application knows the token.

use std::time::{Duration, Instant};

use http::{HeaderMap, HeaderName, HeaderValue, Request, Response};
use mesh::request::parse_value;

use crate::http::body::Body;
use crate::io::stream::BoxFuture;

static TIMING: HeaderName = HeaderName::from_static("x-isthmus-timing");

/// A request for the duration of the server's proxy.
#[derive(Debug)]
pub(crate) struct TimingRequest {
    token: u64,
    sent: Instant,
}

impl TimingRequest {
    /// Adds the header to a request that is about to be sent to a proxy.
    pub(crate) fn add(headers: &mut HeaderMap) -> Self {
        let token: u64 = rand::random();
        headers.insert(&TIMING, used_once(token.into()));
        Self { token, sent: Instant::now() }
    }

    /// Removes the header from the response. Returns how long the client waited and how long the server's proxy took, if
    /// that proxy reported it.
    pub(crate) fn take_answer(self, headers: &mut HeaderMap) -> Option<(Duration, Duration)> {
        let (waited, value) = (self.sent.elapsed(), headers.remove(&TIMING)?);
        let text = String::from_utf8_lossy(value.as_bytes());
        let (token, micros) = text.split_once(';')?;
        (token.parse() == Ok(self.token)).then_some((waited, Duration::from_micros(micros.parse().ok()?)))
    }
}

/// Serves a request that another proxy sent, and reports the duration if that proxy asks for it.
pub(crate) fn report_duration(
    request: Request<Body>,
    serve: impl FnOnce(Request<Body>) -> BoxFuture<'static, Response<Body>>,
) -> BoxFuture<'static, Response<Body>> {
    let token = request.headers().get(&TIMING).and_then(parse_value::<u64>);
    let Some(token) = token else { return serve(request) };
    let received = Instant::now();
    let response = serve(request);
    Box::pin(async move {
        let mut response = response.await;
        if let Ok(value) = HeaderValue::try_from(format!("{token};{}", received.elapsed().as_micros())) {
            response.headers_mut().insert(&TIMING, used_once(value));
        }
        response
    })
}

/// Keeps a value out of HPACK's table, where it would displace the fields that repeat.
fn used_once(mut value: HeaderValue) -> HeaderValue {
    value.set_sensitive(true);
    value
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::http::{body, headers};

    fn forged() -> Response<Body> {
        Response::builder().header(&TIMING, "1;999000000").body(body::empty()).unwrap()
    }

    #[tokio::test]
    async fn the_servers_proxy_reports_its_duration_and_the_clients_proxy_removes_the_header() {
        let mut request = Request::new(body::empty());
        let asked = TimingRequest::add(request.headers_mut());
        let application = |mut request: Request<Body>| -> BoxFuture<'static, _> {
            headers::strip_internal(request.headers_mut());
            assert!(request.headers().is_empty());
            Box::pin(async {
                tokio::time::sleep(Duration::from_millis(5)).await;
                forged()
            })
        };
        let mut response = report_duration(request, application).await;
        let (waited, at_server) = asked.take_answer(response.headers_mut()).unwrap();
        assert!((Duration::from_millis(5)..=waited).contains(&at_server), "{at_server:?} of {waited:?}");
        assert!(response.headers().is_empty());
    }

    #[tokio::test]
    async fn a_proxy_that_does_not_ask_gets_no_header() {
        let respond = |_| -> BoxFuture<'static, _> { Box::pin(async { Response::new(body::empty()) }) };
        assert!(report_duration(Request::new(body::empty()), respond).await.headers().is_empty());
    }

    #[test]
    fn a_value_from_the_application_is_removed_and_not_believed() {
        let mut response = forged();
        assert_eq!(TimingRequest::add(&mut HeaderMap::new()).take_answer(response.headers_mut()), None);
        assert!(response.headers().is_empty());
    }
}
