//! A proxy's own call to its destination: the hosts of key URLs, authorizers and collectors (ADR 24).
//!
//! Whoever answers such a call decides who gets in, or receives credentials. Therefore only the namespace that owns the
//! reference, the namespace that it names and the root namespace can define its host.

use federation_crds::Kind;
use mesh::model::{
    CallTarget, ExternalAuthorizer, Host, JwksSource, Namespace, ObjectRef, ProviderAddress, UrlServer,
    has_top_level_domain, may_mean_service,
};

use super::hosts::{Hosts, alias_target, normal};
use super::owners::Owners;
use super::store::Store;
use crate::finding::{Code, Finding, codes};
use crate::mesh_config::{MeshConfig, ROOT_NAMESPACE};
use crate::object;

/// Resolves the hosts of calls.
#[derive(Clone, Copy)]
pub(crate) struct Calls<'a> {
    pub(super) hosts: &'a Hosts<'a>,
    pub(super) store: &'a Store,
    pub(super) root: &'a str,
}

/// A host and a port, as an object has them.
pub(crate) struct Reference<'a> {
    /// The host in lower case, without a trailing dot.
    name: String,
    /// Whether the host has a trailing dot.
    absolute: bool,
    port: u16,
    /// The namespace of a name without a dot.
    namespace: &'a str,
    /// The namespace of `<namespace>/<host>`.
    qualifier: Option<&'a str>,
    /// The namespaces whose ServiceEntries apply, the preferred one first.
    trusted: Vec<&'a str>,
}

/// Why a call may not go where its author expects.
pub(crate) struct Problem {
    pub(crate) code: Code,
    pub(crate) message: String,
    pub(crate) hint: String,
}

impl<'a> Calls<'a> {
    /// The server of the keys of a RequestAuthentication in `namespace`; `None` if nothing is fetched.
    pub(crate) fn key_server(&self, keys: &JwksSource, namespace: &'a str) -> Option<CallTarget> {
        Some(self.resolve(&self.url_reference(UrlServer::of(keys.url()?)?, namespace)))
    }

    pub(crate) fn url_reference(&self, server: UrlServer, namespace: &'a str) -> Reference<'a> {
        let UrlServer { host: name, port, absolute, .. } = server;
        Reference { name, absolute, port, namespace, qualifier: None, trusted: vec![namespace, self.root] }
    }

    /// `user` is the namespace of the policy. It may define a host that MeshConfig leaves open, as for an authorizer that
    /// runs in each pod.
    pub(crate) fn provider_reference(&self, address: &'a ProviderAddress, user: Option<&'a str>) -> Reference<'a> {
        let (qualifier, host) = match address.service.rsplit_once('/') {
            Some((namespace, host)) => (Some(namespace), host),
            None => (None, address.service.as_str()),
        };
        let trusted = qualifier.into_iter().chain([self.root]).chain(user.filter(|_| qualifier.is_none())).collect();
        let namespace = qualifier.unwrap_or(ROOT_NAMESPACE);
        Reference {
            name: normal(host),
            absolute: host.ends_with('.'),
            port: address.port,
            namespace,
            qualifier,
            trusted,
        }
    }

    /// The authorizer of a policy in `namespace`, or why its host is unknown.
    pub(crate) fn authorizer(
        &self,
        of: &'a ExternalAuthorizer,
        namespace: &'a str,
    ) -> Result<ExternalAuthorizer, String> {
        let destination = self.provider(&of.destination, Some(namespace));
        if destination.target != Some(CallTarget::Outside) {
            return Ok(ExternalAuthorizer { destination, ..of.clone() });
        }
        let missing = || format!("the service {:?} with port {} was not found", destination.service, destination.port);
        let reference = self.provider_reference(&of.destination, Some(namespace));
        Err(format!("provider {:?}: {}", of.name, self.untrusted_definition(&reference).unwrap_or_else(missing)))
    }

    fn provider(&self, address: &'a ProviderAddress, user: Option<&'a str>) -> ProviderAddress {
        let reference = self.provider_reference(address, user);
        let target = self.resolve(&reference);
        let Reference { name, qualifier, .. } = reference;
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
        host.service().is_some_and(|service| self.store.has_service(service))
    }

    /// Why the proxies of `caller` cannot reach a target that exists. Without a caller, only the port is checked.
    pub(crate) fn obstacle(&self, target: &CallTarget, port: u16, caller: Option<&Namespace>) -> Option<Problem> {
        let problem = |message, hint| Some(Problem { code: codes::REFERENCED_RESOURCE_NOT_FOUND, message, hint });
        let (what, is_visible) = match target {
            CallTarget::Outside => return None,
            CallTarget::Service(host) => {
                let what = format!("the Service {}", host.text());
                let ports = self.hosts.service_ports(host);
                if !ports.is_empty() && !ports.contains(&port) {
                    let ports: Vec<_> = ports.iter().map(u16::to_string).collect();
                    let hint = format!("use one of the Service's ports: {}", ports.join(", "));
                    return problem(format!("{what} has no port {port}"), hint);
                }
                (what, self.hosts.visibility(host.service()?)?.includes(caller?))
            }
            CallTarget::Entry { namespace, host } => {
                let caller = caller?;
                let entries = self.hosts.entries_of(host);
                let mut entries =
                    entries.filter(|it| it.manifest.namespace() == namespace.as_str() && it.ports.contains(&port));
                let what = format!("the ServiceEntry for {host} in namespace {namespace}");
                (what, entries.any(|entry| entry.visible_to.includes(caller)))
            }
        };
        let caller = caller.filter(|_| !is_visible)?;
        problem(format!("{what} is not exported to namespace {caller}"), format!("add {caller} to its exportTo"))
    }

    /// Reports a name with one dot that is also the name of a Service in a namespace that the reference does not trust.
    pub(crate) fn ambiguity(&self, reference: &Reference<'_>) -> Option<Problem> {
        let Reference { name, absolute, qualifier, trusted, .. } = reference;
        let host = self.parse(reference).filter(|host| self.exists(host) && name.split('.').count() == 2)?;
        let is_trusted = trusted.contains(&host.service()?.namespace().as_str());
        if *absolute || qualifier.is_some() || is_trusted || self.has_entry(reference) {
            return None;
        }
        let full = host.text();
        let message = match has_top_level_domain(name) {
            true => format!("{name:?} ends with a top-level domain, so it does not refer to the Service {full}"),
            false => format!("{name:?} refers to the Service {full}, but could also be a name outside the cluster"),
        };
        let hint = format!("write {full:?} for the Service, or \"{name}.\" for a name outside the cluster");
        Some(Problem { code: codes::AMBIGUOUS_HOST, message, hint })
    }

    /// The message for a provider whose host is defined only where the reference does not look.
    fn untrusted_definition(&self, reference: &Reference<'_>) -> Option<String> {
        let name = &reference.name;
        if let Some(entry) = self.hosts.entries_of(name).find(|entry| entry.ports.contains(&reference.port)) {
            let namespace = entry.manifest.namespace();
            return Some(format!(
                "{name:?} is defined by a ServiceEntry in namespace {namespace}, which MeshConfig does not name; if that \
                 ServiceEntry is meant, set service to \"{namespace}/{name}\""
            ));
        }
        let full = self.parse(reference).filter(|host| self.exists(host))?.text();
        let why = match reference.qualifier {
            _ if self.has_entry(reference) => format!("its ServiceEntry has no port {}", reference.port),
            Some(namespace) => format!("namespace {namespace} does not define it"),
            None => "it is a name outside the cluster, and has no ServiceEntry".to_owned(),
        };
        Some(format!("{name:?} was not found: {why}; if the Service is meant, set service to {full:?}"))
    }

    fn parse(&self, reference: &Reference<'_>) -> Option<Host> {
        Some(Host::parse(&self.hosts.canonical(&reference.name), &Namespace::new(reference.namespace).ok()?))
    }

    /// Whether a trusted namespace has a ServiceEntry for the name or for its domain, with any port.
    fn has_entry(&self, Reference { name, trusted, .. }: &Reference<'_>) -> bool {
        let hosts = self.store.names_covering(Kind::ServiceEntry, name).into_iter().filter(|host| host != "*");
        hosts
            .flat_map(|host| self.hosts.entries_named(&host))
            .any(|entry| trusted.contains(&entry.manifest.namespace()))
    }

    pub(crate) fn resolve(&self, reference: &Reference<'_>) -> CallTarget {
        let Reference { name, absolute, port, qualifier, trusted, .. } = reference;
        let Some(host) = self.parse(reference) else { return CallTarget::Outside };
        if let Host::Address(address) = &host {
            let owner = Owners { store: self.store }.service_at(*address);
            return owner.map_or(CallTarget::Outside, |name| CallTarget::Service(Host::Cluster(name)));
        }
        let has_one_dot = name.split('.').count() == 2;
        let home = host.service().map(|service| service.namespace().as_str()).filter(|home| {
            qualifier.is_none_or(|named| named == *home)
                && may_mean_service(name, *absolute, trusted, self.has_entry(reference))
                && (self.exists(&host) || !has_one_dot)
        });
        let Some(home) = home else { return self.entry(name, *port, trusted).unwrap_or(CallTarget::Outside) };
        let trusted = [trusted.as_slice(), &[home]].concat();
        match self.exists(&host) {
            true => self.service(&host, *port, &trusted),
            false => self.entry(name, *port, &trusted).unwrap_or_else(|| CallTarget::Service(host.clone())),
        }
    }

    /// A Service that exists. One of type ExternalName names another host, which its namespace may define too.
    fn service(&self, host: &Host, port: u16, trusted: &[&str]) -> CallTarget {
        let mut last = host.clone();
        let mut aliases = Vec::new();
        for _ in 0..mesh::request::ALIASES_MAX {
            let Host::Cluster(name) = &last else { break };
            let Some((name, service)) = self.store.services().get_key_value(name) else { break };
            let Some(external_name) = &service.external_name else { break };
            aliases.push(name.namespace().as_str());
            last = alias_target(external_name, name, self.store);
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
pub(crate) fn resolve_collectors(config: &mut MeshConfig, calls: Calls<'_>, findings: &mut Vec<Finding>) {
    let origin =
        ObjectRef { kind: Kind::ConfigMap.to_string(), namespace: ROOT_NAMESPACE.into(), name: "istio".into() };
    for collector in config.telemetry.collectors_mut() {
        let written = collector.destination.clone();
        collector.destination = calls.provider(&written, None);
        let reference = calls.provider_reference(&written, None);
        let problems = match &collector.destination.target {
            Some(CallTarget::Outside) | None => {
                let hint = "until this is fixed, proxies send nothing to the collector".to_owned();
                let code = codes::REFERENCED_RESOURCE_NOT_FOUND;
                [calls.untrusted_definition(&reference).map(|message| Problem { code, message, hint }), None]
            }
            Some(target) => {
                // Only a warning, because the workloads of that namespace may not use the collector.
                let hidden = || {
                    let problem = calls
                        .store
                        .meshed_namespaces()
                        .iter()
                        .find_map(|it| calls.obstacle(target, written.port, Some(it)))?;
                    Some(Problem { code: codes::SCHEMA_WARNING, ..problem })
                };
                [calls.obstacle(target, written.port, None).or_else(hidden), calls.ambiguity(&reference)]
            }
        };
        for Problem { code, message, hint } in problems.into_iter().flatten() {
            let message = format!("collector {:?}: {message}", written.service);
            findings.push(object::finding(&origin, "data.mesh", code, message).hint(hint));
        }
    }
}
