//! The DNS shim's process: `isthmus-dns --config dns.yaml`.

use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::Context as _;
use clap::Parser;

#[derive(Debug, Parser)]
#[command(name = "isthmus-dns", version, about = "Answers clusterset names and forwards the rest")]
struct Arguments {
    /// The shim's configuration.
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
        tokio::runtime::Builder::new_current_thread().enable_all().build().context("the runtime cannot start")?;
    runtime.block_on(async {
        let shutdown = telemetry::Shutdown::on_signals().context("signals cannot be handled")?;
        dns::run(config, shutdown).await.map_err(anyhow::Error::from)
    })
}
