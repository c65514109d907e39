//! The commands of `hubctl hub` about the hub's own certificates.

use std::path::PathBuf;

use clap::{Args, Subcommand};

use super::duration::parse_duration;

#[derive(Debug, Subcommand)]
pub(crate) enum CertificateCommand {
    /// When the certificates of root, nodes, agents and this operator end, and who trusts which root
    Certificates,
    /// Give the nodes the key of the hub's root, so that they renew certificates by themselves
    EnableRenewal {
        #[command(flatten)]
        root: RootOptions,
        /// How long to wait for all nodes
        #[arg(long, default_value = "1m", value_parser = parse_duration)]
        timeout: u64,
    },
    /// Replace the hub's root while it runs, which ends all other operators' credentials. Resumes if it was interrupted
    RotateRoot {
        #[command(flatten)]
        root: RootOptions,
        /// How long each step waits for nodes, clusters and unused join tokens
        #[arg(long, default_value = "1m", value_parser = parse_duration)]
        timeout: u64,
        /// After the timeout, go on without them: they lose the hub
        #[arg(long)]
        force: bool,
    },
    /// Issue the operator's credential, or the files of a node, again from the root. The hub need not run
    Reissue {
        #[command(flatten)]
        root: RootOptions,
        /// Write `hub-<ID>/tls/` in the directory instead
        #[arg(long, value_name = "ID", conflicts_with = "out", value_parser = clap::value_parser!(u64).range(1..))]
        node: Option<u64>,
        /// Write the credential to this new file, for another operator
        #[arg(long, value_name = "FILE")]
        out: Option<PathBuf>,
    },
}

#[derive(Debug, Args)]
pub(crate) struct RootOptions {
    /// The directory with the hub's root, as `hub init` made it [default: that of the operator's credential]
    #[arg(long)]
    pub(crate) dir: Option<PathBuf>,
}
