//! Attaches routes to the Services and ServiceImports that they name as parents (GEP-1294, GEP-1748).
//!
//! A route in the parent's namespace is for all clients. A route in another namespace is only for the clients there, and
//! for them replaces the former.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use federation_crds::gateway_api::ParentReference;
use federation_crds::{Kind, Manifest, ManifestKey};
use mesh::model::{AttachedRoutes, Host, MESH_GATEWAY, Namespace, Protocol, ServiceConfig, ServiceName};

use super::attach::PARENT_HINT;
use super::backends::Caller;
use super::hidden;
use super::problem::{Problem, overridden};
use super::room::Room;
use super::route::{CompiledRoute, parent_refs};
use super::route_parents::{REJECTIONS, routes_of};
use super::rules::merge;
use crate::finding::{Finding, codes};
use crate::object::{self, reference_of};
use crate::resolve::Resolved;
use crate::resolve::gateway_api::parent_key;

/// The kinds that can attach to a service. On one port, only routes of the first kind that has any are accepted.
const KINDS: [Kind; 3] = [Kind::GrpcRoute, Kind::HttpRoute, Kind::TcpRoute];

/// Whose calls a route is for. Consumers sort first, so that a proxy finds their routes before the producer's.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Audience {
    service: ServiceName,
    is_producer: bool,
    namespace: Namespace,
    clusterset: bool,
}

struct Attached<'a> {
    manifest: &'a Manifest,
    compiled: Arc<CompiledRoute>,
}

#[derive(Default)]
struct Attachments<'a> {
    routes: Vec<Attached<'a>>,
    /// Indexes into `routes` for each port.
    ports: BTreeMap<Audience, BTreeMap<u16, BTreeSet<usize>>>,
    /// By [`Audience::is_producer`]. The producer has a room of its own, which consumers cannot fill.
    rooms: BTreeMap<bool, Room<'a>>,
    closed_rooms: BTreeMap<bool, Room<'a>>,
    /// The ports at which every request gets 500.
    closed_ports: BTreeSet<(Audience, u16)>,
}

/// The routes of a service, whose `config` has those of VirtualServices.
pub(crate) fn of_service(
    resolved: &Resolved<'_>,
    service: &ServiceName,
    config: &ServiceConfig,
    findings: &mut Vec<Finding>,
) -> Vec<AttachedRoutes> {
    let mut routes = routes_of(resolved, Some(service));
    routes.sort_by_key(|route| KINDS.iter().position(|kind| *kind == route.kind()));
    let mut all = Attachments::default();
    let mut too_large = Vec::new();
    for manifest in &routes {
        let rules = CompiledRoute::of(resolved, manifest, Caller::Sidecars);
        all.routes.push(Attached { manifest, compiled: Arc::clone(&rules) });
        for (index, parent) in parent_refs(manifest).into_iter().flatten().enumerate() {
            let Some(key) = parent_key(manifest, parent).filter(|key| names(key, service)) else { continue };
            let path = format!("spec.parentRefs[{index}]");
            let Ok((audience, ports)) = select(resolved, manifest, (&key, parent), &path) else { continue };
            match rules.rejection.clone().map_or_else(|| all.add(&audience, ports.clone(), &path), Err) {
                Ok(found) => findings.extend(found.into_iter().chain(replaced(config, &audience, manifest, &path))),
                Err(problem) => {
                    if problem.reason == "TooManyRules" {
                        too_large.push((manifest, Arc::clone(&rules), audience, ports));
                    }
                    REJECTIONS.write(&resolved.graph, &manifest.key(), (index, problem));
                }
            }
        }
    }
    // Last, so that they take no port from a valid route of another kind.
    for (manifest, rules, audience, ports) in too_large {
        if let Some(closed) = &rules.closed {
            all.close(manifest, closed, &audience, ports);
        }
    }
    all.merge(findings)
}

fn names(parent: &ManifestKey, service: &ServiceName) -> bool {
    matches!(parent.kind, Kind::Service | Kind::ServiceImport)
        && [&parent.namespace, &parent.name] == [service.namespace().as_str(), service.name()]
}

/// The calls and ports that a parent reference stands for.
pub(super) fn select(
    resolved: &Resolved<'_>,
    route: &Manifest,
    (key, parent): (&ManifestKey, &ParentReference),
    path: &str,
) -> Result<(Audience, BTreeSet<u16>), Problem> {
    if !KINDS.contains(&route.kind()) {
        let hint = "use an HTTPRoute, a GRPCRoute or a TCPRoute";
        return Err(Problem::unsupported(path, "this kind of route cannot attach to a service", hint));
    }
    let missing = |what: &str, hint: &str| Problem::new("NoMatchingParent", path, format!("{key} {what}"), hint);
    let service = object::service_name(&Some(key.namespace.clone()), &Some(key.name.clone()));
    let (service, namespace) =
        service.zip(Namespace::new(route.namespace()).ok()).ok_or_else(|| missing("not found", PARENT_HINT))?;
    let clusterset = key.kind == Kind::ServiceImport;
    let host = if clusterset { Host::Clusterset(service.clone()) } else { Host::Cluster(service.clone()) };
    let mut ports =
        resolved.hosts.backend_ports(&host, namespace.as_str()).map_err(|it| missing("not found", it.hint()))?;
    let local = resolved.services().get(&service);
    if local.is_some_and(|it| it.headless || it.external_name.is_some()) {
        let message = format!("{key} has no address of its own");
        return Err(Problem::unsupported(path, message, "use a Service with a cluster IP, or a VirtualService"));
    }
    // Only the local Service tells the names and protocols of ports.
    let declared = |number: u16| local.iter().flat_map(|it| &it.ports).filter(move |it| it.number == number);
    ports.retain(|number| {
        parent.port.is_none_or(|port| port == i32::from(*number))
            && parent.section_name.as_ref().is_none_or(|name| declared(*number).any(|it| it.name == *name))
    });
    if ports.is_empty() {
        return Err(missing("has no such port", "check port and sectionName; the latter needs a local Service"));
    }
    let suits = |it: Protocol| it.is_http() || it == Protocol::Auto || (route.kind() == Kind::TcpRoute && !it.is_udp());
    ports.retain(|number| declared(*number).next().is_none() || declared(*number).any(|it| suits(it.protocol)));
    if ports.is_empty() {
        let hint = "set the port's appProtocol in the Service, or use another kind of route";
        return Err(Problem::unsupported(path, format!("the ports of {key} have another protocol"), hint));
    }
    Ok((Audience { is_producer: *service.namespace() == namespace, service, namespace, clusterset }, ports))
}

/// The findings of the VirtualServices that a route takes calls from. One of another namespace gets no finding itself.
fn replaced(config: &ServiceConfig, audience: &Audience, route: &Manifest, path: &str) -> Vec<Finding> {
    let all = config.clusterset_routes.as_ref().filter(|_| audience.clusterset).unwrap_or(&config.routes);
    let mut findings = Vec::new();
    for other in all.iter().filter(|it| audience.is_producer || it.visible_to.includes(&audience.namespace)) {
        let message =
            format!("{} takes precedence over {} on its ports of {}", route.key(), other.origin, audience.service);
        let hint = "move the rules of the VirtualService into the route, and delete it";
        if other.origin.namespace == route.namespace() {
            findings.push(object::finding(&other.origin, "spec.hosts", codes::ROUTE_OVERRIDDEN, &message).hint(hint));
        }
        findings.push(overridden(route, path.to_owned(), &message, hint));
    }
    findings
}

impl<'a> Attachments<'a> {
    /// Attaches the newest route to those of the ports that have no route of another kind.
    fn add(&mut self, audience: &Audience, mut ports: BTreeSet<u16>, path: &str) -> Result<Vec<Finding>, Problem> {
        let Some((Attached { manifest, compiled }, older)) = self.routes.split_last() else { return Ok(Vec::new()) };
        let taken = self.ports.entry(audience.clone()).or_default();
        let first = |port: &u16| Some(older.get(*taken.get(port)?.first()?)?.manifest);
        let is_rival = |it: &&Manifest| it.kind() != manifest.kind() || it.kind() == Kind::TcpRoute;
        let lost = ports.iter().find_map(|port| Some((port, first(port).filter(is_rival)?)));
        let lost = lost.map(|(port, rival)| format!("{} takes precedence on port {port}", rival.key()));
        let hint = "set port in the parent references, or remove one of the routes";
        ports.retain(|port| first(port).is_none_or(|it| it.kind() == manifest.kind()));
        if let Some(message) = lost.as_ref().filter(|_| ports.is_empty()) {
            return Err(Problem::new("Conflicted", path, message, hint));
        }
        let room = self.rooms.entry(audience.is_producer).or_insert_with(Room::of_service);
        if !room.take(manifest.namespace(), compiled.bytes * ports.len()) {
            let message = "the service has no room for more rules of this namespace";
            return Err(Problem::new(
                "TooManyRules",
                path,
                message,
                "use fewer matches, or set port in the parent reference",
            ));
        }
        for port in ports {
            taken.entry(port).or_default().insert(older.len());
        }
        Ok(lost.iter().map(|message| overridden(manifest, path.to_owned(), message, hint)).collect())
    }

    /// Attaches the closed form of a route. If that has no room either, the ports answer 500.
    fn close(&mut self, manifest: &'a Manifest, closed: &CompiledRoute, audience: &Audience, mut ports: BTreeSet<u16>) {
        let room = self.closed_rooms.entry(audience.is_producer).or_insert_with(Room::of_closed_routes);
        let compiled = if room.take(manifest.namespace(), closed.bytes * ports.len()) {
            closed.ranked_first()
        } else {
            ports.retain(|port| self.closed_ports.insert((audience.clone(), *port)));
            closed.widened_to_all()
        };
        for port in ports {
            self.ports.entry(audience.clone()).or_default().entry(port).or_default().insert(self.routes.len());
        }
        self.routes.push(Attached { manifest, compiled: Arc::new(compiled) });
    }

    /// Ports with the same routes share them.
    fn merge(self, findings: &mut Vec<Finding>) -> Vec<AttachedRoutes> {
        let mut attached = Vec::new();
        for (Audience { service, is_producer, namespace, clusterset }, ports) in self.ports {
            let mut by_routes: BTreeMap<BTreeSet<usize>, BTreeSet<u16>> = BTreeMap::new();
            for (port, routes) in ports {
                by_routes.entry(routes).or_default().insert(port);
            }
            for (indexes, ports) in by_routes {
                let routes = indexes.iter().map(|index| &self.routes[*index]);
                let Some(oldest) = routes.clone().next() else { continue };
                let routes = Arc::new(merge(
                    reference_of(oldest.manifest.key()),
                    MESH_GATEWAY,
                    routes.map(|it| &it.compiled.rules),
                ));
                findings.extend(hidden::findings(&routes, &service));
                let consumer = (!is_producer).then(|| namespace.clone());
                attached.push(AttachedRoutes { clusterset, consumer, ports, routes });
            }
        }
        attached
    }
}
