//! Whether a pod is overloaded or failing, as its sidecar sees it across all callers (ADR 41).

mod caller;
mod errors;
mod queue;

use std::time::{Duration, Instant};

pub use caller::{Caller, Visit};
use errors::Errors;
use queue::Queue;
pub use queue::{Answer, Ticket};

/// The number of abandoned requests, with no answer between them, from which an application counts as hanging.
const ABANDONED_UNTIL_HANGING: u32 = 16;

/// Why a sidecar declines a request that its client can send elsewhere.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Decline {
    /// Requests wait in the application.
    Overloaded,
    /// The application answers many requests with server errors or 429, or not at all.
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
    /// How many requests clients have abandoned since the application's last answer.
    abandoned_in_a_row: u32,
}

impl ServerLoad {
    /// A port that has had no request.
    pub fn new(now: Instant) -> Self {
        Self { created: now, queue: Queue::default(), errors: Errors::default(), abandoned_in_a_row: 0 }
    }

    fn seconds(&self, now: Instant) -> f64 {
        now.saturating_duration_since(self.created).as_secs_f64()
    }

    /// Decides whether to decline a request that its client can send elsewhere, and returns the reason if so. `draw` is
    /// random, from 0 to 1.
    pub fn decline(&mut self, caller: Caller, now: Instant, draw: impl FnOnce() -> f64) -> Option<Decline> {
        let now = self.seconds(now);
        if self.queue.is_full(caller, now) {
            return Some(Decline::Overloaded);
        }

        // A failing pod must accept some requests to notice its recovery. It accepts fewer from other clusters, whose
        // callers should not pay for that.
        let accepted = self.errors.accepted_share(caller.id, now).powi(if caller.visit.is_remote() { 2 } else { 1 });
        (accepted < 1.0 && draw() >= accepted).then_some(Decline::Failing)
    }

    /// How long the application takes for a request that has nothing to wait for. Zero if that is unknown.
    pub fn usual_latency(&self) -> Duration {
        Duration::try_from_secs_f64(self.queue.usual_latency()).unwrap_or_default()
    }

    /// A request goes to the application.
    pub fn begin(&mut self, caller: Caller, now: Instant) -> Ticket {
        self.queue.begin(caller, self.seconds(now))
    }

    /// The head of its response has arrived, or none will.
    pub fn end(&mut self, ticket: Ticket, answer: Answer, now: Instant) {
        let now = self.seconds(now);

        self.abandoned_in_a_row = match answer {
            Answer::Served | Answer::Failed => 0,
            Answer::Abandoned => self.abandoned_in_a_row.saturating_add(1),
            Answer::Void => self.abandoned_in_a_row,
        };

        // Clients also abandon long polls, which must not move local requests elsewhere. An abandoned remote request
        // always counts as an error, because declined remote requests merely stay in their own cluster.
        let is_hanging = self.abandoned_in_a_row >= ABANDONED_UNTIL_HANGING;
        if answer == Answer::Abandoned && (is_hanging || ticket.caller.visit.is_remote()) {
            self.errors.record(ticket.caller.id, true, now);
        }

        self.queue.end(ticket, answer, now);
    }

    /// The status of a response is known. For gRPC, that is later than its head.
    pub fn record_status(&mut self, caller: Caller, has_failed: bool, now: impl FnOnce() -> Instant) {
        if has_failed || !self.errors.is_clear() {
            self.errors.record(caller.id, has_failed, self.seconds(now()));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn impatient_local_clients_show_that_a_pod_hangs_unless_it_answers_others() {
        let now = Instant::now();
        let caller = Caller { id: 1, visit: Visit::Chosen };

        for (answers_every, expected) in [(10, None), (1000, Some(Decline::Failing))] {
            let mut load = ServerLoad::new(now);
            for number in 1..100 {
                let ticket = load.begin(caller, now);
                load.end(ticket, if number % answers_every == 0 { Answer::Served } else { Answer::Abandoned }, now);
            }
            assert_eq!(load.decline(caller, now, || 0.5), expected);
        }
    }
}
