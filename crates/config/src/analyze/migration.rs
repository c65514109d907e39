//! Which namespaces of a cluster that runs Istio can move to Isthmus.
//!
//! The objects are analyzed once for each revision of Istio, with its MeshConfig. A finding with the severity error blocks
//! the namespaces that it reaches. While anything is unread, no namespace can move.

mod findings;
mod objects;
mod reach;
mod report;
mod revisions;
#[cfg(test)]
mod tests;
mod workloads;

use std::collections::{BTreeMap, BTreeSet};

use mesh::CollectTree as _;
use mesh::model::MeshInfo;
use serde_json::Value;

use crate::finding::{Finding, Severity, codes};
use objects::Objects;
use reach::Reach;
use revisions::Revision;
use workloads::Membership;

pub use objects::is_mesh_group;
pub use report::{NamespaceReport, Report, Unlisted, Verdict};
pub use workloads::{REVISION_LABEL, reduced};

/// What was read from a cluster.
#[derive(Debug, Clone, Default)]
pub struct Snapshot {
    /// The objects of every [mesh group](is_mesh_group), the Namespaces, Services, Pods and Ingresses, and the ConfigMaps
    /// that may have a MeshConfig. Each has `apiVersion` and `kind`.
    pub objects: Vec<Value>,
    /// What the cluster may have, but did not list.
    pub unlisted: Vec<Unlisted>,
}

/// The verdict for each namespace that `is_wanted` selects.
pub fn assess(snapshot: &Snapshot, mesh: &MeshInfo, is_wanted: impl Fn(&str) -> bool) -> Report {
    let objects = Objects::read(&snapshot.objects);
    let mut members = workloads::memberships(&snapshot.objects);
    members.retain(|name, _| is_wanted(name));
    let revisions = revisions::all(&snapshot.objects);
    let mut unlisted = snapshot.unlisted.clone();
    unlisted.extend(revisions::missing(&revisions, members.values()));

    let mut affected: BTreeMap<Finding, BTreeSet<&str>> = BTreeMap::new();
    for revision in &revisions {
        let users = members.iter().filter(|(_, member)| member.is_in_mesh && revision.may_serve(member, &revisions));
        let users: BTreeSet<&str> = users.map(|(name, _)| name.as_str()).collect_tree();
        if users.is_empty() {
            continue;
        }
        let reach = Reach::new(&objects, &revision.config);
        let mut found = findings::of_revision(&objects, revision, mesh);
        // The object that seems to be missing may be among those that were not listed.
        found.retain(|finding| unlisted.is_empty() || finding.code != codes::REFERENCED_RESOURCE_NOT_FOUND);
        for finding in found {
            let reached = reach.among(&users, &finding);
            affected.entry(finding).or_default().extend(reached);
        }
    }
    affected.retain(|_, namespaces| !namespaces.is_empty());

    let report = |(name, member): (&String, &Membership)| {
        let own = affected.iter().filter(|(_, namespaces)| namespaces.contains(name.as_str()));
        of_namespace(name, member, own.map(|(finding, _)| finding), &revisions, unlisted.is_empty())
    };
    let namespaces = members.iter().map(report).collect();
    Report { namespaces, findings: affected.into_keys().collect(), unlisted }
}

fn of_namespace<'a>(
    name: &str,
    member: &Membership,
    findings: impl Iterator<Item = &'a Finding>,
    revisions: &[Revision],
    is_complete: bool,
) -> NamespaceReport {
    let (blockers, warnings): (Vec<_>, Vec<_>) = findings.partition(|finding| finding.severity == Severity::Error);
    let verdict = if !blockers.is_empty() {
        Verdict::Blocked
    } else if !is_complete {
        Verdict::Unknown
    } else if member.is_in_mesh {
        Verdict::CanMove
    } else {
        Verdict::NotInMesh
    };
    let used = revisions.iter().filter(|revision| member.is_in_mesh && revision.may_serve(member, revisions));
    NamespaceReport {
        name: name.to_owned(),
        verdict,
        proxies: member.proxies,
        revisions: used.filter_map(|revision| revision.name.clone()).collect_tree(),
        blocked_by: blockers.iter().map(|finding| finding.object.to_string()).collect_tree(),
        warnings: warnings.len(),
    }
}
