//! The targets in other clusters: groups, or single pods for headless services and consistent hashing.

use std::collections::BTreeSet;
use std::net::IpAddr;
use std::sync::Arc;

use super::clusters::{self, RemoteCandidates};
use super::context::Context;
use super::decision::RouteDecision;
use super::locality::TargetCandidate;
use super::origination::needs_tls;
use super::rollout::remote_labels;
use super::splits::{SplitDraw, SplitGroups};
use super::tier::Target;
use crate::model::{
    ClusterMode, ClusterName, ClusterTraffic, Group, Import, Labels, Protocol, Reach, Reason, RemoteCluster, Service,
    SpiffeId, TopologyLabels, View,
};

fn group_labels<'a>(group: &'a Group, cluster: &'a ClusterName) -> TopologyLabels<'a> {
    TopologyLabels { labels: &group.key.labels, locality: &group.key.locality, cluster: Some(cluster) }
}

pub(super) fn remote_groups<'a>(
    context: &Context<'a>,
    service: &'a Service,
    subset: &Labels,
    splits: SplitDraw,
    decision: &mut RouteDecision,
) -> RemoteCandidates<'a> {
    let view = context.view;
    let needs_tls = needs_tls(context, service, decision);
    let mut candidates = RemoteCandidates::default();
    if !service.imports.is_empty() && view.gateways.is_empty() {
        decision.reasons.push(Reason::NoGateway);
        return candidates;
    }
    for (name, import) in &service.imports {
        let cluster = match usable(view, clusters::rules(service), (name, import), decision) {
            Ok(cluster) => cluster,
            Err(why) => {
                decision.reasons.push(Reason::RemoteUnusable { cluster: name.clone(), why });
                continue;
            }
        };
        let pinned = remote_labels(service, import, subset, decision);
        let wanted = &pinned.clone().unwrap_or_default();
        let mut groups: Vec<_> = group_candidates(cluster, service, import, wanted, decision.protocol).collect();
        let would_leak = needs_tls && !import.tls_ports.contains(&decision.port);
        let is_unmeshed = |it: &mut TargetCandidate<'_>| matches!(it.target, Target::Remote { unmeshed: true, .. });
        let lacks_tls = would_leak && groups.extract_if(.., is_unmeshed).count() > 0;

        let weight = total_weight(&groups);
        let SplitGroups { mut drawn, others } = match pinned {
            Some(_) => SplitGroups { drawn: groups, others: Vec::new() },
            None => splits.divide((name, import), groups, decision),
        };
        // The other cluster reports the counts.
        let groups = import.groups.iter().filter(|group| group_labels(group, name).has(wanted));
        let healthy = groups.fold(0, |sum: u32, group| sum.saturating_add(group.healthy));
        if drawn.is_empty() {
            let why = match healthy {
                0 => "no healthy endpoint",
                _ if weight > 0 => "its route gives no weight to its healthy endpoints",
                _ if lacks_tls => PLAIN_LAST_HOP,
                _ if decision.protocol.is_udp() => UNMESHED_UDP,
                _ => UNMESHED,
            };
            decision.reasons.push(Reason::RemoteUnusable { cluster: name.clone(), why });
            continue;
        }
        let stale = cluster.stale_since_ms.is_some();
        decision.reasons.push(Reason::Remote { cluster: name.clone(), healthy, stale });
        if import.tls_ports.contains(&decision.port) {
            decision.reasons.push(Reason::TlsToHost { cluster: name.clone() });
        }
        if decision.affinity.is_some() {
            let pods = hashed_pods(import, &drawn);
            if pods.is_empty() {
                let text = format!("{name} lists no pods, so the hash selects only a group there");
                decision.reasons.push(Reason::Note { text });
            } else {
                candidates.fallback.extend(std::mem::replace(&mut drawn, pods));
            }
        }
        // The drawn split must not change how much this cluster gets.
        if service.imports.len() > 1 || clusters::rules(service).mode == ClusterMode::Weighted {
            scale_weights(&mut drawn, weight);
        }
        candidates.preferred.extend(drawn);
        candidates.fallback.extend(others);
    }
    candidates
}

fn total_weight(candidates: &[TargetCandidate<'_>]) -> u64 {
    candidates.iter().map(|candidate| u64::from(candidate.target.weight())).sum()
}

fn scale_weights(candidates: &mut [TargetCandidate<'_>], total: u64) {
    let sum = u128::from(total_weight(candidates).max(1));
    for TargetCandidate { target, .. } in candidates {
        let rounded = (u128::from(target.weight()) * u128::from(total) + sum / 2) / sum;
        target.set_weight(u32::try_from(rounded.max(1)).unwrap_or(u32::MAX));
    }
}

/// One candidate for each pod that the export lists for these groups.
fn hashed_pods<'a>(import: &Import, groups: &[TargetCandidate<'a>]) -> Vec<TargetCandidate<'a>> {
    let mut pods = Vec::new();
    for candidate in groups {
        let Target::Remote { group: key, .. } = &candidate.target else { continue };
        let group = import.groups.iter().find(|group| Arc::ptr_eq(&group.key, key));
        for name in group.iter().flat_map(|group| &group.hashed_pods) {
            let mut target = candidate.target.with_pod(Some(name));
            target.set_weight(1);
            pods.push(TargetCandidate { target, ..*candidate });
        }
    }
    pods
}

/// The pod of another cluster that has the address, reached through the gateways like its group.
pub(super) fn remote_pod<'a>(
    view: &'a View,
    service: &'a Service,
    address: IpAddr,
    decision: &mut RouteDecision,
) -> Vec<TargetCandidate<'a>> {
    let found = service.imports.iter().find_map(|(cluster, import)| {
        let pod = import.pods.iter().find(|pod| pod.addresses.contains(&address))?;
        Some((cluster, import, pod))
    });
    let Some((name, import, pod)) = found else { return Vec::new() };
    if view.gateways.is_empty() {
        decision.reasons.push(Reason::NoGateway);
        return Vec::new();
    }
    let cluster = match usable(view, clusters::rules(service), (name, import), decision) {
        Ok(cluster) => cluster,
        Err(why) => {
            decision.reasons.push(Reason::RemoteUnusable { cluster: name.clone(), why });
            return Vec::new();
        }
    };
    let account = pod.group.service_account.clone();
    let expected = SpiffeId::new(cluster.trust_domain.clone(), service.name.namespace().clone(), account);
    let Ok(expected) = expected else { return Vec::new() };
    let (cluster_name, group) = (cluster.name.clone(), Arc::clone(&pod.group));
    decision.reasons.push(Reason::Note { text: format!("the pod {} of {cluster_name}", pod.name) });
    let target = Target::Remote {
        cluster: cluster_name,
        group,
        pod: Some(pod.name.clone()),
        expected: BTreeSet::from([expected]),
        unmeshed: false,
        pods: 1,
        weight: 1,
    };
    vec![TargetCandidate {
        target,
        locality: &pod.group.locality,
        labels: &pod.group.labels,
        cluster: Some(&cluster.name),
    }]
}

/// Why groups with healthy endpoints cannot be used.
const UNMESHED_UDP: &str = "its pods have no sidecar, and UDP is forwarded to sidecars only";
/// Why groups with healthy endpoints cannot be used for TCP connections.
const UNMESHED: &str = "its pods have no sidecar, and its export does not allow gateways to serve them";
/// Why groups with healthy endpoints cannot be used by a client whose rule originates TLS.
const PLAIN_LAST_HOP: &str = "a DestinationRule of this cluster originates TLS, but the gateways there would send plain \
                              text; hint: apply the rule in that cluster too";

fn usable<'a>(
    view: &'a View,
    rules: &ClusterTraffic,
    (name, import): (&ClusterName, &Import),
    decision: &RouteDecision,
) -> Result<&'a RemoteCluster, &'static str> {
    if !rules.imports_from(name) {
        return Err("the policy does not import from this cluster");
    }
    let cluster = view.clusters.get(name).ok_or("its trust bundle is not known")?;
    if cluster.peering.reach == Reach::NoRelay {
        return Err("both clusters are outbound-only, and they have no common relay");
    }
    if cluster.gateways.is_empty() {
        return Err("it announces no gateway");
    }
    // Traffic to a port goes only to clusters that expose it (KEP-1645, port conflicts).
    import.port_over(decision.port, decision.protocol.is_udp()).ok_or("it does not export the port")?;
    Ok(cluster)
}

fn group_candidates<'a>(
    cluster: &'a RemoteCluster,
    service: &'a Service,
    import: &'a Import,
    wanted: &Labels,
    protocol: Protocol,
) -> impl Iterator<Item = TargetCandidate<'a>> {
    let reached = move |group: &&Group| group.meshed || group.has_identity() && !protocol.is_udp();
    let usable = import.groups.iter().filter(|group| group.healthy > 0).filter(reached);
    usable.filter(|group| group_labels(group, &cluster.name).has(wanted)).filter_map(move |group| {
        let account = group.key.service_account.clone();
        let namespace = service.name.namespace().clone();
        let expected = SpiffeId::new(cluster.trust_domain.clone(), namespace, account).ok()?;
        let target = Target::Remote {
            cluster: cluster.name.clone(),
            group: group.key.clone(),
            pod: None,
            expected: BTreeSet::from([expected]),
            unmeshed: !group.meshed,
            pods: group.healthy,
            weight: group.healthy,
        };
        let (locality, labels) = (group.key.locality.as_str(), &group.key.labels);
        Some(TargetCandidate { target, locality, labels, cluster: Some(&cluster.name) })
    })
}
