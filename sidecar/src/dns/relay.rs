//! Where a query goes, and which response the application gets.

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use dial::Dialer;
use mesh::model::View;
use tokio::sync::watch;
use tokio::time::{sleep, timeout};

use super::exchange::{Transport, exchange};
use super::message;
use super::shim::Shim;

/// How long the shim has before the name server is asked too. A NetworkPolicy may keep the pod from reaching the shim.
const SHIM_HEAD_START: Duration = Duration::from_millis(300);
/// After this time a query for the mesh gets SERVFAIL, which is before resolvers give up on the name server.
const MESH_TIMEOUT: Duration = Duration::from_secs(3);
/// After this time a query for another name is forgotten. Its client has sent it again by then.
const NAME_SERVER_TIMEOUT: Duration = Duration::from_secs(10);
/// How long the shim may take to answer a reverse lookup before the name server is asked.
const REVERSE_TIMEOUT: Duration = Duration::from_secs(1);

/// Answers the DNS queries of the application; clones share it.
#[derive(Clone)]
pub struct DnsRelay {
    shim: Shim,
    pub(super) dialer: Dialer,
    /// The proxy's current view, from which the relay reads the cluster's `hostNames`.
    views: watch::Receiver<Arc<View>>,
    /// Whether the name server answered the last query for the mesh before the shim did.
    is_shim_slow: Arc<AtomicBool>,
}

impl DnsRelay {
    pub(super) fn new(shim: &str, dialer: Dialer, views: watch::Receiver<Arc<View>>) -> Self {
        Self { shim: Shim::new(shim.to_owned(), dialer), dialer, views, is_shim_slow: Arc::default() }
    }

    /// Whether the shim answers this pod.
    pub(crate) async fn reaches_shim(&self) -> bool {
        timeout(MESH_TIMEOUT, self.shim.ask(&message::zone_query(), Transport::Udp)).await.is_ok()
    }

    /// The response to a query that was meant for `name_server`; `None` if that server is silent.
    pub(super) async fn answer(&self, query: &[u8], name_server: SocketAddr, transport: Transport) -> Option<Vec<u8>> {
        if let Some(response) = self.name_of_global_address(query, transport).await {
            return Some(response);
        }

        let is_for_mesh = message::is_for_mesh(query, &self.views.borrow());
        let response = if is_for_mesh {
            timeout(MESH_TIMEOUT, self.answer_for_mesh(query, name_server, transport)).await.ok()
        } else {
            timeout(NAME_SERVER_TIMEOUT, exchange(self.dialer, name_server, query, transport)).await.ok()?.ok()
        };
        response.or_else(|| message::server_failure(query))
    }

    /// Asks the shim for the PTR record of a global address. Returns `None` for any other query, and if the shim has no
    /// record in time. The name server then gets the query, because some pod networks use the same range.
    async fn name_of_global_address(&self, query: &[u8], transport: Transport) -> Option<Vec<u8>> {
        if !message::is_for_global_address(query) {
            return None;
        }
        timeout(REVERSE_TIMEOUT, self.shim.ask(query, transport)).await.ok().filter(|it| message::has_answer(it))
    }

    async fn answer_for_mesh(&self, query: &[u8], name_server: SocketAddr, transport: Transport) -> Vec<u8> {
        let of_name_server = async {
            if !self.is_shim_slow.load(Ordering::Relaxed) {
                sleep(SHIM_HEAD_START).await;
            }
            exchange(self.dialer, name_server, query, transport).await.ok().filter(|it| message::knows_zone(it))
        };
        let (response, is_shim_slow) = tokio::select! {
            response = self.shim.ask(query, transport) => (response, false),
            Some(response) = of_name_server => (response, true),
        };
        self.is_shim_slow.store(is_shim_slow, Ordering::Relaxed);
        response
    }
}
