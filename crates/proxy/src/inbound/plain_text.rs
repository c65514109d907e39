//! Who connects to the workload without mutual TLS, and would be rejected if it became STRICT.

use std::collections::BTreeMap;
use std::net::IpAddr;

use admin_api::sidecar::{PlainTextClient, PlainTextReport};
use parking_lot::{Mutex, MutexGuard};
use tokio::time::Instant;

/// Pairs of client and port that are remembered. Beyond that the one that has been quiet longest is forgotten.
const CLIENTS_MAX: usize = 1024;

/// A client's address, and the workload's port.
type Key = (IpAddr, u16);

/// What was seen since the start.
#[derive(Debug)]
pub(super) struct PlainTextClients {
    began: Instant,
    clients: Mutex<BTreeMap<Key, Seen>>,
}

#[derive(Debug)]
struct Seen {
    open: u64,
    connections: u64,
    last: Instant,
}

/// Counts as open until it is dropped.
pub(super) struct OpenConnection<'a>(&'a PlainTextClients, Key);

impl PlainTextClients {
    pub(super) fn new() -> Self {
        Self { began: Instant::now(), clients: Mutex::default() }
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<Key, Seen>> {
        self.clients.lock()
    }

    pub(super) fn open(&self, client: IpAddr, port: u16) -> OpenConnection<'_> {
        let (mut clients, key) = (self.lock(), (client, port));
        if clients.len() >= CLIENTS_MAX && !clients.contains_key(&key) {
            let quietest = clients.iter().min_by_key(|(_, seen)| (seen.open > 0, seen.last)).map(|(key, _)| *key);
            quietest.and_then(|key| clients.remove(&key));
        }
        let seen = clients.entry(key).or_insert(Seen { open: 0, connections: 0, last: Instant::now() });
        (seen.open, seen.connections) = (seen.open + 1, seen.connections + 1);
        OpenConnection(self, key)
    }

    pub(super) fn report(&self) -> PlainTextReport {
        let client = |(&(address, port), &Seen { open, connections, last }): (&Key, &Seen)| {
            let idle_seconds = if open > 0 { 0 } else { last.elapsed().as_secs() };
            PlainTextClient { address, port, open, connections, idle_seconds }
        };
        PlainTextReport {
            observed_seconds: self.began.elapsed().as_secs(),
            clients: self.lock().iter().map(client).collect(),
        }
    }
}

impl Drop for OpenConnection<'_> {
    fn drop(&mut self) {
        if let Some(seen) = self.0.lock().get_mut(&self.1) {
            (seen.open, seen.last) = (seen.open.saturating_sub(1), Instant::now());
        }
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_client_with_an_open_connection_is_neither_idle_nor_forgotten() {
        let (clients, address) = (PlainTextClients::new(), IpAddr::from([10, 0, 0, 1]));
        let _held = clients.open(address, 1);
        for port in (2..=1025).chain([1025]) {
            drop(clients.open(address, port));
            tokio::time::advance(Duration::from_secs(1)).await;
        }
        let listed = clients.report().clients;
        assert_eq!((listed.len(), listed[1].port), (CLIENTS_MAX, 3));
        assert_eq!(listed[0], PlainTextClient { address, port: 1, open: 1, connections: 1, idle_seconds: 0 });
        assert_eq!(listed[1023], PlainTextClient { address, port: 1025, open: 0, connections: 2, idle_seconds: 1 });
    }
}
