//! Conditions with their times, and the events of their changes.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::{Condition, Time};
use k8s_openapi::jiff::Timestamp;
use serde_json::{Value, json};

use crate::exports::conditions::ConditionState;

/// The conditions to write. A condition keeps its time until its status changes.
pub(crate) fn dated(
    states: &[ConditionState],
    previous: &[Condition],
    generation: Option<i64>,
    now: Timestamp,
) -> Vec<Condition> {
    let dated = |state: &ConditionState| {
        let same = previous.iter().find(|known| known.type_ == state.kind && known.status == state.status());
        Condition {
            type_: state.kind.to_owned(),
            status: state.status().to_owned(),
            reason: state.reason.clone(),
            message: state.message.clone(),
            observed_generation: generation,
            last_transition_time: same.map_or(Time(now), |known| known.last_transition_time.clone()),
        }
    };
    states.iter().map(dated).collect()
}

/// The list to store after somebody else has edited it, which would otherwise keep an outdated `Programmed`. `None` if it has
/// only the conditions of another control plane.
pub(crate) fn beside_others(stored: &Value, own: &[Condition]) -> Option<Value> {
    let stored = stored.as_array().map_or(&[][..], Vec::as_slice);
    let is_shared = stored.is_empty() || stored.iter().any(|it| it["type"] == "Programmed");
    let others = stored.iter().filter(|it| it["type"] != "Programmed" && it["type"] != "Findings");
    is_shared.then(|| own.iter().map(|it| json!(it)).chain(others.cloned()).collect())
}

/// An event about an object.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct StatusEvent {
    /// Whether somebody should look at it.
    pub(crate) warning: bool,
    /// The one-word reason.
    pub(crate) reason: String,
    /// The human-readable explanation.
    pub(crate) note: String,
}

/// The events of a change: what went wrong, and what is right again. An object that is right from the beginning has none.
pub(crate) fn events(previous: &[Condition], next: &[Condition]) -> Vec<StatusEvent> {
    let event = |condition: &Condition| {
        let known = previous.iter().find(|known| known.type_ == condition.type_);
        let same = known.is_some_and(|known| known.status == condition.status && known.reason == condition.reason);
        let warning = is_bad(condition);
        let note = if condition.message.is_empty() { &condition.reason } else { &condition.message };
        let note = note.clone();
        (!same && (warning || known.is_some_and(is_bad))).then(|| StatusEvent {
            warning,
            reason: condition.reason.clone(),
            note,
        })
    };
    next.iter().filter_map(event).collect()
}

fn is_bad(condition: &Condition) -> bool {
    // These two are there when something is wrong; the others, when all is well.
    let when = if matches!(condition.type_.as_str(), "Conflict" | "Findings") { "True" } else { "False" };
    condition.status == when && condition.reason != "Pending"
}
