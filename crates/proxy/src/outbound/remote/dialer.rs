//! Connections to servers in other clusters, opened for a request or ahead of one.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::{Duration, Instant};

use identity::Credentials;
use mesh::model::SpiffeId;

use super::group::RemoteGroup;
use crate::directory::Directory;
use crate::error::UpstreamError;
use crate::http2::Settings;
use crate::outbound::Paths;
use crate::transport::pool::dial::{self, RemoteKey, RemoteRequest};
use crate::transport::pool::gateways::Gateways;
use crate::transport::pool::peer::PeerConnection;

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
        settings: Settings,
    ) -> Result<PeerConnection, UpstreamError> {
        let paths = self.paths.clone();
        let path_down_token =
            Arc::new(move |gateway: &str, path: &str, at: Instant| paths.down_token(gateway, path, at));
        let request = RemoteRequest { key, expected, avoided_pods, timeout, settings, path_down_token };
        let remote = dial::remote(&self.credentials, &self.gateways, &self.directory.view(), &request).await?;
        if key.pod.is_none() {
            group.record_pick(&remote.endpoint, avoided_pods);
        }
        Ok(remote)
    }
}
