//! Tests of fleets with real monitoring back ends, such as Prometheus.
//!
//! They find each back end on the `PATH`, and fail without it. `multicluster-tests/monitoring.sh` installs the back ends
//! and runs the tests.

#![expect(clippy::expect_used, clippy::panic, reason = "helpers of a test fail the test by panicking")]

mod addons;
mod labels;
mod mixed_traffic;
mod prometheus;
mod telemetry;
mod tracing;

/// The path of a program on the `PATH`.
fn program(name: &str) -> String {
    let directories = std::env::var_os("PATH").unwrap_or_default();
    let found = std::env::split_paths(&directories).map(|directory| directory.join(name)).find(|path| path.is_file());
    let found =
        found.unwrap_or_else(|| panic!("{name} is not on the PATH\nhint: run multicluster-tests/monitoring.sh"));
    found.display().to_string()
}
