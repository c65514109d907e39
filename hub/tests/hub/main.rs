//! The hub as its clients see it: three nodes in one process, real sockets, real certificates, real files.

#![expect(clippy::unwrap_used, clippy::expect_used, clippy::panic, reason = "a test ends where it fails, helpers too")]

mod access;
mod advertised;
mod certificates;
mod cluster_limits;
mod credentials;
mod free_names;
mod joining;
mod leases;
mod listed_clusters;
mod locations;
mod members;
mod process;
mod recovery;
mod roles;
mod serving;
mod streams;
mod summaries;
mod support;
mod watch_limits;
mod watching;
