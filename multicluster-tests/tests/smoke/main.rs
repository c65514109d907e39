//! The fleet tests of `cargo verify`: clusters join, export services and carry traffic, as real processes on loopback
//! addresses.
//!
//! They must pass without root and without any tool of `install-tools.sh`. Add other fleet tests to `fleets`.

#![expect(
    clippy::expect_used,
    clippy::panic,
    clippy::unwrap_used,
    reason = "helpers of a test fail the test by panicking"
)]

mod control;
mod edge_hygiene;
mod hostile_hub;
mod lifecycle;
mod names;
mod traffic;
mod unmeshed;
mod virtual_service;
