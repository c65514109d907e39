//! Counts by edge since the last report. A request on a known edge takes one uncontended lock and allocates nothing.

use std::collections::{BTreeMap, HashMap};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use admin_api::live::{Counts, EdgeCounts, EdgeKey, LATENCY_BUCKETS, Latency, OTHER, Observer, Peer};
use foldhash::fast::RandomState;
use parking_lot::{Mutex, MutexGuard};

use super::edge::{self, Class};
use crate::records::access::record::Record;

/// Worker threads count in different shards.
pub(super) const SHARDS: usize = 4;
/// The most edges in a shard. Additional edges are counted together as [`OTHER`].
pub(super) const EDGES_MAX: usize = 2000;
/// An edge is forgotten after this many reports without traffic.
const IDLE_REPORTS: u8 = 12;

static NEXT_SHARD: AtomicUsize = AtomicUsize::new(0);

thread_local! {
    static SHARD: usize = NEXT_SHARD.fetch_add(1, Ordering::Relaxed) % SHARDS;
}

/// The shard of the current thread.
pub(super) fn own_shard() -> usize {
    SHARD.with(|shard| *shard)
}

/// Entries by [`edge::hash`].
type Entries = HashMap<u64, Box<Entry>, RandomState>;

/// Aligned so that two shards never share a cache line.
#[derive(Default)]
#[repr(align(128))]
struct Shard(Mutex<Entries>);

#[derive(Default)]
pub(super) struct Tally {
    shards: [Shard; SHARDS],
    hasher: RandomState,
}

pub(super) struct Entry {
    key: EdgeKey,
    /// Everything but the latency.
    pub(super) counts: Counts,
    latency: [u32; LATENCY_BUCKETS],
    /// Reports since the last traffic.
    idle: u8,
}

impl Tally {
    /// Changes the entry of a record's edge.
    pub(super) fn update(&self, record: &Record, change: impl FnOnce(&mut Entry)) {
        let hash = edge::hash(record, &self.hasher);
        let mut entries = self.shards[own_shard()].lock();
        match entries.get_mut(&hash) {
            Some(entry) => change(entry),
            None => change(self.insert(&mut entries, hash, record)),
        }
    }

    #[cold]
    fn insert<'a>(&self, entries: &'a mut Entries, hash: u64, record: &Record) -> &'a mut Entry {
        let (mut hash, mut key) = (hash, edge::key(record));
        if entries.len() >= EDGES_MAX {
            key = overflow(key);
            hash = std::hash::BuildHasher::hash_one(&self.hasher, &key);
        }
        let new = || Box::new(Entry { key, counts: Counts::default(), latency: [0; LATENCY_BUCKETS], idle: 0 });
        entries.entry(hash).or_insert_with(new)
    }

    /// Returns the counts and starts again from zero.
    pub(super) fn take(&self) -> Vec<EdgeCounts> {
        let mut edges: BTreeMap<EdgeKey, Counts> = BTreeMap::new();
        for shard in &self.shards {
            let mut taken = Vec::new();
            let mut entries = shard.lock();
            // A full shard keeps only active edges, so that new ones get a place.
            let idle_max = if entries.len() >= EDGES_MAX { 1 } else { IDLE_REPORTS };
            entries.retain(|_, entry| {
                taken.extend(entry.take());
                entry.idle < idle_max
            });
            drop(entries);
            for EdgeCounts { edge, counts } in taken {
                edges.entry(edge).or_default().add(&counts);
            }
        }
        edges.into_iter().map(|(edge, counts)| EdgeCounts { edge, counts }).collect()
    }
}

/// Keeps the proxy's own end, so that its totals stay right.
fn overflow(key: EdgeKey) -> EdgeKey {
    let key = EdgeKey { service: OTHER.to_owned(), reason: None, ..key };
    match key.observer {
        Observer::Server => EdgeKey { source: Peer::default(), ..key },
        Observer::Client | Observer::Gateway => EdgeKey { destination: Peer::default(), version: String::new(), ..key },
    }
}

impl Shard {
    fn lock(&self) -> MutexGuard<'_, Entries> {
        self.0.lock()
    }
}

impl Entry {
    pub(super) fn add_class(&mut self, class: Class) {
        match class {
            Class::Success => {}
            Class::ClientError => self.counts.client_errors += 1,
            Class::Denied => self.counts.denied += 1,
            Class::Failure => self.counts.failures += 1,
        }
    }

    pub(super) fn add_bytes(&mut self, request: u64, response: u64) {
        self.counts.request_bytes = self.counts.request_bytes.saturating_add(request);
        self.counts.response_bytes = self.counts.response_bytes.saturating_add(response);
    }

    pub(super) fn add_duration(&mut self, duration: Duration) {
        let bucket = &mut self.latency[Latency::bucket_of(duration)];
        *bucket = bucket.saturating_add(1);
    }

    fn take(&mut self) -> Option<EdgeCounts> {
        if self.counts.is_empty() {
            self.idle += 1;
            return None;
        }
        self.idle = 0;
        let mut counts = std::mem::take(&mut self.counts);
        for (bucket, count) in self.latency.iter_mut().enumerate().filter(|(_, count)| **count > 0) {
            counts.latency.add(bucket, std::mem::take(count).into());
        }
        Some(EdgeCounts { edge: self.key.clone(), counts })
    }
}
