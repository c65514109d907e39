//! Records: replicated data that no watch shows. They exist from feature level 2 on.
//!
//! New data needs a variant at the end of both enums, with a [`crate::Tagged`] payload in `Record`.
//! `ApplyContext::put_record` sees to rows and rollback.

use mesh::model::{ClusterName, CredentialName, Scope, ScopeRecord, ServiceName, TrustDomain};
use serde::{Deserialize, Serialize};

use crate::credential::Credential;
use crate::decision::{Numbered, Recovery, Subject};
use crate::feature_level::{FeatureLevel, HistoryId};
use crate::instances::Checkpoint;
use crate::join_entry::{JoinEntry, JoinList};
use crate::key::Key;
use crate::quota::QuotaOverrides;
use crate::resource::{ClusterRecord, SignedFact};
use crate::retired::Retired;
use crate::sites::SiteLimits;
use crate::tagged::Tagged;

/// A change of the hub's own nodes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum NodeChange {
    /// The node votes.
    AddVoter,
    /// The node replicates without a vote.
    AddLearner,
    /// The node is removed, and its id is never used again.
    Remove,
}

/// The name of a record.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) enum RecordKey {
    Version,
    Node(u64),
    Quota(ClusterName),
    LastSweep,
    UnusedAddress(ServiceName),
    WithdrawnSerial(Key),
    FormerMember(ClusterName),
    FormerTrustDomain(TrustDomain),
    NameReuse(String),
    SharedCredentialRevoked,
    Credential(CredentialName),
    Ceiling(CredentialName),
    TokenScope(String),
    FormerScope(ClusterName),
    Checkpoints(ClusterName),
    Restrictions,
    Departures,
    SiteLimits(CredentialName),
    Site(CredentialName, ClusterName),
    OrphanedSite(ClusterName),
    Recovery,
    Numbered(Subject),
    JoinList,
    JoinEntry(ClusterName),
}

/// The names that a member had when it left.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Departure {
    pub(crate) cluster: ClusterName,
    pub(crate) trust_domain: TrustDomain,
}

/// One record.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Record {
    /// The feature level and the history of the state.
    Version { level: FeatureLevel, history_id: HistoryId },
    /// The last change of a node.
    Node { id: u64, change: NodeChange },
    /// The limits of a member that are not the defaults.
    Quota { cluster: ClusterName, overrides: QuotaOverrides },
    /// The number of the last sweep for unused addresses.
    LastSweep { sweep: u64 },
    /// Nobody has exported the service since this sweep.
    UnusedAddress { service: ServiceName, since_sweep: u64 },
    /// The last serial of a fact that was deleted.
    WithdrawnSerial { key: Key, serial: u64 },
    /// A cluster that left, as it was then.
    FormerMember { cluster: ClusterName, record: ClusterRecord, bundle: Option<SignedFact> },
    /// The trust domain of a cluster that left.
    FormerTrustDomain { trust_domain: TrustDomain },
    /// The token admits another CA under the name or trust domain of a cluster that left.
    NameReuse { token_id: String },
    /// The shared credential of operators is revoked.
    SharedCredentialRevoked,
    /// A named credential.
    Credential(Credential),
    /// The widest scope that the tokens of a credential may have.
    Ceiling { name: CredentialName, scope: Scope },
    /// The scope that a token gives.
    TokenScope { token_id: String, scope: Scope },
    /// The scope of a cluster that left, so that it cannot shed it by joining again.
    FormerScope { cluster: ClusterName, scope: ScopeRecord },
    /// The latest checkpoints of the instances that have held a member's name, by id and newest first.
    Checkpoints { cluster: ClusterName, checkpoints: Vec<(String, Checkpoint)>, retired: Retired<(u64, u64)> },
    /// How often a member with all rights has been restricted, and how often before the last restore.
    Restrictions { count: u64, inherited: u64 },
    /// The members that have left, the earliest first.
    Departures(Vec<Departure>),
    /// The limits of a credential that sites share.
    SiteLimits { name: CredentialName, limits: SiteLimits },
    /// A cluster name that a credential for sites has admitted.
    Site { credential: CredentialName, site: ClusterName },
    /// A member that was admitted by a credential for sites which the hub no longer has.
    OrphanedSite(Tagged<ClusterName>),
    /// The last restore.
    Recovery(Tagged<Recovery>),
    /// The decisions about a subject that has changed since the first restore.
    Numbered(Tagged<Box<Numbered>>),
    /// The state has the list of join entries.
    JoinList(Tagged<JoinList>),
    /// A cluster that may join without a secret.
    JoinEntry(Tagged<Box<JoinEntry>>),
}

impl Record {
    pub(crate) fn key(&self) -> RecordKey {
        match self {
            Self::Version { .. } => RecordKey::Version,
            Self::Node { id, .. } => RecordKey::Node(*id),
            Self::Quota { cluster, .. } => RecordKey::Quota(cluster.clone()),
            Self::LastSweep { .. } => RecordKey::LastSweep,
            Self::UnusedAddress { service, .. } => RecordKey::UnusedAddress(service.clone()),
            Self::WithdrawnSerial { key, .. } => RecordKey::WithdrawnSerial(key.clone()),
            Self::FormerMember { cluster, .. } => RecordKey::FormerMember(cluster.clone()),
            Self::FormerTrustDomain { trust_domain } => RecordKey::FormerTrustDomain(trust_domain.clone()),
            Self::NameReuse { token_id } => RecordKey::NameReuse(token_id.clone()),
            Self::SharedCredentialRevoked => RecordKey::SharedCredentialRevoked,
            Self::Credential(credential) => RecordKey::Credential(credential.issued.name.clone()),
            Self::Ceiling { name, .. } => RecordKey::Ceiling(name.clone()),
            Self::TokenScope { token_id, .. } => RecordKey::TokenScope(token_id.clone()),
            Self::FormerScope { cluster, .. } => RecordKey::FormerScope(cluster.clone()),
            Self::Checkpoints { cluster, .. } => RecordKey::Checkpoints(cluster.clone()),
            Self::Restrictions { .. } => RecordKey::Restrictions,
            Self::Departures(_) => RecordKey::Departures,
            Self::SiteLimits { name, .. } => RecordKey::SiteLimits(name.clone()),
            Self::Site { credential, site } => RecordKey::Site(credential.clone(), site.clone()),
            Self::OrphanedSite(Tagged(site)) => RecordKey::OrphanedSite(site.clone()),
            Self::Recovery(_) => RecordKey::Recovery,
            Self::Numbered(Tagged(numbered)) => RecordKey::Numbered(numbered.subject.clone()),
            Self::JoinList(_) => RecordKey::JoinList,
            Self::JoinEntry(Tagged(entry)) => RecordKey::JoinEntry(entry.cluster.clone()),
        }
    }
}
