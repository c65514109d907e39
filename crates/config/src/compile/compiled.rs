//! The result of compilation: the configuration of a cluster's proxies.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use incremental::Table;
use mesh::model::{HostEntry, PlainPorts, Secret, Service, ServiceConfig, ServiceName, WorkloadConfig};

use crate::finding::Finding;

/// The compiled configuration. Maps have an element only where something is configured.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Compiled {
    /// Configuration of local and imported services.
    pub services: BTreeMap<ServiceName, ServiceConfig>,
    /// Hosts that are added to the registry.
    pub entries: BTreeMap<ServiceName, Service>,
    /// Their DNS names, with given or automatic addresses.
    pub hosts: BTreeMap<ServiceName, HostEntry>,
    /// Configuration of workloads, by `<namespace>/<pod>`.
    pub workloads: BTreeMap<String, WorkloadConfig>,
    /// Referenced TLS material, by `<namespace>/<name>`.
    pub secrets: BTreeMap<String, SharedSecret>,
    /// The ports at which sidecars accept no mTLS (PeerAuthentication DISABLE), by `<namespace>/<pod>`.
    pub plain_ports: BTreeMap<String, PlainPorts>,
    /// The status of the objects of the Gateway API.
    pub gateway_api: Arc<crate::gateway_status::Status>,
    /// The findings of compilation, sorted.
    pub findings: Vec<Finding>,
}

/// A Secret and the workloads (`<namespace>/<pod>`) that may read it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SharedSecret {
    /// The certificate, key and CA data of the Secret.
    pub secret: Arc<Secret>,
    /// The workloads whose configuration names it.
    pub readers: BTreeSet<String>,
}

/// The hosts that are not services.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Entries {
    /// Those of ServiceEntries, and those that only routes define.
    pub services: BTreeMap<ServiceName, Service>,
    /// Their DNS names, with given or automatic addresses.
    pub hosts: BTreeMap<ServiceName, HostEntry>,
}

/// The hosts of ServiceEntries, without routes and rules.
pub(crate) const REGISTRY: Table<ServiceName, Service> = Table::declare();
