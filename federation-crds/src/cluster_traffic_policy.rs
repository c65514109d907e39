//! ClusterTrafficPolicy (`isthmus.dev`): distributes requests for a service between clusters. Istio has no such kind; its
//! `localityLbSetting` supports either weights or failover, and no settings for failback.

#![expect(unreachable_pub, reason = "the derive of KubeSchema copies every struct into the body of a function")]

use kube::{CustomResource, KubeSchema};
use serde::{Deserialize, Serialize};

use crate::istio::IstioStatus;

/// The specification of a ClusterTrafficPolicy. The policy applies to clients in the cluster where it is created.
#[derive(CustomResource, KubeSchema, Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
#[kube(
    group = "isthmus.dev",
    version = "v1alpha1",
    kind = "ClusterTrafficPolicy",
    namespaced,
    status = "IstioStatus",
    shortname = "ctp",
    derive = "PartialEq",
    doc = "ClusterTrafficPolicy distributes the requests for services between clusters."
)]
pub struct ClusterTrafficPolicySpec {
    /// Services in the policy's namespace. If omitted, the policy applies to all services in the namespace, or to the
    /// whole mesh if it is in the root namespace.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub services: Vec<String>,
    /// `local-first` (the default), `weighted` or `local-only`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mode: Option<String>,
    /// Clusters to import from. Defaults to all clusters.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub import_from: Option<Vec<String>>,
    /// Clusters in order of preference. Clusters that are not listed form one last tier.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub tiers: Vec<Tier>,
    /// When requests spill over to other clusters.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub overflow: Option<Overflow>,
    /// When requests fail back to the local cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hysteresis: Option<Hysteresis>,
    /// Limits on the requests that are sent to other clusters.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cap: Option<Cap>,
    /// With `allow`, this cluster's gateways accept connections to the services from clients without a sidecar, and
    /// forward them under the gateway's own identity. Defaults to `deny`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unmeshed_clients: Option<String>,
}

/// Clusters of equal preference.
#[derive(KubeSchema, Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Tier {
    /// The clusters in the tier.
    pub clusters: Vec<TierCluster>,
}

/// A cluster of a tier.
#[derive(KubeSchema, Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct TierCluster {
    /// Cluster name.
    pub name: String,
    /// Relative weight within the tier. Set it for all clusters in the tier or for none. Without weights, traffic is
    /// distributed by the number of healthy endpoints.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub weight: Option<i64>,
}

/// When requests spill over to other clusters.
#[derive(KubeSchema, Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Overflow {
    /// Percentage of healthy local endpoints (0 to 100) below which requests spill over proportionally. Defaults to 50.
    /// With 0, requests spill over only when no local endpoint is healthy.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub healthy_percent: Option<i64>,
    /// Whether HTTP and gRPC requests also spill over while ready pods are overloaded, slow or failing. Defaults to false.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub on_load: Option<bool>,
}

/// When requests fail back to the local cluster.
#[derive(KubeSchema, Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Hysteresis {
    /// How long the local endpoints must be healthy before requests fail back, from `0s` to `1h`. Defaults to `5s`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub return_after: Option<String>,
    /// Percentage of healthy local endpoints at which all requests fail back. Defaults to 80, and is never lower than
    /// `overflow.healthyPercent`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub healthy_percent: Option<i64>,
}

/// Limits on the requests that are sent to other clusters.
#[derive(KubeSchema, Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Cap {
    /// Maximum percentage of requests (0 to 100) that spill over while any local endpoint is healthy.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub max_share_percent: Option<i64>,
    /// Maximum number of concurrent requests and connections from each proxy to other clusters.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub max_requests: Option<i64>,
}
