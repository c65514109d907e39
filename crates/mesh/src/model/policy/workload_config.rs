//! All configuration of one workload.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{
    GatewayConfig, InboundPolicy, OutboundPolicy, PathNormalization, RateLimit, ResponseRules, RetryPolicy, Telemetry,
};

/// The configuration of one workload: who may reach it, and what it may reach. For a gateway also its listeners.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
pub struct WorkloadConfig {
    /// Policies for inbound traffic.
    #[serde(default)]
    pub inbound: InboundPolicy,
    /// What it may reach (Sidecar).
    #[serde(default)]
    pub outbound: OutboundPolicy,
    /// Listeners and routes of an ingress or egress gateway.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub gateway: Option<GatewayConfig>,
    /// What an ingress or egress gateway does to all of its responses (ResponsePolicy).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub responses: Option<Arc<ResponseRules>>,
    /// How the paths of requests that it sends and receives are normalized (MeshConfig).
    #[serde(default, skip_serializing_if = "PathNormalization::is_default")]
    pub paths: PathNormalization,
    /// The retries of requests whose rule sets none (MeshConfig `defaultHttpRetryPolicy`).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub default_retry: Option<Arc<RetryPolicy>>,
    /// Whether its access log has Istio's keys (MeshConfig).
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub istio_access_log: bool,
    /// Tracing, access logs and metric overrides (Telemetry and MeshConfig).
    #[serde(default, skip_serializing_if = "Telemetry::is_default")]
    pub telemetry: Telemetry,
    /// The DNS domain of the cluster, unless it is `cluster.local`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cluster_domain: Option<String>,
    /// What a newer agent configured and this version does not know.
    #[serde(skip)]
    pub not_understood: Vec<String>,
}

impl WorkloadConfig {
    /// The shared limits of the workload and of its routes, with repetitions.
    pub fn shared_limits(&self) -> impl Iterator<Item = &Arc<RateLimit>> {
        let of_routes = self.gateway.iter().flat_map(GatewayConfig::route_limits).flat_map(|(_, limits)| &limits.rates);
        self.inbound.rate_limits.iter().chain(of_routes).filter(|limit| limit.shared.is_some())
    }
}
