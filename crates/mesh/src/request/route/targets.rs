//! The targets of a service: local endpoints, hosts that DNS resolves, groups of remote clusters.

use std::collections::BTreeSet;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;

use super::clusters::{self, ServiceCandidates};
use super::context::Context;
use super::decision::{RouteDecision, Target, Tier};
use super::index::{self, KeptTargets, Variant};
use super::locality::TargetCandidate;
use super::lookup::ResolvedService;
use crate::model::{
    BackendScope, ClientTls, ClusterMode, ClusterName, ClusterTraffic, Endpoint, Group, HostnameEndpoint, Import,
    Labels, NODE_LABEL, Protocol, Reason, RemoteCluster, Resolution, Service, SpiffeId, TopologyLabels, View,
};

/// Selects endpoints of a service.
pub(super) struct EndpointFilter<'a> {
    /// Labels of a subset.
    pub(super) labels: &'a Labels,
    /// Only the endpoint that was dialled directly.
    pub(super) address: Option<IpAddr>,
    /// Leaves out the meshed pods of other namespaces that it does not name.
    pub(super) scope: Option<&'a BackendScope>,
    /// The labels and the policy belong to the view, so that results may be cached there.
    pub(super) cacheable: bool,
}

pub(super) static NO_LABELS: Labels = Labels::new();

/// The local cluster first, then the others; each ordered by the policy's localities.
pub(super) fn tiers(
    context: &Context<'_>,
    resolved: &ResolvedService<'_>,
    filter: &EndpointFilter<'_>,
    decision: &mut RouteDecision,
) -> Arc<[Tier]> {
    // A wildcard's host and the dialled address depend on the request.
    let is_fixed = filter.cacheable
        && !resolved.wildcard
        && filter.address.is_none()
        && filter.scope.is_none_or(|scope| scope.granted.is_empty())
        && !clusters::is_order_drawn(context.view, resolved.service);
    let port = (decision.port, decision.protocol.is_udp());
    let variant = Variant::of(filter.labels, &decision.policy, port, resolved.clusterset);
    let variant = if filter.scope.is_some() { variant.scoped() } else { variant };
    let Some(kept) = is_fixed.then(|| index::targets(context.view, resolved.service, variant)).flatten() else {
        return compute_tiers(context, resolved, filter, decision).into();
    };
    let KeptTargets { tiers, reasons, cross_cluster } = kept.get_or_init(|| {
        let before = decision.reasons.len();
        let tiers = compute_tiers(context, resolved, filter, decision).into();
        KeptTargets { tiers, reasons: decision.reasons.split_off(before), cross_cluster: decision.cross_cluster.take() }
    });
    decision.reasons.extend_from_slice(reasons);
    decision.cross_cluster.clone_from(cross_cluster);
    Arc::clone(tiers)
}

fn compute_tiers(
    context: &Context<'_>,
    resolved: &ResolvedService<'_>,
    filter: &EndpointFilter<'_>,
    decision: &mut RouteDecision,
) -> Vec<Tier> {
    let service = resolved.service;
    let own = context.view.cluster();
    // A pod that is dialled by its address is meant whatever the name.
    let by_clusterset = resolved.clusterset && filter.address.is_none();
    let endpoints = if by_clusterset { service.clusterset_endpoints() } else { &service.endpoints };
    if endpoints.len() < service.endpoints.len() {
        let text = "the local Service is not exported, and MeshConfig has clustersetEndpoints: exported".to_owned();
        decision.reasons.push(Reason::Note { text });
    }
    let node = required_node(context, service, filter);
    decision.reasons.extend(node.map(|node| Reason::Note {
        text: format!("the Service has internalTrafficPolicy Local: only endpoints on the node {node} are used"),
    }));
    let is_near = |it: &&Endpoint| node.is_none() || it.labels.get(NODE_LABEL).map(String::as_str) == node;
    // The agent invalidates such a backend, but new endpoints can arrive before the new routes.
    let is_in_scope = |it: &&Endpoint| {
        it.belongs_to(service.name.namespace())
            || filter.scope.is_none_or(|scope| scope.granted.iter().any(|namespace| it.belongs_to(namespace)))
    };
    let endpoints = endpoints.iter().filter(is_near).filter(is_in_scope);
    let mut local = local_candidates(endpoints.clone(), filter, own, decision);
    local.extend(dns_candidates(context, resolved, filter, decision.port));
    decision.reasons.push(match local.len() {
        0 => Reason::NoLocalEndpoint,
        endpoints => Reason::LocalFirst { endpoints },
    });
    let mut remote = Vec::new();
    let shared = resolved.clusterset || service.global;
    if shared && (resolved.tls.is_some() || clusters::rules(service).mode == ClusterMode::LocalOnly) {
        decision.reasons.push(Reason::ClusterScope);
    } else if filter.address.is_none() && shared {
        remote = remote_groups(context.view, service, filter.labels, decision);
    } else if let Some(address) = filter.address.filter(|_| local.is_empty()) {
        remote = remote_pod(context.view, service, address, decision);
    } else if !service.imports.is_empty() {
        decision.reasons.push(Reason::ClusterScope);
        if local.is_empty() {
            decision.reasons.push(Reason::ExportedElsewhere { host: service.name.clusterset_host() });
        }
    }
    let local_endpoints = local.len().max(count_local_endpoints(endpoints, filter, own, decision.port));
    clusters::tiers(context, service, ServiceCandidates { local, remote, local_endpoints }, decision)
}

/// The node to which `internalTrafficPolicy: Local` confines the client. A pod that is dialled directly may be anywhere.
fn required_node<'a>(context: &Context<'a>, service: &Service, filter: &EndpointFilter<'_>) -> Option<&'a str> {
    (service.config.node_local && filter.address.is_none()).then(|| context.label(NODE_LABEL)).flatten()
}

/// Local endpoints that match, ready or not.
fn count_local_endpoints<'a>(
    endpoints: impl Iterator<Item = &'a Endpoint>,
    filter: &EndpointFilter<'_>,
    own: Option<&ClusterName>,
    port: u16,
) -> usize {
    let would_do =
        |endpoint: &&Endpoint| endpoint.ports.contains_key(&port) && topology_labels(endpoint, own).has(filter.labels);
    endpoints.filter(would_do).count()
}

fn topology_labels<'a>(endpoint: &'a Endpoint, cluster: Option<&'a ClusterName>) -> TopologyLabels<'a> {
    TopologyLabels { labels: &endpoint.labels, locality: &endpoint.locality, cluster }
}

fn local_candidates<'a>(
    endpoints: impl Iterator<Item = &'a Endpoint>,
    filter: &EndpointFilter<'_>,
    own: Option<&ClusterName>,
    decision: &mut RouteDecision,
) -> Vec<TargetCandidate<'a>> {
    let mut without_sidecar = 0_usize;
    let mut candidates = Vec::new();
    for endpoint in endpoints {
        let Some(port) =
            endpoint.ports.get(&decision.port).copied().filter(|_| endpoint.ready || filter.address.is_some())
        else {
            continue;
        };
        if !topology_labels(endpoint, own).has(filter.labels)
            || filter.address.is_some_and(|only| !endpoint.has_address(only))
        {
            continue;
        }
        let Ok(expected) = expected_of(endpoint, port, &decision.policy.tls) else {
            without_sidecar += 1;
            continue;
        };
        // In the family that the client chose.
        let address = SocketAddr::new(filter.address.unwrap_or(endpoint.address), port);
        let target = Target::Local { endpoint: endpoint.name.clone(), address, expected, weight: endpoint.weight };
        candidates.push(TargetCandidate {
            target,
            locality: &endpoint.locality,
            labels: &endpoint.labels,
            cluster: None,
        });
    }
    if without_sidecar > 0 {
        let text = format!("{without_sidecar} endpoints have no sidecar, and the policy requires mTLS");
        decision.reasons.push(Reason::Note { text });
    }
    candidates
}

/// The expected identity, or none. An endpoint that cannot satisfy the policy is not used at all: plain text instead of
/// mTLS would be a silent downgrade.
fn expected_of(endpoint: &Endpoint, port: u16, tls: &ClientTls) -> Result<Option<SpiffeId>, ()> {
    match tls {
        ClientTls::Auto if endpoint.plain_ports.contains(&port) => Ok(None),
        ClientTls::Auto => Ok(endpoint.identity.clone()),
        ClientTls::Disable | ClientTls::Originate(_) => Ok(None),
        ClientTls::Mutual => endpoint.identity.clone().map(Some).ok_or(()),
    }
}

/// The hosts of a ServiceEntry that DNS resolves: its endpoints' names, or its own.
fn dns_candidates<'a>(
    context: &Context<'_>,
    resolved: &ResolvedService<'a>,
    filter: &EndpointFilter<'_>,
    port: u16,
) -> Vec<TargetCandidate<'a>> {
    let Some(entry) = resolved.entry() else { return Vec::new() };
    let one_address = match entry.resolution {
        Resolution::None | Resolution::Static => return Vec::new(),
        Resolution::Dns => false,
        Resolution::DnsRoundRobin => true,
    };
    if entry.hosts.is_empty() && resolved.service.endpoints.is_empty() && filter.labels.is_empty() {
        let target = Target::Hostname { host: own_host(context, resolved), port, weight: 1, one_address };
        return vec![TargetCandidate { target, locality: "", labels: &NO_LABELS, cluster: None }];
    }
    let candidate = |named: &'a HostnameEndpoint| {
        let port = named.ports.get(&port).copied().unwrap_or(port);
        let target = Target::Hostname { host: named.host.clone(), port, weight: named.weight, one_address };
        TargetCandidate { target, locality: &named.locality, labels: &named.labels, cluster: None }
    };
    let wanted_too = |named: &&HostnameEndpoint| {
        let HostnameEndpoint { labels, locality, .. } = named;
        TopologyLabels { labels, locality, cluster: context.view.cluster() }.has(filter.labels)
    };
    entry.hosts.iter().filter(wanted_too).map(candidate).collect()
}

/// A wildcard has no address; the host that the client requested may have one.
fn own_host(context: &Context<'_>, resolved: &ResolvedService<'_>) -> String {
    let name = resolved.service.name.name();
    if !resolved.wildcard {
        return name.to_owned();
    }
    if let Some(call) = context.call {
        return call.name.to_owned();
    }
    let sni = || context.request.connection.sni.map(str::to_owned);
    context.request.http.map(|http| http.host()).or_else(sni).unwrap_or_else(|| name.to_owned())
}

fn group_labels<'a>(group: &'a Group, cluster: &'a ClusterName) -> TopologyLabels<'a> {
    TopologyLabels { labels: &group.key.labels, locality: &group.key.locality, cluster: Some(cluster) }
}

fn remote_groups<'a>(
    view: &'a View,
    service: &'a Service,
    wanted: &Labels,
    decision: &mut RouteDecision,
) -> Vec<TargetCandidate<'a>> {
    let mut candidates = Vec::new();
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
        let before = candidates.len();
        candidates.extend(group_candidates(cluster, service, import, wanted, decision.protocol));
        // The other cluster reports the counts.
        let groups = import.groups.iter().filter(|group| group_labels(group, name).has(wanted));
        let healthy = groups.fold(0, |sum: u32, group| sum.saturating_add(group.healthy));
        decision.reasons.push(if candidates.len() > before {
            Reason::Remote { cluster: name.clone(), healthy, stale: cluster.stale_since_ms.is_some() }
        } else {
            let why = match healthy {
                0 => "no healthy endpoint",
                _ if decision.protocol.is_udp() => UNMESHED_UDP,
                _ => UNMESHED,
            };
            Reason::RemoteUnusable { cluster: name.clone(), why }
        });
    }
    candidates
}

/// The pod of another cluster that has the address, reached through the gateways like its group.
fn remote_pod<'a>(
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
            weight: group.healthy,
        };
        let (locality, labels) = (group.key.locality.as_str(), &group.key.labels);
        Some(TargetCandidate { target, locality, labels, cluster: Some(&cluster.name) })
    })
}
