//! Outbound traffic of a workload: routed per request (HTTP) or per connection (everything else), and forwarded over mutual
//! TLS to a sidecar in the local cluster or, through a local gateway, in another cluster.
//!
//! [`Outbound::request`] forwards one HTTP request, [`Outbound::stream`] one captured stream. Both build a `RouteDecision`,
//! then make attempts at the targets that `mesh::request::pick` chooses, as long as `mesh::request::retry` allows.

mod context;
pub mod debug;
mod decide;
mod flows;
mod remote;
mod requests;
mod sessions;
mod target_key;
mod targets;

use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock, Weak};
use std::time::Duration;

use admin_api::proxy::{Division, EndpointRow, PoolEntry};
use dial::Dialer;
use http::HeaderValue;
use identity::{Credentials, PeerIdentity};
use mesh::model::{SpiffeId, View};
use mesh::request::RouteDecision;
use tokio::sync::Semaphore;
use tokio_util::sync::CancellationToken;

use crate::calls::CallClient;
use crate::directory::Directory;
use crate::http2::WatchedConnections;
use crate::io::listen::{Lifecycle, ListenerLimits};
use crate::per_view::PerView;
use crate::policy::enforcer::PendingChecks;
use crate::records::access::{Party, Record, Recorder, WorkloadMetadata};
use crate::transport::health::HealthTable;
use crate::transport::pool::dial::RemoteKey;
use crate::transport::pool::direct::DirectPool;
use crate::transport::pool::gateways::Gateways;
use crate::transport::pool::local::LocalKey;
use crate::transport::pool::origin::OriginConnector;
use crate::transport::pool::peer::PeerConnection;
use crate::transport::pool::{Policy, Pool};
use crate::transport::resolve::Resolve;

pub use context::{ExplainRequest, OriginalDestination, PolicyVerdict, RequestContext, gateway_source};
pub use flows::datagrams::REFUSED_FOR;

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
}

impl Outbound {
    /// Sets the source of a gateway's record; `peer` is its client, if that is in the mesh.
    pub fn set_source(&self, record: &mut Record, view: &Arc<View>, peer: Option<&PeerIdentity>) {
        self.0.set_source(record, view, peer);
    }

    /// Counts a datagram of the workload that no flow took.
    pub fn count_dropped_datagram(&self) {
        self.0.config.recorder.metrics.datagrams("source", "to_server", "dropped", 1);
    }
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
            engine.remote_flows.shared.sweep();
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
        let paths = Paths::default();
        let health = HealthTable::default();
        let remote = Arc::new(Pool::new(Policy::REMOTE));
        let directory = config.directory.clone();
        let remote_flows = RemoteFlows::new();
        let pools = [&remote, &remote_flows.shared].map(Arc::downgrade);
        let on_path_event = on_path_event(paths.clone(), health.clone(), pools);
        let view = Arc::new(move || directory.view());
        let remotes = RemoteDialer {
            credentials: config.credentials.clone(),
            directory: config.directory.clone(),
            gateways: Arc::new(
                Gateways::new(config.credentials.clone(), config.dialer, view, on_path_event)
                    .with_shares(config.life.shares.clone())
                    .with_metrics(config.recorder.metrics.moves.clone()),
            ),
            paths,
        };
        let engine = Arc::new(Engine {
            limits: ListenerLimits::for_own_workload(),
            health,
            local: Pool::new(Policy::SHARED),
            remote,
            remote_flows,
            remote_dialer: remotes,
            opaque: Pool::new(Policy::SHARED),
            direct: DirectPool::new(OriginConnector::new(config.dialer)),
            destinations: Destinations::default(),
            dns_cache: DnsCache::default(),
            mirrors: Arc::new(Semaphore::new(MIRRORS_MAX)),
            own_calls: OnceLock::new(),
            route_checks: OnceLock::new(),
            pending_checks: PendingChecks::default(),
            own_party: PerView::default(),
            config,
        });
        telemetry::spawn(sweep_pools(
            Arc::downgrade(&engine),
            Arc::clone(&engine.remote_dialer.gateways.watched),
            engine.config.life.ended.clone(),
        ));
        Self(engine)
    }

    /// The endpoints in use: those that are busy, ejected or in backoff, and those with an ejection history.
    pub fn endpoints(&self) -> Vec<EndpointRow> {
        let mut busy: BTreeMap<TargetKey, u32> = self.0.health.busy().into_iter().collect();
        let row = |service: String, key: &TargetKey, active, ejected, ejections| EndpointRow {
            service,
            endpoint: key.to_string(),
            active,
            ejected,
            ejections,
            backing_off: self.0.health.is_backing_off(key),
        };
        let mut rows = Vec::new();
        for destination in self.0.destinations.all() {
            for (key, ejected, ejections) in destination.ejection_history() {
                let active = busy.remove(&key).unwrap_or(0);
                rows.push(row(destination.key.to_string(), &key, active, ejected, ejections));
            }
        }
        rows.extend(busy.iter().map(|(key, active)| row(String::new(), key, *active, false, 0)));
        rows.sort();
        rows
    }

    /// How the requests of a decision are divided between clusters right now; `None` if they all stay in this one.
    pub fn division(&self, decision: &RouteDecision) -> Option<Division> {
        decision.cross_cluster.as_ref()?;
        let destination = self.0.destinations.of(decision);
        let local = destination.spillover.local_health(decision, &self.0.is_healthy(decision, &destination));
        let (local, local_share) = local.unzip();
        Some(Division {
            local_share,
            local: local.map(Into::into),
            remote_under_way: destination.spillover.in_flight(),
        })
    }

    /// The connections that are open, for the debug pages.
    pub fn pools(&self) -> Vec<PoolEntry> {
        let mut entries = Vec::new();
        let mut add = |kind: &str, to: String, path: String, active| {
            entries.push(PoolEntry { kind: kind.to_owned(), to, path, active });
        };
        let path = |connection: &PeerConnection| {
            connection.via.as_ref().map(|via| format!("{}:{}", via.source_gateway, via.path)).unwrap_or_default()
        };
        self.0.local.for_each(|key, _, active| add("local", key.address.to_string(), String::new(), active));
        self.0.opaque.for_each(|key, _, active| add("opaque", key.address.to_string(), String::new(), active));
        self.0.remote.for_each(|key, connection, active| {
            add("remote", format!("{} in {}", key.service, key.cluster), path(connection), active);
        });
        self.0
            .remote_dialer
            .gateways
            .for_each(|address, active| add("gateway", address.to_string(), String::new(), active));
        self.0.direct.for_each(|address, active| add("direct", address.to_string(), String::new(), active));
        entries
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

    /// The newest view.
    fn view(&self) -> Arc<View> {
        self.config.directory.view()
    }

    fn sweep(&self) {
        self.local.sweep();
        self.remote.sweep();
        self.remote_flows.shared.sweep();
        self.opaque.sweep();
        self.remote_dialer.gateways.sweep();
        self.direct.sweep(&self.view());
        self.destinations.sweep();
        self.dns_cache.sweep();
        self.config.recorder.metrics.expire(std::time::Instant::now());
    }
}
