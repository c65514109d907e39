//! Which conditions objects should have, and which of them to write: a pure function.

use std::collections::{BTreeMap, BTreeSet};

use config::analyze::codes;
use config::resolve::lost::Losses;
use config::{Configuration, Finding, FindingSet, LocalCluster, LostObject};
use federation_crds::descriptor::StatusShape;
use federation_crds::{Kind, Manifest, ManifestKey};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Condition;
use k8s_openapi::jiff::Timestamp;
use mesh::CollectTree as _;
use mesh::model::{ServiceName, changed_keys, changed_shared_keys};

use super::conditions::{StatusEvent, dated, events};
use super::in_force::InForce;
use crate::exports::conditions::{ConditionState, GLOBAL_ADDRESSES, RESOLVED, conditions, invalid};
use crate::exports::signed_exports::SignedExports;
use crate::imports::AcceptedFacts;

/// Findings that a condition cites.
const MAX_FINDINGS: usize = 10;
/// Bytes of one finding, which may quote the object. The API limits a condition's message to 32 KiB.
const MAX_LINE: usize = 2048;

/// The findings about a configuration, which may be older than the one in effect.
#[derive(Debug, Default, PartialEq)]
pub(crate) struct Analysis {
    /// What `hubctl analyze` finds within this cluster.
    pub(crate) findings: FindingSet,
    /// The objects that were analyzed.
    pub(crate) manifests: Configuration,
}

impl Analysis {
    fn covers(&self, manifest: &Manifest) -> bool {
        let analyzed = self.manifests.get(&manifest.key()).map(Manifest::metadata);
        let metadata = manifest.metadata();
        analyzed.is_some_and(|it| it.uid == metadata.uid && it.generation == metadata.generation)
    }
}

/// What conditions are made of.
#[derive(Clone, Copy)]
pub(crate) struct Inputs<'a> {
    /// The newest configuration.
    pub(crate) in_force: &'a InForce,
    /// The newest analysis.
    pub(crate) analysis: &'a Analysis,
    /// Objects whose newest content is rejected, and why.
    pub(crate) refused: &'a BTreeMap<ManifestKey, String>,
    /// This cluster's services, with the exports that are not valid.
    pub(crate) local: &'a LocalCluster,
    /// This cluster's exports.
    pub(crate) signed_exports: &'a SignedExports,
    /// The accepted facts of other clusters.
    pub(crate) accepted: &'a AcceptedFacts,
    /// Whether the hub has given this cluster a range for global pod addresses.
    pub(crate) has_pod_range: bool,
}

/// The new status of one object.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct StatusChange {
    pub(crate) key: ManifestKey,
    /// The generation that it reflects.
    pub(crate) generation: Option<i64>,
    pub(crate) conditions: Vec<Condition>,
    /// What to tell people who look at the object's events.
    pub(crate) events: Vec<StatusEvent>,
}

/// The objects whose conditions may differ from those for the earlier inputs, including deleted ones.
pub(crate) fn outdated(inputs: &Inputs<'_>, before: Option<&Inputs<'_>>) -> BTreeSet<ManifestKey> {
    let manifests = &inputs.in_force.inventory.manifests;
    // A lost object can hold up any other.
    let Some(before) = before.filter(|it| [it, &inputs].iter().all(|it| it.in_force.inventory.lost.is_empty())) else {
        return manifests.iter().map(Manifest::key).chain(inputs.refused.keys().cloned()).collect_tree();
    };
    let objects = [
        manifests.changed_since(&before.in_force.inventory.manifests),
        inputs.analysis.manifests.changed_since(&before.analysis.manifests),
        changed_keys(before.refused, inputs.refused),
    ];
    let mut keys: BTreeSet<_> = objects.into_iter().flatten().cloned().collect_tree();
    let findings = inputs.in_force.findings.changed_since(&before.in_force.findings);
    let findings = findings.chain(inputs.analysis.findings.changed_since(&before.analysis.findings));
    keys.extend(findings.filter_map(|finding| config::key_of(&finding.object)));

    if inputs.has_pod_range != before.has_pod_range {
        keys.extend(manifests.of_kind(Kind::ServiceExport).map(Manifest::key));
    }
    let exports = [
        inputs.signed_exports.exports().changed_since(before.signed_exports.exports()),
        changed_keys(&before.signed_exports.refused.reasons, &inputs.signed_exports.refused.reasons),
        Vec::from_iter(inputs.accepted.changed_exports(before.accepted)),
        changed_keys(&before.local.invalid_exports, &inputs.local.invalid_exports),
        changed_shared_keys(&before.local.exported_hosts, &inputs.local.exported_hosts),
    ];
    keys.extend(exports.into_iter().flatten().map(|name| ManifestKey {
        kind: Kind::ServiceExport,
        namespace: name.namespace().to_string(),
        name: name.name().to_owned(),
    }));
    keys
}

/// For some objects, the changes to the conditions that are `known`.
pub(crate) fn plan(
    inputs: &Inputs<'_>,
    keys: BTreeSet<ManifestKey>,
    known: &BTreeMap<ManifestKey, Vec<Condition>>,
    now: Timestamp,
) -> Vec<StatusChange> {
    let losses = Losses::new(&inputs.in_force.inventory, inputs.local);

    let change = |key: ManifestKey| {
        // The rejected generation is unknown, and an earlier generation may be in effect.
        let manifest = match inputs.refused.contains_key(&key) {
            true => None,
            false => Some(inputs.in_force.inventory.manifests.get(&key).filter(|it| !config::is_substitute(it))?),
        };
        let generation = manifest.and_then(|manifest| manifest.metadata().generation);
        let previous = known.get(&key).map_or(&[][..], Vec::as_slice);
        let awaits_analysis = manifest.is_some_and(|manifest| !inputs.analysis.covers(manifest));

        let states = match (inputs.refused.get(&key), key.kind.descriptor().status) {
            (Some(why), StatusShape::Export) => vec![ConditionState::new("Valid", false, "Invalid", why)],
            (Some(why), _) => vec![ConditionState::new("Programmed", false, "Invalid", why)],
            (None, StatusShape::Export) => export_states(inputs, &key),
            (None, _) => {
                let revision = format!("since revision {}", inputs.in_force.revision);
                let object = config::reference_of(key.clone());
                let ignored =
                    inputs.in_force.findings.of(object.clone()).find(|finding| finding.code == codes::NOT_DISCOVERED);
                let edited = manifest.filter(|_| !is_programmed(previous, generation));
                let programmed = match (ignored, edited.and_then(|manifest| losses.holding_up(manifest))) {
                    (Some(finding), _) => ConditionState::new("Programmed", false, "NotDiscovered", &finding.message),
                    (None, Some(lost)) => held_state(lost),
                    (None, None) => ConditionState::new("Programmed", true, "Programmed", &revision),
                };
                let found =
                    (!awaits_analysis).then(|| findings_state(&Vec::from_iter(inputs.analysis.findings.of(object))));
                [programmed].into_iter().chain(found).collect()
            }
        };

        let mut conditions = dated(&states, previous, generation, now);
        keep_revision(&mut conditions, previous);
        // The earlier condition stays, and its `observedGeneration` shows which content it is about.
        conditions.extend(previous.iter().filter(|known| awaits_analysis && known.type_ == "Findings").cloned());

        let has = |conditions: &[Condition], kind: &str| conditions.iter().any(|it| it.type_ == kind);
        let has_lost_one = [RESOLVED, GLOBAL_ADDRESSES].iter().any(|it| has(previous, it) && !has(&conditions, it));
        let is_new = has_lost_one || conditions.iter().any(|it| !previous.contains(it));
        is_new.then(|| StatusChange { events: events(previous, &conditions), key, generation, conditions })
    };

    keys.into_iter().filter(|key| key.kind.descriptor().is_configuration()).filter_map(change).collect()
}

fn is_programmed(conditions: &[Condition], generation: Option<i64>) -> bool {
    conditions.iter().any(|it| it.type_ == "Programmed" && it.status == "True" && it.observed_generation == generation)
}

fn held_state(lost: &LostObject) -> ConditionState {
    let why = format!(
        "running proxies may not receive this object until the following error is fixed or the broken object is \
         deleted: {}",
        lost.error
    );
    ConditionState::new("Programmed", false, "Held", &why)
}

/// An object stays programmed, or exported, since the revision that brought its generation.
fn keep_revision(conditions: &mut [Condition], previous: &[Condition]) {
    for condition in
        conditions.iter_mut().filter(|condition| matches!(condition.type_.as_str(), "Programmed" | "Ready"))
    {
        let same = |known: &&Condition| {
            known.type_ == condition.type_
                && known.status == condition.status
                && known.reason == condition.reason
                && known.observed_generation == condition.observed_generation
        };
        if let Some(known) = previous.iter().find(same).filter(|known| known.status == "True") {
            condition.message.clone_from(&known.message);
        }
    }
}

fn export_states(inputs: &Inputs<'_>, key: &ManifestKey) -> Vec<ConditionState> {
    let name = format!("{}/{}", key.namespace, key.name).parse::<ServiceName>().ok();
    if let Some(why) = name.as_ref().and_then(|name| inputs.local.invalid_exports.get(name)) {
        return invalid(*why);
    }
    let refused = name.as_ref().and_then(|name| inputs.signed_exports.refused.reasons.get(name));
    match name.as_ref().and_then(|name| Some((name, inputs.signed_exports.exports().get(name)?))) {
        Some((name, export)) => {
            let mut states =
                conditions(inputs.signed_exports, name, export, inputs.accepted, inputs.local, inputs.has_pod_range);
            for ready in states.iter_mut().filter(|state| state.kind == "Ready" && state.holds) {
                ready.message = format!("since revision {}", inputs.in_force.revision);
            }
            states
        }
        None => {
            let (reason, why) =
                refused.map_or(("Pending", "the agent has not published it yet"), |why| ("Refused", why));
            vec![ConditionState::new("Valid", true, "Valid", ""), ConditionState::new("Ready", false, reason, why)]
        }
    }
}

fn findings_state(findings: &[&Finding]) -> ConditionState {
    if findings.is_empty() {
        return ConditionState::new("Findings", false, "NoFindings", "");
    }
    let codes: BTreeSet<&str> = findings.iter().map(|finding| finding.code.0).collect_tree();
    let line = |finding: &&Finding| {
        let path = if finding.path.is_empty() { String::new() } else { format!("{}: ", finding.path) };
        let hint = if finding.hint.is_empty() { String::new() } else { format!("; hint: {}", finding.hint) };
        let mut line = format!("{:?} [{}] {path}{}{hint}", finding.severity, finding.code, finding.message);
        line.truncate(line.floor_char_boundary(MAX_LINE));
        line
    };
    let mut lines: Vec<String> = findings.iter().take(MAX_FINDINGS).map(line).collect();
    if findings.len() > MAX_FINDINGS {
        lines.push(format!("and {} more", findings.len() - MAX_FINDINGS));
    }
    let codes: Vec<&str> = codes.into_iter().collect();
    ConditionState::new("Findings", true, &codes.join(","), &lines.join("\n"))
}
