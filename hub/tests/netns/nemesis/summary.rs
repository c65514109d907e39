//! The counts of a mix that passed.

use std::time::Duration;

use crate::nemesis::history::{History, Outcome};
use crate::nemesis::ledger;
use crate::nemesis::recovery::Recovery;

pub(crate) struct Round {
    pub(crate) faults: usize,
    /// From the healing until every node had answered a read and a write.
    pub(crate) recovery: Duration,
}

pub(crate) fn of(history: &History, rounds: &[Round], recovery: &Recovery) -> String {
    let writes = |fits: fn(&Outcome) -> bool| history.writes.iter().filter(|write| fits(&write.outcome)).count();
    let acknowledged = writes(|outcome| matches!(outcome, Outcome::Acknowledged { .. }));
    let messages = || history.watches.iter().flat_map(|watch| &watch.messages);
    let counts = [
        ("faults", rounds.iter().map(|round| round.faults).sum()),
        ("healings", rounds.len()),
        ("Raft terms", history.replicas.iter().map(|replica| replica.term as usize).max().unwrap()),
        ("nodes replaced", recovery.replaced),
        ("exits on a full disk", recovery.crashed_when_full),
        ("writes acknowledged", acknowledged),
        ("compares failed", writes(|outcome| matches!(outcome, Outcome::Conflict))),
        ("writes indeterminate", writes(|outcome| matches!(outcome, Outcome::Indeterminate { .. }))),
        ("of these applied", ledger::commits(history).len() - acknowledged),
        ("reads", history.reads.len()),
        ("watch messages", messages().count()),
        ("watches resumed", messages().filter(|message| message.resumed).count() - history.watches.len()),
    ];
    let mut times: Vec<_> = rounds.iter().map(|round| round.recovery.as_secs_f64()).collect();
    times.sort_by(f64::total_cmp);
    let counts = counts.map(|(name, count)| format!("  {name}: {count}\n")).concat();
    format!("{counts}  recovery, median and longest, s: {:.1}, {:.1}", times[times.len() / 2], times[times.len() - 1])
}
