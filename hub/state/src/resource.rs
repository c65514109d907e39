//! Resources: the values of keys.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use mesh::model::{ClusterName, PodRange, Scope, ScopeRecord, ServiceName, TrustDomain};
use serde::{Deserialize, Serialize};

use crate::address::AddressRecord;
use crate::drain::{DrainOptions, DrainRecord};
use crate::instances::Instances;
use crate::key::{Key, Kind};
use crate::lease::LeaseRecord;

/// All resources, or those of one projection.
pub type Resources = BTreeMap<Key, Resource>;

/// A value and the revision that last changed it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Resource {
    /// The revision that last changed the resource.
    pub revision: u64,
    /// The content of the resource.
    pub value: Value,
}

/// The value of a resource. Cheap to clone: the large variant is shared.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Value {
    /// Signed by a cluster: a bundle, gateways or an export.
    Signed(Arc<SignedFact>),
    /// Written by a join.
    Cluster(ClusterRecord),
    /// Allocated by the hub.
    Address(AddressRecord),
    /// Kept by the hub.
    Lease(LeaseRecord),
    /// Requested by an operator or by the cluster itself.
    Drain(DrainRecord),
    /// An evacuation or a drill.
    DrainWithOptions(DrainRecord, DrainOptions),
    /// A member with a scope or instances.
    ClusterWithDetails(ClusterRecord, Arc<MemberDetails>),
    /// A member whose pods have global addresses.
    ClusterWithPodRange(ClusterRecord, Arc<MemberDetails>, PodRange),
}

/// What the hub knows of a member since feature level 4.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct MemberDetails {
    /// `None` if none was ever set.
    pub scope: Option<ScopeRecord>,
    /// The installations that have used its name.
    pub instances: Instances,
}

impl Value {
    /// Builds the value of a member with details, using the oldest variant that can hold it.
    pub(crate) fn member(record: ClusterRecord, details: MemberDetails, pod_range: Option<PodRange>) -> Self {
        match pod_range {
            Some(range) => Self::ClusterWithPodRange(record, Arc::new(details), range),
            None => Self::ClusterWithDetails(record, Arc::new(details)),
        }
    }

    /// The range of global pod addresses, if the value is a member that has one.
    pub fn pod_range(&self) -> Option<PodRange> {
        match self {
            Self::ClusterWithPodRange(_, _, range) => Some(*range),
            _ => None,
        }
    }

    /// The record, if the value is a member.
    pub fn cluster(&self) -> Option<&ClusterRecord> {
        match self {
            Self::Cluster(record) | Self::ClusterWithDetails(record, _) | Self::ClusterWithPodRange(record, ..) => {
                Some(record)
            }
            _ => None,
        }
    }

    /// The details, if the value is a member that has some.
    pub fn details(&self) -> Option<&MemberDetails> {
        match self {
            Self::ClusterWithDetails(_, details) | Self::ClusterWithPodRange(_, details, _) => Some(details),
            _ => None,
        }
    }

    /// The scope, if the value is a member that has one.
    pub fn scope(&self) -> Option<&Scope> {
        Some(&self.details()?.scope.as_ref()?.scope)
    }

    /// The drain, if the value is one.
    pub fn drain(&self) -> Option<(&DrainRecord, DrainOptions)> {
        match self {
            Self::Drain(record) => Some((record, DrainOptions::default())),
            Self::DrainWithOptions(record, options) => Some((record, *options)),
            _ => None,
        }
    }

    /// The signed fact, if the value is one.
    pub fn signed(&self) -> Option<&SignedFact> {
        match self {
            Self::Signed(fact) => Some(fact),
            _ => None,
        }
    }
}

/// A member cluster.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClusterRecord {
    /// The only trust domain that the cluster may issue identities for.
    pub trust_domain: TrustDomain,
    /// Unix milliseconds of the join.
    pub joined_at_ms: u64,
    /// SHA-256 of the root certificate that the cluster first joined with. It names the CA through rotations.
    pub key_fingerprint: [u8; 32],
}

/// A signed message as the cluster sent it, and its content.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SignedFact {
    /// The encoded `trust.v1.Signed`, stored and forwarded unchanged.
    #[serde(with = "crate::bytes")]
    pub bytes: Vec<u8>,
    /// What the shell decoded from it.
    pub content: FactContent,
}

/// What the hub needs to know of a signed message.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct FactContent {
    /// The cluster that the message is about.
    pub cluster: ClusterName,
    /// Grows with every version that the cluster signs.
    pub serial: u64,
    /// The part that differs by kind.
    pub statement: Statement,
}

/// The content, by kind.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Statement {
    /// The roots of a trust domain.
    Bundle {
        /// The trust domain that the roots are for.
        trust_domain: TrustDomain,
    },
    /// The gateways of the cluster.
    Gateways,
    /// A service that is offered to others.
    Export {
        /// The exported service.
        service: ServiceName,
        /// Who may see it; empty means every member.
        to_clusters: BTreeSet<ClusterName>,
    },
}

impl FactContent {
    /// The one key under which this message may be stored.
    pub fn key(&self) -> Key {
        match &self.statement {
            Statement::Bundle { .. } => Key::Bundle(self.cluster.clone()),
            Statement::Gateways => Key::Gateways(self.cluster.clone()),
            Statement::Export { service, .. } => Key::Export(self.cluster.clone(), service.clone()),
        }
    }

    /// Whether this is an export that `cluster` may see, its own included.
    pub fn exported_to(&self, cluster: &ClusterName) -> bool {
        match &self.statement {
            Statement::Export { to_clusters, .. } => {
                self.cluster == *cluster || to_clusters.is_empty() || to_clusters.contains(cluster)
            }
            Statement::Bundle { .. } | Statement::Gateways => false,
        }
    }
}

/// Whether a value of this shape may be stored under a key of this kind.
pub(crate) fn matches(key: &Key, value: &Value) -> bool {
    match value {
        Value::Signed(fact) => fact.content.key() == *key,
        Value::Cluster(_) | Value::ClusterWithDetails(..) | Value::ClusterWithPodRange(..) => {
            key.kind() == Kind::Cluster
        }
        Value::Address(_) => key.kind() == Kind::Address,
        Value::Lease(_) => key.kind() == Kind::Lease,
        Value::Drain(_) | Value::DrainWithOptions(..) => key.kind() == Kind::Drain,
    }
}
