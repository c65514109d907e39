//! When an answer is overdue, and for how long a peer has owed one. Tunnels and HTTP/2 connections both use it.

use std::time::{Duration, Instant};

use crate::timers::{DELAY_MEMORY, OBSERVATION_SLACK, OVERDUE_MIN, OVERDUE_SLACK};

/// How long an answer may take on a hop with this round trip. A proxy then asks, and doubts the hop when that answer is
/// overdue too.
pub fn overdue_after(round_trip: Duration) -> Duration {
    OVERDUE_MIN.max(round_trip + OVERDUE_SLACK)
}

/// What a proxy's last two successful dials took beyond their two round trips.
///
/// On a starved machine every dial is slow. Each doubt would then add a handshake, and make the others slower still.
#[derive(Debug, Clone, Copy, Default)]
pub struct DialDelay {
    last: Duration,
    before_last: Duration,
    measured_at: Option<Instant>,
}

impl DialDelay {
    /// A dial has succeeded.
    pub fn record(&mut self, took: Duration, round_trip: Duration, now: Instant) {
        *self = Self { last: took.saturating_sub(round_trip * 2), before_last: self.last, measured_at: Some(now) };
    }

    /// How much longer the proxy waits before it doubts anything. One slow dial may just have lost a packet.
    pub fn patience(self, now: Instant) -> Duration {
        let is_recent = self.measured_at.is_some_and(|at| now < at + DELAY_MEMORY);
        if is_recent { self.last.min(self.before_last) * 2 } else { Duration::ZERO }
    }
}

/// Time in which this process did not run does not count, because the answer may be waiting to be read.
#[derive(Debug, Clone, Default)]
pub struct Silence {
    /// When the oldest data without an answer was sent.
    waiting_since: Option<Instant>,
    /// When the process meant to look again.
    planned_at: Option<Instant>,
}

impl Silence {
    /// Something was sent that the peer must answer.
    pub fn expect_answer(&mut self, sent_at: Instant) {
        self.waiting_since.get_or_insert(sent_at);
    }

    /// Ends the silence.
    pub fn record_answer(&mut self) {
        self.waiting_since = None;
    }

    /// Notes when [`Self::observe`] will be called at the latest.
    pub fn plan(&mut self, at: Instant) {
        self.planned_at = Some(at);
    }

    /// Takes out the time by which this call is late.
    pub fn observe(&mut self, now: Instant) {
        let late = self.planned_at.take().map(|at| now.saturating_duration_since(at)).unwrap_or_default();
        let stopped = late.saturating_sub(OBSERVATION_SLACK);
        self.waiting_since = self.waiting_since.map(|since| (since + stopped).min(now));
    }

    /// `None` if no answer is due.
    pub fn since(&self) -> Option<Instant> {
        self.waiting_since
    }

    /// Zero if no answer is due.
    pub fn length(&self, now: Instant) -> Duration {
        self.waiting_since.map(|since| now.saturating_duration_since(since)).unwrap_or_default()
    }
}
