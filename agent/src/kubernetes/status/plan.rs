//! Which conditions objects should have, and which of them to write: a pure function.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use api::trust::Export;
use config::analyze::{codes, of_candidate};
use config::resolve::lost::Losses;
use config::{Finding, ImportedService, LocalCluster, LostObject, SharedInventory};
use federation_crds::descriptor::StatusShape;
use federation_crds::{Manifest, ManifestKey};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Condition;
use k8s_openapi::jiff::Timestamp;
use mesh::CollectTree as _;
use mesh::model::{MeshInfo, ServiceName};

use super::conditions::{StatusEvent, dated, events};
use crate::exports::conditions::{ConditionState, conditions, invalid};
use crate::exports::signed_exports::SignedExports;
use crate::imports::AcceptedFacts;

/// Findings that a condition cites.
const MAX_FINDINGS: usize = 10;
/// Bytes of one finding, which may quote the object. The API limits a condition's message to 32 KiB.
const MAX_LINE: usize = 2048;

/// The configuration that proxies get.
#[derive(Debug, Clone, Default)]
pub(crate) struct InForce {
    /// The revision of the snapshot that was compiled from it.
    pub(crate) revision: u64,
    /// The Kubernetes objects that are in effect.
    pub(crate) inventory: Arc<SharedInventory>,
    /// What compilation found. [`Analysis`] has more.
    pub(crate) findings: Arc<Vec<Finding>>,
    /// The services and workloads among them.
    pub(crate) local: Arc<LocalCluster>,
    /// What other clusters export.
    pub(crate) imported: Arc<BTreeMap<ServiceName, ImportedService>>,
    /// `None` before anything is compiled.
    pub(crate) mesh: Option<MeshInfo>,
    /// What became of the objects of the Gateway API.
    pub(crate) gateway_api: Arc<config::gateway_api::Status>,
}

impl InForce {
    /// The options of proxies, with the defaults that MeshConfig has for them.
    pub(crate) fn proxy_options(&self, installed: &injection::Options) -> injection::Options {
        let config = config::mesh_config::MeshConfig::read(&self.inventory.manifests, &mut Vec::new());
        injection::Options { merge_metrics: config.merge_metrics, drain: config.drain, ..installed.clone() }
    }

    /// What analysis would say about an object if it were applied now.
    pub(crate) fn findings_of(&self, candidate: &Manifest) -> Vec<Finding> {
        let analyze = |mesh| of_candidate(candidate, (&self.inventory, &self.local), mesh, &self.imported);
        self.mesh.as_ref().map(analyze).unwrap_or_default()
    }
}

/// The findings about a configuration, which may be older than the one in effect.
#[derive(Debug, Default, PartialEq)]
pub(crate) struct Analysis {
    /// What `hubctl analyze` finds within this cluster.
    pub(crate) findings: Vec<Finding>,
    /// The UID and generation of each object that was analyzed.
    versions: BTreeMap<ManifestKey, (Option<String>, Option<i64>)>,
}

impl Analysis {
    pub(crate) fn new(inventory: &SharedInventory, findings: Vec<Finding>) -> Self {
        let objects = inventory.manifests.iter().filter(|manifest| manifest.kind().descriptor().is_configuration());
        let version = |it: &Manifest| (it.key(), (it.metadata().uid.clone(), it.metadata().generation));
        Self { findings, versions: objects.map(version).collect_tree() }
    }

    fn covers(&self, manifest: &Manifest) -> bool {
        let (analyzed, metadata) = (self.versions.get(&manifest.key()), manifest.metadata());
        analyzed.is_some_and(|(uid, generation)| *uid == metadata.uid && *generation == metadata.generation)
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

/// The changes to the conditions that are `known`.
pub(crate) fn plan(
    inputs: &Inputs<'_>,
    known: &BTreeMap<ManifestKey, Vec<Condition>>,
    now: Timestamp,
) -> Vec<StatusChange> {
    let exports = inputs.signed_exports.exports();
    let (findings, analyzed) = (findings(&inputs.in_force.findings), findings(&inputs.analysis.findings));
    let in_force =
        inputs.in_force.inventory.manifests.iter().filter(|manifest| manifest.kind().descriptor().is_configuration());
    let in_force = in_force.map(|manifest| (manifest.key(), Some(manifest)));
    // The rejected generation is unknown, and an earlier generation may be in effect.
    let refused = inputs.refused.keys().map(|key| (key.clone(), None));
    let objects: BTreeMap<ManifestKey, Option<&Manifest>> = in_force.chain(refused).collect_tree();
    let losses = Losses::new(&inputs.in_force.inventory, inputs.local);
    let change = |(key, manifest): (ManifestKey, Option<&Manifest>)| {
        let generation = manifest.and_then(|manifest| manifest.metadata().generation);
        let previous = known.get(&key).map_or(&[][..], Vec::as_slice);
        let awaits_analysis = manifest.is_some_and(|manifest| !inputs.analysis.covers(manifest));
        let states = match (inputs.refused.get(&key), key.kind.descriptor().status) {
            (Some(why), StatusShape::Export) => vec![ConditionState::new("Valid", false, "Invalid", why)],
            (Some(why), _) => vec![ConditionState::new("Programmed", false, "Invalid", why)],
            (None, StatusShape::Export) => export_states(inputs, &exports, &key),
            (None, _) => {
                let revision = format!("since revision {}", inputs.in_force.revision);
                let findings = findings.get(&key).map_or(&[][..], Vec::as_slice);
                let ignored = findings.iter().find(|finding| finding.code == codes::NOT_DISCOVERED);
                let edited = manifest.filter(|_| !is_programmed(previous, generation));
                let programmed = match (ignored, edited.and_then(|manifest| losses.holding_up(manifest))) {
                    (Some(finding), _) => ConditionState::new("Programmed", false, "NotDiscovered", &finding.message),
                    (None, Some(lost)) => held_state(lost),
                    (None, None) => ConditionState::new("Programmed", true, "Programmed", &revision),
                };
                let found = (!awaits_analysis).then(|| findings_state(analyzed.get(&key).map_or(&[], Vec::as_slice)));
                [programmed].into_iter().chain(found).collect()
            }
        };
        let mut conditions = dated(&states, previous, generation, now);
        keep_revision(&mut conditions, previous);
        // The earlier condition stays, and its `observedGeneration` shows which content it is about.
        conditions.extend(previous.iter().filter(|known| awaits_analysis && known.type_ == "Findings").cloned());
        let is_new = conditions.iter().any(|condition| !previous.contains(condition));
        is_new.then(|| StatusChange { events: events(previous, &conditions), key, generation, conditions })
    };
    objects.into_iter().filter(|(key, _)| key.kind.descriptor().is_configuration()).filter_map(change).collect()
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

fn export_states(
    inputs: &Inputs<'_>,
    exports: &BTreeMap<ServiceName, Export>,
    key: &ManifestKey,
) -> Vec<ConditionState> {
    let name = format!("{}/{}", key.namespace, key.name).parse::<ServiceName>().ok();
    if let Some(why) = name.as_ref().and_then(|name| inputs.local.invalid_exports.get(name)) {
        return invalid(*why);
    }
    let refused = name.as_ref().and_then(|name| inputs.signed_exports.refused.reasons.get(name));
    match name.and_then(|name| exports.get_key_value(&name)) {
        Some((name, export)) => {
            let mut states = conditions(inputs.signed_exports, name, export, inputs.accepted);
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

/// The findings by object.
fn findings(all: &[Finding]) -> BTreeMap<ManifestKey, Vec<&Finding>> {
    let mut by_object: BTreeMap<ManifestKey, Vec<&Finding>> = BTreeMap::new();
    for finding in all {
        let Some(key) = config::key_of(&finding.object) else { continue };
        by_object.entry(key).or_default().push(finding);
    }
    by_object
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
