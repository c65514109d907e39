//! Compares a mesh file with the state.

use std::collections::{BTreeMap, BTreeSet};

use mesh::CollectTree as _;
use mesh::model::{ClusterName, Scope};

use super::{MeshChange, MeshUpdate, MeshView, WantedEntry, WantedMember, WantedMesh, WantedScope, restriction};
use crate::join_entry::JoinEntry;
use crate::quota::QuotaOverrides;
use crate::state::State;
use crate::state::names::NameState;

/// What happens to the members and join entries that a file omits. Sites always stay.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Omitted {
    /// They stay.
    Kept,
    /// They are removed.
    Pruned,
}

/// How a file differs from the state, and what to do about it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MeshPlan {
    /// Empty if the file and the state are equal.
    pub differences: Vec<Difference>,
    /// What the file says without the effect that it suggests.
    pub warnings: Vec<String>,
    /// The command that applies the file.
    pub update: MeshUpdate,
}

/// One difference between a file and the state.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Difference {
    /// The file omits a member.
    OmittedMember(ClusterName),
    /// The file omits a join entry.
    OmittedEntry(ClusterName),
    /// The state lacks a join entry.
    NewEntry(JoinEntry),
    /// A join entry has another issuer or trust domain.
    Entry {
        /// The entry in the state.
        before: Box<JoinEntry>,
        /// The entry in the file.
        after: Box<JoinEntry>,
    },
    /// A member or a join entry has another scope.
    Scope {
        /// The cluster's name.
        cluster: ClusterName,
        /// Its rights in the state.
        before: Scope,
        /// Its rights in the file.
        after: Scope,
    },
    /// A cluster has other limits.
    Quota {
        /// The cluster's name.
        cluster: ClusterName,
        /// Its limits in the state.
        before: QuotaOverrides,
        /// Its limits in the file.
        after: QuotaOverrides,
    },
}

/// Why a file cannot be applied to this state.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{field}: {why}\nhint: {hint}")]
pub struct PlanError {
    field: String,
    why: String,
    hint: String,
}

impl PlanError {
    fn new(field: impl Into<String>, why: impl Into<String>, hint: impl Into<String>) -> Self {
        Self { field: field.into(), why: why.into(), hint: hint.into() }
    }
}

/// What both lists of a file say about one name.
#[derive(Default)]
struct Named<'a> {
    entry: Option<&'a JoinEntry>,
    scope: Option<&'a WantedScope>,
    quota: Option<QuotaOverrides>,
}

impl State {
    /// Works out what a file would change. Only a right that the file states is ever added to a scope.
    pub fn plan_mesh(&self, wanted: &WantedMesh, omitted: Omitted) -> Result<MeshPlan, PlanError> {
        let names = self.names_in(wanted)?;
        let sites: BTreeSet<ClusterName> =
            names.keys().filter(|it| self.is_site(it)).map(|it| (*it).clone()).collect_tree();
        let view = self.mesh_view(|site| sites.contains(site));

        let update = MeshUpdate { version: view.version(), sites, changes: Vec::new(), force: false };
        let plan = MeshPlan { differences: Vec::new(), warnings: Vec::new(), update };
        let mut planner = Planner { state: self, names: &names, plan };

        planner.find_omitted(&view, omitted);
        if names.is_empty() && !planner.plan.update.changes.is_empty() {
            let hint = "check that the file is complete; to remove the last member, run `hubctl cluster leave`";
            return Err(PlanError::new("members", "the file names no cluster, so all would be removed", hint));
        }

        for (cluster, named) in &names {
            let scope = planner.compare_scope(cluster, named.scope)?;
            if let Some(entry) = named.entry {
                planner.compare_entry(JoinEntry { scope, ..entry.clone() });
            }
            if let Some(quota) = named.quota {
                planner.compare_quota(cluster, quota);
            }
        }
        Ok(planner.plan)
    }

    /// Merges both lists of a file by name, and rejects what no change of the state could achieve.
    fn names_in<'a>(&self, wanted: &'a WantedMesh) -> Result<BTreeMap<&'a ClusterName, Named<'a>>, PlanError> {
        let mut names = BTreeMap::new();
        for WantedEntry { entry, scope } in &wanted.joins {
            names.insert(&entry.cluster, Named { entry: Some(entry), scope: scope.as_ref(), quota: None });
        }

        for (index, WantedMember { cluster, scope, quota }) in wanted.members.iter().enumerate() {
            let named: &mut Named<'_> = names.entry(cluster).or_default();
            self.check_member(index, cluster, named)?;

            if scope.is_some() && named.scope.is_some() {
                let why = format!("{cluster} also has a scope in `joins`");
                return Err(PlanError::new(format!("members[{index}].scope"), why, "keep the scope in `joins` only"));
            }
            named.scope = named.scope.or(scope.as_ref());
            named.quota = *quota;
        }

        for (index, WantedEntry { entry, .. }) in wanted.joins.iter().enumerate() {
            self.check_entry(index, entry, names.get(&entry.cluster).and_then(|named| named.scope))?;
        }
        Ok(names)
    }

    fn check_member(&self, index: usize, cluster: &ClusterName, named: &Named<'_>) -> Result<(), PlanError> {
        let (why, hint) = match self.name_state(cluster) {
            NameState::Member => return Ok(()),
            NameState::Free if named.entry.is_some() => return Ok(()),
            NameState::Free => (
                format!("{cluster} is not a member, and has no entry in `joins`"),
                "compare the name with `hubctl clusters`; to let the cluster join, add it to `joins`".to_owned(),
            ),
            NameState::Removed => (
                format!("{cluster} was removed from the mesh, and a file does not bring it back"),
                format!("delete it from the file, or first join it with `hubctl token create --cluster {cluster}`"),
            ),
        };

        Err(PlanError::new(format!("members[{index}].cluster"), why, hint))
    }

    fn check_entry(&self, index: usize, entry: &JoinEntry, scope: Option<&WantedScope>) -> Result<(), PlanError> {
        let cluster = &entry.cluster;
        let has_scope = self.join_entry(cluster).is_some() || self.name_state(cluster) == NameState::Member;
        if scope.is_some() || has_scope {
            return Ok(());
        }

        Err(PlanError::new(
            format!("joins[{index}].scope"),
            format!("the new entry of {cluster} has no scope"),
            "write `scope: unrestricted` for all rights, or list the rights, as in `scope: {mayImport: [shop]}`",
        ))
    }
}

/// A plan in the making.
struct Planner<'a> {
    state: &'a State,
    names: &'a BTreeMap<&'a ClusterName, Named<'a>>,
    plan: MeshPlan,
}

impl Planner<'_> {
    /// A member with an entry in the file is not omitted, because the file cannot know whether it has joined yet.
    fn find_omitted(&mut self, view: &MeshView, omitted: Omitted) {
        let Self { state, names, plan } = self;
        let mut add = |difference, change| {
            plan.differences.push(difference);
            plan.update.changes.extend((omitted == Omitted::Pruned).then_some(change));
        };

        for cluster in view.members.iter().map(|member| &member.cluster) {
            if !names.contains_key(cluster) && state.cluster(cluster).is_some() && !state.is_site(cluster) {
                add(Difference::OmittedMember(cluster.clone()), MeshChange::Remove(cluster.clone()));
            }
        }
        for cluster in view.joins.iter().map(|entry| &entry.cluster) {
            if names.get(cluster).is_none_or(|named| named.entry.is_none()) {
                add(Difference::OmittedEntry(cluster.clone()), MeshChange::DeleteEntry(cluster.clone()));
            }
        }
    }

    /// Returns the scope that the name has afterwards; `None` for all rights.
    fn compare_scope(
        &mut self,
        cluster: &ClusterName,
        wanted: Option<&WantedScope>,
    ) -> Result<Option<Scope>, PlanError> {
        let current = self.state.scope_in_file(cluster);
        let Some(WantedScope { scope, keeps_peers }) = wanted else { return Ok(current) };

        let before = current.clone().unwrap_or_else(Scope::unrestricted);
        let peers = if *keeps_peers { &before.peers } else { &scope.peers };
        let after = Scope { peers: peers.clone(), ..scope.clone() };
        if before.excess_over(&after).is_none() && after.excess_over(&before).is_none() {
            return Ok(current);
        }

        // The change would be newer than a narrower list that a member has yet to bring back.
        if *keeps_peers && self.state.awaits_confirmation() {
            let why = format!("the hub was restored, so its list of the peers of {cluster} may be outdated");
            return Err(PlanError::new("scope.peers", why, "state the peers, or wait for `hubctl hub decisions`"));
        }

        self.warn_of_unknown_peers(cluster, &after);
        let is_member = self.state.name_state(cluster) == NameState::Member;
        if is_member {
            self.plan.update.changes.push(MeshChange::SetScope { cluster: cluster.clone(), scope: after.clone() });
        }

        let restriction = restriction(&after);
        if is_member || self.state.join_entry(cluster).is_some() {
            self.plan.differences.push(Difference::Scope { cluster: cluster.clone(), before, after });
        }
        Ok(restriction)
    }

    fn warn_of_unknown_peers(&mut self, cluster: &ClusterName, scope: &Scope) {
        let is_known = |peer: &str| {
            ClusterName::new(peer).is_ok_and(|it| self.names.contains_key(&it) || self.state.cluster(&it).is_some())
        };
        let unknown = Vec::from_iter(scope.peers.entries().filter(|peer| *peer != "*" && !is_known(peer)));

        if !unknown.is_empty() {
            let unknown = unknown.join(", ");
            self.plan.warnings.push(format!("the scope of {cluster} has peers that are not members: {unknown}"));
        }
    }

    fn compare_entry(&mut self, after: JoinEntry) {
        let cluster = &after.cluster;
        let name_state = self.state.name_state(cluster);
        if name_state == NameState::Removed {
            self.plan.warnings.push(format!("{cluster} was removed from the mesh, so its entry admits nobody"));
        }

        match self.state.join_entry(cluster) {
            None => self.plan.differences.push(Difference::NewEntry(after.clone())),
            Some(before) if !before.has_same_issuer(&after) || before.trust_domain != after.trust_domain => {
                let before = Box::new(before.clone());
                let after = Box::new(after.clone());
                self.plan.differences.push(Difference::Entry { before, after });
            }
            // A change of a member's scope reaches its entry by itself.
            Some(before) if name_state == NameState::Member || before.scope == after.scope => return,
            Some(_) => {}
        }
        self.plan.update.changes.push(MeshChange::PutEntry(after));
    }

    fn compare_quota(&mut self, cluster: &ClusterName, after: QuotaOverrides) {
        let before = self.state.quota_overrides(cluster);

        if before != after {
            self.plan.differences.push(Difference::Quota { cluster: cluster.clone(), before, after });
            self.plan.update.changes.push(MeshChange::SetQuota { cluster: cluster.clone(), quota: after });
        }
    }
}
