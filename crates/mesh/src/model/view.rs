//! The neutral model: what a proxy knows of the mesh, as one immutable snapshot.
//!
//! Values are valid by construction: `api::wire` converts wire messages to these types, or rejects them.

use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;

use imbl::OrdMap;
use serde::Serialize;

use super::HolderEpoch;
use super::peering::Peering;
use super::scope::Scope;
use super::trust::{FederatedBundle, Revocations};
use super::{
    AddressEntry, ClusterName, HostEntry, MeshId, PathNormalization, Service, ServiceName, SpiffeId, TrustDomain,
    UnmeshedWorkload, Workload,
};

/// The port on which every sidecar accepts mTLS from peers and gateways.
pub const MTLS_PORT: u16 = 15008;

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
    /// The service for which the operator has listed a DNS name in `hostNames`.
    pub fn service_of_host_name(&self, name: &str) -> Option<&ServiceName> {
        self.mesh.as_ref()?.host_names.get(name)
    }

    /// The name of the local cluster, once known.
    pub fn cluster(&self) -> Option<&ClusterName> {
        self.mesh.as_deref().map(|mesh| &mesh.cluster)
    }

    /// How much of its usual share a cluster gets, in percent. The local one is `None`.
    pub fn share_percent(&self, cluster: Option<&ClusterName>) -> u32 {
        cluster.map_or(self.evacuation(), |name| Some(self.clusters.get(name)?.share_percent)).unwrap_or(100)
    }

    /// See [`MeshInfo::evacuation`].
    pub fn evacuation(&self) -> Option<u32> {
        self.mesh.as_ref()?.evacuation
    }

    /// Returns [`MeshInfo::holder_epoch`], or [`HolderEpoch::Untracked`] while the view has no mesh information.
    pub fn holder_epoch(&self) -> HolderEpoch {
        self.mesh.as_ref().map_or(HolderEpoch::Untracked, |mesh| mesh.holder_epoch)
    }

    /// Whether a member that both views have has another scope.
    pub fn scopes_differ(&self, other: &Self) -> bool {
        let differs =
            |own: &Arc<RemoteCluster>, new: &Arc<RemoteCluster>| !Arc::ptr_eq(own, new) && own.scope != new.scope;
        self.clusters.iter().any(|(name, own)| other.clusters.get(name).is_some_and(|new| differs(own, new)))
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
    /// Set while the cluster is evacuated: the percentage of its own callers' traffic that it still prefers to serve.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub evacuation: Option<u32>,
    /// Whether this instance holds the cluster's name, and since when (ADR 42).
    #[serde(rename = "tenure", skip_serializing_if = "HolderEpoch::is_untracked")]
    pub holder_epoch: HolderEpoch,
    /// Additional DNS names of imported services, in lower case (ClusterTrafficPolicy `hostNames`, ADR 49).
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub host_names: BTreeMap<String, ServiceName>,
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
    /// Who dials whom.
    #[serde(skip_serializing_if = "Peering::is_symmetric")]
    pub peering: Peering,
    /// Its rights in the local cluster; `None` if it has all.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub scope: Option<Scope>,
}

impl RemoteCluster {
    /// Whether its scope lets it call a service.
    pub fn may_import(&self, service: &ServiceName) -> bool {
        self.scope.as_ref().is_none_or(|scope| scope.allows_import(service))
    }

    /// Whether its scope lets one of its workloads call.
    pub fn may_call_as(&self, caller: &SpiffeId) -> bool {
        self.scope.as_ref().is_none_or(|scope| scope.allows_caller(caller))
    }

    /// Whether a local service is exported to it, and within its scope.
    pub fn is_offered(&self, service: &Service) -> bool {
        service.export.as_ref().is_some_and(|export| export.allows(&self.name)) && self.may_import(&service.name)
    }

    /// Whether local gateways open streams to its gateways.
    pub fn needs_paths(&self) -> bool {
        self.imported || self.peering.is_relay || self.peering.is_relay_client
    }
}

/// A gateway of another cluster.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct RemoteGateway {
    /// Its name there.
    pub name: String,
    /// `host:port` of its QUIC listener; a host name is resolved by the dialling gateway. Empty if it is outbound-only.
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
