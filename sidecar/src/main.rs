//! The sidecar's process: `isthmus-sidecar --config sidecar.yaml`, and `isthmus-sidecar capture`, which configures what
//! the kernel redirects to it.

mod command;

use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

use anyhow::Context as _;
use clap::Parser;

#[derive(Debug, Parser)]
#[command(
    name = "isthmus-sidecar",
    version = telemetry::PROXY_VERSION,
    about = "Run the sidecar proxy of one workload",
    args_conflicts_with_subcommands = true,
    subcommand_negates_reqs = true
)]
struct Arguments {
    /// Path of the configuration file (YAML).
    #[arg(long, required = true)]
    config: Option<PathBuf>,
    /// Override `bind`, the workload's IP address, so that pods can share one configuration file.
    #[arg(long)]
    bind: Option<IpAddr>,
    /// Capture UDP for this pod, like `capture.udp: true` in the configuration file.
    #[arg(long)]
    capture_udp: bool,
    /// Answer captured DNS queries: ask the DNS shim at this host:port for `clusterset.local`, and the name servers of
    /// /etc/resolv.conf for other names.
    #[arg(long, value_name = "SHIM", env = "ISTHMUS_CAPTURE_DNS")]
    capture_dns: Option<String>,
    /// Override the port of `listen.outbound`, the explicit proxy.
    #[arg(long, value_name = "PORT", env = "ISTHMUS_EXPLICIT_PROXY_PORT")]
    explicit_proxy_port: Option<u16>,
    /// Override `capture.interception_mode` for this pod: REDIRECT or TPROXY.
    #[arg(long, value_name = "MODE")]
    interception_mode: Option<proxy::inbound::InterceptionMode>,
    /// Override the agent host from the credential file, for example to use the agents of a revision.
    #[arg(long, value_name = "HOST")]
    agent: Option<String>,
    /// Override `drain_seconds` from the configuration file.
    #[arg(long, value_name = "SECONDS", env = "ISTHMUS_DRAIN_SECONDS")]
    #[arg(value_parser = clap::value_parser!(u64).range(..=3600))]
    drain_seconds: Option<u64>,
    #[command(subcommand)]
    command: Option<Command>,
}

#[derive(Debug, clap::Subcommand)]
enum Command {
    /// Manage the nftables or iptables rules that redirect this network namespace's traffic to the sidecar.
    Capture {
        #[command(subcommand)]
        verb: Box<command::Verb>,
    },
    /// Wait until the sidecar is ready. Used as the `postStart` hook when the sidecar is not a native sidecar
    /// container.
    Wait {
        /// Path of the sidecar's configuration file.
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
    let config = arguments.config.context("--config is required")?;
    telemetry::init_logging("sidecar");
    telemetry::raise_descriptor_limit();
    proxy::io::batch::raise_trim_threshold();
    identity::install_crypto();
    let mut config = sidecar::Config::load(&config)?;
    config.bind = arguments.bind.unwrap_or(config.bind);
    config.drain = arguments.drain_seconds.map_or(config.drain, Duration::from_secs);
    config.agent_host = arguments.agent;
    if let Some((address, port)) = config.listen_outbound.as_mut().zip(arguments.explicit_proxy_port) {
        address.set_port(port);
    }
    command::capture_dns(&mut config, arguments.capture_dns);
    if arguments.capture_udp {
        command::capture_udp(&mut config)?;
    }
    command::set_interception_mode(&mut config, arguments.interception_mode)?;
    // For discovery, the admin port and the listeners; connections run on workers.
    let runtime =
        tokio::runtime::Builder::new_current_thread().enable_all().build().context("cannot start the runtime")?;
    runtime.block_on(async {
        let shutdown = telemetry::Shutdown::on_signals().context("cannot install signal handlers")?;
        sidecar::run(config, shutdown).await.map_err(anyhow::Error::from)
    })
}

fn wait(config: &Path) -> anyhow::Result<()> {
    let admin = sidecar::Config::load(config)?.listen_admin;
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    runtime.context("cannot start the runtime")?.block_on(sidecar::wait_until_ready(admin));
    Ok(())
}
