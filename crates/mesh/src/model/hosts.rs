//! The records that DNS answers from.

use std::collections::BTreeSet;
use std::net::IpAddr;

use serde::Serialize;

use crate::model::{ClusterName, ServiceName, SpiffeId};

/// A name that the DNS shim knows.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct HostEntry {
    /// The service, or the host of a ServiceEntry.
    pub name: ServiceName,
    /// The addresses of a ServiceEntry's host, or of a clusterset name that is not headless.
    pub addresses: Vec<IpAddr>,
    /// The ports of the clusterset name.
    pub ports: Vec<HostPort>,
    /// Exported or imported: has a clusterset name.
    pub clusterset: bool,
    /// The clusterset name resolves to single pods.
    pub headless: bool,
    /// Ready pods behind a headless clusterset name, including local ones.
    pub pods: Vec<HostPod>,
    /// The local cluster's Service.
    pub local: Option<ClusterLocalHost>,
    /// Label `isthmus.dev/global: "true"`.
    pub global: bool,
}

impl HostEntry {
    /// The host of a ServiceEntry: addresses only.
    pub fn of_service_entry(name: ServiceName, addresses: Vec<IpAddr>) -> Self {
        let (ports, pods) = (Vec::new(), Vec::new());
        Self { name, addresses, ports, clusterset: false, headless: false, pods, local: None, global: false }
    }
}

/// The `cluster.local` records of a local Service.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize)]
pub struct ClusterLocalHost {
    /// Its cluster IPs.
    pub addresses: Vec<IpAddr>,
    /// Its ports, including those that the mesh does not proxy.
    pub ports: Vec<HostPort>,
    /// `clusterIP: None`.
    pub headless: bool,
    /// Set for type ExternalName.
    pub external_name: Option<String>,
    /// Ready pods of a headless Service.
    pub pods: Vec<HostPod>,
}

/// A port in DNS.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct HostPort {
    /// Its name; empty if it has none.
    pub name: String,
    /// Port number.
    pub number: u16,
    /// Its transport protocol.
    pub transport: PortTransport,
}

/// A transport protocol.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum PortTransport {
    /// TCP.
    Tcp,
    /// UDP.
    Udp,
    /// SCTP.
    Sctp,
}

impl PortTransport {
    const ALL: [Self; 3] = [Self::Tcp, Self::Udp, Self::Sctp];

    /// The label in a DNS name.
    pub fn label(self) -> &'static str {
        match self {
            Self::Tcp => "_tcp",
            Self::Udp => "_udp",
            Self::Sctp => "_sctp",
        }
    }

    /// Parses the label of a DNS name.
    pub fn of_label(label: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|transport| transport.label() == label)
    }

    /// Parses the Kubernetes name; absent means TCP.
    pub fn of_kubernetes(protocol: Option<&str>) -> Option<Self> {
        let protocol = protocol.unwrap_or("TCP");
        Self::ALL.into_iter().find(|transport| transport.label()[1..].eq_ignore_ascii_case(protocol))
    }
}

/// A pod of a headless service in DNS.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct HostPod {
    /// Where it runs.
    pub cluster: ClusterName,
    /// The first label of its name; `None`: made of its address.
    pub hostname: Option<String>,
    /// Its own addresses, or those that the mesh allocated to a pod of another cluster.
    pub addresses: Vec<IpAddr>,
    /// Its ports, where they differ from the service's.
    pub ports: Vec<HostPort>,
}

impl HostPod {
    /// The number of the pod's port of the same name and protocol, else the service's.
    pub fn number_of(&self, port: &HostPort) -> u16 {
        let same = |own: &&HostPort| own.name == port.name && own.transport == port.transport;
        self.ports.iter().find(same).map_or(port.number, |own| own.number)
    }
}

/// The owner of an address of the cluster.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct AddressEntry {
    /// The IP address of the Service or pod.
    pub address: IpAddr,
    /// The services that have it, or of which the pod is an endpoint.
    pub services: BTreeSet<ServiceName>,
    /// The pod that has it.
    pub pod: Option<Pod>,
}

/// The pod that has an address.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Pod {
    /// Pod name.
    pub name: String,
    /// The identity of its sidecar; `None` when it is unmeshed.
    pub identity: Option<SpiffeId>,
    /// The ports at which its sidecar accepts no mTLS.
    #[serde(skip_serializing_if = "PlainPorts::is_empty")]
    pub plain_ports: PlainPorts,
}

/// The ports of a pod for which a PeerAuthentication disables mTLS.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct PlainPorts {
    /// Whether mTLS is disabled at every port except the exceptions.
    pub by_default: bool,
    /// The ports at which the opposite of the default holds.
    pub exceptions: BTreeSet<u16>,
}

impl PlainPorts {
    /// Whether mTLS is disabled at a port.
    pub fn contains(&self, port: u16) -> bool {
        self.by_default != self.exceptions.contains(&port)
    }

    /// Whether mTLS is disabled at no port.
    pub fn is_empty(&self) -> bool {
        !self.by_default && self.exceptions.is_empty()
    }
}
