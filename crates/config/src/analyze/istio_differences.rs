//! Settings that deliberately send requests elsewhere than Istio does. docs/migrate/differences.md gives the reasons.

use std::collections::{BTreeMap, BTreeSet};

use federation_crds::istio::service_entry::Resolution;
use federation_crds::istio::{DestinationRule, ServiceEntry};
use federation_crds::{Kind, Manifest};
use incremental::Table;
use mesh::CollectTree as _;
use mesh::model::{HostPattern, Namespace, Protocol, ServiceConfig};

use super::findings::Findings;
use crate::finding::codes;
use crate::resolve::Resolved;
use crate::resolve::hosts::cluster_service;
use crate::resolve::routes::Route;
use crate::resolve::stage::Stage;

/// The wildcards of the VirtualServices for sidecars that have no HTTP rules.
const WITHOUT_HTTP: Table<str, ()> = Table::declare();

pub(super) fn check_route(resolved: &Resolved<'_>, route: &Route<'_>, findings: &mut Findings) {
    Check { resolved, manifest: route.manifest, namespace: &route.namespace, findings }.virtual_service(route);
}

pub(super) fn check_object(resolved: &Resolved<'_>, manifest: &Manifest, findings: &mut Findings) {
    let Ok(namespace) = &manifest.namespace().parse() else { return };
    let mut check = Check { resolved, manifest, namespace, findings };
    match manifest {
        Manifest::DestinationRule(rule) => check.destination_rule(rule),
        Manifest::ServiceEntry(entry) => check.service_entry(entry),
        _ => {}
    }
}

/// In Istio, the most specific rule of a namespace hides later rules even from the clients that it does not apply to.
pub(super) fn hiding_rules(config: &ServiceConfig, findings: &mut Findings) {
    let mut hiding = BTreeMap::new();
    let general = config.destinations.iter().rev().find(|it| it.of_service && !it.is_default() && !it.is_private());
    for same in config.destinations.chunk_by(|a, b| a.origin.namespace == b.origin.namespace) {
        let first = &same[0];
        let next = same[1..].iter().find(|it| it.workload_selector.is_empty() && !it.is_default());
        if !first.workload_selector.is_empty() && next.is_none() && general.is_some() {
            hiding.insert(&first.origin, "spec.workloadSelector");
        } else if first.of_service && !first.is_private() && !first.visible_to.is_everywhere() && next.is_some() {
            hiding.insert(&first.origin, "spec.exportTo");
        }
    }
    for (object, path) in hiding {
        let message = "other clients use the next rule for the host; in Istio, this rule can hide it".to_owned();
        let hint = "add a rule for the other clients, with the same namespace and host";
        findings.add(object.clone(), codes::DIFFERS_FROM_ISTIO, path, message, hint);
    }
}

fn hides_services(resolved: &Resolved<'_>) -> bool {
    *resolved.memo(Stage::Reports, &(), |resolved, (), _| {
        let is_hidden = |name| resolved.hosts.visibility(&name).is_some_and(|to| !to.is_everywhere());
        !resolved.objects(&[Kind::Sidecar]).is_empty()
            || resolved.hosts.services_covered_by(&HostPattern::any()).into_iter().any(is_hidden)
    })
}

/// The check of one object.
struct Check<'r, 'a> {
    resolved: &'r Resolved<'a>,
    manifest: &'r Manifest,
    namespace: &'r Namespace,
    findings: &'r mut Findings,
}

impl Check<'_, '_> {
    fn virtual_service(&mut self, route: &Route<'_>) {
        for backend in &route.backends {
            let path = format!("{}.host", backend.path);
            self.partial_name(&path, &backend.destination.host);
            let hosts = &self.resolved.hosts;
            let name = hosts.full_name(&backend.destination.host, self.namespace);
            let is_entry =
                backend.outcome.as_ref().is_ok_and(|known| known.service.is_none() && !known.ports.is_empty());
            if is_entry && !hosts.has_entry(&name) && hosts.entries_of(&name).next().is_some() {
                let message = format!("only a wildcard ServiceEntry has {name:?}, so Istio responds with 503");
                self.add(&path, message, "name the wildcard, or add a ServiceEntry for the host");
            }
        }
        let spec = &route.object.spec;
        if !route.is_for_sidecars() {
            return;
        }
        self.implied_ports(route);
        self.wildcards(route);
        let resolved = self.resolved;
        for (index, host) in spec.hosts.iter().enumerate() {
            let path = format!("spec.hosts[{index}]");
            self.partial_name(&path, host);
            let name = resolved.hosts.full_name(host, self.namespace);
            let is_unregistered = !name.ends_with(".local") && !resolved.hosts.has_entry(&name);
            if is_unregistered && !spec.http.is_empty() {
                let message =
                    format!("no ServiceEntry has {host:?}: its routes apply at every port, in Istio only at 80");
                self.add(&path, message, "add a ServiceEntry with the ports of the host");
            }
            let Some(service) = cluster_service(&name).and_then(|it| resolved.services().get(&it)) else {
                continue;
            };
            for port in service.ports.iter().filter(|port| Protocol::is_declared_tls(Some(&port.name), None)) {
                let is_port = |number: i64| number == 0 || number == i64::from(port.number);
                let mut rules = spec.tcp.iter().map(|rule| &rule.matches);
                if let Some(rule) = rules.position(|all| all.is_empty() || all.iter().any(|it| is_port(it.port))) {
                    let message = format!("also applies to the TLS port {} of {host}, unlike in Istio", port.number);
                    self.add(&format!("spec.tcp[{rule}]"), message, "match the other ports, or use a tls rule");
                }
            }
        }
    }

    /// Istio gives each host of a wildcard to one VirtualService, and matches other hosts by name only in some cases.
    fn wildcards(&mut self, Route { object, .. }: &Route<'_>) {
        for (index, host) in object.spec.hosts.iter().enumerate().filter(|(_, host)| host.starts_with('*')) {
            let path = &format!("spec.hosts[{index}]");
            if object.spec.http.is_empty() {
                WITHOUT_HTTP.write(&self.resolved.graph, host, ());
            } else if WITHOUT_HTTP.has(&self.resolved.graph, host) {
                let message = format!("in Istio, a VirtualService for {host:?} without HTTP rules can hide these");
                self.add(path, message, "merge the VirtualServices");
            } else if host.ends_with(".local") && hides_services(self.resolved) {
                let message = "can apply to other hidden Services than in Istio".to_owned();
                self.add(path, message, "name the Services that a Sidecar or exportTo hides from their clients");
            }
        }
    }

    /// Istio's sidecars keep the requested port, even if the destination has only another one.
    fn implied_ports(&mut self, route: &Route<'_>) {
        let hosts = route.object.spec.hosts.iter();
        let known = hosts.filter_map(|host| self.resolved.hosts.lookup(host, self.namespace.as_str()).ok());
        let requested: BTreeSet<u16> = known.flat_map(|known| known.ports).collect_tree();
        for backend in
            route.backends.iter().filter(|it| it.destination.port.is_none() && it.path.starts_with("spec.http"))
        {
            let only = backend.outcome.as_ref().ok().filter(|it| it.ports.len() == 1).and_then(|it| it.ports.first());
            if let Some(port) = only.filter(|port| !requested.is_empty() && !requested.contains(port)) {
                let message = format!("gets requests at its only port {port}; Istio's sidecars respond with 503");
                self.add(&backend.path, message, "set port.number");
            }
        }
    }

    fn destination_rule(&mut self, rule: &DestinationRule) {
        self.partial_name("spec.host", &rule.spec.host);
        let export_to = &rule.spec.export_to;
        let is_root = self.namespace.as_str() == self.resolved.mesh_config.root_namespace;
        if is_root && export_to.len() > 1 && export_to.iter().any(|it| it == ".") {
            let message = "Istio ignores \".\" beside other namespaces in the root namespace".to_owned();
            self.add("spec.exportTo", message, "write the name of the root namespace instead");
        }
        let of_subsets = rule.spec.subsets.iter().flat_map(|subset| &subset.traffic_policy);
        let mut settings =
            rule.spec.traffic_policy.iter().chain(of_subsets).flat_map(|policy| {
                policy.tls.iter().chain(policy.port_level_settings.iter().flat_map(|port| &port.tls))
            });
        if rule.spec.workload_selector.is_none() && settings.any(|tls| !tls.credential_name.is_empty()) {
            let message = "is missing: sidecars that cannot read credentialName fail, where Istio's send plain text";
            self.add("spec.workloadSelector", message.to_owned(), "select the workloads that originate TLS");
        }
    }

    fn service_entry(&mut self, entry: &ServiceEntry) {
        let spec = &entry.spec;
        for (index, host) in spec.hosts.iter().enumerate() {
            let Some(service) = cluster_service(host).filter(|it| self.resolved.has_service(it)) else {
                continue;
            };
            let message = format!("clients that see Service {service} use it; in Istio, this entry can replace it");
            self.add(
                &format!("spec.hosts[{index}]"),
                message,
                "use another host, and route to it with a VirtualService",
            );
        }
        for (index, port) in spec.ports.iter().enumerate().filter(|_| spec.addresses.is_empty()) {
            let path = &format!("spec.ports[{index}]");
            let declared = Some(port.protocol.as_str()).filter(|protocol| !protocol.is_empty());
            let is_by_name = Protocol::declared(Some(&port.name), declared).is_http()
                || Protocol::is_declared_tls(Some(&port.name), declared);
            let hint = "set spec.addresses, or the protocol HTTP or TLS";
            if port.protocol.eq_ignore_ascii_case("udp") || (is_by_name && declared.is_some()) {
                continue;
            }
            if is_by_name {
                let message = "its name sets the protocol; Istio ignores the name, and allows TCP to every server";
                self.add(path, message.to_owned(), "set the protocol");
            } else if spec.resolution == Resolution::None {
                let message = format!("matches the connections to port {} of every server", port.number);
                self.findings.add_for(self.manifest, codes::ENTRY_WITHOUT_ADDRESSES, path, message, hint);
            } else {
                let message = format!(
                    "gets the connections to port {} of other servers if it has TLS or a route, or with REGISTRY_ONLY; \
                     in Istio, always",
                    port.number
                );
                self.add(path, message, hint);
            }
        }
    }

    /// Istio takes every name with a dot literally.
    fn partial_name(&mut self, path: &str, host: &str) {
        let full = self.resolved.hosts.requested_name(host, self.namespace);
        if host.contains('.') && !full.eq_ignore_ascii_case(host) {
            self.add(path, format!("{host:?} means {full}, but Istio does not complete it"), "write the full name");
        }
    }

    fn add(&mut self, path: &str, message: String, hint: &str) {
        self.findings.add_for(self.manifest, codes::DIFFERS_FROM_ISTIO, path, message, hint);
    }
}
