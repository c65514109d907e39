//! Whether a host exists for a namespace, and why not.

use std::collections::BTreeSet;
use std::sync::Arc;

use federation_crds::Kind;
use mesh::CollectTree as _;
use mesh::model::{Host, Namespace, ServiceName};

use super::{Entry, Hosts, alias_target};

/// A host that exists.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct KnownHost {
    /// Port numbers of the host.
    pub(crate) ports: BTreeSet<u16>,
    /// The service; `None` for the host of a ServiceEntry.
    pub(crate) service: Option<ServiceName>,
}

/// The target of a Service of type ExternalName.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct AliasTarget {
    /// The last name of the alias chain.
    pub(crate) host: String,
    /// Whether the target is a service or a ServiceEntry host, whose routes and policies then apply.
    pub(crate) in_mesh: bool,
}

/// Why a host lookup failed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum HostLookupError {
    /// The host does not exist.
    Unknown,
    /// Only remote clusters have the service, but the name is cluster-local.
    OnlyRemote,
    /// A clusterset name of a service that no cluster exports to this one.
    NotExported,
    /// The ServiceEntry or Service is not exported to the namespace.
    NotVisible,
}

impl HostLookupError {
    pub(crate) fn hint(self) -> &'static str {
        match self {
            Self::Unknown => "use the name of a Service, or add a ServiceEntry for the host",
            Self::OnlyRemote => {
                "other clusters export it: use <service>.<namespace>.svc.clusterset.local, or label a Service \
                 isthmus.dev/global: \"true\""
            }
            Self::NotExported => "add a ServiceExport in a cluster that has the Service",
            Self::NotVisible => {
                "add the namespace to exportTo of the ServiceEntry, or of the Service (annotation \
                 networking.istio.io/exportTo); defaultServiceExportTo and discoverySelectors in MeshConfig can \
                 also hide hosts"
            }
        }
    }
}

impl Hosts<'_> {
    /// The target of a host, if it is a Service of type ExternalName.
    pub(crate) fn alias_target(&self, host: &str, namespace: &str) -> Option<AliasTarget> {
        let external_name = |host: &Host| {
            let Host::Cluster(name) = host else { return None };
            Some(alias_target(self.store.services().get(name)?.external_name.as_ref()?, name, self.store))
        };
        let mut host = external_name(&self.host(host, &Namespace::new(namespace).ok()?))?;
        for _ in 0..mesh::request::ALIASES_MAX {
            host = external_name(&host).unwrap_or(host);
        }
        let text = host.text();
        let in_mesh = !matches!(host, Host::External(_)) || self.entries_of(&text).next().is_some();
        Some(AliasTarget { in_mesh, host: text })
    }

    /// Looks up a host that an object in `namespace` names.
    pub(crate) fn lookup(&self, host: &str, namespace: &str) -> Result<KnownHost, HostLookupError> {
        let own = Namespace::new(namespace).map_err(|_| HostLookupError::Unknown)?;
        match self.alias_target(host, namespace) {
            Some(AliasTarget { host, in_mesh: true }) => self.named(&host, &own),
            // An external host is reachable at every port.
            Some(AliasTarget { in_mesh: false, .. }) => Ok(KnownHost { ports: BTreeSet::new(), service: None }),
            None => self.named(host, &own),
        }
    }

    /// The ServiceEntries for a full name: those with the name itself, then those with a wildcard for it.
    pub(crate) fn entries_of(&self, name: &str) -> impl Iterator<Item = Arc<Entry>> {
        self.store.names_covering(Kind::ServiceEntry, name).into_iter().flat_map(|host| self.entries_named(&host))
    }

    /// The ports of a local or imported service; empty if they are unknown or if any port can be called.
    pub(crate) fn service_ports(&self, host: &Host) -> BTreeSet<u16> {
        let is_alias = |name| self.store.services().get(name).is_some_and(|it| it.external_name.is_some());
        let known = match host {
            Host::Cluster(name) if !is_alias(name) => self.cluster(name),
            Host::Clusterset(name) => self.clusterset(name),
            _ => None,
        };
        known.map(|known| known.ports).unwrap_or_default()
    }

    /// The ports of a Service or ServiceImport that a gateway of this namespace sends to. No ServiceEntry can stand in for it.
    pub(crate) fn backend_ports(&self, host: &Host, namespace: &str) -> Result<BTreeSet<u16>, HostLookupError> {
        let own = Namespace::new(namespace).map_err(|_| HostLookupError::Unknown)?;
        self.service(host, &own).map(|known| known.ports)
    }

    /// A service wins over a ServiceEntry, as it does in the proxies.
    fn named(&self, host: &str, namespace: &Namespace) -> Result<KnownHost, HostLookupError> {
        let service = self.service(&self.host(host, namespace), namespace);
        service.or_else(|missing| {
            let name = self.full_name(host, namespace);
            match self.entries_of(&name).find(|entry| entry.visible_to.includes(namespace)) {
                Some(entry) => Ok(KnownHost { ports: entry.ports.clone(), service: None }),
                None if missing == HostLookupError::Unknown && self.entries_of(&name).next().is_some() => {
                    Err(HostLookupError::NotVisible)
                }
                None => Err(missing),
            }
        })
    }

    fn service(&self, host: &Host, namespace: &Namespace) -> Result<KnownHost, HostLookupError> {
        match host {
            host if host.service().is_some_and(|name| !self.sees(name, namespace)) => Err(HostLookupError::NotVisible),
            Host::Cluster(name) if self.store.imported().contains_key(name) => {
                self.cluster(name).ok_or(HostLookupError::OnlyRemote)
            }
            Host::Cluster(name) => self.cluster(name).ok_or(HostLookupError::Unknown),
            Host::Clusterset(name) => self.clusterset(name).ok_or(HostLookupError::NotExported),
            _ => Err(HostLookupError::Unknown),
        }
    }

    fn sees(&self, name: &ServiceName, namespace: &Namespace) -> bool {
        self.visibility(name).is_none_or(|visible_to| visible_to.includes(namespace))
    }

    fn cluster(&self, name: &ServiceName) -> Option<KnownHost> {
        let service = self.store.services().get(name)?;
        let mut ports: BTreeSet<u16> = service.ports.iter().map(|port| port.number).collect_tree();
        if service.global {
            ports.extend(self.store.imported().get(name).iter().flat_map(|imported| &imported.ports));
        }
        Some(KnownHost { ports, service: Some(name.clone()) })
    }

    fn clusterset(&self, name: &ServiceName) -> Option<KnownHost> {
        let local = self.store.services().get(name).filter(|service| service.is_exported);
        let imported = self.store.imported().get(name);
        if local.is_none() && imported.is_none() {
            return None;
        }
        let own = local.into_iter().flat_map(|service| &service.ports).map(|port| port.number);
        let ports = own.chain(imported.iter().flat_map(|imported| &imported.ports).copied()).collect_tree();
        Some(KnownHost { ports, service: Some(name.clone()) })
    }
}
