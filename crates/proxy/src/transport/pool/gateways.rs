//! HTTP/2 connections to the local gateways, balanced by what is in flight on them.
//!
//! A gateway that cannot be reached is in backoff for a time that doubles with each failure; when all are, all are tried
//! again. Each connection listens to the gateway's path events, so that requests that wait on a dead path are sent again.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};

use api::tunnel::{Accepted, PathEvent};
use dial::{Chooser, Dialer};
use http::{HeaderName, HeaderValue};
use identity::{Credentials, PeerPolicy};
use mesh::model::{ClusterName, LocalGateway, View};
use tokio_util::task::AbortOnDropHandle;

use super::expiry::end_with_identity;
use super::reported_paths::{NearClusters, SupersededPaths, UsablePaths};
use super::{Lease, Policy, Pool, Pooled};
use crate::error::UpstreamError;
use crate::http::body::chain;
use crate::io::batch::ReadAhead;
use crate::overload::{Cost, Shares, Source};
use crate::transport::balance::{Backoff, LoadGuard, LoadTable};
use crate::transport::hbone::{Connecting, HboneConnection, Settings};
use crate::transport::http2::{IsRemoved, STREAM_WINDOW};
use crate::transport::lane::{self, DialLane, LaneToken};
use crate::transport::renewal;
use crate::transport::tunnel::EventDecoder;

/// The URL path on an HBONE connection that streams the health of the gateway's paths.
pub const PATHS: &str = "/isthmus/paths";

impl Pooled for HboneConnection {
    fn is_usable(&self) -> bool {
        HboneConnection::is_usable(self)
    }

    fn has_room(&self, leased: usize) -> bool {
        HboneConnection::has_room(self, leased)
    }
}

/// A connection to a gateway. Its events are followed for as long as it is in the pool or has a flow.
struct GatewayConnection {
    hbone: HboneConnection,
    superseded: SupersededPaths,
    _events: AbortOnDropHandle<()>,
}

impl Pooled for GatewayConnection {
    fn is_usable(&self) -> bool {
        self.hbone.is_usable()
    }

    fn has_room(&self, leased: usize) -> bool {
        self.hbone.has_room(leased)
    }
}

/// The newest view.
pub type CurrentView = Arc<dyn Fn() -> Arc<View> + Send + Sync>;

/// A path between gateways stopped accepting streams, or accepts them again; with the name of the local gateway.
pub type OnPathEvent = Arc<dyn Fn(&str, &PathEvent) + Send + Sync>;

/// Connections to the local gateways.
pub struct Gateways {
    pool: Pool<SocketAddr, GatewayConnection>,
    load: LoadTable<SocketAddr>,
    backoff: Backoff<SocketAddr>,
    credentials: Credentials,
    dialer: Dialer,
    view: CurrentView,
    on_path_event: OnPathEvent,
    near: NearClusters,
    /// Where lanes are charged.
    shares: Shares,
}

/// A flow through one of the local gateways; it counts against the gateway until it is dropped.
pub struct Tunnel {
    /// The flow and its pending response.
    pub connecting: Connecting,
    /// Keeps the HBONE connection for as long as the flow lasts.
    pub hold: TunnelLease,
}

/// The lease of a tunnelled flow on its HBONE connection.
pub struct TunnelLease {
    lease: Lease<GatewayConnection>,
    _load: LoadGuard<SocketAddr>,
    /// Until when the connection between the gateways accepts new flows, if the gateway reported it.
    until: Option<Instant>,
    /// The id of that connection.
    path: String,
}

impl TunnelLease {
    /// Whether the gateway, and the connection behind it, still accept flows; if not, requests should move to another flow
    /// before this one is reset.
    pub fn is_usable(&self) -> bool {
        self.lease.is_usable()
            && !self.lease.superseded.contains(&self.path)
            && self.until.is_none_or(|until| Instant::now() < until)
    }

    /// Notes the connection between the gateways on which the flow was accepted.
    pub(super) fn set_accepted(&mut self, accepted: &Accepted) {
        self.path.clone_from(&accepted.path);
        self.until = Some(accepted.usable_for_ms)
            .filter(|millis| *millis > 0)
            .and_then(|millis| Instant::now().checked_add(Duration::from_millis(millis)));
    }
}

impl Gateways {
    /// No connection is made before one is needed. `on_path_event` gets the gateway's name and the event.
    pub fn new(credentials: Credentials, dialer: Dialer, view: CurrentView, on_path_event: OnPathEvent) -> Self {
        let (load, backoff) = (LoadTable::default(), Backoff::default());
        Self {
            pool: Pool::new(Policy { per_worker: false, ..Policy::SHARED }),
            load,
            backoff,
            credentials,
            dialer,
            view,
            on_path_event,
            near: NearClusters::default(),
            shares: Shares::default(),
        }
    }

    /// Charges lanes to this capacity.
    #[must_use]
    pub(crate) fn with_shares(self, shares: Shares) -> Self {
        Self { shares, ..self }
    }

    /// Connects the lane that a gateway has offered to an inner connection.
    pub(super) fn dial_lane(&self, gateway: &Arc<LocalGateway>, token: LaneToken) -> DialLane {
        let (gateway, credentials, shares) = (Arc::clone(gateway), self.credentials.clone(), self.shares.clone());
        let dialer = self.dialer.chosen_by(Chooser::Proxy);
        Box::new(move || {
            // An inner connection can carry the flows of many clients.
            let share = shares.open(Source::ProxyOf(credentials.svid()?.id().clone()), Cost::LANE).ok()?;
            let peers = PeerPolicy::only(gateway.identity.clone());
            Some(Box::pin(lane::connect(dialer, gateway.hbone_address, credentials.clone(), peers, token, share)))
        })
    }

    /// Whether the paths to a cluster are short and lose few packets. None is before a gateway has reported on them.
    pub fn is_near(&self, cluster: &ClusterName) -> bool {
        self.near.contains(cluster.as_str())
    }

    /// The gateways in the order in which they should be tried: those in backoff last, the least busy first.
    pub fn order(&self, view: &View) -> Vec<Arc<LocalGateway>> {
        let mut gateways: Vec<(bool, u32, u32, &Arc<LocalGateway>)> = view
            .gateways
            .values()
            .map(|gateway| {
                let address = &gateway.hbone_address;
                (self.backoff.is_backing_off(address), self.load.active(address), rand::random(), gateway)
            })
            .collect();
        gateways.sort_by_key(|(backing_off, active, entropy, _)| (*backing_off, *active, *entropy));
        gateways.into_iter().map(|(_, _, _, gateway)| gateway.clone()).collect()
    }

    /// Opens a flow by CONNECT through one gateway.
    pub async fn open(
        &self,
        gateway: &Arc<LocalGateway>,
        authority: &str,
        headers: Vec<(HeaderName, HeaderValue)>,
        timeout: Duration,
    ) -> Result<Tunnel, UpstreamError> {
        let address = gateway.hbone_address;
        let lease = self.pool.get(&address, || self.dial(gateway, timeout)).await.inspect_err(|_| {
            self.backoff.record_failure(address);
        })?;
        let load = self.load.start(address);
        let connecting = lease.hbone.connect(authority, headers).await.map_err(|error| {
            self.backoff.record_failure(address);
            UpstreamError::from_request(&error, &gateway.name)
        })?;
        self.backoff.record_success(&address);
        Ok(Tunnel { connecting, hold: TunnelLease { lease, _load: load, until: None, path: String::new() } })
    }

    /// Puts a gateway in backoff: it accepted the flow but the flow failed.
    pub fn back_off(&self, gateway: &LocalGateway) {
        self.backoff.record_failure(gateway.hbone_address);
    }

    async fn dial(&self, gateway: &Arc<LocalGateway>, timeout: Duration) -> Result<GatewayConnection, UpstreamError> {
        let upstream = format!("the gateway {} at {}", gateway.name, gateway.hbone_address);
        let dial = async {
            let connected = self.dialer.chosen_by(Chooser::Proxy).connect(gateway.hbone_address).await;
            let stream = connected.map_err(|error| UpstreamError::connect(format!("{upstream}: {error}")))?;
            let _ = stream.set_nodelay(true);
            let config = self
                .credentials
                .client_config(PeerPolicy::only(gateway.identity.clone()), &[b"h2"])
                .map_err(|error| UpstreamError::connect(format!("{upstream}: {}", chain(&error))))?;
            let (tls, peer) = renewal::connect_tls(&self.credentials, config, ReadAhead::new(stream), timeout)
                .await
                .map_err(|error| UpstreamError::connect(format!("{upstream}: {}", chain(&error))))?;
            let (view, address) = (Arc::clone(&self.view), gateway.hbone_address);
            let is_removed = IsRemoved::new(move || view().gateways.values().all(|it| it.hbone_address != address));
            let settings = Settings {
                stream_window: STREAM_WINDOW,
                round_trip: tls.round_trip(),
                is_removed,
                ..Settings::default()
            };
            let hbone = HboneConnection::handshake(tls, &settings)
                .await
                .map_err(|error| UpstreamError::connect(format!("{upstream}: {}", chain(&error))))?;
            Ok((hbone, peer))
        };
        let (hbone, peer) =
            tokio::time::timeout(timeout, dial).await.map_err(|_| UpstreamError::connect_timeout(&upstream))??;
        end_with_identity(hbone.state(), &self.credentials, peer);
        let (watched, name, on_path_event) = (hbone.clone(), gateway.name.clone(), self.on_path_event.clone());
        let paths = UsablePaths::new(self.near.clone());
        let superseded = paths.superseded.clone();
        let events = tokio::spawn(async move { follow_events(&watched, &name, &on_path_event, paths).await });
        Ok(GatewayConnection { hbone, superseded, _events: AbortOnDropHandle::new(events) })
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
async fn follow_events(hbone: &HboneConnection, gateway: &str, on_path_event: &OnPathEvent, mut paths: UsablePaths) {
    let on_event = |event: PathEvent| {
        on_path_event(gateway, &event);
        paths.update(event);
    };
    tokio::select! {
        () = read_events(hbone, gateway, on_event) => return,
        () = hbone.silent() => {}
    }
    paths.iter().for_each(|event| on_path_event(gateway, &PathEvent { usable: false, ..event.clone() }));
}

async fn read_events(hbone: &HboneConnection, gateway: &str, mut on_event: impl FnMut(PathEvent)) {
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
