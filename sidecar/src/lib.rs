//! The sidecar: the proxy next to one workload, with transparent or explicit capture.
//!
//! What it is: configuration, listeners and wiring around the engine in `proxy`. With explicit capture the workload
//! reaches the mesh through one listener for SOCKS5 and HTTP forward proxying ([`ExplicitProxy`]), and peers reach the
//! workload on an mTLS port and on the workload's own ports. With transparent capture ([`capture`]) the kernel
//! redirects connections, and the application is unchanged. Views and certificates come from the agent through `discovery`.
//!
//! What it is not: it decides nothing (see `mesh`) and copies nothing itself (see `proxy`).
//!
//! **Invariant:** it starts and serves its last-good view without its agent. **Invariant:** a workload's `x-isthmus-*`
//! and `x-forwarded-client-cert` headers never leave the sidecar.
//!
//! Start reading at [`run()`].

mod app_metrics;
mod association;
pub mod capture;
mod config;
mod datagrams;
mod debug;
mod directory;
mod dns;
mod explicit;
mod forward;
mod probes;
mod resolver;
mod run;
mod socks;
mod transparent;
mod wait;

pub use app_metrics::AppMetricsError;
pub use config::{CaptureConfig, Config, DnsCapture};
pub use datagrams::{TransparentUdpProxy, listen_udp_on_all_addresses};
pub use dns::DnsRelay;
pub use explicit::ExplicitProxy;
pub use forward::Forward;
pub use probes::ProbesError;
pub use resolver::ShimResolver;
pub use run::{RunError, run};
pub use transparent::{TransparentProxy, listen_on_all_addresses};
pub use wait::wait_until_ready;
