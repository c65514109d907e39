//! Tests of fleets in network namespaces. They need root; run them with `cargo netns`.

#![expect(
    clippy::expect_used,
    clippy::panic,
    clippy::unwrap_used,
    reason = "helpers of a test fail the test by panicking"
)]

mod cases;
mod clustered;
mod debug_pages;
mod exported_hosts;
mod global_addresses;
mod ground;
mod incidents;
mod live;
mod lost_cluster;
mod moved_calls;
mod names;
mod overload;
mod partial_faults;
mod partitions;
mod privacy;
mod processes;
mod stalls;
mod states;
mod udp;
mod udp_bursts;
mod udp_loss;
mod unmeshed;
mod unmeshed_clients;
mod wan;
