//! Objects that a cluster has and its proxies do not get.

use federation_crds::{Manifest, ManifestError, Rejected};
use mesh::model::ObjectRef;
use serde_json::Value;

use crate::finding::{Finding, codes};
use crate::inventory::Substitute;
use crate::object::{finding, reference_of};

/// Reasons of a false condition that are no fault of the object, or that are found by reading it.
const EXCUSED: [&str; 3] = ["Pending", "NotDiscovered", "Invalid"];

/// The finding for an error of a stored object. One whose name cannot be read is named after its file.
pub fn rejected(error: &ManifestError) -> Finding {
    let named = error.object.split_once(' ').and_then(|(kind, key)| Some((kind, key.split_once('/')?)));
    let (kind, (namespace, name)) = named.unwrap_or(("Manifest", ("", &error.origin)));
    let object = ObjectRef { kind: kind.into(), namespace: namespace.into(), name: name.into() };
    finding(&object, &error.path, codes::REJECTED, &error.message).hint(&error.hint)
}

/// What is in effect instead of a rejected restriction that has no last valid version.
pub fn substituted(rejected: &Rejected) -> Option<Finding> {
    let Substitute { effect, .. } = Substitute::of(rejected)?;
    let name = rejected.name.clone().unwrap_or_default();
    let object = ObjectRef { kind: rejected.kind.to_string(), namespace: rejected.namespace.clone(), name };
    let message = format!("is rejected; without a last valid version, it {effect}");
    Some(finding(&object, "", codes::EFFECT_OF_MISTAKE, message).hint("fix or delete the object"))
}

/// The finding for a valid object in a file that has errors.
pub fn beside_rejected(manifest: &Manifest, file: &str) -> Finding {
    let message = format!("applies, although {file} has errors");
    let hint = "fix the errors, or remove the object if it must not apply yet";
    finding(&reference_of(manifest.key()), "", codes::EFFECT_OF_MISTAKE, message).hint(hint)
}

/// What the agent's conditions say against the current generation of a valid object, as the API server returns it.
pub fn not_in_effect(object: &ObjectRef, served: &Value) -> Option<Finding> {
    let conditions = served["status"]["conditions"].as_array()?.iter();
    let mut false_ones = conditions.filter(|it| {
        matches!(it["type"].as_str(), Some("Programmed" | "Valid" | "Ready"))
            && it["status"] == "False"
            && it["observedGeneration"] == served["metadata"]["generation"]
    });
    let first = false_ones.next().filter(|it| !EXCUSED.iter().any(|reason| it["reason"] == *reason))?;
    let [kind, reason, message] = ["type", "reason", "message"].map(|name| first[name].as_str().unwrap_or_default());
    let message = format!("{kind} is False ({reason}): {message}");
    Some(
        finding(object, "", codes::NOT_IN_EFFECT, message)
            .hint("run `kubectl describe` on the object to see its conditions and events"),
    )
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_a_current_and_lasting_refusal_counts() {
        let object = ObjectRef { kind: "ServiceExport".into(), namespace: "shop".into(), name: "a".into() };
        for (kind, status, reason, generation, is_found) in [
            ("Programmed", "False", "Held", 2, true),
            ("Ready", "False", "Refused", 2, true),
            ("Valid", "False", "NoService", 2, true),
            ("Programmed", "False", "Held", 1, false),
            ("Ready", "False", "Pending", 2, false),
            ("Conflict", "False", "NoConflicts", 2, false),
            ("Programmed", "True", "Programmed", 2, false),
        ] {
            let condition = json!({"type": kind, "status": status, "reason": reason, "observedGeneration": generation});
            let served = json!({"metadata": {"generation": 2}, "status": {"conditions": [condition]}});
            assert_eq!(not_in_effect(&object, &served).is_some(), is_found, "{served}");
        }
    }
}
