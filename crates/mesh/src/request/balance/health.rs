//! What a proxy remembers of one upstream: a pod in any cluster, a group of pods, or a gateway (ADR 40).

use std::time::{Duration, Instant};

use super::outlier::Outcome;
use crate::timers::{
    AFTER_ERROR, AFTER_ERRORS, BACKOFF_FIRST, BACKOFF_LONGEST, DECLINE_MEMORY, EARLY_CLOSE, FAILURE_MEMORY, SERIES_GAP,
};

/// The load and the recent failures of an upstream.
#[derive(Debug, Clone, Copy, Default)]
pub struct Health {
    /// Requests or connections in flight.
    pub active: u32,
    outage: Option<Outage>,
    failing_until: Option<Instant>,
    refusing_until: Option<Instant>,
    /// How many requests in a row it has declined, and when the last.
    declines: Option<(u16, Instant)>,
}

/// Failures to connect, without a success since.
#[derive(Debug, Clone, Copy)]
struct Outage {
    /// The end of the backoff.
    until: Instant,
    next_backoff: Duration,
    /// The first and the last of the latest failures, between which there was no [`SERIES_GAP`].
    first: Instant,
    last: Instant,
}

impl Health {
    /// Begins a backoff. `jitter` is from 0 to 1. Failures of attempts that began before the backoff do not add up.
    pub fn record_unreachable(&mut self, now: Instant, jitter: f64) {
        self.outage.take_if(|it| it.until + FAILURE_MEMORY <= now);
        let outage =
            self.outage.get_or_insert(Outage { until: now, next_backoff: BACKOFF_FIRST, first: now, last: now });
        if now.duration_since(std::mem::replace(&mut outage.last, now)) > SERIES_GAP {
            outage.first = now;
        }
        if now >= outage.until {
            outage.until = now + outage.next_backoff.mul_f64(0.8 + 0.4 * jitter);
            outage.next_backoff = BACKOFF_LONGEST.min(outage.next_backoff * 2);
        }
    }

    /// It has accepted a connection, or responded.
    pub fn record_reached(&mut self) {
        self.outage = None;
        self.declines = None;
    }

    /// A sidecar has declined a request.
    pub fn record_decline(&mut self, now: Instant) {
        self.outage = None;
        self.declines = Some((self.recent_declines(now).saturating_add(1), now));
    }

    fn recent_declines(&self, now: Instant) -> u16 {
        self.declines.filter(|(_, at)| now < *at + DECLINE_MEMORY).map_or(0, |(count, _)| count)
    }

    /// Whether a request that spills over should try it. `draw` is random, from 0 to 1. Asking a full cluster costs a round
    /// trip, but one that is avoided for a fixed time falls idle.
    pub fn may_have_room(&self, now: Instant, draw: f64) -> bool {
        const ALWAYS_ASKED: f64 = 0.1;
        const DECLINES_BY_CHANCE: f64 = 4.0;
        draw < ALWAYS_ASKED || draw * f64::from(self.recent_declines(now)) < DECLINES_BY_CHANCE
    }

    /// An attempt has ended. Only a failure needs the time.
    pub fn record_outcome(&mut self, outcome: Outcome, now: impl FnOnce() -> Instant) {
        match outcome {
            // A database that has no room accepts a connection too. Only the end shows more.
            Outcome::Connected => {}
            Outcome::Failed | Outcome::TimedOut | Outcome::Answered(429 | 500..) => self.set_failing(true, now),
            Outcome::Answered(_) => self.set_failing(false, now),
        }
    }

    /// A TCP connection has ended. Where servers always close early, they all count as failing, and get equal shares.
    pub fn record_flow_end(&mut self, is_closed_by_server: bool, opened_at: Instant, now: Instant) {
        self.set_failing(is_closed_by_server && now < opened_at + EARLY_CLOSE, || now);
    }

    fn set_failing(&mut self, has_failed: bool, now: impl FnOnce() -> Instant) {
        self.failing_until = has_failed.then(now).map(|now| {
            let is_repeated = self.failing_until.is_some_and(|until| now < until + FAILURE_MEMORY);
            now + if is_repeated { AFTER_ERRORS } else { AFTER_ERROR }
        });
    }

    /// It takes no flows for a port. A success does not end this, because a UDP flow opens all the same.
    pub fn record_refusal(&mut self, until: Instant) {
        self.refusing_until = Some(until);
    }

    /// Ends the backoff, because something has changed. The outage lasts until a success.
    pub fn retry_now(&mut self, now: Instant) {
        if let Some(outage) = &mut self.outage {
            outage.until = now.min(outage.until);
        }
    }

    /// Whether others are preferred, because it could not be reached.
    pub fn is_backing_off(&self, now: Instant) -> bool {
        self.outage.is_some_and(|it| now < it.until)
    }

    /// Whether it could not be reached, and has not succeeded since.
    pub fn has_outage(&self, now: Instant) -> bool {
        self.outage.is_some_and(|it| now < it.until + FAILURE_MEMORY)
    }

    /// How long an upstream that has just failed has been unreachable without a pause.
    pub fn unreachable_for(&self, now: Instant) -> Duration {
        self.outage.map(|it| now.duration_since(it.first)).unwrap_or_default()
    }

    /// When it last could not be reached, unless it has succeeded since.
    pub fn last_unreachable(&self) -> Option<Instant> {
        self.outage.map(|it| it.last)
    }

    /// Whether its latest attempt has failed recently.
    pub fn is_failing(&self, now: Instant) -> bool {
        self.failing_until.is_some_and(|until| now < until)
    }

    /// See [`Self::record_refusal`].
    pub fn is_refusing(&self, now: Instant) -> bool {
        self.refusing_until.is_some_and(|until| now < until)
    }

    /// Whether it can be forgotten.
    pub fn is_blank(&self, now: Instant) -> bool {
        self.active == 0
            && !self.has_outage(now)
            && !self.is_refusing(now)
            && self.failing_until.is_none_or(|until| until + FAILURE_MEMORY <= now)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_backoff_doubles_and_its_outage_lasts_until_a_success() {
        let mut health = Health::default();
        let mut now = Instant::now();
        for seconds in [1, 2, 4, 8, 10, 10] {
            health.record_unreachable(now, 0.5);
            health.record_unreachable(now, 0.5);
            assert!(health.is_backing_off(now + Duration::from_millis(seconds * 1000 - 1)));
            now += Duration::from_secs(seconds);
            assert!(!health.is_backing_off(now));
        }
        health.record_unreachable(now, 0.5);
        health.retry_now(now);
        assert!(!health.is_backing_off(now) && health.has_outage(now) && health.is_blank(now + FAILURE_MEMORY));
        health.record_reached();
        assert!(health.is_blank(now));
    }

    #[test]
    fn an_early_close_by_the_server_counts_until_another_connection_ends_well() {
        let now = Instant::now();
        for (is_closed_by_server, end) in [(false, now), (true, now + EARLY_CLOSE)] {
            let mut health = Health::default();
            health.record_flow_end(true, now, now);
            health.record_outcome(Outcome::Connected, || now);
            assert!(health.is_failing(now));
            health.record_flow_end(is_closed_by_server, now, end);
            assert!(!health.is_failing(now));
        }
    }

    #[test]
    fn errors_in_a_row_count_for_longer_and_a_success_ends_them() {
        let mut health = Health::default();
        let now = Instant::now();
        for (status, expected) in [(500, [true, false]), (429, [true, true]), (404, [false, false])] {
            health.record_outcome(Outcome::Answered(status), || now);
            assert_eq!([now, now + AFTER_ERROR].map(|at| health.is_failing(at)), expected, "{status}");
        }
    }
}
