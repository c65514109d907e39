//! When an issuer's keys are fetched again. Pure. EKS throttles its issuers, and asks clients to respect `Cache-Control`.

use std::time::Duration;

use backoff::Backoff;
use rand::RngExt;

/// The shortest time between two fetches, which also applies if the issuer asks for nothing.
pub(super) const INTERVAL_MIN: Duration = Duration::from_secs(15);
/// The longest time for which keys are not fetched again, whatever their `max-age`. A token with a new key causes no
/// fetch, so a join waits this long after a rotation.
const INTERVAL_MAX: Duration = Duration::from_mins(15);
/// The longest `Retry-After` that is followed.
const RETRY_AFTER_MAX: Duration = Duration::from_hours(1);

/// How a fetch ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Outcome {
    /// The issuer sent keys that may be cached for this time.
    Fetched { fresh_for: Duration },
    /// The issuer asked for fewer requests.
    Throttled { retry_after: Option<Duration> },
    /// Any other failure. The cluster may still be in creation, and should join soon after it.
    Failed,
}

/// The times between the fetches from one issuer.
pub(super) struct Schedule {
    /// Grows while the issuer throttles. Its jitter separates the entries and nodes that started together.
    backoff: Backoff,
}

impl Schedule {
    pub(super) fn new() -> Self {
        Self { backoff: Backoff::new(INTERVAL_MIN * 4, INTERVAL_MAX) }
    }

    /// The time until the next fetch.
    pub(super) fn pause_after(&mut self, outcome: Outcome, rng: &mut impl RngExt) -> Duration {
        match outcome {
            Outcome::Fetched { fresh_for } => {
                self.backoff.reset();
                fresh_for.clamp(INTERVAL_MIN, INTERVAL_MAX)
            }
            Outcome::Throttled { retry_after } => {
                self.backoff.next_delay(rng).max(retry_after.unwrap_or_default().min(RETRY_AFTER_MAX))
            }
            Outcome::Failed => INTERVAL_MIN,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn fetched(seconds: u64) -> Outcome {
        Outcome::Fetched { fresh_for: Duration::from_secs(seconds) }
    }

    fn throttled(seconds: Option<u64>) -> Outcome {
        Outcome::Throttled { retry_after: seconds.map(Duration::from_secs) }
    }

    #[test]
    fn the_wishes_of_the_issuer_are_followed_within_bounds() {
        for (outcome, seconds) in [
            (fetched(0), 15),
            (fetched(300), 300),
            (fetched(604_800), 900),
            (throttled(Some(120)), 120),
            (throttled(Some(u64::MAX)), 3600),
            (Outcome::Failed, 15),
        ] {
            assert_eq!(Schedule::new().pause_after(outcome, &mut rand::rng()).as_secs(), seconds, "{outcome:?}");
        }
    }

    #[test]
    fn pauses_grow_while_the_issuer_throttles() {
        let mut schedule = Schedule::new();
        let mut pause = |outcome| schedule.pause_after(outcome, &mut rand::rng()).as_secs();

        for limit in [60, 120, 240, 480, 900, 900] {
            assert!((limit / 2..=limit).contains(&pause(throttled(Some(1)))), "{limit}");
        }

        pause(fetched(0));
        assert!((30..=60).contains(&pause(throttled(None))));
    }
}
