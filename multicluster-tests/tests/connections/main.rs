//! What applications see of their connections through a fleet. The tests are the applications, at both ends.

#![expect(clippy::unwrap_used, reason = "whatever fails here is a failed test")]

mod balancing;
mod byte_streams;
mod isolation;
mod silence;
mod support;
