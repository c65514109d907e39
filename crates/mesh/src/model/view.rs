//! The neutral model: what a proxy knows of the mesh, as one immutable snapshot.
//!
//! Values are valid by construction: `api::wire` converts wire messages to these types, or rejects them.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;

use imbl::OrdMap;
use serde::{Deserialize, Serialize};

use super::trust::{FederatedBundle, Revocations};
use super::{
    AddressEntry, ClusterName, ExportPolicy, Host, HostEntry, MeshId, Namespace, PathNormalization, Protocol, Service,
    ServiceName, SpiffeId, TrustDomain, UnmeshedWorkload, WorkloadConfig, canonical_host,
};

/// The port on which every sidecar accepts mTLS from peers and gateways.
pub const MTLS_PORT: u16 = 15008;

/// The label with the node's name. The agent adds it to workloads, and to the endpoints of node-local services.
pub const NODE_LABEL: &str = "kubernetes.io/hostname";

/// Labels of a workload, a group or an object.
pub type Labels = BTreeMap<String, String>;

/// Everything that decisions are made on. Readers hold an `Arc` of one view and never see half an update.
///
/// The maps that grow with the mesh are persistent: the next view shares all that has not changed.
#[derive(Debug, Clone, Default, PartialEq, Serialize)]
pub struct View {
    /// The agent's revision that this view reflects; cited by every decision, log line and metric.
    pub revision: u64,
    /// Which mesh and cluster this is; `None` before the first contact.
    pub mesh: Option<Arc<MeshInfo>>,
    /// Services by name: on a sidecar the requested ones, on a gateway those exported or imported.
    pub services: OrdMap<ServiceName, Arc<Service>>,
    /// The other members that services are exchanged with.
    pub clusters: BTreeMap<ClusterName, Arc<RemoteCluster>>,
    /// Who is cut off; `None` if nobody is.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub revocations: Option<Arc<Revocations>>,
    /// Trust domains outside the mesh; only sidecars know them.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub federated: BTreeMap<TrustDomain, Arc<FederatedBundle>>,
    /// East-west gateways of the local cluster, by name.
    pub gateways: BTreeMap<String, Arc<LocalGateway>>,
    /// The workload in the proxy's pod; only sidecars have one.
    pub workload: Option<Arc<Workload>>,
    /// The records that the DNS shim answers from.
    pub hosts: OrdMap<ServiceName, Arc<HostEntry>>,
    /// Hosts that ServiceEntries and routes add to the registry; all that the proxy's namespace sees.
    #[serde(rename = "entries")]
    pub service_entries: OrdMap<ServiceName, Arc<Service>>,
    /// The owners of addresses that the workload recently dialled; only sidecars that capture transparently request them.
    pub addresses: OrdMap<IpAddr, Arc<AddressEntry>>,
    /// Clusterset addresses that services had in earlier views.
    #[serde(skip)]
    pub withdrawn_addresses: super::WithdrawnAddresses,
    /// Unmeshed pods that the local cluster's gateways serve to remote clusters, by `<namespace>/<pod>`; only gateways
    /// know them. Their endpoints contain the identity.
    #[serde(rename = "stand_ins")]
    pub unmeshed_workloads: OrdMap<String, Arc<UnmeshedWorkload>>,
    /// TLS material that the proxy's configuration names, by `<namespace>/<name>`.
    #[serde(skip)]
    pub secrets: BTreeMap<String, Arc<Secret>>,
    /// Values that decisions derive from the rest. A view must not be changed in place after a decision was made on it;
    /// a clone is safe to change.
    #[serde(skip)]
    pub derived: super::Derived,
}

/// A Secret with TLS material, PEM; empty where it has none.
#[derive(Clone, PartialEq, Eq, Default)]
pub struct Secret {
    /// `<namespace>/<name>`.
    pub name: String,
    /// `tls.crt`: the chain, leaf first.
    pub certificate: Vec<u8>,
    /// `tls.key`.
    pub private_key: Vec<u8>,
    /// `ca.crt`.
    pub ca: Vec<u8>,
    /// `ca.crl`.
    pub crl: Vec<u8>,
}

/// Never shows the key.
impl std::fmt::Debug for Secret {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Secret").field("name", &self.name).finish_non_exhaustive()
    }
}

impl View {
    /// The name of the local cluster, once known.
    pub fn cluster(&self) -> Option<&ClusterName> {
        self.mesh.as_deref().map(|mesh| &mesh.cluster)
    }

    /// How paths of requests are normalized.
    pub fn paths(&self) -> PathNormalization {
        self.workload.as_deref().map(|workload| workload.config.paths).unwrap_or_default()
    }

    /// The telemetry settings of the proxy's workload.
    pub fn telemetry(&self) -> Option<&super::Telemetry> {
        self.workload.as_deref().map(|workload| &workload.config.telemetry)
    }

    /// Whether an identity is of a federated trust domain.
    pub fn is_federated(&self, id: &SpiffeId) -> bool {
        self.federated.contains_key(id.trust_domain())
    }

    /// The member that owns a trust domain. Trust domains are unique among members.
    pub fn cluster_of(&self, trust_domain: &TrustDomain) -> Option<&RemoteCluster> {
        self.clusters.values().map(Arc::as_ref).find(|cluster| cluster.trust_domain == *trust_domain)
    }
}

/// The local mesh and cluster.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct MeshInfo {
    /// ID of the mesh.
    pub mesh_id: MeshId,
    /// The local cluster.
    pub cluster: ClusterName,
    /// The local trust domain.
    pub trust_domain: TrustDomain,
    /// Root certificates of the local trust domain, DER.
    #[serde(skip)]
    pub roots: Vec<Vec<u8>>,
    /// Serial of the local bundle.
    pub bundle_serial: u64,
}

/// Another member cluster.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct RemoteCluster {
    /// Cluster name.
    pub name: ClusterName,
    /// Its trust domain.
    pub trust_domain: TrustDomain,
    /// Its root certificates, DER.
    #[serde(skip)]
    pub roots: Vec<Vec<u8>>,
    /// Serial of its bundle.
    pub bundle_serial: u64,
    /// The gateways in front of it.
    pub gateways: Vec<RemoteGateway>,
    /// Something is imported from it, so gateways connect to it.
    pub imported: bool,
    /// Unix milliseconds since when its announcements are stale (its lease ran out).
    pub stale_since_ms: Option<u64>,
    /// How much of its usual share it gets, in percent: less than 100 while it drains, 0 once it is drained.
    pub share_percent: u32,
}

/// A gateway of another cluster.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct RemoteGateway {
    /// Its name there.
    pub name: String,
    /// `host:port` of its QUIC listener; a host name is resolved by the dialling gateway.
    pub quic_address: String,
    /// `host:port` of its TCP listener, if that differs.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tcp_address: Option<String>,
}

/// An east-west gateway of the local cluster.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct LocalGateway {
    /// Gateway name.
    pub name: String,
    /// Its HBONE listener.
    pub hbone_address: SocketAddr,
    /// Its expected identity.
    pub identity: SpiffeId,
}

/// Which transport is accepted (Istio's PeerAuthentication modes).
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum MtlsMode {
    /// Both.
    #[default]
    Permissive,
    /// mTLS only.
    Strict,
    /// Plain text only.
    Disable,
}

/// The workload in a sidecar's pod.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct Workload {
    /// Namespace of the pod.
    pub namespace: Namespace,
    /// Pod name.
    pub name: String,
    /// Service account of the pod.
    pub service_account: String,
    /// Labels of the pod.
    pub labels: Labels,
    /// The ports that it offers.
    pub ports: Vec<WorkloadPort>,
    /// Whether plain text is accepted, where [`WorkloadConfig::inbound`] does not set it.
    pub mtls: MtlsMode,
    /// `region/zone/subzone`, or empty.
    pub locality: String,
    /// Compiled configuration of the workload.
    pub config: Arc<WorkloadConfig>,
}

impl Workload {
    /// Parses a host as this workload's application names it.
    pub fn parse_host(&self, host: &str) -> Host {
        Host::parse(&canonical_host(host, self.config.cluster_domain.as_deref()), &self.namespace)
    }

    /// The TCP port for `number`: a port of the workload, else the target of a service port.
    pub fn port(&self, number: u16) -> Option<&WorkloadPort> {
        self.port_over(number, false)
    }

    /// Looks up a UDP or TCP port by its number.
    pub fn port_over(&self, number: u16, udp: bool) -> Option<&WorkloadPort> {
        let mut own = self.ports_over(udp).filter(|port| port.number == number);
        own.next().or_else(|| self.ports_over(udp).find(|port| port.service_ports.contains(&number)))
    }

    /// The UDP or TCP port that a peer of another cluster requests by `number`: it knows service ports only, and may
    /// use those that are exported to it.
    pub fn exported_port(&self, number: u16, udp: bool, cluster: &ClusterName) -> Option<&WorkloadPort> {
        self.ports_over(udp).find(|port| port.exports.get(&number).is_some_and(|export| export.allows(cluster)))
    }

    /// The service that owns a port. The client chooses `authority`, so it only selects among several owners.
    pub fn service_of<'a>(&self, port: &'a WorkloadPort, authority: &str) -> Option<&'a ServiceName> {
        let named = || {
            let host = authority.rsplit_once(':').map_or(authority, |(host, _)| host);
            port.services.get(self.parse_host(host).service()?)
        };
        (port.services.len() > 1).then(named).flatten().or(port.services.first())
    }

    fn ports_over(&self, udp: bool) -> impl Iterator<Item = &WorkloadPort> {
        self.ports.iter().filter(move |port| port.protocol.is_udp() == udp)
    }
}

/// A port of a workload.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct WorkloadPort {
    /// The number that the sidecar owns.
    pub number: u16,
    /// Its name; may be empty.
    pub name: String,
    /// Protocol of the port.
    pub protocol: Protocol,
    /// Service ports that map to it.
    pub service_ports: BTreeSet<u16>,
    /// The exported ones among them, with the clusters that may use them.
    pub exports: BTreeMap<u16, ExportPolicy>,
    /// The services that send traffic to it.
    #[serde(skip)]
    pub services: BTreeSet<ServiceName>,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn protocols_are_selected_as_istio_does() {
        let cases = [
            (Some("http-web"), None, Protocol::Http),
            (Some("grpc"), None, Protocol::Grpc),
            (Some("http"), Some("grpc"), Protocol::Grpc),
            (Some("web"), None, Protocol::Auto),
            (None, None, Protocol::Auto),
            (Some("mysql-main"), None, Protocol::TcpServerFirst),
            (None, Some("kubernetes.io/h2c"), Protocol::Http2),
        ];
        for (name, app_protocol, expected) in cases {
            assert_eq!(Protocol::declared(name, app_protocol), expected, "{name:?} {app_protocol:?}");
        }
    }
}
