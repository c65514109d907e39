//! Turns the mirror of the hub into accepted facts. Pure.

use std::collections::BTreeMap;
use std::sync::Arc;

use api::hub::{Key, Kind, Lease, Resource};
use hub_client::LastScope;
use mesh::CollectTree as _;
use mesh::model::ClusterName;
use prost::Message;

use super::draining::{DrainProgress, draining};
use super::last_read::LastRead;
use super::mirror::HubMirror;
use super::{HubFacts, RefusedFact, RemoteFacts, addresses, pods, unread};
use crate::imports::{
    AcceptancePolicy, AcceptedFacts, FactKind, FactRefusal, Reason, accept, scope, withdraw, withdrawn,
};

/// Reads the mirror: accepts facts on top of those accepted before. `now_ms` is the local clock, in Unix milliseconds.
///
/// It reads every member, but only the exports and addresses that have changed since `previous` was imported.
pub(crate) fn import(
    previous: &RemoteFacts,
    policy: &AcceptancePolicy,
    mirror: &HubMirror,
    now_ms: u64,
) -> RemoteFacts {
    let mut facts = RemoteFacts {
        refused: Vec::new(),
        hub_revision: mirror.revision,
        last_read: LastRead { mirror: Some(mirror.clone()), taken: previous.last_read.taken.clone() },
        history: previous.history.follow(&previous.accepted, mirror, previous.hub_revision, now_ms),
        ..previous.clone()
    };

    read(&mut facts, policy, mirror, &unread::members(&previous.accepted, mirror));
    let unread = unread::services(previous, &facts, mirror);
    read(&mut facts, policy, mirror, &unread.exports);
    if previous.history.is_new() {
        withdraw_replaced_members(&mut facts);
    }

    if let Some(own) = mirror.member(&policy.own) {
        facts.own_scope = LastScope { scope: own.restriction() };
    }

    facts.history.memberships.follow(&mut facts.accepted, now_ms);
    if unread.is_everything || withdrawn::may_forget(&previous.accepted, &facts.accepted) {
        withdrawn::forget(&mut facts.accepted);
    }

    follow_scopes(&mut facts, &previous.accepted, policy, mirror);
    let changed = facts.accepted.changed_exports(&previous.accepted);
    let mut addressed = unread.addresses;
    addressed.extend(changed.iter().copied().cloned());

    let HubFacts { addresses, pods, pod_ranges, .. } = &mut facts.hub_facts;
    facts.unused_addresses.update(addresses, &addressed, &facts.accepted, mirror, now_ms);
    facts.unused_addresses.expire(addresses, now_ms);
    addresses::add_new(addresses, &mut facts.last_read.taken, &addressed, mirror);

    *pod_ranges = pods::follow_ranges(pod_ranges, facts.accepted.members.keys().chain([&policy.own]), mirror);
    if unread.is_everything
        || *pod_ranges != previous.hub_facts.pod_ranges
        || pods::need_numbers(pods, &facts.accepted, &changed)
    {
        *pods = pods::assign_numbers(pods, &facts.accepted, pod_ranges);
    }

    facts.hub_facts.stale = mirror.of_kind(Kind::Lease).filter_map(|(_, resource)| stale(resource)).collect_tree();
    facts.hub_facts.draining = drains(&previous.hub_facts, mirror, now_ms);
    facts
}

/// Accepts what the hub has under some keys, and withdraws what it no longer has.
fn read(facts: &mut RemoteFacts, policy: &AcceptancePolicy, mirror: &HubMirror, keys: &unread::Keys) {
    for (index, key) in keys.iter().filter(|(_, key)| !facts.history.awaits(key)) {
        let Some(resource) = mirror.resources.get(index) else {
            withdraw(&mut facts.accepted, key);
            continue;
        };
        if let Err(refusal) = accept(&mut facts.accepted, policy, resource) {
            facts.refused.push(RefusedFact { refusal, revision: resource.revision });
        }
    }
}

/// Withdraws all facts of the members whose trust bundle at the hub is not accepted or has an invalid signature. A
/// cluster that is restored from a backup has not seen members leave, so it would otherwise keep trusting the old CA of
/// a member that has rejoined.
fn withdraw_replaced_members(facts: &mut RemoteFacts) {
    let refusals = || facts.refused.iter().map(|it| &it.refusal).filter(|it| it.kind == FactKind::Bundle);
    let has_other_ca = |cluster: &String| {
        refusals()
            .any(|it| it.cluster == *cluster && matches!(it.reason, Reason::NotAccepted(_) | Reason::Signature(_)))
    };

    let outdated = Vec::from_iter(present_keys(&facts.accepted).into_iter().filter(|key| has_other_ca(&key.cluster)));
    outdated.iter().for_each(|key| withdraw(&mut facts.accepted, key));
}

fn follow_scopes(facts: &mut RemoteFacts, previous: &AcceptedFacts, policy: &AcceptancePolicy, mirror: &HubMirror) {
    for (cluster, member) in &mut facts.accepted.members {
        let before = previous.members.get(cluster);
        let offered = mirror.member(cluster).map_or_else(|| before?.scope.clone(), |record| record.scope_record());
        let known = scope::last_known(before.map(|it| &**it), offered.as_ref());
        let (scope, reason) = scope::follow(policy, cluster, known.as_ref(), offered);
        if member.scope != scope {
            Arc::make_mut(member).scope = scope;
        }
        if let Some((reason, record)) =
            reason.and_then(|reason| Some((reason, mirror.get(Kind::Cluster, cluster, "")?)))
        {
            let refusal =
                FactRefusal { kind: FactKind::Scope, cluster: cluster.to_string(), name: String::new(), reason };
            facts.refused.push(RefusedFact { refusal, revision: record.revision });
        }
    }
}

pub(super) fn drains(previous: &HubFacts, mirror: &HubMirror, now_ms: u64) -> BTreeMap<ClusterName, DrainProgress> {
    let drains = mirror.of_kind(Kind::Drain);
    drains.filter_map(|(_, resource)| draining(&previous.draining, resource, now_ms)).collect_tree()
}

fn stale(resource: &Resource) -> Option<(ClusterName, u64)> {
    let lease = Lease::decode(resource.value.as_slice()).ok()?;
    if lease.live { None } else { Some((lease.cluster.parse().ok()?, lease.changed_at_ms.max(1))) }
}

pub(super) fn present_keys(accepted: &AcceptedFacts) -> Vec<Key> {
    let of_member =
        |(cluster, member)| unread::member_keys(cluster, member).chain(unread::export_keys(cluster, member));
    accepted.members.iter().map(|(cluster, member)| (cluster, &**member)).flat_map(of_member).collect()
}
