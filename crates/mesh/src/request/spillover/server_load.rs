//! Whether a pod is overloaded or failing, as its sidecar sees it across all callers (ADR 41).

mod errors;
mod queue;

use std::time::Instant;

use errors::Errors;
use queue::Queue;
pub use queue::{Answer, Ticket};

/// Why a sidecar declines a request that its client can send elsewhere.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Decline {
    /// Requests wait in the application.
    Overloaded,
    /// The application answers many requests with server errors.
    Failing,
}

impl Decline {
    /// The name between proxies, and in logs and metrics.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Overloaded => "overloaded",
            Self::Failing => "failing",
        }
    }
}

/// The recent requests to one port of an application.
#[derive(Debug)]
pub struct ServerLoad {
    created: Instant,
    queue: Queue,
    errors: Errors,
}

impl ServerLoad {
    /// A port that has had no request.
    pub fn new(now: Instant) -> Self {
        Self { created: now, queue: Queue::default(), errors: Errors::default() }
    }

    fn seconds(&self, now: Instant) -> f64 {
        now.saturating_duration_since(self.created).as_secs_f64()
    }

    /// Decides on a request that may be declined. `caller` tells callers apart, and `draw` is random, from 0 to 1.
    pub fn decline(&mut self, caller: u64, now: Instant, draw: impl FnOnce() -> f64) -> Option<Decline> {
        let now = self.seconds(now);
        if self.queue.is_full(caller, now) {
            return Some(Decline::Overloaded);
        }
        let accepted = self.errors.accepted_share(caller, now);
        (accepted < 1.0 && draw() >= accepted).then_some(Decline::Failing)
    }

    /// A request goes to the application.
    pub fn begin(&mut self, caller: u64, now: Instant) -> Ticket {
        self.queue.begin(caller, self.seconds(now))
    }

    /// The head of its response has arrived, or none will.
    pub fn end(&mut self, ticket: Ticket, answer: Answer, now: Instant) {
        self.queue.end(ticket, answer, self.seconds(now));
    }

    /// The status of a response is known. For gRPC, that is later than its head.
    pub fn record_status(&mut self, caller: u64, has_failed: bool, now: impl FnOnce() -> Instant) {
        if has_failed || !self.errors.is_clear() {
            self.errors.record(caller, has_failed, self.seconds(now()));
        }
    }
}
