//! A proxy's own call to its destination: the hosts of key URLs, authorizers and collectors (ADR 24).
//!
//! Whoever answers such a call decides who gets in, or receives credentials. Therefore only the namespace that owns the
//! reference, the namespace that it names and the root namespace can define its host.

use federation_crds::Kind;
use mesh::model::{CallTarget, ExternalAuthorizer, Host, JwksSource, Namespace, ObjectRef, ProviderAddress, UrlServer};

use super::hosts::{Hosts, alias_target, normal};
use crate::analyze::codes;
use crate::finding::Finding;
use crate::local::LocalCluster;
use crate::mesh_config::{MeshConfig, ROOT_NAMESPACE};
use crate::object;

/// Resolves the hosts of calls.
#[derive(Clone, Copy)]
pub(crate) struct Calls<'a> {
    pub(super) hosts: &'a Hosts<'a>,
    pub(super) local: &'a LocalCluster,
    pub(super) root: &'a str,
}

/// A host and a port, as an object has them.
struct Reference<'a> {
    /// The host in lower case.
    name: &'a str,
    port: u16,
    /// The namespace of a name without a dot.
    namespace: &'a str,
    /// The namespace of `<namespace>/<host>`.
    qualifier: Option<&'a str>,
    /// The namespaces whose ServiceEntries apply, the preferred one first.
    trusted: Vec<&'a str>,
}

impl Calls<'_> {
    /// The server of the keys of a RequestAuthentication in `namespace`; `None` if nothing is fetched.
    pub(crate) fn key_server(&self, keys: &JwksSource, namespace: &str) -> Option<CallTarget> {
        let UrlServer { host, port, .. } = UrlServer::of(keys.url()?)?;
        let trusted = vec![namespace, self.root];
        Some(self.resolve(Reference { name: &host, port, namespace, qualifier: None, trusted }))
    }

    /// The authorizer of a policy in `namespace`, or why its host is unknown. A policy's own namespace may define a host
    /// that MeshConfig leaves open, as for an authorizer that runs in each pod.
    pub(crate) fn authorizer(&self, of: &ExternalAuthorizer, namespace: &str) -> Result<ExternalAuthorizer, String> {
        let destination = self.provider(&of.destination, Some(namespace));
        if destination.target != Some(CallTarget::Outside) {
            return Ok(ExternalAuthorizer { destination, ..of.clone() });
        }
        let missing = || format!("the service {:?} with port {} was not found", destination.service, destination.port);
        Err(format!("provider {:?}: {}", of.name, self.foreign_entries(&destination).unwrap_or_else(missing)))
    }

    fn provider(&self, address: &ProviderAddress, user: Option<&str>) -> ProviderAddress {
        let (qualifier, name) = split(&address.service);
        let trusted = qualifier.into_iter().chain([self.root]).chain(user.filter(|_| qualifier.is_none())).collect();
        let namespace = qualifier.unwrap_or(ROOT_NAMESPACE);
        let target = self.resolve(Reference { name: &name, port: address.port, namespace, qualifier, trusted });
        // Nobody who writes `authz` means a Service that the root namespace does not have.
        let target = match target {
            CallTarget::Service(host) if qualifier.is_none() && !name.contains('.') && !self.exists(&host) => {
                CallTarget::Outside
            }
            target => target,
        };
        let host = match &target {
            CallTarget::Service(host) => host.clone(),
            CallTarget::Entry { host, .. } if *host == name => Host::External(name),
            CallTarget::Entry { .. } | CallTarget::Outside => address.host.clone(),
        };
        ProviderAddress { host, target: Some(target), ..address.clone() }
    }

    /// Whether a host is that of a local or imported service.
    pub(crate) fn exists(&self, host: &Host) -> bool {
        host.service().is_some_and(|service| self.hosts.services.contains_key(service))
    }

    /// The message for a provider whose host only namespaces define that it does not trust.
    fn foreign_entries(&self, address: &ProviderAddress) -> Option<String> {
        let (_, name) = split(&address.service);
        let mut entries = self.hosts.entries_of(&name).filter(|entry| entry.ports.contains(&address.port));
        let namespace = entries.next()?.manifest.namespace();
        Some(format!(
            "{name:?} is defined by a ServiceEntry in namespace {namespace}, which MeshConfig does not name; if that \
             ServiceEntry is meant, set service to \"{namespace}/{name}\""
        ))
    }

    fn resolve(&self, reference: Reference<'_>) -> CallTarget {
        let Reference { name, port, namespace, qualifier, mut trusted } = reference;
        let Ok(namespace) = Namespace::new(namespace) else { return CallTarget::Outside };
        let host = Host::parse(&self.hosts.canonical(name), &namespace);
        if let Host::Address(address) = &host {
            let owner = self.local.services.iter().find(|(_, service)| service.addresses.contains(address));
            return owner.map_or(CallTarget::Outside, |(name, _)| CallTarget::Service(Host::Cluster(name.clone())));
        }
        let Some(service) = host.service() else {
            return self.entry(name, port, &trusted).unwrap_or(CallTarget::Outside);
        };
        let exists = self.exists(&host);
        if name.split('.').count() != 2 {
            trusted.push(service.namespace().as_str());
            return match exists {
                true => self.service(&host, port, &trusted),
                false => self.entry(name, port, &trusted).unwrap_or(CallTarget::Service(host.clone())),
            };
        }
        // `login.corp` is a full name, and also the Service `login` of a namespace `corp`, which is the weaker claim.
        let is_trusted = |entry: &super::hosts::Entry<'_>| trusted.contains(&entry.manifest.namespace());
        let has_entry = self.hosts.entry_hosts.get(name).is_some_and(|entries| entries.iter().any(is_trusted));
        match exists && !has_entry && qualifier.is_none_or(|named| named == service.namespace().as_str()) {
            true => self.service(&host, port, &trusted),
            false => self.entry(name, port, &trusted).unwrap_or(CallTarget::Outside),
        }
    }

    /// A Service that exists. One of type ExternalName names another host, which its namespace may define too.
    fn service(&self, host: &Host, port: u16, trusted: &[&str]) -> CallTarget {
        let (mut last, mut aliases) = (host.clone(), Vec::new());
        for _ in 0..mesh::request::ALIASES_MAX {
            let Host::Cluster(name) = &last else { break };
            let Some((name, service)) = self.local.services.get_key_value(name) else { break };
            let Some(external_name) = &service.names.external_name else { break };
            aliases.push(name.namespace().as_str());
            last = alias_target(external_name, name, self.local);
        }
        let Host::External(name) = last else { return CallTarget::Service(host.clone()) };
        self.entry(&name, port, &[trusted, &aliases].concat()).unwrap_or_else(|| CallTarget::Service(host.clone()))
    }

    /// The first trusted namespace that has a ServiceEntry for the host and the port.
    fn entry(&self, name: &str, port: u16, trusted: &[&str]) -> Option<CallTarget> {
        let defines = |namespace: &&&str| {
            let mut entries = self.hosts.entries_of(name);
            entries.any(|entry| entry.manifest.namespace() == **namespace && entry.ports.contains(&port))
        };
        let namespace = Namespace::new(*trusted.iter().find(defines)?).ok()?;
        Some(CallTarget::Entry { namespace, host: name.to_owned() })
    }
}

/// Resolves the collectors of MeshConfig. They receive its credentials, so no workload's namespace may define them.
pub(super) fn resolve_collectors(config: &mut MeshConfig, calls: Calls<'_>, findings: &mut Vec<Finding>) {
    let origin =
        ObjectRef { kind: Kind::ConfigMap.to_string(), namespace: ROOT_NAMESPACE.into(), name: "istio".into() };
    for collector in config.telemetry.collectors_mut() {
        collector.destination = calls.provider(&collector.destination, None);
        if collector.destination.target == Some(CallTarget::Outside)
            && let Some(message) = calls.foreign_entries(&collector.destination)
        {
            let finding = object::finding(&origin, "data.mesh", codes::REFERENCED_RESOURCE_NOT_FOUND, message);
            findings.push(finding.hint("until this is fixed, proxies send nothing to the collector"));
        }
    }
}

/// The namespace and the host of `[<namespace>/]<host>`.
fn split(service: &str) -> (Option<&str>, String) {
    match service.rsplit_once('/') {
        Some((namespace, host)) => (Some(namespace), normal(host)),
        None => (None, normal(service)),
    }
}
