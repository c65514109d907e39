//! Revocations and SPIFFE federation.

use std::net::SocketAddr;

use serde::de::IgnoredAny;
use serde::{Deserialize, Serialize};

use crate::lenient::present;
use crate::raw::Raw;

/// The revocations in effect.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Revocations {
    /// The revision of the snapshot; null before the first one.
    pub revision: Option<u64>,
    /// `None` before the first snapshot.
    #[serde(flatten)]
    pub served: Option<ServedRevocations>,
}

/// What the agent has read, and what proxies receive.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct ServedRevocations {
    /// The clusters and identities on this cluster's own list.
    pub subjects: Vec<String>,
    /// The identities that proxies reject, including those that other clusters announce.
    #[serde(default)]
    pub refused_ids: Vec<String>,
    /// The trust domains that proxies reject.
    #[serde(default)]
    pub refused_trust_domains: Vec<String>,
    /// The clusters whose trust bundles proxies receive.
    #[serde(default)]
    pub trusted_clusters: Vec<String>,
}

/// Both directions of SPIFFE federation.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Federation {
    /// The cluster's own bundle; null if a root has a key type that SPIFFE does not support.
    pub bundle: Option<Raw<SpiffeBundle>>,
    /// The cluster's bundle endpoint; null if none is configured.
    pub endpoint: Option<Raw<BundleEndpoint>>,
    /// The federated trust domains.
    pub trust_domains: Vec<Raw<FederatedDomain>>,
}

/// The fields of a SPIFFE bundle that clients read.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default)]
pub struct SpiffeBundle {
    /// One entry for each root.
    pub keys: Vec<IgnoredAny>,
    /// The version of the bundle.
    pub spiffe_sequence: Option<u64>,
}

/// A bundle endpoint has either an address and a profile, or an error.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct BundleEndpoint {
    /// Where it listens.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub address: Option<SocketAddr>,
    /// `https_web` or `https_spiffe`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub profile: Option<String>,
    /// Why it is closed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub error: Option<String>,
}

/// A federated trust domain. One whose configuration was rejected has no `url`, `sequence` or `fetched_at_ms`.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct FederatedDomain {
    /// Its name.
    pub trust_domain: String,
    /// Its bundle endpoint; null if the bundle is static.
    #[serde(skip_serializing_if = "Option::is_none", deserialize_with = "present")]
    pub url: Option<Option<String>>,
    /// The hashes of its root certificates.
    pub roots: Vec<String>,
    /// The version of its bundle.
    #[serde(skip_serializing_if = "Option::is_none", deserialize_with = "present")]
    pub sequence: Option<Option<u64>>,
    /// When the bundle was last fetched, in Unix milliseconds.
    #[serde(skip_serializing_if = "Option::is_none", deserialize_with = "present")]
    pub fetched_at_ms: Option<Option<u64>>,
    /// Why its bundle is not up to date.
    pub error: Option<String>,
}
