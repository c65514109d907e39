//! `hubctl hub verify` without a file: do all nodes have the same state?
//!
//! Digests are comparable only at the same log index, so under writes the nodes are asked until each was seen at an index
//! at which the reference was seen too.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::Result;
use hint::Hint;
use mesh::CollectTree as _;
use serde_json::json;
use tokio::time::Instant;

use crate::context::Context;
use crate::hub_nodes::admin::Admin;
use crate::hub_nodes::survey::Answer;
use crate::output::{self, Table, note};

const INTERVAL: Duration = Duration::from_millis(100);

/// The digests of one node by applied index.
type Digests = BTreeMap<u64, String>;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Verdict {
    Equal { index: u64 },
    Differs { index: u64 },
    Lags,
    Unreachable,
}

impl Verdict {
    fn of(own: Option<&Digests>, reference: &Digests) -> Self {
        let Some(own) = own else { return Self::Unreachable };
        let mut common = own.keys().copied().filter(|index| reference.contains_key(index));
        match common.clone().find(|index| own.get(index) != reference.get(index)) {
            Some(index) => Self::Differs { index },
            None => common.next_back().map_or(Self::Lags, |index| Self::Equal { index }),
        }
    }

    fn index(self) -> Option<u64> {
        match self {
            Self::Equal { index } | Self::Differs { index } => Some(index),
            Self::Lags | Self::Unreachable => None,
        }
    }

    fn word(self) -> &'static str {
        match self {
            Self::Equal { .. } => "equal",
            Self::Differs { .. } => "differs",
            Self::Lags => "lags",
            Self::Unreachable => "unreachable",
        }
    }
}

/// Exit code 1 unless every member has the state of the others.
pub(super) async fn run(context: &Context, within: Duration) -> Result<u8> {
    let admin = Admin::new(context)?;
    let deadline = Instant::now() + within;
    let mut seen: BTreeMap<u64, Digests> = BTreeMap::new();
    loop {
        let survey = admin.survey().await.accepted()?;
        let members: Vec<u64> = survey.membership().nodes.into_keys().collect();
        if members.is_empty() {
            return Err(Hint::error("no hub node responds", "run `hubctl hub status` for details"));
        }
        for Answer { status, .. } in survey.answers() {
            seen.entry(status.node_id).or_default().insert(status.applied_index, identity::hex(&status.state_digest));
        }
        let verdicts = judge(&members, &seen);
        if !verdicts.values().any(|verdict| *verdict == Verdict::Lags) || Instant::now() >= deadline {
            return print(context, &verdicts, &seen);
        }
        tokio::time::sleep(INTERVAL).await;
    }
}

/// The reference is the node with which most agree: the leader may be the one that is wrong.
fn judge(members: &[u64], seen: &BTreeMap<u64, Digests>) -> BTreeMap<u64, Verdict> {
    let against = |reference: &Digests| -> BTreeMap<u64, Verdict> {
        members.iter().map(|id| (*id, Verdict::of(seen.get(id), reference))).collect_tree()
    };
    let reference = seen.values().max_by_key(|it| (count_equal(&against(it)), it.keys().next_back().copied()));
    against(reference.unwrap_or(&Digests::new()))
}

fn count_equal(verdicts: &BTreeMap<u64, Verdict>) -> usize {
    verdicts.values().filter(|verdict| matches!(verdict, Verdict::Equal { .. })).count()
}

fn print(context: &Context, verdicts: &BTreeMap<u64, Verdict>, seen: &BTreeMap<u64, Digests>) -> Result<u8> {
    let mut table = Table::new(&["NODE", "RESULT", "APPLIED", "STATE"]);
    let mut rows = Vec::new();
    for (id, verdict) in verdicts {
        let digest = verdict.index().and_then(|index| seen.get(id)?.get(&index));
        let index = verdict.index().map(|index| index.to_string()).unwrap_or_default();
        table.row([id.to_string(), verdict.word().to_owned(), index, digest.cloned().unwrap_or_default()]);
        rows.push(
            json!({"node": id, "result": verdict.word(), "appliedIndex": verdict.index(), "stateDigest": digest}),
        );
    }
    output::print(context.output, &table, &rows)?;
    for (id, _) in verdicts.iter().filter(|(_, verdict)| matches!(verdict, Verdict::Differs { .. })) {
        note(&format!("hint: keep a copy of the data of node {id}, then run `hubctl hub replace {id}`"));
    }
    Ok(u8::from(count_equal(verdicts) < verdicts.len()))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(nodes: &[&[(u64, &str)]], expected: [&str; 3]) {
        let digests = |node: &&[(u64, &str)]| node.iter().map(|(at, digest)| (*at, (*digest).to_owned())).collect();
        let verdicts = judge(&[1, 2, 3], &(1..).zip(nodes.iter().map(digests)).collect());
        assert_eq!(verdicts.into_values().map(Verdict::word).collect::<Vec<_>>(), expected, "{nodes:?}");
    }

    #[test]
    fn digests_count_at_the_same_index_and_the_majority_is_right() {
        check(&[&[(7, "a"), (8, "b")], &[(7, "a")], &[(8, "b")]], ["equal", "equal", "equal"]);
        check(&[&[(7, "x")], &[(7, "a")], &[(7, "a")]], ["differs", "equal", "equal"]);
        check(&[&[(7, "a")], &[(7, "a")], &[(7, "x")]], ["equal", "equal", "differs"]);
        check(&[&[(8, "b")], &[(7, "a")]], ["equal", "lags", "unreachable"]);
    }
}
