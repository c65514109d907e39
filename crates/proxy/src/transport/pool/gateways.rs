//! HTTP/2 connections to the local gateways, balanced by what is in flight on them.
//!
//! Each connection listens to the gateway's path events, so that requests that wait on a dead path are sent again.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use api::tunnel::{Accepted, PathEvent};
use dial::{Chooser, Dialer};
use futures_util::future::join_all;
use http::{HeaderName, HeaderValue};
use identity::{Credentials, KeyedSemaphore, PeerPolicy};
use mesh::model::{ClusterName, LocalGateway, ServiceName, View};
use mesh::request::ClusterReach;
use mesh::transport::{RemoteCall, Traffic};
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;
use tokio_util::task::AbortOnDropHandle;

use super::departures::Departures;
use super::gateway_failures::GatewayFailures;
use super::local::{self, LocalKey};
use super::own_gateway::OwnGateway;
use super::peer::PeerConnection;
use super::reported_paths::{ClusterLinks, UsablePaths};
use super::tunnel_lease::{GatewayConnection, TunnelLease};
use super::{Lease, Pool, PoolRequest};
use crate::doubts::{DoubtTable, Subject};
use crate::error::UpstreamError;
use crate::hbone::{Connecting, H2Client, H2Io, Settings};
use crate::http::body::chain;
use crate::http2::{InnerWatch, IsRemoved, STREAM_WINDOW, Watchdog, WatchedConnections};
use crate::overload::{Cost, Shares, Source};
use crate::records::metrics::MoveMetrics;
use crate::remote_key::RemoteKey;
use crate::transport::health::HealthTable;
use crate::transport::lane::{self, DialLane, LaneToken, Laned};
use crate::transport::tunnel::EventDecoder;

/// The URL path on an HBONE connection that streams the health of the gateway's paths.
pub const PATHS: &str = "/isthmus/paths";
/// The most connections to one service that move at once: 1,600 a second over a round trip of 40 ms.
const MOVING_MAX: usize = 64;
/// How long a call waits for the first report of a gateway.
const REPORT_WAIT: Duration = Duration::from_millis(250);

/// The newest view.
pub type CurrentView = Arc<dyn Fn() -> Arc<View> + Send + Sync>;

/// A path between gateways stopped accepting streams, or accepts them again; with the name of the local gateway.
pub type OnPathEvent = Arc<dyn Fn(&str, &PathEvent) + Send + Sync>;

/// Connections to the local gateways.
pub struct Gateways {
    pub(super) pool: Pool<SocketAddr, GatewayConnection>,
    /// The flows of each gateway, and whether it can be connected to.
    pub(super) health: HealthTable<SocketAddr>,
    /// Those of the whole proxy.
    pub(crate) doubts: DoubtTable,
    /// Held while [`Self::follow_reports`] connects.
    following: Arc<tokio::sync::Mutex<()>>,
    pub(super) failures: GatewayFailures,
    /// The inner connections through the gateways.
    pub(crate) watched: Arc<WatchedConnections>,
    pub(super) credentials: Credentials,
    dialer: Dialer,
    own: Option<OwnGateway>,
    pub(super) view: CurrentView,
    on_path_event: OnPathEvent,
    pub(super) links: ClusterLinks,
    /// Notifies subscribers whenever a gateway lists its lost clusters, or its reports end.
    loss_reports: watch::Sender<()>,
    /// Where lanes are charged.
    shares: Shares,
    /// Paces moves. A service whose moves hang does not hold up the others.
    pub(super) moving: KeyedSemaphore<(ClusterName, ServiceName)>,
    pub(super) move_metrics: MoveMetrics,
}

/// A flow through one of the local gateways; it counts against the gateway until it is dropped.
pub struct Tunnel {
    /// The flow and its pending response.
    pub connecting: Connecting,
    /// Keeps the HBONE connection for as long as the flow lasts.
    pub hold: TunnelLease,
}

impl Gateways {
    /// No connection is made before one is needed. `on_path_event` gets the gateway's name and the event.
    pub fn new(credentials: Credentials, dialer: Dialer, view: CurrentView, on_path_event: OnPathEvent) -> Self {
        Self {
            pool: Pool::for_all_workers(),
            health: HealthTable::default(),
            doubts: DoubtTable::default(),
            failures: GatewayFailures::default(),
            watched: Arc::default(),
            credentials,
            dialer,
            own: None,
            view,
            on_path_event,
            links: ClusterLinks::default(),
            loss_reports: watch::Sender::default(),
            following: Arc::default(),
            shares: Shares::default(),
            moving: KeyedSemaphore::new(MOVING_MAX),
            move_metrics: MoveMetrics::default(),
        }
    }

    /// Charges lanes to this capacity.
    #[must_use]
    pub(crate) fn with_shares(self, shares: Shares) -> Self {
        Self { shares, ..self }
    }

    /// Counts moves in these metrics.
    #[must_use]
    pub(crate) fn with_metrics(self, move_metrics: MoveMetrics) -> Self {
        Self { move_metrics, ..self }
    }

    /// Prefers the gateway of this process, and reaches it through memory.
    #[must_use]
    pub(crate) fn with_own(self, own: Option<OwnGateway>) -> Self {
        Self { own, ..self }
    }

    /// Returns the way into a gateway if it is that of this process.
    pub(super) fn as_own(&self, gateway: &LocalGateway) -> Option<&OwnGateway> {
        self.own.as_ref().filter(|own| own.name == gateway.name)
    }

    /// Lets a flow take a lane when it becomes busy, if the gateway has offered one. No socket is faster than memory.
    pub(super) fn take_lane_offer(&self, flow: &mut Laned<H2Io>, gateway: &Arc<LocalGateway>, accepted: &Accepted) {
        if let (Ok(token), None) = (LaneToken::try_from(&accepted.lane[..]), self.as_own(gateway)) {
            flow.dial_when_busy(self.dial_lane(gateway, token));
        }
    }

    fn dial_lane(&self, gateway: &Arc<LocalGateway>, token: LaneToken) -> DialLane {
        let (gateway, credentials, shares) = (Arc::clone(gateway), self.credentials.clone(), self.shares.clone());
        let dialer = self.dialer.chosen_by(Chooser::Proxy);
        Box::new(move || {
            // An inner connection can carry the flows of many clients.
            let share = shares.open(Source::ProxyOf(credentials.svid()?.id().clone()), Cost::LANE).ok()?;
            let peers = PeerPolicy::only(gateway.identity.clone());
            Some(Box::pin(lane::connect(dialer, gateway.hbone_address, credentials.clone(), peers, token, share)))
        })
    }

    /// What a call to `pods` pods of a cluster needs of a pool, over the links that the gateways report.
    pub(crate) fn demand(&self, cluster: &ClusterName, traffic: Traffic, pods: usize) -> RemoteCall {
        let round_trip = self.round_trip(cluster).unwrap_or_default();
        RemoteCall { traffic, grade: self.links.grade(cluster.as_str()), round_trip, pods }
    }

    /// Waits briefly until the gateways have said whether they have a path to a cluster, and how good it is. They report
    /// only once the proxy has connected to them.
    pub(crate) async fn until_reported(self: &Arc<Self>, cluster: &ClusterName) {
        let is_reported = || self.links.has_path(cluster.as_str()) || self.reach(cluster) >= ClusterReach::NoPath;
        if !is_reported() {
            self.follow_reports(&(self.view)());
            let _late = tokio::time::timeout(REPORT_WAIT, self.doubts.until(is_reported)).await;
        }
    }

    /// The shortest round trip that the connected gateways report for a cluster.
    pub(crate) fn round_trip(&self, cluster: &ClusterName) -> Option<Duration> {
        self.links.round_trip(cluster.as_str())
    }

    /// Returns a receiver that is notified whenever [`Self::lost_clusters`] may have changed.
    pub fn loss_reports(&self) -> watch::Receiver<()> {
        self.loss_reports.subscribe()
    }

    /// Stays connected to all gateways without any request, so that their reports arrive.
    pub fn follow_reports(self: &Arc<Self>, view: &Arc<View>) {
        let Ok(turn) = Arc::clone(&self.following).try_lock_owned() else { return };
        let gateways = Arc::clone(self);
        let view = Arc::clone(view);
        telemetry::spawn(async move {
            let _turn = turn;
            join_all(view.gateways.values().map(|it| gateways.connection(it, mesh::timers::GATEWAY_HEDGE_DELAY))).await;
        });
    }

    /// Opens a flow by CONNECT through one gateway.
    pub async fn open(
        self: &Arc<Self>,
        gateway: &Arc<LocalGateway>,
        authority: &str,
        headers: Vec<(HeaderName, HeaderValue)>,
        timeout: Duration,
    ) -> Result<Tunnel, UpstreamError> {
        let lease = self.connection(gateway, timeout).await?;
        let load = self.health.entry(&gateway.hbone_address).start();
        let connecting = lease.hbone.connect(authority, headers).await;
        let connecting = connecting.map_err(|error| UpstreamError::from_request(&error, &gateway.name))?;
        Ok(Tunnel { connecting, hold: TunnelLease::new(lease, load) })
    }

    /// The check of an inner connection to a pod, on the flow of `lease`. If it stalls, the service avoids the
    /// gateway and `lost` is cancelled.
    pub(super) fn watchdog(
        &self,
        gateway: Arc<LocalGateway>,
        lease: &TunnelLease,
        pod: RemoteKey,
        round_trip: Duration,
        lost: Option<Arc<CancellationToken>>,
    ) -> Arc<Watchdog> {
        let failures = self.failures.clone();
        let RemoteKey { cluster, service, .. } = pod.clone();
        let on_stall = move || {
            if failures.for_service(gateway.hbone_address, &cluster, &service).obstacle().is_none() {
                tracing::warn!(gateway = gateway.name, %cluster, %service, "a connection to another cluster has stalled; hint: run `hubctl check`");
            }
            failures.record_stall(gateway.hbone_address, &cluster, &service);
            lost.iter().for_each(|lost| lost.cancel());
        };

        let inner = InnerWatch::new(round_trip, Arc::clone(&self.watched), lease.watchdog(), on_stall);
        Watchdog::new(self.doubts.clone(), Subject::Remote(pod), Some(inner))
    }

    async fn connection(
        self: &Arc<Self>,
        gateway: &Arc<LocalGateway>,
        timeout: Duration,
    ) -> Result<Lease<GatewayConnection>, UpstreamError> {
        let dial = |_| Arc::clone(self).dial_watched(Arc::clone(gateway), timeout);
        self.pool.get(&gateway.hbone_address, &PoolRequest::local(None, None), dial).await
    }

    async fn dial_watched(
        self: Arc<Self>,
        gateway: Arc<LocalGateway>,
        timeout: Duration,
    ) -> Result<GatewayConnection, UpstreamError> {
        local::wait_for_identity(&self.credentials).await?;

        let address = gateway.hbone_address;
        let dial = async {
            let dialled = self.dial(&gateway, timeout).await;
            match &dialled {
                Ok(_) => self.health.entry(&address).lock().record_reached(),
                Err(_) => self.health.record_unreachable(&address),
            }
            self.doubts.announce();
            dialled
        };
        self.doubts.watch_dial(Subject::Proxy(address), Duration::ZERO, dial, |_| {}).await
    }

    async fn dial(&self, gateway: &Arc<LocalGateway>, timeout: Duration) -> Result<GatewayConnection, UpstreamError> {
        let upstream = format!("the gateway {} at {}", gateway.name, gateway.hbone_address);
        let (view, address) = (Arc::clone(&self.view), gateway.hbone_address);
        let is_removed = IsRemoved::new(move || view().gateways.values().all(|it| it.hbone_address != address));
        let watchdog = Some(Watchdog::local(self.doubts.clone(), Subject::Proxy(address)));
        let settings = Settings { stream_window: STREAM_WINDOW, is_removed, watchdog, ..Settings::default() };
        let key = LocalKey { address, expected: gateway.identity.clone() };
        let connection = match self.as_own(gateway) {
            Some(own) => PeerConnection::handshake(own.connect()?, &settings).await?,
            None => local::connect(self.dialer, &self.credentials, (&key, &upstream), timeout, None, settings).await?,
        };
        let hbone = connection.client;
        let own_address = self.as_own(gateway).map_or(connection.own_address, |_| Some(address.ip()));

        let (watched, name, on_path_event) = (hbone.clone(), gateway.name.clone(), self.on_path_event.clone());
        let paths = UsablePaths::new(self.links.clone(), self.doubts.clone());
        let reported = paths.reported.clone();
        let departures = Departures::default();
        let announced = departures.clone();
        let loss_reports = self.loss_reports.clone();
        let events = telemetry::spawn(async move {
            follow_events(&watched, &name, &on_path_event, paths, &announced, &loss_reports).await;
            loss_reports.send_replace(());
        });

        Ok(GatewayConnection {
            hbone,
            own_address,
            paths: reported,
            departures,
            _events: AbortOnDropHandle::new(events),
        })
    }

    /// Closes unused connections; called every few seconds.
    pub fn sweep(&self) {
        self.pool.sweep();
    }

    /// Every HBONE connection: the gateway's address and the flows on it.
    pub fn for_each(&self, mut visit: impl FnMut(SocketAddr, usize)) {
        self.pool.for_each(|address, _, active| visit(*address, active));
    }
}

/// Follows the events of one HBONE connection until it ends. If the gateway is silent, all its paths count as down.
async fn follow_events(
    hbone: &H2Client,
    gateway: &str,
    on_path_event: &OnPathEvent,
    mut paths: UsablePaths,
    departures: &Departures,
    loss_reports: &watch::Sender<()>,
) {
    let on_event = |event: PathEvent| {
        if let Some(departure) = event.departure {
            return departures.add(departure, tokio::time::Instant::now());
        }
        if event.lost.is_some() {
            paths.update(event);
            return loss_reports.send_replace(());
        }
        on_path_event(gateway, &event);
        paths.update(event);
    };

    tokio::select! {
        () = read_events(hbone, gateway, on_event) => return,
        () = hbone.silent() => {}
    }

    for event in paths.to_vec() {
        on_path_event(gateway, &PathEvent { usable: false, ..event });
    }
}

async fn read_events(hbone: &H2Client, gateway: &str, mut on_event: impl FnMut(PathEvent)) {
    let response = match hbone.get(PATHS).await {
        Ok(response) if response.status().is_success() => response,
        Ok(response) => {
            tracing::debug!(gateway, status = response.status().as_u16(), "the gateway does not provide path events");
            return;
        }
        Err(error) => {
            tracing::debug!(gateway, error = chain(&error), "cannot watch the paths of a gateway");
            return;
        }
    };
    let mut body = response.into_body();
    let mut decoder = EventDecoder::default();
    while let Some(Ok(data)) = body.data().await {
        // Fails only on a stream that is gone, which the next read reports.
        let _ = body.flow_control().release_capacity(data.len());
        decoder.push(&data);
        loop {
            match decoder.next_event() {
                Ok(Some(event)) => on_event(event),
                Ok(None) => break,
                Err(error) => {
                    tracing::warn!(gateway, %error, "a gateway sent a path event that cannot be read");
                    return;
                }
            }
        }
    }
}
