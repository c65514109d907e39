//! Gathers the facts by which failures are attributed, and tells outlier detection how responses end.

use std::sync::Arc;
use std::time::Duration;

use http::{HeaderName, Response};
use mesh::request::{Blame, Failure, FailureFacts, Outcome, ResponseStatus, RouteDecision};
use tokio::time::Instant;

use super::destinations::{Destination, OutlierContext};
use crate::http::body::{self, Body, BodyEnd, BodyOutcome, UploadWatch};
use crate::http::reply;
use crate::outbound::TargetKey;
use crate::records::metrics::Metrics;
use crate::transport::health::SharedHealth;

static RATE_LIMITED: HeaderName = HeaderName::from_static("x-envoy-ratelimited");

/// Decisions round a deadline up to whole milliseconds, so the server's deadline can be this much earlier.
const DEADLINE_ROUNDING: Duration = Duration::from_millis(1);

/// The ways in which the client of one request can make its attempts fail.
#[derive(Clone)]
pub(crate) struct ClientWatch {
    upload: UploadWatch,
    deadline: Option<Instant>,
}

impl ClientWatch {
    pub(crate) fn new(decision: &RouteDecision, upload: UploadWatch) -> Self {
        let from_now = |time: Duration| Instant::now().checked_add(time.saturating_sub(DEADLINE_ROUNDING));
        Self { upload, deadline: decision.client_deadline.and_then(from_now) }
    }

    /// Attributes a failure that has just happened at a target.
    pub(crate) fn blame(&self, target: &TargetKey, facts: FailureFacts) -> Blame {
        mesh::request::blame(&FailureFacts {
            upload: self.upload.state(),
            is_past_deadline: self.deadline.is_some_and(|deadline| deadline <= Instant::now()),
            is_remote: matches!(target, TargetKey::Remote(_)),
            ..facts
        })
    }

    /// What outlier detection counts for a response.
    pub(crate) fn outcome_of(&self, target: &TargetKey, response: ResponseStatus) -> Option<Outcome> {
        match response.effective() {
            status @ ..400 => Some(Outcome::Answered(status)),
            _ => self.blame(target, Failure::ErrorResponse(response).into()).outcome,
        }
    }
}

/// Reports the outcome of a gRPC response at its end.
pub(crate) struct DeferredOutcome {
    pub(crate) destination: Arc<Destination>,
    pub(crate) observed: OutlierContext,
    pub(crate) key: TargetKey,
    pub(crate) health: [Option<SharedHealth>; 2],
    pub(crate) metrics: Arc<Metrics>,
    pub(crate) client: ClientWatch,
}

impl DeferredOutcome {
    pub(crate) fn observe(self, ending: &BodyEnd) {
        let Self { destination, observed, key, health, metrics, client } = self;
        let grpc = ending.grpc_status.as_ref().and_then(|status| status.parse().ok());
        let outcome = match (&ending.outcome, grpc) {
            (BodyOutcome::Broken(failure, _), None) => {
                client.blame(&key, FailureFacts { has_response: true, ..(*failure).into() }).outcome
            }
            (BodyOutcome::Abandoned, None) => client.blame(&key, Failure::Cancelled.into()).outcome,
            _ => client.outcome_of(&key, ResponseStatus { status: 200, grpc, rate_limited: false }),
        };
        if let Some(outcome) = outcome {
            health.iter().flatten().for_each(|it| it.lock().record_outcome(outcome, std::time::Instant::now));
            destination.observe(&observed, &key, outcome, &metrics);
        }
    }
}

/// Whether a gRPC response is successful so far: its status follows in the trailers. (Envoy checks the head only.)
pub(crate) fn awaits_grpc_trailers(response: &Response<Body>) -> bool {
    response.status() == http::StatusCode::OK
        && reply::is_grpc(response.headers())
        && body::grpc_status(response.headers()).is_none()
}

pub(crate) fn status_of(response: &Response<Body>) -> ResponseStatus {
    let mut status = ResponseStatus { status: response.status().as_u16(), grpc: None, rate_limited: false };
    for name in response.headers().keys() {
        if *name == RATE_LIMITED {
            status.rate_limited = true;
        } else if *name == body::GRPC_STATUS {
            status.grpc = body::grpc_status(response.headers()).and_then(|status| status.parse().ok());
        }
    }
    status
}
