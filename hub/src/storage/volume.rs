//! What storage needs of a disk.

use std::io;
use std::path::Path;

use tokio::sync::mpsc;

use super::store::{Store, StoreError};

/// The name of the log in a volume.
pub(super) const LOG: &str = "raft.redb";
/// The name of the applied state.
pub(super) const ROWS: &str = "sled";
/// The name of the directory of snapshots.
pub(super) const SNAPSHOTS: &str = "snapshots";

/// Blocking work, to be done in order.
pub(crate) type Jobs = mpsc::Receiver<Box<dyn FnOnce() + Send>>;

/// Where one node keeps its data. All calls block.
pub(crate) trait Volume {
    /// The path to show in messages.
    fn path(&self) -> &Path;

    fn has_log(&self) -> bool;

    /// Opens or creates the log, for this process alone.
    fn open_log(&self) -> Result<Box<dyn Store>, StoreError>;

    fn has_rows(&self) -> bool;

    /// Opens or creates the store of the applied state.
    fn open_rows(&self) -> Result<Box<dyn Store>, StoreError>;

    /// Keeps an applied state that cannot be used for inspection, under another name.
    fn set_rows_aside(&self) -> io::Result<()>;

    fn open_snapshots(&self) -> io::Result<Box<dyn Directory>>;

    /// Does the jobs off the runtime until their senders are gone.
    fn spawn_worker(&self, name: &str, jobs: Jobs) -> io::Result<()>;
}

/// A directory of files that are written whole. Nothing survives a power cut before it is synced.
pub(crate) trait Directory: Send {
    fn names(&self) -> io::Result<Vec<String>>;

    fn read(&self, name: &str) -> io::Result<Vec<u8>>;

    fn write(&mut self, name: &str, content: &[u8]) -> io::Result<()>;

    fn rename(&mut self, from: &str, to: &str) -> io::Result<()>;

    fn remove(&mut self, name: &str) -> io::Result<()>;

    /// Makes the content of a file durable.
    fn sync_file(&mut self, name: &str) -> io::Result<()>;

    /// Makes the names durable.
    fn sync_names(&mut self) -> io::Result<()>;
}
