//! The `isthmus-agent` binary.

use std::path::PathBuf;
use std::process::ExitCode;

use clap::Parser;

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
    telemetry::exit_code(run(&arguments))
}

fn run(arguments: &Arguments) -> anyhow::Result<()> {
    agent::run(agent::Config::load(&arguments.config)?)
}
