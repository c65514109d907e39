//! Adding sidecars to manifests.

use std::path::PathBuf;

use clap::Args;

#[derive(Debug, Args)]
pub(crate) struct Inject {
    /// YAML files; `-` reads standard input
    #[arg(short = 'f', long = "filename", required = true, value_name = "FILE")]
    pub(crate) files: Vec<PathBuf>,
    /// Isthmus container image
    #[arg(long, default_value = super::IMAGE)]
    pub(crate) image: String,
    /// Inject for a cluster with the CNI plugin, so that pods need no privileges
    #[arg(long)]
    pub(crate) cni: bool,
}
