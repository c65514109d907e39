//! The mesh file: who may join, the members, their scopes and their quotas (ADR 51).
//!
//! The state stores no copy of the file. [`MeshView`] derives it, [`crate::State::plan_mesh`] compares a [`WantedMesh`]
//! with that view, and a [`MeshUpdate`] makes the changes.

mod plan;
mod view;

use std::collections::BTreeSet;

use mesh::model::{ClusterName, Scope};
use serde::{Deserialize, Serialize};

use crate::join_entry::JoinEntry;
use crate::quota::QuotaOverrides;
use crate::refusal::Refusal;

pub use plan::{Difference, MeshPlan, Omitted, PlanError};
pub use view::{MemberView, MeshView};

/// What a file says. No name is twice in one list.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct WantedMesh {
    /// The list `joins`, in the order of the file.
    pub joins: Vec<WantedEntry>,
    /// The list `members`, in the order of the file.
    pub members: Vec<WantedMember>,
}

/// An element of `joins`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct WantedEntry {
    /// The entry. Its own scope is not read.
    pub entry: JoinEntry,
    /// The cluster's scope, before and after its join; `None` keeps it.
    pub scope: Option<WantedScope>,
}

/// An element of `members`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct WantedMember {
    /// A member, or a cluster in `joins` that has yet to join.
    pub cluster: ClusterName,
    /// Its scope; `None` keeps it.
    pub scope: Option<WantedScope>,
    /// Its limits that are not the defaults; `None` keeps them.
    pub quota: Option<QuotaOverrides>,
}

/// A scope as a file states it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct WantedScope {
    /// The rights.
    pub scope: Scope,
    /// The file omits `peers`, so the cluster keeps its list.
    pub keeps_peers: bool,
}

/// The changes that make the state match a file.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct MeshUpdate {
    /// The [`MeshView::version`] for which the changes were planned.
    pub version: String,
    /// The sites that the file names. The view of `version` has no other sites.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub sites: BTreeSet<ClusterName>,
    /// The changes, in order.
    pub changes: Vec<MeshChange>,
    /// Members are removed even if services disappear with them.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub force: bool,
}

impl MeshUpdate {
    /// The rejection of changes that were planned for another version of the state.
    pub fn outdated() -> Refusal {
        let why = "the mesh has changed since the diff\nhint: run `hubctl mesh diff` again, and review its output";
        Refusal::Invalid { why: why.to_owned() }
    }
}

/// One change of a [`MeshUpdate`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum MeshChange {
    /// Removes a member.
    Remove(ClusterName),
    /// Deletes a join entry. Its cluster stays a member.
    DeleteEntry(ClusterName),
    /// Adds or replaces a join entry.
    PutEntry(JoinEntry),
    /// Replaces the scope of a member.
    SetScope {
        /// The member.
        cluster: ClusterName,
        /// Its new rights.
        scope: Scope,
    },
    /// Replaces the limits of a cluster.
    SetQuota {
        /// A member, or a listed cluster that has yet to join.
        cluster: ClusterName,
        /// The limits that are not the defaults.
        quota: QuotaOverrides,
    },
}

impl MeshChange {
    /// The member that the change removes.
    pub(crate) fn removed(&self) -> Option<&ClusterName> {
        if let Self::Remove(cluster) = self { Some(cluster) } else { None }
    }
}

/// A scope as entries and views have it: `None` for all rights.
pub(crate) fn restriction(scope: &Scope) -> Option<Scope> {
    scope.restricts().then(|| scope.clone())
}
