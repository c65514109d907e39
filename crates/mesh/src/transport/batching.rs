//! `Batching`: when a socket that receives bulk pauses for a moment, so that packets are received in batches.
//!
//! At 100 Mbit/s packets arrive every 0.12 ms. Without batches each one wakes the socket, its connection and the flow,
//! is acknowledged with its neighbour and forwarded in a write of its own, all the way to the client. Network cards
//! moderate their interrupts for the same reason.

use std::time::{Duration, Instant};

/// The interval in which arrivals are counted.
const WINDOW: Duration = Duration::from_millis(10);
/// Bytes in a window from which on it is bulk (8 Mbit/s). Below, sockets never pause.
const BULK_WINDOW_BYTES: u64 = 10 << 10;
/// Minimum size of a packet that likely belongs to bulk. Many small ones are requests, which do not wait.
const LARGE_PACKET_BYTES: u64 = 1000;
/// Bytes of a batch: enough to make waking up cheap compared with the rest of the work.
const BATCH_BYTES: u64 = 48 << 10;
/// The shortest pause is a tick of timers, the longest is too short for a person or a retry to notice.
const PAUSE_RANGE: (Duration, Duration) = (Duration::from_millis(1), Duration::from_millis(4));
/// Bytes in a window from which on sockets never pause (320 Mbit/s): bulk arrives in batches by itself, and the
/// kernel's socket buffers (some 250 KiB of packets by default) should never be nearly full.
const BYPASS_WINDOW_BYTES: u64 = 400 << 10;
/// A pause is at most this fraction of the minimum RTT.
const RTT_DIVISOR: u32 = 20;
/// How long an RTT sample counts.
const MIN_RTT_WINDOW: Duration = Duration::from_secs(2);

/// The recent minimum RTT of the connections of one socket.
#[derive(Debug, Clone, Default)]
pub struct MinRttFilter {
    now: Option<MinRttSample>,
    before: Option<Duration>,
}

/// The minimum since then.
#[derive(Debug, Clone, Copy)]
struct MinRttSample {
    since: Instant,
    min_rtt: Duration,
}

impl MinRttFilter {
    /// Takes an RTT that a connection has measured.
    pub fn record(&mut self, now: Instant, rtt: Duration) {
        match &mut self.now {
            Some(current) if now.saturating_duration_since(current.since) < MIN_RTT_WINDOW => {
                current.min_rtt = current.min_rtt.min(rtt);
            }
            current => {
                let fresh = |it: &MinRttSample| now.saturating_duration_since(it.since) < 2 * MIN_RTT_WINDOW;
                self.before = current.as_ref().filter(|it| fresh(it)).map(|it| it.min_rtt);
                *current = Some(MinRttSample { since: now, min_rtt: rtt });
            }
        }
    }

    /// The minimum of the last two to four seconds; `None`: none was measured.
    pub fn get(&self, now: Instant) -> Option<Duration> {
        let current = self.now.filter(|it| now.saturating_duration_since(it.since) < 2 * MIN_RTT_WINDOW)?;
        Some(self.before.map_or(current.min_rtt, |before| before.min(current.min_rtt)))
    }
}

/// What one socket has received recently.
#[derive(Debug, Clone)]
pub struct Batching {
    since: Instant,
    now: PacketObservation,
    /// Bytes of the window before, if it was bulk.
    bulk: Option<u64>,
}

/// What arrived within one window.
#[derive(Debug, Clone, Copy, Default)]
struct PacketObservation {
    bytes: u64,
    packets: u64,
}

impl PacketObservation {
    /// Mostly large packets.
    fn has_large_packets(self) -> bool {
        self.bytes >= LARGE_PACKET_BYTES * self.packets
    }
}

impl Batching {
    /// Nothing was received.
    pub fn new(now: Instant) -> Self {
        Self { since: now, now: PacketObservation::default(), bulk: None }
    }

    /// Whether bulk data arrives so fast that a network card can merge its packets.
    pub fn is_fast(&self) -> bool {
        self.bulk.is_some_and(|bytes| bytes >= BYPASS_WINDOW_BYTES)
    }

    /// The socket has received `packets` packets of `bytes` bytes altogether, on connections with this minimum RTT.
    /// Returns how long to pause before receiving more, in whole milliseconds.
    ///
    /// A pause is as long as a batch takes to arrive at the recent rate, a millisecond at least, and short compared
    /// with the RTT. Where a millisecond is not short, or the RTT is unknown, there is no pause.
    pub fn received(
        &mut self,
        now: Instant,
        packets: usize,
        bytes: usize,
        round_trip: Option<Duration>,
    ) -> Option<Duration> {
        let age = now.saturating_duration_since(self.since);
        if age >= WINDOW {
            let rate = u128::from(self.now.bytes) * WINDOW.as_nanos() / age.as_nanos();
            let is_bulk = age < 2 * WINDOW && self.now.has_large_packets() && rate >= u128::from(BULK_WINDOW_BYTES);
            self.bulk = is_bulk.then(|| u64::try_from(rate).unwrap_or(u64::MAX));
            (self.since, self.now) = (now, PacketObservation::default());
        }
        self.now.packets += packets as u64;
        self.now.bytes += bytes as u64;
        let rate = self.bulk.filter(|_| self.now.has_large_packets())?.max(self.now.bytes);
        let may = (round_trip? / RTT_DIVISOR).min(PAUSE_RANGE.1);
        if rate >= BYPASS_WINDOW_BYTES || may < PAUSE_RANGE.0 {
            return None;
        }
        let filled = WINDOW * u32::try_from(BATCH_BYTES).unwrap_or(u32::MAX) / u32::try_from(rate).unwrap_or(u32::MAX);
        let pause = filled.clamp(PAUSE_RANGE.0, may);
        Some(Duration::from_millis(u64::try_from(pause.as_millis()).unwrap_or_default()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MS: Duration = Duration::from_millis(1);
    const FAR: Option<Duration> = Some(Duration::from_millis(80));

    /// The result of so many packets at such intervals in 200 ms, of which the first 20 do not count.
    #[derive(Debug)]
    struct BatchStats {
        looks: u32,
        packets: usize,
        rests: u32,
        longest: Duration,
    }

    fn simulate(interval: Duration, at_once: usize, bytes: usize, round_trip: Option<Duration>) -> BatchStats {
        let start = Instant::now();
        let (mut batching, mut look) = (Batching::new(start), start);
        let mut stats = BatchStats { looks: 0, packets: 0, rests: 0, longest: Duration::ZERO };
        let (mut arrival, mut waiting) = (start, 0);
        while look < start + 200 * MS {
            while arrival <= look {
                (arrival, waiting) = (arrival + interval, waiting + at_once);
            }
            let pause = batching.received(look, waiting, waiting * bytes, round_trip);
            if look >= start + 20 * MS {
                (stats.looks, stats.packets) = (stats.looks + 1, stats.packets + waiting);
                stats.rests += u32::from(pause.is_some());
                stats.longest = stats.longest.max(pause.unwrap_or_default());
            }
            waiting = 0;
            look = arrival.max(look + pause.unwrap_or_default());
        }
        stats
    }

    fn bulk(mbit: u64, round_trip: Option<Duration>) -> BatchStats {
        simulate(Duration::from_nanos(1400 * 8 * 1000 / mbit), 1, 1400, round_trip)
    }

    #[test]
    fn bulk_on_a_wan_is_taken_in_batches() {
        for (mbit, at_once) in [(10, 1.5), (20, 6.0), (50, 16.0), (100, 24.0), (200, 16.0), (300, 24.0)] {
            let stats = bulk(mbit, FAR);
            #[expect(clippy::cast_precision_loss, reason = "few packets")]
            let batch = stats.packets as f64 / f64::from(stats.looks);
            assert!(batch >= at_once && stats.longest <= PAUSE_RANGE.1, "{mbit} Mbit/s: {stats:?}");
        }
    }

    #[test]
    fn no_more_arrives_during_a_pause_than_a_socket_holds() {
        for mbit in (10..1000).step_by(10) {
            let stats = bulk(mbit, FAR);
            let bytes = stats.longest.as_micros() * u128::from(mbit) / 8;
            assert!(bytes <= 64 << 10, "{mbit} Mbit/s: {stats:?}");
        }
    }

    #[test]
    fn requests_slow_bulk_and_what_comes_in_batches_anyway_do_not_wait() {
        let us = Duration::from_micros;
        for (interval, at_once, bytes, what) in [
            (us(500), 1, 600, "2,000 requests a second"),
            (us(50), 1, 600, "20,000 of them"),
            (3 * MS, 1, 1400, "4 Mbit/s"),
            (30 * MS, 9, 1400, "an answer now and then"),
            (us(200), 32, 1400, "1.8 Gbit/s"),
        ] {
            assert_eq!(simulate(interval, at_once, bytes, FAR).rests, 0, "{what}");
        }
    }

    #[test]
    fn peers_with_a_short_or_unknown_rtt_do_not_wait() {
        for round_trip in [None, Some(MS / 2), Some(10 * MS), Some(19 * MS)] {
            assert_eq!(bulk(100, round_trip).rests, 0, "{round_trip:?}");
        }
        assert_eq!(bulk(100, Some(30 * MS)).longest, MS);
    }

    #[test]
    fn the_minimum_rtt_counts_for_a_while() {
        let (start, mut min_rtt) = (Instant::now(), MinRttFilter::default());
        let at = |ms| start + ms * MS;
        assert_eq!(min_rtt.get(start), None);
        min_rtt.record(at(0), 80 * MS);
        min_rtt.record(at(100), 2 * MS);
        min_rtt.record(at(200), 90 * MS);
        assert_eq!(min_rtt.get(at(1000)), Some(2 * MS));
        min_rtt.record(at(2100), 80 * MS);
        assert_eq!(min_rtt.get(at(2200)), Some(2 * MS), "a window later");
        min_rtt.record(at(4200), 85 * MS);
        assert_eq!(min_rtt.get(at(4300)), Some(80 * MS), "forgotten");
        assert_eq!(min_rtt.get(at(9000)), None, "silence");
    }
}
