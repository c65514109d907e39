//! The inner connections of TCP flows, UDP flows and WebSockets to other clusters.
//!
//! On a near path, TCP flows share one connection to each pod (ADR 27). Otherwise a flow has a connection of its own, and so
//! its own QUIC stream, while few are open to its servers. Further flows share connections, because each connection takes a
//! stream of the link and ten times the memory of a flow (ADR 26).

use std::ops::Deref;
use std::sync::Arc;

use identity::KeyedSemaphore;
use mesh::request::PODS_MAX;
use mesh::transport::flows_per_connection;
use tokio_util::sync::CancellationToken;

use super::dialer::{RemoteDialer, RemoteServers};
use crate::error::UpstreamError;
use crate::http2::{Pings, Settings};
use crate::transport::health::{HealthTable, LoadGuard};
use crate::transport::pool::dial::RemoteKey;
use crate::transport::pool::peer::PeerConnection;
use crate::transport::pool::preconnect::PoolRequest;
use crate::transport::pool::{Lease, Policy, Pool};

/// How many flows are opened to one group of servers at once: 2,000 a second over a round trip of 100 ms, and a quarter of
/// what a server's sidecar accepts from one gateway. The others queue.
const OPENING_MAX: usize = 512;

/// One flow's hold on its connection.
pub(crate) struct FlowLease {
    connection: Held,
    _counted: LoadGuard,
}

enum Held {
    Dedicated(Box<PeerConnection>),
    Shared(Lease<PeerConnection>),
    Near(Lease<PeerConnection>),
}

impl FlowLease {
    pub(crate) fn is_dedicated(&self) -> bool {
        matches!(self.connection, Held::Dedicated(_))
    }

    pub(crate) fn is_near(&self) -> bool {
        matches!(self.connection, Held::Near(_))
    }
}

impl Deref for FlowLease {
    type Target = PeerConnection;

    fn deref(&self) -> &PeerConnection {
        match &self.connection {
            Held::Dedicated(connection) => connection,
            Held::Shared(lease) | Held::Near(lease) => lease,
        }
    }
}

/// The connections of one proxy.
pub(crate) struct RemoteFlows {
    pub(crate) shared: Arc<Pool<RemoteKey, PeerConnection>>,
    open: HealthTable<RemoteKey>,
    opening: KeyedSemaphore<RemoteKey>,
}

impl RemoteFlows {
    pub(crate) fn new() -> Self {
        let shared = Arc::new(Pool::new(Policy::for_remote_flows(1)));
        Self { shared, open: HealthTable::default(), opening: KeyedSemaphore::new(OPENING_MAX) }
    }

    /// A connection for one more flow. `pings` are set if the destination asks for more frequent ones. `ended` cancels dials
    /// that no flow waits for.
    pub(crate) async fn lease(
        &self,
        dialer: &RemoteDialer,
        servers: &RemoteServers<'_>,
        pings: Option<Pings>,
        ended: &CancellationToken,
    ) -> Result<FlowLease, UpstreamError> {
        let RemoteServers { key, group, pods, timeout, .. } = *servers;
        let shunned = pods.shunned;
        let _counted = self.open.entry(key).start();
        let turn = tokio::time::timeout(timeout, self.opening.for_key(key.clone()).acquire_owned()).await;
        let Ok(Ok(_turn)) = turn else {
            return Err(UpstreamError::overflow("too many flows to the same servers are being opened"));
        };
        // If all pods have refused, one may be back.
        let excluded = if key.udp { &shunned.avoided } else { &shunned.excluded };
        if !excluded.is_empty() {
            self.avoid(key, excluded);
        }
        let settings = Settings { pings: pings.or(Some(Pings::ACROSS_CLUSTERS)), ..Settings::default() };
        let dial_avoiding = |avoided| dialer.open(servers, avoided, settings.clone());
        let late = |_| UpstreamError::connect_timeout(&format!("{} in {}", key.service, key.cluster));
        // UDP flows need connections of their own for QUIC datagrams. With more pods, a pool would not reach them all.
        let is_near = !key.udp && pods.count <= PODS_MAX && dialer.gateways.is_near(&key.cluster);
        let connection = match flows_per_connection(self.open.get(key).active as usize) {
            _ if is_near => {
                let request = PoolRequest { policy: Policy::NEAR_FLOWS, short_request: false, pods, ended };
                let leasing = self.shared.get_preconnected(key, &request, dial_avoiding);
                Held::Near(tokio::time::timeout(timeout, leasing).await.map_err(late)??)
            }
            ..=1 => Held::Dedicated(Box::new(dial_avoiding(group.steer(&pods)).await?)),
            flows => {
                let policy = Policy::for_remote_flows(flows);
                let spared = shunned.spared(pods.count);
                let dial = || dial_avoiding([&shunned.avoided, spared].concat());
                let leasing = self.shared.get_sparing(key, policy, spared, dial);
                Held::Shared(tokio::time::timeout(timeout, leasing).await.map_err(late)??)
            }
        };
        let lease = FlowLease { connection, _counted };
        // A shared connection may be older than the policy.
        pings.inspect(|pings| lease.client.state.liveness.set_pings(*pings));
        Ok(lease)
    }

    /// Gives no more flows to the connections to these pods. The other gateway picks a pod only for a new connection.
    pub(crate) fn avoid(&self, key: &RemoteKey, pods: &[String]) {
        self.shared.evict(|known| known == key, |connection| pods.contains(&connection.endpoint));
    }
}
