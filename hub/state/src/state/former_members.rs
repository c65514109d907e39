//! Clusters that left. Exports and policies of others still name them, so their names and trust domains stay reserved.

use mesh::model::{ClusterName, TrustDomain};

use super::apply_context::ApplyContext;
use super::{join_entries, serials};
use crate::command::Join;
use crate::feature_level::FeatureLevel;
use crate::key_range;
use crate::quota::FORMER_MEMBERS_KEPT;
use crate::record::{Departure, Record, RecordKey};
use crate::refusal::Refusal;
use crate::resource::{ClusterRecord, SignedFact, Statement};
use crate::state::State;

/// How the root that signed a join relates to the cluster's last bundle.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Lineage {
    /// The bundle has it.
    Listed,
    /// A root of the bundle has handed over to it.
    Successor,
    /// The CA is neither listed in the bundle nor the successor of a listed root.
    Unrelated,
}

/// A member, or a cluster that was one.
struct KnownCluster<'a> {
    record: &'a ClusterRecord,
    bundle: Option<&'a SignedFact>,
}

impl State {
    /// Prepares the join of a cluster that may have rotated its CA since it first joined. `lineage` compares the
    /// root that signed the join with a bundle.
    ///
    /// Any root of the cluster's last bundle stands for its first one, and a root that was retired for nobody.
    pub fn recognise(&self, mut join: Join, lineage: impl FnOnce(&SignedFact) -> Lineage) -> Join {
        let Some(KnownCluster { record, bundle: Some(last) }) = self.known_cluster(&join.cluster) else { return join };
        if last.content.statement != (Statement::Bundle { trust_domain: record.trust_domain.clone() }) {
            return join;
        }
        let lineage = lineage(last);
        if lineage != Lineage::Unrelated {
            join.key_fingerprint = record.key_fingerprint;
        } else if join.key_fingerprint == record.key_fingerprint {
            // Any other value works: the rules of every feature level then treat this CA as unrelated.
            join.key_fingerprint = join.key_fingerprint.map(|byte| !byte);
        }
        if lineage == Lineage::Listed && join.bundle.content.statement == last.content.statement {
            // A rotation may be under way, and the offered bundle has only one of its roots.
            join.bundle = last.clone();
        }
        join
    }

    fn known_cluster(&self, cluster: &ClusterName) -> Option<KnownCluster<'_>> {
        match self.records.get(&RecordKey::FormerMember(cluster.clone())) {
            Some(Record::FormerMember { record, bundle, .. }) => Some(KnownCluster { record, bundle: bundle.as_ref() }),
            _ => Some(KnownCluster { record: self.cluster(cluster)?, bundle: self.bundle(cluster) }),
        }
    }
}

/// Removes a member with all of its resources. Addresses stay, they belong to the mesh.
pub(super) fn remove(context: &mut ApplyContext<'_>, cluster: &ClusterName) {
    if context.state().is_versioned()
        && let Some(record) = context.state().cluster(cluster).cloned()
    {
        reserve(context, cluster, &record);
        if let Some(scope) = context.state().scope_of_name(cluster).cloned() {
            join_entries::narrow(context, cluster, &scope.scope);
            context.put_record(Record::FormerScope { cluster: cluster.clone(), scope });
        }
        context.delete_record(RecordKey::Checkpoints(cluster.clone()));
        context.delete_record(RecordKey::Quota(cluster.clone()));
        context.delete_record(RecordKey::OrphanedSite(cluster.clone()));
        serials::forget(context, |key| key.cluster() == Some(cluster));
    }
    let owned = key_range::of_cluster(&context.state().resources, cluster);
    for key in owned.map(|(key, _)| key.clone()).collect::<Vec<_>>() {
        context.delete(key);
    }
}

/// Reserves the name and the trust domain of a cluster that leaves or has left.
pub(super) fn reserve(context: &mut ApplyContext<'_>, cluster: &ClusterName, record: &ClusterRecord) {
    let known = context.state().known_cluster(cluster).filter(|it| it.record == record);
    let bundle = known.and_then(|it| it.bundle).cloned();
    let departure = Departure { cluster: cluster.clone(), trust_domain: record.trust_domain.clone() };

    context.put_record(Record::FormerTrustDomain { trust_domain: record.trust_domain.clone() });
    context.put_record(Record::FormerMember { cluster: cluster.clone(), record: record.clone(), bundle });
    note_departures(context, vec![departure]);
}

/// Ends the reservations of a cluster that a restored hub readmits.
pub(super) fn release(context: &mut ApplyContext<'_>, cluster: &ClusterName, trust_domain: &TrustDomain) {
    context.delete_record(RecordKey::FormerMember(cluster.clone()));
    context.delete_record(RecordKey::FormerScope(cluster.clone()));
    context.delete_record(RecordKey::FormerTrustDomain(trust_domain.clone()));
}

/// Builds the list of departures from the members that left before the hub recorded departures. They are ordered by the
/// time at which they had joined.
pub(super) fn list_earlier_departures(context: &mut ApplyContext<'_>) {
    let mut former = Vec::from_iter(context.state().records.values().filter_map(|record| match record {
        Record::FormerMember { cluster, record, .. } => Some((cluster, record)),
        _ => None,
    }));
    if former.is_empty() || context.state().records.contains_key(&RecordKey::Departures) {
        return;
    }

    former.sort_by_key(|(_, record)| record.joined_at_ms);
    let departure = |(cluster, record): (&ClusterName, &ClusterRecord)| Departure {
        cluster: cluster.clone(),
        trust_domain: record.trust_domain.clone(),
    };
    let departures = former.into_iter().map(departure).collect();
    note_departures(context, departures);
}

/// Appends to the list of departures, and forgets the oldest former members if the list is full.
fn note_departures(context: &mut ApplyContext<'_>, new: Vec<Departure>) {
    if context.state().feature_level() < FeatureLevel::RECOVERY {
        return;
    }

    let mut departures = match context.state().records.get(&RecordKey::Departures) {
        Some(Record::Departures(known)) => Vec::from_iter(known.iter().filter(|it| !new.contains(it)).cloned()),
        _ => Vec::new(),
    };
    departures.extend(new);
    let kept = departures.split_off(departures.len().saturating_sub(FORMER_MEMBERS_KEPT));

    for Departure { cluster, trust_domain } in departures {
        // A join entry would readmit a removed cluster whose name is forgotten.
        if kept.iter().all(|it| it.cluster != cluster) && context.state().join_entry(&cluster).is_none() {
            context.delete_record(RecordKey::FormerMember(cluster.clone()));
            context.delete_record(RecordKey::FormerScope(cluster));
        }
        if kept.iter().all(|it| it.trust_domain != trust_domain) {
            context.delete_record(RecordKey::FormerTrustDomain(trust_domain));
        }
    }
    context.put_record(Record::Departures(kept));
}

/// Ends the reservations that stand in the way of a join, if it is the same cluster or an operator allowed it.
pub(super) fn claim_names(context: &mut ApplyContext<'_>, join: &Join) -> Result<(), Refusal> {
    let returns = context.state().known_cluster(&join.cluster).is_some_and(|known| {
        known.record.key_fingerprint == join.key_fingerprint && known.record.trust_domain == join.trust_domain
    });
    let allowed = returns || context.state().records.contains_key(&RecordKey::NameReuse(join.token_id.clone()));
    for (reservation, name) in [
        (RecordKey::FormerMember(join.cluster.clone()), join.cluster.as_str()),
        (RecordKey::FormerTrustDomain(join.trust_domain.clone()), join.trust_domain.as_str()),
    ] {
        if !allowed && context.state().records.contains_key(&reservation) {
            return Err(Refusal::FormerMember { name: name.to_owned() });
        }
        context.delete_record(reservation);
    }
    Ok(())
}
