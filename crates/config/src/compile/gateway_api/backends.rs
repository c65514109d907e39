//! Resolves the references of a route to Services, ServiceImports and the hosts of ServiceEntries.

use std::collections::BTreeSet;
use std::sync::Arc;

use federation_crds::gateway_api::{Backend, MirrorBackend};
use federation_crds::{Kind, Manifest};
use mesh::CollectTree as _;
use mesh::model::{BackendScope, Destination, Host, Namespace, ServiceName, ServicePort};

use super::hostnames;
use super::matches::hostname;
use super::problem::Problem;
pub(super) use crate::compile::failing::invalid;
use crate::resolve::Resolved;
use crate::resolve::gateway_api::GatewayApi;
use crate::resolve::hosts::{HostLookupError, cluster_service, clusterset_service};
use crate::resolve::owners::Owner;

const SERVICE: &str = "Service";

/// The proxies that run a route.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Caller<'a> {
    /// A Gateway of this namespace, which decides what Services its pods see.
    Gateway(&'a str),
    /// Their applications can call any backend themselves, so they need no ReferenceGrant (GEP-1294).
    Sidecars,
}

/// Resolves the backends of one route, and keeps what is wrong with them.
pub(super) struct Backends<'a> {
    pub(super) resolved: &'a Resolved<'a>,

    pub(super) route: &'a Manifest,
    pub(super) caller: Caller<'a>,
    pub(super) unresolved: Vec<Problem>,
}

/// A reference to a backend, and the path of its field.
#[derive(Clone, Copy)]
struct Reference<'a> {
    group: &'a str,
    kind: &'a str,
    namespace: Option<&'a str>,
    name: &'a str,
    port: Option<i32>,
    path: &'a str,
}

impl Backends<'_> {
    /// A reference that fails keeps its share of the requests, so that the others do not get it unnoticed.
    pub(super) fn destination(&mut self, backend: &Backend, path: &str) -> Destination {
        let Backend { group, kind, namespace, name, port, .. } = backend;
        let kind = kind.as_deref().unwrap_or(SERVICE);
        let reference = Reference { group, kind, namespace: namespace.as_deref(), name, port: *port, path };
        self.resolve(reference).unwrap_or_else(|problem| {
            let destination = invalid(&problem.message);
            self.unresolved.push(problem);
            destination
        })
    }

    /// A mirror whose reference fails gets no copies.
    pub(super) fn mirror(&mut self, backend: &MirrorBackend, path: &str) -> Option<Destination> {
        let MirrorBackend { group, kind, namespace, name, port } = backend;
        let kind = kind.as_deref().unwrap_or(SERVICE);
        let reference = Reference { group, kind, namespace: namespace.as_deref(), name, port: *port, path };
        self.resolve(reference).map_err(|problem| self.unresolved.push(problem)).ok()
    }

    fn resolve(&self, to: Reference<'_>) -> Result<Destination, Problem> {
        match Kind::find(to.group, to.kind) {
            Some(Kind::Service) => self.service(to, Host::Cluster),
            Some(Kind::ServiceImport) => self.service(to, Host::Clusterset),
            _ if [to.group, to.kind] == [hostnames::GROUP, hostnames::KIND] => self.hostname(to),
            _ => {
                let message = format!("{} of group {:?} cannot be a backend", to.kind, to.group);
                let hint = "use a Service, a ServiceImport of the group multicluster.x-k8s.io, or a Hostname of the group \
                            networking.istio.io";
                Err(Problem::new("InvalidKind", to.path, message, hint))
            }
        }
    }

    fn service(&self, to: Reference<'_>, as_host: fn(ServiceName) -> Host) -> Result<Destination, Problem> {
        let namespace = to.namespace.unwrap_or(self.route.namespace());
        let object = format!("{} {namespace}/{}", to.kind, to.name);
        self.require_grant(to, namespace)?;
        let not_found = |hint| to.missing(&format!("{object} not found"), hint);
        let name = Namespace::new(namespace).ok().and_then(|namespace| ServiceName::new(namespace, to.name).ok());
        let name = name.ok_or_else(|| not_found("check the name and the namespace"))?;
        // An alias could lead to any namespace without a grant.
        let local = self.resolved.services().get(&name);
        if local.is_some_and(|it| it.external_name.is_some()) {
            let hint = "refer to the Service that it stands for; for a host outside the cluster, use kind: Hostname";
            return Err(Problem::new("InvalidKind", to.path, format!("{object} has the type ExternalName"), hint));
        }
        let host = as_host(name.clone());
        let caller = self.namespace_of_caller();
        let ports = self.resolved.hosts.backend_ports(&host, caller).map_err(|error| match error {
            HostLookupError::NotVisible => to.hidden(&object, caller),
            HostLookupError::NotExported => not_found(error.hint()),
            HostLookupError::OnlyRemote => {
                not_found("other clusters export it: use group: multicluster.x-k8s.io and kind: ServiceImport")
            }
            HostLookupError::Unknown => not_found("check the name and the namespace"),
        })?;
        let port = to.port_among(&ports, &object)?;
        let Some(local) = local else { return Ok(Destination::new(host, Some(port))) };
        self.check_transport(to, &object, &local.ports)?;
        let scope = self.scope(to, None, self.resolved.owners.of_service(&name))?;
        Ok(Destination { scope, ..Destination::new(host, Some(port)) })
    }

    fn hostname(&self, to: Reference<'_>) -> Result<Destination, Problem> {
        let host = hostname(to.name, &format!("{}.name", to.path))?;
        let full = self.resolved.hosts.canonical(host.as_str());
        let of_cluster = cluster_service(&full).map(|name| (Kind::Service, name));
        if let Some((kind, name)) = of_cluster.or_else(|| Some((Kind::ServiceImport, clusterset_service(&full)?))) {
            let group = kind.descriptor().api.group;
            let namespace = Some(name.namespace().as_str());
            return self.resolve(Reference { group, kind: kind.as_str(), namespace, name: name.name(), ..to });
        }
        let users = [self.route.namespace(), self.namespace_of_caller()];
        let trusted = || users.into_iter().chain([self.resolved.mesh_config.root_namespace.as_str()]).collect();
        let mut namespaces: Vec<&str> = to.namespace.map_or_else(trusted, |named| vec![named]);
        namespaces.dedup();
        to.namespace.map_or(Ok(()), |named| self.require_grant(to, named))?;
        let (service, entry) = hostnames::find(self.resolved, &host, &namespaces, to.path)?;

        let object = entry.origin.to_string();
        let own = service.name.namespace();
        let mut owners = self.resolved.owners.of_endpoints(own, &service.endpoints);
        for user in users.into_iter().filter_map(|it| Namespace::new(it).ok()) {
            if !entry.visible_to.includes(&user) && (user != *own || user.as_str() == self.namespace_of_caller()) {
                return Err(to.hidden(&object, user.as_str()));
            }
            owners.extend(entry.hosts.iter().filter_map(|it| self.resolved.owners.of_name(own, &it.host, &user)));
        }
        let port = to.port_among(&service.ports.iter().map(|port| port.number).collect_tree(), &object)?;
        self.check_transport(to, &object, &service.ports)?;
        let scope = self.scope(to, Some(service.name.clone()), owners)?;
        Ok(Destination { scope, ..Destination::new(Host::External(host.to_string()), Some(port)) })
    }

    fn namespace_of_caller(&self) -> &str {
        if let Caller::Gateway(namespace) = self.caller { namespace } else { self.route.namespace() }
    }

    fn require_grant(&self, to: Reference<'_>, namespace: &str) -> Result<(), Problem> {
        let Reference { group, kind, name, path, .. } = to;
        if self.caller == Caller::Sidecars
            || GatewayApi::of(self.resolved).may_refer(self.route, [group, kind, namespace, name])
        {
            return Ok(());
        }
        let message = format!("no ReferenceGrant allows the {kind} {namespace}/{name}");
        Err(Problem::new("RefNotPermitted", path, message, self.grant_hint(namespace, &format!("the {kind}"))))
    }

    /// What a gateway may reach for a backend whose endpoints have these other owners. `None` is the default scope.
    fn scope(
        &self,
        to: Reference<'_>,
        entry: Option<ServiceName>,
        owners: BTreeSet<Owner>,
    ) -> Result<Option<Arc<BackendScope>>, Problem> {
        if self.caller == Caller::Sidecars || (entry.is_none() && owners.is_empty()) {
            return Ok(None);
        }
        let denied = |what: &str, hint: String| {
            Problem::new("RefNotPermitted", to.path, format!("an endpoint of {} {} {what}", to.kind, to.name), hint)
        };
        let granted = owners.into_iter().map(|owner| match owner {
            // An endpoint can have any port of any pod, so a grant for one Service is not enough.
            Owner::Namespace(it)
                if GatewayApi::of(self.resolved).may_refer(self.route, ["", SERVICE, it.as_str(), ""]) =>
            {
                Ok(it)
            }
            Owner::Namespace(it) => {
                let hint = format!("remove the endpoint, or {}", self.grant_hint(it.as_str(), "all Services"));
                Err(denied(&format!("belongs to the namespace {it}"), hint))
            }
            Owner::Node => Err(denied("has a link-local or unspecified address", "remove the endpoint".to_owned())),
        });
        Ok(Some(Arc::new(BackendScope { entry, granted: granted.collect::<Result<_, _>>()? })))
    }

    fn grant_hint(&self, namespace: &str, target: &str) -> String {
        let route = self.route;
        format!(
            "create a ReferenceGrant in {namespace} from the {}s of {} to {target}",
            route.kind(),
            route.namespace()
        )
    }

    fn check_transport(&self, to: Reference<'_>, object: &str, ports: &[ServicePort]) -> Result<(), Problem> {
        let is_udp = self.route.kind() == Kind::UdpRoute;
        let named = ports.iter().filter(|it| Some(it.number.into()) == to.port);
        match named.max_by_key(|it| it.protocol.is_udp() == is_udp) {
            Some(port) if port.protocol.is_udp() != is_udp => {
                let message = format!("port {} of {object} is not {}", port.number, if is_udp { "UDP" } else { "TCP" });
                Err(Problem::new("UnsupportedProtocol", to.path, message, "check the port's protocol in the Service"))
            }
            _ => Ok(()),
        }
    }
}

impl Reference<'_> {
    fn port_among(self, ports: &BTreeSet<u16>, object: &str) -> Result<u16, Problem> {
        self.port.and_then(|port| u16::try_from(port).ok()).filter(|port| ports.contains(port)).ok_or_else(|| {
            let message = match self.port {
                Some(port) => format!("{object} has no port {port}"),
                None => format!("the reference to {object} needs a port"),
            };
            self.missing(&message, &format!("set port to one of {:?}", Vec::from_iter(ports.iter().take(10))))
        })
    }

    fn hidden(self, object: &str, namespace: &str) -> Problem {
        self.missing(&format!("{object} is hidden from the namespace {namespace}"), HostLookupError::NotVisible.hint())
    }

    fn missing(self, message: &str, hint: &str) -> Problem {
        Problem::new("BackendNotFound", self.path, message, hint)
    }
}
