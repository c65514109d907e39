//! A bounded table of buckets in which no namespace and no limit can displace a smaller one.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BinaryHeap, VecDeque};
use std::time::{Duration, Instant};

use crate::messages::{BucketId, Key};

const SWEEP_INTERVAL: Duration = Duration::from_millis(100);
/// The most values that one sweep looks at, because requests wait for it.
const SWEEP_STEPS: usize = 1024;

/// A value that is worthless after some time.
pub(crate) trait Expiring {
    fn expires(&self) -> Instant;
}

/// How many values a table keeps.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Capacity {
    pub(crate) per_limit: usize,
    pub(crate) total: usize,
}

#[derive(Debug)]
pub(crate) struct Table<V> {
    capacity: Capacity,
    namespaces: BTreeMap<String, Namespace<V>>,
    len: usize,
    evictions: u64,
    next_sweep: Option<Instant>,
}

#[derive(Debug)]
struct Namespace<V> {
    limits: BTreeMap<String, Keys<V>>,
    len: usize,
}

/// The values of one limit. Eviction takes the one that expires first, so a flood of keys does not refill an empty bucket.
#[derive(Debug)]
struct Keys<V> {
    values: BTreeMap<Key, V>,
    /// The newer half, oldest first. It is safe from eviction, or a new client's bucket would never have time to empty.
    recent: VecDeque<Key>,
    /// The other half. A time is corrected only when it reaches the top, so that a request need not reorder anything.
    by_expiry: BinaryHeap<Reverse<(Instant, Key)>>,
}

impl<V: Expiring> Table<V> {
    pub(crate) fn new(capacity: Capacity) -> Self {
        Self { capacity, namespaces: BTreeMap::new(), len: 0, evictions: 0, next_sweep: None }
    }

    pub(crate) fn len(&self) -> usize {
        self.len
    }

    /// How many values were removed before they had expired, since the previous call.
    pub(crate) fn take_evictions(&mut self) -> u64 {
        std::mem::take(&mut self.evictions)
    }

    pub(crate) fn get_mut(&mut self, id: &BucketId) -> Option<&mut V> {
        self.namespaces.get_mut(id.namespace())?.limits.get_mut(&id.limit)?.values.get_mut(&id.key)
    }

    /// Changes the value of a bucket, which `new` creates if it is missing.
    pub(crate) fn update<T>(
        &mut self,
        id: &BucketId,
        now: Instant,
        new: impl FnOnce() -> V,
        change: impl FnOnce(&mut V) -> T,
    ) -> T {
        if let Some(value) = self.get_mut(id) {
            return change(value);
        }
        let mut value = new();
        let outcome = change(&mut value);
        self.insert(id, value, now);
        outcome
    }

    fn insert(&mut self, id: &BucketId, value: V, now: Instant) {
        let empty = || Namespace { limits: BTreeMap::new(), len: 0 };
        let namespace = self.namespaces.entry(id.namespace().to_owned()).or_insert_with(empty);
        let keys = namespace.limits.entry(id.limit.clone()).or_insert_with(Keys::new);
        keys.insert(id.key, value);
        let evicted = if keys.values.len() > self.capacity.per_limit {
            keys.evict()
        } else {
            namespace.len += 1;
            self.len += 1;
            if self.len > self.capacity.total { self.evict_from_largest() } else { None }
        };
        self.evictions += u64::from(evicted.is_some_and(|value| value.expires() > now));
    }

    fn evict_from_largest(&mut self) -> Option<V> {
        let namespace = self.namespaces.values_mut().max_by_key(|namespace| namespace.len)?;
        let evicted = namespace.limits.values_mut().max_by_key(|keys| keys.values.len())?.evict()?;
        namespace.len -= 1;
        self.len -= 1;
        Some(evicted)
    }

    /// Removes some expired values, if it has not done so lately.
    pub(crate) fn sweep(&mut self, now: Instant) {
        if self.next_sweep.is_some_and(|due| now < due) {
            return;
        }
        self.next_sweep = Some(now + SWEEP_INTERVAL);
        let mut steps = 0..SWEEP_STEPS;
        self.namespaces.retain(|_, namespace| {
            namespace.limits.retain(|_, keys| {
                while keys.may_have_expired(now) && steps.next().is_some() {
                    keys.remove_or_reorder_first();
                }
                keys.release_memory();
                !keys.values.is_empty()
            });
            namespace.len = namespace.limits.values().map(|keys| keys.values.len()).sum();
            namespace.len > 0
        });
        self.len = self.namespaces.values().map(|namespace| namespace.len).sum();
    }
}

impl<V: Expiring> Keys<V> {
    fn new() -> Self {
        Self { values: BTreeMap::new(), recent: VecDeque::new(), by_expiry: BinaryHeap::new() }
    }

    fn insert(&mut self, key: Key, value: V) {
        self.values.insert(key, value);
        self.recent.push_back(key);
        self.balance();
    }

    fn balance(&mut self) {
        if self.recent.len() > self.by_expiry.len()
            && let Some(key) = self.recent.pop_front()
            && let Some(value) = self.values.get(&key)
        {
            self.by_expiry.push(Reverse((value.expires(), key)));
        }
    }

    fn may_have_expired(&self, now: Instant) -> bool {
        self.by_expiry.peek().is_some_and(|Reverse((expires, _))| *expires <= now)
    }

    fn evict(&mut self) -> Option<V> {
        (0..=self.by_expiry.len()).find_map(|_| self.remove_or_reorder_first())
    }

    fn remove_or_reorder_first(&mut self) -> Option<V> {
        let Reverse((noted, key)) = self.by_expiry.pop()?;
        let expires = self.values.get(&key)?.expires();
        if expires > noted {
            self.by_expiry.push(Reverse((expires, key)));
            return None;
        }
        self.balance();
        self.values.remove(&key)
    }

    fn release_memory(&mut self) {
        if self.by_expiry.capacity() > 8 * self.values.len() {
            self.by_expiry.shrink_to_fit();
            self.recent.shrink_to_fit();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: Duration = Duration::from_secs(1);

    impl Expiring for Instant {
        fn expires(&self) -> Instant {
            *self
        }
    }

    fn id(limit: &str, number: u128) -> BucketId {
        BucketId { limit: limit.into(), key: number.to_be_bytes() }
    }

    fn set(table: &mut Table<Instant>, id: &BucketId, now: Instant, lifetime: Duration) {
        table.update(id, now, || now, |expires| *expires = now + lifetime);
    }

    fn table() -> Table<Instant> {
        Table::new(Capacity { per_limit: 100, total: 150 })
    }

    #[test]
    fn a_flood_over_many_limits_evicts_nothing_of_a_smaller_namespace() {
        let now = Instant::now();
        let mut table = table();
        (0..70).for_each(|key| set(&mut table, &id("quiet/a", key), now, SECOND));
        (0..5000).for_each(|key| set(&mut table, &id(&format!("loud/{}", key % 300), key), now, 60 * SECOND));
        assert!((0..70).all(|key| table.get_mut(&id("quiet/a", key)).is_some()));
        assert_eq!((table.len(), table.take_evictions()), (150, 4920));
    }

    #[test]
    fn a_flood_does_not_refill_an_empty_bucket_of_its_own_limit() {
        let now = Instant::now();
        let mut table = table();
        set(&mut table, &id("a/a", 0), now, SECOND);
        set(&mut table, &id("a/a", 0), now, 60 * SECOND);
        (1..5000).for_each(|key| set(&mut table, &id("a/a", key), now, 2 * SECOND));
        assert!(table.get_mut(&id("a/a", 0)).is_some());
        assert_eq!(table.len(), 100);
    }

    #[test]
    fn a_new_key_stays_for_a_while_among_emptier_buckets() {
        let now = Instant::now();
        let mut table = table();
        (1..200).for_each(|key| set(&mut table, &id("a/a", key), now, 60 * SECOND));
        set(&mut table, &id("a/a", 0), now, SECOND);
        (200..245).for_each(|key| set(&mut table, &id("a/a", key), now, 60 * SECOND));
        assert!(table.get_mut(&id("a/a", 0)).is_some());
    }

    #[test]
    fn expired_values_leave_nothing_behind() {
        let now = Instant::now();
        let mut table = table();
        (0..90).for_each(|key| set(&mut table, &id(&format!("{}/a", key % 7), key), now, SECOND));
        table.sweep(now);
        assert_eq!(table.len(), 90);
        table.sweep(now + SECOND);
        assert_eq!((table.len(), table.namespaces.len(), table.take_evictions()), (0, 0, 0));
    }
}
