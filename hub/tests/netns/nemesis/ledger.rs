//! Which writes took effect, at which revisions: from acknowledgements, and from the values that reads found.

use std::collections::{BTreeMap, VecDeque};

use crate::nemesis::history::{Entries, Entry, History, Outcome, Write};

#[derive(Debug, Clone, Copy)]
pub(crate) struct Commit<'a> {
    pub(crate) write: &'a Write,
    pub(crate) revision: u64,
    /// When a client first knew of it.
    pub(crate) known_at: u64,
}

/// The state at growing revisions.
pub(crate) struct Replay<'a> {
    remaining: VecDeque<Commit<'a>>,
    entries: Entries,
}

/// Ordered by revision.
pub(crate) fn commits(history: &History) -> Vec<Commit<'_>> {
    let mut first_seen = BTreeMap::new();
    for read in &history.reads {
        for entry in read.state.entries.values() {
            first_seen.entry(entry.value).or_insert((entry.revision, read.span.end));
        }
    }
    let commits = history.writes.iter().filter_map(|write| {
        let (revision, known_at) = match write.outcome {
            Outcome::Acknowledged { revision } => (revision, write.span.end),
            Outcome::Indeterminate { .. } => *first_seen.get(&write.transaction.value)?,
            Outcome::Conflict => return None,
        };
        Some(Commit { write, revision, known_at })
    });
    let mut commits: Vec<_> = commits.collect();
    commits.sort_by_key(|commit| commit.revision);
    commits
}

impl<'a> Replay<'a> {
    pub(crate) fn new(commits: &[Commit<'a>]) -> Self {
        Self { remaining: commits.iter().copied().collect(), entries: Entries::new() }
    }

    pub(crate) fn advance(&mut self, to: u64) -> &Entries {
        while let Some(Commit { write, revision, .. }) = self.remaining.pop_front_if(|next| next.revision <= to) {
            let entry = Entry { value: write.transaction.value, revision };
            self.entries.extend(write.transaction.put.iter().map(|key| (key.clone(), entry)));
            self.entries.retain(|key, _| !write.transaction.delete.contains(key));
        }
        &self.entries
    }
}
