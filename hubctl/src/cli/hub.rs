//! `hubctl hub`.

use std::path::PathBuf;

use clap::Subcommand;

#[derive(Debug, Subcommand)]
pub(crate) enum HubCommand {
    /// Make the files of a new hub: its root, certificates of its nodes, the first operator's credential
    Init {
        /// The mesh
        #[arg(long)]
        mesh_id: String,
        /// Where the files go
        #[arg(long)]
        dir: PathBuf,
        /// `<id>=<api host:port>,<join host:port>`
        #[arg(long = "member", required = true)]
        members: Vec<String>,
    },
    /// Every node: role, revision, and whether its state equals the others'
    Status,
}
