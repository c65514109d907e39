//! `HeavyLoss`: whether a path between two gateways loses so many packets that any other path is better.

use std::time::{Duration, Instant};

use super::PacketCounts;

/// A sample has at least this duration and this many packets. An avoided path sends little, so time alone would clear it.
const SAMPLE_TIME: Duration = Duration::from_millis(700);
const SAMPLE_PACKETS: u64 = 40;
/// A sample is bad if it has lost one in so many packets.
const BAD_DIVISOR: u64 = 8;
/// A single bad sample can be the start of a download, which overfills the link's queue.
const BAD_SAMPLES: u8 = 2;
/// The path has recovered when a sample loses less than one in so many.
const GOOD_DIVISOR: u64 = 20;

/// The loss in one direction of a path.
#[derive(Debug, Clone)]
pub struct HeavyLoss {
    began: Instant,
    before: PacketCounts,
    bad_samples: u8,
}

impl HeavyLoss {
    /// A path that has sent nothing.
    pub fn new(now: Instant) -> Self {
        Self { began: now, before: PacketCounts::default(), bad_samples: 0 }
    }

    /// Takes the sum over the path's connections. It falls when a connection ends.
    pub fn observe(&mut self, now: Instant, counts: PacketCounts) {
        if let Some(sent) = counts.sent.checked_sub(self.before.sent)
            && let Some(lost) = counts.lost.checked_sub(self.before.lost)
        {
            if sent < SAMPLE_PACKETS || now < self.began + SAMPLE_TIME {
                return;
            }
            let divisor = if self.is_lossy() { GOOD_DIVISOR } else { BAD_DIVISOR };
            self.bad_samples = if lost >= sent / divisor { self.bad_samples.saturating_add(1) } else { 0 };
        }
        self.began = now;
        self.before = counts;
    }

    /// Whether new flows should take another path.
    pub fn is_lossy(&self) -> bool {
        self.bad_samples >= BAD_SAMPLES
    }

    /// Whether more probes would help to confirm or to clear a verdict.
    pub fn needs_samples(&self) -> bool {
        self.bad_samples > 0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The verdict after each second, in which so many of `sent` packets are lost.
    fn verdicts<const N: usize>(sent: u64, lost: [u64; N]) -> [bool; N] {
        let mut now = Instant::now();
        let mut loss = HeavyLoss::new(now);
        let mut counts = PacketCounts::default();
        lost.map(|lost| {
            now += Duration::from_secs(1);
            counts = counts + PacketCounts { sent, lost };
            loss.observe(now, counts);
            loss.is_lossy()
        })
    }

    #[test]
    fn only_heavy_and_lasting_loss_counts() {
        assert_eq!(verdicts(100, [30, 30, 8, 4]), [false, true, true, false]);
        assert_eq!(verdicts(100, [50, 0, 50, 10, 10]), [false; 5]);
    }

    #[test]
    fn a_few_packets_change_no_verdict() {
        assert_eq!(verdicts(20, [6, 6, 6, 6, 0, 0]), [false, false, false, true, true, false]);
    }
}
