//! The agent: the control plane of one cluster. It reads the cluster's manifests, is its certificate authority,
//! publishes its exports to the hub, verifies what other clusters sign, and serves the result to the cluster's proxies.
//!
//! What it is not: part of any data path. Proxies keep working without the agent, and the agent without the hub.
//!
//! Invariants:
//! * The configuration of a proxy is [`compile`]d from complete inputs by a pure function.
//! * The hub is trusted with nothing that a cluster signs: every imported fact is verified against the bundle that this
//!   agent accepted, and a serial that went back is rejected, also after a restart ([`imports`]).
//! * A rejected object keeps its last valid version. A restriction without one gets a [`::config::Substitute`].
//! * Serials are persisted before they are used.
//! * The CA's key never leaves its directory, and every SVID is issued to whoever presented the workload's secret.
//!
//! Start with [`compile`] (what comes out), `config::compile` and [`imports`] (what goes in), then [`run`] (the wiring).

mod client_pods;
pub mod compile;
pub mod config;
pub mod exports;
pub mod imports;
pub mod listeners;
pub mod source;
pub mod trust;
mod work;

mod admin;
#[cfg(test)]
mod cost;
mod defaults;
mod facts;
mod host_resolver;
mod hub;
mod instance;
pub mod ip_families;
mod kubernetes;
mod leadership;
mod metrics;
mod operator_files;
mod outdated;
mod publish;
mod revisions;
mod run;
mod shares;
mod state;
mod traffic;

pub use config::Config;
pub use run::{Listeners, RunError, run, serve};
