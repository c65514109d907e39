//! Small files under `data_dir`: replaced whole, fsynced, private, [`versioned`]. A large one has a file of [`updates`].
//!
//! Where the machine's disk does not outlive the agent, the directory has a [`Replica`]: [`write`] stores there first, so
//! whatever is on disk, and so may be used, is stored.

pub(crate) mod failures;
pub(crate) mod updates;

use std::path::{Path, PathBuf};
use std::sync::Arc;

use identity::versioned::{self, FormatError};
use parking_lot::RwLock;
use serde::Serialize;
use serde::de::DeserializeOwned;

/// Why a state file cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum StateError {
    /// The file cannot be read.
    #[error("{} cannot be read", path.display())]
    Read {
        /// The path of the state file.
        path: PathBuf,
        /// The system's error.
        source: std::io::Error,
    },
    /// It is damaged. Serials seen before would be forgotten without it, so it is never ignored.
    #[error(
        "{} is damaged\nhint: restore it from a backup; if you remove it, the agent can accept announcements that \
         are older than those it has already seen",
        path.display()
    )]
    Damaged {
        /// The path of the state file.
        path: PathBuf,
        /// What is wrong.
        why: String,
    },
    /// A newer release wrote it in a form that this one does not know. It stays as it is.
    #[error("{} was written by a newer release", path.display())]
    Newer {
        /// The path of the state file.
        path: PathBuf,
        /// The version mismatch.
        source: FormatError,
    },
    /// The file cannot be written.
    #[error("{} cannot be written", path.display())]
    Write {
        /// The path of the state file.
        path: PathBuf,
        /// The system's error.
        source: identity::files::FileError,
    },
    /// Its replica cannot be written, so neither is the file.
    #[error("cannot store {} in the cluster", path.display())]
    Replica {
        /// The path of the state file.
        path: PathBuf,
        /// The reason why the file was not stored.
        source: ReplicaError,
    },
}

/// Why a replica does not have the new content of a file.
#[derive(Debug, thiserror::Error)]
pub enum ReplicaError {
    /// Another agent of the cluster wrote it meanwhile. The file has that content now and must be read before it is written
    /// again, or what the other agent did would be undone.
    #[error("another agent of this cluster has written the file; using that agent's version")]
    Superseded,
    /// More than the replica holds.
    #[error("the file has {size} bytes, more than the limit of {max}\nhint: export fewer services")]
    TooLarge {
        /// Bytes of the content.
        size: usize,
        /// Bytes that fit.
        max: usize,
    },
    /// The replica cannot be reached, or rejects.
    #[error(transparent)]
    Failed(Box<dyn std::error::Error + Send + Sync>),
}

/// Keeps the files of a directory where they outlive the machine.
pub(crate) trait Replica: Send + Sync {
    /// Stores the new content of a file. Blocking.
    fn store(&self, path: &Path, content: &[u8]) -> Result<(), ReplicaError>;

    /// The file is about to be read: what another agent wrote is known from now on.
    fn before_read(&self, path: &Path);
}

/// Directories with a replica. Like a mount, a replica changes what it means to write below a path, and nobody who does
/// so needs to know.
static REPLICAS: RwLock<Vec<(PathBuf, Arc<dyn Replica>)>> = RwLock::new(Vec::new());

/// Guard that keeps a directory's replica registered until it is dropped.
#[must_use = "the directory has a replica only as long as the guard lives"]
pub(crate) struct Replicated(PathBuf);

/// Gives a directory a replica.
pub(crate) fn replicate(directory: &Path, replica: Arc<dyn Replica>) -> Replicated {
    REPLICAS.write().push((directory.to_owned(), replica));
    Replicated(directory.to_owned())
}

impl Drop for Replicated {
    fn drop(&mut self) {
        REPLICAS.write().retain(|(directory, _)| *directory != self.0);
    }
}

fn replica(path: &Path) -> Option<Arc<dyn Replica>> {
    let replicas = REPLICAS.read();
    replicas.iter().find(|(directory, _)| path.starts_with(directory)).map(|(_, replica)| Arc::clone(replica))
}

/// Reads a JSON file; `None` if there is none.
pub(crate) fn read<T: DeserializeOwned>(path: &Path) -> Result<Option<T>, StateError> {
    if let Some(replica) = replica(path) {
        replica.before_read(path);
    }
    read_bytes(path)?.map(|bytes| versioned::decode(&bytes).map_err(|error| unusable(path, error))).transpose()
}

/// The digest of a file's bytes, or of none if there is no file. Blocking.
pub(crate) fn digest(path: &Path) -> Result<String, StateError> {
    Ok(identity::root_hash(&read_bytes(path)?.unwrap_or_default()))
}

fn read_bytes(path: &Path) -> Result<Option<Vec<u8>>, StateError> {
    match std::fs::read(path) {
        Ok(bytes) => Ok(Some(bytes)),
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(None),
        Err(source) => Err(StateError::Read { path: path.to_owned(), source }),
    }
}

fn unusable(path: &Path, error: FormatError) -> StateError {
    match error {
        FormatError::Malformed(why) => damaged(path, &why),
        source @ FormatError::Newer(_) => StateError::Newer { path: path.to_owned(), source },
    }
}

/// Replaces a JSON file, and keeps what a newer release added to it. Blocking.
pub(crate) fn write<T: Serialize + DeserializeOwned>(path: &Path, value: &T) -> Result<(), StateError> {
    let outcome = replace(path, value);
    let failure = outcome.as_ref().err().filter(|error| !error.is_superseded());
    failures::record(path, failure.map(|error| telemetry::with_causes(error)));
    outcome
}

fn replace<T: Serialize + DeserializeOwned>(path: &Path, value: &T) -> Result<(), StateError> {
    let json = versioned::encode(value, read_bytes(path)?.as_deref()).map_err(|error| unusable(path, error))?;
    let bytes = json.to_string().into_bytes();
    if let Some(replica) = replica(path) {
        replica.store(path, &bytes).map_err(|source| StateError::Replica { path: path.to_owned(), source })?;
    }
    identity::files::write_private(path, &bytes).map_err(|source| StateError::Write { path: path.to_owned(), source })
}

/// As [`write`], and returns what is in the file then: the value, or what another agent of the cluster wrote meanwhile.
pub(crate) fn write_or_reload<T: Serialize + DeserializeOwned>(path: &Path, value: T) -> Result<T, StateError> {
    match write(path, &value) {
        Err(error) if error.is_superseded() => Ok(read(path)?.unwrap_or(value)),
        written => written.map(|()| value),
    }
}

/// Removes a file, if there is one, from a directory without a replica. Blocking.
pub(crate) fn remove_local(path: &Path) -> Result<(), StateError> {
    // Without the sync, the file could return after a power loss.
    let removed =
        std::fs::remove_file(path).and_then(|()| path.parent().map_or(Ok(()), identity::files::sync_directory));
    let failure = removed.err().filter(|error| error.kind() != std::io::ErrorKind::NotFound).map(|source| {
        let source = identity::files::FileError { action: "remove", path: path.to_owned(), source };
        StateError::Write { path: path.to_owned(), source }
    });

    failures::record(path, failure.as_ref().map(|error| telemetry::with_causes(error)));
    failure.map_or(Ok(()), Err)
}

pub(crate) fn damaged(path: &Path, why: &dyn std::fmt::Display) -> StateError {
    StateError::Damaged { path: path.to_owned(), why: why.to_string() }
}

impl StateError {
    /// Whether another agent wrote the file, so that it must be read again.
    pub(crate) fn is_superseded(&self) -> bool {
        matches!(self, Self::Replica { source: ReplicaError::Superseded, .. })
    }
}

#[cfg(test)]
mod tests;
