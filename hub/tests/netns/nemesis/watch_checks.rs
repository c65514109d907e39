//! The guarantees of etcd's watches, for a watch that may merge revisions: after every message the watcher must hold
//! exactly the state at that message's revision.

use crate::nemesis::history::{Entries, Message, Property, State, Violation, Watch, is_private};
use crate::nemesis::ledger::{Commit, Replay};

pub(crate) fn check(watch: &Watch, commits: &[Commit<'_>]) -> Result<(), Violation> {
    let mut replay = Replay::new(commits);
    let mut visible_at = |revision| {
        let mut entries = replay.advance(revision).clone();
        entries.retain(|key, _| watch.is_owner || !is_private(key));
        entries
    };
    let mut held = State::default();
    for message in &watch.messages {
        check_sequence(&held, message)?;
        apply(&mut held, message);
        let expected = visible_at(message.revision);
        if held.entries != expected {
            let evidence = format!("after {message:?} the watcher has {held:?}, not {expected:?}");
            return classify(message, &held.entries, &expected).violated(evidence);
        }
    }
    if held.entries != visible_at(u64::MAX) {
        return Property::WatchReliable.violated(format!("nothing came after revision {}", held.revision));
    }
    Ok(())
}

fn check_sequence(held: &State, message: &Message) -> Result<(), Violation> {
    if message.revision < held.revision {
        return Property::WatchOrdered.violated(format!("{message:?} came after revision {}", held.revision));
    }
    let repeats = message.put.iter().any(|(key, entry)| held.entries.get(key) == Some(entry))
        || message.deleted.iter().any(|key| !held.entries.contains_key(key));
    if repeats && !message.snapshot {
        return Property::WatchUnique.violated(format!("{message:?} repeats what is in {held:?}"));
    }
    Ok(())
}

fn apply(held: &mut State, message: &Message) {
    held.entries.retain(|key, _| !message.snapshot && !message.deleted.contains(key));
    held.entries.extend(message.put.clone());
    held.revision = message.revision;
}

/// The guarantee that a wrong state breaks.
fn classify(message: &Message, held: &Entries, expected: &Entries) -> Property {
    let mut missing = expected.iter().filter(|(key, entry)| held.get(*key) != Some(entry));
    if missing.any(|(_, entry)| held.values().any(|other| other == entry)) {
        Property::WatchAtomic
    } else if message.resumed {
        Property::WatchResumable
    } else {
        Property::WatchReliable
    }
}
