//! The newest entries of the log in memory: each is read again at once, for every follower and to be applied, and
//! those reads must not queue behind an fsync.

use std::collections::VecDeque;
use std::ops::Range;

use crate::raft_types::Entry;

/// Older entries are dropped beyond this encoded size; the newest always stays.
const BYTES_MAX: usize = 256 * 1024;

/// Consecutive entries with their encoded sizes.
#[derive(Default)]
pub(super) struct LogTail {
    entries: VecDeque<(Entry, usize)>,
    bytes: usize,
}

impl LogTail {
    pub(super) fn push(&mut self, entry: Entry, bytes: usize) {
        if self.entries.back().is_some_and(|(last, _)| last.log_id.index + 1 != entry.log_id.index) {
            self.clear();
        }
        self.bytes += bytes;
        while self.bytes > BYTES_MAX
            && let Some((_, dropped)) = self.entries.pop_front()
        {
            self.bytes -= dropped;
        }
        self.entries.push_back((entry, bytes));
    }

    pub(super) fn clear(&mut self) {
        *self = Self::default();
    }

    /// The entries of a range, if all of them are here.
    pub(super) fn get(&self, range: &Range<u64>) -> Option<Vec<Entry>> {
        let first = self.entries.front()?.0.log_id.index;
        let offset = |index: u64| usize::try_from(index.checked_sub(first)?).ok();
        let (start, end) = (offset(range.start)?, offset(range.end)?);
        (end <= self.entries.len()).then(|| self.entries.range(start..end).map(|(entry, _)| entry.clone()).collect())
    }
}
