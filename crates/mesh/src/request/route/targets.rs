//! The targets of a service: local endpoints, hosts that DNS resolves, groups of remote clusters.

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;

use super::clusters::{self, ClusterDraw, RemoteCandidates, ServiceCandidates};
use super::context::Context;
use super::decision::RouteDecision;
use super::index::{self, KeptTargets, Variant};
use super::locality::TargetCandidate;
use super::lookup::ResolvedService;
use super::origination::needs_tls;
use super::remote::{remote_groups, remote_pod};
use super::server_identity::keep_accepted;
use super::splits::SplitDraw;
use super::tier::{Target, Tier};
use crate::model::{
    BackendScope, ClientTls, ClusterMode, ClusterName, Endpoint, HostnameEndpoint, Labels, NODE_LABEL, Reason,
    Resolution, Service, SpiffeId, TopologyLabels, TrafficPolicy,
};

/// Selects endpoints of a service.
pub(super) struct EndpointFilter<'a> {
    /// Labels of a subset.
    pub(super) labels: &'a Labels,
    /// Only the endpoint that was dialled directly.
    pub(super) address: Option<IpAddr>,
    /// Leaves out the meshed pods of other namespaces that it does not name.
    pub(super) scope: Option<&'a Arc<BackendScope>>,
    /// The policy of the DestinationRule, from which that of the decision is derived.
    pub(super) configured: Option<&'a TrafficPolicy>,
}

pub(super) static NO_LABELS: Labels = Labels::new();

/// The local cluster first, then the others; each ordered by the policy's localities.
pub(super) fn tiers(
    context: &Context<'_>,
    resolved: &ResolvedService<'_>,
    filter: &EndpointFilter<'_>,
    decision: &mut RouteDecision,
) -> Arc<[Tier]> {
    let service = resolved.service;
    // A session stays in its cluster and its split.
    let entropy = decision.affinity.as_ref().map_or(context.request.entropy, |affinity| affinity.hash);
    let splits = SplitDraw::new(entropy);
    let variant = Variant {
        labels: std::ptr::from_ref(filter.labels).addr(),
        policy: filter.configured.map(|policy| std::ptr::from_ref(policy).addr()),
        port: decision.port,
        udp: decision.protocol.is_udp(),
        clusterset: resolved.clusterset,
        has_backend_tls: resolved.tls.is_some(),
        needs_tls: needs_tls(context, service, decision),
        is_hashed: decision.affinity.is_some(),
        is_rollout: decision.is_rollout,
        splits: splits.variant(service, decision),
        scope: filter.scope.cloned(),
        clusters: ClusterDraw::new(context.view, service, entropy),
    };
    let drawn = (&variant.clusters, splits);
    // A wildcard's host, the dialled address and the policy of a call with TLS or to an entry depend on the request.
    let is_fixed = !resolved.wildcard
        && filter.address.is_none()
        && !context.call.is_some_and(|call| call.https || resolved.entry().is_some())
        && variant.clusters.is_worth_keeping();
    let Some(kept) = is_fixed.then(|| index::targets(context.view, service, &variant)).flatten() else {
        return compute_tiers(context, resolved, filter, drawn, decision).into();
    };
    let KeptTargets { tiers, reasons, cross_cluster } = kept.get_or_init(|| {
        let before = decision.reasons.len();
        let tiers = compute_tiers(context, resolved, filter, drawn, decision).into();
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
    (order, splits): (&ClusterDraw, SplitDraw),
    decision: &mut RouteDecision,
) -> Vec<Tier> {
    let service = resolved.service;
    let own = context.view.cluster();
    // A pod that is dialled by its address is meant whatever the name.
    let endpoints = if filter.address.is_none() { resolved.local_endpoints() } else { &service.endpoints };
    if endpoints.len() < service.endpoints.len() {
        let text = "the local Service is not exported, so the clusterset name leaves out its endpoints".to_owned();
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
    let endpoints = if service.is_exported_host() { &[] } else { endpoints };
    let endpoints = endpoints.iter().filter(is_near).filter(is_in_scope);

    let mut local = local_candidates(endpoints.clone(), filter, own, decision);
    let by_dns = dns_candidates(context, resolved, filter, decision.port);
    // The usual rule for `*.local` also covers Services of type ExternalName, to which Istio applies no rule.
    if !by_dns.is_empty() && (service.config.alias.is_some() || allows_unknown_identity(context, decision)) {
        local.extend(by_dns);
    }
    keep_accepted(&mut local, decision);
    decision.reasons.push(match local.len() {
        0 => Reason::NoLocalEndpoint,
        endpoints => Reason::LocalFirst { endpoints },
    });

    let mut remote = RemoteCandidates::default();
    let shared = resolved.clusterset || service.global;
    if shared && (resolved.tls.is_some() || clusters::rules(service).mode == ClusterMode::LocalOnly) {
        decision.reasons.push(Reason::ClusterScope);
    } else if filter.address.is_none() && shared {
        remote = remote_groups(context, service, filter.labels, splits, decision);
    } else if let Some(address) = filter.address.filter(|_| local.is_empty()) {
        remote.preferred = remote_pod(context.view, service, address, decision);
    } else if !service.imports.is_empty() {
        decision.reasons.push(Reason::ClusterScope);
        if local.is_empty() {
            decision.reasons.push(Reason::ExportedElsewhere { host: service.name.clusterset_host() });
        }
    }
    keep_accepted(&mut remote.preferred, decision);
    keep_accepted(&mut remote.fallback, decision);

    let local_endpoints = local.len().max(count_local_endpoints(endpoints, filter, own, decision.port));
    clusters::tiers(context, service, ServiceCandidates { local, remote, local_endpoints }, order, decision)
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

/// Whether a server that is not an endpoint of the mesh may be used. If not, adds the reason.
pub(super) fn allows_unknown_identity(context: &Context<'_>, decision: &mut RouteDecision) -> bool {
    let is_allowed = decision.policy.tls != ClientTls::Mutual || context.call.is_some();
    if !is_allowed {
        let text = "the policy requires mTLS, but the server is not a known endpoint with a sidecar".to_owned();
        decision.reasons.push(Reason::Note { text });
    }
    is_allowed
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
    context.request.http.map(|http| http.host().into_owned()).or_else(sni).unwrap_or_else(|| name.to_owned())
}
