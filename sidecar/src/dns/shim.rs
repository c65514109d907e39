//! The DNS shim, found by its name.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use dial::Dialer;
use tokio::sync::{Notify, watch};
use tokio::time::{sleep, timeout};

use super::exchange::{Transport, exchange};
use super::message::is_server_failure;

/// How long one attempt may take. The next one has another source port, so it may reach another pod of the shim.
const ATTEMPT_TIMEOUT: Duration = Duration::from_millis(500);
/// The pause after an attempt that failed.
const RETRY_PAUSE: Duration = Duration::from_millis(100);
/// The shortest time between two lookups of the shim's name.
const LOOKUP_INTERVAL: Duration = Duration::from_secs(1);

/// Clones share the address.
#[derive(Clone)]
pub(super) struct Shim {
    address: watch::Receiver<Option<SocketAddr>>,
    /// Asks for a lookup. An idle pod makes none.
    lookup: Arc<Notify>,
    dialer: Dialer,
}

impl Shim {
    /// `name` is `host:port`.
    pub(super) fn new(name: String, dialer: Dialer) -> Self {
        let ((found, address), lookup) = (watch::channel(None), Arc::new(Notify::new()));
        telemetry::spawn(look_up_on_request(name, Arc::clone(&lookup), found));
        Self { address, lookup, dialer }
    }

    /// Repeats a query until the shim answers it.
    pub(super) async fn ask(&self, query: &[u8], transport: Transport) -> Vec<u8> {
        loop {
            if let Ok(Some(response)) = timeout(ATTEMPT_TIMEOUT, self.attempt(query, transport)).await {
                return response;
            }
            // Its Service may have been created again, with another address.
            self.lookup.notify_one();
            sleep(RETRY_PAUSE).await;
        }
    }

    async fn attempt(&self, query: &[u8], transport: Transport) -> Option<Vec<u8>> {
        let mut known = self.address.clone();
        if known.borrow().is_none() {
            self.lookup.notify_one();
        }
        let address = (*known.wait_for(Option::is_some).await.ok()?)?;
        exchange(self.dialer, address, query, transport).await.ok().filter(|response| !is_server_failure(response))
    }
}

/// A failed lookup keeps the earlier address, so names of the mesh resolve while the cluster's DNS is down.
async fn look_up_on_request(name: String, requests: Arc<Notify>, found: watch::Sender<Option<SocketAddr>>) {
    loop {
        requests.notified().await;
        match tokio::net::lookup_host(&name).await.map(|mut addresses| addresses.next()) {
            Ok(address) => drop(found.send_replace(address)),
            Err(error) => tracing::warn!(shim = name, %error, "cannot resolve the name of the DNS shim"),
        }
        sleep(LOOKUP_INTERVAL).await;
    }
}
