//! The agent's standing at the hub.

use std::collections::{BTreeMap, BTreeSet};

use mesh::model::{ClusterName, Scope, ScopeRecord};
use serde::{Deserialize, Serialize};

/// The answer to `GetMembership`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Membership {
    /// The id of this instance of the cluster.
    pub instance: String,
    /// Whether it has the cluster's name.
    pub standing: Standing,
    /// The instance that has the name, with its description.
    pub holder: Option<String>,
    /// While this instance waits, a member that still reaches the holder's gateways.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub witness: Option<String>,
    /// Whether the holder's agents call the hub but store nothing. Always false since 0.6.0.
    pub is_holder_stalled: bool,
    /// Whether this agent has yet to show that it belongs to the instance whose ID it has. Always false since 0.6.0.
    pub is_contested: bool,
    /// The fenced or waiting instances that are running.
    pub copies: Vec<String>,
    /// The cluster's scope, if it has one.
    pub scope: Option<Scope>,
    /// The scopes that this agent enforces, and its own.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub scopes_in_effect: BTreeMap<ClusterName, ScopeRecord>,
    /// The hashes of the hub's roots, which tell two meshes with the same ID apart.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub hub_roots: BTreeSet<String>,
    /// Why the last call to the hub failed.
    pub hub_error: Option<String>,
}

/// What the hub has said about an instance.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Standing {
    /// It has the name.
    Serving,
    /// It gets the name if the holder has stopped.
    Waiting,
    /// Only a handover gives it the name.
    Fenced,
    /// The hub is below feature level 4.
    Untracked,
    /// Nothing yet.
    #[default]
    #[serde(other)]
    Unknown,
}

impl Membership {
    /// Why this instance publishes nothing, with a hint.
    pub fn problem(&self, cluster: &str) -> Option<String> {
        let id = &self.instance;
        let holder = self.holder.as_deref().unwrap_or("another instance");
        if let (Standing::Waiting, Some(witness)) = (self.standing, &self.witness) {
            return Some(format!(
                "instance {id} waits for the name {cluster}, because {witness} still reaches the gateways of {holder}; \
                 hint: stop one of the two instances, or run `hubctl cluster handover {cluster} --to {id}`"
            ));
        }
        match self.standing {
            Standing::Waiting => Some(format!(
                "instance {id} waits for the name {cluster}, which {holder} has; hint: if that has stopped, this takes a \
                 few seconds once the hub is reachable"
            )),
            Standing::Fenced => Some(format!(
                "instance {id} is fenced, because {holder} has the name {cluster}; hint: stop it, or run `hubctl cluster \
                 handover {cluster} --to {id}`"
            )),
            Standing::Serving | Standing::Untracked | Standing::Unknown => None,
        }
    }
}
