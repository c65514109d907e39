//! Notices that a backup has all rights for a member that was restricted afterwards (ADR 43).
//!
//! Only the member's peers have seen that scope. But every agent learns how many members were restricted, and shows its
//! count to a restored hub before it gets any data.

use mesh::model::{ClusterName, Scope, ScopeRecord};

use super::apply_context::{ApplyContext, CommandEffect};
use crate::key::Kind;
use crate::record::{Record, RecordKey};
use crate::refusal::Refusal;
use crate::state::State;

/// No member can raise the count so far that it stops growing.
const REPORTED_MAX: u64 = u32::MAX as u64;

/// What follows from the count that a member has from an earlier history.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RestrictionCheck {
    /// The hub lacks nothing that could give a member rights.
    Complete,
    /// [`crate::Action::DoubtScopes`] must come first.
    Lost,
    /// The hub cannot act on the count, and must not send this member any data.
    Unconfirmed,
}

/// Counts members that had all rights until now.
pub(super) fn count(context: &mut ApplyContext<'_>, members: u64) {
    let (count, inherited) = context.state().restrictions();
    context.put_record(Record::Restrictions { count: count.saturating_add(members), inherited });
}

/// Begins a new history.
pub(super) fn inherit(context: &mut ApplyContext<'_>) {
    if let (count @ 1.., _) = context.state().restrictions() {
        context.put_record(Record::Restrictions { count, inherited: count });
    }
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
    /// How often a member with all rights has been restricted.
    pub fn restriction_count(&self) -> u64 {
        self.restrictions().0
    }

    /// Compares a member's count, and the history in which it has learned that count, with this state.
    pub fn check_restrictions(&self, member: &ClusterName, history_id: &[u8], count: u64) -> RestrictionCheck {
        let is_earlier = self.is_restored() && self.history_id().is_some_and(|own| own.0 != history_id);
        if !is_earlier || count.min(REPORTED_MAX) <= self.restrictions().1 {
            return RestrictionCheck::Complete;
        }
        // A restricted member could lie, to keep others from gaining peers.
        if !self.is_restricted(member) && self.feature_level() >= crate::FeatureLevel::MEMBER_CONTROLS {
            return RestrictionCheck::Lost;
        }
        match self.members_without_scope().next() {
            Some(_) => RestrictionCheck::Unconfirmed,
            None => RestrictionCheck::Complete,
        }
    }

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
