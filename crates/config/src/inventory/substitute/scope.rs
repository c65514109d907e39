//! The workloads that a rejected object may have been meant for.

use federation_crds::{Kind, Rejected};
use mesh::model::Labels;
use serde_json::{Value, json};

use super::draft::is_valid;
use crate::inventory::lost::Outline;
use crate::object::IMPLIED_LABEL;

/// The `spec` of a substitute with only its selector or targets, and the same in words.
pub(super) struct Scope {
    pub(super) spec: Value,
    pub(super) words: String,
}

impl Scope {
    /// For the kinds that have `selector` and `targetRefs`. All objects of such a kind apply to a workload.
    pub(super) fn of_policy(rejected: &Rejected) -> Self {
        let outline = Outline::of(rejected.kind, &rejected.object["spec"]);
        let spec = json!({"targetRefs": outline.targets});

        // A RateLimitPolicy can have the targets of the other kinds, and routes too.
        let has_valid_targets = match rejected.kind {
            Kind::RateLimitPolicy => is_valid(rejected.kind, json!({"targetRefs": outline.targets, "maxBodyBytes": 1})),
            _ => is_valid(Kind::AuthorizationPolicy, spec.clone()),
        };
        if !outline.targets.is_empty() && has_valid_targets {
            let names = Vec::from_iter(outline.targets.iter().map(|it| format!("{} {}", it.kind, it.name)));
            return Self { spec, words: names.join(", ") };
        }

        let labels = valid_labels(outline.labels);
        Self { words: describe(&labels), spec: json!({"selector": {"matchLabels": labels}}) }
    }

    /// For PeerAuthentication and Sidecar, of which the most specific object applies. An unreadable selector becomes one
    /// for every sidecar, so the substitute stays as specific as the object, and within its namespace.
    pub(super) fn of_most_specific(rejected: &Rejected) -> Self {
        let (selector, field) = match rejected.kind {
            Kind::Sidecar => ("workloadSelector", "labels"),
            _ => ("selector", "matchLabels"),
        };
        let written = &rejected.object["spec"][selector];
        let mut labels = valid_labels(Outline::of(rejected.kind, &json!({selector: written})).labels);
        let words = describe(&labels);

        let is_empty = written.is_null() || *written == json!({}) || *written == json!({field: {}});
        if labels.is_empty() && !is_empty {
            labels.insert(IMPLIED_LABEL.0.to_owned(), IMPLIED_LABEL.1.to_owned());
        }
        Self { spec: json!({selector: {field: labels}}), words }
    }
}

/// Leaving a label out selects more workloads.
fn valid_labels(mut labels: Labels) -> Labels {
    labels.retain(|key, value| is_valid(Kind::PeerAuthentication, json!({"selector": {"matchLabels": {key: value}}})));
    labels
}

fn describe(labels: &Labels) -> String {
    let pairs = Vec::from_iter(labels.iter().map(|(key, value)| format!("{key}={value}")));
    if pairs.is_empty() {
        return "all workloads in its namespace (everywhere, if that is the root namespace)".to_owned();
    }
    format!("the workloads with {}", pairs.join(","))
}
