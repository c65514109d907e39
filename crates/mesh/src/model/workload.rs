//! The workload that a proxy serves, and its ports.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::sync::Arc;

use serde::Serialize;

use super::{
    ClusterName, ExportPolicy, Host, Labels, Listener, MtlsMode, Namespace, PodNumber, Protocol, ServiceName,
    WorkloadConfig, canonical_host,
};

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
    pub labels: Arc<Labels>,
    /// The ports that it offers.
    pub ports: Vec<WorkloadPort>,
    /// Whether plain text is accepted, where [`WorkloadConfig::inbound`] does not set it.
    pub mtls: MtlsMode,
    /// `region/zone/subzone`, or empty.
    pub locality: String,
    /// Compiled configuration of the workload.
    pub config: Arc<WorkloadConfig>,
    /// The number of the pod's global addresses, if it has any (ADR 50).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub global_number: Option<PodNumber>,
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
    /// The clusters whose gateways are trusted when they name the pod of an unmeshed client. Set if an export of the
    /// port identifies unmeshed clients. The local cluster's gateways are then trusted too.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub identifies_clients: Option<ExportPolicy>,
}

/// An unmeshed pod, for which a gateway terminates the inner mTLS as the pod's sidecar would. The last hop, from the
/// gateway to the pod, is plain text.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct UnmeshedWorkload {
    /// The pod's address.
    pub address: IpAddr,
    /// The pod's ports and configuration, as its sidecar would have them.
    pub workload: Workload,
}

impl Listener {
    /// Whether a pod that cannot bind this port must not be ready. Another namespace can add any port or address, and must
    /// not be able to take the whole gateway out of service that way.
    pub fn is_essential_to(&self, workload: &Workload) -> bool {
        let is_exposed = self.bind.is_none() && workload.ports.iter().any(|it| it.number == self.target_port);
        is_exposed || self.servers.iter().any(|it| it.origin.object.namespace == workload.namespace.as_str())
    }
}
