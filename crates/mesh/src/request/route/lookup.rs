//! Finds the service or ServiceEntry of a host.

use std::net::IpAddr;
use std::sync::Arc;

use super::context::Context;
use super::entries::{self, NamedBy};
use super::index;
use crate::model::{
    BackendScope, ClusterName, Endpoint, Host, HostRoutes, Import, ImportPod, OriginateTls, PodNumber, Protocol,
    Resolution, Service, ServiceEntryConfig, ServiceName, SpiffeId,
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
    pub(super) fn of(service: &'a Service) -> Self {
        let wildcard = service.name.name().starts_with('*');
        Self { service, clusterset: false, wildcard, pod: None, alias: None, tls: None }
    }

    pub(super) fn entry(&self) -> Option<&'a ServiceEntryConfig> {
        self.service.config.entry.as_ref().filter(|_| !self.skips_local_service())
    }

    /// Whether the client has asked for the exported service, and the local Service is no part of it.
    pub(super) fn skips_local_service(&self) -> bool {
        self.clusterset && self.service.is_outside_clusterset()
    }

    /// The local endpoints that the requested name leads to.
    pub(super) fn local_endpoints(&self) -> &'a [Endpoint] {
        if self.clusterset { self.service.clusterset_endpoints() } else { &self.service.endpoints }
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
pub(super) fn find<'a>(context: &Context<'a>, host: &Host, by: NamedBy) -> LookupResult<'a> {
    let mut found = find_host(context, host, by);
    for _ in 0..crate::request::ALIASES_MAX {
        let LookupResult::Service(resolved) = &found else { break };
        let target = resolved.service.config.alias.as_ref().filter(|_| !resolved.skips_local_service());
        let Some(target) = target else { break };
        let alias = Some(&resolved.service.name);
        found = match (find_host(context, target, by), target.service()) {
            (LookupResult::Service(behind), _) => LookupResult::Service(ResolvedService { alias, ..behind }),
            (missing @ LookupResult::Missing(_), _) => return missing,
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
/// different places and one of them has such routes, the address wins. As in Istio, it also wins at a port of a Service
/// that declares no protocol.
pub(super) fn by_dialled_address<'a>(context: &Context<'a>, named: LookupResult<'a>) -> LookupResult<'a> {
    let (LookupResult::Service(by_name), Some(address)) = (&named, context.request.connection.destination_ip) else {
        return named;
    };
    let service = by_name.service;
    let own = if by_name.clusterset { &service.clusterset_addresses } else { &service.cluster_addresses };
    if own.contains(&address) || matches!(context.request.host, Host::Address(dialled) if *dialled == address) {
        return named;
    }
    let is_undeclared = |dialled: &ResolvedService<'_>| {
        let port = dialled.service.port(context.request.port);
        dialled.pod.is_none() && dialled.entry().is_none() && port.is_some_and(|port| port.protocol == Protocol::Auto)
    };
    match find(context, &Host::Address(address), NamedBy::Client) {
        LookupResult::Service(dialled)
            if is_undeclared(&dialled)
                || [by_name, &dialled].iter().any(|it| it.attached_routes(context).is_some()) =>
        {
            LookupResult::Service(dialled)
        }
        _ => named,
    }
}

fn find_host<'a>(context: &Context<'a>, host: &Host, by: NamedBy) -> LookupResult<'a> {
    let resolved = match host {
        Host::Clusterset(name) => return clusterset(context, name),
        Host::Invalid(_) | Host::Unresolved(_) => return LookupResult::Unknown,
        Host::Pod { service, cluster: Some(cluster), pod } => {
            let resolved = pod_named(context, service, Some(cluster), pod);
            return resolved.map_or(LookupResult::Unknown, LookupResult::Service);
        }
        Host::Pod { service, cluster: None, pod } => pod_named(context, service, None, pod)
            .or_else(|| entries::in_zone(context, &host.text(), by).map(ResolvedService::of)),
        Host::Cluster(name) => {
            service(context, name).or_else(|| entries::like_service(context, name, by)).map(ResolvedService::of)
        }
        Host::External(host) => match context.view.service_of_host_name(host) {
            Some(name) => return by_host_name(context, name),
            None => entries::by_name(context, host, by).map(ResolvedService::of),
        },
        Host::Address(address) => by_address(context, *address),
    };
    resolved.map_or(LookupResult::NotInMesh, LookupResult::Service)
}

/// Looks up the service behind a name in `hostNames`. Such a name is an alias of a clusterset name, as in DNS. No
/// ServiceEntry can take it over.
fn by_host_name<'a>(context: &Context<'a>, name: &ServiceName) -> LookupResult<'a> {
    match clusterset(context, name) {
        LookupResult::Unknown => LookupResult::Missing(name.clone()),
        found => found,
    }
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
            let endpoints = if cluster.is_some() { service.clusterset_endpoints() } else { &service.endpoints };
            let by_hostname = endpoints.iter().find(|own| own.hostname.as_deref() == Some(pod));
            let by_name = || endpoints.iter().find(|own| own.name == pod || own.addresses().any(at));
            let endpoint = by_hostname.or_else(by_name)?;
            (endpoint.address, local_service_port(context, endpoint))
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

/// Looks up a local pod by the virtual address that other clusters have for it. Local clients dial such addresses
/// because clustered software passes them on.
fn of_virtual_address<'a>(context: &Context<'a>, address: IpAddr) -> Option<ResolvedService<'a>> {
    services_at(context, address).find_map(|service| {
        let endpoint = at_virtual_address(service, address)?;
        let pod = Some(DialledPod { address: endpoint.address, service_port: local_service_port(context, endpoint) });
        Some(ResolvedService { clusterset: true, pod, ..ResolvedService::of(service) })
    })
}

/// Finds the local pod that has a virtual address. A pod shares the address with its replacement, so a ready pod is
/// preferred.
pub(super) fn at_virtual_address(service: &Service, address: IpAddr) -> Option<&Endpoint> {
    let number = PodNumber::of_address(address)?;
    service.endpoints.iter().filter(|it| it.pod_number == Some(number)).max_by_key(|it| it.ready)
}

fn local_service_port(context: &Context<'_>, endpoint: &Endpoint) -> u16 {
    let port = context.request.port;
    endpoint.ports.iter().find(|(_, own)| **own == port).map_or(port, |(number, _)| *number)
}

fn remote_service_port(context: &Context<'_>, import: &Import) -> u16 {
    import.service_port(context.request.port, context.request.connection.udp)
}

/// The service of a name, if the client sees it.
fn service<'a>(context: &Context<'a>, name: &ServiceName) -> Option<&'a Service> {
    context.view.services.get(name).map(Arc::as_ref).filter(|service| context.sees_service(service))
}

/// The services with this address, their own or a pod's, that the client sees.
fn services_at<'a>(context: &Context<'a>, address: IpAddr) -> impl Iterator<Item = &'a Service> {
    index::services_at(context.view, address).filter(|service| context.sees_service(service))
}

fn by_address<'a>(context: &Context<'a>, address: IpAddr) -> Option<ResolvedService<'a>> {
    let of_service = services_at(context, address).find_map(|service| {
        let clusterset = service.clusterset_addresses.contains(&address);
        let found = clusterset || service.cluster_addresses.contains(&address);
        found.then(|| ResolvedService { clusterset, ..ResolvedService::of(service) })
    });
    let virtual_pod = || of_remote_pod(context, address).or_else(|| of_virtual_address(context, address));
    let pod = || of_pod(context, address).or_else(virtual_pod);
    let entry = || {
        let owner = meshed_pod(context, address).map(|(_, identity, _)| identity.namespace());
        entries::by_address(context, address, owner).map(ResolvedService::of)
    };
    of_service.or_else(pod).or_else(entry)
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
