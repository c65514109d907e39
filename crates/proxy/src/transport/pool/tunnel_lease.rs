//! What a flow holds of its connection to a local gateway.

use std::net::IpAddr;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};

use api::tunnel::Accepted;
use tokio_util::sync::CancellationToken;
use tokio_util::task::AbortOnDropHandle;

use super::departures::Departures;
use super::reported_paths::ReportedPaths;
use super::{Lease, Pooled};
use crate::http2::{H2Client, Watchdog};
use crate::transport::health::LoadGuard;

/// A connection to a gateway. Its events are followed for as long as it is in the pool or has a flow.
pub(super) struct GatewayConnection {
    pub(super) hbone: H2Client,
    /// The source address of the connection.
    pub(super) own_address: Option<IpAddr>,
    pub(super) paths: ReportedPaths,
    pub(super) departures: Departures,
    pub(super) _events: AbortOnDropHandle<()>,
}

impl Pooled for GatewayConnection {
    fn is_usable(&self) -> bool {
        self.hbone.is_usable()
    }

    fn has_room(&self, leased: usize) -> bool {
        self.hbone.has_room(leased)
    }
}

/// The lease of a tunnelled flow on its HBONE connection.
pub struct TunnelLease {
    lease: Lease<GatewayConnection>,
    _load: LoadGuard,
    /// Until when the connection between the gateways accepts new flows, if the gateway reported it.
    until: Option<Instant>,
    /// The id of that connection.
    path: String,
    was_lossy: bool,
    /// The path is followed only while its token is held.
    pub(super) path_down: Arc<CancellationToken>,
    /// The number of the connection between the gateways.
    tunnel: u64,
    is_departing: AtomicBool,
}

/// What a pool knows of the flow on which an inner connection began.
pub enum TunnelHold {
    /// The connection cannot move, and keeps its flow.
    Fixed(TunnelLease),
    /// Its mover keeps the flow until the first move.
    Movable(Weak<TunnelLease>),
}

impl TunnelHold {
    /// Whether the connection should get new requests. One that moves only finishes those that it has.
    pub fn is_usable(&self) -> bool {
        match self {
            Self::Fixed(lease) => lease.is_usable(),
            Self::Movable(lease) => lease.upgrade().is_some_and(|lease| lease.is_usable()),
        }
    }

    /// The time from which the gateway wants no new requests on the connection.
    pub(super) fn usable_until(&self) -> Option<Instant> {
        match self {
            Self::Fixed(lease) => lease.until,
            Self::Movable(lease) => lease.upgrade()?.until,
        }
    }
}

impl TunnelLease {
    pub(super) fn new(lease: Lease<GatewayConnection>, load: LoadGuard) -> Self {
        Self {
            lease,
            _load: load,
            until: None,
            path: String::new(),
            was_lossy: false,
            path_down: Arc::default(),
            tunnel: 0,
            is_departing: AtomicBool::new(false),
        }
    }

    /// The address from which this proxy has connected to the gateway.
    pub(super) fn own_address(&self) -> Option<IpAddr> {
        self.lease.own_address
    }

    /// The check of the connection to the gateway.
    pub(super) fn watchdog(&self) -> Option<Arc<Watchdog>> {
        self.lease.hbone.state.watchdog.clone()
    }

    /// Whether the gateway, and the connection behind it, still accept flows; if not, requests should move to another flow
    /// before this one is reset.
    pub fn is_usable(&self) -> bool {
        self.lease.is_usable()
            && !self.is_departing.load(Ordering::Relaxed)
            && !self.lease.paths.is_spoilt(&self.path, self.was_lossy)
            && self.until.is_none_or(|until| Instant::now() < until)
    }

    /// Resolves when one of the flow's gateways is leaving. The lease is no longer usable then.
    pub(super) async fn departure(&self) {
        self.lease.departures.announced(self.tunnel).await;
        self.is_departing.store(true, Ordering::Relaxed);
    }

    /// Resolves when one of the flow's gateways is about to exit.
    pub(super) async fn imminent_exit(&self) {
        self.lease.departures.imminent(self.tunnel).await;
    }

    /// Notes the connection between the gateways on which the flow was accepted.
    pub(super) fn set_accepted(&mut self, accepted: &Accepted, path_down: Arc<CancellationToken>) {
        self.path_down = path_down;
        self.tunnel = accepted.tunnel;
        self.was_lossy = self.lease.paths.is_lossy(&accepted.path);
        self.path.clone_from(&accepted.path);
        self.until = Some(accepted.usable_for_ms)
            .filter(|millis| *millis > 0)
            .and_then(|millis| Instant::now().checked_add(Duration::from_millis(millis)));
    }
}
