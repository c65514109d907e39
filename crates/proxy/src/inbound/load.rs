//! Feeds a port's [`ServerLoad`] with all its requests, so that the usual latency is known before any client asks.

use std::hash::BuildHasher;
use std::sync::Arc;
use std::time::{Duration, Instant};

use foldhash::fast::RandomState;
use mesh::request::{Answer, Caller, Decline, ResponseStatus, ServerLoad, Ticket, Visit};
use parking_lot::{Mutex, MutexGuard};

use crate::http::decline::DeclineToken;
use crate::overload::Source;

/// The load of one port of the application.
pub(super) struct PortLoad {
    state: Mutex<ServerLoad>,
    hasher: RandomState,
}

/// One request of a caller.
pub(super) struct LoadWatch {
    port: Arc<PortLoad>,
    caller: Caller,
    /// Set while the application has the request and has not responded.
    ticket: Option<Ticket>,
}

impl Default for PortLoad {
    fn default() -> Self {
        Self { state: Mutex::new(ServerLoad::new(Instant::now())), hasher: RandomState::default() }
    }
}

impl LoadWatch {
    pub(super) fn new(port: &Arc<PortLoad>, source: &Source, visit: Visit) -> Self {
        Self { port: Arc::clone(port), caller: Caller { id: port.hasher.hash_one(source), visit }, ticket: None }
    }

    fn state(&self) -> MutexGuard<'_, ServerLoad> {
        self.port.state.lock()
    }

    pub(super) fn decline(&self) -> Option<Decline> {
        self.state().decline(self.caller, Instant::now(), rand::random)
    }

    pub(super) fn usual_latency(&self) -> Duration {
        self.state().usual_latency()
    }

    pub(super) fn begin(&mut self) {
        let ticket = self.state().begin(self.caller, Instant::now());
        self.ticket = Some(ticket);
    }

    /// Takes the head of the response, or the failure to get one.
    pub(super) fn end(&mut self, answer: Answer) {
        if let Some(ticket) = self.ticket.take() {
            self.state().end(ticket, answer, Instant::now());
        }
    }

    /// Takes the final status.
    pub(super) fn finish(mut self, answer: Answer) {
        self.end(answer);
        self.state().record_status(self.caller, answer == Answer::Failed, Instant::now);
    }
}

impl Drop for LoadWatch {
    fn drop(&mut self) {
        self.end(Answer::Abandoned);
    }
}

/// Judges the HTTP status and the gRPC status of a response.
pub(super) fn answer_of(status: u16, grpc: Option<&str>) -> Answer {
    let response = ResponseStatus { status, grpc: grpc.and_then(|it| it.parse().ok()), rate_limited: false };
    Answer::of_status(response.effective())
}

/// Classifies why a request has come to this pod, by the caller's cluster and the request's decline token.
pub(super) fn visit_of(is_remote: bool, decline_token: Option<&DeclineToken>) -> Visit {
    Visit::of(is_remote, decline_token.is_some_and(DeclineToken::needs_spare_room))
}
