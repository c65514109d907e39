//! Keeps the [`Health`] of upstreams, and gives it the time.

use std::collections::HashMap;
use std::hash::Hash;
use std::sync::Arc;
use std::time::Instant;

use foldhash::fast::RandomState;
use mesh::request::{Condition, Health};
use parking_lot::{Mutex, MutexGuard};

/// A smaller table keeps its blank entries.
const SWEEP_MIN: usize = 256;

/// Upstreams by their keys; clones share them.
#[derive(Debug, Clone)]
pub struct HealthTable<K>(Arc<Mutex<Entries<K>>>);

#[derive(Debug)]
struct Entries<K> {
    by_key: HashMap<K, SharedHealth, RandomState>,
    /// The number of entries at which the blank ones are dropped.
    sweep_at: usize,
}

/// One entry, which stays in its table while this exists.
#[derive(Debug, Clone, Default)]
pub struct SharedHealth(Arc<Mutex<Health>>);

/// One request or connection in flight.
#[derive(Debug)]
pub struct LoadGuard(SharedHealth);

impl<K> Default for HealthTable<K> {
    fn default() -> Self {
        Self(Arc::new(Mutex::new(Entries { by_key: HashMap::default(), sweep_at: SWEEP_MIN })))
    }
}

impl<K: Eq + Hash + Clone> HealthTable<K> {
    fn lock(&self) -> MutexGuard<'_, Entries<K>> {
        self.0.lock()
    }

    /// A copy of what is known.
    pub fn get(&self, key: &K) -> Health {
        self.lock().by_key.get(key).map(|health| *health.lock()).unwrap_or_default()
    }

    /// The entry, to change it.
    pub fn entry(&self, key: &K) -> SharedHealth {
        let Entries { by_key, sweep_at } = &mut *self.lock();
        if let Some(known) = by_key.get(key) {
            return known.clone();
        }
        if by_key.len() >= *sweep_at {
            let now = Instant::now();
            by_key.retain(|_, health| Arc::strong_count(&health.0) > 1 || !health.lock().is_blank(now));
            *sweep_at = SWEEP_MIN.max(2 * by_key.len());
        }
        by_key.entry(key.clone()).or_default().clone()
    }

    pub(crate) fn record_unreachable(&self, key: &K) {
        self.entry(key).lock().record_unreachable(Instant::now(), rand::random());
    }

    /// The condition of an upstream of which only its attempts are known.
    pub(crate) fn condition(&self, key: &K) -> Condition {
        self.get(key).condition(Instant::now())
    }

    /// Ends the backoff of upstreams whose state has changed.
    pub(crate) fn retry_now(&self, matches: impl Fn(&K) -> bool) {
        let now = Instant::now();
        self.lock().by_key.iter().filter(|(key, _)| matches(key)).for_each(|(_, it)| it.lock().retry_now(now));
    }

    /// Every upstream, for the debug pages.
    pub(crate) fn all(&self) -> Vec<(K, Health)> {
        self.lock().by_key.iter().map(|(key, health)| (key.clone(), *health.lock())).collect()
    }
}

impl SharedHealth {
    /// Take no other lock while this one is held.
    pub fn lock(&self) -> MutexGuard<'_, Health> {
        self.0.lock()
    }

    /// Counts one more in flight until the guard is dropped.
    pub fn start(self) -> LoadGuard {
        self.lock().active += 1;
        LoadGuard(self)
    }
}

impl LoadGuard {
    pub(crate) fn health(&self) -> &SharedHealth {
        &self.0
    }
}

impl Drop for LoadGuard {
    fn drop(&mut self) {
        self.0.lock().active -= 1;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_upstreams_that_are_busy_or_have_failed_are_kept() {
        let table = HealthTable::default();
        let _guards = [table.entry(&0).start(), table.entry(&0).start()];
        table.record_unreachable(&1);
        (2..10_000).for_each(|key| drop(table.entry(&key).start()));
        let in_flight = [0, 1].map(|key| table.get(&key).active);
        assert_eq!(in_flight, [2, 0]);
        assert!(!table.condition(&1).is_reachable() && table.lock().by_key.len() <= SWEEP_MIN);
    }
}
