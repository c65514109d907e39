//! The DNS shim's process: `isthmus-dns --config dns.yaml`.

use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::Context as _;
use clap::Parser;

#[derive(Debug, Parser)]
#[command(
    name = "isthmus-dns",
    version,
    about = "Run the DNS shim, which answers clusterset names and forwards all other queries"
)]
struct Arguments {
    /// Path of the configuration file (YAML).
    #[arg(long)]
    config: PathBuf,
}

fn main() -> ExitCode {
    telemetry::exit_code(run(Arguments::parse()))
}

fn run(arguments: Arguments) -> anyhow::Result<()> {
    telemetry::init_logging("dns");
    telemetry::raise_descriptor_limit();
    identity::install_crypto();
    let config = dns::Config::load(&arguments.config)?;
    // One task reads the UDP socket. A second thread would only be woken to look for work.
    let runtime =
        tokio::runtime::Builder::new_current_thread().enable_all().build().context("cannot start the runtime")?;
    runtime.block_on(async {
        let shutdown = telemetry::Shutdown::on_signals().context("cannot install signal handlers")?;
        dns::run(config, shutdown).await.map_err(anyhow::Error::from)
    })
}
