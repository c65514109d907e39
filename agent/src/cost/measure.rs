//! What the test counts.

use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

/// Bytes of the tree nodes that one change splits by chance. They matter only for analysis, which allocates little.
const SPLIT_NODES: u64 = 16 << 10;

/// What a change has cost both agents.
#[derive(Debug, Default)]
pub(super) struct Cost {
    pub(super) allocated: Allocated,
    pub(super) hub_operations: usize,
    pub(super) secret_requests: usize,
    /// The requests for imports, conditions and events.
    pub(super) other_requests: usize,
    pub(super) written_bytes: u64,
}

/// Allocated bytes. They are counted apart, so that one part cannot hide the growth of another.
#[derive(Debug, Default)]
pub(super) struct Allocated {
    /// Reading, compiling, exporting and importing.
    pub(super) by_deciding: u64,
    pub(super) by_storing: u64,
    pub(super) by_analysis: u64,
    /// The tasks that write imports and conditions, with their API server.
    pub(super) by_writers: u64,
}

impl Cost {
    /// Whether it is higher than the cost of the same change in a smaller mesh.
    pub(super) fn has_grown_from(&self, small: &Self) -> bool {
        self.allocated.has_grown_from(&small.allocated)
            // Signatures differ in length.
            || self.written_bytes > small.written_bytes + 16
            || self.secret_requests > small.secret_requests
            || self.other_requests > small.other_requests
    }
}

impl Allocated {
    fn has_grown_from(&self, small: &Self) -> bool {
        // The trees of the larger mesh are one level deeper.
        let exceeds = |large: u64, small: u64| large * 2 > small * 3;

        exceeds(self.by_deciding, small.by_deciding)
            || exceeds(self.by_storing, small.by_storing)
            || exceeds(self.by_writers, small.by_writers)
            || exceeds(self.by_analysis, small.by_analysis + SPLIT_NODES)
    }
}

/// Adds the bytes that some work allocates in this thread to a sum.
pub(super) fn allocating(sum: &mut u64, work: impl FnOnce()) {
    *sum += allocation_counter::measure(work).bytes_total;
}

/// A write replaces the file, and so its inode.
#[derive(PartialEq)]
pub(super) struct StateFile {
    path: PathBuf,
    inode: u64,
    modified: SystemTime,
    pub(super) size: u64,
}

impl StateFile {
    pub(super) fn all_in(directory: &Path) -> Vec<Self> {
        let file = |entry: std::fs::DirEntry| {
            let metadata = entry.metadata().unwrap();
            Self {
                path: entry.path(),
                inode: metadata.ino(),
                modified: metadata.modified().unwrap(),
                size: metadata.len(),
            }
        };
        std::fs::read_dir(directory).unwrap().flatten().map(file).collect()
    }
}
