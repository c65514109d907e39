//! Everything that is checked on a finished history.

use std::collections::BTreeMap;
use std::path::Path;

use crate::nemesis::history::{History, Property, State, Violation};
use crate::nemesis::ledger::{self, Commit, Replay};
use crate::nemesis::{linearizability, watch_checks};

/// The first violation that each check finds.
pub(crate) fn violations(history: &History, directory: &Path) -> Vec<Violation> {
    let commits = ledger::commits(history);
    let of_calls = [
        linearizability::check(history, &commits, directory),
        durable(&commits, &history.reads.last().unwrap().state),
        applied_once(history, &commits),
        equal_replicas(history),
    ];
    let of_watches = history.watches.iter().map(|watch| watch_checks::check(watch, &commits));
    of_calls.into_iter().chain(of_watches).filter_map(Result::err).collect()
}

/// A hub that loses a write lacks its value in the end, or gives its revision to another.
fn durable(commits: &[Commit<'_>], last: &State) -> Result<(), Violation> {
    if let Some(pair) = commits.windows(2).find(|pair| pair[0].revision == pair[1].revision) {
        return Property::Durable.violated(format!("two writes have one revision: {pair:?}"));
    }
    match Replay::new(commits).advance(u64::MAX) {
        expected if *expected == last.entries => Ok(()),
        expected => Property::Durable.violated(format!("the writes give {expected:?}, the hub ends with {last:?}")),
    }
}

/// Clients and nodes both repeat requests.
fn applied_once(history: &History, commits: &[Commit<'_>]) -> Result<(), Violation> {
    let revisions: BTreeMap<_, _> = commits.iter().map(|it| (it.write.transaction.value, it.revision)).collect();
    for (key, entry) in history.reads.iter().flat_map(|read| &read.state.entries) {
        let written = revisions.get(&entry.value);
        if written != Some(&entry.revision) {
            return Property::AppliedOnce.violated(format!("{key} was {entry:?}, but written at {written:?}"));
        }
    }
    Ok(())
}

fn equal_replicas(history: &History) -> Result<(), Violation> {
    let mut by_index = BTreeMap::new();
    for replica in &history.replicas {
        let first = by_index.entry(replica.applied_index).or_insert(replica);
        if first.digest != replica.digest {
            return Property::EqualReplicas.violated(format!("{first:?} and {replica:?}"));
        }
    }
    Ok(())
}
