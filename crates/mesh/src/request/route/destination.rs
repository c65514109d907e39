//! Resolves a destination to its service, traffic policy and targets.

use std::sync::Arc;

use super::affinity;
use super::context::Context;
use super::decision::{ClientChoice, RouteDecision, RouteOutcome, ServiceScope};
use super::entries::{self, NamedBy};
use super::lookup::{self, LookupResult, ResolvedService};
use super::passthrough::passthrough;
use super::tier::Tier;
use super::{scope, targets};
use crate::model::{
    Balancer, ClientTls, ClusterName, ConnectionMatch, Denial, Destination, Host, Labels, Protocol, Reason, Resolution,
    Service, ServiceEntryConfig, ServiceName, TrafficPolicy, UnknownHosts,
};

/// Decides for a destination of a rule. `requested_service` is the service that the client requested: a rule for a
/// clusterset name that sends to the same service by a short name does not exclude remote clusters.
pub(super) fn decide(
    context: &Context<'_>,
    destination: &Destination,
    requested_service: Option<&ResolvedService<'_>>,
    decision: &mut RouteDecision,
) {
    if let Host::Unresolved(why) = &destination.host {
        let effect = if context.request.http.is_some() { "the answer is 500" } else { "the flow is rejected" };
        decision.reasons.push(Reason::Note { text: format!("{effect}: {why}") });
        decision.outcome = RouteOutcome::Direct;
        return;
    }
    let named = destination.host.service();
    decision.backend_scope = context.scope_of(destination).cloned();
    let found = match &decision.backend_scope {
        Some(scope) => lookup::find_backend(context, &destination.host, scope),
        None => lookup::find(context, &destination.host, NamedBy::Rule),
    };
    let LookupResult::Service(mut resolved) = found else {
        let wanted = if let LookupResult::Missing(service) = &found { Some(service) } else { named };
        decision.note_missing_service(context.view, wanted);
        decision.service = named.cloned();
        let text = format!("the destination {} is not known", describe(destination));
        decision.reasons.push(Reason::Note { text });
        return decision.refuse(Reason::NoEndpoint);
    };
    // A Service wins over a ServiceEntry with its name, also if the proxy has yet to ask for the Service.
    if resolved.entry().is_some() {
        decision.note_missing_service(context.view, named);
    }
    let same = |client: &&ResolvedService<'_>| client.clusterset && client.service.name == resolved.service.name;
    resolved.clusterset |= requested_service.is_some_and(|client| same(&client));
    resolved.tls = destination.tls.as_deref();
    // An alias that accepts every port keeps the requested one.
    let any_port = requested_service
        .is_some_and(|client| resolved.service.config.alias.is_some() && client.service.name == resolved.service.name);
    let requested = context.requested_port();
    let implied = || if any_port { requested } else { port_of(resolved.service, requested) };
    let port = destination.port.unwrap_or_else(implied);
    route_to_service(context, &resolved, destination.subset.as_deref(), port, decision);
}

/// Decides for a service without rules of its own.
pub(super) fn by_default(context: &Context<'_>, resolved: &ResolvedService<'_>, decision: &mut RouteDecision) {
    let port = resolved.pod.map_or(context.request.port, |pod| pod.service_port);
    // A ServiceEntry applies to its ports only; at others the host is like any that the mesh does not know.
    let has_port =
        |service| protocol(service, port, context.request.connection.udp).is_some() && context.sees_port(service, port);
    if resolved.entry().is_some() && !has_port(resolved.service) {
        decision.reasons.push(Reason::Note { text: format!("{} has no port {port}", resolved.service.name.name()) });
        return route_unknown_host(context, decision);
    }
    route_to_service(context, resolved, None, port, decision);
}

/// Decides for a host that the mesh does not know, or that the Sidecar does not list.
pub(super) fn route_unknown_host(context: &Context<'_>, decision: &mut RouteDecision) {
    decision.service = None;
    decision.reasons.push(Reason::NotInMesh);
    match context.outbound().map(|outbound| &outbound.unknown) {
        None | Some(UnknownHosts::Allow) => decision.outcome = passthrough(context, decision),
        Some(UnknownHosts::Refuse) => {
            let text = format!("{} allows only hosts that are registered in the mesh", scope::policy_source(context));
            decision.reasons.push(Reason::Note { text });
            decision.refuse(Reason::Denied { denial: Denial::UnknownHost });
        }
        Some(UnknownHosts::Through(proxy)) => decide(context, proxy, None, decision),
    }
}

/// Decides for a probe: only the targets in one other cluster, and no route rules, which could answer without that
/// cluster. A probe reaches nothing that the client could not reach by failover.
pub(super) fn of_probe(
    context: &Context<'_>,
    service: &ServiceName,
    cluster: &ClusterName,
    decision: &mut RouteDecision,
) {
    let view = context.view;
    let resolved = match lookup::find(context, &Host::Clusterset(service.clone()), NamedBy::Client) {
        LookupResult::Service(resolved) if resolved.service.imports.contains_key(cluster) => resolved,
        _ => {
            decision.note_missing_service(view, Some(service));
            return decision.refuse(Reason::UnknownService);
        }
    };
    if !scope::reaches(context, resolved.service, resolved.clusterset) {
        decision.reasons.push(Reason::Note { text: scope::not_listed_message(context) });
        return decision.refuse(Reason::Denied { denial: Denial::UnknownHost });
    }
    by_default(context, &resolved, decision);
    let tiers = if let RouteOutcome::Forward { tiers } = &decision.outcome { &tiers[..] } else { &[] };
    let all = tiers.iter().flat_map(|tier| &tier.targets);
    let targets: Vec<_> = all.filter(|target| target.cluster() == Some(cluster)).cloned().collect();
    (decision.cross_cluster, decision.affinity, decision.balanced_over) = (None, None, None);
    decision.reasons.retain(|reason| match reason {
        Reason::Remote { cluster: named, .. } | Reason::RemoteUnusable { cluster: named, .. } => named == cluster,
        Reason::NoLocalEndpoint | Reason::NoEndpoint => false,
        _ => true,
    });
    decision.reasons.push(Reason::Note { text: format!("this probe goes only to {cluster}") });
    if !targets.is_empty() {
        decision.outcome = RouteOutcome::Forward { tiers: [Tier::new(targets)].into() };
    } else if view.gateways.is_empty() || view.clusters.get(cluster).is_none_or(|remote| remote.gateways.is_empty()) {
        decision.refuse(Reason::Denied { denial: Denial::ClusterUnreachable });
    } else {
        decision.refuse(Reason::NoEndpoint);
    }
}

/// As a user writes it: host, subset, port.
pub(super) fn describe(destination: &Destination) -> String {
    let mut text = destination.host.text();
    for part in [destination.port.map(|port| format!(":{port}")), destination.subset.as_ref().map(|s| format!(" {s}"))]
    {
        text.push_str(&part.unwrap_or_default());
    }
    text
}

/// The only port that the service has, else the requested one.
fn port_of(service: &Service, requested: u16) -> u16 {
    let mut tcp = service.ports.iter().filter(|port| !port.protocol.is_udp());
    match (tcp.next(), tcp.next()) {
        (Some(only), None) => only.number,
        _ => requested,
    }
}

/// The protocol of a port, if the service has it. The ports of a Service of type ExternalName are a hint: the alias
/// accepts every TCP port.
pub(super) fn protocol(service: &Service, port: u16, udp: bool) -> Option<Protocol> {
    let any = || (service.config.alias.is_some() && !udp).then_some(Protocol::Auto);
    service.port_over(port, udp).map(|port| port.protocol).or_else(any)
}

pub(super) fn route_to_service(
    context: &Context<'_>,
    resolved: &ResolvedService<'_>,
    subset: Option<&str>,
    port: u16,
    decision: &mut RouteDecision,
) {
    let service = resolved.service;
    decision.service = Some(service.name.clone());
    decision.port = port;
    decision.subset = subset.map(str::to_owned);
    if let Some(alias) = resolved.alias {
        let text = format!("the Service {alias} is an alias of {}", service.name.name());
        decision.reasons.push(Reason::Note { text });
    }
    let offered = protocol(service, port, context.request.connection.udp).filter(|_| context.sees_port(service, port));
    let Some(protocol) = offered else {
        return decision.refuse(Reason::UnknownPort { port });
    };
    decision.protocol = protocol;
    let rules = context.destination_rules(service);
    let chosen = match (rules, subset) {
        (rules, None) => rules.map(|rules| (&rules.policy, None)),
        (rules, Some(name)) => match rules.and_then(|rules| rules.subsets.get(name)) {
            Some(subset) => Some((&subset.policy, Some(&subset.labels))),
            None => return decision.refuse(Reason::UnknownSubset { subset: name.to_owned() }),
        },
    };
    let configured = chosen.map(|(policies, _)| policies.of_port(port));
    if let (Some(policy), Some(rules)) = (configured, rules) {
        decision.policy = with_subject_alt_names(resolved.entry(), policy);
        decision.connect_timeout = decision.policy.pool.connect_timeout;
        decision.policy_origin = Some(rules.origin.clone());
        let object = rules.origin.clone();
        let subset = decision.subset.clone();
        decision.reasons.push(Reason::TrafficPolicy { object, subset });
    }
    affinity::apply_default(resolved, decision);
    if let Some(tls) = resolved.tls {
        let tls = ClientTls::Originate(Box::new(tls.clone()));
        decision.policy = Arc::new(TrafficPolicy { tls, ..TrafficPolicy::clone(&decision.policy) });
        decision.reasons.push(Reason::Note { text: "a BackendTLSPolicy requires TLS".to_owned() });
    }
    let labels = chosen.and_then(|(_, labels)| labels).unwrap_or(&targets::NO_LABELS);
    select_endpoints(context, resolved, (labels, configured.map(Arc::as_ref)), decision);
}

/// The names that a ServiceEntry requires of a server's certificate apply where the policy has none.
fn with_subject_alt_names(entry: Option<&ServiceEntryConfig>, policy: &Arc<TrafficPolicy>) -> Arc<TrafficPolicy> {
    let names = entry.map(|entry| &entry.subject_alt_names).filter(|names| !names.is_empty());
    match (names, &policy.tls) {
        (Some(names), ClientTls::Originate(tls)) if tls.subject_alt_names.is_empty() => {
            let mut named = TrafficPolicy::clone(policy);
            let mut tls = tls.clone();
            tls.subject_alt_names.clone_from(names);
            named.tls = ClientTls::Originate(tls);
            Arc::new(named)
        }
        _ => Arc::clone(policy),
    }
}

/// The pod that the client dialled, by its address or behind the name of a headless service.
fn dialled_pod(context: &Context<'_>, resolved: &ResolvedService<'_>) -> Option<std::net::IpAddr> {
    let of_headless = || {
        // The endpoints of such an entry may be the replicas of a database.
        let is_by_port = entries::connection_match(context, resolved.service) == Some(ConnectionMatch::Port);
        let address = context.request.connection.destination_ip.filter(|_| resolved.service.headless || is_by_port)?;
        let own = resolved.service.endpoints.iter().any(|endpoint| endpoint.has_address(address));
        let pods = || resolved.service.imports.values().flat_map(|import| &import.pods);
        let known = (own || pods().any(|pod| pod.addresses.contains(&address))).then_some(address);
        known.or_else(|| Some(lookup::at_virtual_address(resolved.service, address)?.address))
    };
    resolved.pod.map(|pod| pod.address).or_else(of_headless)
}

/// Decides whether a client that has dialled a pod needs exactly that pod. Returns `None` unless the pod belongs to a
/// headless Service.
fn client_choice(
    context: &Context<'_>,
    resolved: &ResolvedService<'_>,
    decision: &RouteDecision,
) -> Option<ClientChoice> {
    if !resolved.service.headless || resolved.entry().is_some() {
        return None;
    }

    let request = context.request;
    let names_service = request.http.is_some() && matches!(request.host, Host::Cluster(_) | Host::Clusterset(_));
    let may_move = names_service && decision.policy.balancer != Balancer::Passthrough;
    Some(if may_move { ClientChoice::PodOrService(service_scope(resolved)) } else { ClientChoice::Pod })
}

fn service_scope(resolved: &ResolvedService<'_>) -> ServiceScope {
    if resolved.clusterset { ServiceScope::Clusterset } else { ServiceScope::Cluster }
}

/// Whether a local pod is not ready, while another pod behind the same name is.
fn is_replaced_by_ready_pod(resolved: &ResolvedService<'_>, address: std::net::IpAddr) -> bool {
    let service = resolved.service;
    let is_unready = service.endpoints.iter().any(|endpoint| endpoint.has_address(address) && !endpoint.ready);
    let is_ready_elsewhere = || {
        let mut groups = service.imports.values().flat_map(|import| &import.groups);
        (resolved.clusterset || service.global) && groups.any(|group| group.healthy > 0)
    };
    is_unready && (service.endpoints.iter().any(|endpoint| endpoint.ready) || is_ready_elsewhere())
}

/// The identity of such a server is not known, and plain text instead of mTLS would be a silent downgrade.
fn to_original_destination(context: &Context<'_>, decision: &mut RouteDecision) {
    if targets::allows_unknown_identity(context, decision) {
        decision.outcome = RouteOutcome::Passthrough;
    } else {
        decision.refuse(Reason::NoEndpoint);
    }
}

/// Selects the endpoints with these labels.
fn select_endpoints(
    context: &Context<'_>,
    resolved: &ResolvedService<'_>,
    (labels, configured): (&Labels, Option<&TrafficPolicy>),
    decision: &mut RouteDecision,
) {
    if let Some(entry) = resolved.entry().filter(|entry| entry.resolution == Resolution::None) {
        decision.target_port = entry.target_ports.get(&decision.port).copied();
        if let Some(port) = decision.target_port {
            decision.reasons.push(Reason::Note { text: format!("{} sets targetPort {port}", entry.origin) });
        }
        return to_original_destination(context, decision);
    }

    let mut only = dialled_pod(context, resolved);
    decision.client_choice = only.and_then(|_| client_choice(context, resolved, decision));
    if matches!(decision.client_choice, Some(ClientChoice::PodOrService(_)))
        && only.take_if(|address| is_replaced_by_ready_pod(resolved, *address)).is_some()
    {
        decision.client_choice = None;
        decision.reasons.push(Reason::Note { text: "the dialled pod is not ready".to_owned() });
    }

    let scope = decision.backend_scope.clone();
    let dialled = context.request.connection.destination_ip;
    let is_virtual_pod = only.is_some() && dialled.and_then(crate::model::PodNumber::of_address).is_some();
    if decision.policy.balancer == Balancer::Passthrough && scope.is_none() && !is_virtual_pod {
        let of_service = dialled.is_none_or(|address| {
            resolved.service.cluster_addresses.contains(&address)
                || resolved.service.clusterset_addresses.contains(&address)
        });
        only = dialled.filter(|_| !of_service);
        if only.is_some_and(|address| !resolved.service.endpoints.iter().any(|endpoint| endpoint.has_address(address)))
        {
            return to_original_destination(context, decision);
        }
    }

    let filter = targets::EndpointFilter { labels, address: only, scope: scope.as_ref(), configured };
    // A request that gets the targets of a newer view has its hash already.
    if decision.affinity.is_none() {
        decision.affinity = affinity::of(context, &decision.policy.balancer);
    }
    let tiers = targets::tiers(context, resolved, &filter, decision);
    if tiers.is_empty() {
        decision.affinity = None;
        return decision.refuse(Reason::NoEndpoint);
    }

    if only.is_none() && resolved.entry().is_none() && context.call.is_none() {
        decision.balanced_over = Some(service_scope(resolved));
    }
    decision.outcome = RouteOutcome::Forward { tiers };
}
