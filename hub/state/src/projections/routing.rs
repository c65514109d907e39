//! Turns one change into grants and events.

use std::collections::BTreeSet;
use std::sync::Arc;

use mesh::model::{ClusterName, ServiceName};

use super::audiences::{Audience, Audiences, Event, Grant};
use super::timeline::Timeline;
use crate::command::Change;
use crate::key::{Key, Kind};
use crate::key_range;
use crate::resource::{Resource, Statement};

/// A change that concerns more members is recorded once for everyone. Readers check what they may see in any case.
const AUDIENCES_MAX: usize = 64;

/// [`Audiences::grant`] or [`Audiences::revoke`].
type Adjust = fn(&mut Audiences, &Audience, Grant);

/// What of an export decides who sees what.
#[derive(Clone, Copy, PartialEq)]
struct Offer<'a> {
    exporter: &'a ClusterName,
    service: &'a ServiceName,
    to_clusters: &'a BTreeSet<ClusterName>,
}

impl<'a> Offer<'a> {
    fn of(resource: &'a Resource) -> Option<Self> {
        let content = &resource.value.signed()?.content;
        let Statement::Export { service, to_clusters } = &content.statement else { return None };
        Some(Self { exporter: &content.cluster, service, to_clusters })
    }

    fn audiences(self) -> impl Iterator<Item = Audience> {
        let named = self.to_clusters.iter().chain([self.exporter]).cloned().map(Audience::Member);
        self.to_clusters.is_empty().then_some(Audience::Everyone).into_iter().chain(named)
    }

    fn adjust(self, audiences: &mut Audiences, adjust: Adjust) {
        let exporter = Audience::Member(self.exporter.clone());
        if self.to_clusters.is_empty() {
            adjust(audiences, &exporter, Grant::AllMembers);
            self.adjust_importer(audiences, &Audience::Everyone, adjust);
        } else {
            adjust(audiences, &exporter, Grant::Address(self.service.clone()));
            self.to_clusters.iter().for_each(|importer| self.adjust_pair(audiences, importer, adjust));
        }
    }

    fn adjust_pair(self, audiences: &mut Audiences, importer: &ClusterName, adjust: Adjust) {
        let audience = Audience::Member(importer.clone());
        if audiences.ledgers.contains_key(&audience) {
            adjust(audiences, &Audience::Member(self.exporter.clone()), Grant::Member(importer.clone()));
            self.adjust_importer(audiences, &audience, adjust);
        }
    }

    fn adjust_importer(self, audiences: &mut Audiences, importer: &Audience, adjust: Adjust) {
        adjust(audiences, importer, Grant::Member(self.exporter.clone()));
        adjust(audiences, importer, Grant::Address(self.service.clone()));
    }
}

pub(super) fn apply(audiences: &mut Audiences, timeline: &mut Timeline, change: Change) {
    audiences.revision = change.revision;
    follow_membership(audiences, timeline, &change);
    let (before, after) = (change.before.as_ref().and_then(Offer::of), change.after.as_ref().and_then(Offer::of));
    if before != after {
        // Grant before revoking, so that a grant present in both offers is never lost.
        after.into_iter().for_each(|offer| offer.adjust(audiences, Audiences::grant));
        before.into_iter().for_each(|offer| offer.adjust(audiences, Audiences::revoke));
    }
    let concerned = match &change.key {
        Key::Export(..) => {
            condense(before.into_iter().chain(after.filter(|_| after != before)).flat_map(Offer::audiences))
        }
        Key::Address(service) => condense(audiences.holders(&Grant::Address(service.clone()))),
        Key::Cluster(member)
        | Key::Bundle(member)
        | Key::Gateways(member)
        | Key::Lease(member)
        | Key::Drain(member) => {
            condense(audiences.holders(&Grant::Member(member.clone())).chain(audiences.holders(&Grant::AllMembers)))
        }
    };
    follow_scope(audiences, timeline, &change, &concerned);
    let key = Arc::new(change.key);
    for audience in &concerned {
        audiences.record(audience, Event::Changed(Arc::clone(&key)));
    }
    timeline.set(change.revision, &key, change.after, std::mem::take(&mut audiences.new_events));
}

/// Exports may name a cluster before it joins and after it left.
fn follow_membership(audiences: &mut Audiences, timeline: &Timeline, change: &Change) {
    let Key::Cluster(cluster) = &change.key else { return };
    let audience = Audience::Member(cluster.clone());
    let offers = key_range::of_kind(&timeline.current, Kind::Export)
        .filter_map(|(_, entry)| Offer::of(&entry.resource))
        .filter(|offer| offer.to_clusters.contains(cluster));
    if change.before.is_none() {
        audiences.open(audience.clone());
        audiences.grant(&audience, Grant::Member(cluster.clone()));
        offers.for_each(|offer| offer.adjust_pair(audiences, cluster, Audiences::grant));
    } else if change.after.is_none() {
        offers.for_each(|offer| offer.adjust_pair(audiences, cluster, Audiences::revoke));
        audiences.close(audience);
    }
}

/// A new scope can show or hide all that its member has. The member itself has to read everything again.
fn follow_scope(audiences: &mut Audiences, timeline: &Timeline, change: &Change, concerned: &BTreeSet<Audience>) {
    let (Key::Cluster(member), Some(before), Some(after)) = (&change.key, &change.before, &change.after) else {
        return;
    };
    if before.value.scope() == after.value.scope() {
        return;
    }
    audiences.forget_past(Audience::Member(member.clone()));
    for (key, _) in key_range::of_cluster(&timeline.current, member) {
        let key = Arc::new(key.clone());
        concerned.iter().for_each(|audience| audiences.record(audience, Event::Changed(Arc::clone(&key))));
    }
}

fn condense(audiences: impl Iterator<Item = Audience>) -> BTreeSet<Audience> {
    let mut distinct = BTreeSet::new();
    for audience in audiences {
        if audience == Audience::Everyone || distinct.len() == AUDIENCES_MAX {
            return BTreeSet::from([Audience::Everyone]);
        }
        distinct.insert(audience);
    }
    distinct
}
