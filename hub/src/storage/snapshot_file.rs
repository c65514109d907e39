//! The content of a snapshot's file: `ISTHSNP1`, the length of the metadata (4 bytes, big endian), the metadata, the
//! body, and the CRC-32 of all before it. Metadata and body are in the [`format`] of the state's feature level.

use std::collections::BTreeMap;

use hub_state::{FeatureLevel, State, format};

use super::store::StoreError;
use crate::raft_types::{LogId, Snapshot, SnapshotBytes, SnapshotMeta, StoredMembership};

const MAGIC: &[u8; 8] = b"ISTHSNP1";

/// The snapshot of a state at a position of the log.
pub(super) fn snapshot_of(state: &State, applied: Option<LogId>, membership: StoredMembership) -> Snapshot {
    let snapshot_id = applied.map_or_else(|| "0".to_owned(), |id| format!("{}-{}", id.leader_id.term, id.index));
    Snapshot {
        meta: SnapshotMeta { last_log_id: applied, last_membership: membership, snapshot_id },
        snapshot: Box::new(SnapshotBytes(format::encode(state.feature_level(), &state.rows()))),
    }
}

/// The state in a snapshot. One without any row has an empty body as well as an empty map.
pub(super) fn state_of(body: &SnapshotBytes) -> Result<State, StoreError> {
    let rows: BTreeMap<Vec<u8>, Vec<u8>> = match &body.0[..] {
        [] => BTreeMap::new(),
        bytes => format::decode(bytes).map_err(unreadable)?,
    };
    State::from_rows(&rows).map_err(|error| StoreError::Damaged { what: format!("a snapshot ({error})") })
}

pub(super) fn encode(level: FeatureLevel, snapshot: &Snapshot) -> Result<Vec<u8>, StoreError> {
    let meta = format::encode(level, &snapshot.meta);
    let length = u32::try_from(meta.len()).map_err(std::io::Error::other)?;
    let mut bytes = [&MAGIC[..], &length.to_be_bytes(), &meta, &snapshot.snapshot.0].concat();
    let crc = crc32fast::hash(&bytes);
    bytes.extend_from_slice(&crc.to_be_bytes());
    Ok(bytes)
}

/// `None` if the file is damaged.
pub(super) fn decode(bytes: &[u8]) -> Result<Option<Snapshot>, StoreError> {
    let Some((meta, body)) = split(bytes) else { return Ok(None) };
    let meta = format::decode(meta).map_err(unreadable)?;
    Ok(Some(Snapshot { meta, snapshot: Box::new(SnapshotBytes(body.to_vec())) }))
}

fn split(bytes: &[u8]) -> Option<(&[u8], &[u8])> {
    let (bytes, crc) = bytes.split_last_chunk::<4>()?;
    if crc32fast::hash(bytes) != u32::from_be_bytes(*crc) {
        return None;
    }
    let (length, rest) = bytes.strip_prefix(MAGIC)?.split_first_chunk::<4>()?;
    rest.split_at_checked(u32::from_be_bytes(*length) as usize)
}

fn unreadable(source: format::FormatError) -> StoreError {
    StoreError::Unreadable { what: "a snapshot".to_owned(), source }
}
