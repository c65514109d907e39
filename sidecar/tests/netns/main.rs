//! Tests of the sidecar in network namespaces. They need root; run them with `cargo netns`.

#![expect(clippy::unwrap_used, reason = "helpers of a test fail the test by panicking")]

mod capture;
mod pre_stop;
