//! Incremental discovery: how a sidecar, a gateway or the DNS shim gets its configuration from its agent, in the
//! delta-xDS envelope (`DeltaDiscoveryRequest`/`DeltaDiscoveryResponse`) with type URLs of our own.
//!
//! The agent compiles the configuration and passes whole snapshots to [`server`]; proxies read whole
//! [`mesh::model::View`]s from [`Client`] and decide on them with the functions of `mesh`.
//!
//! Invariants:
//! * A view is replaced as a whole; nobody sees half of a response.
//! * A change of endpoints sends no configuration, and no service arrives without its endpoints.
//! * A change of a gateway's routes sends only the virtual hosts that differ, and all of them in one message.
//! * A resource that cannot be converted is rejected by name and its previous version is kept; the others apply.
//! * Without its agent a client keeps its last view and reports its age. What the view lacks comes from the standby
//!   copy of all Services and addresses (ADR 16).
//! * A server holds at most one unacknowledged response per type and stream, so that a slow client delays only itself.
//! * A client's role is a claim until it is checked against the TLS identity.
//!
//! Start with [`types`] and [`Kind`] (the messages), then `client/session.rs` and `server/session.rs` (the protocol
//! without any I/O), then [`client`] and [`server`] (the I/O around them).

pub mod client;
mod endpoints;
pub mod keep_alive;
mod kind;
mod resource;
mod routes;
pub mod server;
mod standby;
pub mod traffic;
pub mod types;
mod write_delay;

pub use client::{Client, ClientConfig, ClientPods, ResourcePresence, StartError, TrafficReporter, UnmeshedIdentities};
pub use kind::Kind;
pub use types::Role;
pub use write_delay::write_delay;
