//! What `hubctl` and an agent tell each other about the cluster's CA. It passes through the agent's data directory or
//! through Secrets, so only those can ask for a rotation who could read the CA's key anyway.

use std::fmt;

use mesh::model::{ACKNOWLEDGEMENT, ClusterName, SYSTEM_NAMESPACE, TrustDomain};
use serde::{Deserialize, Serialize};

/// The [`Request`]: its file in the data directory, and its key in [`REQUEST_SECRET`].
pub const REQUEST_FILE: &str = "trust-request.json";
/// Name of the Secret in `isthmus-system` that holds the rotation request.
pub const REQUEST_SECRET: &str = "agent-state-trust-request";
/// The [`Status`]: its file in the data directory, and its key in [`STATUS_SECRET`].
pub const STATUS_FILE: &str = "trust-status.json";
/// Name of the Secret in `isthmus-system` that holds the trust status.
pub const STATUS_SECRET: &str = "agent-state-trust-status";

/// An operator asks for a rotation, or changes the one that is under way.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Request {
    /// Fingerprint of the root to replace. Once that is gone the request means nothing, so nobody needs to remove it.
    pub replace: String,
    /// Whether the agent generates the new CA; else the operator provides it.
    pub generate: bool,
    /// How to go about it.
    pub options: Options,
}

/// Options of a CA rotation.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Options {
    /// How long the new root is known before it is used, and the old one after it was used last, at least.
    pub overlap_seconds: u64,
    /// Do not wait for those who do not answer.
    pub force: bool,
}

impl Default for Options {
    fn default() -> Self {
        Self { overlap_seconds: 300, force: false }
    }
}

/// The steps of a rotation, in their order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Phase {
    /// Everybody learns the new root.
    Announcing,
    /// The new CA issues certificates and signs facts.
    Reissuing,
    /// Connections with old certificates are replaced.
    Draining,
    /// The old root is withdrawn.
    Retiring,
}

/// Who has not done what a phase needs.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "kind", content = "name")]
pub enum Blocker {
    /// The hub lacks the bundle.
    Hub,
    /// The API server lacks the root with which it verifies the webhook.
    Webhook,
    /// The hub has this fact with the signature of the old CA.
    Fact(String),
    /// A cluster whose lease ran out.
    StaleCluster(ClusterName),
    /// A cluster that has not acknowledged the bundle.
    Cluster(ClusterName),
    /// An agent of this cluster that cannot speak for its proxies yet.
    Agent(String),
    /// A proxy of this cluster that lacks the bundle or has a certificate of the old CA.
    Proxy(String),
}

impl fmt::Display for Blocker {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Hub => write!(f, "the hub"),
            Self::Webhook => write!(f, "the caBundle of the webhook"),
            Self::Fact(name) => write!(f, "the hub to accept {name}"),
            Self::StaleCluster(name) => write!(f, "cluster {name} (its lease has expired)"),
            Self::Cluster(name) => write!(f, "cluster {name}"),
            Self::Agent(name) => write!(f, "the proxies of {name}"),
            Self::Proxy(name) => write!(f, "proxy {name}"),
        }
    }
}

/// A cluster's CA as its agent reported it last.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Status {
    /// The cluster whose CA is rotated.
    pub cluster: ClusterName,
    /// Its trust domain.
    pub trust_domain: TrustDomain,
    /// Fingerprint of the issuing root.
    pub fingerprint: String,
    /// Whether the operator provided it.
    pub provided: bool,
    /// When it ends, Unix seconds.
    pub expires_at: u64,
    /// Serial of the trust bundle.
    pub serial: u64,
    /// The rotation that is under way.
    pub rotation: Option<Progress>,
    /// Why the CA in `cacerts` is not used.
    pub problem: Option<String>,
    /// For each other cluster that rotates, who here keeps this one from acknowledging.
    pub unacknowledged: std::collections::BTreeMap<ClusterName, Vec<Blocker>>,
}

/// How far a rotation has come.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Progress {
    /// The current phase of the rotation.
    pub phase: Phase,
    /// Fingerprint of the old root.
    pub from: String,
    /// Fingerprint of the new root.
    pub to: String,
    /// The options in effect.
    pub options: Options,
    /// Who has not done this step.
    pub waiting_for: Vec<Blocker>,
    /// When the overlap ends, Unix seconds, if it has begun.
    pub overlap_ends_at: Option<u64>,
}

/// The name, in `isthmus-system`, of the export by which a cluster acknowledges the bundle of `cluster`. The hash keeps
/// it within the length of a label.
pub fn acknowledgement_name(cluster: &ClusterName) -> String {
    format!("{ACKNOWLEDGEMENT}{}", identity::hex(&identity::sha256(cluster.as_str().as_bytes())[..16]))
}

/// Whether the export `<namespace>/<name>` is an acknowledgement and no service.
pub fn is_acknowledgement(export: &str) -> bool {
    export
        .split_once('/')
        .is_some_and(|(namespace, name)| namespace == SYSTEM_NAMESPACE && name.starts_with(ACKNOWLEDGEMENT))
}
