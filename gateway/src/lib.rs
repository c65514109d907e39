//! The gateways. The east-west gateway forwards flows between clusters without being able to read them. The same binary
//! runs as an ingress or egress gateway.
//!
//! Each module depends only on those below it:
//!
//! | Module | Job |
//! |---|---|
//! | [`startup`] | Reads the configuration, and starts and stops either kind of gateway |
//! | [`edge`] | Serves Gateway objects with the engine of the sidecars. It uses none of the other modules |
//! | [`flows`] | Admits and forwards flows, at their source and at their destination |
//! | [`paths`] | Keeps tunnels to other gateways up, tracks their health, and chooses one for each flow |
//! | [`tunnel`] | QUIC and TCP connections between gateways, and their streams |
//! | [`records`] | Metrics and the access log |
//!
//! The gateway decides nothing itself. It applies the decisions of `mesh::transport`, logs them and sends denials back.
//!
//! **Invariant:** a peer's identity comes from TLS only. **Invariant:** a flow is retried over another path only while
//! no byte of a response was received. **Invariant:** a connection ends at most 5 s after its peer is no longer trusted
//! or its cluster has left. **Invariant:** no resumption, no early data.

mod edge;
mod flows;
mod paths;
mod records;
mod startup;
mod tunnel;

pub use flows::unmeshed::servers::IdentityProvider;
pub use startup::config::{Config, Role};
pub use startup::east_west::{GatewayComponents, RunningGateway, start};
pub use startup::error::RunError;
pub use startup::run;
pub use tunnel::settings::{LaneSettings, TunnelSettings};

#[cfg(test)]
pub(crate) mod tests;
