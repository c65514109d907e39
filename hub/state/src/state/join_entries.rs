//! The list of join entries, from feature level 6 on (ADR 51).

use mesh::model::{ClusterName, Scope};

use super::apply_context::{ApplyContext, CommandEffect};
use super::names::NameState;
use crate::join_entry::{JoinEntry, JoinImport, JoinList};
use crate::record::{Record, RecordKey};
use crate::refusal::Refusal;
use crate::state::State;
use crate::tagged::Tagged;

/// Stores the entries of a node's file, unless the state has a list already.
pub(super) fn import(context: &mut ApplyContext<'_>, import: &JoinImport) -> CommandEffect {
    if let Some(revision) = context.state().join_list_revision() {
        return CommandEffect::Replayed(revision);
    }

    mark_changed(context);
    for entry in &import.entries {
        put(context, entry.clone());
    }

    let JoinImport { node, entries } = import;
    CommandEffect::Changed(format!("import {} join entries from the file of node {node}", entries.len()))
}

pub(super) fn put(context: &mut ApplyContext<'_>, entry: JoinEntry) {
    context.put_record(Record::JoinEntry(Tagged(Box::new(entry))));
    mark_changed(context);
}

/// Takes from the entry of a removed member the rights that the member had lost. The mesh file shows the entry from now on.
pub(super) fn narrow(context: &mut ApplyContext<'_>, cluster: &ClusterName, last: &Scope) {
    let Some(entry) = context.state().join_entry(cluster) else { return };
    let listed = entry.scope.clone().unwrap_or_else(Scope::unrestricted);

    if listed.excess_over(last).is_some() {
        put(context, JoinEntry { scope: Some(listed.intersection(last)), ..entry.clone() });
    }
}

/// Deletes an entry, and the quota that waits for its cluster.
pub(super) fn delete(context: &mut ApplyContext<'_>, cluster: &ClusterName) {
    if context.state().cluster(cluster).is_none() {
        context.delete_record(RecordKey::Quota(cluster.clone()));
    }
    context.delete_record(RecordKey::JoinEntry(cluster.clone()));
    mark_changed(context);
}

/// Records that the list has changed. From then on, no node's file has an effect.
pub(super) fn mark_changed(context: &mut ApplyContext<'_>) {
    context.put_record(Record::JoinList(Tagged(JoinList { revision: context.revision() })));
}

/// Rejects the join of a listed cluster whose entry was deleted, or got another scope, after a node had read it.
pub(super) fn check_join(
    state: &State,
    actor: &str,
    cluster: &ClusterName,
    scope: Option<&Scope>,
) -> Result<(), Refusal> {
    let needs_entry = state.join_list_revision().is_some() && actor == JoinEntry::actor(cluster);
    if !needs_entry || state.join_entry(cluster).is_some_and(|entry| entry.scope.as_ref() == scope) {
        return Ok(());
    }

    Err(Refusal::Invalid { why: format!("the join entry of {cluster} has changed meanwhile\nhint: join again") })
}

impl State {
    /// The revision at which a join entry last changed; `None` while the nodes' files have the list.
    pub fn join_list_revision(&self) -> Option<u64> {
        match self.records.get(&RecordKey::JoinList) {
            Some(Record::JoinList(Tagged(list))) => Some(list.revision),
            _ => None,
        }
    }

    /// The join entry of a cluster.
    pub fn join_entry(&self, cluster: &ClusterName) -> Option<&JoinEntry> {
        match self.records.get(&RecordKey::JoinEntry(cluster.clone())) {
            Some(Record::JoinEntry(Tagged(entry))) => Some(entry),
            _ => None,
        }
    }

    /// All join entries, in the order of their names.
    pub fn join_entries(&self) -> impl Iterator<Item = &JoinEntry> {
        // The keys of the entries follow the key of the list.
        let following = self.records.range(RecordKey::JoinList..).skip(1);

        following.map_while(|(_, record)| match record {
            Record::JoinEntry(Tagged(entry)) => Some(entry.as_ref()),
            _ => None,
        })
    }

    /// Whether a cluster has a join entry, and has yet to join.
    pub(crate) fn is_awaited(&self, cluster: &ClusterName) -> bool {
        self.join_entry(cluster).is_some() && self.name_state(cluster) == NameState::Free
    }
}
