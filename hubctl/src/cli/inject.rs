//! Adding sidecars to manifests.

use std::path::PathBuf;

use clap::Args;

#[derive(Debug, Args)]
pub(crate) struct Inject {
    /// Files of YAML documents; `-` is standard input
    #[arg(short = 'f', long = "filename", required = true, value_name = "FILE")]
    pub(crate) files: Vec<PathBuf>,
    /// The image with all programs
    #[arg(long, default_value = concat!("isthmus:", env!("CARGO_PKG_VERSION")))]
    pub(crate) image: String,
    /// For a cluster with the CNI plugin: the pods get no privilege
    #[arg(long)]
    pub(crate) cni: bool,
}
