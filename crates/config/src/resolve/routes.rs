//! Route to parent and backend: what the names in a VirtualService lead to.

use federation_crds::Manifest;
use federation_crds::istio::VirtualService;
use federation_crds::istio::virtual_service::Destination;
use mesh::model::{HostPattern, MESH_GATEWAY, Namespace, ServerHost};

use super::gateways::ResolvedGateway;
use super::hosts::{HostLookupError, KnownHost, intersection};
use super::{Resolved, gateway_names};

/// A VirtualService and its references.
pub(crate) struct Route<'r, 'a> {
    pub(crate) manifest: &'a Manifest,
    pub(crate) object: &'a VirtualService,
    pub(crate) namespace: Namespace,
    /// The Gateways of the object and of its matches.
    pub(crate) parents: Vec<Parent<'r, 'a>>,
    pub(crate) backends: Vec<Backend<'a>>,
}

/// A Gateway that a route names.
pub(crate) struct Parent<'r, 'a> {
    pub(crate) path: String,
    /// `<namespace>/<name>`.
    pub(crate) name: String,
    /// `None` if there is no such Gateway.
    pub(crate) gateway: Option<&'r ResolvedGateway<'a>>,
}

/// A destination of a route.
pub(crate) struct Backend<'a> {
    pub(crate) path: String,
    pub(crate) destination: &'a Destination,
    pub(crate) outcome: Result<KnownHost, HostLookupError>,
}

impl<'a> Resolved<'a> {
    /// The VirtualServices with the outcome of each reference. Compilation does not need the outcomes, because a rule for
    /// an unknown host is kept, so they are computed on request.
    pub(crate) fn routes(&self) -> impl Iterator<Item = Route<'_, 'a>> {
        self.manifests.iter().copied().filter_map(|manifest| {
            let Manifest::VirtualService(object) = manifest else { return None };
            let namespace = Namespace::new(manifest.namespace()).ok()?;
            let parent = |(path, name): (String, &String)| {
                let name = gateway_names::gateway(name, &namespace);
                Parent { path, gateway: self.gateways.get(&name), name }
            };
            let backend = |(path, destination): (String, &'a Destination)| Backend {
                path,
                destination,
                outcome: self.hosts.lookup(&destination.host, namespace.as_str()),
            };
            let parents = gateways(object).filter(|(_, name)| *name != MESH_GATEWAY).map(parent).collect();
            let backends = destinations(object).into_iter().map(backend).collect();
            Some(Route { manifest, object, namespace, parents, backends })
        })
    }
}

/// A host of a Gateway's server. `host` and `*/host` are for routes of every namespace, `./host` for those of `own`.
pub(crate) fn server_host(text: &str, own: &str) -> Option<ServerHost> {
    let (namespace, host) = text.split_once('/').unwrap_or(("*", text));
    let namespace = match namespace {
        "*" => None,
        "." => Some(Namespace::new(own).ok()?),
        other => Some(Namespace::new(other).ok()?),
    };
    Some(ServerHost { namespace, host: host.parse::<HostPattern>().ok()? })
}

/// The hosts that a server gives to a route of `namespace` for `host`: none, or the narrower of the two patterns.
pub(crate) fn attach(server: &ServerHost, namespace: &Namespace, host: &HostPattern) -> Option<HostPattern> {
    let is_allowed = server.namespace.as_ref().is_none_or(|allowed| allowed == namespace);
    intersection(&server.host, host).filter(|_| is_allowed).cloned()
}

fn gateways(object: &VirtualService) -> impl Iterator<Item = (String, &String)> {
    let own = object.spec.gateways.iter().enumerate().map(|(index, name)| (format!("spec.gateways[{index}]"), name));
    own.chain(object.spec.http.iter().enumerate().flat_map(|(rule, http)| {
        http.matches.iter().enumerate().flat_map(move |(number, wanted)| {
            let path = move |index| format!("spec.http[{rule}].match[{number}].gateways[{index}]");
            wanted.gateways.iter().enumerate().map(move |(index, name)| (path(index), name))
        })
    }))
}

fn destinations(object: &VirtualService) -> Vec<(String, &Destination)> {
    let (spec, mut found) = (&object.spec, Vec::new());
    for (index, rule) in spec.http.iter().enumerate() {
        for (number, route) in rule.route.iter().enumerate() {
            found.push((format!("spec.http[{index}].route[{number}].destination"), &route.destination));
        }
        found.push((format!("spec.http[{index}].mirror"), &rule.mirror));
        for (number, mirror) in rule.mirrors.iter().enumerate() {
            found.push((format!("spec.http[{index}].mirrors[{number}].destination"), &mirror.destination));
        }
    }
    let tls = spec.tls.iter().enumerate().map(|(index, rule)| ("tls", index, &rule.route));
    for (list, index, routes) in tls.chain(spec.tcp.iter().enumerate().map(|(index, rule)| ("tcp", index, &rule.route)))
    {
        for (number, route) in routes.iter().enumerate() {
            found.push((format!("spec.{list}[{index}].route[{number}].destination"), &route.destination));
        }
    }
    found.into_iter().filter_map(|(path, destination)| Some((path, destination.as_ref()?))).collect()
}
