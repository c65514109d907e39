//! What an installation consists of, on every ground.

use std::collections::{BTreeMap, BTreeSet};

use mesh::model::Protocol;

use super::listener::Listener;
use crate::selection::Identity;

/// One cluster.
#[derive(Debug, Clone)]
pub(crate) struct Cluster {
    pub(crate) name: String,
    /// Empty if it is not known.
    pub(crate) mesh_id: String,
    /// The hashes of its hub's roots. Empty if they are not known.
    pub(crate) hub_roots: BTreeSet<String>,
    pub(crate) trust_domain: String,
    /// The admin listener of one agent, for what all of them know; of one that is ready, if there is any.
    pub(crate) agent: Listener,
    /// All agents. Each has proxies and revisions of its own.
    pub(crate) agents: Vec<Process>,
    /// The east-west gateways.
    pub(crate) gateways: Vec<Process>,
    pub(crate) edges: Vec<EdgeGateway>,
    /// The DNS shims.
    pub(crate) dns: Vec<Process>,
    /// Where workloads send their DNS queries.
    pub(crate) resolver: Listener,
    pub(crate) pods: Vec<Pod>,
    /// Every namespace that a service can be in.
    pub(crate) namespaces: BTreeSet<String>,
}

/// A process of the mesh that belongs to no workload.
#[derive(Debug, Clone)]
pub(crate) struct Process {
    pub(crate) name: String,
    /// The node name by which the agent knows the process, `<role>~<namespace>/<name>`.
    pub(crate) node: String,
    pub(crate) admin: Listener,
}

/// An ingress or egress gateway.
#[derive(Debug, Clone)]
pub(crate) struct EdgeGateway {
    pub(crate) process: Process,
    /// What it belongs to, such as a Deployment.
    pub(crate) workload: String,
    /// `ingress` or `egress`.
    pub(crate) role: &'static str,
    pub(crate) namespace: String,
    pub(crate) service_account: String,
}

/// A pod of a workload.
#[derive(Debug, Clone)]
pub(crate) struct Pod {
    pub(crate) name: String,
    /// What it belongs to, such as a Deployment.
    pub(crate) workload: String,
    pub(crate) namespace: String,
    pub(crate) service_account: String,
    pub(crate) labels: BTreeMap<String, String>,
    pub(crate) sidecar: Option<Sidecar>,
}

/// The sidecar of a pod.
#[derive(Debug, Clone)]
pub(crate) struct Sidecar {
    pub(crate) admin: Listener,
    /// The explicit proxy.
    pub(crate) outbound: Listener,
    /// Its pod is being created, and nothing of the mesh has failed in it.
    pub(crate) is_starting: bool,
}

/// A service that one cluster exports and another one should see.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Import {
    pub(crate) namespace: String,
    pub(crate) name: String,
    pub(crate) from: String,
    pub(crate) to: String,
    pub(crate) ports: Vec<(u16, Protocol)>,
}

impl Cluster {
    /// What the cluster says about its mesh.
    pub(crate) fn mesh(&self) -> Identity {
        Identity { roots: self.hub_roots.clone(), mesh_id: Some(self.mesh_id.clone()).filter(|id| !id.is_empty()) }
    }

    /// Pods with a sidecar.
    pub(crate) fn meshed(&self) -> impl Iterator<Item = (&Pod, &Sidecar)> {
        self.pods.iter().filter_map(|pod| Some((pod, pod.sidecar.as_ref()?)))
    }

    /// A pod by its name; the namespace is that of its service, `<namespace>/<name>`, unless no such pod is there.
    pub(crate) fn pod(&self, service: &str, name: &str) -> Option<&Pod> {
        let namespace = service.split_once('/').map(|(namespace, _)| namespace);
        let named = self.pods.iter().filter(|pod| pod.name == name);
        named.min_by_key(|pod| Some(pod.namespace.as_str()) != namespace)
    }

    /// The SPIFFE id of a service account.
    pub(crate) fn identity(&self, namespace: &str, account: &str) -> String {
        format!("spiffe://{}/ns/{namespace}/sa/{account}", self.trust_domain)
    }
}
