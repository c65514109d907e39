//! What `hubctl install` adds to a member cluster, and how it is read from Istio's IstioOperator. Pure.

mod fields;
mod gateways;
mod overlay;
mod read;

use std::collections::BTreeMap;

use k8s_openapi::api::autoscaling::v2::MetricSpec;
use k8s_openapi::api::core::v1::{Affinity, ResourceRequirements, ServiceSpec, Toleration};
use mesh::model::Namespace;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

pub(crate) use read::{Request, read};

/// A profile with the operator's changes. The default is what `join-cluster` alone installs.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub(crate) struct Profile {
    /// Istio's MeshConfig, for the ConfigMap `istio` of `istio-system`. If it is empty, that ConfigMap is not written.
    pub(crate) mesh_config: Map<String, Value>,
    /// Of sidecars, in the place of the injector's defaults.
    pub(crate) sidecar_resources: Option<Quantities>,
    /// The pods of the agent; two by default.
    pub(crate) agent: PodOptions,
    /// Ingress and egress gateways.
    pub(crate) edge_gateways: Vec<EdgeGateway>,
    /// The CNI plugin.
    pub(crate) cni: Cni,
}

/// The CNI plugin and its node agent.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub(crate) struct Cni {
    /// Whether it sets up the capture, so that pods need no privilege.
    pub(crate) enabled: bool,
    /// The nodes' directory of CNI plugins.
    #[schemars(pattern(r"^/[\w./-]{1,64}$"))]
    pub(crate) bin_dir: String,
    /// The nodes' directory of CNI configuration.
    #[schemars(pattern(r"^/[\w./-]{1,64}$"))]
    pub(crate) conf_dir: String,
    /// The pods of the node agent, as `agent` but one on each node. They tolerate every taint by default.
    pub(crate) pods: PodOptions,
}

impl Default for Cni {
    fn default() -> Self {
        let (bin_dir, conf_dir) = ("/opt/cni/bin".to_owned(), "/etc/cni/net.d".to_owned());
        Self { enabled: false, bin_dir, conf_dir, pods: PodOptions::default() }
    }
}

/// The schema of a type of Kubernetes, which the API server checks.
type Unchecked = Map<String, Value>;
/// What names of objects may be.
pub(crate) const DNS_LABEL: &str = "^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$";

/// A container's resources as texts.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub(crate) struct Quantities {
    /// Quantities as texts, such as `{cpu: 100m}`.
    pub(crate) requests: BTreeMap<String, String>,
    /// Quantities as texts, such as `{memory: 1Gi}`.
    pub(crate) limits: BTreeMap<String, String>,
}

/// How many pods a component has, and where they run.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub(crate) struct PodOptions {
    /// How many.
    #[schemars(range(min = 1))]
    pub(crate) replicas: Option<u16>,
    /// `requests` over the component's own, and `limits`.
    #[schemars(with = "Option<Unchecked>")]
    pub(crate) resources: Option<ResourceRequirements>,
    /// As in a pod.
    pub(crate) node_selector: Option<BTreeMap<String, String>>,
    /// As in a pod.
    #[schemars(with = "Option<Vec<Unchecked>>")]
    pub(crate) tolerations: Option<Vec<Toleration>>,
    /// As in a pod.
    #[schemars(with = "Option<Unchecked>")]
    pub(crate) affinity: Option<Affinity>,
    /// As in a pod.
    pub(crate) priority_class_name: Option<String>,
    /// Of the pods.
    pub(crate) annotations: BTreeMap<String, String>,
}

/// An ingress or egress gateway.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub(crate) struct EdgeGateway {
    /// Of its Deployment and Service.
    #[schemars(pattern(DNS_LABEL))]
    pub(crate) name: String,
    /// Where it runs; it must exist. The agent may read all Secrets there.
    #[schemars(with = "String", pattern(DNS_LABEL))]
    pub(crate) namespace: Namespace,
    /// `ingress` or `egress`.
    #[schemars(with = "String", pattern("^(ingress|egress)$"))]
    pub(crate) role: fleet::file::EdgeRole,
    /// Those by which Gateways select its pods, such as `{istio: ingressgateway}`.
    pub(crate) labels: BTreeMap<String, String>,
    /// Its pods, as `agent`.
    #[serde(default)]
    pub(crate) pods: PodOptions,
    /// A HorizontalPodAutoscaler, in the place of `pods.replicas`.
    pub(crate) autoscaling: Option<Autoscaling>,
    /// The spec of its Service, without a selector. Every port has a name and a number as `targetPort`.
    #[schemars(with = "Unchecked")]
    pub(crate) service: ServiceSpec,
    /// Of its Service.
    #[serde(default)]
    pub(crate) service_annotations: BTreeMap<String, String>,
    /// Ports of the node, by the port of the pod that they lead to.
    #[serde(default)]
    pub(crate) host_ports: BTreeMap<u16, u16>,
}

/// Of a HorizontalPodAutoscaler.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Autoscaling {
    /// The fewest pods.
    pub(crate) min_replicas: u16,
    /// The most pods.
    pub(crate) max_replicas: u16,
    /// Without them Kubernetes aims at 80 % of the requested CPU.
    #[schemars(with = "Option<Vec<Unchecked>>")]
    pub(crate) metrics: Option<Vec<MetricSpec>>,
}

#[cfg(test)]
mod tests;
