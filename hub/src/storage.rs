//! A node's storage, and its recovery.
//!
//! * `raft.redb` — log, vote and committed index: what Raft's safety depends on; every write that is acknowledged is
//!   fsynced there first.
//! * `snapshots/` — files, written, fsynced and renamed *before* the log behind them is purged.
//! * `sled/` — the applied state as rows with a checksum over all of them. It lags behind and is never synced: one
//!   that is missing, damaged, rolled back behind the log or that panics on open is moved aside and rebuilt from the
//!   other two.
//!
//! Each of the three has a thread of its own, so that no disk stalls a task that has to send heartbeats. They reach
//! the disk through [`Volume`], which the simulation implements too.

mod data_dir;
mod fingerprint;
mod log;
mod log_records;
mod log_tail;
mod recovery;
mod redb_store;
mod replica;
mod rows;
mod sled_store;
mod snapshot_file;
mod snapshots;
mod state_machine;
mod store;
mod volume;
mod worker;
mod write_behind;

pub(crate) use data_dir::DataDir;
pub(crate) use log::LogStore;
pub(crate) use log_records::Participation;
pub(crate) use recovery::{OpenedStorage, open, seed};
pub(crate) use replica::Replica;
pub(crate) use state_machine::Closer;
pub(crate) use store::StoreError;
#[cfg(test)]
pub(crate) use {
    redb_store::RedbStore,
    store::{Durability, Pair, Store, WriteBatch},
    volume::{Directory, Jobs, Volume},
};

#[cfg(test)]
mod golden;
#[cfg(test)]
mod tests;
