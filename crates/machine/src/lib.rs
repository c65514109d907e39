//! Makes one Linux machine an outbound-only cluster, for `hubctl machine` (ADR 36).
//!
//! [`Settings`] holds what the user has asked for. [`plan`] turns it into processes and manifests, and [`supervise`] keeps
//! them running: the ordinary agent and gateway, and one sidecar for each service. A change to one service therefore leaves
//! the connections of the others open.
//!
//! **Invariant:** every listener is on loopback, unless the user gives an import another address.

mod directory;
pub mod manifests;
pub mod plan;
mod settings;
mod supervisor;
pub mod system;

pub use directory::Directory;
pub use settings::{ExportedPort, ServicePort, Settings};
pub use supervisor::{has_started, supervise};
