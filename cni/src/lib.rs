//! `isthmus-cni` sets up the capture of pods from outside, so that they need no privilege.
//!
//! It is two things. As the *node agent*, a pod on every node, it copies itself to the node and appends itself to the node's
//! CNI configuration. As that *plugin* it tells the node agent of each new pod, which then runs `isthmus-sidecar capture
//! apply` in the pod's network namespace.
//!
//! **Invariant:** the plugin never fails a pod. One with a sidecar is held by its own init container until the capture is in
//! force, and the node agent finds those that the plugin missed.

mod capture;
mod conflist;
mod install;
mod node;
mod plugin;
mod repair;

use std::process::ExitCode;

use anyhow::Context as _;
use clap::Parser as _;

/// Runs as the plugin if the container runtime started this process, and otherwise as the node agent.
pub fn main() -> ExitCode {
    if let Ok(command) = std::env::var("CNI_COMMAND") {
        return telemetry::exit_code(plugin::run(&command));
    }
    telemetry::exit_code(run(node::Arguments::parse()))
}

fn run(arguments: node::Arguments) -> anyhow::Result<()> {
    telemetry::init_logging("cni");
    identity::install_crypto();
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    runtime.context("the runtime cannot start")?.block_on(Box::pin(node::run(arguments)))
}
