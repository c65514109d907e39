//! What an agent has read from its directory or from Kubernetes.

use std::collections::BTreeMap;

use mesh::model::ObjectRef;
use serde::{Deserialize, Serialize};

/// The objects of the cluster, and what is wrong with them.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Source {
    /// Each file. On Kubernetes, each watched kind and each rejected object.
    pub files: Vec<FileStatus>,
    /// Whether this agent writes on behalf of the cluster.
    pub leader: bool,
    /// Since when the API server cannot be watched, in Unix milliseconds.
    pub lost_since_ms: Option<u64>,
    /// The objects that are defined in several files.
    pub duplicates: Vec<String>,
    /// The objects that were in effect, or may have been, and cannot be read.
    pub lost: Vec<LostObject>,
    /// Why state files cannot be stored.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub unstored: Vec<String>,
    /// The objects that were left out, with the reason.
    pub problems: Vec<String>,
    /// The digest of each file that the newest snapshot was compiled from.
    pub in_force: BTreeMap<String, String>,
    /// On Kubernetes, `metadata.generation` of each object in the newest snapshot.
    pub generations: BTreeMap<String, i64>,
    /// Whether gateways read policies as Istio does by default. Only an agent of 0.6.0 can report `false`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub gateways_grant_as_istio: Option<bool>,
    /// The findings of analysis.
    pub findings: Vec<Finding>,
    /// The Services of the cluster.
    pub services: Vec<LocalService>,
    /// The names of the workloads.
    pub workloads: Vec<String>,
}

/// The state of one file.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct FileStatus {
    /// The name of the file.
    pub file: String,
    /// The number of objects in effect.
    pub objects: usize,
    /// Why the newest content is not in effect; the previous content is.
    pub error: Option<String>,
    /// Whether the error is about what users have written, and not about a watch or a gateway.
    #[serde(rename = "rejected", skip_serializing_if = "std::ops::Not::not")]
    pub is_rejected: bool,
}

/// An object that cannot be read.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct LostObject {
    /// Its kind, namespace and name, if they are known.
    pub object: Option<String>,
    /// Why it cannot be read.
    pub error: String,
}

/// A finding of analysis.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Finding {
    /// The object that it is about.
    pub object: ObjectRef,
    /// The field; empty for the whole object.
    #[serde(default)]
    pub path: String,
    /// Its code, such as `IST0101`.
    #[serde(default)]
    pub code: String,
    /// `info`, `warning` or `error`.
    #[serde(default)]
    pub severity: String,
    /// What is wrong.
    #[serde(default)]
    pub message: String,
    /// What to do.
    #[serde(default)]
    pub hint: String,
}

/// A Service of the cluster.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct LocalService {
    /// `<namespace>/<name>`.
    pub service: String,
    /// The number of endpoints.
    pub endpoints: usize,
    /// The number of ready endpoints.
    pub ready: usize,
    /// Whether it has a ServiceExport.
    pub exported: bool,
    /// `<port>/<protocol>` of each port. Agents up to 0.6.0 report none.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub ports: Vec<String>,
}
