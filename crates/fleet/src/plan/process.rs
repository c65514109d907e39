//! The processes of a plan, in the order in which they start.

use std::net::{Ipv4Addr, SocketAddr};

use wan::WanSpec;

use crate::file::PortProtocol;
use crate::kube_proxy;
use crate::network::{self, Namespace, NamespaceRole};
use crate::network_mode::NetworkMode;

use super::{ClusterPlan, Plan, PodPlan, at, port};

/// The kind of a process.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ProcessKind {
    /// A hub node.
    Hub,
    /// A cluster's agent.
    Agent,
    /// An east-west gateway.
    Gateway,
    /// An ingress or egress gateway.
    Edge,
    /// A DNS shim.
    Dns,
    /// The proxy of a workload.
    Sidecar,
    /// The application of a workload.
    App,
    /// The process that keeps a namespace open, as a pod's pause container does.
    Pause,
    /// An emulated link between two networks.
    Wan,
    /// The kube-proxy of unmeshed pods.
    KubeProxy,
}

impl ProcessKind {
    /// The executable of components; applications have their own command or run the echo server.
    pub fn binary(self) -> &'static str {
        match self {
            Self::Hub => "isthmus-hub",
            Self::Agent => "isthmus-agent",
            Self::Gateway | Self::Edge => "isthmus-gateway",
            Self::Dns => "isthmus-dns",
            Self::Sidecar => "isthmus-sidecar",
            Self::App => "isthmus-playground",
            Self::KubeProxy => "hubctl",
            Self::Pause => "sleep",
            Self::Wan => "isthmus-wan",
        }
    }
}

/// How to check that a process is ready.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ReadyCheck {
    /// `GET /readyz` on this admin listener returns 200.
    Admin(SocketAddr),
    /// It has finished the setup of its namespace.
    NamespaceReady,
    /// It accepts connections to its control socket.
    ControlSocket,
    /// It listens on all of these ports of its namespace. A connection proves nothing: the sidecar accepts it in any case.
    ListeningPorts(Vec<u16>),
    /// All of these accept a TCP connection.
    AcceptingTcp(Vec<SocketAddr>),
}

/// One process.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ProcessPlan {
    /// `hub-1`, `east/agent`, `east/gateway-1`, `east/istio-ingressgateway`, `east/dns`, `east/web-1/sidecar`, `east/web-1/app`.
    pub name: String,
    /// The program that the process runs.
    pub kind: ProcessKind,
    /// Its cluster; `None` for hub nodes.
    pub cluster: Option<String>,
    /// The namespace that it runs in or, if it is a pause process, keeps open; `None` on loopback.
    pub namespace: Option<String>,
    /// Its main listener, for tables.
    pub address: SocketAddr,
    /// How to check that it is ready.
    pub ready: ReadyCheck,
}

impl Plan {
    /// Every process: pause processes first, then the hub, applications last.
    pub fn processes(&self) -> Vec<ProcessPlan> {
        let hub = self.hub.iter().map(|node| ProcessPlan {
            name: format!("hub-{}", node.id),
            kind: ProcessKind::Hub,
            cluster: None,
            namespace: None,
            address: at(node.ip, port::HUB_API),
            ready: ReadyCheck::Admin(at(node.ip, port::ADMIN)),
        });
        let mut processes: Vec<_> =
            hub.chain(self.clusters.iter().flat_map(|plan| cluster(plan, self.ground))).collect();
        if self.ground == NetworkMode::Netns {
            for process in &mut processes {
                process.namespace = Some(network::namespace_of(&process.name).to_owned());
                if let ReadyCheck::AcceptingTcp(listeners) = &process.ready {
                    process.ready = ReadyCheck::ListeningPorts(listeners.iter().map(SocketAddr::port).collect());
                }
            }
            let pauses = network::namespaces(self).into_iter().map(|namespace| pause(self, &namespace));
            processes.splice(0..0, pauses.chain(self.wan.iter().map(wan)));
            processes.extend(self.clusters.iter().filter_map(kube_proxy));
        }
        if self.ground == NetworkMode::Kind {
            processes.extend(self.wan.iter().map(|link| ProcessPlan { namespace: None, ..wan(link) }));
        }
        processes
    }

    /// One process by name.
    pub fn process(&self, name: &str) -> Option<ProcessPlan> {
        self.processes().into_iter().find(|process| process.name == name)
    }
}

fn pause(plan: &Plan, namespace: &Namespace) -> ProcessPlan {
    let address = match namespace.role {
        NamespaceRole::Member(address) => address,
        NamespaceRole::Node => network::NODE_ADDRESS,
        NamespaceRole::Fabric(k) => network::fabric_address(plan, k),
    };
    ProcessPlan {
        name: namespace.pause_process(),
        kind: ProcessKind::Pause,
        cluster: None,
        namespace: Some(namespace.name.clone()),
        address: at(address, 0),
        ready: ReadyCheck::NamespaceReady,
    }
}

fn wan(link: &WanSpec) -> ProcessPlan {
    ProcessPlan {
        name: network::wan_name(link),
        kind: ProcessKind::Wan,
        cluster: None,
        // It creates devices in two namespaces, from any third one of the same user namespace.
        namespace: Some(network::NODE.to_owned()),
        address: at(Ipv4Addr::UNSPECIFIED, 0),
        ready: ReadyCheck::ControlSocket,
    }
}

/// One for each cluster that has unmeshed pods.
fn kube_proxy(cluster: &ClusterPlan) -> Option<ProcessPlan> {
    cluster.pods.iter().any(|pod| !pod.mesh).then(|| ProcessPlan {
        name: kube_proxy::process_name(cluster),
        kind: ProcessKind::KubeProxy,
        cluster: Some(cluster.name.to_string()),
        // The process enters the pods' namespaces from the management namespace.
        namespace: Some(network::NODE.to_owned()),
        address: at(Ipv4Addr::UNSPECIFIED, 0),
        ready: ReadyCheck::ControlSocket,
    })
}

fn cluster(cluster: &ClusterPlan, ground: NetworkMode) -> Vec<ProcessPlan> {
    let component = |name: &str, kind, ip, main| ProcessPlan {
        name: format!("{}/{name}", cluster.name),
        kind,
        cluster: Some(cluster.name.to_string()),
        namespace: None,
        address: at(ip, main),
        ready: ReadyCheck::Admin(at(ip, port::ADMIN)),
    };
    let mut processes = vec![component("agent", ProcessKind::Agent, cluster.agent, port::DISCOVERY)];
    let gateways = cluster.gateways.iter();
    processes.extend(gateways.map(|gateway| component(&gateway.name, ProcessKind::Gateway, gateway.ip, port::QUIC)));
    processes.extend(cluster.edges.iter().map(|edge| {
        // Where clients connect: the first port behind its Service.
        let main = edge.ports.first().map_or(port::HBONE, |port| port.target);
        component(&edge.name, ProcessKind::Edge, edge.ip, main)
    }));
    processes.push(component("dns", ProcessKind::Dns, cluster.dns, cluster.dns_port));
    let meshed = cluster.pods.iter().filter(|pod| pod.mesh);
    processes.extend(
        meshed.map(|pod| component(&format!("{}/sidecar", pod.name), ProcessKind::Sidecar, pod.ip, pod.proxy_port)),
    );
    processes.extend(cluster.pods.iter().filter_map(|pod| app(cluster, pod, ground)));
    processes
}

/// A pod without ports and command has only a sidecar, through which clients send requests. Kubernetes has no such pods.
fn app(cluster: &ClusterPlan, pod: &PodPlan, ground: NetworkMode) -> Option<ProcessPlan> {
    if pod.ports.is_empty() && pod.command.is_none() && ground != NetworkMode::Kind {
        return None;
    }
    // Whether a process receives datagrams cannot be checked from outside.
    let accepting = pod.ports.iter().filter(|port| port.protocol != PortProtocol::Udp);
    let listeners: Vec<_> = accepting.map(|port| at(pod.ip, port.app)).collect();
    Some(ProcessPlan {
        name: format!("{}/{}/app", cluster.name, pod.name),
        kind: ProcessKind::App,
        cluster: Some(cluster.name.to_string()),
        namespace: None,
        address: listeners.first().copied().unwrap_or(at(pod.ip, 0)),
        ready: ReadyCheck::AcceptingTcp(listeners),
    })
}
