//! The hub: a small replicated database of the mesh's members, their exports and their trust bundles.
//!
//! What it is: the I/O around the pure `hub_state` crate — Raft (openraft), storage (redb, sled, snapshot files), the
//! network between nodes and the API for operators and agents, all over mutual TLS.
//!
//! What it is not: on the data path. Losing it changes no forwarding decision. It holds no private key of any cluster.
//!
//! **Invariants**
//! * A write is acknowledged only when it is durable on a quorum, and applied once however often it is retried.
//! * Any node answers any request; one that is not the leader forwards what only the leader can do.
//! * Every RPC has a role that follows from the certificate, and every projection is for one viewer.
//! * A connection ends when its peer's certificate expires, or its cluster leaves.
//!
//! Start reading at [`serve`](serve()), then `consensus.rs` (Raft), `api.rs` (the RPCs), `watch.rs` and `storage.rs`.

mod access;
mod address_sweeps;
mod api;
mod backup;
mod cluster_profiles;
mod config;
mod consensus;
mod decisions;
mod disk;
mod environment;
mod free_names;
mod hub_node;
mod join;
mod join_entry;
mod mesh_file;
mod metrics;
mod node;
mod peer;
mod peer_service;
mod raft_runtime;
mod raft_types;
mod restore;
mod serve;
mod signed_facts;
#[cfg(test)]
mod simulation;
mod storage;
mod streams;
mod succession;
#[cfg(test)]
mod test_state;
mod timing;
mod trust;
mod watch;
mod wire;

pub use config::{Config, Member};
pub use hub_client::Advertised;
pub use serve::{Listeners, run, serve};
pub use timing::TimingConfig;
