//! The runbook of the hub, docs/operations/hub-nodes.md, with real processes.

mod by_hand;
mod credentials;
mod decisions;
mod machines;
mod members;
mod messages;
mod restore;
mod support;
