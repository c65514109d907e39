//! What a snapshot is compiled from.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::Arc;

use config::Configured;
use hub_client::Fence;
use imbl::OrdMap;
use mesh::model::{
    ClusterName, Connectivity, MeshInfo, Namespace, PodNumber, PodRange, Revocations, Scope, ServiceName,
};

use crate::exports::GlobalPositions;
use crate::imports::AcceptedFacts;
use crate::ip_families::IpFamilies;
use crate::listeners::ServicePortKey;
use crate::source::Content;
use crate::trust::peer_trust::PeerTrust;

/// The state of the agent, as far as proxies depend on it.
#[derive(Debug, Clone)]
pub struct Sources {
    /// This cluster's mesh, name, trust domain and roots.
    pub mesh: MeshInfo,
    /// This cluster's objects and gateways.
    pub content: Arc<Content>,
    /// Whether this cluster is outbound-only, and its part in relaying.
    pub connectivity: Connectivity,
    /// Registered workloads by `<namespace>/<name>`.
    pub registrations: BTreeMap<String, WorkloadRegistration>,
    /// The accepted facts of other clusters.
    pub accepted: AcceptedFacts,
    /// Clusterset addresses that the hub allocated.
    pub addresses: OrdMap<ServiceName, Vec<IpAddr>>,
    /// Numbers of pods of other clusters, from which their addresses are made.
    pub pods: OrdMap<String, PodNumber>,
    /// The ranges of global pod addresses, by cluster.
    pub pod_ranges: BTreeMap<ClusterName, PodRange>,
    /// The positions of this cluster's pods in its range of global addresses, as signed in its exports, by service and
    /// hostname.
    pub global_positions: GlobalPositions,
    /// The IP families in which DNS answers.
    pub families: IpFamilies,
    /// Clusters whose lease ran out, with the time (Unix milliseconds).
    pub stale: BTreeMap<ClusterName, u64>,
    /// The remaining share of clusters that drain, in percent.
    pub shares: BTreeMap<ClusterName, u32>,
    /// Whether this instance has the cluster's name.
    pub fence: Fence,
    /// This cluster's own scope; `None` if it has all rights.
    pub scope: Option<Scope>,
    /// What the operators of this cluster revoked and federated.
    pub trust: Arc<PeerTrust>,
    /// The peers that proxies reject, also at the word of other clusters.
    pub revocations: Revocations,
}

impl Sources {
    /// A cluster that knows of no other, and has no registrations.
    pub fn new(mesh: MeshInfo, content: Arc<Content>) -> Self {
        let (registrations, accepted, addresses, pods, stale, shares, trust, revocations) = Default::default();
        let connectivity = Connectivity::default();
        Self {
            mesh,
            content,
            connectivity,
            registrations,
            accepted,
            addresses,
            pods,
            pod_ranges: BTreeMap::new(),
            global_positions: GlobalPositions::new(),
            families: IpFamilies::Both,
            stale,
            shares,
            fence: Fence::default(),
            scope: None,
            trust,
            revocations,
        }
    }

    /// The service's clusterset addresses: those allocated by the cluster if any, otherwise those allocated by the hub.
    pub(super) fn clusterset_addresses(&self, service: &ServiceName) -> Option<&Vec<IpAddr>> {
        self.content.addresses.get(service).or_else(|| self.addresses.get(service))
    }
}

/// A workload that may get an SVID, from its bootstrap registration.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct WorkloadRegistration {
    /// The namespace of its identity.
    pub namespace: Namespace,
    /// The account of its identity.
    pub account: String,
    /// Its labels, if no EndpointSlice has them.
    pub labels: BTreeMap<String, String>,
    /// Its locality, if no EndpointSlice has it.
    pub locality: String,
}

/// The inputs of single resources.
pub(super) struct Inputs<'a> {
    pub(super) sources: &'a Sources,
    /// The users' configuration.
    pub(super) configured: &'a Configured,
    /// Ports of the gateways for unmeshed clients.
    pub(super) listeners: &'a BTreeMap<ServicePortKey, u16>,
}
