//! Reads the decisions from the state, and numbers those that a restored hub makes (ADR 56).
//!
//! A hub that was never restored stores nothing for this: a decision's number is the revision at which it is read.

pub(super) mod returns;

use std::collections::BTreeSet;

use mesh::model::{ClusterName, CredentialName};

use super::apply_context::ApplyContext;
use super::names::NameState;
use crate::command::Action;
use crate::credential::SHARED_CREDENTIAL;
use crate::decision::{
    Content, Decision, Effect, Grants, Membership, Numbered, Numbers, Presence, Recovery, Returned, Subject,
};
use crate::key::{Key, Kind};
use crate::record::{Record, RecordKey};
use crate::resource::Value;
use crate::state::State;
use crate::tagged::Tagged;

/// The largest bundle in a decision. One member must not be able to fill the disks of all others.
const BUNDLE_MAX: usize = 16 * 1024;

impl State {
    /// The decision about each current or former member, and about each credential.
    pub fn decisions(&self) -> Vec<Decision> {
        let members = self.of_kind(Kind::Cluster).filter_map(|(key, _)| key.cluster());
        let mut names = BTreeSet::from_iter(members);
        names.extend(self.records.keys().filter_map(|key| match key {
            RecordKey::FormerMember(name) | RecordKey::Numbered(Subject::Member(name)) => Some(name),
            _ => None,
        }));

        // A waiting decision is passed on as it came, so that it survives another restore.
        let is_declined = self.recovery().is_some_and(|it| it.grants == Grants::Declined);
        let memberships = names.into_iter().filter_map(|name| match self.waiting(name).filter(|_| !is_declined) {
            Some(waiting) => Some(waiting.clone()),
            None => self.membership(name),
        });

        let named = self.credentials().map(|it| Content::Credential {
            name: it.issued.name.clone(),
            key_sha256: (!it.revoked).then_some(it.issued.key_sha256),
        });
        // A credential that the backup lacked stays ended, also if a later restore uses a backup that has it.
        let mut ended = BTreeSet::from_iter(self.all_numbered().filter_map(|it| match &it.subject {
            Subject::Credential(name) if self.credential(name).is_none() => Some(name.clone()),
            _ => None,
        }));
        ended.extend(shared_credential().filter(|_| self.is_shared_credential_revoked()));
        let ended = ended.into_iter().map(|name| Content::Credential { name, key_sha256: None });

        let contents = memberships.map(|it| Content::Member(Box::new(it))).chain(named).chain(ended);
        contents.map(|content| Decision { numbers: self.numbers(&content.subject()), content }).collect()
    }

    /// The last restore, if this hub has had one that takes decisions back.
    pub fn recovery(&self) -> Option<&Recovery> {
        match self.records.get(&RecordKey::Recovery) {
            Some(Record::Recovery(Tagged(recovery))) => Some(recovery),
            _ => None,
        }
    }

    /// Whether the hub was restored, and has yet to hear from a member that knows all later decisions.
    pub fn awaits_confirmation(&self) -> bool {
        let mut members = self.of_kind(Kind::Cluster).filter_map(|(key, _)| key.cluster());
        let is_unconfirmed = self.recovery().is_some_and(|it| it.confirmed_by.is_none());

        is_unconfirmed && members.any(|member| self.may_confirm(member))
    }

    /// What has come back since the last restore, and what waits.
    pub fn returned(&self) -> Vec<Returned> {
        let lines = self.all_numbered().flat_map(|numbered| {
            let returned = numbered.returned.iter().map(|effect| (*effect, false));
            let waiting = numbered.waiting.as_ref().and_then(|wanted| self.grant_needed_for(wanted));

            let effects = returned.chain(waiting.map(|effect| (effect, true)));
            effects.map(|(effect, is_waiting)| Returned { subject: numbered.subject.clone(), effect, is_waiting })
        });
        lines.collect()
    }

    /// Only a member without a scope keeps every decision.
    fn may_confirm(&self, member: &ClusterName) -> bool {
        self.name_state(member) == NameState::Member && !self.is_restricted(member)
    }

    /// What is in effect for a name.
    fn membership(&self, cluster: &ClusterName) -> Option<Membership> {
        let record = match self.records.get(&RecordKey::FormerMember(cluster.clone())) {
            Some(Record::FormerMember { record, .. }) => record,
            _ => self.cluster(cluster)?,
        };
        let standing = match self.name_state(cluster) {
            NameState::Member => Presence::Member {
                bundle: self.bundle(cluster).filter(|it| it.bytes.len() <= BUNDLE_MAX).cloned(),
                admission: self.admission(cluster),
            },
            NameState::Removed | NameState::Free => Presence::Removed,
        };

        let scope = self.scope_of_name(cluster).cloned();
        Some(Membership { cluster: cluster.clone(), record: record.clone(), standing, scope })
    }

    /// What the state must still give, to be as `wanted` says.
    fn grant_needed_for(&self, wanted: &Membership) -> Option<Effect> {
        if wanted.standing == Presence::Removed {
            return None;
        }
        if self.cluster(&wanted.cluster) != Some(&wanted.record) {
            return Some(Effect::Join);
        }

        let is_other = wanted.scope.as_ref().is_some_and(|it| self.scope_of_name(&wanted.cluster) != Some(it));
        is_other.then_some(Effect::WiderScope)
    }

    /// A restored hub must not give a new number to what it has only from its backup. In another restore, that would
    /// win over a decision that has not come back yet.
    fn numbers(&self, subject: &Subject) -> Numbers {
        match (self.numbered(subject), self.recovery()) {
            (Some(numbered), _) => numbered.numbers,
            (None, Some(recovery)) => Numbers::at(recovery.floor),
            (None, None) => Numbers::at(self.revision()),
        }
    }

    fn waiting(&self, cluster: &ClusterName) -> Option<&Membership> {
        self.numbered(&Subject::Member(cluster.clone()))?.waiting.as_ref()
    }

    fn numbered(&self, subject: &Subject) -> Option<&Numbered> {
        match self.records.get(&RecordKey::Numbered(subject.clone())) {
            Some(Record::Numbered(Tagged(numbered))) => Some(&**numbered),
            _ => None,
        }
    }

    fn all_numbered(&self) -> impl Iterator<Item = &Numbered> {
        self.records.range(RecordKey::Recovery..).filter_map(|(_, record)| match record {
            Record::Numbered(Tagged(numbered)) => Some(&**numbered),
            _ => None,
        })
    }
}

fn shared_credential() -> Option<CredentialName> {
    SHARED_CREDENTIAL.parse().ok()
}

/// Begins to take decisions back. `backup_revision` is that of the state before the restore.
pub(super) fn begin_recovery(context: &mut ApplyContext<'_>, backup_revision: u64, grants: Grants, at_ms: u64) {
    let earlier = context.state().recovery().cloned();
    let was_declined = earlier.as_ref().is_some_and(|it| it.grants == Grants::Declined);

    for subject in Vec::from_iter(context.state().all_numbered().map(|it| it.subject.clone())) {
        change(context, &subject, |numbered| {
            numbered.returned.clear();
            numbered.waiting.take_if(|_| was_declined);
        });
    }

    let (floor, forgotten) = earlier.map_or((backup_revision, 0), |it| (it.floor, it.forgotten));
    context.put_record(Record::Recovery(Tagged(Recovery { at_ms, grants, confirmed_by: None, floor, forgotten })));
}

/// Numbers what a command has decided, so that nothing from before the restore overrides it.
pub(super) fn number(context: &mut ApplyContext<'_>, action: &Action) {
    let Some(recovery) = context.state().recovery().cloned() else { return };

    if !matches!(action, Action::ReturnDecisions(_) | Action::AcceptDecisions(_)) {
        let revision = context.revision();
        for (subject, part) in decided(context) {
            change(context, &subject, |numbered| match part {
                Part::Standing => (numbered.numbers.standing, numbered.waiting) = (revision, None),
                Part::Scope => (numbered.numbers.scope, numbered.waiting) = (revision, None),
            });
        }
    }
    forget(context, recovery);
}

/// A part of a decision with its own number.
#[derive(Clone, Copy)]
enum Part {
    Standing,
    Scope,
}

/// The parts of decisions that the command has changed.
fn decided(context: &ApplyContext<'_>) -> Vec<(Subject, Part)> {
    let is_leaving = |value: Option<&Value>| value.and_then(Value::drain).is_some_and(|(drain, _)| drain.leaving);
    let scope = |value: Option<&Value>| value?.details()?.scope.clone();
    let mut parts = Vec::new();

    for (key, before) in context.touched_resources() {
        let after = context.state().resources.get(key).map(|it| &it.value);
        let (name, has_standing, has_scope) = match key {
            Key::Cluster(name) => (
                name,
                before.and_then(Value::cluster) != after.and_then(Value::cluster),
                after.is_some() && scope(before) != scope(after),
            ),
            Key::Drain(name) => (name, is_leaving(after) && !is_leaving(before), false),
            _ => continue,
        };
        parts.extend(has_standing.then(|| (Subject::Member(name.clone()), Part::Standing)));
        parts.extend(has_scope.then(|| (Subject::Member(name.clone()), Part::Scope)));
    }

    let credentials = context.touched_records().filter_map(|key| match key {
        RecordKey::Credential(name) => Some(name.clone()),
        RecordKey::SharedCredentialRevoked => shared_credential(),
        _ => None,
    });
    parts.extend(credentials.map(|name| (Subject::Credential(name), Part::Standing)));
    parts
}

/// Deletes the numbers of the former members and credentials that the command has made the hub forget.
fn forget(context: &mut ApplyContext<'_>, mut recovery: Recovery) {
    let state = context.state();
    let subjects = context.touched_records().filter_map(|key| match key {
        RecordKey::FormerMember(name) if state.name_state(name) == NameState::Free => {
            Some(Subject::Member(name.clone()))
        }
        RecordKey::Credential(name) if state.credential(name).is_none() => Some(Subject::Credential(name.clone())),
        _ => None,
    });

    for subject in Vec::from_iter(subjects) {
        recovery.forgotten = recovery.forgotten.max(context.state().numbers(&subject).standing);
        context.delete_record(RecordKey::Numbered(subject));
        context.put_record(Record::Recovery(Tagged(recovery.clone())));
    }
}

fn change(context: &mut ApplyContext<'_>, subject: &Subject, edit: impl FnOnce(&mut Numbered)) {
    let state = context.state();
    let mut numbered = state.numbered(subject).cloned().unwrap_or_else(|| Numbered {
        subject: subject.clone(),
        numbers: state.numbers(subject),
        returned: BTreeSet::new(),
        waiting: None,
    });

    edit(&mut numbered);
    context.put_record(Record::Numbered(Tagged(Box::new(numbered))));
}
