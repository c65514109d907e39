//! Mirrored requests, whose responses are discarded.
//!
//! A copy is sent when the whole request was read, if its body fits into the replay buffer; a longer one is not mirrored,
//! because a mirror must not slow its original down. Copies have a limit of their own, so that a slow mirror costs copies and
//! nothing else.

use std::sync::Arc;
use std::time::Duration;

use http::header::CONTENT_LENGTH;
use http::uri::{Authority, Scheme};
use http::{Request, Version, request};
use http_body_util::BodyExt;
use mesh::model::Destination;
use mesh::request::{RouteDecision, mirror_authority, mirror_version};

use crate::http::body::{self, Replay};
use crate::http::{headers, reply};
use crate::outbound::Engine;
use crate::outbound::context::IngressKind;
use crate::records::metrics::MetricEvent;

/// How long a copy may wait for its body, and for its response when the rule has no timeout.
const MIRROR_TIMEOUT: Duration = Duration::from_secs(30);

/// Sends the mirrored copies of a decision.
pub(super) fn send_copies(
    engine: &Arc<Engine>,
    decision: &RouteDecision,
    (head, authority): (&request::Parts, &Authority),
    ingress: &IngressKind,
    body: &Replay,
) {
    for destination in &decision.mirrors {
        let authority = mirror_authority(decision, destination, authority);
        let is_at_gateway = matches!(ingress, IngressKind::Gateway(_));
        let version = mirror_version(head.version, is_at_gateway, reply::is_grpc(&head.headers));
        send_copy(engine, decision, destination, head, (&authority, version), body);
    }
}

fn send_copy(
    engine: &Arc<Engine>,
    decision: &RouteDecision,
    destination: &Destination,
    head: &request::Parts,
    (authority, version): (&Authority, Version),
    body: &Replay,
) {
    let metrics = engine.config.recorder.metrics.clone();
    let service = destination.host.service().map(crate::records::access::host_of).unwrap_or_default();
    let Ok(permit) = engine.mirrors.clone().try_acquire_owned() else {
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
    let destination = destination.clone();
    let port = decision.port;
    let sender = Arc::clone(engine);
    let timeout = decision.timeout.unwrap_or(MIRROR_TIMEOUT);
    let task = async move {
        let _permit = permit;
        let Ok(Ok(Some(bytes))) = tokio::time::timeout(MIRROR_TIMEOUT, whole).await else {
            return metrics.policy_event(MetricEvent::NotMirrored, &service);
        };
        metrics.policy_event(MetricEvent::Mirrored, &service);
        let request = copy.map(|()| if bytes.is_empty() { body::empty() } else { body::full(bytes) });
        match sender.send_to(&destination, request, port, timeout).await {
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
    let ended = engine.config.life.ended.clone();
    tokio::spawn(async move { ended.run_until_cancelled(task).await });
}
