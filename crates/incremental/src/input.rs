//! Maps of inputs.

use std::borrow::Borrow;
use std::hash::Hash;

use imbl::OrdMap;

use crate::graph::Graph;

/// A view of a map that records what is read of it.
pub struct Input<'a, K, V> {
    graph: &'a Graph,
    name: &'static str,
    map: &'a OrdMap<K, V>,
}

impl<'a, K: Ord + Hash, V> Input<'a, K, V> {
    /// `name` tells the map from the graph's other inputs.
    pub fn new(graph: &'a Graph, name: &'static str, map: &'a OrdMap<K, V>) -> Self {
        Self { graph, name, map }
    }

    /// One entry.
    pub fn get_key_value<Q: Ord + Hash + ?Sized>(&self, key: &Q) -> Option<(&'a K, &'a V)>
    where
        K: Borrow<Q>,
    {
        self.graph.read(&(self.name, key));
        self.map.get_key_value(key)
    }

    /// One value.
    pub fn get<Q: Ord + Hash + ?Sized>(&self, key: &Q) -> Option<&'a V>
    where
        K: Borrow<Q>,
    {
        self.get_key_value(key).map(|(_, value)| value)
    }

    /// Whether there is an entry.
    pub fn contains_key(&self, key: &K) -> bool {
        self.get(key).is_some()
    }

    /// All entries. The caller then runs again after every change of the map.
    pub fn iter(&self) -> impl Iterator<Item = (&'a K, &'a V)> + use<'a, K, V> {
        self.graph.read(&self.name);
        self.map.iter()
    }

    /// Announces that an entry comes, goes or changes.
    pub fn touch(&self, key: &K) {
        self.graph.touch(&(self.name, key));
        self.graph.touch(&self.name);
    }
}
