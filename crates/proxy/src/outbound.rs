//! Outbound traffic of a workload: routed per request (HTTP) or per connection (everything else), and forwarded over mutual
//! TLS to a sidecar in the local cluster or, through a local gateway, in another cluster.
//!
//! [`Outbound::request`] forwards one HTTP request, [`Outbound::stream`] one captured stream. Both build a `RouteDecision`,
//! then make attempts at the targets that `mesh::request::pick` chooses, as long as `mesh::request::retry` allows.
//!
//! The entry points are in `requests::entry`, `flows::entry` and `explain`. The other modules are their steps.

mod context;
pub mod debug;
mod decide;
mod explain;
mod flows;
mod kept_backends;
mod local_dial;
mod pod_connection;
mod remote;
mod requests;
mod serving;
mod sessions;
mod target_key;
mod targets;

use std::sync::atomic::AtomicU64;
use std::sync::{Arc, OnceLock, Weak};
use std::time::Duration;

use dial::Dialer;
use http::HeaderValue;
use identity::{Credentials, PeerIdentity};
use mesh::model::{SpiffeId, View};
use tokio::sync::Semaphore;
use tokio_util::sync::CancellationToken;

use crate::calls::CallClient;
use crate::directory::Directory;
use crate::doubts::DoubtTable;
use crate::http2::WatchedConnections;
use crate::io::listen::{Lifecycle, ListenerLimits};
use crate::per_view::PerView;
use crate::policy::enforcer::PendingChecks;
use crate::records::access::{Party, Record, Recorder, WorkloadMetadata};
use crate::transport::health::HealthTable;
use crate::transport::pool::Pool;
use crate::transport::pool::dial::RemoteKey;
use crate::transport::pool::direct::DirectPool;
use crate::transport::pool::gateways::Gateways;
use crate::transport::pool::local::LocalKey;
use crate::transport::pool::origin::OriginConnector;
use crate::transport::pool::own_gateway::OwnGateway;
use crate::transport::pool::peer::PeerConnection;
use crate::transport::resolve::Resolve;

pub use context::{ExplainRequest, OriginalDestination, PolicyVerdict, RequestContext, gateway_source};
pub use flows::datagrams::REFUSED_FOR;
pub use flows::unmeshed::UnmeshedCall;

use kept_backends::KeptBackends;
use remote::dialer::RemoteDialer;
use remote::flows::RemoteFlows;
use remote::path_events::on_path_event;
use remote::paths::Paths;
use target_key::TargetKey;
use targets::destinations::Destinations;
use targets::dns_cache::DnsCache;

/// Configuration of the outbound engine.
#[derive(Clone)]
pub struct OutboundConfig {
    /// Where views come from.
    pub directory: Arc<dyn Directory>,
    /// The workload's identity, and whom it trusts.
    pub credentials: Credentials,
    /// Resolves hosts outside the mesh.
    pub resolver: Arc<dyn Resolve>,
    /// Where records go.
    pub recorder: Recorder,
    /// When to stop.
    pub life: Lifecycle,
    /// The workload's namespace, for short names, until a view contains it.
    pub namespace: mesh::model::Namespace,
    /// Opens connections.
    pub dialer: Dialer,
}

/// The outbound engine; clones share it.
#[derive(Clone)]
pub struct Outbound(Arc<Engine>);

pub(crate) struct Engine {
    config: OutboundConfig,
    limits: ListenerLimits,
    health: HealthTable<TargetKey>,
    /// HTTP to sidecars in the local cluster.
    local: Pool<LocalKey, PeerConnection>,
    /// HTTP to sidecars in other clusters.
    remote: Arc<Pool<RemoteKey, PeerConnection>>,
    /// Opaque flows to sidecars in other clusters.
    remote_flows: RemoteFlows,
    remote_dialer: RemoteDialer,
    /// The revision of the view whose policies both of those pools have.
    revision_of_pools: AtomicU64,
    /// Opaque flows to sidecars in the local cluster.
    opaque: Pool<LocalKey, PeerConnection>,
    /// Servers without a sidecar.
    direct: DirectPool,
    destinations: Destinations,
    dns_cache: DnsCache,
    /// Limits the mirrored requests in flight.
    mirrors: Arc<Semaphore>,
    own_calls: OnceLock<CallClient>,
    /// The engine for the authorizers of routes.
    route_checks: OnceLock<Outbound>,
    pending_checks: PendingChecks,
    /// The workload in records, by its identity.
    own_party: PerView<Option<SpiffeId>, Party>,
    backends: KeptBackends,
    /// The PostgreSQL servers, by host and port, whose clients have lately refused to go without TLS.
    tls_only_clients: HealthTable<(String, u16)>,
}

/// Mirrored requests in flight at once.
const MIRRORS_MAX: usize = 256;
/// Interval at which unused connections are closed.
const SWEEP: Duration = Duration::from_secs(5);
/// The least time between two sweeps for retired inner connections.
const RETIRED_SWEEP: Duration = Duration::from_millis(100);

async fn sweep_pools(engine: Weak<Engine>, watched: Arc<WatchedConnections>, ended: CancellationToken) {
    let regularly = async {
        loop {
            tokio::time::sleep(SWEEP).await;
            let Some(engine) = engine.upgrade() else { return };
            engine.sweep();
        }
    };
    let when_retired = async {
        loop {
            watched.retired.notified().await;
            tokio::time::sleep(RETIRED_SWEEP).await;
            let Some(engine) = engine.upgrade() else { return };
            engine.remote.sweep();
            engine.remote_flows.pool.sweep();
        }
    };
    tokio::select! {
        () = regularly => {}
        () = when_retired => {}
        () = ended.cancelled() => {}
    }
}

impl Outbound {
    /// Starts the engine; no connection is made before one is needed.
    pub fn start(config: OutboundConfig) -> Self {
        Self::start_in(config, None)
    }

    /// As [`Self::start`], for an engine that may run inside an east-west gateway.
    pub fn start_in(config: OutboundConfig, gateway: Option<OwnGateway>) -> Self {
        let paths = Paths::default();
        let health = HealthTable::default();
        let remote = Arc::new(Pool::for_all_workers());
        let directory = config.directory.clone();
        let remote_flows = RemoteFlows::new();
        let pools = [&remote, &remote_flows.pool].map(Arc::downgrade);
        let on_path_event = on_path_event(paths.clone(), health.clone(), pools);
        let view = Arc::new(move || directory.view());
        let remotes = RemoteDialer {
            credentials: config.credentials.clone(),
            directory: config.directory.clone(),
            gateways: Arc::new(
                Gateways::new(config.credentials.clone(), config.dialer, view, on_path_event)
                    .with_own(gateway)
                    .with_shares(config.life.shares.clone())
                    .with_metrics(config.recorder.metrics.moves.clone()),
            ),
            paths,
        };
        let engine = Arc::new(Engine {
            limits: ListenerLimits::for_own_workload(),
            health,
            local: Pool::per_worker(),
            remote,
            remote_flows,
            remote_dialer: remotes,
            revision_of_pools: AtomicU64::new(0),
            opaque: Pool::per_worker(),
            direct: DirectPool::new(OriginConnector::new(config.dialer)),
            destinations: Destinations::default(),
            dns_cache: DnsCache::default(),
            mirrors: Arc::new(Semaphore::new(MIRRORS_MAX)),
            own_calls: OnceLock::new(),
            route_checks: OnceLock::new(),
            pending_checks: PendingChecks::default(),
            tls_only_clients: HealthTable::default(),
            own_party: PerView::default(),
            backends: KeptBackends::default(),
            config,
        });
        telemetry::spawn(sweep_pools(
            Arc::downgrade(&engine),
            Arc::clone(&engine.remote_dialer.gateways.watched),
            engine.config.life.ended.clone(),
        ));
        Self(engine)
    }
}

impl Engine {
    /// Sets the source of a record: the proxy's own workload, or `peer`, the authenticated client of a gateway.
    fn set_source(&self, record: &mut Record, view: &Arc<View>, peer: Option<&PeerIdentity>) {
        let id = self.config.credentials.svid().map(|svid| svid.id().clone());
        let local = || WorkloadMetadata::local(view.workload.as_deref(), view.cluster(), id.as_ref()).into();
        let own = self.own_party.get(view, &id, local);
        (record.source, record.gateway) = match peer {
            Some(peer) => (WorkloadMetadata::of_peer(view, &peer.id).into(), Some(own)),
            None => (own, None),
        };
    }

    /// The header that tells a server's sidecar about the proxy's workload.
    fn introduction(view: &View) -> Option<HeaderValue> {
        WorkloadMetadata::local(view.workload.as_deref(), None, None).introduction()
    }

    /// The value of [`GLOBAL_NUMBER`](crate::http::headers::GLOBAL_NUMBER), if the pod has a global address.
    fn global_number(view: &View) -> Option<HeaderValue> {
        Some(view.workload.as_ref()?.global_number?.get().into())
    }

    /// The newest view.
    fn view(&self) -> Arc<View> {
        self.config.directory.view()
    }

    fn doubts(&self) -> &DoubtTable {
        &self.remote_dialer.gateways.doubts
    }

    fn sweep(&self) {
        self.revise_remote_pools();
        self.local.sweep();
        self.remote.sweep();
        self.remote_flows.pool.sweep();
        self.opaque.sweep();
        self.remote_dialer.gateways.sweep();
        self.direct.sweep(&self.view());
        self.destinations.sweep();
        self.dns_cache.sweep();
        self.config.recorder.metrics.expire(std::time::Instant::now());
    }
}
