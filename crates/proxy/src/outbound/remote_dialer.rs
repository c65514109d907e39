//! Connections to servers in other clusters, opened for a request or ahead of one.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::{Duration, Instant};

use identity::{Credentials, KeyedSemaphore};
use mesh::model::SpiffeId;

use super::{Directory, Paths};
use crate::error::UpstreamError;
use crate::transport::http2::{IsRemoved, Pings};
use crate::transport::pool::dial::{self, RemoteKey, RemoteRequest};
use crate::transport::pool::gateways::Gateways;
use crate::transport::pool::http::{ConnectionParts, HttpConnection};
use crate::transport::pool::meter::{Meter, Metered};

/// Opens connections to servers in other clusters; clones share it.
#[derive(Clone)]
pub(super) struct RemoteDialer {
    pub(super) credentials: Credentials,
    pub(super) directory: Arc<dyn Directory>,
    pub(super) gateways: Arc<Gateways>,
    pub(super) paths: Paths,
    /// Slots for opening flows.
    pub(super) opening_slots: KeyedSemaphore<RemoteKey>,
}

/// How many flows are opened to one group of servers at once: 2,000 a second over a round trip of 100 ms, and a quarter of
/// what a server's sidecar accepts from one gateway.
pub(super) const OPENING_FLOWS_MAX: usize = 512;

impl RemoteDialer {
    /// Opens inner mTLS to a server; `timeout` is for all of it.
    pub(super) async fn open(
        &self,
        key: &RemoteKey,
        expected: &BTreeSet<SpiffeId>,
        avoided_pods: &[String],
        timeout: Duration,
    ) -> Result<dial::Remote, UpstreamError> {
        let requested_at = Instant::now();
        let path_down_token = |gateway: &str, path: &str| self.paths.down_token(gateway, path, requested_at);
        let request = RemoteRequest { key, expected, avoided_pods, timeout, path_down_token: &path_down_token };
        dial::remote(&self.credentials, &self.gateways, &self.directory.view(), &request).await
    }

    /// The same for one opaque flow. Only [`OPENING_FLOWS_MAX`] are opened to one group of servers at once; the others queue,
    /// so that thousands within a second neither fill a server's handshake slots nor starve each other there.
    pub(super) async fn open_opaque(
        &self,
        key: &RemoteKey,
        expected: &BTreeSet<SpiffeId>,
        avoided_pods: &[String],
        timeout: Duration,
    ) -> Result<dial::Remote, UpstreamError> {
        let slot = tokio::time::timeout(timeout, self.opening_slots.for_key(key.clone()).acquire_owned()).await;
        let Ok(Ok(_turn)) = slot else {
            return Err(UpstreamError::overflow("too many flows to the same servers are being opened"));
        };
        self.open(key, expected, avoided_pods, timeout).await
    }

    /// Opens inner mTLS to a server, with HTTP/2 inside.
    pub(super) async fn open_http(
        &self,
        key: &RemoteKey,
        expected: &BTreeSet<SpiffeId>,
        avoided_pods: &[String],
        timeout: Duration,
        pings: Option<Pings>,
    ) -> Result<HttpConnection, UpstreamError> {
        let remote = self.open(key, expected, avoided_pods, timeout).await?;
        let meter = Meter::default();
        let parts = ConnectionParts {
            lost: remote.lost,
            io: Metered::new(remote.io, meter.clone()),
            peer: Some(remote.peer),
            via: Some(remote.via),
            endpoint: remote.endpoint,
            hold: Some(remote.hold),
            pings,
            is_removed: IsRemoved::default(),
            meter: Some(meter),
        };
        HttpConnection::handshake(parts, &self.credentials).await
    }
}
