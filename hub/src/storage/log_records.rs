//! The keys and values of the log's store. A value is four bytes of CRC-32, then a record in the [`format`] of the
//! feature level at which it was written.

use std::collections::BTreeSet;
use std::ops::Range;

use hub_state::{FeatureLevel, format};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::store::{Store, StoreError, WriteBatch};
use crate::raft_types::{Entry, LogId, NodeId};

/// Key prefix of every entry.
const ENTRY: u8 = b'l';
pub(super) const VOTE: &[u8] = b"vote";
pub(super) const COMMITTED: &[u8] = b"committed";
pub(super) const PURGED: &[u8] = b"purged";
pub(super) const PARTICIPATION: &[u8] = b"participation";

/// What a node remembers of its own and of the others' part in Raft, so that a node that forgot its part is noticed.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Participation {
    /// The others confirmed that this node's id was not in use before. Until then it neither votes nor takes entries.
    pub(crate) admitted: bool,
    /// The node began without data and was admitted, instead of finding data that has no such record.
    pub(crate) began_empty: bool,
    /// The nodes whose votes or acknowledgements this one may have counted.
    pub(crate) witnessed: BTreeSet<NodeId>,
}

impl Participation {
    /// The record has the same form at every feature level.
    pub(super) fn put(&self, batch: &mut WriteBatch) {
        batch.put(PARTICIPATION, encode(FeatureLevel::VERSIONED, self));
    }
}

pub(super) fn entry_key(index: u64) -> Vec<u8> {
    [&[ENTRY][..], &index.to_be_bytes()].concat()
}

pub(super) fn all_entries() -> Range<Vec<u8>> {
    vec![ENTRY]..vec![ENTRY + 1]
}

/// Removes the entries up to this one, and records that.
pub(super) fn purge(level: FeatureLevel, last: LogId) -> WriteBatch {
    let mut batch = WriteBatch { remove: vec![all_entries().start..entry_key(last.index + 1)], write: vec![] };
    batch.put(PURGED, encode(level, &last));
    batch
}

pub(super) fn load<T: DeserializeOwned>(store: &dyn Store, key: &[u8]) -> Result<Option<T>, StoreError> {
    store.get(key)?.map(|value| decode(key, &value)).transpose()
}

pub(super) fn last_entry(store: &dyn Store) -> Result<Option<LogId>, StoreError> {
    store.last(all_entries())?.map(|(key, value)| Ok(decode::<Entry>(&key, &value)?.log_id)).transpose()
}

pub(super) fn encode<T: Serialize>(level: FeatureLevel, record: &T) -> Vec<u8> {
    let body = format::encode(level, record);
    [&crc32fast::hash(&body).to_be_bytes()[..], &body].concat()
}

pub(super) fn decode<T: DeserializeOwned>(key: &[u8], value: &[u8]) -> Result<T, StoreError> {
    match value.split_first_chunk::<4>() {
        Some((crc, body)) if crc32fast::hash(body) == u32::from_be_bytes(*crc) => {
            format::decode(body).map_err(|source| StoreError::Unreadable { what: describe(key), source })
        }
        _ => Err(StoreError::Damaged { what: describe(key) }),
    }
}

fn describe(key: &[u8]) -> String {
    match key.strip_prefix(&[ENTRY]).and_then(|index| index.try_into().ok()) {
        Some(index) => format!("log entry {}", u64::from_be_bytes(index)),
        None => format!("the log's record {:?}", String::from_utf8_lossy(key)),
    }
}
