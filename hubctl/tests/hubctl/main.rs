//! Tests of the `hubctl` binary that need no running mesh.

#![expect(clippy::expect_used, clippy::unwrap_used, reason = "helpers of a test fail the test by panicking")]

mod backup_files;
mod command_line;
mod contexts;
mod kubeconfigs;
#[cfg(fleets)]
mod one_mesh;
mod targets;
