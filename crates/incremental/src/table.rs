//! Indexes that computations fill for each other.

use std::hash::Hash;
use std::marker::PhantomData;
use std::panic::Location;
use std::sync::Arc;

use crate::graph::{Graph, downcast};
use crate::state::Id;

/// Rows by key. A row exists for as long as the last run of its writer has written it. The rows are in the [`Graph`].
pub struct Table<K: ?Sized, V> {
    declared_at: &'static Location<'static>,
    types: PhantomData<fn(&K) -> V>,
}

impl<K: Hash + ?Sized, V: PartialEq + Send + Sync + 'static> Table<K, V> {
    /// Declares a table, which the place of this call identifies.
    #[track_caller]
    pub const fn declare() -> Self {
        Self { declared_at: Location::caller(), types: PhantomData }
    }

    /// Adds a row of the running computation.
    pub fn write(&self, graph: &Graph, key: &K, row: V) {
        let id = self.id(graph, key);
        graph.trace(|trace| trace.rows.push((id, Arc::new(row))));
    }

    /// The distinct rows of a key, sorted.
    pub fn all(&self, graph: &Graph, key: &K) -> Vec<Arc<V>>
    where
        V: Ord,
    {
        let mut rows = self.unsorted(graph, key);
        rows.sort_unstable();
        rows.dedup();
        rows
    }

    /// The rows of a key, in an order that differs between graphs.
    pub fn unsorted(&self, graph: &Graph, key: &K) -> Vec<Arc<V>> {
        self.read(graph, key, usize::MAX)
    }

    /// The row of a key that has one at most.
    pub fn get(&self, graph: &Graph, key: &K) -> Option<Arc<V>> {
        self.read(graph, key, 1).pop()
    }

    /// Whether a key has a row.
    pub fn has(&self, graph: &Graph, key: &K) -> bool {
        self.get(graph, key).is_some()
    }

    fn read(&self, graph: &Graph, key: &K, most: usize) -> Vec<Arc<V>> {
        let id = self.id(graph, key);
        graph.read_id(id);
        graph.state().rows(id, most).into_iter().filter_map(downcast).collect()
    }

    fn id(&self, graph: &Graph, key: &K) -> Id {
        graph.id(&(self.declared_at, key))
    }
}
