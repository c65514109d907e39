//! Warnings that no condition can carry, as events. Pure.

use std::collections::{BTreeMap, BTreeSet};

use config::Finding;
use federation_crds::descriptor::StatusShape;
use federation_crds::{Kind, ManifestKey};
use mesh::CollectTree as _;
use mesh::model::SYSTEM_NAMESPACE;

use crate::facts::RefusedFact;

/// What is wrong with an object.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Warning {
    pub(crate) key: ManifestKey,
    /// The one-word reason.
    pub(crate) reason: &'static str,
    /// The human-readable explanation.
    pub(crate) note: String,
}

/// All warnings that hold now. What is rejected of other clusters has no object here, so it is told of the Service
/// `agent`.
pub(crate) fn warnings<'a>(
    findings: impl IntoIterator<Item = &'a Finding>,
    refused: &BTreeMap<ManifestKey, String>,
    facts: &[RefusedFact],
) -> BTreeSet<Warning> {
    let has_no_status = |key: &ManifestKey| key.kind.descriptor().status == StatusShape::None;
    let found = findings.into_iter().filter_map(|Finding { object, code, message, hint, .. }| {
        let key = config::key_of(object).filter(has_no_status)?;
        let note = if hint.is_empty() { message.clone() } else { format!("{message}; hint: {hint}") };
        Some(Warning { key, reason: code.0, note })
    });
    let invalid = refused.iter().filter(|(key, _)| has_no_status(key));
    let invalid = invalid.map(|(key, why)| Warning { key: key.clone(), reason: "Invalid", note: why.clone() });
    let agent = ManifestKey { kind: Kind::Service, namespace: SYSTEM_NAMESPACE.to_owned(), name: "agent".to_owned() };
    // Bundles come first, and one that is rejected explains all exports of its cluster.
    let mut clusters = BTreeSet::new();
    let first = facts.iter().filter(|fact| clusters.insert(fact.refusal.cluster.clone()));
    let first = first.map(|fact| Warning { key: agent.clone(), reason: "FactRefused", note: fact.refusal.to_string() });
    found.chain(invalid).chain(first).collect_tree()
}
