//! One endpoint of a slice. kube-proxy needs only its address, but the controllers of cloud load balancers skip an
//! endpoint that names no pod or no node.

use std::net::IpAddr;

use imbl::OrdMap;
use k8s_openapi::api::core::v1::ObjectReference;
use k8s_openapi::api::discovery::v1::{Endpoint, EndpointConditions};

/// The label that replaces the locality of a pod's node, whose zone is then unknown.
const LOCALITY_LABEL: &str = "istio-locality";

/// The pods of the cluster, by `<namespace>/<name>`.
pub(crate) type Pods = OrdMap<String, config::Pod>;

/// A ready address, with the pod that has it.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Backend {
    pub(crate) address: IpAddr,
    pod: Option<BackendPod>,
}

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
struct BackendPod {
    namespace: String,
    name: String,
    node: Option<String>,
    zone: Option<String>,
}

impl Backend {
    /// An address that is no pod's of this cluster.
    pub(crate) fn without_pod(address: IpAddr) -> Self {
        Self { address, pod: None }
    }

    /// The address of an endpoint with this name. It gets the pod of that name only if the pod has the address, because
    /// a WorkloadEntry has no pod, and the replacement of a pod can have its name.
    pub(crate) fn new(address: IpAddr, namespace: &str, name: &str, pods: &Pods) -> Self {
        let pod = pods.get(&format!("{namespace}/{name}")).filter(|pod| pod.addresses.contains(&address));
        let pod = pod.map(|pod| BackendPod {
            namespace: namespace.to_owned(),
            name: name.to_owned(),
            node: pod.node.clone(),
            zone: zone_of_node(pod).map(str::to_owned),
        });

        Self { address, pod }
    }

    /// The endpoint, as Kubernetes writes that of a ready pod.
    pub(crate) fn endpoint(&self) -> Endpoint {
        let pod = self.pod.as_ref();
        let reference = |pod: &BackendPod| ObjectReference {
            kind: Some("Pod".to_owned()),
            namespace: Some(pod.namespace.clone()),
            name: Some(pod.name.clone()),
            ..ObjectReference::default()
        };

        Endpoint {
            addresses: vec![self.address.to_string()],
            conditions: Some(EndpointConditions { ready: Some(true), serving: Some(true), terminating: Some(false) }),
            target_ref: pod.map(reference),
            node_name: pod.and_then(|pod| pod.node.clone()),
            zone: pod.and_then(|pod| pod.zone.clone()),
            ..Endpoint::default()
        }
    }
}

fn zone_of_node(pod: &config::Pod) -> Option<&str> {
    let zone = pod.locality.split('/').nth(1)?;
    (!zone.is_empty() && !pod.labels.contains_key(LOCALITY_LABEL)).then_some(zone)
}
