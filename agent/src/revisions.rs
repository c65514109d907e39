//! The revisions of snapshots, which grow over restarts.

use std::path::{Path, PathBuf};

use crate::state::{self, StateError};

/// Revisions that are reserved on disk at a time.
const RESERVED_REVISIONS: u64 = 1000;

/// Allocates revisions.
#[derive(Debug)]
pub(crate) enum RevisionAllocator {
    /// On disk is the end of the reserved range, so that a restart continues above it.
    Stored { path: PathBuf, last: u64, reserved: u64 },
    /// Unix milliseconds. Those of several agents can be compared, and nobody has to store them.
    ByClock { last: u64 },
}

impl RevisionAllocator {
    pub(crate) fn load(path: &Path) -> Result<Self, StateError> {
        let reserved = state::read(path)?.unwrap_or(0);
        Ok(Self::Stored { path: path.to_owned(), last: reserved, reserved })
    }

    /// The next revision. Blocking, once in a while.
    pub(crate) fn allocate(&mut self) -> u64 {
        match self {
            Self::ByClock { last } => {
                *last = identity::now_ms().max(*last + 1);
                *last
            }
            Self::Stored { path, last, reserved } => {
                *last += 1;
                if last > reserved {
                    match state::write(path, &(*last + RESERVED_REVISIONS)) {
                        Ok(()) => *reserved = *last + RESERVED_REVISIONS,
                        Err(error) => {
                            tracing::warn!(
                                error = &error as &dyn std::error::Error,
                                "failed to save the revision counter"
                            )
                        }
                    }
                }
                *last
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn revisions_grow_over_restarts() {
        let directory = tempfile::tempdir().expect("directory");
        let path = directory.path().join("revision.json");
        let mut last = 0;
        for _ in 0..3 {
            let mut revisions = RevisionAllocator::load(&path).expect("usable");
            for _ in 0..1500 {
                let revision = revisions.allocate();
                assert!(revision > last);
                last = revision;
            }
        }
    }

    #[test]
    fn revisions_by_the_clock_grow_also_when_it_goes_back() {
        let now = identity::now_ms();
        assert!(RevisionAllocator::ByClock { last: 0 }.allocate() >= now);
        assert_eq!(RevisionAllocator::ByClock { last: 2 * now }.allocate(), 2 * now + 1);
    }
}
