//! The count of restrictions, by which a restored hub of 0.6.0 notices that its backup lacks a scope.
//!
//! Nothing here reads the count. It is kept because all nodes must apply the log alike, and a hub can be downgraded.

use mesh::model::{ClusterName, Scope, ScopeRecord};

use super::apply_context::{ApplyContext, CommandEffect};
use crate::key::Kind;
use crate::record::{Record, RecordKey};
use crate::refusal::Refusal;
use crate::state::State;

/// No member can raise the count so far that it stops growing.
const REPORTED_MAX: u64 = u32::MAX as u64;

/// Counts members that had all rights until now.
pub(super) fn count(context: &mut ApplyContext<'_>, members: u64) {
    let (count, inherited) = context.state().restrictions();
    context.put_record(Record::Restrictions { count: count.saturating_add(members), inherited });
}

/// Treats each member without a scope as one whose scope comes from a backup, so that it gains no peer.
pub(super) fn doubt(context: &mut ApplyContext<'_>, reported: u64) -> Result<CommandEffect, Refusal> {
    let reported = reported.min(REPORTED_MAX);
    let (count, inherited) = context.state().restrictions();
    if reported <= inherited {
        return Ok(CommandEffect::Replayed(context.revision() - 1));
    }
    let scope = ScopeRecord { scope: Scope::unrestricted(), set_at_ms: ScopeRecord::RESTORED_MS };
    for cluster in Vec::from_iter(context.state().members_without_scope().cloned()) {
        context.change_details(&cluster, |details| details.scope = Some(scope.clone()))?;
    }
    context.put_record(Record::Restrictions { count: count.saturating_add(reported - inherited), inherited: reported });
    Ok(CommandEffect::Changed("a member was restricted after the backup: every scope must be set again".to_owned()))
}

impl State {
    /// Whether the scope of a member, or of a cluster that has left, forbids anything.
    pub(super) fn is_restricted(&self, cluster: &ClusterName) -> bool {
        self.scope_of_name(cluster).is_some_and(|it| it.scope.restricts())
    }

    fn members_without_scope(&self) -> impl Iterator<Item = &ClusterName> {
        let members = self.of_kind(Kind::Cluster).filter_map(|(key, _)| key.cluster());
        members.filter(|name| self.scope_of_name(name).is_none())
    }

    /// The count, and the part of it that earlier histories have contributed.
    fn restrictions(&self) -> (u64, u64) {
        match self.records.get(&RecordKey::Restrictions) {
            Some(Record::Restrictions { count, inherited }) => (*count, *inherited),
            _ => (0, 0),
        }
    }
}
