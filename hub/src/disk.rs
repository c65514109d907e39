//! Free disk space. A storage engine that hits a full disk is unusable from then on, and Raft stops with it: so a node
//! stops writing before that, still serves reads, and writes again once there is space, without a restart.
//!
//! Space for Raft's own small writes (votes, blank entries) is kept in a file, the *reserve*, that is removed while the
//! disk is full. A leader with a full disk withholds its heartbeats for a while, so that a node with space takes over;
//! if none does, it rejects writes itself.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};

use parking_lot::Mutex;
use rustix::fs::{FallocateFlags, fallocate, statvfs};

use crate::metrics::Metrics;
use crate::raft_types::NodeId;

const MIB: u64 = 1024 * 1024;
/// With less free space, beyond the reserve, a node stops writing.
const FULL_THRESHOLD: u64 = 8 * MIB;
/// The size of the reserve.
const RESERVE: u64 = 16 * MIB;
/// With this much free it writes again: enough for the reserve and twice [`FULL_THRESHOLD`].
const RECOVERED_THRESHOLD: u64 = RESERVE + 2 * FULL_THRESHOLD;

/// The disk status of a node.
pub(crate) struct Disk {
    node: NodeId,
    directory: PathBuf,
    full: Mutex<bool>,
    metrics: Metrics,
}

impl Disk {
    /// Checks the disk of a data directory for the first time.
    pub(crate) fn new(node: NodeId, directory: &Path, metrics: Metrics) -> Self {
        let _ = fs::create_dir_all(directory);
        let disk = Self { node, directory: directory.to_owned(), full: Mutex::new(false), metrics };
        if disk.full_reason().is_none() {
            disk.keep_reserve();
        }
        disk
    }

    /// Why nothing may be written now; `None` if there is space. Calls `statvfs`, which takes microseconds.
    pub(crate) fn full_reason(&self) -> Option<String> {
        // An unknown size is no reason to stop.
        let free = free_bytes(&self.directory)?;
        let mut full = self.full.lock();
        let now = is_full(*full, free);
        if now != *full {
            *full = now;
            self.changed(now, free);
        }
        self.metrics.disk_free.set(i64::try_from(free).unwrap_or(i64::MAX));
        self.metrics.disk_full.set(i64::from(now));
        now.then(|| self.reason(free))
    }

    fn reason(&self, free: u64) -> String {
        let (node, path) = (self.node, self.directory.display());
        let (free, enough) = (free / MIB, RECOVERED_THRESHOLD / MIB);
        format!(
            "the disk of hub node {node} is full: {free} MiB are free; hint: free {enough} MiB on the file system of \
             {path}; the node resumes automatically"
        )
    }

    fn changed(&self, full: bool, free: u64) {
        if full {
            tracing::error!(reason = self.reason(free), "writes are suspended");
            let _ = fs::remove_file(self.reserve_path());
        } else {
            tracing::info!(free_mib = free / MIB, "the disk has space again");
            self.keep_reserve();
        }
    }

    fn keep_reserve(&self) {
        let kept = File::options()
            .create(true)
            .truncate(false)
            .write(true)
            .open(self.reserve_path())
            .and_then(|file| fallocate(&file, FallocateFlags::empty(), 0, RESERVE).map_err(io::Error::from));
        if let Err(error) = kept {
            let _ = fs::remove_file(self.reserve_path());
            tracing::warn!(%error, "the reserve file cannot be created");
        }
    }

    fn reserve_path(&self) -> PathBuf {
        self.directory.join("reserve")
    }
}

/// Whether a file of this size can be written without making the disk full.
pub(crate) fn has_room(directory: &Path, bytes: u64) -> bool {
    free_bytes(directory).is_none_or(|free| !is_full(false, free.saturating_sub(bytes)))
}

fn free_bytes(directory: &Path) -> Option<u64> {
    statvfs(directory).ok().map(|stat| stat.f_bavail.saturating_mul(stat.f_frsize))
}

/// Recovery needs more free space, so that the state does not flap.
fn is_full(was: bool, free: u64) -> bool {
    free < if was { RECOVERED_THRESHOLD } else { FULL_THRESHOLD }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn writes_stop_before_the_disk_is_full_and_go_on_with_a_margin() {
        for (was, free_mib, expected) in [
            (false, 9, false),
            (false, 7, true),
            (true, 9, true),
            (true, 24, true),
            (true, 31, true),
            (true, 32, false),
        ] {
            assert_eq!(is_full(was, free_mib * MIB), expected, "{was} {free_mib}");
        }
    }

    #[test]
    fn a_reserve_is_kept_where_there_is_space() {
        let directory = tempfile::tempdir().unwrap();
        let disk = Disk::new(1, directory.path(), Metrics::default());
        assert_eq!(disk.full_reason(), None);
        assert_eq!(fs::metadata(directory.path().join("reserve")).unwrap().len(), RESERVE);
    }
}
