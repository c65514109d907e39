//! Reverse connections that wait for their path to take them.

use std::collections::BTreeMap;
use std::sync::Arc;

use mesh::model::TrustDomain;
use mesh::transport::Transport;
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::watch;

use super::connection::{EstablishedConnection, Origin, RemoteDialler};

/// The trust domain is from TLS. The name is a claim, and only those in the cluster's signed set have a path.
pub(super) type ArrivalKey = (TrustDomain, String, Transport);

/// The newest connection of each gateway and transport.
#[derive(Debug, Default)]
pub(crate) struct Arrivals {
    waiting: Mutex<BTreeMap<ArrivalKey, EstablishedConnection>>,
    arrived: watch::Sender<()>,
}

impl Arrivals {
    pub(super) fn put(&self, key: ArrivalKey, connection: EstablishedConnection) {
        if let Some(older) = self.waiting().insert(key, connection) {
            older.wire.close(0, "a newer connection has replaced it");
        }
        self.arrived.send_replace(());
    }

    /// Resolves when a connection is waiting.
    pub(super) async fn until_waiting(&self, key: &ArrivalKey) {
        let mut arrived = self.arrived.subscribe();
        while !self.contains(key) && arrived.changed().await.is_ok() {}
    }

    pub(super) fn contains(&self, key: &ArrivalKey) -> bool {
        self.waiting().contains_key(key)
    }

    pub(super) fn take(&self, key: &ArrivalKey) -> Option<EstablishedConnection> {
        self.waiting().remove(key)
    }

    /// Removes the connection of this dialler. Returns whether it was still waiting.
    pub(super) fn withdraw(&self, key: &ArrivalKey, dialler: &Arc<RemoteDialler>) -> bool {
        let mut waiting = self.waiting();
        let origin = waiting.get(key).map(|connection| &connection.origin);
        matches!(origin, Some(Origin::Reverse(it)) if Arc::ptr_eq(it, dialler)) && waiting.remove(key).is_some()
    }

    fn waiting(&self) -> MutexGuard<'_, BTreeMap<ArrivalKey, EstablishedConnection>> {
        self.waiting.lock()
    }
}
