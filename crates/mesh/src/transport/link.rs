//! `Link`: the one verdict on the quality of a connection between gateways (ADR 27).

use std::time::{Duration, Instant};

use super::cleanness::Cleanness;
use super::nearness::{Nearness, PacketCounts};

/// The quality of a link, from the best to the worst. It decides what may share an inner connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Grade {
    /// It is short and loses few packets. Requests and TCP flows share connections, and may move to lanes.
    Near,
    /// It loses almost no packets. Requests share connections, and so do brief TCP flows.
    Clean,
    /// It is not good enough for sharing, or has not been measured.
    Lossy,
    /// It has [heavy loss](super::HeavyLoss), so any other link is better.
    Bad,
}

/// One measurement of a connection.
#[derive(Debug, Clone, Copy)]
pub struct LinkSample {
    /// The least round trip so far.
    pub min_rtt: Duration,
    /// The smoothed round trip; zero if it is unknown.
    pub rtt: Duration,
    /// The packets of this end.
    pub own: PacketCounts,
    /// The packets of the other end, as it has last reported them.
    pub peer: PacketCounts,
    /// Whether its path has heavy loss. That takes the packets of all connections, because an avoided one sends few.
    pub has_heavy_loss: bool,
}

/// The recent history of one connection.
#[derive(Debug, Clone)]
pub struct Link {
    nearness: Nearness,
    cleanness: Cleanness,
    has_heavy_loss: bool,
}

impl Link {
    /// A new connection, which is clean until it loses packets.
    pub fn new(now: Instant) -> Self {
        Self { nearness: Nearness::new(now), cleanness: Cleanness::new(now), has_heavy_loss: false }
    }

    /// Takes a measurement.
    pub fn observe(&mut self, now: Instant, sample: LinkSample) {
        let LinkSample { min_rtt, rtt, own, peer, has_heavy_loss } = sample;
        self.has_heavy_loss = has_heavy_loss;

        // A reverse connection over TCP is in use before its first probe is answered.
        if !rtt.is_zero() {
            self.nearness.observe(now, (min_rtt, rtt), own);
            self.nearness.observe_peer(now, peer);
            self.cleanness.observe(now, rtt, own + peer);
        }
    }

    /// Judges the link.
    pub fn grade(&self, now: Instant) -> Grade {
        if self.has_heavy_loss {
            Grade::Bad
        } else if self.nearness.is_near(now) {
            Grade::Near
        } else if self.cleanness.is_clean() {
            Grade::Clean
        } else {
            Grade::Lossy
        }
    }

    /// The round trip without its jitter, by which proxies order clusters.
    pub fn round_trip(&self) -> Option<Duration> {
        self.nearness.round_trip()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_link_is_graded_by_its_length_and_its_loss_in_either_direction() {
        let now = Instant::now();
        let none = PacketCounts { sent: 1000, lost: 0 };
        let some = PacketCounts { sent: 1000, lost: 10 };

        for (millis, [own, peer], has_heavy_loss, expected) in [
            (1, [none, none], false, Grade::Near),
            (40, [none, none], false, Grade::Clean),
            (1, [some, none], false, Grade::Lossy),
            (40, [none, some], false, Grade::Lossy),
            (1, [none, none], true, Grade::Bad),
        ] {
            let rtt = Duration::from_millis(millis);
            let mut link = Link::new(now);
            link.observe(now, LinkSample { min_rtt: rtt, rtt, own, peer, has_heavy_loss });
            assert_eq!(link.grade(now), expected, "{millis} ms, {own:?}, {peer:?}");
        }
    }
}
