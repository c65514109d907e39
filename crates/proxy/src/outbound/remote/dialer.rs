//! Connections to servers in other clusters, opened for a request or ahead of one.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::{Duration, Instant};

use identity::Credentials;
use mesh::model::SpiffeId;

use super::group::RemoteGroup;
use crate::directory::Directory;
use crate::error::UpstreamError;
use crate::http2::{IsRemoved, Pings};
use crate::outbound::Paths;
use crate::transport::pool::dial::{self, RemoteKey, RemoteRequest};
use crate::transport::pool::gateways::Gateways;
use crate::transport::pool::http::{ConnectionParts, HttpConnection};

/// Opens connections to servers in other clusters; clones share it.
#[derive(Clone)]
pub(crate) struct RemoteDialer {
    pub(crate) credentials: Credentials,
    pub(crate) directory: Arc<dyn Directory>,
    pub(crate) gateways: Arc<Gateways>,
    pub(crate) paths: Paths,
}

impl RemoteDialer {
    /// Opens inner mTLS to a server; `timeout` is for all of it.
    pub(crate) async fn open(
        &self,
        (key, group): (&RemoteKey, &RemoteGroup),
        expected: &BTreeSet<SpiffeId>,
        avoided_pods: &[String],
        timeout: Duration,
    ) -> Result<dial::Remote, UpstreamError> {
        let paths = self.paths.clone();
        let path_down_token =
            Arc::new(move |gateway: &str, path: &str, at: Instant| paths.down_token(gateway, path, at));
        let request = RemoteRequest { key, expected, avoided_pods, timeout, path_down_token };
        let remote = dial::remote(&self.credentials, &self.gateways, &self.directory.view(), &request).await?;
        if key.pod.is_none() {
            group.record_pick(&remote.endpoint, avoided_pods);
        }
        Ok(remote)
    }

    /// Opens inner mTLS to a server, with HTTP/2 inside.
    pub(crate) async fn open_http(
        &self,
        servers: (&RemoteKey, &RemoteGroup),
        expected: &BTreeSet<SpiffeId>,
        avoided_pods: &[String],
        timeout: Duration,
        pings: Option<Pings>,
    ) -> Result<HttpConnection, UpstreamError> {
        let remote = self.open(servers, expected, avoided_pods, timeout).await?;
        let parts = ConnectionParts {
            lost: remote.lost,
            round_trip: remote.io.round_trip(),
            link_rate: remote.link_rate,
            watchdog: Some(remote.watchdog),
            io: remote.io,
            peer: Some(remote.peer),
            via: Some(remote.via),
            endpoint: remote.endpoint,
            hold: Some(remote.hold),
            pings,
            is_removed: IsRemoved::default(),
        };
        HttpConnection::handshake(parts, &self.credentials).await
    }
}
