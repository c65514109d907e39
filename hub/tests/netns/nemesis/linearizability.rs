//! Hands a history to Porcupine. The model is in `porcupine/main.go`.

use std::path::Path;
use std::process::Command;

use serde_json::{Value, json};

use crate::nemesis::history::{History, Outcome, Property, Read, Violation, Write};
use crate::nemesis::ledger::Commit;
use crate::nemesis::sandbox::{PORCUPINE, run};

/// An indeterminate write lasts until the first read that saw it, and is left out if none did. Both only take orders
/// away from the checker, so neither can hide a violation.
pub(crate) fn check(history: &History, commits: &[Commit<'_>], directory: &Path) -> Result<(), Violation> {
    let conflicts = history.writes.iter().filter(|write| matches!(write.outcome, Outcome::Conflict));
    let conflicts = conflicts.map(|conflict| write(conflict, conflict.span.end, 0));
    let commits = commits.iter().map(|commit| write(commit.write, commit.known_at, commit.revision));
    let operations: Value = history.reads.iter().map(read).chain(commits).chain(conflicts).collect();
    let (input, page) = (directory.join("porcupine.json"), directory.join("porcupine.html"));
    std::fs::write(&input, operations.to_string()).unwrap();
    match run(Command::new(PORCUPINE).arg(input).arg(&page)).as_str() {
        "Ok" => Ok(()),
        verdict => Property::Linearizable.violated(format!("Porcupine says {verdict}; see {}", page.display())),
    }
}

fn read(Read { span, state }: &Read) -> Value {
    json!({"client": span.client, "call": span.start, "return": span.end, "read": state})
}

fn write(Write { span, transaction, .. }: &Write, end: u64, revision: u64) -> Value {
    json!({"client": span.client, "call": span.start, "return": end, "write": transaction, "revision": revision})
}
