//! `hubctl hub`.

use std::path::PathBuf;

use clap::Subcommand;

use super::hub_nodes::{
    AddNode, Decisions, IssueNode, PromoteNode, Recover, RemoveNode, ReplaceNode, Restore, TakeBackup, Verify,
};

#[derive(Debug, Subcommand)]
pub(crate) enum HubCommand {
    /// Create the files for a new hub: the root CA, a directory for each node, and the first operator's credential
    Init {
        /// Mesh ID
        #[arg(long)]
        mesh_id: String,
        /// Directory to write the files to
        #[arg(long)]
        dir: PathBuf,
        /// Hub node, as `<id>=<api host:port>,<join host:port>`
        #[arg(long = "member", required = true)]
        members: Vec<String>,
    },
    /// Show each node's role, revision, state digest and version, and the clusters whose loss would stop the hub
    Status,
    /// Create the directory for an additional node, with its certificate and hub.yaml
    Issue(IssueNode),
    /// Add a node, which becomes a voter once it has caught up
    Add(AddNode),
    /// Promote a learner to a voter
    Promote(PromoteNode),
    /// Remove a node permanently; fails if the hub would lose quorum
    Remove(RemoveNode),
    /// Replace a lost node with a new, empty node. Run it again to resume after an interruption
    Replace(ReplaceNode),
    /// Back up the hub's state to a file
    Backup(TakeBackup),
    /// Restore a hub from a backup, keeping the same root CA
    ///
    /// Stop every node of the old hub first. If the old hub has lost quorum, run `hub backup --stale` before you stop
    /// it to save its remaining state. The ca/ directory must be next to the operator's credential. Agents reconnect
    /// automatically if at least one hub address stays the same.
    Restore(Restore),
    /// Make the nodes in one cluster the hub, after the others are lost; needs no backup file
    ///
    /// Changes that had not reached these nodes are lost. Nodes of the old hub stop when they return.
    Recover(Recover),
    /// Show the joins, removals, scopes and revocations that have come back since a restore, and those that wait
    Decisions(Decisions),
    /// Verify a backup and show its contents; without a file, compare the state of the running nodes
    Verify(Verify),
    /// Show the clusters that may join without a secret, and the values that they need
    Joins,
    /// Show the hub's feature level (its data formats and rules) and the levels that each node supports
    FeatureLevel {
        /// Migrate to the highest level; this ends the downgrade to the previous release
        #[arg(long)]
        raise: bool,
    },
    #[command(flatten)]
    Certificate(super::certificates::CertificateCommand),
}
