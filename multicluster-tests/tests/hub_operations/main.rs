//! The runbook of the hub, docs/operations/hub-nodes.md, with real processes.

#![expect(clippy::unwrap_used, reason = "whatever fails here is a failed test")]

mod by_hand;
mod machines;
mod members;
mod restore;
mod support;
