//! Route to parent and backend: what the names in a VirtualService lead to.

use std::sync::Arc;

use federation_crds::istio::VirtualService;
use federation_crds::istio::gateway::Gateway;
use federation_crds::istio::virtual_service::Destination;
use federation_crds::{Kind, Manifest};
use mesh::model::{HostPattern, MESH_GATEWAY, Namespace, ServerHost};

use super::hosts::{HostLookupError, KnownHost, intersection};
use super::{Resolved, gateway_names};
use crate::object::key;

/// A VirtualService and its references.
pub(crate) struct Route<'a> {
    pub(crate) manifest: &'a Manifest,
    pub(crate) object: &'a VirtualService,
    pub(crate) namespace: Namespace,
    /// The Gateways of the object and of its matches.
    pub(crate) parents: Vec<Parent>,
    pub(crate) backends: Vec<Backend<'a>>,
}

/// A Gateway that a route names.
pub(crate) struct Parent {
    pub(crate) path: String,
    /// `<namespace>/<name>`.
    pub(crate) name: String,
    /// `None` if there is no such Gateway.
    pub(crate) gateway: Option<Arc<Gateway>>,
}

/// A destination of a route.
pub(crate) struct Backend<'a> {
    pub(crate) path: String,
    pub(crate) destination: &'a Destination,
    pub(crate) outcome: Result<KnownHost, HostLookupError>,
}

impl<'a> Route<'a> {
    /// A VirtualService with the outcome of each reference. Compilation does not need the outcomes, because a rule for an
    /// unknown host is kept.
    pub(crate) fn of(resolved: &Resolved<'_>, manifest: &'a Manifest) -> Option<Self> {
        let Manifest::VirtualService(object) = manifest else { return None };
        let namespace = Namespace::new(manifest.namespace()).ok()?;
        let parent = |(path, name): (String, &String)| {
            let name = gateway_names::gateway(name, &namespace);
            let found = name
                .split_once('/')
                .and_then(|(namespace, name)| resolved.object(&key(Kind::Gateway, namespace, name)));
            let gateway = if let Some(Manifest::Gateway(it)) = found { Some(Arc::clone(it)) } else { None };
            Parent { path, gateway, name }
        };
        let backend = |(path, destination): (String, &'a Destination)| Backend {
            path,
            destination,
            outcome: resolved.hosts.lookup(&destination.host, namespace.as_str()),
        };
        let parents = gateways(object).filter(|(_, name)| *name != MESH_GATEWAY).map(parent).collect();
        let backends = destinations(object).into_iter().map(backend).collect();
        Some(Self { manifest, object, namespace, parents, backends })
    }

    pub(crate) fn is_for_sidecars(&self) -> bool {
        let gateways = &self.object.spec.gateways;
        gateways.is_empty() || gateways.iter().any(|it| it == MESH_GATEWAY)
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
