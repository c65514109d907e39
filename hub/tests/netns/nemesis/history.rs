//! What clients asked and saw. Keys are the names of one cluster's exports; times are microseconds of the test's clock.

use std::collections::BTreeMap;
use std::sync::{Arc, LazyLock};
use std::time::Instant;

use parking_lot::Mutex;
use serde::Serialize;

pub(crate) type Recorder = Arc<Mutex<History>>;
pub(crate) type Entries = BTreeMap<String, Entry>;

#[derive(Clone, Default, Serialize)]
pub(crate) struct History {
    pub(crate) writes: Vec<Write>,
    /// In the order of their ends. The last one began after all writes.
    pub(crate) reads: Vec<Read>,
    pub(crate) watches: Vec<Watch>,
    pub(crate) replicas: Vec<Replica>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub(crate) struct Entry {
    pub(crate) value: u64,
    pub(crate) revision: u64,
}

#[derive(Debug, Clone, Default, Serialize)]
pub(crate) struct State {
    pub(crate) revision: u64,
    pub(crate) entries: Entries,
}

#[derive(Debug, Clone, Default, Serialize)]
pub(crate) struct Transaction {
    /// What all its puts write. No other transaction has the same.
    pub(crate) value: u64,
    pub(crate) compare: Option<Compare>,
    pub(crate) put: Vec<String>,
    pub(crate) delete: Vec<String>,
}

#[derive(Debug, Clone, Serialize)]
pub(crate) struct Compare {
    pub(crate) key: String,
    pub(crate) revision: u64,
}

#[derive(Debug, Clone, Copy, Serialize)]
pub(crate) struct Span {
    pub(crate) client: usize,
    pub(crate) start: u64,
    pub(crate) end: u64,
}

#[derive(Debug, Clone, Serialize)]
pub(crate) struct Write {
    pub(crate) span: Span,
    pub(crate) transaction: Transaction,
    pub(crate) outcome: Outcome,
}

#[derive(Debug, Clone, Serialize)]
pub(crate) enum Outcome {
    Acknowledged {
        revision: u64,
    },
    Conflict,
    /// It may have taken effect, or do so at any later time.
    Indeterminate {
        error: String,
    },
}

#[derive(Debug, Clone, Serialize)]
pub(crate) struct Read {
    pub(crate) span: Span,
    pub(crate) state: State,
}

/// All that one watcher received, over many connections.
#[derive(Clone, Serialize)]
pub(crate) struct Watch {
    /// It belongs to the cluster that writes. Others must not see the [private](is_private) keys.
    pub(crate) is_owner: bool,
    pub(crate) messages: Vec<Message>,
}

#[derive(Debug, Clone, Serialize)]
pub(crate) struct Message {
    pub(crate) node: String,
    /// The first message of a call.
    pub(crate) resumed: bool,
    pub(crate) snapshot: bool,
    pub(crate) revision: u64,
    pub(crate) put: Entries,
    pub(crate) deleted: Vec<String>,
}

/// What a node said of itself.
#[derive(Debug, Clone, Serialize)]
pub(crate) struct Replica {
    pub(crate) node: u64,
    pub(crate) term: u64,
    pub(crate) applied_index: u64,
    pub(crate) digest: Vec<u8>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Property {
    Linearizable,
    Durable,
    AppliedOnce,
    EqualReplicas,
    WatchOrdered,
    WatchUnique,
    WatchReliable,
    WatchAtomic,
    WatchResumable,
    Recovers,
    KeepsRunning,
}

#[derive(Debug)]
pub(crate) struct Violation {
    pub(crate) property: Property,
    pub(crate) evidence: String,
}

impl Property {
    pub(crate) fn violated<T>(self, evidence: String) -> Result<T, Violation> {
        Err(Violation { property: self, evidence })
    }
}

pub(crate) fn is_private(key: &str) -> bool {
    key.starts_with("private")
}

pub(crate) fn now() -> u64 {
    static START: LazyLock<Instant> = LazyLock::new(Instant::now);
    START.elapsed().as_micros().try_into().unwrap()
}
