//! The clusters that may join by proving their service account (ADR 51).

use mesh::model::{ClusterName, Scope, TrustDomain};
use serde::{Deserialize, Serialize};

/// One cluster that may join without a secret. The proposing node has validated it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct JoinEntry {
    /// The name under which the cluster may join.
    pub cluster: ClusterName,
    /// The claim `iss` of the cluster's service account tokens.
    pub issuer: String,
    /// The issuer's public keys, as a JSON Web Key Set; `None` if the issuer publishes them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub keys: Option<String>,
    /// The CA certificates (PEM) of the issuer's HTTPS server; `None` for the system's.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub issuer_ca: Option<String>,
    /// The cluster's trust domain; `None` for `<cluster>.<mesh>`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub trust_domain: Option<TrustDomain>,
    /// The cluster's rights when it joins; `None` for all rights.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub scope: Option<Scope>,
}

impl JoinEntry {
    /// The actor of the joins that an entry admits.
    pub fn actor(cluster: &ClusterName) -> String {
        format!("joins:{cluster}")
    }

    /// Whether both entries accept the tokens of the same issuer, with keys from the same source.
    pub fn has_same_issuer(&self, other: &Self) -> bool {
        self.issuer == other.issuer && self.keys == other.keys && self.issuer_ca == other.issuer_ca
    }
}

/// The entries of a node's configuration file, which become the first list of the state.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct JoinImport {
    /// The node whose file has the entries.
    pub node: u64,
    /// The entries.
    pub entries: Vec<JoinEntry>,
}

/// Marks that the state has the list of join entries, even if the list is empty.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct JoinList {
    /// The revision at which an entry last changed.
    pub(crate) revision: u64,
}
