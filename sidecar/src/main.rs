//! The sidecar's process: `isthmus-sidecar --config sidecar.yaml`, and `isthmus-sidecar capture`, which configures what
//! the kernel redirects to it.

mod command;

use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use anyhow::Context as _;
use clap::Parser;

#[derive(Debug, Parser)]
#[command(
    name = "isthmus-sidecar",
    version,
    about = "Carries the traffic of one workload through the mesh",
    args_conflicts_with_subcommands = true,
    subcommand_negates_reqs = true
)]
struct Arguments {
    /// The sidecar's configuration.
    #[arg(long, required = true)]
    config: Option<PathBuf>,
    /// The workload's IP address, instead of the file's `bind`: pods that share a file have one each.
    #[arg(long)]
    bind: Option<IpAddr>,
    /// As `capture.udp: true` in the file, for one of the pods that share it.
    #[arg(long)]
    capture_udp: bool,
    /// As `capture.interception_mode` in the file, for one of the pods that share it: REDIRECT or TPROXY.
    #[arg(long, value_name = "MODE")]
    interception_mode: Option<proxy::inbound::InterceptionMode>,
    /// The host of the agents, instead of the one in the credential file: those of a revision.
    #[arg(long, value_name = "HOST")]
    agent: Option<String>,
    #[command(subcommand)]
    command: Option<Command>,
}

#[derive(Debug, clap::Subcommand)]
enum Command {
    /// Which connections of this network namespace the kernel hands to the sidecar (nftables).
    Capture {
        #[command(subcommand)]
        verb: Box<command::Verb>,
    },
    /// Wait until the sidecar with this configuration is ready: the `postStart` hook of a sidecar that is no native one.
    Wait {
        /// The sidecar's configuration.
        #[arg(long)]
        config: PathBuf,
    },
}

fn main() -> ExitCode {
    telemetry::exit_code(run(Arguments::parse()))
}

fn run(arguments: Arguments) -> anyhow::Result<()> {
    match &arguments.command {
        Some(Command::Capture { verb }) => return command::capture(verb),
        Some(Command::Wait { config }) => return wait(config),
        None => {}
    }
    let config = arguments.config.context("--config is needed")?;
    telemetry::init_logging("sidecar");
    telemetry::raise_descriptor_limit();
    proxy::io::batch::raise_trim_threshold();
    identity::install_crypto();
    let mut config = sidecar::Config::load(&config)?;
    config.bind = arguments.bind.unwrap_or(config.bind);
    config.agent_host = arguments.agent;
    if arguments.capture_udp {
        command::capture_udp(&mut config)?;
    }
    command::set_interception_mode(&mut config, arguments.interception_mode)?;
    // For discovery, the admin port and the listeners; connections run on workers.
    let runtime =
        tokio::runtime::Builder::new_current_thread().enable_all().build().context("the runtime cannot start")?;
    runtime.block_on(async {
        let shutdown = telemetry::Shutdown::on_signals().context("signals cannot be handled")?;
        sidecar::run(config, shutdown).await.map_err(anyhow::Error::from)
    })
}

fn wait(config: &Path) -> anyhow::Result<()> {
    let admin = sidecar::Config::load(config)?.listen_admin;
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    runtime.context("the runtime cannot start")?.block_on(sidecar::wait_until_ready(admin));
    Ok(())
}
