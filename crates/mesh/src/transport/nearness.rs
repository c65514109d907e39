//! `Nearness`: whether a connection between gateways is short and clean, so that even TCP flows may share inner
//! connections (ADR 27).
//!
//! Flows on one inner connection wait for each other's lost packets and queued bytes, for a few round trips at most.

use std::time::{Duration, Instant};

/// A near connection has once had a round trip below this.
const NEAR_RTT: Duration = Duration::from_millis(5);
/// It is no longer near when every round trip has been longer than [`FAR_RTT`] for [`FAR_AFTER`]. The limit is higher because
/// busy gateways add to the round trip, and separate connections would make them busier.
const FAR_RTT: Duration = Duration::from_millis(20);
const FAR_AFTER: Duration = Duration::from_secs(2);
/// Packets are counted in periods of this length.
const LOSS_PERIOD: Duration = Duration::from_secs(5);
/// A direction is lossy if it loses at least this many packets in a period, and more than one in [`LOSS_DIVISOR`].
const LOST_MIN: u64 = 3;
const LOSS_DIVISOR: u64 = 200;
/// How long a connection stays lossy. It is longer than a period, so that steady loss causes no changes.
const LOSSY_FOR: Duration = Duration::from_secs(15);
/// The reported round trip is the least one of a period of this length.
const ROUND_TRIP_PERIOD: Duration = Duration::from_secs(2);
/// A round trip that falls by less than this, or than a tenth, is not reported.
const SIMILAR_FALL: Duration = Duration::from_millis(1);

/// What one end of a connection has sent since the connection began.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct PacketCounts {
    /// All packets.
    pub sent: u64,
    /// The packets among them that were lost.
    pub lost: u64,
}

impl std::ops::Add for PacketCounts {
    type Output = Self;

    fn add(self, other: Self) -> Self {
        Self { sent: self.sent.saturating_add(other.sent), lost: self.lost.saturating_add(other.lost) }
    }
}

/// The recent history of one connection.
#[derive(Debug, Clone)]
pub(super) struct Nearness {
    was_short: bool,
    /// When the round trip was last below [`FAR_RTT`].
    short_at: Instant,
    own: LossPeriod,
    peer: LossPeriod,
    lossy_at: Option<Instant>,
    round_trip: Option<Duration>,
    /// When the current period began, and its least round trip.
    least: (Instant, Duration),
}

#[derive(Debug, Clone)]
struct LossPeriod {
    began: Instant,
    before: PacketCounts,
}

impl LossPeriod {
    /// Whether the period is lossy so far. A new one begins then, so that the same losses count once.
    fn is_lossy(&mut self, now: Instant, counts: PacketCounts) -> bool {
        let sent = counts.sent.saturating_sub(self.before.sent);
        let lost = counts.lost.saturating_sub(self.before.lost);
        let is_lossy = lost >= LOST_MIN && lost > sent / LOSS_DIVISOR;
        if is_lossy || now.saturating_duration_since(self.began) >= LOSS_PERIOD {
            *self = Self { began: now, before: counts };
        }
        is_lossy
    }
}

impl Nearness {
    /// A new connection, which is not near until its round trip is known.
    pub(super) fn new(now: Instant) -> Self {
        let period = LossPeriod { began: now, before: PacketCounts::default() };
        Self {
            was_short: false,
            short_at: now,
            own: period.clone(),
            peer: period,
            lossy_at: None,
            round_trip: None,
            least: (now, Duration::MAX),
        }
    }

    /// Takes the least and the smoothed round trip, and the packets of this end.
    pub(super) fn observe(&mut self, now: Instant, (min_rtt, rtt): (Duration, Duration), counts: PacketCounts) {
        self.was_short |= min_rtt < NEAR_RTT;
        if rtt < FAR_RTT {
            self.short_at = now;
        }
        if self.own.is_lossy(now, counts) {
            self.lossy_at = Some(now);
        }
        let (began, least) = &mut self.least;
        *least = rtt.min(*least);
        if self.round_trip.is_none() || now.saturating_duration_since(*began) >= ROUND_TRIP_PERIOD {
            // Queues only add to a round trip, so a shorter one is nearer the truth.
            let is_similar = |known: &Duration| match least.checked_sub(*known) {
                Some(rise) => rise <= NEAR_RTT.max(*known / 5),
                None => known.abs_diff(*least) <= SIMILAR_FALL.max(*known / 10),
            };
            self.round_trip = self.round_trip.filter(is_similar).or(Some(*least));
            self.least = (now, Duration::MAX);
        }
    }

    /// The round trip without its jitter, because each change is sent to all proxies.
    pub(super) fn round_trip(&self) -> Option<Duration> {
        self.round_trip
    }

    /// Takes the packets of the other end, as it has reported them.
    pub(super) fn observe_peer(&mut self, now: Instant, counts: PacketCounts) {
        if self.peer.is_lossy(now, counts) {
            self.lossy_at = Some(now);
        }
    }

    /// Whether the connection is short, and has lost few packets lately in either direction.
    pub(super) fn is_near(&self, now: Instant) -> bool {
        let age = |time| now.saturating_duration_since(time);
        self.was_short && age(self.short_at) < FAR_AFTER && self.lossy_at.is_none_or(|at| age(at) >= LOSSY_FOR)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each phase has seconds, a round trip in ms, and the packets of 1,000 that each end loses in a second. Returns `n` for
    /// each second after which the connection is near, and a space between phases.
    fn history(phases: &[(u64, u64, [u64; 2])]) -> String {
        let (mut now, mut shown) = (Instant::now(), String::new());
        let (mut nearness, mut min_rtt, mut counts) = (Nearness::new(now), Duration::MAX, [PacketCounts::default(); 2]);
        for (seconds, rtt, lost) in phases {
            let rtt = Duration::from_millis(*rtt);
            min_rtt = min_rtt.min(rtt);
            for _ in 0..*seconds {
                now += Duration::from_secs(1);
                counts = [0, 1]
                    .map(|end| PacketCounts { sent: counts[end].sent + 1000, lost: counts[end].lost + lost[end] });
                nearness.observe(now, (min_rtt, rtt), counts[0]);
                nearness.observe_peer(now, counts[1]);
                shown.push(if nearness.is_near(now) { 'n' } else { '-' });
            }
            shown.push(' ');
        }
        shown.trim_end().to_owned()
    }

    #[test]
    fn a_short_path_stays_near_while_its_gateways_are_busy_but_not_when_it_becomes_long() {
        assert_eq!(history(&[(3, 10, [0, 0])]), "---");
        assert_eq!(history(&[(1, 1, [0, 0]), (4, 15, [0, 0]), (4, 80, [0, 0]), (1, 1, [0, 0])]), "n nnnn n--- n");
    }

    #[test]
    fn loss_in_either_direction_ends_nearness_until_it_has_stopped_for_a_while() {
        for lost in [[10, 0], [0, 10]] {
            assert_eq!(history(&[(5, 1, [0, 0]), (8, 1, lost), (16, 1, [0, 0])]), "nnnnn -------- --------------nn");
        }
    }

    #[test]
    fn rare_losses_do_not_count() {
        assert_eq!(history(&[(12, 1, [2, 2])]), "n".repeat(12));
    }

    #[test]
    fn only_a_large_and_lasting_change_of_the_round_trip_is_reported() {
        let mut now = Instant::now();
        let mut nearness = Nearness::new(now);
        let reported = [20, 23, 90, 100, 100].map(Duration::from_millis).map(|rtt| {
            now += ROUND_TRIP_PERIOD / 2;
            nearness.observe(now, (rtt, rtt), PacketCounts::default());
            nearness.round_trip().unwrap().as_millis()
        });
        assert_eq!(reported, [20, 20, 20, 20, 100]);
    }

    #[test]
    fn a_first_round_trip_with_a_queue_is_corrected() {
        let mut now = Instant::now();
        let mut nearness = Nearness::new(now);
        let reported = [27, 22, 21].map(Duration::from_millis).map(|rtt| {
            now += ROUND_TRIP_PERIOD;
            nearness.observe(now, (rtt, rtt), PacketCounts::default());
            nearness.round_trip().unwrap().as_millis()
        });
        assert_eq!(reported, [27, 22, 22]);
    }
}
