//! What every task of a gateway shares.

use std::collections::BTreeSet;
use std::future::Future;
use std::io;
use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use api::tunnel::Departure;
use identity::{Credentials, PeerIdentity};
use mesh::model::{ClusterName, Reach, ServiceName, SpiffeId, TrustDomain, View};
use mesh::transport::{ClassHints, FlowClass};
use parking_lot::Mutex;
use proxy::io::stream::BoxFuture;
use proxy::overload::Shares;
use proxy::transport::lane::LaneOffers;
use telemetry::{AccessLog, Shutdown};
use tokio::net::TcpStream;
use tokio::sync::watch;
use tokio_util::task::task_tracker::{TaskTracker, TaskTrackerToken};

use crate::flows::endpoints::Endpoints;
use crate::flows::link_shares::Links;
use crate::flows::quota::Quota;
use crate::flows::unmeshed::servers::UnmeshedServers;
use crate::flows::unready_pods::PodsInUse;
use crate::paths::Paths;
use crate::records::metrics::Metrics;
use crate::tunnel::stream::TunnelIo;

/// A connection attempt to an endpoint.
pub(crate) type DialFuture = Pin<Box<dyn Future<Output = io::Result<TcpStream>> + Send>>;
/// How endpoints are reached.
pub(crate) type Dial = Arc<dyn Fn(SocketAddr) -> DialFuture + Send + Sync>;

/// Serves a tunnel inside a stream. It is a pointer because the tunnel's own streams lead back to its caller.
pub(crate) type ServeRelayed = fn(Arc<Context>, TunnelIo) -> BoxFuture<'static, ()>;

/// What every task of a gateway shares.
pub(crate) struct Context {
    /// The gateway's name.
    pub(crate) name: String,
    /// The local trust domain, from the credential.
    pub(crate) trust_domain: TrustDomain,
    /// The view of the mesh.
    pub(crate) view: watch::Receiver<Arc<View>>,
    /// Signals the views in which an export differs.
    pub(crate) export_changes: watch::Receiver<()>,
    /// The gateway's SVID and the trust bundles.
    pub(crate) credentials: Credentials,
    /// Drain and end; counts flows.
    pub(crate) shutdown: Shutdown,
    /// How long flows may continue when it drains.
    pub(crate) drain: Duration,
    /// The remaining time that it announces, if that is not `drain`.
    pub(crate) notice: OnceLock<Duration>,
    pub(crate) open_flows: Mutex<TaskTracker>,
    /// Tells this process from its replacement.
    pub(crate) instance: u64,
    /// Counters.
    pub(crate) metrics: Metrics,
    /// One line per flow.
    pub(crate) access: AccessLog,
    /// Tunnels to other clusters.
    pub(crate) paths: Arc<Paths>,
    /// Load and recent failures of endpoints.
    pub(crate) endpoints: Endpoints,
    /// How endpoints are reached.
    pub(crate) dial: Dial,
    /// Serves unmeshed pods.
    pub(crate) unmeshed_servers: Arc<UnmeshedServers>,
    /// Where HBONE listens; the source address of flows to unmeshed pods.
    pub(crate) hbone_address: SocketAddr,
    /// Connections that the gateways of other clusters have, over either transport.
    pub(crate) peer_connections: Quota<SpiffeId>,
    /// Streams that other clusters have open.
    pub(crate) cluster_streams: Quota<TrustDomain>,
    /// The capacity of the process.
    pub(crate) shares: Shares,
    /// The streams of flows to other clusters.
    pub(crate) direct_links: Links,
    /// The same for reverse and relayed paths, which have only one connection.
    pub(crate) indirect_links: Links,
    /// The tunnels that a cluster has through this relay, by the cluster and the gateway that they lead to.
    pub(crate) relayed_tunnels: Quota<(ClusterName, ClusterName, String)>,
    /// Serves the tunnels that relays bring here.
    pub(crate) serve_relayed: ServeRelayed,
    /// The streams of flows from other clusters.
    pub(crate) inbound_links: Links,
    /// The pods of this cluster that have flows from others.
    pub(crate) pods_in_use: PodsInUse,
    /// Streams on which the gateways of other clusters watch them.
    pub(crate) pod_watches: Quota<SpiffeId>,
    /// The bytes of past flows to a service. Never held across an await.
    pub(crate) hints: Mutex<ClassHints<FlowKey>>,
    /// The flows whose peers may still claim a lane.
    pub(crate) lane_offers: LaneOffers,
}

/// The key by which the class of flows is learnt.
pub(crate) type FlowKey = (ServiceName, u16);

impl Context {
    /// The likely class of the next flow to a service.
    pub(crate) fn expected_flow_class(&self, key: &FlowKey) -> FlowClass {
        self.hints.lock().expected_class(key)
    }

    /// Learns from the bytes of a flow.
    pub(crate) fn learn(&self, key: &FlowKey, bytes: u64) {
        self.hints.lock().record(key, bytes);
    }

    /// Whether this gateway allows lanes to and from the gateways of a cluster.
    pub(crate) fn splices_with(&self, cluster: &ClusterName) -> bool {
        self.paths.context().splices_with(cluster)
    }

    /// What the flows to a cluster share.
    pub(crate) fn outbound_links(&self, view: &View, cluster: &ClusterName) -> &Links {
        let is_direct = view.clusters.get(cluster).is_none_or(|cluster| cluster.peering.reach == Reach::Direct);
        if is_direct { &self.direct_links } else { &self.indirect_links }
    }

    /// The current view.
    pub(crate) fn current_view(&self) -> Arc<View> {
        Arc::clone(&self.view.borrow())
    }

    /// The clusters whose gateways have a connection to this one.
    pub(crate) fn callers(&self) -> BTreeSet<ClusterName> {
        let view = self.current_view();
        let peers = self.peer_connections.holders(|_| true);
        peers.iter().filter_map(|peer| Some(view.cluster_of(peer.trust_domain())?.name.clone())).collect()
    }

    /// Whether no new work may begin.
    pub(crate) fn is_draining(&self) -> bool {
        self.shutdown.draining().is_cancelled()
    }

    /// Counts a flow as open until the result is dropped.
    pub(crate) fn open_flow(&self) -> TaskTrackerToken {
        self.open_flows.lock().token()
    }

    /// The flows that are open now, without later ones.
    pub(crate) fn take_open_flows(&self) -> TaskTracker {
        std::mem::take(&mut self.open_flows.lock())
    }

    /// What the gateway announces when it begins to drain.
    pub(crate) fn departure(&self) -> Departure {
        Departure { tunnel: 0, time_left_ms: self.notice.get().unwrap_or(&self.drain).as_millis().try_into().ok() }
    }

    /// `<cluster>/<gateway>`, the sender of denials.
    pub(crate) fn full_name(&self) -> String {
        let view = self.view.borrow();
        match view.cluster() {
            Some(cluster) => format!("{cluster}/{}", self.name),
            None => self.name.clone(),
        }
    }

    /// Resolves with the reason when a connection to a peer must end: it is no longer trusted, or its cluster has left.
    pub(crate) async fn until_untrusted(&self, peer: &PeerIdentity) -> String {
        tokio::select! {
            reason = self.credentials.wait_for_expiry(peer) => reason.to_string(),
            () = self.until_cluster_left(peer.id.trust_domain()) => "the peer's cluster has left the mesh".to_owned(),
        }
    }

    async fn until_cluster_left(&self, trust_domain: &TrustDomain) {
        if *trust_domain == self.trust_domain {
            return std::future::pending().await;
        }
        let mut view = self.view.clone();
        // The view's publisher only ends with the process.
        if view.wait_for(|view| view.cluster_of(trust_domain).is_none()).await.is_err() {
            std::future::pending().await
        }
    }
}

/// Reaches an endpoint by TCP. Tenants choose the address, and the dialer keeps them from the gateway's listeners.
pub(crate) fn dial_tcp(address: SocketAddr) -> DialFuture {
    Box::pin(async move {
        let stream = dial::Dialer::unmarked().connect(address).await?;
        stream.set_nodelay(true)?;
        Ok(stream)
    })
}
