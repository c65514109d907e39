//! The hub's process: `isthmus-hub --config hub.yaml`, and `isthmus-hub init …` for the files that a hub begins with.

use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::Context as _;
use clap::{Parser, Subcommand};
use mesh::model::MeshId;

/// With the C library's allocator, a fifth of the time of a write went into allocating.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

#[derive(Debug, Parser)]
#[command(name = "isthmus-hub", version, about = "Run a hub node", subcommand_negates_reqs = true)]
struct Arguments {
    /// Path to the node's configuration file (YAML).
    #[arg(long, required = true)]
    config: Option<PathBuf>,
    #[command(subcommand)]
    command: Option<Command>,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Create the hub's root CA, the node certificates and the first operator credential.
    Init {
        /// Mesh ID. The hub's trust domain is hub.<mesh-id>.
        #[arg(long)]
        mesh_id: String,
        /// Directory to write the files to.
        #[arg(long)]
        dir: PathBuf,
        /// Hub node, repeatable: <id>=<api host:port>,<join host:port>[,<advertised api>,<advertised join>].
        #[arg(long = "member", required = true)]
        members: Vec<String>,
    },
}

fn main() -> ExitCode {
    telemetry::exit_code(run(Arguments::parse()))
}

fn run(arguments: Arguments) -> anyhow::Result<()> {
    telemetry::init_logging("hub");
    telemetry::raise_descriptor_limit();
    identity::install_crypto();
    match (arguments.command, arguments.config) {
        (Some(Command::Init { mesh_id, dir, members }), _) => init(mesh_id, dir, &members),
        (None, Some(config)) => hub::run(hub::Config::load(&config)?),
        (None, None) => anyhow::bail!("--config is missing"),
    }
}

fn init(mesh_id: String, dir: PathBuf, members: &[String]) -> anyhow::Result<()> {
    let members = members.iter().map(|member| member.parse()).collect::<Result<_, _>>()?;
    let mesh_id = MeshId::new(mesh_id).context("--mesh-id")?;
    hub_client::init(&hub_client::InitRequest { mesh_id, dir, members })?;
    Ok(())
}
