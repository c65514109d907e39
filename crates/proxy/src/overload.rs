//! Keeps one client from exhausting a proxy (ADR 26).
//!
//! Every connection, request and flow has a [`Share`], which [`Shares::admit`] charges to its source or refuses. A thread
//! measures the process's memory, and sheds flows when it nears the limit. `mesh::request` makes both decisions.
//!
//! **Invariant:** the task that can end a flow waits for [`Share::poll_shed`] whenever it waits for a peer.

mod ledger;
mod memory_guard;
pub(crate) mod pressure;
mod report;
pub(crate) mod send_queue;
mod share;

pub use memory_guard::shares_of_process;
pub use mesh::request::Source;
pub use pressure::is_memory_tight;
pub use report::{OverShare, OverloadReport, Resource};
pub use share::{Cost, Direction, SHED, Share, Shares};
