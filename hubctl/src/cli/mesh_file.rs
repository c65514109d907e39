//! The arguments of `hubctl mesh`.

use std::path::PathBuf;

use clap::{Args, Subcommand};

use crate::consent::Consent;

#[derive(Debug, Subcommand)]
pub(crate) enum MeshCommand {
    /// Print who may join, the members, and their scopes and quotas, as a file without secrets
    Get {
        /// Also list the members that a site credential has admitted
        #[arg(long)]
        sites: bool,
    },
    /// Compare a file with the mesh; exit with status 1 if they differ
    Diff(MeshFile),
    /// Change the mesh to match a file, completely or not at all
    Apply(ApplyMesh),
}

#[derive(Debug, Args)]
pub(crate) struct MeshFile {
    /// File like the output of `mesh get`; `-` reads standard input
    #[arg(short, long, value_name = "FILE")]
    pub(crate) file: PathBuf,
    /// Remove the members and join entries that the file omits, except members that a site credential has admitted
    #[arg(long)]
    pub(crate) prune: bool,
}

#[derive(Debug, Args)]
pub(crate) struct ApplyMesh {
    #[command(flatten)]
    pub(crate) source: MeshFile,
    /// Fail if the mesh has changed since `mesh diff` printed this version
    #[arg(long, value_name = "VERSION")]
    pub(crate) if_version: Option<String>,
    /// Prune even if services would disappear from the mesh
    #[arg(long, requires = "prune")]
    pub(crate) force: bool,
    #[command(flatten)]
    pub(crate) consent: Consent,
}
