//! Makes one Linux machine an outbound-only cluster, for `hubctl machine` (ADR 36).
//!
//! [`Settings`] holds what the user has asked for. [`plan`] turns it into processes and manifests, and [`supervise`] keeps
//! them running: the ordinary agent and gateway, and one sidecar for each service. A change to one service therefore leaves
//! the connections of the others open. A server that is given by its host name has no sidecar: the gateway serves it.
//!
//! **Invariant:** every listener is on loopback, unless the user gives an import another address.

#![cfg_attr(not(target_os = "linux"), allow(dead_code, reason = "elsewhere, hubctl only parses the command line"))]

mod directory;
pub mod manifests;
pub mod plan;
mod server;
mod settings;
#[cfg(target_os = "linux")]
mod supervisor;
#[cfg(target_os = "linux")]
pub mod system;

pub use directory::Directory;
pub use server::Server;
pub use settings::{ExportOptions, ExportedPort, ServicePort, Settings};
#[cfg(target_os = "linux")]
pub use supervisor::{has_started, supervise};
