//! Whether a cluster accepts members manually, and has accepted them. Pure.

use admin_api::agent::Imports;

use super::judged::Judged;
use crate::commands::check::probe::Verdict;

/// Judges whether a cluster accepts members manually, and whether it has accepted them. An operator may leave some
/// members out on purpose, so that is a warning, but accepting none of them is a failure.
pub(super) fn judge(imports: &Imports) -> Judged {
    let unaccepted = Vec::from_iter(imports.unaccepted());
    let has_peer = imports.clusters.iter().any(|it| it.bundle.present && !unaccepted.contains(&it.cluster.as_str()));

    match imports.manual_acceptance {
        None => (Verdict::Warn, "not tested: the agent does not report it".to_owned()),
        Some(false) => {
            (Verdict::Fail, "auto, so the hub can add members; hint: set config.agent.acceptance to manual".to_owned())
        }
        Some(true) if unaccepted.is_empty() => (Verdict::Ok, "manual".to_owned()),
        Some(true) => (
            if has_peer { Verdict::Warn } else { Verdict::Fail },
            format!("manual, and no calls cross to or from {}; hint: run `hubctl trust accept`", unaccepted.join(", ")),
        ),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn acceptance_must_be_manual_and_leave_a_peer() {
        let east = json!([{"kind": "bundle", "cluster": "east", "reason": "not-accepted"}]);
        let scope = json!([{"kind": "scope", "cluster": "east", "reason": "not-accepted"}]);
        let north = json!([{"cluster": "north", "bundle": {"present": true}}]);
        for (imports, expected) in [
            (json!({}), Verdict::Warn),
            (json!({"manual_acceptance": false}), Verdict::Fail),
            (json!({"manual_acceptance": true, "refused": scope}), Verdict::Ok),
            (json!({"manual_acceptance": true, "refused": east}), Verdict::Fail),
            (json!({"manual_acceptance": true, "refused": east, "clusters": north}), Verdict::Warn),
        ] {
            assert_eq!(judge(&serde_json::from_value(imports.clone()).unwrap()).0, expected, "{imports}");
        }
    }
}
