//! How long each user's objects may wait for analysis. Pure.
//!
//! Some objects concern the whole cluster, so without a budget the time to apply many of them grows with the square of
//! their number.

use std::collections::BTreeMap;
use std::time::Duration;

use tokio::time::Instant;

/// A wait of this length costs nothing, so any number of ordinary objects is analyzed.
const FREE_WAIT: Duration = Duration::from_millis(100);
/// The total wait of a user who has applied nothing for a while.
const BURST: Duration = Duration::from_secs(5);
/// A wait is forgotten after this multiple of its duration.
const REFILL_FACTOR: u32 = 10;

#[derive(Debug, Default)]
pub(super) struct WaitBudget {
    /// When the budget of a user is full again.
    full_at: BTreeMap<String, Instant>,
}

impl WaitBudget {
    pub(super) fn allows(&self, user: &str, now: Instant) -> bool {
        self.full_at.get(user).is_none_or(|full_at| *full_at < now + BURST * REFILL_FACTOR)
    }

    pub(super) fn charge(&mut self, user: String, waited: Duration, now: Instant) {
        if waited <= FREE_WAIT {
            return;
        }
        self.full_at.retain(|_, full_at| *full_at > now);
        let full_at = self.full_at.entry(user).or_insert(now);
        // Objects that wait side by side overdraw the budget only once.
        *full_at = (*full_at).min(now + BURST * REFILL_FACTOR) + waited * REFILL_FACTOR;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quick_analyses_never_use_up_the_budget() {
        let mut budget = WaitBudget::default();
        let now = Instant::now();
        (0..10_000).for_each(|_| budget.charge("bulk".to_owned(), FREE_WAIT, now));
        assert!(budget.allows("bulk", now));
    }

    #[test]
    fn objects_that_wait_side_by_side_leave_little_debt() {
        let mut budget = WaitBudget::default();
        let now = Instant::now();
        for _ in 0..100 {
            budget.charge("bulk".to_owned(), Duration::from_secs(1), now);
        }
        assert!(!budget.allows("bulk", now));
        assert!(budget.allows("bulk", now + Duration::from_secs(11)));
    }

    #[test]
    fn a_bulk_apply_waits_little_and_leaves_other_users_their_analysis() {
        let analysis = Duration::from_secs(1);
        let mut budget = WaitBudget::default();
        let mut now = Instant::now();
        let mut analyzed = Vec::new();
        for object in 0..1000 {
            now += Duration::from_millis(10);
            if budget.allows("bulk", now) {
                analyzed.push(object);
                now += analysis;
                budget.charge("bulk".to_owned(), analysis, now);
            }
        }
        assert_eq!(analyzed, [0, 1, 2, 3, 4, 5, 501]);
        assert!(!budget.allows("bulk", now) && budget.allows("other", now));

        budget.charge("other".to_owned(), analysis, now + Duration::from_secs(60));
        assert!(budget.full_at.keys().eq(["other"]));
    }
}
