//! Applies the changes that follow from a mesh file, as one command (ADR 51).

use std::collections::{BTreeMap, BTreeSet};

use mesh::CollectTree as _;
use mesh::model::{ClusterName, Scope, ServiceName};

use super::apply_context::{ApplyContext, CommandEffect};
use super::{join_entries, membership, quotas, scopes};
use crate::authorize::Role;
use crate::command::{Leave, LeaveStep};
use crate::key::{Key, Kind};
use crate::mesh_file::{MeshChange, MeshUpdate, restriction};
use crate::refusal::Refusal;
use crate::state::State;

/// The most changes that the audit entry of one update describes.
const AUDITED_MAX: usize = 32;

pub(super) fn apply(
    context: &mut ApplyContext<'_>,
    update: &MeshUpdate,
    now_ms: u64,
) -> Result<CommandEffect, Refusal> {
    let state = context.state();
    // A node proposes the command again if the leader is lost meanwhile.
    if update.changes.iter().all(|change| is_in_effect(state, change)) {
        return Ok(CommandEffect::Replayed(context.revision() - 1));
    }
    if state.mesh_view(|site| update.sites.contains(site)).version() != update.version {
        return Err(MeshUpdate::outdated());
    }
    check_removals(state, update)?;

    if state.join_list_revision().is_none() {
        join_entries::mark_changed(context);
    }

    let mut described = Vec::new();
    for change in &update.changes {
        if let CommandEffect::Changed(text) = apply_change(context, change, now_ms)? {
            described.push(text);
        }
    }

    Ok(CommandEffect::Changed(summarize(described)))
}

fn is_in_effect(state: &State, change: &MeshChange) -> bool {
    match change {
        MeshChange::Remove(cluster) => state.cluster(cluster).is_none(),
        MeshChange::DeleteEntry(cluster) => state.join_entry(cluster).is_none(),
        MeshChange::PutEntry(entry) => state.join_entry(&entry.cluster) == Some(entry),
        MeshChange::SetScope { cluster, scope } => state.scope_of_name(cluster).is_some_and(|it| it.scope == *scope),
        MeshChange::SetQuota { cluster, quota } => state.quota_overrides(cluster) == *quota,
    }
}

fn check_removals(state: &State, update: &MeshUpdate) -> Result<(), Refusal> {
    let removed: BTreeSet<&ClusterName> = update.changes.iter().filter_map(MeshChange::removed).collect_tree();

    if let Some(site) = removed.iter().find(|cluster| state.is_site(cluster)) {
        let why = format!("a site credential has admitted {site}\nhint: remove it with `hubctl cluster leave {site}`");
        return Err(Refusal::Invalid { why });
    }
    if update.force || removed.is_empty() {
        return Ok(());
    }

    match services_lost_with(state, &removed).pop_first() {
        Some((cluster, services)) => Err(membership::last_exporter(cluster, services.into_iter())),
        None => Ok(()),
    }
}

/// The services that only the `removed` members export, by exporter.
fn services_lost_with<'a>(
    state: &'a State,
    removed: &BTreeSet<&ClusterName>,
) -> BTreeMap<&'a ClusterName, Vec<&'a ServiceName>> {
    let exports = || {
        state.of_kind(Kind::Export).filter_map(|(key, _)| match key {
            Key::Export(cluster, service) if !service.is_marker() => Some((cluster, service)),
            _ => None,
        })
    };
    let remaining: BTreeSet<&ServiceName> =
        exports().filter(|(cluster, _)| !removed.contains(cluster)).map(|(_, service)| service).collect_tree();

    let mut lost: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for (cluster, service) in exports().filter(|(_, service)| !remaining.contains(service)) {
        lost.entry(cluster).or_default().push(service);
    }
    lost
}

fn apply_change(context: &mut ApplyContext<'_>, change: &MeshChange, now_ms: u64) -> Result<CommandEffect, Refusal> {
    match change {
        MeshChange::Remove(cluster) => {
            // `check_removals` has looked for lost services, across all removals.
            let step = |step| Leave { cluster: cluster.clone(), role: Role::Operator, force: true, step };
            membership::leave(context, &step(LeaveStep::Withdraw), now_ms)?;
            membership::leave(context, &step(LeaveStep::Remove), now_ms)
        }
        MeshChange::DeleteEntry(cluster) => {
            join_entries::delete(context, cluster);
            Ok(CommandEffect::Changed(format!("delete the join entry of cluster {cluster}")))
        }
        MeshChange::PutEntry(entry) => {
            join_entries::put(context, entry.clone());
            Ok(CommandEffect::Changed(format!("set the join entry of cluster {}", entry.cluster)))
        }
        MeshChange::SetScope { cluster, scope } => set_scope(context, cluster, scope, now_ms),
        MeshChange::SetQuota { cluster, quota } => quotas::set(context, cluster, *quota, true),
    }
}

/// Sets the scope of a member, and of its join entry, so that the entry still matches the file after a removal.
fn set_scope(
    context: &mut ApplyContext<'_>,
    cluster: &ClusterName,
    scope: &Scope,
    now_ms: u64,
) -> Result<CommandEffect, Refusal> {
    if let Some(mut entry) = context.state().join_entry(cluster).cloned() {
        entry.scope = restriction(scope);
        join_entries::put(context, entry);
    }

    let set_at_ms = context.state().scope_of_name(cluster).map_or(0, |current| current.set_at_ms);
    scopes::set(context, cluster, scope, set_at_ms, now_ms)
}

fn summarize(mut described: Vec<String>) -> String {
    if described.len() > AUDITED_MAX {
        let more = described.len() - AUDITED_MAX;
        described.truncate(AUDITED_MAX);
        described.push(format!("and {more} more changes"));
    }

    format!("apply a mesh file: {}", described.join(" | "))
}
