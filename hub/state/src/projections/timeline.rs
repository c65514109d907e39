//! The resources now, and as they were at recent revisions.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use mesh::model::{ClusterName, Scope, ServiceName};

use crate::key::Key;
use crate::resource::Resource;

/// About what remembering one change takes besides the old value.
const CHANGE_BYTES: usize = 384;
const EVENT_BYTES: usize = 64;

/// A resource with its key; all readers share one copy.
#[derive(Debug, PartialEq, Eq)]
pub struct Entry {
    /// The key of the resource.
    pub key: Key,
    /// The resource stored under that key.
    pub resource: Resource,
}

/// What a key held until a revision.
#[derive(Debug)]
struct Superseded {
    until: u64,
    entry: Option<Arc<Entry>>,
    /// The events that are kept as long as this is.
    events: usize,
}

impl Superseded {
    fn bytes(&self) -> usize {
        let fact = self.entry.as_ref().and_then(|entry| entry.resource.value.signed());
        CHANGE_BYTES + self.events * EVENT_BYTES + fact.map_or(0, |fact| fact.bytes.len())
    }
}

#[derive(Debug, Default)]
pub(super) struct Timeline {
    pub(super) current: BTreeMap<Key, Arc<Entry>>,
    past: BTreeMap<Arc<Key>, VecDeque<Superseded>>,
    /// The revision and key of every change in `past`, oldest first.
    order: VecDeque<(u64, Arc<Key>)>,
    pub(super) past_bytes: usize,
    /// The oldest revision that can be read.
    pub(super) oldest: u64,
    /// Who exports each service at any revision that can be read.
    exporters: BTreeMap<ServiceName, BTreeSet<ClusterName>>,
    /// Whether any member has had a scope. Without one, readers skip their checks.
    pub(super) has_scopes: bool,
}

impl Timeline {
    pub(super) fn set(&mut self, revision: u64, key: &Arc<Key>, resource: Option<Resource>, events: usize) {
        self.has_scopes |= resource.as_ref().is_some_and(|it| it.value.scope().is_some());
        if let Key::Export(cluster, service) = &**key {
            self.exporters.entry(service.clone()).or_default().insert(cluster.clone());
        }
        let entry = match resource {
            Some(resource) => self.current.insert(Key::clone(key), Arc::new(Entry { key: Key::clone(key), resource })),
            None => self.current.remove(key),
        };
        let superseded = Superseded { until: revision, entry, events };
        self.past_bytes += superseded.bytes();
        // Reserve room for one entry, because most keys change only once.
        self.past.entry(Arc::clone(key)).or_insert_with(|| VecDeque::with_capacity(1)).push_back(superseded);
        self.order.push_back((revision, Arc::clone(key)));
    }

    pub(super) fn at(&self, key: &Key, revision: u64) -> Option<&Arc<Entry>> {
        let superseded = self.past.get(key).and_then(|past| past.get(past.partition_point(|it| it.until <= revision)));
        superseded.map_or_else(|| self.current.get(key), |superseded| superseded.entry.as_ref())
    }

    pub(super) fn scope_at(&self, member: &ClusterName, revision: u64) -> Option<&Scope> {
        self.at(&Key::Cluster(member.clone()), revision)?.resource.value.scope()
    }

    pub(super) fn exports_at(&self, service: &ServiceName, revision: u64) -> impl Iterator<Item = &Arc<Entry>> {
        let exporters = self.exporters.get(service).into_iter().flatten();
        exporters.filter_map(move |cluster| self.at(&Key::Export(cluster.clone(), service.clone()), revision))
    }

    fn forget_if_withdrawn(&mut self, key: &Key) {
        if let Key::Export(cluster, service) = key
            && !self.current.contains_key(key)
            && let Some(exporters) = self.exporters.get_mut(service)
            && exporters.remove(cluster)
            && exporters.is_empty()
        {
            self.exporters.remove(service);
        }
    }

    pub(super) fn changed_after(&self, revision: u64) -> impl Iterator<Item = &Key> {
        self.order.iter().rev().take_while(move |(changed, _)| *changed > revision).map(|(_, key)| &**key)
    }

    /// Forgets the oldest changes until the rest fits into `bytes`.
    pub(super) fn compact(&mut self, bytes: usize) {
        while self.past_bytes > bytes
            && let Some((revision, key)) = self.order.pop_front()
        {
            self.oldest = revision;
            let Some(past) = self.past.get_mut(&key) else { continue };
            self.past_bytes -= past.pop_front().map_or(0, |superseded| superseded.bytes());
            if past.is_empty() {
                self.past.remove(&key);
                self.forget_if_withdrawn(&key);
            } else if past.len() < past.capacity() / 4 {
                past.shrink_to_fit();
            }
        }
    }
}
