//! What `hubctl install` adds to a member cluster, and how it is read from Istio's IstioOperator. Pure.

mod check;
mod fields;
mod gateways;
mod installed;
mod overlay;
mod read;

use std::collections::BTreeMap;

use k8s_openapi::DeepMerge as _;
use k8s_openapi::api::autoscaling::v2::MetricSpec;
use k8s_openapi::api::core::v1::{Affinity, ResourceRequirements, ServiceSpec, Toleration};
use mesh::model::Namespace;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

pub(crate) use gateways::STATUS_PORT;
pub(crate) use overlay::Base;
pub(crate) use read::{Request, read};

/// A profile with the operator's changes. The default is what `join-cluster` alone installs.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub(crate) struct Profile {
    /// Istio's MeshConfig, for the ConfigMap `istio` of `istio-system`. If it is empty, that ConfigMap is not written.
    pub(crate) mesh_config: Map<String, Value>,
    /// Sidecar resources, replacing the injector's defaults.
    pub(crate) sidecar_resources: Option<Quantities>,
    /// Settings for the agent's pods. The agent has two replicas by default.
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
    /// Whether the CNI plugin sets up traffic capture, so that pods need no privileges.
    pub(crate) enabled: bool,
    /// Directory of CNI plugin binaries on the nodes.
    #[schemars(pattern(r"^/[\w./-]{1,64}$"))]
    pub(crate) bin_dir: String,
    /// Directory of CNI configuration files on the nodes.
    #[schemars(pattern(r"^/[\w./-]{1,64}$"))]
    pub(crate) conf_dir: String,
    /// Settings for the node agent's pods, with the same keys as `agent`. One pod runs on each node, and the pods
    /// tolerate every taint by default.
    pub(crate) pods: PodOptions,
}

impl Cni {
    const DIRECTORY_HINT: &str = "use a short absolute path without spaces";

    /// The plugin is a `#!` line with two paths below it, and kernels read 255 bytes of that.
    fn is_directory(path: &str) -> bool {
        let is_allowed = |it: char| it.is_ascii_alphanumeric() || "_./-".contains(it);
        path.starts_with('/') && (2..=65).contains(&path.len()) && path.chars().all(is_allowed)
    }
}

impl Default for Cni {
    fn default() -> Self {
        let (bin_dir, conf_dir) = ("/opt/cni/bin".to_owned(), "/etc/cni/net.d".to_owned());
        Self { enabled: false, bin_dir, conf_dir, pods: PodOptions::default() }
    }
}

/// The schema of a type of Kubernetes, which the API server checks.
type Unchecked = Map<String, Value>;
/// The pattern of valid object names.
pub(crate) const DNS_LABEL: &str = "^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$";

/// A container's resource requests and limits.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub(crate) struct Quantities {
    /// Resource requests as strings, such as `{cpu: 100m}`.
    pub(crate) requests: BTreeMap<String, String>,
    /// Resource limits as strings, such as `{memory: 1Gi}`.
    pub(crate) limits: BTreeMap<String, String>,
}

/// How many pods a component has, and where they run.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub(crate) struct PodOptions {
    /// Number of pods.
    #[schemars(range(min = 1))]
    pub(crate) replicas: Option<u16>,
    /// Resource `requests`, which override the component's defaults, and `limits`.
    #[schemars(with = "Option<Unchecked>")]
    pub(crate) resources: Option<ResourceRequirements>,
    /// The pods' `nodeSelector`, in addition to `kubernetes.io/os: linux`.
    pub(crate) node_selector: Option<BTreeMap<String, String>>,
    /// The pods' `tolerations`.
    #[schemars(with = "Option<Vec<Unchecked>>")]
    pub(crate) tolerations: Option<Vec<Toleration>>,
    /// The pods' `affinity`.
    #[schemars(with = "Option<Unchecked>")]
    pub(crate) affinity: Option<Affinity>,
    /// The pods' `priorityClassName`.
    pub(crate) priority_class_name: Option<String>,
    /// Pod annotations.
    pub(crate) annotations: BTreeMap<String, String>,
    /// Pod labels. They cannot replace the labels that Isthmus sets.
    pub(crate) labels: BTreeMap<String, String>,
}

impl PodOptions {
    /// These options over defaults. Maps are merged and lists replaced, as Helm merges values.
    pub(crate) fn over(&self, defaults: &Self) -> Self {
        let (mut merged, own) = (defaults.clone(), self.clone());
        merged.resources.merge_from(own.resources);
        merged.affinity.merge_from(own.affinity);
        if let Some(selector) = own.node_selector {
            merged.node_selector.get_or_insert_default().extend(selector);
        }
        merged.annotations.extend(own.annotations);
        merged.labels.extend(own.labels);
        Self {
            replicas: own.replicas,
            tolerations: own.tolerations.or(merged.tolerations),
            priority_class_name: own.priority_class_name.or(merged.priority_class_name),
            ..merged
        }
    }
}

/// An ingress or egress gateway.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub(crate) struct EdgeGateway {
    /// Name of the gateway's Deployment and Service.
    #[schemars(pattern(DNS_LABEL))]
    pub(crate) name: String,
    /// Namespace of the gateway, which must exist. The agent may read all Secrets in this namespace.
    #[schemars(with = "String", pattern(DNS_LABEL))]
    pub(crate) namespace: Namespace,
    /// `ingress` or `egress`.
    #[schemars(with = "String", pattern("^(ingress|egress)$"))]
    pub(crate) role: mesh::model::EdgeRole,
    /// Pod labels that Gateways select, such as `{istio: ingressgateway}`.
    pub(crate) labels: BTreeMap<String, String>,
    /// Settings for the gateway's pods, with the same keys as `agent`.
    #[serde(default)]
    pub(crate) pods: PodOptions,
    /// HorizontalPodAutoscaler settings, used instead of `pods.replicas`.
    pub(crate) autoscaling: Option<Autoscaling>,
    /// Spec of the gateway's Service, without a selector. Every port needs a name and a numeric `targetPort`.
    #[schemars(with = "Unchecked")]
    pub(crate) service: ServiceSpec,
    /// Annotations for the gateway's Service.
    #[serde(default)]
    pub(crate) service_annotations: BTreeMap<String, String>,
    /// Host ports, keyed by the pod port that they forward to.
    #[serde(default, deserialize_with = "by_port")]
    pub(crate) host_ports: BTreeMap<u16, u16>,
}

/// Below a flattened struct, as in the values document, serde does not read a JSON key as a number.
fn by_port<'de, D: serde::Deserializer<'de>>(deserializer: D) -> Result<BTreeMap<u16, u16>, D::Error> {
    let invalid = |key: &str| serde::de::Error::custom(format!("{key:?} is not a port number"));
    let by_text = BTreeMap::<String, u16>::deserialize(deserializer)?;
    by_text.into_iter().map(|(key, port)| Ok((key.parse().map_err(|_| invalid(&key))?, port))).collect()
}

/// Settings of a HorizontalPodAutoscaler.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Autoscaling {
    /// Minimum number of pods.
    pub(crate) min_replicas: u16,
    /// Maximum number of pods.
    pub(crate) max_replicas: u16,
    /// Autoscaling metrics. If omitted, Kubernetes targets 80 % of the requested CPU.
    #[schemars(with = "Option<Vec<Unchecked>>")]
    pub(crate) metrics: Option<Vec<MetricSpec>>,
}

#[cfg(test)]
pub(super) mod tests;
