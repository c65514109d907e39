//! Names that do not resolve: hosts, subsets, ports, gateways and delegates of routes, and hosts of DestinationRules.

use federation_crds::{Kind, Manifest};

use super::findings::Findings;
use super::subsets;
use crate::compile::istio::traffic::listed_host_names;
use crate::finding::codes;
use crate::object::key;
use crate::resolve::Resolved;
use crate::resolve::hosts::normal;
use crate::resolve::routes::{Backend, Route};

pub(super) fn check_route(resolved: &Resolved<'_>, route: &Route<'_>, findings: &mut Findings) {
    let mut check = RouteCheck { resolved, route, findings };
    check.parents();
    check.delegates();
    route.backends.iter().for_each(|backend| check.backend(backend));
}

/// Reports a DestinationRule for an unknown host, which has no effect.
pub(super) fn destination_rule(resolved: &Resolved<'_>, manifest: &Manifest, findings: &mut Findings) {
    let Manifest::DestinationRule(rule) = manifest else { return };
    let host = &rule.spec.host;
    if host.contains('*') {
        return;
    }
    if let Err(missing) = resolved.hosts.lookup(host, manifest.namespace())
        && !is_served_by_gateways(resolved, &normal(host), manifest.namespace())
    {
        let message = format!("host {host:?} not found");
        findings.add_for(manifest, codes::OBJECT_WITHOUT_EFFECT, "spec.host", message, missing.hint());
    }
}

/// Whether a rule of `namespace` is for a host that this cluster exports, or that `hostNames` leads to another cluster.
fn is_served_by_gateways(resolved: &Resolved<'_>, host: &str, namespace: &str) -> bool {
    let is_root = namespace == resolved.mesh_config.root_namespace;
    resolved.exporters_of(host).any(|service| is_root || service.namespace().as_str() == namespace)
        || listed_host_names(resolved).any(|(_, listed)| listed.name == host)
}

/// Checks one VirtualService.
struct RouteCheck<'a> {
    resolved: &'a Resolved<'a>,
    route: &'a Route<'a>,
    findings: &'a mut Findings,
}

impl RouteCheck<'_> {
    fn missing(&mut self, path: &str, message: String, hint: &str) {
        self.findings.add_for(self.route.manifest, codes::REFERENCED_RESOURCE_NOT_FOUND, path, message, hint);
    }

    fn parents(&mut self) {
        for parent in self.route.parents.iter().filter(|parent| parent.gateway.is_none()) {
            let hint = "apply the Gateway, or use <namespace>/<name> if it is in another namespace";
            self.missing(&parent.path, format!("Gateway {} not found", parent.name), hint);
        }
    }

    fn delegates(&mut self) {
        for (index, rule) in self.route.object.spec.http.iter().enumerate() {
            let Some(delegate) = &rule.delegate else { continue };
            let namespace = Some(delegate.namespace.as_str()).filter(|it| !it.is_empty());
            let namespace = namespace.unwrap_or(self.route.namespace.as_str());
            let name = &delegate.name;
            if self.resolved.object(&key(Kind::VirtualService, namespace, name)).is_none() {
                let hint = "apply the VirtualService that the rules are delegated to";
                let message = format!("VirtualService {namespace}/{name} not found");
                self.missing(&format!("spec.http[{index}].delegate"), message, hint);
            }
        }
    }

    fn backend(&mut self, Backend { path, destination, outcome }: &Backend<'_>) {
        let host = &destination.host;
        let subset = &destination.subset;
        let known = match outcome {
            Ok(known) => known,
            Err(why) => return self.missing(&format!("{path}.host"), format!("host {host:?} not found"), why.hint()),
        };
        if !subset.is_empty() && !subsets::has(self.resolved, host, &self.route.namespace, subset) {
            let hint =
                "add the subset to spec.subsets of a DestinationRule for the host; until then, these requests get 503";
            let message = format!("no DestinationRule for {host} defines subset {subset:?}");
            self.missing(&format!("{path}.subset"), message, hint);
        }
        let ports = || known.ports.iter().map(u16::to_string).collect::<Vec<_>>().join(", ");
        match destination.port.as_ref().and_then(|port| u16::try_from(port.number).ok()) {
            Some(port) if !known.ports.contains(&port) && !known.ports.is_empty() => {
                let hint = format!("available ports: {}", ports());
                self.missing(&format!("{path}.port"), format!("{host} has no port {port}"), &hint);
            }
            None if known.ports.len() > 1 && !self.is_own_host(host) => {
                let message = format!("{host} has several ports, but the destination does not specify one");
                let hint = &format!("set port.number to one of {}", ports());
                self.findings.add_for(self.route.manifest, codes::PORT_REQUIRED, path, message, hint);
            }
            _ => {}
        }
    }

    /// Whether the VirtualService is for this host: requests for it already have one of its ports.
    fn is_own_host(&self, host: &str) -> bool {
        let full_name = |host| self.resolved.hosts.full_name(host, &self.route.namespace);
        self.route.object.spec.hosts.iter().any(|own| full_name(own) == full_name(host))
    }
}
