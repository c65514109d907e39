//! A cluster's CA is replaced, by a generated one or by the operator's.

#![expect(clippy::unwrap_used, reason = "whatever fails here is a failed test")]

mod corporate;
mod fleets;
mod provided;
