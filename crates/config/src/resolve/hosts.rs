//! Backend to host: the services and ServiceEntries of a cluster, with short names resolved as in Istio.

mod lookup;

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use federation_crds::{Kind, Manifest};
use mesh::CollectTree as _;
use mesh::model::{Host, HostPattern, Namespace, ServiceName, Visibility, canonical_host};

use super::scoping::Scoping;
use crate::resolve::input::ImportedService;
use crate::resolve::local::LocalCluster;

pub(crate) use lookup::{HostLookupError, KnownHost};

const CLUSTER_SUFFIX: &str = ".svc.cluster.local";
const CLUSTERSET_SUFFIX: &str = ".svc.clusterset.local";

/// The known services and hosts.
pub(crate) struct Hosts<'a> {
    local: &'a LocalCluster,
    imported: &'a BTreeMap<ServiceName, ImportedService>,
    /// Decides which namespaces see an imported service.
    scoping: Scoping,
    /// The ServiceEntries of each host or wildcard, in lower case.
    pub(crate) entry_hosts: BTreeMap<String, Vec<Entry<'a>>>,
}

/// A ServiceEntry.
#[derive(Clone)]
pub(crate) struct Entry<'a> {
    pub(crate) manifest: &'a Manifest,
    pub(crate) visible_to: Visibility,
    pub(super) ports: BTreeSet<u16>,
}

impl<'a> Hosts<'a> {
    pub(super) fn new(
        manifests: &[&'a Manifest],
        local: &'a LocalCluster,
        imported: &'a BTreeMap<ServiceName, ImportedService>,
        scoping: &Scoping,
    ) -> Self {
        let mut entry_hosts: BTreeMap<String, Vec<Entry<'a>>> = BTreeMap::new();
        for manifest in manifests.iter().copied() {
            let Manifest::ServiceEntry(object) = manifest else { continue };
            let Ok(namespace) = Namespace::new(manifest.namespace()) else { continue };
            let ports = object.spec.ports.iter().filter_map(|port| u16::try_from(port.number).ok()).collect_tree();
            let visible_to = scoping.visibility(Kind::ServiceEntry, &object.spec.export_to, &namespace);
            let entry = Entry { manifest, visible_to, ports };
            object.spec.hosts.iter().for_each(|host| entry_hosts.entry(normal(host)).or_default().push(entry.clone()));
        }
        Self { local, imported, scoping: scoping.clone(), entry_hosts }
    }

    /// The names of all local and imported services.
    pub(crate) fn services(&self) -> BTreeSet<&'a ServiceName> {
        self.local.services.keys().chain(self.imported.keys()).collect_tree()
    }

    /// Whether a service is local or imported.
    pub(crate) fn has_service(&self, name: &ServiceName) -> bool {
        self.local.services.contains_key(name) || self.imported.contains_key(name)
    }

    /// The namespaces that see a service; `None` if it is neither local nor imported.
    pub(crate) fn visibility(&self, name: &ServiceName) -> Option<Cow<'a, Visibility>> {
        let local = self.local.services.get(name).map(|service| Cow::Borrowed(&service.visible_to));
        let of_import = || Cow::Owned(self.scoping.visibility(Kind::Service, &[], name.namespace()));
        local.or_else(|| self.imported.contains_key(name).then(of_import))
    }

    /// The full name of a host in an object of `namespace`. Without a dot it is a service of that namespace; with one it is a
    /// full name, as in Istio, unless it is `<service>.<namespace>` of an existing service.
    pub(crate) fn full_name(&self, host: &str, namespace: &Namespace) -> String {
        let host = normal(host);
        let labels: Vec<&str> = host.split('.').collect();
        if host == "*" || host.parse::<std::net::IpAddr>().is_ok() || self.means_entry(&host, &labels, namespace) {
            return host;
        }
        match labels.as_slice() {
            [name] => format!("{name}.{namespace}{CLUSTER_SUFFIX}"),
            [name, other, "svc"] => format!("{name}.{other}{CLUSTER_SUFFIX}"),
            [name, other] if self.is_service(name, other) => format!("{name}.{other}{CLUSTER_SUFFIX}"),
            _ => self.canonical(&host).into_owned(),
        }
    }

    /// A name or wildcard with `cluster.local` in place of the cluster's own domain.
    pub(crate) fn canonical<'h>(&self, host: &'h str) -> Cow<'h, str> {
        canonical_host(host, self.local.cluster_domain.as_deref())
    }

    /// The full name as clients write it. Gateways compare it with the host or SNI of a request as it is.
    pub(crate) fn requested_name(&self, host: &str, namespace: &Namespace) -> String {
        let name = self.full_name(host, namespace);
        match (name.strip_suffix(CLUSTER_SUFFIX), &self.local.cluster_domain) {
            (Some(service), Some(domain)) if name != normal(host) => format!("{service}.svc.{domain}"),
            _ => name,
        }
    }

    /// Resolves the host of a destination.
    pub(crate) fn host(&self, host: &str, namespace: &Namespace) -> Host {
        let name = self.full_name(host, namespace);
        match (cluster_service(&name), clusterset_service(&name)) {
            // A ServiceEntry may have a name in the cluster's zone if no Service has it.
            (Some(service), _) if self.has_service(&service) || !self.entry_hosts.contains_key(&name) => {
                Host::Cluster(service)
            }
            (_, Some(service)) => Host::Clusterset(service),
            _ => Host::External(name),
        }
    }

    /// Whether a host is that of a ServiceEntry. Another namespace cannot take over a short name of the namespace's own
    /// Service this way, which would detach its routes and TLS settings.
    fn means_entry(&self, host: &str, labels: &[&str], namespace: &Namespace) -> bool {
        let Some(entries) = self.entry_hosts.get(host) else { return false };
        let own = namespace.as_str();
        let is_own_service = match labels {
            [name] => self.is_service(name, own),
            [name, of] | [name, of, "svc"] => *of == own && self.is_service(name, own),
            _ => false,
        };
        !is_own_service || entries.iter().any(|entry| entry.manifest.namespace() == own)
    }

    fn is_service(&self, name: &str, namespace: &str) -> bool {
        service(name, namespace).is_some_and(|service| self.has_service(&service))
    }
}

/// The target of a Service of type ExternalName. A CNAME is a full name, so only full names of services match services:
/// `httpbin.org` is not the service `httpbin` of a namespace `org`.
pub(crate) fn alias_target(external_name: &str, alias: &ServiceName, local: &LocalCluster) -> Host {
    let name = normal(&canonical_host(external_name, local.cluster_domain.as_deref()));
    let in_zone = |zone: &&str| name.strip_suffix(*zone).is_some_and(|rest| rest.ends_with('.'));
    match [mesh::model::CLUSTER_ZONE, mesh::model::CLUSTERSET_ZONE].iter().any(in_zone) {
        true => Host::parse(&name, alias.namespace()),
        false => Host::External(name),
    }
}

/// The service whose `….svc.cluster.local` this is.
pub(crate) fn cluster_service(host: &str) -> Option<ServiceName> {
    let (name, namespace) = host.strip_suffix(CLUSTER_SUFFIX)?.split_once('.')?;
    service(name, namespace)
}

/// The service whose `….svc.clusterset.local` this is.
pub(crate) fn clusterset_service(host: &str) -> Option<ServiceName> {
    let (name, namespace) = host.strip_suffix(CLUSTERSET_SUFFIX)?.split_once('.')?;
    service(name, namespace)
}

/// `….svc.cluster.local` of a service.
pub(crate) fn cluster_host(service: &ServiceName) -> String {
    format!("{}.{}{CLUSTER_SUFFIX}", service.name(), service.namespace())
}

/// Whether a pattern covers a host, which may itself be a wildcard.
pub(crate) fn covers(pattern: &HostPattern, host: &str) -> bool {
    pattern.as_str() == host || pattern.matches(host)
}

/// The more specific of two patterns, if the other one covers it.
pub(crate) fn intersection<'h>(one: &'h HostPattern, other: &'h HostPattern) -> Option<&'h HostPattern> {
    if covers(one, other.as_str()) { Some(other) } else { covers(other, one.as_str()).then_some(one) }
}

fn service(name: &str, namespace: &str) -> Option<ServiceName> {
    ServiceName::new(Namespace::new(namespace).ok()?, name).ok()
}

pub(super) fn normal(host: &str) -> String {
    host.trim_end_matches('.').to_ascii_lowercase()
}
