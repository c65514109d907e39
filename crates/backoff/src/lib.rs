//! Exponential backoff with jitter, so that the clients of a restarted server do not come back all at once.

mod retry_after;

use std::time::Duration;

use rand::RngExt;

pub use retry_after::retry_after;

/// Delays between attempts. Each is drawn from the upper half of an interval that doubles up to a maximum.
#[derive(Debug, Clone)]
pub struct Backoff {
    first: Duration,
    longest: Duration,
    /// The upper end of the next delay.
    limit: Duration,
}

impl Backoff {
    /// The first delay is shorter than `first`, and none reaches `longest`. If both are equal, delays do not grow.
    pub const fn new(first: Duration, longest: Duration) -> Self {
        Self { first, longest, limit: first }
    }

    /// The attempt succeeded: the next delay is a short one again.
    pub fn reset(&mut self) {
        self.limit = self.first;
    }

    /// How long to wait before the next attempt.
    pub fn next_delay(&mut self, rng: &mut impl RngExt) -> Duration {
        self.next_limit().mul_f64(rng.random_range(0.5..1.0))
    }

    /// The upper end of the next delay, for a caller that applies its own jitter.
    pub fn next_limit(&mut self) -> Duration {
        let limit = self.limit;
        self.limit = (limit * 2).min(self.longest);
        limit
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const FIRST: Duration = Duration::from_millis(100);
    const LONGEST: Duration = Duration::from_secs(5);

    #[test]
    fn delays_grow_to_the_longest_and_start_over_after_a_success() {
        let mut rng = rand::rng();
        let mut backoff = Backoff::new(FIRST, LONGEST);
        let delays: Vec<Duration> = (0..10).map(|_| backoff.next_delay(&mut rng)).collect();
        assert!(delays[0] >= FIRST / 2 && delays[0] < FIRST);
        assert!(delays[1] >= FIRST && delays[1] < FIRST * 2);
        assert!(delays.iter().all(|delay| *delay < LONGEST));
        assert!(delays[9] >= LONGEST / 2);
        backoff.reset();
        assert!(backoff.next_delay(&mut rng) < FIRST);
    }
}
