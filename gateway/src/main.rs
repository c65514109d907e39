//! `isthmus-gateway --config gateway.yaml`: a gateway as a process.

use std::io;
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

use anyhow::Context;
use clap::Parser;
use tokio::runtime::{Builder, Runtime};

/// Run an east-west, ingress or egress gateway.
#[derive(Debug, Parser)]
#[command(name = "isthmus-gateway", version = telemetry::PROXY_VERSION, about)]
struct Arguments {
    /// Path of the configuration file (YAML).
    #[arg(long)]
    config: PathBuf,
    /// Override `name` from the configuration file. Replicas that share a file each need a unique name.
    #[arg(long)]
    name: Option<String>,
    /// Override `drain_seconds` from the configuration file.
    #[arg(long, value_name = "SECONDS", env = "ISTHMUS_DRAIN_SECONDS")]
    #[arg(value_parser = clap::value_parser!(u64).range(..=3600))]
    drain_seconds: Option<u64>,
}

fn main() -> ExitCode {
    telemetry::exit_code(run(Arguments::parse()))
}

fn run(arguments: Arguments) -> anyhow::Result<()> {
    telemetry::init_logging("gateway");
    telemetry::raise_descriptor_limit();
    proxy::io::batch::raise_trim_threshold();
    identity::install_crypto();
    let mut config = gateway::Config::load(&arguments.config)?;
    config.drain = arguments.drain_seconds.map_or(config.drain, Duration::from_secs);
    if let Some(name) = arguments.name {
        config = config.with_name(name)?;
    }
    let workers = telemetry::worker_threads(Some(telemetry::gateway_cpus()));
    let runtime = runtime(workers).context("cannot start the runtime")?;
    runtime.block_on(async {
        let shutdown = telemetry::Shutdown::on_signals().context("cannot watch for signals")?;
        gateway::run(config, shutdown).await.context("the gateway cannot run")
    })
}

/// A runtime that steals work runs a task that was just woken first, so fewer frames gather for one packet (ADR 15). One
/// worker has nobody to steal from.
fn runtime(workers: usize) -> io::Result<Runtime> {
    match workers {
        1 => Builder::new_current_thread().enable_all().build(),
        _ => Builder::new_multi_thread().worker_threads(workers).enable_all().build(),
    }
}
