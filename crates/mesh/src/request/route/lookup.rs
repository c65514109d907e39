//! Finds the service or ServiceEntry of a host.

use std::net::IpAddr;
use std::sync::Arc;

use super::context::Context;
use super::index;
use crate::model::{
    BackendScope, CLUSTER_ZONE, ClusterName, Host, HostRoutes, Import, ImportPod, OriginateTls, Resolution, Service,
    ServiceEntryConfig, ServiceName, SpiffeId,
};
use crate::request::ip_to_label;

/// The result of a lookup.
pub(super) enum LookupResult<'a> {
    Service(ResolvedService<'a>),
    /// A name of the mesh without a service.
    Unknown,
    /// An alias of this service, which the view does not have.
    Missing(ServiceName),
    NotInMesh,
}

/// A service or a ServiceEntry.
#[derive(Clone, Copy)]
pub(super) struct ResolvedService<'a> {
    pub(super) service: &'a Service,
    /// Whether the service was requested by its clusterset name or address.
    pub(super) clusterset: bool,
    /// A wildcard ServiceEntry; a service that is not in the view would win over it.
    pub(super) wildcard: bool,
    /// A pod of the service was dialled directly.
    pub(super) pod: Option<DialledPod>,
    /// The Service of type ExternalName by whose name it was found.
    pub(super) alias: Option<&'a ServiceName>,
    /// TLS that the route requires. It cannot be originated towards another cluster.
    pub(super) tls: Option<&'a OriginateTls>,
}

/// One pod that a client dialled by its own address.
#[derive(Clone, Copy)]
pub(super) struct DialledPod {
    pub(super) address: IpAddr,
    /// The service port that maps to the dialled port.
    pub(super) service_port: u16,
}

impl<'a> ResolvedService<'a> {
    fn of(service: &'a Service) -> Self {
        let wildcard = service.name.name().starts_with('*');
        Self { service, clusterset: false, wildcard, pod: None, alias: None, tls: None }
    }

    pub(super) fn entry(&self) -> Option<&'a ServiceEntryConfig> {
        self.service.config.entry.as_ref()
    }

    /// The routes of the Gateway API that decide this client's request or connection, if any do.
    pub(super) fn attached_routes(&self, context: &Context<'_>) -> Option<&'a HostRoutes> {
        let attached = self.service.config.attached.iter().find(|it| {
            it.clusterset == self.clusterset
                && it.ports.contains(&context.request.port)
                && it.consumer.as_ref().is_none_or(|namespace| context.is_in(namespace))
        })?;
        let applies = self.pod.is_none() && (context.request.http.is_some() || !attached.routes.tcp.is_empty());
        applies.then_some(&attached.routes)
    }
}

/// Looks a host up. A Service of type ExternalName is an alias, as in DNS: the routes and policies of its target apply
/// (Istio's `ENABLE_EXTERNAL_NAME_ALIAS`). A target outside of the mesh is reached by the Service's own entry.
pub(super) fn find<'a>(context: &Context<'a>, host: &Host) -> LookupResult<'a> {
    let mut found = find_host(context, host);
    for _ in 0..crate::request::ALIASES_MAX {
        let LookupResult::Service(resolved) = &found else { break };
        let Some(target) = &resolved.service.config.alias else { break };
        let alias = Some(&resolved.service.name);
        found = match (find_host(context, target), target.service()) {
            (LookupResult::Service(behind), _) => LookupResult::Service(ResolvedService { alias, ..behind }),
            (_, Some(missing)) => return LookupResult::Missing(missing.clone()),
            (_, None) => break,
        };
    }
    found
}

/// Looks up a backend of a Gateway. No alias and no other ServiceEntry stands in for it, and the client never chooses the
/// server.
pub(super) fn find_backend<'a>(context: &Context<'a>, host: &Host, scope: &BackendScope) -> LookupResult<'a> {
    let found = match (host, &scope.entry) {
        (Host::Clusterset(name), _) => return clusterset(context, name),
        (Host::Cluster(name), _) => service(context, name),
        (_, entry) => entry.as_ref().and_then(|name| context.view.service_entries.get(name)).map(Arc::as_ref),
    };
    let has_own_endpoints = |it: &ResolvedService<'_>| {
        it.service.config.alias.is_none() && it.entry().is_none_or(|entry| entry.resolution != Resolution::None)
    };
    found.map(ResolvedService::of).filter(has_own_endpoints).map_or(LookupResult::Unknown, LookupResult::Service)
}

/// The Gateway API attaches routes to a service's address, while Istio goes by the `Host` header. If the two lead to
/// different places and one of them has such routes, the address wins.
pub(super) fn by_dialled_address<'a>(context: &Context<'a>, named: LookupResult<'a>) -> LookupResult<'a> {
    let (LookupResult::Service(by_name), Some(address)) = (&named, context.request.connection.destination_ip) else {
        return named;
    };
    let service = by_name.service;
    let own = if by_name.clusterset { &service.clusterset_addresses } else { &service.cluster_addresses };
    if own.contains(&address) || matches!(context.request.host, Host::Address(dialled) if *dialled == address) {
        return named;
    }
    match find(context, &Host::Address(address)) {
        LookupResult::Service(dialled)
            if [by_name, &dialled].iter().any(|it| it.attached_routes(context).is_some()) =>
        {
            LookupResult::Service(dialled)
        }
        _ => named,
    }
}

fn find_host<'a>(context: &Context<'a>, host: &Host) -> LookupResult<'a> {
    let resolved = match host {
        Host::Clusterset(name) => return clusterset(context, name),
        Host::Invalid(_) | Host::Unresolved(_) => return LookupResult::Unknown,
        Host::Pod { service, cluster: Some(cluster), pod } => {
            let resolved = pod_named(context, service, Some(cluster), pod);
            return resolved.map_or(LookupResult::Unknown, LookupResult::Service);
        }
        Host::Pod { service, cluster: None, pod } => {
            pod_named(context, service, None, pod).or_else(|| entry_in_zone(context, &host.text()))
        }
        Host::Cluster(name) => match service(context, name) {
            Some(service) => Some(ResolvedService::of(service)),
            None => entry_named(context, name),
        },
        Host::External(host) => entry(context, host),
        Host::Address(address) => by_address(context, *address),
    };
    resolved.map_or(LookupResult::NotInMesh, LookupResult::Service)
}

/// A service that is not exported has no clusterset name, even in its own cluster (KEP-1645).
fn clusterset<'a>(context: &Context<'a>, name: &ServiceName) -> LookupResult<'a> {
    match service(context, name) {
        Some(service) if service.export.is_some() || !service.imports.is_empty() => {
            LookupResult::Service(ResolvedService { clusterset: true, ..ResolvedService::of(service) })
        }
        _ => LookupResult::Unknown,
    }
}

/// One pod by its name. `cluster.local` has names of local pods only.
fn pod_named<'a>(
    context: &Context<'a>,
    name: &ServiceName,
    cluster: Option<&ClusterName>,
    pod: &str,
) -> Option<ResolvedService<'a>> {
    let service = service(context, name)?;
    let shared = service.export.is_some() || !service.imports.is_empty();
    if cluster.is_some() && !shared {
        return None;
    }
    let other = cluster.filter(|cluster| Some(*cluster) != context.view.cluster());
    let at = |address: IpAddr| ip_to_label(address) == pod;
    let (address, service_port) = match other {
        Some(other) => {
            let import = service.imports.get(other)?;
            let named = |own: &&ImportPod| {
                own.hostname.as_deref().unwrap_or(&own.name) == pod || own.addresses.iter().any(|address| at(*address))
            };
            (*import.pods.iter().find(named)?.addresses.first()?, remote_service_port(context, import))
        }
        None => {
            let by_hostname = service.endpoints.iter().find(|own| own.hostname.as_deref() == Some(pod));
            let by_name = || service.endpoints.iter().find(|own| own.name == pod || own.addresses().any(at));
            let (endpoint, port) = (by_hostname.or_else(by_name)?, context.request.port);
            let leading = endpoint.ports.iter().find(|(_, own)| **own == port);
            (endpoint.address, leading.map_or(port, |(number, _)| *number))
        }
    };
    let pod = Some(DialledPod { address, service_port });
    Some(ResolvedService { clusterset: cluster.is_some(), pod, ..ResolvedService::of(service) })
}

/// A pod of another cluster by the address that the local cluster allocated.
fn of_remote_pod<'a>(context: &Context<'a>, address: IpAddr) -> Option<ResolvedService<'a>> {
    services_at(context, address).find_map(|service| {
        let has_pod = |import: &&Import| import.pods.iter().any(|pod| pod.addresses.contains(&address));
        let service_port = remote_service_port(context, service.imports.values().find(has_pod)?);
        let pod = Some(DialledPod { address, service_port });
        Some(ResolvedService { clusterset: true, pod, ..ResolvedService::of(service) })
    })
}

fn remote_service_port(context: &Context<'_>, import: &Import) -> u16 {
    import.service_port(context.request.port, context.request.connection.udp)
}

/// A ServiceEntry with a name of the cluster's zone, which it may write with the cluster's own domain.
fn entry_in_zone<'a>(context: &Context<'a>, host: &str) -> Option<ResolvedService<'a>> {
    entry(context, host).or_else(|| {
        let domain = context.workload()?.config.cluster_domain.as_deref()?;
        entry(context, &format!("{}{domain}", host.strip_suffix(CLUSTER_ZONE)?))
    })
}

/// A ServiceEntry whose host also reads as a service's name: `httpbin.org` is service `httpbin` of namespace `org` too.
fn entry_named<'a>(context: &Context<'a>, name: &ServiceName) -> Option<ResolvedService<'a>> {
    if context.view.service_entries.is_empty() {
        return None;
    }
    let (short, namespace) = (name.name(), name.namespace());
    let full = || entry_in_zone(context, &format!("{short}.{namespace}.svc.cluster.local"));
    let own = || context.is_in(namespace).then(|| entry(context, short)).flatten();
    entry(context, &format!("{short}.{namespace}")).or_else(full).or_else(own)
}

/// The ServiceEntry that the client sees: the exact host before the longest wildcard, then the client's own namespace first.
fn entry<'a>(context: &Context<'a>, host: &str) -> Option<ResolvedService<'a>> {
    let mut best: Option<((bool, usize, bool), &Service)> = None;
    for service in index::entries_for(context.view, host) {
        let name = service.name.name();
        let matches = match name.strip_prefix('*') {
            Some(suffix) => host.len() > suffix.len() && host.ends_with(suffix),
            None => name == host,
        };
        if !matches || !is_visible(context, service) || !context.may_use_entry(service) {
            continue;
        }
        let rank = (!name.starts_with('*'), name.len(), context.is_in(service.name.namespace()));
        if best.is_none_or(|(before, _)| rank > before) {
            best = Some((rank, service));
        }
    }
    best.map(|(_, service)| ResolvedService::of(service))
}

/// The service of a name, if the client sees it.
fn service<'a>(context: &Context<'a>, name: &ServiceName) -> Option<&'a Service> {
    context.view.services.get(name).map(Arc::as_ref).filter(|service| is_visible(context, service))
}

/// The services with this address, their own or a pod's, that the client sees.
fn services_at<'a>(context: &Context<'a>, address: IpAddr) -> impl Iterator<Item = &'a Service> {
    index::services_at(context.view, address).filter(|service| is_visible(context, service))
}

fn is_visible(context: &Context<'_>, service: &Service) -> bool {
    context.sees(&service.config.visible_to)
        && service.config.entry.as_ref().is_none_or(|entry| context.sees(&entry.visible_to))
}

fn by_address<'a>(context: &Context<'a>, address: IpAddr) -> Option<ResolvedService<'a>> {
    let of_service = services_at(context, address).find_map(|service| {
        let clusterset = service.clusterset_addresses.contains(&address);
        let found = clusterset || service.cluster_addresses.contains(&address);
        found.then(|| ResolvedService { clusterset, ..ResolvedService::of(service) })
    });
    let pod = || of_pod(context, address).or_else(|| of_remote_pod(context, address));
    let entry = || entry_at(context, address).or_else(|| by_sni(context));
    of_service.or_else(pod).or_else(|| entry().filter(|entry| may_claim(context, entry.service, address)))
}

/// Whether a ServiceEntry may take connections to an address. A third namespace must not redirect the connections between
/// a client and a meshed pod, or remove their mTLS.
fn may_claim(context: &Context<'_>, entry: &Service, address: IpAddr) -> bool {
    let namespace = entry.name.namespace();
    context.is_in(namespace) || meshed_pod(context, address).is_none_or(|(_, pod, _)| pod.namespace() == namespace)
}

/// Name and identity of the meshed pod that has an address, and whether mTLS is disabled at the dialled port. If the agent
/// has not reported the address, the endpoints of the known services tell.
pub(super) fn meshed_pod<'a>(context: &Context<'a>, address: IpAddr) -> Option<(&'a str, &'a SpiffeId, bool)> {
    let port = context.request.port;
    let endpoints = || {
        let all = index::services_at(context.view, address).flat_map(|service| &service.endpoints);
        all.filter(move |endpoint| endpoint.has_address(address))
    };
    let is_plain = endpoints().any(|endpoint| endpoint.plain_ports.contains(&port));
    match context.view.addresses.get(&address).and_then(|entry| entry.pod.as_ref()) {
        Some(pod) => Some((&pod.name, pod.identity.as_ref()?, is_plain || pod.plain_ports.contains(port))),
        None => endpoints().find_map(|endpoint| Some((endpoint.name.as_str(), endpoint.identity.as_ref()?, is_plain))),
    }
}

/// A pod by its own address, at a port that a service maps to. Of several services a headless one wins: its clients
/// dial pods.
fn of_pod<'a>(context: &Context<'a>, address: IpAddr) -> Option<ResolvedService<'a>> {
    let resolve = |service: &'a Service| {
        let dialled = service.endpoints.iter().filter(|endpoint| index::is_own_pod_at(service, endpoint, address));
        let mut ports = dialled.flat_map(|endpoint| &endpoint.ports);
        let (dialled_port, udp) = (context.request.port, context.request.connection.udp);
        let leads =
            |(number, port): &(&u16, &u16)| **port == dialled_port && service.port_over(**number, udp).is_some();
        let service_port = ports.find(leads).map(|(number, _)| *number)?;
        Some(ResolvedService { pod: Some(DialledPod { address, service_port }), ..ResolvedService::of(service) })
    };
    let mut services_at_address = services_at(context, address).filter_map(resolve);
    let first = services_at_address.next()?;
    Some(if first.service.headless {
        first
    } else {
        services_at_address.find(|resolved| resolved.service.headless).unwrap_or(first)
    })
}

/// ServiceEntries may share addresses and differ in ports; single addresses win over networks, small ones over large ones.
fn entry_at<'a>(context: &Context<'a>, address: IpAddr) -> Option<ResolvedService<'a>> {
    let mut best: Option<((bool, u16, bool), &Service)> = None;
    for service in context.view.service_entries.values() {
        let prefix = || {
            let networks = service.config.entry.iter().flat_map(|entry| &entry.networks);
            networks.filter(|network| network.contains(&address)).map(|network| u16::from(network.prefix_len())).max()
        };
        let exact = service.cluster_addresses.contains(&address).then_some(u16::MAX);
        let Some(closeness) = exact.or_else(prefix).filter(|_| is_visible(context, service)) else { continue };
        let offered = service.port(context.request.port).is_some();
        let rank = (offered, closeness, context.is_in(service.name.namespace()));
        if best.is_none_or(|(before, _)| rank > before) {
            best = Some((rank, service));
        }
    }
    best.map(|(_, service)| ResolvedService::of(service))
}

/// A TLS connection to an unknown address: the SNI selects the ServiceEntry.
fn by_sni<'a>(context: &Context<'a>) -> Option<ResolvedService<'a>> {
    let opaque = context.request.http.is_none();
    context.request.connection.sni.filter(|_| opaque).and_then(|sni| entry(context, &sni.to_ascii_lowercase()))
}
