//! Whole hubs on one thread, with a simulated network, clock and disk. A seed decides everything, so a failure repeats.
//!
//! Real: `consensus`, `peer` down to the encoded messages, `storage` with redb, openraft and the state. Not real: gRPC
//! and TLS, and sled, which has threads and files of its own; a store that forgets and damages rows stands for it.
//!
//! `random.rs` runs the seeds, `scenarios.rs` the sequences that once went wrong; `invariants.rs` watches both.
//! `fencing.rs` is a simulation of its own, with agents and gateways.

mod clients;
mod dice;
mod disk;
mod duplicates;
mod fencing;
mod files;
mod invariants;
mod nemesis;
mod network;
mod operator;
mod random;
mod runtime;
mod scenarios;
mod world;
