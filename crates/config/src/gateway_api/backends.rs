//! Resolves the references of a route to Services and ServiceImports.

use federation_crds::gateway_api::{Backend, MirrorBackend};
use federation_crds::{Kind, Manifest};
use mesh::model::{Destination, Host, Namespace, ServiceName};

use super::problem::Problem;
use crate::resolve::Resolved;
use crate::resolve::hosts::HostLookupError;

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

/// A destination whose requests get 500, and whose connections are closed.
pub(super) fn invalid(why: &str) -> Destination {
    Destination::new(Host::Unresolved(why.to_owned()), None)
}

impl Backends<'_> {
    /// A reference that fails keeps its share of the requests, so that the others do not get it unnoticed.
    pub(super) fn destination(&mut self, backend: &Backend, path: &str) -> Destination {
        let Backend { group, kind, namespace, name, port, .. } = backend;
        self.resolve((group, kind.as_deref()), (namespace.as_deref(), name), *port, path).unwrap_or_else(|problem| {
            let destination = invalid(&problem.message);
            self.unresolved.push(problem);
            destination
        })
    }

    /// A mirror whose reference fails gets no copies.
    pub(super) fn mirror(&mut self, backend: &MirrorBackend, path: &str) -> Option<Destination> {
        let MirrorBackend { group, kind, namespace, name, port } = backend;
        let resolved = self.resolve((group, kind.as_deref()), (namespace.as_deref(), name), *port, path);
        resolved.map_err(|problem| self.unresolved.push(problem)).ok()
    }

    fn resolve(
        &self,
        (group, kind): (&str, Option<&str>),
        (namespace, name): (Option<&str>, &str),
        port: Option<i32>,
        path: &str,
    ) -> Result<Destination, Problem> {
        let (kind, own) = (kind.unwrap_or("Service"), self.route.namespace());
        let namespace = namespace.unwrap_or(own);
        let as_host = match Kind::find(group, kind) {
            Some(Kind::Service) => Host::Cluster,
            Some(Kind::ServiceImport) => Host::Clusterset,
            _ => {
                let hint = "use a Service, or group: multicluster.x-k8s.io and kind: ServiceImport";
                return Err(Problem::new(
                    "InvalidKind",
                    path,
                    format!("{kind} of group {group:?} cannot be a backend"),
                    hint,
                ));
            }
        };
        let object = format!("{kind} {namespace}/{name}");
        let (is_allowed, of_caller) = match self.caller {
            Caller::Gateway(home) => {
                (self.resolved.gateway_api.may_refer(self.route, [group, kind, namespace, name]), home)
            }
            Caller::Sidecars => (true, own),
        };
        if !is_allowed {
            let hint = format!(
                "create a ReferenceGrant in {namespace} from the {}s of {own} to the {kind}",
                self.route.kind()
            );
            return Err(Problem::new("RefNotPermitted", path, format!("no ReferenceGrant allows the {object}"), hint));
        }
        let missing = |message: String, hint: &str| Problem::new("BackendNotFound", path, message, hint);
        let service = Namespace::new(namespace).ok().and_then(|namespace| ServiceName::new(namespace, name).ok());
        let service =
            service.ok_or_else(|| missing(format!("{object} not found"), "check the name and the namespace"))?;
        // An alias could lead to any namespace without a grant.
        let local = self.resolved.local.services.get(&service);
        if local.is_some_and(|it| it.names.external_name.is_some()) {
            let hint = "refer to the Service that it stands for; for hosts outside the cluster, use a VirtualService";
            return Err(Problem::new("InvalidKind", path, format!("{object} has the type ExternalName"), hint));
        }
        let host = as_host(service);
        let ports = self.resolved.hosts.backend_ports(&host, of_caller).map_err(|error| match error {
            HostLookupError::NotVisible => {
                missing(format!("{object} is hidden from the namespace {of_caller}"), error.hint())
            }
            HostLookupError::NotExported => missing(format!("{object} not found"), error.hint()),
            HostLookupError::OnlyRemote => missing(
                format!("{object} not found"),
                "other clusters export it: use group: multicluster.x-k8s.io and kind: ServiceImport",
            ),
            HostLookupError::Unknown => missing(format!("{object} not found"), "check the name and the namespace"),
        })?;
        let number =
            port.and_then(|port| u16::try_from(port).ok()).filter(|port| ports.contains(port)).ok_or_else(|| {
                let message = port.map_or_else(
                    || format!("the reference to {object} needs a port"),
                    |port| format!("{object} has no port {port}"),
                );
                missing(message, &format!("set port to one of {:?}", Vec::from_iter(ports.iter().take(10))))
            })?;
        let is_udp = self.route.kind() == Kind::UdpRoute;
        let transports =
            || local.iter().flat_map(|it| &it.ports).filter(|it| it.number == number).map(|it| it.protocol.is_udp());
        if transports().next().is_some() && transports().all(|it| it != is_udp) {
            let transport = if is_udp { "UDP" } else { "TCP" };
            let hint = "check the port's protocol in the Service";
            return Err(Problem::new(
                "UnsupportedProtocol",
                path,
                format!("port {number} of {object} is not {transport}"),
                hint,
            ));
        }
        Ok(Destination::new(host, Some(number)))
    }
}
