//! What an agent knows about other clusters.

use std::collections::BTreeMap;
use std::net::IpAddr;

use serde::{Deserialize, Serialize};

use super::exports::{ExportedWeights, Gateway, Group};
use crate::ordered_map::OrderedMap;

/// The facts of other clusters. The agent keeps them while the hub is unavailable.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Imports {
    /// The revision of the hub that this reflects.
    pub hub_revision: u64,
    /// The clusters whose trust bundles were accepted.
    pub clusters: Vec<ImportedCluster>,
    /// The facts that were rejected.
    pub refused: Vec<RefusedFact>,
    /// The clusterset addresses, by `<namespace>/<name>`.
    pub addresses: OrderedMap<Vec<IpAddr>>,
    /// The clusters about which a restored hub is behind.
    pub awaited: BTreeMap<String, AwaitedCluster>,
    /// Whether an operator must accept each new cluster.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub manual_acceptance: Option<bool>,
}

impl Imports {
    /// The clusters whose CA is rejected until an operator runs `hubctl trust accept`.
    pub fn unaccepted(&self) -> impl Iterator<Item = &str> {
        let is_of_ca = |it: &&RefusedFact| it.kind == "bundle" && ["not-accepted", "signature"].contains(&&*it.reason);
        self.refused.iter().filter(is_of_ca).map(|it| it.cluster.as_str())
    }

    /// Whether the agent has ever accepted a CA for this cluster.
    pub fn knows(&self, cluster: &str) -> bool {
        self.clusters.iter().any(|it| it.cluster == cluster)
    }
}

/// The accepted facts of one cluster.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct ImportedCluster {
    /// The name of the cluster.
    pub cluster: String,
    /// Its trust domain.
    pub trust_domain: String,
    /// Its trust bundle.
    pub bundle: ImportedBundle,
    /// Its east-west gateways.
    pub gateways: Option<ImportedGateways>,
    /// Its exports, including withdrawn ones.
    pub exports: Vec<ImportedExport>,
    /// When its lease expired, in Unix milliseconds; null while it is live.
    pub stale_since_ms: Option<u64>,
    /// What is left of its share of requests, in percent; less than 100 during a drain.
    #[serde(default = "whole_share")]
    pub share_percent: u32,
}

fn whole_share() -> u32 {
    100
}

/// The trust bundle of another cluster.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct ImportedBundle {
    /// The serial number of the signature.
    pub serial: u64,
    /// False if it was withdrawn and is kept only for its serial number.
    pub present: bool,
    /// The hashes of its root certificates.
    pub roots: Vec<String>,
}

/// The east-west gateways of another cluster.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct ImportedGateways {
    /// The serial number of the signature.
    pub serial: u64,
    /// False if the list was withdrawn and is kept only for its serial number.
    pub present: bool,
    /// The gateways.
    pub gateways: Vec<Gateway>,
}

/// An export of another cluster.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct ImportedExport {
    /// `<namespace>/<name>`.
    pub service: String,
    /// The serial number of the signature.
    pub serial: u64,
    /// False if it was withdrawn and is kept only for its serial number.
    pub present: bool,
    /// `<port>/<protocol>` of each port.
    pub protocols: Vec<String>,
    /// The groups of endpoints.
    pub groups: Vec<Group>,
    /// How that cluster divides requests among the groups.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub weights: Vec<ExportedWeights>,
}

/// A fact that the agent rejected.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct RefusedFact {
    /// The kind of fact.
    pub kind: String,
    /// The cluster that it claims to be from.
    pub cluster: String,
    /// Its name at the hub.
    pub name: String,
    /// The reason, as in metrics.
    pub reason: String,
    /// The explanation.
    pub message: String,
    /// For a CA that waits for acceptance, the fingerprints under which it can be accepted.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub fingerprints: Vec<String>,
    /// Its revision at the hub.
    pub revision: u64,
}

/// What a cluster has yet to send to a restored hub.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct AwaitedCluster {
    /// What the hub says about the cluster: `unlisted`, `live` or `stale`.
    pub standing: String,
    /// Since when it has this standing, in Unix milliseconds.
    pub since_ms: u64,
    /// `missing` or `outdated`, by the name of the fact.
    pub facts: BTreeMap<String, String>,
}
