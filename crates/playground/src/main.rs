//! `isthmus-playground`.

use std::io::Write as _;
use std::net::SocketAddr;
use std::process::ExitCode;
use std::time::{Duration, SystemTime};

use anyhow::Result;
use clap::Parser;
use fleet::echo::Whoami;
use playground::echo::{Echo, EchoPort};
use playground::load::{Load, Via};
use tokio::signal::unix::{SignalKind, signal};

/// How long one request of a load may take.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);
/// Maximum duration of a load that is never stopped.
const LOAD_DURATION_MAX: Duration = Duration::from_secs(3600);

#[derive(Debug, Parser)]
#[command(name = "isthmus-playground", version, about = "Sample applications for trying out a mesh")]
enum Command {
    /// Answer each request with the serving pod and the identity of the client
    Echo {
        /// Ports to serve, as `name=protocol:address`, such as http=http:0.0.0.0:8080
        #[arg(long = "port")]
        ports: Vec<EchoPort>,
    },
    /// Send requests until standard input closes, for at most an hour. Prints two lines of JSON: the start time, then
    /// all requests
    Load {
        /// URL to request
        #[arg(value_parser = fleet::call::parse_url)]
        url: http::Uri,
        /// Requests per second
        #[arg(long, default_value_t = 100)]
        rate: u32,
        /// Address of a sidecar's explicit proxy
        #[arg(long)]
        proxy: Option<SocketAddr>,
        /// Resolve the name and open a new connection for each request
        #[arg(long, conflicts_with = "proxy")]
        no_keep_alive: bool,
    },
}

fn main() -> ExitCode {
    telemetry::exit_code(run(Command::parse()))
}

fn run(command: Command) -> Result<()> {
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build()?;
    match command {
        Command::Echo { ports } => runtime.block_on(echo(&ports)),
        Command::Load { url, rate, proxy, no_keep_alive } => {
            let via = proxy.map_or(Via::Direct { keep_alive: !no_keep_alive }, Via::Proxy);
            runtime.block_on(load(Load { via, url, rate, duration: Some(LOAD_DURATION_MAX), timeout: REQUEST_TIMEOUT }))
        }
    }
}

/// Serves until SIGTERM or Ctrl-C, then lets requests finish.
async fn echo(ports: &[EchoPort]) -> Result<()> {
    let mut terminate = signal(SignalKind::terminate())?;
    let echo = Echo::start(ports, Whoami::from_environment()).await?;
    tokio::select! {
        _ = terminate.recv() => {}
        _ = tokio::signal::ctrl_c() => {}
    }
    echo.stop().await;
    Ok(())
}

async fn load(load: Load) -> Result<()> {
    let running = load.start();
    writeln!(std::io::stdout(), "{}", serde_json::to_string(&(SystemTime::now() - running.elapsed()))?)?;
    tokio::io::copy(&mut tokio::io::stdin(), &mut tokio::io::sink()).await?;
    let records = serde_json::to_string(&running.stop().await)?;
    Ok(writeln!(std::io::stdout(), "{records}")?)
}
