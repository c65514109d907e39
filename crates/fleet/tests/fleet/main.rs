//! Tests of fleet files, plans, networks and processes.

#![expect(clippy::expect_used, clippy::panic, reason = "helpers of a test fail the test by panicking")]

mod claims;
mod fleet_file;
mod network;
mod plan;
mod processes;
