//! The state for load balancing: the load of each candidate, and which are in backoff after failures.

use std::collections::HashMap;
use std::hash::Hash;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use backoff::Backoff;
use foldhash::fast::RandomState;

/// Requests and connections in flight per candidate. Candidates without any take no memory.
#[derive(Debug)]
pub(crate) struct LoadTable<K>(Arc<Mutex<HashMap<K, u32, RandomState>>>);

impl<K> Clone for LoadTable<K> {
    fn clone(&self) -> Self {
        Self(self.0.clone())
    }
}

impl<K: Eq + Hash + Clone> Default for LoadTable<K> {
    fn default() -> Self {
        Self(Arc::default())
    }
}

impl<K: Eq + Hash + Clone> LoadTable<K> {
    /// What is in flight on a candidate.
    pub(crate) fn active(&self, key: &K) -> u32 {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).get(key).copied().unwrap_or(0)
    }

    /// Counts one more on a candidate until the guard is dropped.
    pub(crate) fn start(&self, key: K) -> LoadGuard<K> {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner).entry(key.clone()).or_insert(0) += 1;
        LoadGuard { table: self.clone(), key }
    }

    /// Every candidate with something in flight, for the debug pages.
    pub(crate) fn snapshot(&self) -> Vec<(K, u32)> {
        let table = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        table.iter().map(|(key, active)| (key.clone(), *active)).collect()
    }
}

/// One request or connection in flight; see [`LoadTable::start`].
#[derive(Debug)]
pub(crate) struct LoadGuard<K: Eq + Hash + Clone> {
    table: LoadTable<K>,
    key: K,
}

impl<K: Eq + Hash + Clone> Drop for LoadGuard<K> {
    fn drop(&mut self) {
        let mut table = self.table.0.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(active) = table.get_mut(&self.key) {
            *active -= 1;
            if *active == 0 {
                table.remove(&self.key);
            }
        }
    }
}

/// The first and the longest backoff of a candidate.
const BACKOFF: Backoff = Backoff::new(Duration::from_secs(1), Duration::from_secs(10));

/// Candidates that could not be connected to, and until when others are preferred. Each failure in a row doubles the time;
/// one success resets it.
#[derive(Debug)]
pub(crate) struct FailureTable<K>(Arc<Mutex<Failures<K>>>);

type Failures<K> = HashMap<K, Failing, RandomState>;

/// A candidate that has not succeeded since it failed.
#[derive(Debug)]
struct Failing {
    /// The end of its backoff.
    until: Instant,
    backoff: Backoff,
    /// The first and the last of its latest failures, between which there was no [`SERIES_GAP`].
    series: (Instant, Instant),
}

/// A candidate that was not tried for this long may have recovered and failed again meanwhile.
const SERIES_GAP: Duration = Duration::from_secs(2);

impl<K> Clone for FailureTable<K> {
    fn clone(&self) -> Self {
        Self(self.0.clone())
    }
}

impl<K: Eq + Hash> Default for FailureTable<K> {
    fn default() -> Self {
        Self(Arc::default())
    }
}

impl<K: Eq + Hash> FailureTable<K> {
    fn lock(&self) -> MutexGuard<'_, Failures<K>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Whether others are preferred right now.
    pub(crate) fn is_backing_off(&self, key: &K) -> bool {
        self.lock().get(key).is_some_and(|failing| Instant::now() < failing.until)
    }

    /// Whether it has failed, and not succeeded since.
    pub(crate) fn has_unresolved_failure(&self, key: &K) -> bool {
        self.lock().contains_key(key)
    }

    /// How long a candidate that has just failed has been failing without a pause.
    pub(crate) fn failing_for(&self, key: &K) -> Duration {
        self.lock().get(key).map(|failing| failing.series.0.elapsed()).unwrap_or_default()
    }

    /// Puts a candidate in backoff. Failures of attempts that began before the backoff do not add up.
    pub(crate) fn record_failure(&self, key: K) {
        let now = Instant::now();
        let mut table = self.lock();
        let Failing { until, backoff, series: (first, last) } =
            table.entry(key).or_insert(Failing { until: now, backoff: BACKOFF, series: (now, now) });
        if now.duration_since(std::mem::replace(last, now)) > SERIES_GAP {
            *first = now;
        }
        if now >= *until {
            *until = now + backoff.next_limit().mul_f64(0.8 + 0.4 * rand::random::<f64>());
        }
    }

    /// A candidate succeeded: it is no longer in backoff.
    pub(crate) fn record_success(&self, key: &K) {
        self.lock().remove(key);
    }

    /// Ends the backoff of candidates whose state has changed. Their last failure still counts as unresolved.
    pub(crate) fn retry_now(&self, matches: impl Fn(&K) -> bool) {
        let now = Instant::now();
        for (key, Failing { until, .. }) in self.lock().iter_mut() {
            if matches(key) {
                *until = now.min(*until);
            }
        }
    }

    /// Drops candidates whose backoff ended long ago.
    pub(crate) fn sweep(&self) {
        let now = Instant::now();
        self.lock().retain(|_, failing| now < failing.until + Duration::from_secs(60));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_candidate_is_in_backoff_until_it_succeeds() {
        let backoff = FailureTable::default();
        backoff.record_failure("a");
        assert!(backoff.is_backing_off(&"a") && !backoff.is_backing_off(&"b"));
        assert!(backoff.has_unresolved_failure(&"a") && !backoff.has_unresolved_failure(&"b"));
        backoff.record_success(&"a");
        assert!(!backoff.is_backing_off(&"a") && !backoff.has_unresolved_failure(&"a"));
    }

    #[test]
    fn retry_now_ends_the_backoff_of_a_candidate() {
        let backoff = FailureTable::default();
        backoff.record_failure("a");
        backoff.record_failure("b");
        backoff.retry_now(|key| *key == "a");
        assert!(!backoff.is_backing_off(&"a") && backoff.is_backing_off(&"b"));
        assert!(backoff.has_unresolved_failure(&"a"), "it has not succeeded yet");
    }

    #[test]
    fn a_candidate_is_busy_while_its_guards_live() {
        let table = LoadTable::default();
        let one = table.start("a");
        let two = table.start("a");
        assert_eq!(table.active(&"a"), 2);
        drop(one);
        assert_eq!(table.active(&"a"), 1);
        drop(two);
        assert!(table.snapshot().is_empty());
    }
}
