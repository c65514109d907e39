//! Tests of the WAN emulator in network namespaces. They need root; run them with `cargo netns`.

#![expect(
    clippy::expect_used,
    clippy::panic,
    clippy::unwrap_used,
    reason = "helpers of a test fail the test by panicking"
)]

mod link;
