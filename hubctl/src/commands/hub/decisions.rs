//! `hubctl hub decisions`, and the same report as rows of `hubctl check`.

use std::time::Duration;

use anyhow::Result;
use api::hub::{AcceptDecisionsRequest, Recovery, ReturnedDecision};
use serde_json::{Value, json};

use crate::cli::Decisions;
use crate::commands::scope::enforcement::some_of;
use crate::context::Context;
use crate::output::{self, Table, note};

/// For how long after a restore `hubctl check` lists the decisions that need no operator.
const LISTED_FOR: Duration = Duration::from_hours(7 * 24);

const IN_EFFECT: &str = "in effect";
const WAITING: &str = "waiting";
const DECLINED: &str = "declined";

/// What `hubctl check` says about the last restore.
#[derive(Debug, Default, PartialEq, Eq)]
pub(in crate::commands) struct Report {
    /// What came back, or was declined.
    pub(in crate::commands) settled: Option<String>,
    /// What needs an operator, with a hint.
    pub(in crate::commands) open: Option<String>,
}

pub(super) async fn run(context: &Context, options: Decisions) -> Result<u8> {
    let hub = context.hub()?;
    let [members, rejected] = [&options.accept, &options.reject].map(|it| it.iter().map(ToString::to_string).collect());
    let recovery = match options.is_change() {
        true => hub.accept_decisions(AcceptDecisionsRequest { members, confirm: options.confirm, rejected }).await?,
        false => hub.recovery().await?,
    };

    let mut table = Table::new(&["NAME", "DECISION", "STATE"]);
    for decision in &recovery.decisions {
        table.row([decision.name.clone(), decision.kind.clone(), state(&recovery, decision).to_owned()]);
    }
    output::print(context.output, &table, &document(&recovery))?;

    match report(&recovery, identity::now_ms()).open {
        Some(open) => note(&format!("warning: {open}")),
        None if recovery.restored_at_ms.is_none() => note("no restore of this hub has taken decisions back"),
        None => {}
    }
    Ok(0)
}

pub(in crate::commands) fn report(recovery: &Recovery, now_ms: u64) -> Report {
    let Some(restored_at_ms) = recovery.restored_at_ms else { return Report::default() };
    let listed = |wanted: &str| {
        let decisions = recovery.decisions.iter().filter(|it| state(recovery, it) == wanted);
        let texts = Vec::from_iter(decisions.map(|it| format!("{} of {}", it.kind, it.name)));
        (!texts.is_empty()).then(|| format!("{wanted}: {}", some_of(&texts)))
    };

    let open = match (&recovery.confirmed_by, listed(WAITING)) {
        (None, waiting) => Some(format!(
            "no member without a scope has confirmed the restore, so later removals and revocations may be missing{}\n\
             hint: start such a member of the backup; or repeat your later changes, `--reject` what must not return, and \
             run `hubctl --operator <hub directory> hub decisions --confirm`",
            waiting.map(|it| format!("; {it}")).unwrap_or_default()
        )),
        (Some(_), Some(waiting)) => Some(format!("{waiting}\nhint: `hubctl hub decisions --accept NAME` says why")),
        (Some(_), None) => None,
    };

    let confirmation = recovery.confirmed_by.as_ref().map(|by| format!("{by} knows of no later decision"));
    let settled = Vec::from_iter([listed(IN_EFFECT), listed(DECLINED), confirmation].into_iter().flatten());
    let is_recent = Duration::from_millis(now_ms.saturating_sub(restored_at_ms)) < LISTED_FOR;
    Report { settled: (is_recent && !settled.is_empty()).then(|| settled.join("; ")), open }
}

fn state(recovery: &Recovery, decision: &ReturnedDecision) -> &'static str {
    match (decision.is_waiting, recovery.is_declined) {
        (false, _) => IN_EFFECT,
        (true, false) => WAITING,
        (true, true) => DECLINED,
    }
}

fn document(recovery: &Recovery) -> Value {
    let decisions =
        recovery.decisions.iter().map(|it| json!({"name": it.name, "decision": it.kind, "state": state(recovery, it)}));

    json!({
        "restoredAtMs": recovery.restored_at_ms,
        "confirmedBy": recovery.confirmed_by,
        "decisions": Vec::from_iter(decisions),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn recovery(confirmed_by: Option<&str>, is_waiting: bool) -> Recovery {
        let decision = |name: &str, kind: &str, is_waiting| ReturnedDecision {
            name: name.to_owned(),
            kind: kind.to_owned(),
            is_waiting,
        };

        Recovery {
            restored_at_ms: Some(1000),
            is_declined: false,
            confirmed_by: confirmed_by.map(str::to_owned),
            decisions: vec![decision("west", "removal", false), decision("site-7", "join", is_waiting)],
        }
    }

    #[test]
    fn what_came_back_is_listed_for_a_week_and_what_waits_until_it_is_settled() {
        let later = 1000 + LISTED_FOR.as_millis() as u64;

        let confirmed = recovery(Some("cloud"), false);
        let expected = "in effect: removal of west, join of site-7; cloud knows of no later decision";
        assert_eq!(report(&confirmed, 2000), Report { settled: Some(expected.to_owned()), open: None });
        assert_eq!(report(&confirmed, later), Report::default());

        assert!(report(&recovery(None, true), later).open.unwrap().contains("; waiting: join of site-7\nhint: "));
        assert_eq!(report(&Recovery::default(), 2000), Report::default());
    }

    #[test]
    fn a_declined_join_needs_no_operator() {
        let declined = Recovery { is_declined: true, ..recovery(Some("cloud"), true) };
        let expected = "in effect: removal of west; declined: join of site-7; cloud knows of no later decision";

        assert_eq!(report(&declined, 2000), Report { settled: Some(expected.to_owned()), open: None });
    }
}
