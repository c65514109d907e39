//! Connections to servers in other clusters, opened for a request or ahead of one.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::{Duration, Instant};

use identity::Credentials;
use mesh::model::SpiffeId;
use mesh::request::blame;
use mesh::transport::PodChoice;
use tokio_util::sync::CancellationToken;

use super::group::RemoteGroup;
use crate::directory::Directory;
use crate::doubts::Subject;
use crate::error::UpstreamError;
use crate::http2::Settings;
use crate::io::stream::BoxFuture;
use crate::outbound::Paths;
use crate::transport::pool::DialOrder;
use crate::transport::pool::dial::{self, Lateness, RemoteKey, RemoteRequest};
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
    is_pooled: bool,
    timeout: Duration,
    settings: Settings,
}

impl RemoteDialer {
    /// Opens inner mTLS to one of the servers.
    pub(crate) fn open(
        &self,
        servers: &RemoteServers<'_>,
        DialOrder { avoided_pods, is_pooled }: DialOrder,
        settings: Settings,
    ) -> BoxFuture<'static, Result<PeerConnection, UpstreamError>> {
        let dial = Dial {
            dialer: self.clone(),
            key: servers.key.clone(),
            group: Arc::clone(servers.group),
            expected: servers.expected.clone(),
            pods: servers.pods.count,
            is_pooled,
            timeout: servers.timeout,
            settings,
        };
        let failed = servers.pods.shunned.avoided.clone();
        Box::pin(Arc::new(dial).watched(avoided_pods, failed))
    }
}

impl Dial {
    /// Doubts the servers while the dial is overdue.
    async fn watched(
        self: Arc<Self>,
        avoided: Vec<String>,
        failed: Vec<String>,
    ) -> Result<PeerConnection, UpstreamError> {
        let gateways = &self.dialer.gateways;
        let round_trip = gateways.round_trip(&self.key.cluster).unwrap_or_default();

        // The call that began the dial may have gone elsewhere. Those that still wait record the failure themselves.
        let on_silence = |error: &UpstreamError| {
            let mut health = self.group.health.lock();
            if self.key.pod.is_none() && health.active == 0 && blame(&error.facts()).is_unreachable {
                health.record_unreachable(Instant::now(), rand::random());
            }
        };
        let dial = Arc::clone(&self).hedged(avoided, failed);
        gateways.doubts.watch_dial(Subject::Remote(self.key.clone()), round_trip, dial, on_silence).await
    }

    /// The kernel accepts connections for a frozen sidecar, so its gateway cannot tell. If the pod's handshake is overdue,
    /// another one is dialled too.
    async fn hedged(
        self: Arc<Self>,
        avoided: Vec<String>,
        mut failed: Vec<String>,
    ) -> Result<PeerConnection, UpstreamError> {
        let overdue = CancellationToken::new();
        let mut first = Box::pin(Arc::clone(&self).attempt(avoided, overdue.clone()));
        let hedge = async {
            overdue.cancelled().await;
            let doubted = self.doubted_pods();
            failed.retain(|pod| !doubted.contains(pod));
            failed.extend(doubted);
            if failed.len() >= self.pods {
                return None;
            }
            Box::pin(Arc::clone(&self).attempt(failed, CancellationToken::new())).await.ok()
        };

        tokio::select! {
            first = &mut first => first,
            Some(second) = hedge => {
                // Only its end shows whether the pod is slow or frozen.
                telemetry::spawn(first);
                Ok(second)
            }
        }
    }

    fn doubted_pods(&self) -> Vec<String> {
        let is_doubted =
            |pod: &&String| self.dialer.gateways.doubts.contains(|| Some(Subject::Remote(self.key.of_pod(pod))));
        self.group.lock().by_name.keys().filter(is_doubted).cloned().collect()
    }

    /// Cancels `overdue` if the pod that it reaches is late.
    async fn attempt(
        self: Arc<Self>,
        avoided: Vec<String>,
        overdue: CancellationToken,
    ) -> Result<PeerConnection, UpstreamError> {
        let Self { dialer, key, expected, settings, .. } = &*self;
        let order = &DialOrder { avoided_pods: avoided, is_pooled: self.is_pooled };
        let on_late_pod = &|pod: &str, lateness| {
            if self.pods > 1 {
                let pod = self.group.pod(pod);
                match lateness {
                    Lateness::Overdue => overdue.cancel(),
                    Lateness::Stalled => pod.health.lock().record_unreachable(Instant::now(), rand::random()),
                }
            }
        };

        let paths = dialer.paths.clone();
        let path_down_token =
            Arc::new(move |gateway: &str, path: &str, at: Instant| paths.down_token(gateway, path, at));
        let request =
            RemoteRequest { key, expected, order, timeout: self.timeout, settings, on_late_pod, path_down_token };
        let remote = dial::remote(&dialer.credentials, &dialer.gateways, &dialer.directory.view(), &request).await?;
        if key.pod.is_none() {
            self.group.record_pick(&remote.endpoint, &order.avoided_pods);
        }
        Ok(remote)
    }
}
