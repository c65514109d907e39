//! The `isthmus-agent` binary.

use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::{Context, Result};
use clap::Parser;
use telemetry::Shutdown;

/// Run the agent, the control plane of one cluster.
#[derive(Debug, Parser)]
#[command(name = "isthmus-agent", version)]
struct Arguments {
    /// Path to the configuration file (YAML).
    #[arg(long)]
    config: PathBuf,
}

fn main() -> ExitCode {
    let arguments = Arguments::parse();
    telemetry::init_logging("agent");
    telemetry::raise_descriptor_limit();
    identity::install_crypto();
    telemetry::exit_code(serve(&arguments))
}

fn serve(arguments: &Arguments) -> Result<()> {
    let config = agent::Config::load(&arguments.config)?;
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(2)
        .enable_all()
        .build()
        .context("cannot start the async runtime")?;
    let outcome = runtime.block_on(async {
        let shutdown = Shutdown::on_signals().context("cannot install signal handlers")?;
        Box::pin(agent::run(config, shutdown)).await.map_err(anyhow::Error::from)
    });
    // A blocking file write must not delay the exit.
    runtime.shutdown_timeout(std::time::Duration::from_secs(1));
    outcome
}
