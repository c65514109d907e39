//! Backend to host: the services and ServiceEntries of a cluster, with short names resolved as in Istio.

mod lookup;

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::sync::Arc;

use federation_crds::{Kind, Manifest};
use mesh::CollectTree as _;
use mesh::model::{Host, HostPattern, Namespace, ServiceName, Visibility, canonical_host};

use super::stage::{Stage, Subject};
use super::store::Store;

pub(crate) use lookup::{HostLookupError, KnownHost};

const CLUSTER_SUFFIX: &str = ".svc.cluster.local";
const CLUSTERSET_SUFFIX: &str = ".svc.clusterset.local";

/// The known services and hosts.
pub(crate) struct Hosts<'a> {
    pub(super) store: &'a Store,
}

/// A ServiceEntry.
#[derive(PartialEq)]
pub(crate) struct Entry {
    pub(crate) manifest: Manifest,
    pub(crate) visible_to: Visibility,
    pub(super) ports: BTreeSet<u16>,
}

impl<'a> Hosts<'a> {
    /// Makes the hosts of a ServiceEntry known.
    pub(crate) fn index_entry(store: &Store, subject: &Subject) {
        let Subject::Object(key) = subject else { return };
        let Some(Manifest::ServiceEntry(entry)) = store.object(key) else { return };
        entry.spec.hosts.iter().for_each(|host| store.index_host(&normal(host), key));
    }

    /// Whether a ServiceEntry has exactly this host or wildcard, in lower case.
    pub(crate) fn has_entry(&self, host: &str) -> bool {
        self.store.has_objects_for(Kind::ServiceEntry, host)
    }

    /// Those ServiceEntries.
    pub(crate) fn entries_named(&self, host: &str) -> Vec<Arc<Entry>> {
        let entries = self.store.memo(Stage::Objects, &host.to_owned(), |store, host| {
            let entry = |manifest: &Manifest| {
                let Manifest::ServiceEntry(object) = manifest else { return None };
                let namespace = Namespace::new(manifest.namespace()).ok()?;
                let ports = object.spec.ports.iter().filter_map(|port| u16::try_from(port.number).ok()).collect_tree();
                let visible_to = store.scoping.visibility(Kind::ServiceEntry, &object.spec.export_to, &namespace);
                Some(Arc::new(Entry { manifest: manifest.clone(), visible_to, ports }))
            };
            Vec::from_iter(store.objects_for(Kind::ServiceEntry, host).into_iter().filter_map(entry))
        });
        entries.to_vec()
    }

    /// The local and imported services that a host or wildcard names.
    pub(crate) fn services_covered_by(&self, pattern: &HostPattern) -> BTreeSet<ServiceName> {
        let Some(suffix) = pattern.as_str().strip_prefix('*') else {
            return self.service_named(pattern.as_str()).into_iter().collect_tree();
        };
        // Most wildcards are for other domains, and must not depend on every service.
        if !suffix.ends_with(".local") && !".local".ends_with(suffix) {
            return BTreeSet::new();
        }
        let all = self.store.services().iter().map(|it| it.0).chain(self.store.imported().iter().map(|it| it.0));
        all.filter(|it| covers(pattern, &cluster_host(it)) || covers(pattern, &it.clusterset_host()))
            .cloned()
            .collect_tree()
    }

    /// The local or imported service with this full name.
    pub(crate) fn service_named(&self, host: &str) -> Option<ServiceName> {
        cluster_service(host).or_else(|| clusterset_service(host)).filter(|name| self.store.has_service(name))
    }

    /// The namespaces that see a service; `None` if it is neither local nor imported.
    pub(crate) fn visibility(&self, name: &ServiceName) -> Option<Cow<'a, Visibility>> {
        let local = self.store.services().get(name).map(|service| Cow::Borrowed(&service.visible_to));
        let of_import = || Cow::Owned(self.store.scoping.visibility(Kind::Service, &[], name.namespace()));
        local.or_else(|| self.store.imported().contains_key(name).then(of_import))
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
        canonical_host(host, self.store.cluster_domain.as_deref())
    }

    /// The full name as clients write it. Gateways compare it with the host or SNI of a request as it is.
    pub(crate) fn requested_name(&self, host: &str, namespace: &Namespace) -> String {
        let name = self.full_name(host, namespace);
        match (name.strip_suffix(CLUSTER_SUFFIX), &self.store.cluster_domain) {
            (Some(service), Some(domain)) if name != normal(host) => format!("{service}.svc.{domain}"),
            _ => name,
        }
    }

    /// Resolves the host of a destination.
    pub(crate) fn host(&self, host: &str, namespace: &Namespace) -> Host {
        let name = self.full_name(host, namespace);
        match (cluster_service(&name), clusterset_service(&name)) {
            // A ServiceEntry may have a name in the cluster's zone if no Service has it.
            (Some(service), _) if self.store.has_service(&service) || !self.has_entry(&name) => Host::Cluster(service),
            (_, Some(service)) => Host::Clusterset(service),
            _ => Host::External(name),
        }
    }

    /// Whether a host is that of a ServiceEntry. Another namespace cannot take over a short name of the namespace's own
    /// Service this way, which would detach its routes and TLS settings.
    fn means_entry(&self, host: &str, labels: &[&str], namespace: &Namespace) -> bool {
        if !self.has_entry(host) {
            return false;
        }
        let own = namespace.as_str();
        let is_own_service = match labels {
            [name] => self.is_service(name, own),
            [name, of] | [name, of, "svc"] => *of == own && self.is_service(name, own),
            _ => false,
        };
        !is_own_service || self.entries_named(host).iter().any(|entry| entry.manifest.namespace() == own)
    }

    fn is_service(&self, name: &str, namespace: &str) -> bool {
        service(name, namespace).is_some_and(|service| self.store.has_service(&service))
    }
}

/// The target of a Service of type ExternalName. A CNAME is a full name, so only full names of services match services:
/// `httpbin.org` is not the service `httpbin` of a namespace `org`.
pub(crate) fn alias_target(external_name: &str, alias: &ServiceName, store: &Store) -> Host {
    let name = normal(&canonical_host(external_name, store.cluster_domain.as_deref()));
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

pub(crate) fn normal(host: &str) -> String {
    host.trim_end_matches('.').to_ascii_lowercase()
}
