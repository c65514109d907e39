//! Shared connections: how many there are per destination, and which of them gets the next call.
//!
//! A [`Pool`] knows no protocol. [`Pool::get`] asks [`mesh::transport::sharing`] how the call may share, chooses a pod
//! ([`mesh::transport::Spread`]), and then takes or dials a connection as [`mesh::transport::select`] says.

mod acquire;
mod aging;
pub mod app;
pub mod connection;
mod departures;
pub mod dial;
pub mod direct;
pub(crate) mod expiry;
mod flow_header;
mod gateway_failures;
pub mod gateways;
pub mod http1;
mod idle_budget;
pub mod local;
mod mover;
pub mod origin;
pub mod own_gateway;
pub mod peer;
mod pooled;
mod reported_paths;
mod routes;
mod servers;
mod slot;
pub mod tunnel_lease;

use std::collections::HashMap;
use std::hash::Hash;
use std::sync::Arc;
use std::time::Instant;

use foldhash::fast::RandomState;
use parking_lot::Mutex;

use crate::error::UpstreamError;
use crate::io::workers;
use slot::Slot;

pub(crate) use acquire::{DialOrder, PoolRequest};
pub(crate) use aging::Upkeep;
pub use pooled::Pooled;
pub use slot::Lease;

/// Shared connections by destination.
pub(crate) struct Pool<K, C> {
    /// By worker and destination.
    slots: Mutex<Slots<K, C>>,
    is_per_worker: bool,
}

type Slots<K, C> = HashMap<(usize, K), Arc<Slot<C>>, RandomState>;

impl<K: Eq + Hash + Clone, C: Pooled> Pool<K, C> {
    /// A pool in which each [worker](crate::io::workers) has connections of its own.
    pub(crate) fn per_worker() -> Self {
        Self { slots: Mutex::default(), is_per_worker: true }
    }

    /// A pool whose connections all workers use.
    pub(crate) fn for_all_workers() -> Self {
        Self { slots: Mutex::default(), is_per_worker: false }
    }

    fn slot(&self, key: &K) -> Arc<Slot<C>> {
        let worker = if self.is_per_worker { workers::current() } else { 0 };
        self.slots.lock().entry((worker, key.clone())).or_insert_with(Slot::empty).clone()
    }

    /// A connection to `key`. The futures of `dial` run in tasks of their own, so the caller takes whichever connection
    /// is ready first. Callers that wait for the dial of another share its failure.
    pub(crate) async fn get<F>(
        &self,
        key: &K,
        request: &PoolRequest<'_>,
        mut dial: impl FnMut(DialOrder) -> F,
    ) -> Result<Lease<C>, UpstreamError>
    where
        F: Future<Output = Result<C, UpstreamError>> + Send + 'static,
    {
        acquire::acquire(self.slot(key), request, &mut dial).await
    }

    /// Changes the upkeep of destinations without waiting for their next calls. `revised` gets the key, the subset and the
    /// current upkeep of each.
    pub(crate) fn revise(&self, revised: impl Fn(&K, Option<&str>, Upkeep) -> Option<Upkeep>) {
        for ((_, key), slot) in &*self.slots.lock() {
            let mut state = slot.state.lock();
            if let Some(upkeep) = revised(key, state.subset.as_deref(), state.upkeep) {
                state.follow(upkeep);
            }
        }
    }

    /// Gives no more requests to some connections of some destinations. Those in flight continue.
    pub(crate) fn evict(&self, destinations: impl Fn(&K) -> bool, selected: impl Fn(&C) -> bool) {
        for (_, slot) in self.slots.lock().iter().filter(|((_, key), _)| destinations(key)) {
            slot.state.lock().retire(|member| selected(&member.connection));
            slot.changed.notify_waiters();
        }
    }

    /// Closes unused connections; called every few seconds.
    pub(crate) fn sweep(&self) {
        let now = Instant::now();
        // Each caller, lease and dial holds its slot.
        self.slots.lock().retain(|_, slot| slot.state.lock().sweep(now) || Arc::strong_count(slot) > 1);
    }

    /// Every connection with its destination and what is in flight on it.
    pub(crate) fn for_each(&self, mut visit: impl FnMut(&K, &C, usize)) {
        for ((_, key), slot) in &*self.slots.lock() {
            for member in &slot.state.lock().members {
                visit(key, &member.connection, member.active());
            }
        }
    }
}

#[cfg(test)]
mod tests;
