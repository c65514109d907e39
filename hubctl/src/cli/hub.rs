//! `hubctl hub`.

use std::path::PathBuf;

use clap::Subcommand;

use super::hub_nodes::{AddNode, IssueNode, NamedNode, ReplaceNode, Restore, TakeBackup, Verify};

#[derive(Debug, Subcommand)]
pub(crate) enum HubCommand {
    /// Make the files of a new hub: its root, a directory for each node, the first operator's credential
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
    /// Every node: role, revision, digest of its state, version
    Status,
    /// Write the directory of one more node, with its certificate and hub.yaml
    Issue(IssueNode),
    /// Add a node; it votes once it has caught up
    Add(AddNode),
    /// Make a learner a voter
    Promote(NamedNode),
    /// Take a node out for good; refused if the quorum would be lost
    Remove(NamedNode),
    /// Put a new, empty node in the place of one that is lost; after an interruption, run it again
    Replace(ReplaceNode),
    /// Save the hub's state in a file
    Backup(TakeBackup),
    /// Make a new hub from a backup, with the same root
    ///
    /// Stop every node of the old hub first. Before that, `hub backup --stale` saves what is left of a hub without a quorum.
    /// The directory ca/ must lie beside the operator's credential. Agents return by themselves if one address stays.
    Restore(Restore),
    /// Check a backup and show what is in it; without a file, compare the states of the running nodes
    Verify(Verify),
    /// The formats and rules that the nodes have agreed on, and those that they support
    FeatureLevel {
        /// Migrate to the highest level; older releases cannot open the data afterwards
        #[arg(long)]
        raise: bool,
    },
    #[command(flatten)]
    Certificate(super::certificates::CertificateCommand),
}
