//! The backup of a member cluster: what its agent cannot get back from the hub, and how it was installed.
//!
//! The membership and the state of the instance are left out. A restored cluster joins with a new token, and counts as
//! a new instance (ADR 42).

mod file;
mod restore;
mod take;
#[cfg(test)]
pub(crate) mod tests;

use std::collections::BTreeMap;
use std::fmt;

use anyhow::{Context as _, Result};
use identity::ClusterCa;
use k8s_openapi::ByteString;
use mesh::model::{ClusterName, MeshId, Namespace};
use serde::{Deserialize, Serialize};

use super::agent_secrets::{ACCEPTED, CA};
use super::manifests::Member;

/// The agent's Secrets that can be saved by name. docs/install/kubernetes.md lists them for other backup tools.
const NAMED_SECRETS: [&str; 7] = [
    CA,
    identity::ProvidedCa::NAME,
    ACCEPTED,
    identity::revocation_list::SECRET,
    "agent-state-scope",
    "agent-state-defaults",
    "agent-state-federation",
];
/// The Secret with the roots and scopes of other members, including members that were accepted without a fingerprint.
/// It can be split into additional Secrets with random suffixes, without which the agent does not start.
const IMPORTS: &str = "agent-state-imports";

/// The content of a backup file. It has **private keys**.
#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Backup {
    /// The version of `hubctl` that created the backup.
    version: String,
    /// The time at which the backup was created, in RFC 3339 format.
    pub(crate) created_at: String,
    pub(crate) cluster: ClusterName,
    pub(crate) mesh_id: MeshId,
    /// The fingerprints of the hub's roots.
    pub(crate) hub_roots: Vec<String>,
    /// The UID of the namespace `kube-system`, which tells a reinstallation from a new cluster.
    pub(crate) cluster_uid: String,
    /// The text of [`Member::RECORD`]. A cluster that Helm manages has none.
    record: Option<String>,
    /// The namespaces of `join-cluster --secrets-in`.
    pub(crate) secrets_in: Vec<Namespace>,
    /// The Secrets of the agent's namespace, by name.
    secrets: BTreeMap<String, SavedSecret>,
}

/// A Secret without the metadata that is specific to one API server.
#[derive(PartialEq, Serialize, Deserialize)]
struct SavedSecret {
    #[serde(rename = "type")]
    kind: Option<String>,
    labels: BTreeMap<String, String>,
    data: BTreeMap<String, ByteString>,
}

/// Prints only the names of the Secret's keys, never its data.
impl fmt::Debug for SavedSecret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("SavedSecret").field("keys", &self.data.keys()).finish_non_exhaustive()
    }
}

impl Backup {
    /// The cluster's CA.
    pub(crate) fn ca(&self) -> Result<ClusterCa> {
        ca_of(&self.secrets.get(CA).context("the Secret ca is missing")?.data)
    }

    /// How the cluster was installed; `None` if Helm managed it.
    pub(crate) fn member(&self) -> Result<Option<Member>> {
        self.record.as_deref().map(serde_json::from_str).transpose().context("the settings cannot be read")
    }

    /// The names of the saved Secrets.
    pub(crate) fn secret_names(&self) -> Vec<&str> {
        self.secrets.keys().map(String::as_str).collect()
    }
}

fn ca_of(data: &BTreeMap<String, ByteString>) -> Result<ClusterCa> {
    let text = |key: &str| {
        data.get(key).map(|it| String::from_utf8_lossy(&it.0)).with_context(|| format!("the Secret ca has no {key}"))
    };
    Ok(ClusterCa::from_pem(&text("ca.crt")?, &text("ca.key")?)?)
}

/// Returns true if the Secret with this name holds state that the agent cannot get back, or a piece of that state.
fn is_irreplaceable(name: &str) -> bool {
    let is_suffix = |suffix: &str| suffix.len() == 16 && suffix.bytes().all(|byte| byte.is_ascii_hexdigit());
    let whole = name.rsplit_once('-').filter(|(_, suffix)| is_suffix(suffix)).map_or(name, |(whole, _)| whole);
    whole == IMPORTS || NAMED_SECRETS.contains(&whole)
}
