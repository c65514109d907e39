//! The inner connections of TCP flows, UDP flows and WebSockets to other clusters.
//!
//! A flow has a connection of its own, and so its own QUIC stream, while few are open to its servers. Further flows share
//! connections, because each connection takes a stream of the link and ten times the memory of a flow (ADR 26).

use std::collections::BTreeSet;
use std::ops::Deref;
use std::sync::Arc;
use std::time::Duration;

use identity::KeyedSemaphore;
use mesh::model::SpiffeId;
use mesh::transport::flows_per_connection;
use tokio_util::sync::CancellationToken;

use super::remote_dialer::RemoteDialer;
use crate::error::UpstreamError;
use crate::http::body::chain;
use crate::records::access::GatewayPath;
use crate::transport::balance::{LoadGuard, LoadTable};
use crate::transport::hbone::HboneConnection;
use crate::transport::http2::{Pings, Settings};
use crate::transport::pool::dial::RemoteKey;
use crate::transport::pool::expiry::end_with_identity;
use crate::transport::pool::gateways::TunnelLease;
use crate::transport::pool::{Lease, Policy, Pool, Pooled};
use crate::udp::side_channel::DatagramChannel;

/// How many flows are opened to one group of servers at once: 2,000 a second over a round trip of 100 ms, and a quarter of
/// what a server's sidecar accepts from one gateway. The others queue.
const OPENING_MAX: usize = 512;

/// Inner mTLS and HTTP/2 to one pod.
pub(super) struct FlowConnection {
    pub(super) hbone: HboneConnection,
    pub(super) server: SpiffeId,
    pub(super) via: Arc<GatewayPath>,
    pub(super) pod: String,
    /// Cancelled when the path between the gateways goes down.
    pub(super) lost: Arc<CancellationToken>,
    /// The server gives the side channel to the first UDP flow that it gets, so that flow keeps the lock until it is open.
    pub(super) datagrams: tokio::sync::Mutex<Option<DatagramChannel>>,
    tunnel: TunnelLease,
}

impl Pooled for FlowConnection {
    fn is_usable(&self) -> bool {
        self.hbone.is_usable() && self.tunnel.is_usable() && !self.lost.is_cancelled()
    }
}

/// One flow's hold on its connection.
pub(super) struct FlowLease {
    connection: Held,
    _counted: LoadGuard<RemoteKey>,
}

enum Held {
    Dedicated(Box<FlowConnection>),
    Shared(Lease<FlowConnection>),
}

impl FlowLease {
    pub(super) fn is_dedicated(&self) -> bool {
        matches!(self.connection, Held::Dedicated(_))
    }
}

impl Deref for FlowLease {
    type Target = FlowConnection;

    fn deref(&self) -> &FlowConnection {
        match &self.connection {
            Held::Dedicated(connection) => connection,
            Held::Shared(lease) => lease,
        }
    }
}

/// What a flow needs of its connection.
pub(super) struct FlowRequest<'a> {
    pub(super) key: &'a RemoteKey,
    pub(super) expected: &'a BTreeSet<SpiffeId>,
    /// Pods that have just refused flows.
    pub(super) avoided_pods: &'a [String],
    pub(super) timeout: Duration,
    /// Set if the destination asks for more frequent pings.
    pub(super) pings: Option<Pings>,
}

/// The connections of one proxy.
pub(super) struct RemoteFlows {
    pub(super) shared: Arc<Pool<RemoteKey, FlowConnection>>,
    open: LoadTable<RemoteKey>,
    opening: KeyedSemaphore<RemoteKey>,
}

impl RemoteFlows {
    pub(super) fn new() -> Self {
        let shared = Arc::new(Pool::new(Policy::for_remote_flows(1)));
        Self { shared, open: LoadTable::default(), opening: KeyedSemaphore::new(OPENING_MAX) }
    }

    /// A connection for one more flow.
    pub(super) async fn lease(
        &self,
        dialer: &RemoteDialer,
        request: FlowRequest<'_>,
    ) -> Result<FlowLease, UpstreamError> {
        let FlowRequest { key, avoided_pods, timeout, .. } = request;
        let _counted = self.open.start(key.clone());
        let turn = tokio::time::timeout(timeout, self.opening.for_key(key.clone()).acquire_owned()).await;
        let Ok(Ok(_turn)) = turn else {
            return Err(UpstreamError::overflow("too many flows to the same servers are being opened"));
        };
        let connection = match flows_per_connection(self.open.active(key) as usize) {
            ..=1 => Held::Dedicated(Box::new(Box::pin(dial(dialer, &request)).await?)),
            flows => {
                if !avoided_pods.is_empty() {
                    self.avoid(key, avoided_pods);
                }
                let leasing =
                    self.shared.get_with_policy(key, Policy::for_remote_flows(flows), || dial(dialer, &request));
                let late = |_| UpstreamError::connect_timeout(&format!("{} in {}", key.service, key.cluster));
                Held::Shared(tokio::time::timeout(timeout, leasing).await.map_err(late)??)
            }
        };
        Ok(FlowLease { connection, _counted })
    }

    /// Gives no more flows to the connections to these pods. The other gateway picks a pod only for a new connection.
    pub(super) fn avoid(&self, key: &RemoteKey, pods: &[String]) {
        self.shared.evict(|known| known == key, |connection| pods.contains(&connection.pod));
    }
}

async fn dial(dialer: &RemoteDialer, request: &FlowRequest<'_>) -> Result<FlowConnection, UpstreamError> {
    let remote = dialer.open(request.key, request.expected, request.avoided_pods, request.timeout).await?;
    let settings = Settings::default().across_clusters();
    let settings = Settings { pings: request.pings.or(settings.pings), ..settings };
    let hbone = HboneConnection::handshake(remote.io, &settings).await;
    let hbone = hbone.map_err(|error| UpstreamError::connect(chain(&error)))?;
    let server = remote.peer.id.clone();
    end_with_identity(hbone.state(), &dialer.credentials, remote.peer);
    Ok(FlowConnection {
        hbone,
        server,
        via: remote.via.into(),
        pod: remote.endpoint,
        lost: remote.lost,
        datagrams: remote.datagrams.into(),
        tunnel: remote.hold,
    })
}
