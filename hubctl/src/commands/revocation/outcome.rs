//! What became of a change in each cluster.

use anyhow::Result;
use identity::revocation_list::Subject;
use serde::Serialize;
use serde_json::json;

use super::confirm::{self, Wanted};
use super::members::{Member, Unreachable};
use crate::output::{self, Format, Table};

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum State {
    /// Its agents serve it, and their proxies have acknowledged it.
    InForce,
    /// Stored where its agent reads it; its processes are not known here.
    Written,
    /// The hub propagates the change to this cluster.
    ThroughHub,
    /// Stored, but did not take effect before the timeout.
    Unconfirmed,
    /// Nothing was stored.
    NotReached,
}

#[derive(Debug, Serialize)]
pub(super) struct Outcome {
    pub(super) cluster: String,
    pub(super) state: State,
    pub(super) detail: String,
}

impl Outcome {
    /// Waits for the `stored` change to take effect.
    pub(super) async fn of(member: &Member, stored: Result<(), String>, subject: &Subject, wanted: Wanted) -> Self {
        let (state, detail) = match (stored, member.processes()) {
            (Err(why), _) => (State::NotReached, why),
            (Ok(()), None) => (State::Written, String::new()),
            (Ok(()), Some(cluster)) => match Box::pin(confirm::wait(cluster, subject, wanted)).await {
                Ok(remarks) => (State::InForce, remarks),
                Err(lacking) => (State::Unconfirmed, lacking),
            },
        };
        Self { cluster: member.name.clone(), state, detail }
    }

    /// A member that was not written to, and learns of the change from the hub.
    pub(super) fn through_hub(cluster: String) -> Self {
        Self { cluster, state: State::ThroughHub, detail: String::new() }
    }

    /// A member that was not written to, and does not learn of the change.
    pub(super) fn left_out(cluster: String) -> Self {
        let detail = "add it to --context; an eviction reaches all members".to_owned();
        Self { cluster, state: State::NotReached, detail }
    }
}

impl From<&Unreachable> for Outcome {
    fn from(unreachable: &Unreachable) -> Self {
        Self { cluster: unreachable.name.clone(), state: State::NotReached, detail: unreachable.why.clone() }
    }
}

/// Prints the outcomes and returns the exit code.
pub(super) fn report(format: Format, subject: &Subject, outcomes: &[Outcome]) -> Result<u8> {
    let mut table = Table::new(&["CLUSTER", "STATE", "DETAIL"]);
    for Outcome { cluster, state, detail } in outcomes {
        table.row([cluster.clone(), json!(state).as_str().unwrap_or_default().to_owned(), detail.clone()]);
    }
    output::print(format, &table, &json!({"subject": subject.to_string(), "clusters": outcomes}))?;
    let is_open = outcomes.iter().any(|outcome| matches!(outcome.state, State::Unconfirmed | State::NotReached));
    if is_open {
        output::note("hint: the changes already written are kept; it is safe to run the command again");
    }
    Ok(is_open.into())
}
