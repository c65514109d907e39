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
//!
//! # Example
//!
//! Each service has a computation that outputs its address. When one port changes, only that service's computation runs again.
//!
//! ```
//! use imbl::OrdMap;
//! use incremental::{Graph, Input, Stage};
//!
//! const ADDRESSES: Stage = 0;
//!
//! struct Context {
//!     graph: Graph,
//!     ports: OrdMap<&'static str, u16>,
//! }
//!
//! impl Context {
//!     fn ports(&self) -> Input<'_, &'static str, u16> {
//!         Input::new(&self.graph, "ports", &self.ports)
//!     }
//!
//!     /// Runs what is outdated, and describes each output that was added or removed.
//!     fn settle(&self) -> Vec<String> {
//!         let describe = |change: incremental::Change| {
//!             let sign = if change.is_added { '+' } else { '-' };
//!             format!("{sign}{}", change.value.downcast_ref::<String>().expect("every output is a string"))
//!         };
//!         self.graph.settle(self).into_iter().map(describe).collect()
//!     }
//! }
//!
//! let ports = OrdMap::from_iter([("web", 80_u16), ("db", 5432)]);
//! let mut context = Context { graph: Graph::default(), ports };
//! for service in ["web", "db"] {
//!     context.graph.keep(ADDRESSES, &service, move |context: &Context| {
//!         if let Some(port) = context.ports().get(&service) {
//!             context.graph.output(format!("{service}:{port}"));
//!         }
//!     });
//! }
//! assert_eq!(context.settle().len(), 2);
//! assert_eq!(context.graph.runs(), 2);
//!
//! // The owner of an input changes it, and tells the graph which entry has changed.
//! context.ports.insert("web", 8080);
//! context.ports().touch(&"web");
//!
//! assert_eq!(context.settle(), ["-web:80", "+web:8080"]);
//! assert_eq!(context.graph.runs(), 3);
//! ```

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
