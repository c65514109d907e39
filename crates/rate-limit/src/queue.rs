//! The buckets about which a proxy has to ask the agent. Namespaces take turns, so a flood of keys delays only its own.

use std::collections::{BTreeMap, VecDeque};

use crate::messages::BucketId;

/// A request does not wait behind more buckets of its namespace.
const NAMESPACE_MAX: usize = 4096;

#[derive(Debug, Default)]
pub(crate) struct FairQueue {
    waiting: BTreeMap<String, VecDeque<BucketId>>,
    /// The keys of `waiting`.
    turns: VecDeque<String>,
}

impl FairQueue {
    pub(crate) fn is_empty(&self) -> bool {
        self.turns.is_empty()
    }

    pub(crate) fn has_room_for(&self, bucket: &BucketId) -> bool {
        self.waiting.get(bucket.namespace()).is_none_or(|waiting| waiting.len() < NAMESPACE_MAX)
    }

    pub(crate) fn push(&mut self, bucket: BucketId) {
        let waiting = self.waiting.entry(bucket.namespace().to_owned()).or_default();
        if waiting.is_empty() {
            self.turns.push_back(bucket.namespace().to_owned());
        }
        waiting.push_back(bucket);
    }

    pub(crate) fn pop(&mut self) -> Option<BucketId> {
        let namespace = self.turns.pop_front()?;
        let waiting = self.waiting.get_mut(&namespace)?;
        let bucket = waiting.pop_front();
        if waiting.is_empty() {
            self.waiting.remove(&namespace);
        } else {
            self.turns.push_back(namespace);
        }
        bucket
    }
}
