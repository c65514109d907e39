//! Measures how long a peer has sent nothing while an answer was due. Tunnels and HTTP/2 connections both use it.

use std::time::{Duration, Instant};

use crate::timers::OBSERVATION_SLACK;

/// Time in which this process did not run does not count, because the answer may be waiting to be read.
#[derive(Debug, Clone)]
pub struct Silence {
    received: u64,
    /// When the oldest data without an answer was sent.
    waiting_since: Option<Instant>,
    observed_at: Instant,
    tick: Duration,
}

impl Silence {
    /// For a connection that is observed once in each `tick`. `received` counts its packets, bytes or reads.
    pub fn new(now: Instant, received: u64, tick: Duration) -> Self {
        Self { received, waiting_since: None, observed_at: now, tick }
    }

    /// Something was sent that the peer must answer.
    pub fn expect_answer(&mut self, now: Instant) {
        self.waiting_since.get_or_insert(now);
    }

    /// Returns whether anything has arrived since the last observation. That counts as an answer, because the real one may
    /// wait behind a download.
    pub fn observe(&mut self, now: Instant, received: u64) -> bool {
        let stopped = now.duration_since(self.observed_at).saturating_sub(self.tick + OBSERVATION_SLACK);
        let is_alive = std::mem::replace(&mut self.received, received) != received;
        self.waiting_since = self.waiting_since.filter(|_| !is_alive).map(|since| (since + stopped).min(now));
        self.observed_at = now;
        is_alive
    }

    /// `None` if no answer is due.
    pub fn length(&self, now: Instant) -> Option<Duration> {
        self.waiting_since.map(|since| now.duration_since(since))
    }
}
