//! The delivery rate of the path: one sample for each round, the largest of two cycles.

use std::time::{Duration, Instant};

/// Maximum delivery rate in bytes per second, in this cycle of probing or the one before.
#[derive(Debug, Clone, Default)]
pub(super) struct RateFilter {
    now: f64,
    before: f64,
}

impl RateFilter {
    /// Takes a sample.
    pub(super) fn take(&mut self, rate: f64) {
        self.now = self.now.max(rate);
    }

    /// Forgets samples from before the last cycle, unless there are none since.
    pub(super) fn next_cycle(&mut self) {
        if self.now > 0.0 {
            self.before = std::mem::take(&mut self.now);
        }
    }

    /// Replaces all samples.
    pub(super) fn reset(&mut self, rate: f64) {
        *self = Self { now: rate, before: 0.0 };
    }

    /// Bytes per second; 0 while nothing is known.
    pub(super) fn get(&self) -> f64 {
        self.now.max(self.before)
    }
}

/// A mean of RTTs.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct MeanRtt {
    sum: Duration,
    pub(super) count: u32,
}

impl MeanRtt {
    pub(super) fn take(&mut self, sample: Duration) {
        self.sum += sample;
        self.count += 1;
    }

    /// None without at least so many samples.
    pub(super) fn get(&self, least: u32) -> Option<Duration> {
        (self.count >= least.max(1)).then(|| self.sum / self.count)
    }
}

/// What was acknowledged on this connection so far.
#[derive(Debug, Clone, Copy)]
pub(super) struct DeliveryState {
    /// Bytes.
    pub(super) bytes: u64,
    /// When the last of them were acknowledged.
    pub(super) at: Instant,
    /// When the newest acknowledged packet was sent.
    pub(super) newest_sent: Instant,
}

/// From a moment until a packet that was sent after it is acknowledged: about one RTT.
#[derive(Debug, Clone)]
pub(super) struct Round {
    /// Packets that are sent from now on end it.
    pub(super) started: Instant,
    /// The state at its start.
    before: DeliveryState,
    /// Bytes acknowledged in it.
    pub(super) acked: u64,
    /// Bytes declared lost in it, most of them sent in the round before.
    pub(super) lost: u64,
    /// A router marked packets instead of dropping them (ECN).
    pub(super) marked: bool,
    /// There was a moment with nothing to send.
    pub(super) app_limited: bool,
    /// RTT samples.
    pub(super) rtt: MeanRtt,
    /// Maximum bytes in flight.
    pub(super) in_flight_max: u64,
}

impl Round {
    pub(super) fn begin(now: Instant, before: DeliveryState, in_flight: u64) -> Self {
        Self {
            started: now,
            before,
            acked: 0,
            lost: 0,
            marked: false,
            app_limited: false,
            rtt: MeanRtt::default(),
            in_flight_max: in_flight,
        }
    }

    /// Its delivery rate so far in bytes per second. The longer of the time in which the bytes were sent and the time
    /// in which they were acknowledged counts, so that ACK aggregation does not inflate it (draft-ietf-ccwg-bbr,
    /// "Delivery Rate Samples").
    pub(super) fn rate(&self, now: DeliveryState, least: Duration) -> f64 {
        let acked_in = now.at.saturating_duration_since(self.before.at);
        let sent_in = now.newest_sent.saturating_duration_since(self.before.newest_sent);
        let interval = acked_in.max(sent_in).max(least).max(Duration::from_micros(1));
        (now.bytes - self.before.bytes) as f64 / interval.as_secs_f64()
    }

    /// Returns the send time from which this round measures the rate.
    pub(super) fn measures_from(&self) -> Instant {
        self.before.newest_sent
    }

    /// How long it has lasted.
    pub(super) fn age(&self, now: Instant) -> Duration {
        now.saturating_duration_since(self.before.at)
    }
}

/// ACK aggregation: the recent maximum of bytes acknowledged at once beyond what the rate accounts for. The window must
/// have room for them, or the path runs empty in between (draft-ietf-ccwg-bbr, "extra_acked").
#[derive(Debug, Clone)]
pub(super) struct AckAggregation {
    since: Instant,
    acked: f64,
    most: RateFilter,
}

impl AckAggregation {
    pub(super) fn new(now: Instant) -> Self {
        Self { since: now, acked: 0.0, most: RateFilter::default() }
    }

    /// Takes bytes that were acknowledged together, on a path with this rate.
    pub(super) fn take(&mut self, now: Instant, bytes: u64, rate: f64) {
        let expected = rate * now.saturating_duration_since(self.since).as_secs_f64();
        if self.acked <= expected || rate <= 0.0 {
            (self.since, self.acked) = (now, bytes as f64);
            self.most.take(bytes as f64);
        } else {
            self.acked += bytes as f64;
            self.most.take(self.acked - expected);
        }
    }

    /// Forgets samples from before the last cycle.
    pub(super) fn next_cycle(&mut self) {
        self.most.next_cycle();
    }

    /// The current maximum, in bytes.
    pub(super) fn most(&self) -> f64 {
        self.most.get()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn aggregated_acks_do_not_inflate_the_rate() {
        let start = Instant::now();
        let at = |ms| start + Duration::from_millis(ms);
        let before = DeliveryState { bytes: 0, at: at(80), newest_sent: at(0) };
        let round = Round::begin(at(80), before, 0);
        // Sent over 80 ms, acknowledged within 10 ms.
        let rate = round.rate(DeliveryState { bytes: 80_000, at: at(90), newest_sent: at(80) }, Duration::ZERO);
        assert!((rate - 1e6).abs() < 1.0, "{rate}");
    }

    #[test]
    fn the_rate_of_two_cycles_counts() {
        let mut filter = RateFilter::default();
        for (rate, expected) in [(5.0, 5.0), (3.0, 5.0), (2.0, 3.0)] {
            filter.next_cycle();
            filter.take(rate);
            assert!((filter.get() - expected).abs() < f64::EPSILON, "{filter:?}");
        }
    }

    #[test]
    fn aggregation_is_what_the_rate_does_not_account_for() {
        let start = Instant::now();
        let mut aggregation = AckAggregation::new(start);
        for ms in (0..100).step_by(20) {
            aggregation.take(start + Duration::from_millis(ms), 20_000, 1e6);
        }
        assert!((20_000.0..20_001.0).contains(&aggregation.most()), "{aggregation:?}");
    }
}
