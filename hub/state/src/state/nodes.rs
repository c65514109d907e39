//! The hub's own nodes. Raft holds the membership; the state audits it and remembers which ids were used.

use super::apply_context::{ApplyContext, CommandEffect};
use crate::record::{NodeChange, Record, RecordKey};
use crate::refusal::Refusal;
use crate::state::State;

pub(super) fn change(context: &mut ApplyContext<'_>, id: u64, change: NodeChange) -> Result<CommandEffect, Refusal> {
    let record = Record::Node { id, change };
    if context.state().records.get(&record.key()) == Some(&record) {
        return Ok(CommandEffect::Replayed(context.revision() - 1));
    }
    if context.state().is_node_removed(id) {
        return Err(Refusal::Invalid { why: format!("node {id} was removed; hint: give the new node a new id") });
    }
    context.put_record(record);
    Ok(CommandEffect::Changed(match change {
        NodeChange::AddVoter => format!("add node {id} as a voter"),
        NodeChange::AddLearner => format!("add node {id} as a learner"),
        NodeChange::Remove => format!("remove node {id}"),
    }))
}

impl State {
    /// Whether a node of this id was removed from the hub.
    pub fn is_node_removed(&self, id: u64) -> bool {
        matches!(self.records.get(&RecordKey::Node(id)), Some(Record::Node { change: NodeChange::Remove, .. }))
    }

    /// The highest id of a node that was added or removed; 0 = none. The nodes that formed the hub were not added.
    pub fn highest_node_id(&self) -> u64 {
        self.node_ids().max().unwrap_or_default()
    }

    pub(super) fn node_ids(&self) -> impl Iterator<Item = u64> {
        self.records.range(RecordKey::Node(0)..).map_while(|(key, _)| match key {
            RecordKey::Node(id) => Some(*id),
            _ => None,
        })
    }
}
