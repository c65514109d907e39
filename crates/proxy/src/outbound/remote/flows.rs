//! The inner connections of TCP flows, UDP flows and WebSockets to other clusters.
//!
//! On a near path, TCP flows share one connection to each pod (ADR 27), as brief ones do on a clean path.
//! Otherwise a flow has a connection to itself, and so its own QUIC stream, while few are open to its servers.
//! A later flow takes that connection again. Further flows share
//! connections, because each connection takes a stream of the link and ten times the memory of a flow (ADR 26).

use std::ops::Deref;
use std::sync::Arc;

use identity::KeyedSemaphore;
use mesh::request::PODS_MAX;
use mesh::transport::{Grade, flows_per_connection};
use tokio_util::sync::CancellationToken;

use super::dialer::{RemoteDialer, RemoteServers};
use crate::error::UpstreamError;
use crate::http2::{Pings, Settings};
use crate::transport::health::{HealthTable, LoadGuard};
use crate::transport::pool::dial::RemoteKey;
use crate::transport::pool::peer::PeerConnection;
use crate::transport::pool::preconnect::PoolRequest;
use crate::transport::pool::reuse::Exclusive;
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
    Exclusive(Exclusive<PeerConnection>),
    Shared(Lease<PeerConnection>),
    Near(Lease<PeerConnection>),
    /// A connection that brief flows share on a clean path.
    Clean(Lease<PeerConnection>),
}

impl FlowLease {
    pub(crate) fn is_dedicated(&self) -> bool {
        matches!(self.connection, Held::Dedicated(_) | Held::Exclusive(_))
    }

    /// Whether the connection may have died while it was unused in the pool. If so, the flow must remain able to retry
    /// on another connection.
    pub(crate) fn may_be_dead(&self) -> bool {
        match &self.connection {
            // On a near path, waiting one round trip for the server's answer costs little.
            Held::Near(_) => true,
            Held::Exclusive(Exclusive::Reused(connection)) | Held::Clean(connection) => !connection.has_just_answered(),
            Held::Dedicated(_) | Held::Exclusive(Exclusive::Dialled(_)) | Held::Shared(_) => false,
        }
    }
}

impl Deref for FlowLease {
    type Target = PeerConnection;

    fn deref(&self) -> &PeerConnection {
        match &self.connection {
            Held::Dedicated(connection) => connection,
            Held::Exclusive(Exclusive::Dialled(lease) | Exclusive::Reused(lease)) => lease,
            Held::Shared(lease) | Held::Near(lease) | Held::Clean(lease) => lease,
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
        let RemoteServers { key, pods, timeout, .. } = *servers;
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

        let pings = pings.unwrap_or(Pings::ACROSS_CLUSTERS);
        let has_other_pings = |connection: &PeerConnection| connection.client.state.liveness.pings() != Some(pings);
        let mut lease = FlowLease { connection: self.connection(dialer, servers, pings, ended).await?, _counted };
        if has_other_pings(&lease) {
            // The connection predates the current keep-alive policy, so replace it. Its open flows keep their ping
            // settings.
            self.shared.evict(|known| known == key, has_other_pings);
            lease.connection = Box::pin(self.connection(dialer, servers, pings, ended)).await?;
            // A dial for the earlier policy may have ended meanwhile.
            lease.client.state.liveness.set_pings(pings);
        }
        Ok(lease)
    }

    /// Leases or dials a connection that suits the quality of the path and the number of open flows.
    async fn connection(
        &self,
        dialer: &RemoteDialer,
        servers: &RemoteServers<'_>,
        pings: Pings,
        ended: &CancellationToken,
    ) -> Result<Held, UpstreamError> {
        let RemoteServers { key, group, pods, timeout, .. } = *servers;
        let shunned = pods.shunned;
        let settings = Settings { pings: Some(pings), ..Settings::default() };
        let dial_avoiding = |avoided| dialer.open(servers, avoided, settings.clone());
        let late = |_| UpstreamError::connect_timeout(&format!("{} in {}", key.service, key.cluster));

        // UDP flows need connections of their own for QUIC datagrams. With more pods, a pool would not reach them all.
        let may_pool = !key.udp && pods.count <= PODS_MAX;
        let grade = may_pool.then(|| dialer.gateways.grade(&key.cluster));
        let share = async || {
            let request = PoolRequest { policy: Policy::NEAR_FLOWS, short_request: false, pods, ended };
            let leasing = self.shared.get_preconnected(key, &request, dial_avoiding);
            tokio::time::timeout(timeout, leasing).await.map_err(late)?
        };

        Ok(match flows_per_connection(self.open.get(key).active as usize) {
            _ if grade == Some(Grade::Near) => Held::Near(share().await?),
            _ if grade == Some(Grade::Clean) && self.shared.has_brief_flows(key) => Held::Clean(share().await?),
            ..=1 if may_pool && pods.pick.is_none() => {
                Held::Exclusive(self.shared.get_exclusive(key, &pods, dial_avoiding).await?)
            }
            ..=1 => Held::Dedicated(Box::new(self.shared.dial_unpooled(key, dial_avoiding(group.steer(&pods))).await?)),
            flows => {
                let policy = Policy::for_remote_flows(flows);
                let spared = shunned.spared(pods.count);
                let dial = || dial_avoiding([&shunned.avoided, spared].concat());
                let leasing = self.shared.get_outliving(key, policy, spared, dial);
                Held::Shared(tokio::time::timeout(timeout, leasing).await.map_err(late)??)
            }
        })
    }

    /// Gives no more flows to the connections to these pods. The other gateway picks a pod only for a new connection.
    pub(crate) fn avoid(&self, key: &RemoteKey, pods: &[String]) {
        self.shared.evict(|known| known == key, |connection| pods.contains(&connection.endpoint));
    }
}
