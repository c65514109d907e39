//! Connections to servers in other clusters, opened for a request or ahead of one.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::{Duration, Instant};

use identity::Credentials;
use mesh::model::SpiffeId;
use tokio::sync::mpsc;

use super::group::RemoteGroup;
use crate::directory::Directory;
use crate::error::UpstreamError;
use crate::http2::Settings;
use crate::io::stream::BoxFuture;
use crate::outbound::Paths;
use crate::transport::pool::PodChoice;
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

/// The group that a connection is for.
pub(crate) struct RemoteServers<'a> {
    pub(crate) key: &'a RemoteKey,
    pub(crate) group: &'a Arc<RemoteGroup>,
    pub(crate) expected: &'a BTreeSet<SpiffeId>,
    pub(crate) pods: PodChoice<'a>,
    /// For the whole dial.
    pub(crate) timeout: Duration,
}

/// One dial, which may outlive its request.
struct Dial {
    dialer: RemoteDialer,
    key: RemoteKey,
    group: Arc<RemoteGroup>,
    expected: BTreeSet<SpiffeId>,
    pods: usize,
    timeout: Duration,
    settings: Settings,
}

impl RemoteDialer {
    /// Opens inner mTLS to one of the servers, and to an `avoided` one only if there is no other.
    pub(crate) fn open(
        &self,
        servers: &RemoteServers<'_>,
        avoided: Vec<String>,
        settings: Settings,
    ) -> BoxFuture<'static, Result<PeerConnection, UpstreamError>> {
        let dial = Dial {
            dialer: self.clone(),
            key: servers.key.clone(),
            group: Arc::clone(servers.group),
            expected: servers.expected.clone(),
            pods: servers.pods.count,
            timeout: servers.timeout,
            settings,
        };
        let failed = servers.pods.shunned.avoided.clone();
        Box::pin(async move { dial.hedged(&avoided, failed).await })
    }
}

impl Dial {
    /// The kernel accepts connections for a frozen sidecar, so its gateway cannot tell. If the pod stays silent, another one is
    /// dialled too.
    async fn hedged(&self, avoided: &[String], mut failed: Vec<String>) -> Result<PeerConnection, UpstreamError> {
        let (report, mut silent_pods) = mpsc::unbounded_channel();
        let on_silent_pod = |pod: &str| {
            if self.pods > 1 {
                self.group.pod(pod).health.lock().record_unreachable(Instant::now(), rand::random());
                let _ = report.send(pod.to_owned());
            }
        };
        let hedge = async {
            failed.extend(silent_pods.recv().await.filter(|pod| !failed.contains(pod)));
            if failed.len() >= self.pods {
                return None;
            }
            Box::pin(self.attempt(&failed, &on_silent_pod)).await.ok()
        };
        tokio::select! {
            first = self.attempt(avoided, &on_silent_pod) => first,
            Some(second) = hedge => Ok(second),
        }
    }

    async fn attempt(
        &self,
        avoided_pods: &[String],
        on_silent_pod: &(dyn Fn(&str) + Sync),
    ) -> Result<PeerConnection, UpstreamError> {
        let Self { dialer, key, expected, settings, .. } = self;
        let paths = dialer.paths.clone();
        let path_down_token =
            Arc::new(move |gateway: &str, path: &str, at: Instant| paths.down_token(gateway, path, at));
        let request = RemoteRequest {
            key,
            expected,
            avoided_pods,
            timeout: self.timeout,
            settings,
            on_silent_pod,
            path_down_token,
        };
        let remote = dial::remote(&dialer.credentials, &dialer.gateways, &dialer.directory.view(), &request).await?;
        if key.pod.is_none() {
            self.group.record_pick(&remote.endpoint, avoided_pods);
        }
        Ok(remote)
    }
}
