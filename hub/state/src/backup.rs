//! A backup: the whole state in one file that says whether it is complete.
//!
//! | bytes | content |
//! |---|---|
//! | 8 | `ISTHBKUP` |
//! | 4 | the version of this format, big endian |
//! | 8 | the length of the body, big endian |
//! | | the body, postcard: [`Metadata`], then the rows, each in the form of its feature level |
//! | | in version 2, also in the body: the hashes of the hub's roots |
//! | 32 | SHA-256 of all before it |
//!
//! Later versions change only the body, so that a damaged file is not taken for a newer one.

use std::collections::BTreeMap;

use mesh::model::MeshId;
use serde::{Deserialize, Serialize};

use crate::feature_level::FeatureLevel;
use crate::format;
use crate::row::RowError;
use crate::state::State;

/// The file in a data directory from which a node of a restored hub begins.
pub const RESTORE_FILE: &str = "restore.backup";

const MAGIC: &[u8; 8] = b"ISTHBKUP";
const VERSION: u32 = 2;
/// The version of a file without the hub's roots, which is what nodes write and read.
const VERSION_WITHOUT_ROOTS: u32 = 1;
const HEADER_BYTES: usize = 20;
const CHECKSUM_BYTES: usize = 32;

/// The hash function, which the caller brings: this crate has no cryptography.
pub type Sha256 = fn(&[u8]) -> [u8; CHECKSUM_BYTES];

/// The content of a backup file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Backup {
    /// Where the state is from.
    pub metadata: Metadata,
    /// The replicated state at the time of the backup.
    pub state: State,
    /// The hashes of the hub's roots, which tell two hubs with the same mesh ID apart. Empty if they are not recorded.
    pub hub_roots: Vec<String>,
}

/// What a backup says beside the state.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Metadata {
    /// The hub's mesh.
    pub mesh_id: MeshId,
    /// When the backup was created, in Unix milliseconds.
    pub created_at_ms: u64,
    /// How the state was obtained.
    pub source: Source,
    /// The hub's nodes by id.
    pub nodes: BTreeMap<u64, Node>,
}

/// How the state of a backup was obtained.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Source {
    /// It has every write that was acknowledged before it was requested.
    Linearizable,
    /// It is what one node had applied.
    Stale,
    /// It is the beginning of a new history, made from a backup.
    Restored,
}

/// A node of the hub.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Node {
    /// Otherwise it is a learner.
    pub voter: bool,
    /// Where the other nodes reach it.
    pub addresses: Addresses,
    /// Where everybody else reaches it, if not there.
    pub advertised: Option<Addresses>,
}

/// `host:port` of a node's listeners.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Addresses {
    /// The API listener.
    pub api: String,
    /// The join listener.
    pub join: String,
}

/// Why a file is not a usable backup.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum BackupError {
    /// It begins with something else.
    #[error("it is not a backup of a hub\nhint: `hubctl hub backup` writes one; unpack it if it was compressed")]
    NotABackup,
    /// The file is truncated.
    #[error("it is truncated after {0} bytes\nhint: copy it again, or use another backup")]
    Truncated(usize),
    /// The checksum does not match the content.
    #[error("it is damaged: its checksum does not match\nhint: copy it again, or use another backup")]
    Checksum,
    /// A later release wrote it.
    #[error("it has version {0}, and this build reads up to version {VERSION}\nhint: use the release that wrote it")]
    Version(u32),
    /// It is as it was written, but does not decode.
    #[error("its content does not decode\nhint: use another backup")]
    Malformed,
    /// Its rows are no valid state.
    #[error("its state does not load")]
    State(#[from] RowError),
}

#[derive(Serialize, Deserialize)]
struct Body {
    metadata: Metadata,
    rows: BTreeMap<Vec<u8>, Vec<u8>>,
}

impl Backup {
    /// The bytes of the file.
    pub fn encode(&self, sha256: Sha256) -> Vec<u8> {
        let body = Body { metadata: self.metadata.clone(), rows: self.state.rows() };
        // Plain postcard: the header has the version.
        let (version, body) = match self.hub_roots.is_empty() {
            true => (VERSION_WITHOUT_ROOTS, format::encode(FeatureLevel::INITIAL, &body)),
            false => (VERSION, format::encode(FeatureLevel::INITIAL, &(body, &self.hub_roots))),
        };

        let mut file = [&MAGIC[..], &version.to_be_bytes(), &(body.len() as u64).to_be_bytes(), &body].concat();
        file.extend(sha256(&file));
        file
    }

    /// Checks a file, loads its state and validates it.
    pub fn decode(file: &[u8], sha256: Sha256) -> Result<Self, BackupError> {
        let decoded = match checked_body(file, sha256)? {
            (VERSION_WITHOUT_ROOTS, body) => postcard::take_from_bytes(body).map(|(it, rest)| ((it, Vec::new()), rest)),
            (VERSION, body) => postcard::take_from_bytes(body),
            (other, _) => return Err(BackupError::Version(other)),
        };

        let Ok(((Body { metadata, rows }, hub_roots), [])) = decoded else { return Err(BackupError::Malformed) };
        Ok(Self { metadata, state: State::from_rows(rows)?, hub_roots })
    }
}

/// The version and the body of a complete file.
fn checked_body(file: &[u8], sha256: Sha256) -> Result<(u32, &[u8]), BackupError> {
    if !file.starts_with(MAGIC) && !MAGIC.starts_with(file) {
        return Err(BackupError::NotABackup);
    }
    let truncated = || BackupError::Truncated(file.len());
    let (version, rest) = file.get(MAGIC.len()..).and_then(<[u8]>::split_first_chunk).ok_or_else(truncated)?;
    let (length, rest) = rest.split_first_chunk().ok_or_else(truncated)?;
    let length = usize::try_from(u64::from_be_bytes(*length)).unwrap_or(usize::MAX);
    let (body, checksum) = rest.split_at_checked(length).ok_or_else(truncated)?;
    if checksum.len() < CHECKSUM_BYTES {
        return Err(truncated());
    }
    if checksum != sha256(&file[..HEADER_BYTES + length]) {
        return Err(BackupError::Checksum);
    }
    Ok((u32::from_be_bytes(*version), body))
}
