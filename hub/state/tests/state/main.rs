//! Tests of the hub's state machine: single commands, and properties of random sequences of commands.

#![expect(clippy::expect_used, clippy::unwrap_used, reason = "helpers of a test fail the test by panicking")]

mod commands;
mod laws;
