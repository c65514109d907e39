//! The gateways. The east-west gateway forwards flows between clusters over QUIC without being able to read them.
//!
//! It has two listeners and the tunnels between them. On the *source* side ([`source`]) a workload of the local cluster
//! opens an HBONE flow whose header names a service of another cluster; the gateway checks that the header names the
//! TLS peer as its source, picks a path and forwards the flow as one QUIC stream. On the *destination* side
//! ([`destination`]) a gateway of another cluster opens that stream; the gateway authorises the peer's *cluster*
//! against the export, selects an endpoint for this stream, and copies raw bytes to the endpoint's mTLS port. [`paths`]
//! keeps connections to every gateway of every cluster that something is imported from, and tracks their health.
//!
//! It decides nothing itself: `mesh::transport::admit_source`, `mesh::transport::admit_destination` and
//! `mesh::transport::PathHealth` do. The gateway applies their decisions, logs them and sends denials back as reasons.
//!
//! **Invariant:** a peer's identity comes from TLS only. **Invariant:** a flow is retried over another path only while
//! no byte of a response was received. **Invariant:** a connection ends at most 5 s after its peer is no longer trusted
//! or its cluster has left. **Invariant:** no resumption, no early data.
//!
//! The same binary runs as ingress or egress gateway: it serves the Gateway objects of the configuration, with the
//! engine of the sidecars (`edge`).
//!
//! Start reading at [`run`], then `source::handle_flow` and `destination::serve_stream`.

mod config;
mod run;
mod run_error;

mod accept;
mod context;
mod flow;
mod flow_bytes;
mod lane_meter;
mod links;
mod metrics;
mod own_listeners;
mod quota;
mod record;

mod source;
mod splice_names;

mod destination;
mod endpoints;
mod unmeshed_clients;
mod unmeshed_servers;
mod unready_pods;
mod withdrawal;

mod edge;

mod clusters;
mod datagrams;
mod path_traffic;
mod paths;
mod renewal;
mod send_reserve;
mod side_channel;
mod stream;
mod transport;

pub use config::{Config, Role};
pub use run::{GatewayComponents, RunningGateway, run, start};
pub use run_error::RunError;
pub use transport::{LaneSettings, TunnelSettings};
pub use unmeshed_servers::IdentityProvider;

#[cfg(test)]
pub(crate) mod tests;
