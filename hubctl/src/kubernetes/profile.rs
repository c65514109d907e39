//! What `hubctl install` adds to a member cluster, and how it is read from Istio's IstioOperator. Pure.

mod fields;
mod gateways;
mod overlay;
mod read;

use std::collections::BTreeMap;

use k8s_openapi::api::autoscaling::v2::MetricSpec;
use k8s_openapi::api::core::v1::{Affinity, ResourceRequirements, ServiceSpec, Toleration};
use mesh::model::Namespace;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

pub(crate) use read::{Request, read};

/// A profile with the operator's changes. The default is what `join-cluster` alone installs.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub(crate) struct Profile {
    /// Empty: the ConfigMap `istio` is not written.
    pub(crate) mesh_config: Map<String, Value>,
    /// `requests` and `limits` of sidecars; `None`: the injector's defaults.
    pub(crate) sidecar_resources: Option<Quantities>,
    pub(crate) agent: PodOptions,
    pub(crate) edge_gateways: Vec<EdgeGateway>,
}

/// A container's resources as texts.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Quantities {
    pub(crate) requests: BTreeMap<String, String>,
    pub(crate) limits: BTreeMap<String, String>,
}

/// How many pods a component has, and where they run.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub(crate) struct PodOptions {
    pub(crate) replicas: Option<u16>,
    /// Over the component's own requests.
    pub(crate) resources: Option<ResourceRequirements>,
    pub(crate) node_selector: Option<BTreeMap<String, String>>,
    pub(crate) tolerations: Option<Vec<Toleration>>,
    pub(crate) affinity: Option<Affinity>,
    pub(crate) priority_class_name: Option<String>,
    pub(crate) annotations: BTreeMap<String, String>,
}

/// An ingress or egress gateway.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct EdgeGateway {
    pub(crate) name: String,
    pub(crate) namespace: Namespace,
    pub(crate) role: fleet::file::EdgeRole,
    /// Those by which Gateways select its pods.
    pub(crate) labels: BTreeMap<String, String>,
    pub(crate) pods: PodOptions,
    pub(crate) autoscaling: Option<Autoscaling>,
    /// Without a selector; every port has a name and a numeric target.
    pub(crate) service: ServiceSpec,
    pub(crate) service_annotations: BTreeMap<String, String>,
    /// Ports of the node, by the port of the pod that they lead to.
    pub(crate) host_ports: BTreeMap<u16, u16>,
}

/// Of a HorizontalPodAutoscaler.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Autoscaling {
    pub(crate) min_replicas: u16,
    pub(crate) max_replicas: u16,
    /// `None`: Kubernetes' default, 80 % of the requested CPU.
    pub(crate) metrics: Option<Vec<MetricSpec>>,
}

#[cfg(test)]
mod tests;
