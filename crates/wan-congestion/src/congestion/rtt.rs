//! The RTT of the path without a queue of this connection.

use std::time::{Duration, Instant};

/// A minimum RTT that was not seen for so long is probed.
const MIN_RTT_MAX_AGE: Duration = Duration::from_secs(5);
/// Like `MIN_RTT_MAX_AGE`, but for a flow that has too little to send to probe it.
const MIN_RTT_EXPIRY: Duration = Duration::from_secs(10);
/// The queue of others counts as part of the path up to this multiple of the minimum RTT.
const BASE_MAX: u32 = 2;
/// An RTT of this multiple of the minimum without a queue of this connection: the path has changed.
const PATH_CHANGE_FACTOR: u32 = 3;
/// RTT samples that a round needs to lower the base.
const MIN_SAMPLES: u32 = 8;
/// Samples that confirm a round trip. Fewer may be of packets that have overtaken others.
const CONFIRMING_SAMPLES: u32 = 4;
/// A queue this short is ignored: timers and processes that wait for a CPU cause it on short paths.
pub(super) const QUEUE_TOLERANCE: Duration = Duration::from_millis(2);

/// RTTs as means of rounds, since the BDP is the rate times the mean: jitter and ACK aggregation are part of the path.
#[derive(Debug, Clone)]
pub(super) struct RttEstimator {
    /// The minimum mean, and when it was last seen.
    min_rtt: Option<(Duration, Instant)>,
    /// The mean while this connection had no queue.
    base_rtt: Duration,
    searched_at: Instant,
    /// Samples so far, and those in a row that were far below the base.
    samples: u32,
    short_samples: u32,
}

impl RttEstimator {
    pub(super) fn new(now: Instant) -> Self {
        Self { min_rtt: None, base_rtt: Duration::ZERO, searched_at: now, samples: 0, short_samples: 0 }
    }

    /// The minimum; zero before the first.
    pub(super) fn min_rtt(&self) -> Duration {
        self.min_rtt.map_or(Duration::ZERO, |(min_rtt, _)| min_rtt)
    }

    /// The RTT including the queueing delay that other flows cause.
    pub(super) fn base_rtt(&self) -> Duration {
        self.base_rtt
    }

    /// Whether this mean indicates a queue; `eager` halves the tolerance.
    pub(super) fn indicates_queue(&self, mean: Duration, eager: bool) -> bool {
        let share = if eager { 8 } else { 4 };
        self.min_rtt.is_some() && mean > self.base_rtt + self.base_rtt / share + QUEUE_TOLERANCE
    }

    /// Takes a sample, and returns whether its packet or acknowledgement has overtaken others: it is far below the base.
    /// On a path that became shorter that holds for the first few only.
    pub(super) fn has_overtaken(&mut self, now: Instant, sample: Duration) -> bool {
        let is_far_below = |short: Duration, long: Duration| short + QUEUE_TOLERANCE < long * 2 / 3;
        self.samples = self.samples.saturating_add(1);
        if self.samples <= CONFIRMING_SAMPLES && is_far_below(self.base_rtt, sample) {
            // The base is from a first packet that had overtaken others.
            (self.min_rtt, self.base_rtt) = (Some((sample, now)), sample);
        }
        let is_short = is_far_below(sample, self.base_rtt);
        self.short_samples = if is_short { self.short_samples.saturating_add(1) } else { 0 };
        is_short && self.short_samples < CONFIRMING_SAMPLES
    }

    /// Takes the mean of a round.
    pub(super) fn record_round(&mut self, now: Instant, mean: Duration, count: u32, app_limited: bool) {
        // A packet that has overtaken others ends a round early, and is then much of its mean. A path that became shorter shows
        // in the samples that follow each other.
        if count >= CONFIRMING_SAMPLES || self.short_samples >= CONFIRMING_SAMPLES || mean >= self.min_rtt() * 7 / 8 {
            self.update_min_rtt(now, mean);
        }
        let seen_at = self.min_rtt.map_or(now, |(_, at)| at);
        if app_limited && now.saturating_duration_since(seen_at) >= MIN_RTT_EXPIRY {
            self.min_rtt = Some((mean, now));
        }
        if count >= MIN_SAMPLES || self.base_rtt.is_zero() {
            self.base_rtt = if self.base_rtt.is_zero() { mean } else { self.base_rtt.min(mean) };
        }
        self.clamp();
    }

    /// Takes the mean while this connection had no queue; `searched`: while probing the minimum RTT.
    pub(super) fn record_drained(&mut self, now: Instant, mean: Duration, searched: bool) {
        self.update_min_rtt(now, mean);
        // Connections like this one cause shorter queues than that, so the path has changed, or the queue is that of others.
        let elsewhere = mean > self.min_rtt() * PATH_CHANGE_FACTOR + QUEUE_TOLERANCE;
        if searched || elsewhere {
            self.min_rtt = Some((mean, now));
        }
        self.base_rtt = mean;
        self.clamp();
    }

    /// Whether it is time to probe the minimum RTT; true once in a while. `paused_at` is the application's last pause,
    /// which postpones the probe, because a pause empties the queue as a probe would.
    pub(super) fn is_stale(&mut self, now: Instant, paused_at: Instant) -> bool {
        let seen_at = self.min_rtt.map_or(now, |(_, at)| at);
        let stale = now.saturating_duration_since(seen_at.max(self.searched_at).max(paused_at)) >= MIN_RTT_MAX_AGE;
        if stale {
            self.searched_at = now;
        }
        stale
    }

    fn update_min_rtt(&mut self, now: Instant, mean: Duration) {
        self.min_rtt = match self.min_rtt {
            Some((min_rtt, _)) if mean > min_rtt && mean <= min_rtt + min_rtt / 20 => Some((min_rtt, now)),
            Some((min_rtt, at)) if mean > min_rtt => Some((min_rtt, at)),
            _ => Some((mean, now)),
        };
    }

    fn clamp(&mut self) {
        let min_rtt = self.min_rtt();
        self.base_rtt = self.base_rtt.clamp(min_rtt, (min_rtt * BASE_MAX).max(min_rtt + QUEUE_TOLERANCE));
    }
}

/// The recent minimum RTT, of the current interval and the one before it, so that a process that waits for a CPU for a
/// moment is not taken for a queue.
#[derive(Debug, Clone)]
pub(super) struct RecentMinRtt {
    since: Instant,
    now: Option<Duration>,
    before: Option<Duration>,
    samples: u32,
}

impl RecentMinRtt {
    pub(super) fn new(now: Instant) -> Self {
        Self { since: now, now: None, before: None, samples: 0 }
    }

    pub(super) fn take(&mut self, now: Instant, rtt: Duration, interval: Duration) {
        if now.saturating_duration_since(self.since) >= interval && self.samples >= MIN_SAMPLES {
            (self.before, self.now) = (self.now.take(), None);
            (self.since, self.samples) = (now, 0);
        }
        self.now = Some(self.now.map_or(rtt, |least| least.min(rtt)));
        self.samples += 1;
    }

    /// None before the first interval is over.
    pub(super) fn get(&self) -> Option<Duration> {
        let (now, before) = (self.now?, self.before?);
        Some(now.min(before))
    }
}
