//! Computations that record what they read, and run again only when that changes (ADR 44).
//!
//! A computation is a pure function of a context, which holds the inputs and the [`Graph`]. It can read [`Input`]s,
//! [`Table`]s and [memos](Graph::memo). It can write rows into tables, and [outputs](Graph::output).
//!
//! Invariants:
//! * After [`Graph::settle`], the outputs are those of a new graph with the same inputs.
//! * Before that, a computation can see an outdated row or memo, and then runs again. So it must accept any mixture of old
//!   and new values, such as a row that names a deleted object. [`Stage`]s only make that rare.
//! * No computation may depend on itself, not even through a table.

mod graph;
mod input;
mod state;
mod table;

pub use graph::Graph;
pub use input::Input;
pub use state::{Change, Stage};
pub use table::Table;

#[cfg(test)]
mod tests;
