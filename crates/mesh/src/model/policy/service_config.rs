//! All configuration for the clients of one service.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{AttachedRoutes, ClusterTraffic, DestinationRules, HostRoutes, ObjectRef, Visibility};
use crate::model::{Host, Labels};

/// The configuration for clients of one service, in addition to the service itself.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
pub struct ServiceConfig {
    /// Routes of the mesh (gateway `mesh`) for the service's host, in order of precedence: only the first that the
    /// client's namespace sees applies.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub routes: Vec<Arc<HostRoutes>>,
    /// Routes for the clusterset host, if an object refers to that host. Otherwise [`Self::routes`] also apply to it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub clusterset_routes: Option<Vec<Arc<HostRoutes>>>,
    /// Routes of the Gateway API that have the service as their parent. They replace the routes above at their ports.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub attached: Vec<AttachedRoutes>,
    /// Destination rules, in order of precedence for a client that sees them all; see [`DestinationRules::applies_to`].
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub destinations: Vec<Arc<DestinationRules>>,
    /// Set for what a ServiceEntry (or a VirtualService for a host without a service) added to the registry.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub entry: Option<ServiceEntryConfig>,
    /// The namespaces that see the service. Others know its addresses at most.
    #[serde(default, skip_serializing_if = "Visibility::is_everywhere")]
    pub visible_to: Visibility,
    /// Set for a Service of type ExternalName: the host that it is an alias of. If the mesh does not have that host,
    /// `entry` defines how to resolve it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub alias: Option<Host>,
    /// Set for an exported host: the DestinationRule for the host's own name, without its subsets. Only gateways read it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub host_rules: Option<Arc<DestinationRules>>,
    /// How requests are divided between clusters; `None` = [`ClusterTraffic::default`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub clusters: Option<Arc<ClusterTraffic>>,
    /// Whether an export of the service identifies unmeshed clients, so that gateways wait until they know a client's
    /// pod. It is set only where the gateways accept such clients.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub identifies_clients: bool,
    /// `sessionAffinity: ClientIP`: seconds for which a client gets the same endpoint at least. Applies where no
    /// DestinationRule sets a load balancer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub session_affinity: Option<u32>,
    /// `internalTrafficPolicy: Local`: clients use only the endpoints whose
    /// [`NODE_LABEL`](crate::model::NODE_LABEL) they share.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub node_local: bool,
    /// What a newer agent configured and this version does not know.
    #[serde(skip)]
    pub not_understood: Vec<String>,
}

/// The configuration of a ServiceEntry's host.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ServiceEntryConfig {
    /// The ServiceEntry that defines the host.
    pub origin: ObjectRef,
    /// The namespaces that see it.
    #[serde(default)]
    pub visible_to: Visibility,
    /// How endpoints are found.
    pub resolution: Resolution,
    /// `MESH_EXTERNAL`: never mTLS of the mesh, counted as external.
    pub external: bool,
    /// Networks whose addresses belong to this host (`addresses` that are CIDR ranges; single ones are in
    /// `Service::cluster_addresses`).
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub networks: Vec<ipnet::IpNet>,
    /// Endpoints that are host names; those that are addresses are in `Service::endpoints`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub hosts: Vec<HostnameEndpoint>,
    /// With [`Resolution::None`]: service port → the port to dial, where they differ. Endpoints have their own ports.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub target_ports: BTreeMap<u16, u16>,
    /// The server's certificate must have one of these names.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub subject_alt_names: Vec<String>,
    /// Which connections belong to the host, for each port that is not HTTP. For a port that is not listed, an
    /// address or the SNI is enough.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub connections: BTreeMap<u16, ConnectionMatch>,
    /// Unix seconds of the ServiceEntry's creation. Set only if another namespace defines the same host.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub created: Option<i64>,
    /// It only carries the routes of a host to the clients that see none of the host's ServiceEntries.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub hidden: bool,
    /// The ports that were merged from a ServiceEntry with another `exportTo`, and the namespaces that see them.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub ports_visible_to: BTreeMap<u16, Visibility>,
}

impl ServiceEntryConfig {
    /// A host outside the mesh that every namespace sees, without addresses or endpoints.
    pub fn new(origin: ObjectRef, resolution: Resolution) -> Self {
        Self {
            origin,
            visible_to: Visibility::Everywhere,
            resolution,
            external: true,
            networks: Vec::new(),
            hosts: Vec::new(),
            target_ports: BTreeMap::new(),
            subject_alt_names: Vec::new(),
            connections: BTreeMap::new(),
            created: None,
            hidden: false,
            ports_visible_to: BTreeMap::new(),
        }
    }
}

/// How a sidecar recognizes a connection to a port of a ServiceEntry. A single address of the entry is always enough.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ConnectionMatch {
    /// TCP without `addresses`: only the port is known.
    Port,
    /// TCP with `addresses`.
    Network,
    /// TLS without `addresses`.
    Sni,
    /// TLS with `addresses`. Unrelated servers can share a network, so the name must match too.
    NetworkAndSni,
}

/// `ServiceEntry.spec.resolution`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Resolution {
    /// The client has already resolved the name: dial the address that it requested.
    None,
    /// The endpoints are listed in the object.
    Static,
    /// The proxy resolves the endpoints' names, or the host itself, by DNS, and balances over all addresses.
    Dns,
    /// As [`Self::Dns`], but resolved again for new connections, with one address at a time.
    DnsRoundRobin,
}

/// An endpoint that is a host name.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct HostnameEndpoint {
    /// The name to resolve.
    pub host: String,
    /// Service port → port of the endpoint.
    pub ports: std::collections::BTreeMap<u16, u16>,
    /// Labels that subsets select by.
    #[serde(default, skip_serializing_if = "Labels::is_empty")]
    pub labels: Labels,
    /// `region/zone/subzone`, or empty.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub locality: String,
    /// Share among the endpoints; at least 1.
    pub weight: u32,
}
