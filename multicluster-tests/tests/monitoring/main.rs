//! Tests of fleets with real monitoring back ends, such as Prometheus.
//!
//! `multicluster-tests/install-tools.sh monitoring` installs the back ends, and `multicluster-tests/monitoring.sh` runs the
//! tests.

#![expect(clippy::expect_used, clippy::panic, reason = "helpers of a test fail the test by panicking")]

mod addons;
mod labels;
mod mixed_traffic;
mod prometheus;
mod telemetry;
mod tracing;

/// The path of a back end.
fn program(name: &str) -> String {
    multicluster_tests::require_tool(name).display().to_string()
}
