//! What the manifests of the local cluster say: services, workloads and exports.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use federation_crds::ManifestKey;
use imbl::OrdMap;
use mesh::model::{ClusterName, Endpoint, ServiceName, ServicePort, UnmeshedWorkload, Visibility, Workload};

use super::names::DnsNames;
use crate::inventory::{Pod, Unread};
use crate::resolve::addresses::PodAddresses;

/// The services, workloads and exports of the local cluster. Clones share the large maps.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct LocalCluster {
    /// Services by name.
    pub services: OrdMap<ServiceName, LocalService>,
    /// Workloads that have a sidecar, by `<namespace>/<pod>`.
    pub workloads: OrdMap<String, Workload>,
    /// ServiceExports that export nothing, with the reason of the condition `Valid` (MCS API).
    pub invalid_exports: BTreeMap<ServiceName, InvalidExport>,
    /// Unmeshed pods of exported services that gateways serve to remote clusters, by `<namespace>/<pod>`.
    pub unmeshed_workloads: OrdMap<String, UnmeshedWorkload>,
    /// The exported Services of type ExternalName.
    pub exported_hosts: OrdMap<ServiceName, ExportedHost>,
    /// The pods, by `<namespace>/<name>`.
    pub pods: OrdMap<String, Pod>,
    /// The pod that has each address.
    pub pod_addresses: PodAddresses,
    /// MeshConfig's `isthmus.network`.
    pub network: Option<String>,
    /// The cluster's DNS domain, unless it is `cluster.local`.
    pub cluster_domain: Option<String>,
    /// The named Secrets and ConfigMaps of which the agent does not know whether they exist.
    pub unread: BTreeMap<ManifestKey, Unread>,
    /// Objects that were left out, with the reason; part of `/debug/source`.
    pub problems: Vec<String>,
}

/// A service of the cluster.
#[derive(Debug, Clone, PartialEq)]
pub struct LocalService {
    /// Label `isthmus.dev/global: "true"`.
    pub global: bool,
    /// `clusterIP: None`.
    pub headless: bool,
    /// The Service's cluster IPs; automatic addresses if it has none.
    pub addresses: Vec<IpAddr>,
    /// Its ports, by number.
    pub ports: Vec<ServicePort>,
    /// `spec.selector`.
    pub selector: BTreeMap<String, String>,
    /// Its pods, by name.
    pub endpoints: Vec<Endpoint>,
    /// `sessionAffinity: ClientIP`: its timeout in seconds.
    pub session_affinity: Option<u32>,
    /// The namespaces that see it (annotation `networking.istio.io/exportTo`).
    pub visible_to: Visibility,
    /// `trafficDistribution` as it is written, if it is known. It means locality failover, nearest locality first,
    /// unless a DestinationRule configures localities.
    pub traffic_distribution: Option<String>,
    /// `internalTrafficPolicy: Local`.
    pub node_local: bool,
    /// Set when the service is exported.
    pub export: Option<LocalExport>,
    /// Data for DNS only.
    pub names: DnsNames,
}

/// The export of a service to remote clusters.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LocalExport {
    /// Empty = every member.
    pub to_clusters: BTreeSet<ClusterName>,
    /// Unix seconds of the ServiceExport's creation, if known.
    pub created_at: Option<u64>,
    /// `spec.exportedLabels`.
    pub labels: BTreeMap<String, String>,
    /// `spec.exportedAnnotations`.
    pub annotations: BTreeMap<String, String>,
    /// Whether gateways serve its unmeshed endpoints.
    pub unmeshed: Unmeshed,
    /// Whether the policies of the exported pods see an unmeshed client as the pod that the client's gateway has
    /// identified.
    pub identifies_clients: bool,
    /// Whether its weights and consistent hashing apply to other clusters.
    pub has_routing: bool,
    /// Whether each pod with a hostname has one address in all clusters (ADR 50).
    pub has_global_addresses: bool,
    /// Whether the hub must reject it if another member exports the name.
    pub needs_free_name: bool,
}

/// Whether gateways serve the unmeshed endpoints of an export.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub enum Unmeshed {
    /// Remote clusters cannot reach them.
    #[default]
    Deny,
    /// Under the identity of this service account or (`None`) of the endpoints' own.
    Allow(Option<String>),
}

/// The host of an exported Service of type ExternalName.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ExportedHost {
    /// The host's DNS name, in lower case and without a trailing dot.
    pub name: String,
    /// The outcome of resolving the name.
    pub status: HostStatus,
}

/// Whether gateways have an address for an exported host.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum HostStatus {
    /// The first query has not finished.
    Pending,
    /// The newest query returned addresses.
    Resolved,
    /// The newest query failed with this error, so the addresses of an earlier query are in effect.
    Stale(String),
    /// The newest query failed with this error, and no earlier addresses are known.
    Failed(String),
    /// DNS says that the name has no address.
    NotFound,
    /// The answer contains an address that gateways must not dial, so they use none of its addresses.
    Rejected(IpAddr, AddressOwner),
}

/// The owner of an address that an exported host must not resolve to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AddressOwner {
    /// A pod of this cluster.
    Pod,
    /// A Service of this cluster, or an import.
    Service,
    /// A gateway. This also covers loopback and link-local addresses, and addresses of no single host, such as
    /// multicast addresses.
    Gateway,
}

/// Why a ServiceExport is not valid.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum InvalidExport {
    /// There is no Service of its name.
    NoService,
    /// The Service has the type ExternalName, and the export does not allow that.
    InvalidServiceType,
    /// MeshConfig does not allow the namespace to export the host of its ExternalName Service.
    HostNotAllowed,
    /// An ExternalName Service has no port, or a port that gateways cannot forward to a host.
    HostPorts,
    /// The export lists an invalid cluster name.
    Audience,
    /// MeshConfig's `discoverySelectors` do not select its namespace.
    NotDiscovered,
}

impl InvalidExport {
    /// The reason of the condition; that of the MCS API where it has one.
    pub fn reason(self) -> &'static str {
        match self {
            Self::NoService => "NoService",
            Self::InvalidServiceType => "InvalidServiceType",
            Self::HostNotAllowed => "HostNotAllowed",
            Self::HostPorts => "InvalidPorts",
            Self::Audience => "InvalidAudience",
            Self::NotDiscovered => "NotDiscovered",
        }
    }

    /// The message for users.
    pub fn message(self) -> &'static str {
        match self {
            Self::NoService => "no Service with the same name exists",
            Self::InvalidServiceType => {
                "a Service of type ExternalName cannot be exported by default; hint: annotate the ServiceExport with \
                 isthmus.dev/external: allow"
            }
            Self::HostNotAllowed => {
                "this namespace may not export the host in the Service's spec.externalName; hint: list the namespace \
                 and the host in isthmus.externalHosts of MeshConfig"
            }
            Self::HostPorts => {
                "the Service's spec.ports cannot be forwarded to a host; hint: list at least one port, use only TCP, \
                 and give each targetPort as a number"
            }
            Self::Audience => "the isthmus.dev/export-to annotation contains an invalid cluster name",
            Self::NotDiscovered => "no discoverySelector in MeshConfig matches its namespace",
        }
    }
}
