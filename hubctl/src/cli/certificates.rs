//! The commands of `hubctl hub` about the hub's own certificates.

use std::path::PathBuf;

use clap::{Args, Subcommand};

use super::duration::parse_duration;

#[derive(Debug, Subcommand)]
pub(crate) enum CertificateCommand {
    /// Show when the root, node, agent and operator certificates expire, and who trusts which root
    Certificates,
    /// Enable automatic certificate renewal by giving the hub nodes the root key
    EnableRenewal {
        #[command(flatten)]
        root: RootOptions,
        /// How long to wait for all nodes
        #[arg(long, default_value = "1m", value_parser = parse_duration)]
        timeout: u64,
    },
    /// Rotate the root CA of a running hub, invalidating all other operators' credentials. Run it again to resume after
    /// an interruption
    RotateRoot {
        #[command(flatten)]
        root: RootOptions,
        /// How long each step waits for nodes, clusters and unused join tokens
        #[arg(long, default_value = "1m", value_parser = parse_duration)]
        timeout: u64,
        /// After the timeout, continue without the remaining nodes, clusters and tokens, which lose access to the hub
        #[arg(long)]
        force: bool,
    },
    /// Reissue the operator's credential or a node's certificate from the root CA. The hub does not need to be running
    Reissue {
        #[command(flatten)]
        root: RootOptions,
        /// Reissue this node's files into `hub-<ID>/tls/` instead of the operator's credential
        #[arg(long, value_name = "ID", conflicts_with = "out", value_parser = clap::value_parser!(u64).range(1..))]
        node: Option<u64>,
        /// Write the credential to this new file, for another operator
        #[arg(long, value_name = "FILE", value_parser = super::output_file)]
        out: Option<PathBuf>,
    },
}

#[derive(Debug, Args)]
pub(crate) struct RootOptions {
    /// Directory with the hub's root CA, as created by `hub init` [default: the directory of the operator's credential]
    #[arg(long)]
    pub(crate) dir: Option<PathBuf>,
}
