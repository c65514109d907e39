//! The latest changes, for a reader that follows the state without holding it.

use std::collections::VecDeque;

use crate::command::Change;

/// A bounded ring of changes. It is memory only: after a restart older revisions count as compacted.
#[derive(Debug, Clone)]
pub struct History {
    capacity: usize,
    /// The oldest available revision.
    oldest_revision: u64,
    changes: VecDeque<Change>,
}

impl History {
    /// Starts with a state of this revision, without older ones.
    pub fn new(capacity: usize, revision: u64) -> Self {
        Self { capacity, oldest_revision: revision, changes: VecDeque::new() }
    }

    /// Adds what a command changed.
    pub fn push(&mut self, changes: impl IntoIterator<Item = Change>) {
        for change in changes {
            // Remove the oldest change before the push, which would otherwise double the ring buffer's memory.
            if self.changes.len() >= self.capacity
                && let Some(oldest) = self.changes.pop_front()
            {
                // Other changes of the same revision may still be there, but an incomplete revision is of no use.
                self.oldest_revision = self.oldest_revision.max(oldest.revision);
            }
            self.changes.push_back(change);
        }
    }

    /// The changes after `revision`, in order; `None` if that is too long ago.
    pub fn changes_after(&self, revision: u64) -> Option<Vec<Change>> {
        let first = self.changes.partition_point(|change| change.revision <= revision);
        (revision >= self.oldest_revision).then(|| self.changes.range(first..).cloned().collect())
    }
}
