//! Tests of the hub in network namespaces. They need root; run them with `cargo netns`.

#![expect(clippy::panic, clippy::unwrap_used, reason = "helpers of a test fail the test by panicking")]

mod hub_names;
mod nemesis;
