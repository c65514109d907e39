//! The command line.

use std::num::NonZeroUsize;
use std::path::PathBuf;

use clap::{Parser, ValueEnum};

/// Measures the hub beside etcd.
#[derive(Debug, Parser)]
pub(crate) struct Options {
    /// What to measure.
    #[arg(long, value_delimiter = ',', default_value = "writes,exports,fan-out,reconnect,restart")]
    pub(crate) parts: Vec<Part>,
    /// The stores to measure.
    #[arg(long, value_delimiter = ',', default_value = "hub,etcd")]
    pub(crate) systems: Vec<System>,
    /// How often each figure is taken.
    #[arg(long, default_value = "3")]
    pub(crate) rounds: NonZeroUsize,
    /// Clients that write at the same time; one case for each number.
    #[arg(long, value_delimiter = ',', default_value = "1,64")]
    pub(crate) clients: Vec<NonZeroUsize>,
    /// Writes in a round with one client; n clients share √n times as many. A round should last long enough for the
    /// work that a store does in the background.
    #[arg(long, default_value = "6000")]
    pub(crate) writes: NonZeroUsize,
    /// Clusters, each with one agent that watches.
    #[arg(long, default_value = "1000")]
    pub(crate) clusters: NonZeroUsize,
    /// Exports of each cluster.
    #[arg(long, default_value = "20")]
    pub(crate) exports: NonZeroUsize,
    /// Clusters that export to everybody; one case for each number. The others export to their group of ten.
    #[arg(long, value_delimiter = ',', default_value = "0,25")]
    pub(crate) public: Vec<usize>,
    /// A directory on the disk to use.
    #[arg(long, default_value = env!("CARGO_TARGET_TMPDIR"))]
    pub(crate) dir: PathBuf,
    /// The hub's program.
    #[arg(long, default_value = env!("CARGO_BIN_EXE_isthmus-hub"))]
    pub(crate) hub: PathBuf,
    /// etcd's program; Debian has it in etcd-server.
    #[arg(long, default_value = "etcd")]
    pub(crate) etcd: PathBuf,
    /// Passed by `cargo bench`.
    #[arg(long, hide = true)]
    bench: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum Part {
    /// Durable writes at the leader.
    Writes,
    /// All clusters export; time and memory. The parts below begin with it.
    Exports,
    /// One export to everybody changes.
    FanOut,
    /// All agents connect at once, after they missed changes.
    Reconnect,
    /// The same while all three nodes start after `kill -9`.
    Restart,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum System {
    Hub,
    Etcd,
}
