//! Packet trains: what the path does with a transfer that ends before a round can measure it.
//!
//! A *train* is what a quiet connection sends at the pace of its window, for at most one round trip. Its acknowledgements arrive
//! as far apart as its packets were sent, unless the link is slower. Only these two spans are compared, so a delay that all its
//! packets share is never taken for a queue.

use std::time::{Duration, Instant};

use super::rtt::QUEUE_TOLERANCE;

/// How far a train may fall behind half of its pace before it ends: `LAG_TIME`, plus `LAG_PACKETS` for two bursts of
/// the pacer.
const LAG_TIME: Duration = Duration::from_millis(4);
const LAG_PACKETS: f64 = 20.0;
/// The longest delay of late timers that a train makes up for.
const CATCH_UP_TIME: Duration = Duration::from_millis(4);
/// The shortest train that is measured, as a divisor of the round trip. Sending a shorter train faster would gain less
/// than that part of the round trip.
const MEASURED_DIVISOR: u32 = 16;
/// The factor by which the acknowledgements of a train may take longer than sending it, for the train to count as
/// passed.
const PASSED_STRETCH: f64 = 1.15;
/// The delay that indicates a queue, as a divisor of the round trip. A train has built a queue if its acknowledgements
/// take that much longer than sending it.
const QUEUE_DIVISOR: u32 = 8;
/// The minimum number of batches of acknowledgements that can indicate a queue. Fewer batches may be late only because
/// a process has waited for a CPU.
const QUEUE_BATCHES: u32 = 8;
/// The losses that indicate an overflowed queue: more than `OVERFLOW_SHARE` of a train, and at least `OVERFLOW_PACKETS`
/// packets.
const OVERFLOW_SHARE: f64 = 0.2;
const OVERFLOW_PACKETS: u64 = 16;

/// What a train has shown. Rates are in bytes per second.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) enum Verdict {
    /// The train has arrived as fast as it was sent, so the link may be faster. Late timers can keep its `rate` below
    /// the `pace` that its window allowed.
    Passed { rate: f64, pace: f64, span: Duration },
    /// The train has arrived more slowly than it was sent, but has hardly waited in a queue. The link's rate is between
    /// `least` and `most`.
    Slowed { least: f64, most: f64 },
    /// The train has filled a queue, which the link empties at this rate.
    Congested { rate: f64 },
}

/// One train, from its first packet until its last burst is acknowledged.
///
/// The first and the last burst only mark the train's ends and are not measured, because the first leaves without
/// pacing, and the acknowledgement of the last can be delayed.
#[derive(Debug, Clone)]
pub(super) struct Train {
    began: Instant,
    /// When the train's last burst was sent.
    last_sent: Instant,
    /// The bytes of the whole train. `sent_between` counts only the bytes between the first and the last burst.
    sent: u64,
    sent_between: u64,
    last_burst: u64,
    /// Bytes per second that the pacer should allow.
    pace: f64,
    /// The bytes by which the train is behind `pace`; negative if it is ahead.
    behind: f64,
    /// The bytes by which the train may still fall behind half of `pace`, up to `credit_max`.
    credit: f64,
    credit_max: f64,
    is_sending: bool,
    /// The acknowledged bytes between the first and the last burst.
    acked_between: u64,
    arrivals: Option<Arrivals>,
}

/// The acknowledgements of a train so far.
#[derive(Debug, Clone)]
struct Arrivals {
    /// The packet at which the measurement starts. It ends at `newest`.
    first: Sample,
    newest: Sample,
    /// The bytes that were acknowledged after `first`.
    bytes: u64,
    batches: u32,
    longest_gap: Duration,
    /// The round-trip time of the last burst, once that burst is acknowledged.
    last_round_trip: Option<Duration>,
}

#[derive(Debug, Clone, Copy)]
struct Sample {
    sent: Instant,
    acked: Instant,
}

impl Train {
    /// Begins a train that the pacer sends at `pace` bytes per second, in packets of `packet` bytes.
    pub(super) fn begin(now: Instant, bytes: u64, pace: f64, packet: u64) -> Self {
        let credit = pace / 2.0 * LAG_TIME.as_secs_f64() + LAG_PACKETS * packet as f64;
        Self {
            began: now,
            last_sent: now,
            sent: bytes,
            sent_between: 0,
            last_burst: 0,
            pace,
            behind: -(bytes as f64),
            credit,
            credit_max: credit,
            is_sending: true,
            acked_between: 0,
            arrivals: None,
        }
    }

    /// Adds sent bytes to the train, unless the sender has paused before them or the first acknowledgement has arrived.
    pub(super) fn handle_sent(&mut self, now: Instant, bytes: u64) {
        let due = now.saturating_duration_since(self.last_sent).as_secs_f64() * self.pace;
        self.credit -= due / 2.0;
        self.is_sending &= self.credit >= 0.0;
        if !self.is_sending {
            return;
        }

        self.credit = (self.credit + bytes as f64).min(self.credit_max);
        self.behind = (self.behind + due - bytes as f64).min(self.pace * CATCH_UP_TIME.as_secs_f64());
        self.sent += bytes;
        if now > self.last_sent {
            self.sent_between += std::mem::take(&mut self.last_burst);
            self.last_sent = now;
        }
        if now > self.began {
            self.last_burst += bytes;
        }
    }

    /// Whether the train is behind its pace, and should be sent faster for a moment.
    pub(super) fn is_behind(&self) -> bool {
        self.is_sending && self.behind > 0.0
    }

    /// Returns the bytes that the train has sent so far.
    pub(super) fn bytes(&self) -> u64 {
        self.sent
    }

    /// Whether the train has ended before it was long enough to show anything on a path with this round trip.
    pub(super) fn is_too_short(&self, round_trip: Duration) -> bool {
        let is_brief = self.last_sent - self.began < (round_trip / MEASURED_DIVISOR).max(QUEUE_TOLERANCE);
        // A trickle of small packets never uses up its credit, so it is recognised by its size.
        let is_thin = (self.sent as f64) < self.credit_max;
        !self.is_sending && (is_brief || is_thin)
    }

    /// Whether the train's last burst has been acknowledged, which ends the measurement.
    pub(super) fn is_complete(&self) -> bool {
        self.arrivals.as_ref().is_some_and(|it| it.last_round_trip.is_some())
    }

    /// Records the acknowledgement of a packet of the connection. Packets that were sent before the train are ignored.
    pub(super) fn handle_ack(&mut self, now: Instant, sent: Instant, bytes: u64) {
        if sent < self.began {
            return;
        }

        self.is_sending = false;
        if sent > self.began && sent < self.last_sent {
            self.acked_between += bytes;
        }

        let sample = Sample { sent, acked: now };
        let arrivals = self.arrivals.get_or_insert_with(|| Arrivals::at(sample));
        if sent >= self.last_sent {
            arrivals.last_round_trip.get_or_insert(now.saturating_duration_since(sent));
        } else if arrivals.bytes == 0 && (sent == self.began || now == arrivals.first.acked) {
            *arrivals = Arrivals::at(sample);
        } else if arrivals.last_round_trip.is_none() {
            arrivals.add(sample, bytes);
        }
    }

    /// Returns what the acknowledgements show so far, if anything. A queue can be detected before the train is
    /// complete.
    pub(super) fn verdict(&self, round_trip: Duration, packet: u64) -> Option<Verdict> {
        let arrivals = self.arrivals.as_ref().filter(|_| !self.is_too_short(round_trip))?;
        let sent_in = arrivals.newest.sent.saturating_duration_since(arrivals.first.sent);
        let acked_in = arrivals.newest.acked.saturating_duration_since(arrivals.first.acked);
        let rate_over = |span: Duration| arrivals.bytes as f64 / span.max(sent_in).max(QUEUE_TOLERANCE).as_secs_f64();
        let queue = round_trip / QUEUE_DIVISOR + QUEUE_TOLERANCE;

        // Leave out the longest gap: a link delays a train packet by packet, but a process that waits for a CPU delays
        // it all at once.
        let steadily_in = acked_in.saturating_sub(arrivals.longest_gap);
        if steadily_in > sent_in + queue && arrivals.batches >= QUEUE_BATCHES {
            return Some(Verdict::Congested { rate: rate_over(steadily_in) });
        }

        let last_round_trip = arrivals.last_round_trip?;
        let lost = self.sent_between.saturating_sub(self.acked_between);
        let has_overflowed =
            lost >= OVERFLOW_PACKETS * packet && lost as f64 > OVERFLOW_SHARE * self.sent_between as f64;

        // If most of the train was acknowledged at once, its rate cannot be measured. The round trip of its last burst
        // still shows whether it has waited in a queue.
        if sent_in * 2 < self.last_sent - self.began {
            let has_passed = !has_overflowed && last_round_trip <= round_trip + queue;
            return has_passed.then_some(Verdict::Passed { rate: 0.0, pace: self.pace, span: sent_in });
        }

        Some(if has_overflowed {
            Verdict::Congested { rate: rate_over(steadily_in) }
        } else if steadily_in <= sent_in.mul_f64(PASSED_STRETCH).max(sent_in + QUEUE_TOLERANCE) {
            Verdict::Passed { rate: rate_over(acked_in), pace: self.pace, span: sent_in }
        } else {
            Verdict::Slowed { least: rate_over(acked_in), most: rate_over(steadily_in) }
        })
    }
}

impl Arrivals {
    fn at(first: Sample) -> Self {
        Self { first, newest: first, bytes: 0, batches: 0, longest_gap: Duration::ZERO, last_round_trip: None }
    }

    fn add(&mut self, sample: Sample, bytes: u64) {
        let gap = sample.acked.saturating_duration_since(self.newest.acked);
        self.batches += u32::from(!gap.is_zero());
        self.longest_gap = self.longest_gap.max(gap);

        self.bytes += bytes;
        self.newest = Sample { sent: sample.sent.max(self.newest.sent), acked: sample.acked };
    }
}
