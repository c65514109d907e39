//! The applied state in sled: rows, and one checkpoint with their log position and checksum.

use std::collections::BTreeMap;

use hub_state::{FeatureLevel, RowChange, State, format};
use mesh::CollectTree as _;
use serde::{Deserialize, Serialize};

use super::fingerprint::Fingerprint;
use super::store::{Durability, Pair, Store, StoreError, WriteBatch};
use crate::raft_types::{LogId, StoredMembership};

/// Key prefix of every row.
const ROW: u8 = b's';
const CHECKPOINT_KEY: &[u8] = b"mark";
/// The most rows in one batch. sled copies a node of its tree for each row, and frees the copies only after the batch.
const BATCH_ROWS_MAX: usize = 512;

/// All rows by their keys.
type Rows = BTreeMap<Vec<u8>, Vec<u8>>;

/// The log position and the checksum of the rows.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct RowsCheckpoint {
    pub(super) applied: Option<LogId>,
    pub(super) membership: StoredMembership,
    pub(super) fingerprint: Fingerprint,
}

/// What one log entry changes, or several in their order.
#[derive(Debug, Default)]
pub(super) struct EntryRows {
    pub(super) level: FeatureLevel,
    pub(super) rows: Vec<RowChange>,
    pub(super) applied: Option<LogId>,
    pub(super) membership: StoredMembership,
}

/// The rows of a store, with an up-to-date checksum.
pub(super) struct RowStore {
    store: Box<dyn Store>,
    fingerprint: Fingerprint,
}

impl RowStore {
    pub(super) fn new(store: Box<dyn Store>) -> Self {
        Self { store, fingerprint: Fingerprint::default() }
    }

    /// Reads everything and checks it against the checkpoint. `None`: the store is new.
    pub(super) fn load(&mut self) -> Result<Option<(Rows, RowsCheckpoint)>, StoreError> {
        let rows = self.rows()?;
        let Some(checkpoint) = self.store.get(CHECKPOINT_KEY)? else {
            return match rows.is_empty() {
                true => Ok(None),
                false => Err(StoreError::Damaged { what: "the applied state, which has no checkpoint,".to_owned() }),
            };
        };
        let checkpoint: RowsCheckpoint = format::decode(&checkpoint)
            .map_err(|_| StoreError::Damaged { what: "the checkpoint of the applied state".to_owned() })?;
        let mut fingerprint = Fingerprint::default();
        rows.iter().for_each(|(key, value)| fingerprint.add(key, value));
        if fingerprint != checkpoint.fingerprint {
            return Err(StoreError::Damaged { what: "the applied state, by its checksum,".to_owned() });
        }
        self.fingerprint = fingerprint;
        Ok(Some((rows, checkpoint)))
    }

    /// Writes the rows that log entries have changed, and then the checkpoint. If that takes several batches, a crash
    /// in between leaves a wrong checksum, which causes a rebuild.
    pub(super) fn commit(&mut self, entry: EntryRows) -> Result<(), StoreError> {
        let mut batch = WriteBatch::default();
        let mut fingerprint = self.fingerprint;
        let mut latest: BTreeMap<Vec<u8>, Option<Vec<u8>>> = BTreeMap::new();
        for row in entry.rows {
            latest.insert(row.key, row.value);
        }

        for (key, value) in latest {
            let stored = stored_key(&key);
            match self.store.get(&stored)? {
                Some(old) => fingerprint.remove(&key, &old),
                None if value.is_none() => continue,
                None => {}
            }
            if let Some(new) = &value {
                fingerprint.add(&key, new);
            }
            batch.write.push((stored, value));
            self.commit_if_full(&mut batch)?;
        }

        let checkpoint = RowsCheckpoint { applied: entry.applied, membership: entry.membership, fingerprint };
        batch.put(CHECKPOINT_KEY, format::encode(entry.level, &checkpoint));
        self.store.commit(batch, Durability::Eventual)?;
        self.fingerprint = fingerprint;
        self.store.flush()
    }

    /// Replaces everything. A crash in between leaves no checkpoint or a wrong checksum, and so a rebuild.
    pub(super) fn replace(
        &mut self,
        state: &State,
        applied: Option<LogId>,
        membership: StoredMembership,
    ) -> Result<(), StoreError> {
        let everything = vec![]..vec![u8::MAX];
        self.store.commit(WriteBatch { remove: vec![everything], write: vec![] }, Durability::Eventual)?;
        let mut fingerprint = Fingerprint::default();
        let mut batch = WriteBatch::default();
        for (key, value) in state.rows() {
            fingerprint.add(&key, &value);
            batch.put(stored_key(&key), value);
            self.commit_if_full(&mut batch)?;
        }
        batch.put(
            CHECKPOINT_KEY,
            format::encode(state.feature_level(), &RowsCheckpoint { applied, membership, fingerprint }),
        );
        self.store.commit(batch, Durability::Eventual)?;
        self.fingerprint = fingerprint;
        self.store.flush()
    }

    fn commit_if_full(&mut self, batch: &mut WriteBatch) -> Result<(), StoreError> {
        if batch.write.len() >= BATCH_ROWS_MAX {
            self.store.commit(std::mem::take(batch), Durability::Eventual)?;
        }
        Ok(())
    }

    /// The rows as stored, without their prefix.
    pub(super) fn rows(&self) -> Result<BTreeMap<Vec<u8>, Vec<u8>>, StoreError> {
        let pairs = self.store.scan(vec![ROW]..vec![ROW + 1], &mut |_: &Pair| true)?;
        Ok(pairs.into_iter().map(|(key, value)| (key[1..].to_vec(), value)).collect_tree())
    }
}

fn stored_key(key: &[u8]) -> Vec<u8> {
    [&[ROW], key].concat()
}
