//! Clients for the listeners of a running mesh: admin routes, DNS, and a sidecar's explicit proxy.
//!
//! `hubctl` uses them for real clusters, so this crate must build for macOS and Windows.

pub mod call;
pub mod dns;
pub mod echo;
pub mod http;
mod kept;
mod target;

pub use kept::KeptConnections;
pub use target::parse_target;
