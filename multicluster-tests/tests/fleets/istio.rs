//! Istio's configuration kinds, with real traffic.

mod authorization;
mod clusters;
mod egress;
mod examples;
mod gateway_tls;
mod grpc;
mod ingress;
mod localities;
mod opaque;
mod peers;
mod security;
mod sidecar;
mod tokens;
