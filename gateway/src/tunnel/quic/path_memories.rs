//! What the congestion controllers know of the path to each cluster, so that a new or quiet connection starts warm (ADR 8).

use std::collections::BTreeMap;

use mesh::model::TrustDomain;
use parking_lot::Mutex;
use wan_congestion::{PathMemory, WeakPathMemory};

use super::loss_probing::inner_controller;

/// The path memory of each peer cluster, by its authenticated trust domain. The peer's address cannot be the key,
/// because a load balancer can give several clusters the same address.
#[derive(Debug, Default)]
pub(crate) struct PathMemories(Mutex<BTreeMap<TrustDomain, WeakPathMemory>>);

impl PathMemories {
    /// Lets a connection share its estimates with the other connections to the cluster `peer`, whichever end has
    /// dialled them.
    pub(crate) fn join(&self, connection: &quinn::Connection, peer: &TrustDomain) {
        if let Some(controller) = inner_controller(connection) {
            wan_congestion::join_path(controller, self.memory_of(peer));
        }
    }

    fn memory_of(&self, peer: &TrustDomain) -> PathMemory {
        let mut memories = self.0.lock();
        if let Some(memory) = memories.get(peer).and_then(WeakPathMemory::upgrade) {
            return memory;
        }

        let memory = PathMemory::default();
        memories.retain(|_, known| known.upgrade().is_some());
        memories.insert(peer.clone(), memory.downgrade());
        memory
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn clusters_without_a_connection_are_forgotten() {
        let memories = PathMemories::default();
        let _in_use = memories.memory_of(&"west.demo".parse().unwrap());
        for number in 0..100 {
            memories.memory_of(&format!("site-{number}.demo").parse().unwrap());
        }
        assert_eq!(memories.0.lock().len(), 2);
    }
}
