//! Mirrored requests, whose responses are discarded.
//!
//! A copy is sent when the whole request was read, if its body fits into the replay buffer; a longer one is not mirrored,
//! because a mirror must not slow its original down. Copies have a limit of their own, so that a slow mirror costs copies and
//! nothing else.

use std::time::Duration;

use http::header::CONTENT_LENGTH;
use http::uri::{Authority, Scheme};
use http::{Request, Version, request};
use http_body_util::BodyExt;
use mesh::model::Destination;
use mesh::request::RouteDecision;

use super::Outbound;
use super::context::IngressKind;
use crate::http::body::{self, Replay};
use crate::http::{headers, reply};
use crate::records::metrics::MetricEvent;

/// How long a copy may wait for its body, and for its response when the rule has no timeout.
const MIRROR_TIMEOUT: Duration = Duration::from_secs(30);

impl Outbound {
    /// Sends the mirrored copies of a decision.
    pub(super) fn mirror(
        &self,
        decision: &RouteDecision,
        (head, authority): (&request::Parts, &Authority),
        ingress: &IngressKind,
        body: &Replay,
    ) {
        for destination in &decision.mirrors {
            let mut mirrors = decision.rule.iter().flat_map(|rule| &rule.mirrors);
            let keeps_authority =
                mirrors.any(|mirror| mirror.keeps_authority && mirror.destination.host == destination.host);
            let authority = if keeps_authority { authority.clone() } else { shadow(authority) };
            // The version that a client negotiated with a gateway says nothing about the server.
            let is_negotiated = matches!(ingress, IngressKind::Gateway(_)) && !reply::is_grpc(&head.headers);
            let version = if is_negotiated { Version::HTTP_11 } else { head.version };
            self.mirror_to(decision, destination, head, (&authority, version), body);
        }
    }

    fn mirror_to(
        &self,
        decision: &RouteDecision,
        destination: &Destination,
        head: &request::Parts,
        (authority, version): (&Authority, Version),
        body: &Replay,
    ) {
        let metrics = self.0.config.recorder.metrics.clone();
        let service = destination.host.service().map(crate::records::access::host_of).unwrap_or_default();
        let Ok(permit) = self.0.mirrors.clone().try_acquire_owned() else {
            return metrics.policy_event(MetricEvent::NotMirrored, &service);
        };
        let mut copy = Request::new(());
        *copy.method_mut() = head.method.clone();
        *copy.uri_mut() = headers::absolute_uri(Scheme::HTTP, authority, &head.uri);
        *copy.version_mut() = version;
        *copy.headers_mut() = head.headers.clone();
        copy.headers_mut().remove(http::header::HOST);
        copy.headers_mut().remove(CONTENT_LENGTH);
        let whole = body.copy();
        let (destination, port) = (destination.clone(), decision.port);
        let (outbound, timeout) = (self.clone(), decision.timeout.unwrap_or(MIRROR_TIMEOUT));
        let task = async move {
            let _permit = permit;
            let Ok(Ok(Some(bytes))) = tokio::time::timeout(MIRROR_TIMEOUT, whole).await else {
                return metrics.policy_event(MetricEvent::NotMirrored, &service);
            };
            metrics.policy_event(MetricEvent::Mirrored, &service);
            let request = copy.map(|()| if bytes.is_empty() { body::empty() } else { body::full(bytes) });
            match outbound.send_to(&destination, request, port, timeout).await {
                Ok(response) => {
                    // Read to its end, so that the connection can be used again.
                    let mut rest = response.into_body();
                    let drained = async { while let Some(Ok(_)) = rest.frame().await {} };
                    let _late = tokio::time::timeout(timeout, drained).await;
                }
                Err(error) => tracing::debug!(%error, "a mirrored request failed"),
            }
        };
        // Draining does not wait for copies: nobody needs the response.
        let ended = self.0.config.life.ended.clone();
        tokio::spawn(async move { ended.run_until_cancelled(task).await });
    }
}

/// `reviews:9080` becomes `reviews-shadow:9080`, as Envoy does.
fn shadow(authority: &Authority) -> Authority {
    let port = authority.port_u16().map(|port| format!(":{port}")).unwrap_or_default();
    format!("{}-shadow{port}", authority.host()).parse().unwrap_or_else(|_| authority.clone())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn copies_are_marked_by_their_host() {
        for (authority, expected) in [("reviews:9080", "reviews-shadow:9080"), ("a.example", "a.example-shadow")] {
            assert_eq!(shadow(&Authority::from_static(authority)), expected);
        }
    }
}
