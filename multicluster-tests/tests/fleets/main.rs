//! Tests of whole meshes: fleets of real processes on loopback addresses. `cargo extended` runs them.

#![expect(
    clippy::expect_used,
    clippy::panic,
    clippy::unwrap_used,
    reason = "helpers of a test fail the test by panicking"
)]

mod ca_rotation;
mod cases;
mod check;
mod clients;
mod connections;
mod demo;
mod differential;
mod docs_examples;
mod envoy_edges;
mod evacuation;
mod exported_routing;
mod failing_store;
mod foreign;
mod gateway_api;
mod gateway_api_auth;
mod gateway_api_protocols;
mod hub_certificates;
mod hub_operations;
mod istio;
mod listeners;
mod observability;
mod operator_slips;
mod outbound_only;
mod production;
mod refusals;
mod released_data;
mod released_surface;
mod response_policy;
mod route_changes;
mod security;
mod shared_gateway;
mod shared_limits;
mod tasks;
mod udp;
