//! Compiles Istio's kinds, and the policies of Isthmus that extend them (ClusterTrafficPolicy and RateLimitPolicy).

pub(super) mod gateways;
pub(crate) mod security;
pub(super) mod telemetry;
pub(crate) mod traffic;
