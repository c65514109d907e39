//! `Cleanness`: whether a connection between gateways loses so few packets that requests may share inner connections.

use std::time::{Duration, Instant};

use super::PacketCounts;

/// The inverse of the share of time for which a clean path may be stalled. A lost packet stalls a shared connection for
/// a round trip. Stalls below this share leave the 99th percentile of its requests unchanged.
const STALLED_DIVISOR: u32 = 200;
/// The number of isolated losses that a clean path may have, however long the round trip is.
const TOLERATED_LOSSES: u32 = 2;
/// The time without loss after which a path is clean again, if it has also carried [`RECOVERY_PACKETS`].
const RECOVERY_TIME: Duration = Duration::from_secs(15);
/// The number of packets without loss that a path needs to be clean again. A quiet path would otherwise forget its
/// loss.
const RECOVERY_PACKETS: u64 = 2000;

/// Tracks whether a connection between gateways loses so few packets, in either direction, that requests may share
/// inner connections.
#[derive(Debug, Clone)]
pub(super) struct Cleanness {
    state: State,
    /// The packets of both directions so far.
    counts: PacketCounts,
}

#[derive(Debug, Clone, Copy)]
enum State {
    /// The path is clean. Its stalls so far use up its allowance until `paid_at`.
    Clean { paid_at: Instant },
    /// The path is not clean. Its last loss was at `lost_at`, when `sent` packets had been sent.
    Lossy { lost_at: Instant, sent: u64 },
}

impl Cleanness {
    /// Starts tracking a new connection, which is clean until it loses packets.
    pub(super) fn new(now: Instant) -> Self {
        Self { state: State::Clean { paid_at: now }, counts: PacketCounts::default() }
    }

    /// Updates the state from the round trip and the packet counts. `counts` is the sum of both directions since the
    /// connection began.
    pub(super) fn observe(&mut self, now: Instant, round_trip: Duration, counts: PacketCounts) {
        let lost = u32::try_from(counts.lost.saturating_sub(self.counts.lost)).unwrap_or(u32::MAX);
        self.counts = counts;

        let lossy = State::Lossy { lost_at: now, sent: counts.sent };
        self.state = match self.state {
            State::Clean { paid_at } if lost > 0 => {
                let per_loss = round_trip.saturating_mul(STALLED_DIVISOR);
                let debt = paid_at.saturating_duration_since(now).saturating_add(per_loss.saturating_mul(lost));
                let is_tolerated = debt <= per_loss.saturating_mul(TOLERATED_LOSSES);
                now.checked_add(debt).filter(|_| is_tolerated).map_or(lossy, |paid_at| State::Clean { paid_at })
            }
            State::Lossy { .. } if lost > 0 => lossy,
            State::Lossy { lost_at, sent }
                if now >= lost_at + RECOVERY_TIME && counts.sent >= sent + RECOVERY_PACKETS =>
            {
                State::Clean { paid_at: now }
            }
            unchanged => unchanged,
        };
    }

    /// Whether requests may share inner connections.
    pub(super) fn is_clean(&self) -> bool {
        matches!(self.state, State::Clean { .. })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the percentage of each phase's seconds in which the path is clean. A phase consists of its length in
    /// seconds, the packets per second, and the packets from one loss to the next.
    fn clean_percent<const N: usize>(round_trip_ms: u64, phases: [(u64, u64, u64); N]) -> [u64; N] {
        let mut now = Instant::now();
        let mut cleanness = Cleanness::new(now);
        let mut counts = PacketCounts::default();

        phases.map(|(seconds, packets, loss_interval)| {
            let observe = |_: &u64| {
                now += Duration::from_secs(1);
                counts.lost += (counts.sent + packets) / loss_interval - counts.sent / loss_interval;
                counts.sent += packets;
                cleanness.observe(now, Duration::from_millis(round_trip_ms), counts);
                cleanness.is_clean()
            };
            (0..seconds).filter(observe).count() as u64 * 100 / seconds
        })
    }

    #[test]
    fn distance_alone_keeps_no_path_from_being_clean() {
        for round_trip_ms in [2, 80, 600] {
            assert_eq!(clean_percent(round_trip_ms, [(600, 5000, u64::MAX)]), [100]);
            assert_eq!(clean_percent(round_trip_ms, [(6000, 5000, 1_000_000)]), [100], "a loss in 200 s");
        }
    }

    #[test]
    fn loss_that_would_delay_one_request_in_a_hundred_ends_sharing() {
        for (round_trip_ms, packets, loss_interval) in
            [(10, 5000, 1000), (80, 100, 100), (80, 200, 1000), (240, 50, 1000)]
        {
            let [percent] = clean_percent(round_trip_ms, [(6000, packets, loss_interval)]);
            assert!(percent <= 1, "{round_trip_ms} ms, {packets} packets: {percent} %");
        }
    }

    #[test]
    fn a_path_is_clean_again_when_traffic_has_shown_it_and_not_when_it_has_been_quiet() {
        let [lossy, quiet, busy] = [(10, 1000, 100), (300, 4, u64::MAX), (20, 1000, u64::MAX)];
        assert_eq!(clean_percent(80, [lossy, quiet, busy]), [0, 0, 100]);
        assert_eq!(clean_percent(80, [lossy, busy]), [0, 30]);
    }
}
