//! The inner connections of TCP flows, UDP flows and WebSockets to other clusters.

use std::ops::Deref;
use std::sync::Arc;

use identity::KeyedSemaphore;
use mesh::transport::{Demand, Grade, Traffic};

use super::dialer::{RemoteDialer, RemoteServers};
use crate::error::UpstreamError;
use crate::http2::{Pings, Settings};
use crate::transport::health::{HealthTable, LoadGuard};
use crate::transport::pool::dial::RemoteKey;
use crate::transport::pool::peer::PeerConnection;
use crate::transport::pool::{Lease, Pool, PoolRequest};

/// How many flows are opened to one group of servers at once: 2,000 a second over a round trip of 100 ms, and a quarter of
/// what a server's sidecar accepts from one gateway. The others queue.
const OPENING_MAX: usize = 512;

/// One flow's hold on its connection.
pub(crate) struct FlowLease {
    lease: Lease<PeerConnection>,
    /// Whether the connection may have died while it was unused in the pool. If so, the flow must remain able to retry
    /// on another connection.
    pub(crate) may_be_dead: bool,
    _counted: LoadGuard,
}

impl Deref for FlowLease {
    type Target = Lease<PeerConnection>;

    fn deref(&self) -> &Lease<PeerConnection> {
        &self.lease
    }
}

/// The connections of one proxy.
pub(crate) struct RemoteFlows {
    pub(crate) pool: Arc<Pool<RemoteKey, PeerConnection>>,
    open: HealthTable<RemoteKey>,
    opening: KeyedSemaphore<RemoteKey>,
}

impl RemoteFlows {
    pub(crate) fn new() -> Self {
        let pool = Arc::new(Pool::for_all_workers());
        Self { pool, open: HealthTable::default(), opening: KeyedSemaphore::new(OPENING_MAX) }
    }

    /// A connection for one more flow. `pings` are set if the destination asks for more frequent ones.
    pub(crate) async fn lease(
        &self,
        dialer: &RemoteDialer,
        servers: &RemoteServers<'_>,
        subset: Option<&str>,
        pings: Option<Pings>,
    ) -> Result<FlowLease, UpstreamError> {
        let RemoteServers { key, pods, timeout, .. } = *servers;
        let _counted = self.open.entry(key).start();
        let turn = tokio::time::timeout(timeout, self.opening.for_key(key.clone()).acquire_owned()).await;
        let Ok(Ok(_turn)) = turn else {
            return Err(UpstreamError::overflow("too many flows to the same servers are being opened"));
        };

        // If all pods have refused, one may be back.
        let excluded = if key.udp { &pods.shunned.avoided } else { &pods.shunned.excluded };
        if !excluded.is_empty() {
            self.avoid(key, excluded);
        }

        let open = self.open.get(key).active as usize;
        if open > 1 && !key.udp {
            // An application opens its pool when it starts. Without a grade, each flow would keep a connection to itself.
            dialer.gateways.until_reported(&key.cluster).await;
        }

        let traffic = if key.udp { Traffic::Udp { open } } else { Traffic::Tcp { open } };
        let call = dialer.gateways.demand(&key.cluster, traffic, pods.count);
        let pings = Some(pings.unwrap_or(Pings::ACROSS_CLUSTERS));
        let request = PoolRequest { demand: Demand::Remote(call), limits: None, pings, subset, pods };

        let dial = |order| dialer.open(servers, order, Settings { pings, ..Settings::default() });
        let late = |_| UpstreamError::connect_timeout(&format!("{} in {}", key.service, key.cluster));
        let lease = tokio::time::timeout(timeout, self.pool.get(key, &request, dial)).await.map_err(late)??;

        // On a near path, waiting one round trip for the server's answer costs little.
        let may_be_dead = !lease.has_just_answered() || (call.grade == Grade::Near && !lease.is_exclusive);
        Ok(FlowLease { lease, may_be_dead, _counted })
    }

    /// Gives no more flows to the connections to these pods. The other gateway picks a pod only for a new connection.
    pub(crate) fn avoid(&self, key: &RemoteKey, pods: &[String]) {
        self.pool.evict(|known| known == key, |connection| pods.contains(&connection.endpoint));
    }
}
