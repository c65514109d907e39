//! Who may see what because of which exports, and the recent events that concern each of them.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use mesh::model::{ClusterName, ServiceName};

use crate::key::Key;

/// The set of members that an event concerns.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Audience {
    /// Every member.
    Everyone,
    /// One member.
    Member(ClusterName),
}

/// What an export makes visible besides itself.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Grant {
    /// The record, bundle, gateways, lease and drain of every member.
    AllMembers,
    /// Those of one member.
    Member(ClusterName),
    /// The address of a service.
    Address(ServiceName),
}

#[derive(Debug)]
pub(super) enum Event {
    Changed(Arc<Key>),
    /// The audience gained or lost the grant.
    Toggled(Arc<Grant>),
}

/// The grants and events of one audience.
#[derive(Debug, Default)]
pub(super) struct Ledger {
    /// The grants, each with its reference count.
    pub(super) grants: BTreeMap<Arc<Grant>, usize>,
    /// The events with their revisions, oldest first.
    events: VecDeque<(u64, Event)>,
    /// Every event after this revision is there.
    pub(super) complete_after: u64,
}

impl Ledger {
    pub(super) fn events_after(&self, revision: u64) -> impl Iterator<Item = &Event> {
        self.events.iter().rev().take_while(move |(at, _)| *at > revision).map(|(_, event)| event)
    }

    fn compact(&mut self, oldest: u64) {
        let forgotten = self.events.partition_point(|(at, _)| *at <= oldest);
        if let Some((at, _)) = self.events.drain(..forgotten).next_back() {
            self.complete_after = self.complete_after.max(at);
        }
        self.events.shrink_to(self.events.len() * 2);
    }
}

#[derive(Debug, Default)]
pub(super) struct Audiences {
    /// Names that are no members have none, however many of them exports list.
    pub(super) ledgers: BTreeMap<Audience, Ledger>,
    /// The audiences that hold each grant. Ledgers and events share these keys to save memory, because the grant of an
    /// address has as many holders as the service has importers.
    holders: BTreeMap<Arc<Grant>, BTreeSet<Audience>>,
    /// The revision that events get.
    pub(super) revision: u64,
    /// Who got events since this was last taken.
    pub(super) concerned: BTreeSet<Audience>,
    /// The number of events since this was last taken.
    pub(super) new_events: usize,
}

impl Audiences {
    pub(super) fn open(&mut self, audience: Audience) {
        self.ledgers.insert(audience, Ledger { complete_after: self.revision, ..Ledger::default() });
    }

    /// No earlier revision can be brought up to date for this audience.
    pub(super) fn forget_past(&mut self, audience: Audience) {
        self.ledgers.entry(audience.clone()).and_modify(|ledger| ledger.complete_after = self.revision);
        self.concerned.insert(audience);
    }

    pub(super) fn close(&mut self, audience: Audience) {
        for grant in self.ledgers.remove(&audience).unwrap_or_default().grants.keys() {
            self.remove_holder(grant, &audience);
        }
        self.concerned.insert(audience);
    }

    pub(super) fn grant(&mut self, audience: &Audience, grant: Grant) {
        let Some(ledger) = self.ledgers.get_mut(audience) else { return };
        if let Some(reasons) = ledger.grants.get_mut(&grant) {
            *reasons += 1;
            return;
        }

        let holders = self.holders.entry(Arc::new(grant));
        let grant = Arc::clone(holders.key());
        holders.or_default().insert(audience.clone());
        ledger.grants.insert(Arc::clone(&grant), 1);
        self.record(audience, Event::Toggled(grant));
    }

    pub(super) fn revoke(&mut self, audience: &Audience, grant: Grant) {
        let Some(ledger) = self.ledgers.get_mut(audience) else { return };
        let Some(reasons) = ledger.grants.get_mut(&grant) else { return };
        *reasons -= 1;
        if *reasons == 0
            && let Some((grant, _)) = ledger.grants.remove_entry(&grant)
        {
            self.remove_holder(&grant, audience);
            self.record(audience, Event::Toggled(grant));
        }
    }

    pub(super) fn holders(&self, grant: &Grant) -> impl Iterator<Item = Audience> + use<'_> {
        self.holders.get(grant).into_iter().flatten().cloned()
    }

    pub(super) fn record(&mut self, audience: &Audience, event: Event) {
        let Some(ledger) = self.ledgers.get_mut(audience) else { return };
        ledger.events.push_back((self.revision, event));
        self.new_events += 1;
        self.concerned.insert(audience.clone());
    }

    /// Forgets the events up to a revision.
    pub(super) fn compact(&mut self, oldest: u64) {
        self.ledgers.values_mut().for_each(|ledger| ledger.compact(oldest));
    }

    fn remove_holder(&mut self, grant: &Grant, audience: &Audience) {
        let Some(holders) = self.holders.get_mut(grant) else { return };
        holders.remove(audience);
        if holders.is_empty() {
            self.holders.remove(grant);
        }
    }
}
