//! One connection of a path, kept up: connect, monitor, reconnect, until it is stopped.

use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use admin_api::gateway::{Carried, ConnectionRow};
use mesh::transport::{PathAction, Transport};
use tokio::sync::watch;
use tokio::time::{MissedTickBehavior, interval, sleep, timeout};

use super::connection::{ConnectionState, EstablishedConnection};
use super::dial::dial;
use super::drain::{PROBE_TIMEOUT, drain_connection};
use super::peer::Peer;
use super::probe::{probe, watch_pods};
use super::{Connection, PathState, Paths, TICK};
use crate::records::metrics::TransportKindLabels;
use crate::tunnel::quic::renewal::QuicRenewals;

/// How long connecting may take, its first probe included.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
/// The first and the longest backoff between attempts to connect; each is a random value in the upper half of its step.
/// An attempt sends packets after 0, 1 and 3 s (RFC 9002 §6.2.2, RFC 6298 §5), so that they reach a gateway that is
/// back within 3 s.
const BACKOFF: (Duration, Duration) = (Duration::from_millis(100), Duration::from_secs(1));
/// How long a connection may be ejected before a second one is tried: its gateway may have been replaced.
const REPLACE_AFTER: Duration = Duration::from_secs(2);
/// How long a connection waits for the one before it to connect.
const DIAL_STAGGER: Duration = Duration::from_secs(1);
/// How often slow readers are checked for.
const SLOW_READERS: Duration = Duration::from_secs(1);

/// One connection of a path, across reconnects.
#[derive(Debug)]
pub(super) struct ConnectionSlot {
    /// The id of its connections.
    pub(super) id: String,
    pub(super) transport: Transport,
    /// Its number among those of the same transport, from 0.
    pub(super) index: usize,
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    /// The current connection; it may be ejected.
    current: Option<Arc<Connection>>,
    /// The last attempt to connect failed.
    failed: bool,
    last_error: Option<String>,
}

impl ConnectionSlot {
    pub(super) fn new(path: &str, transport: Transport, index: usize) -> Arc<Self> {
        let id = format!("{path}#{}-{}", transport.as_str(), index + 1);
        Arc::new(Self { id, transport, index, state: Mutex::default() })
    }

    /// The current connection.
    pub(super) fn current(&self) -> Option<Arc<Connection>> {
        self.state().current.clone()
    }

    pub(super) fn is_usable(&self) -> bool {
        self.current().is_some_and(|connection| connection.is_usable())
    }

    /// There is no connection, and the last attempt to make one failed.
    pub(super) fn has_failed(&self) -> bool {
        let state = self.state();
        state.current.is_none() && state.failed
    }

    /// Forgets the last failure.
    pub(super) fn clear_failure(&self) {
        self.state().failed = false;
    }

    pub(super) fn last_error(&self) -> Option<String> {
        self.state().last_error.clone()
    }

    pub(super) fn row(&self, now: Instant) -> ConnectionRow {
        let state = self.state();
        let current = state.current.as_ref();
        let stats = current.and_then(|it| it.quic_stats());
        ConnectionRow {
            id: self.id.clone(),
            transport: self.transport.into(),
            usable: current.is_some_and(|it| it.is_usable()),
            near: current.is_some_and(|it| it.is_near(now)),
            splicing: current.is_some_and(|it| it.is_splicing()),
            lanes: current.map_or(0, |it| it.lanes().open.load(Ordering::Relaxed)),
            rtt_ms: current.map(|it| it.rtt().as_secs_f64() * 1000.0),
            streams: current.map_or(0, |it| it.streams()),
            bulk: current.map_or(0, |it| it.flows().bulk()),
            silent_ms: current.map_or(0, |it| u64::try_from(it.silence(now).as_millis()).unwrap_or(u64::MAX)),
            congestion_window: stats.map(|stats| stats.path.cwnd),
            lost_packets: stats.map(|stats| stats.path.lost_packets),
            carried: current.zip(stats).map(|(it, stats)| it.with_lanes((&stats).into())).map(|totals| Carried {
                sent_packets: totals.sent_packets,
                sent_bytes: totals.sent_bytes,
                received_bytes: totals.received_bytes,
            }),
            blocked: stats.map(|stats| stats.frame_tx.data_blocked),
            mtu: stats.map(|stats| stats.path.current_mtu),
            last_error: state.last_error.clone(),
        }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn record_failure(&self, error: &str) {
        tracing::info!(connection = self.id, error, "connection failed");
        let mut state = self.state();
        state.failed = true;
        state.last_error = Some(error.to_owned());
    }

    /// Reports to sidecars whether and how they should use the connection.
    fn publish_state(&self, paths: &Paths, peer: &Peer) {
        let usable = self.is_usable();
        let near = paths.context().tunnel.sharing && self.current().is_some_and(|it| it.is_near(Instant::now()));
        let superseded = usable && self.transport == Transport::Tcp && peer.uses_quic();
        let state = PathState {
            cluster: peer.target.cluster.clone(),
            path: peer.id.clone(),
            usable,
            near,
            superseded,
            lossy: peer.is_lossy(),
        };
        paths.publish(&self.id, Some(state));
    }
}

/// The task that keeps the connection of a slot up.
#[derive(Clone)]
pub(super) struct Supervisor {
    pub(super) paths: Arc<Paths>,
    pub(super) peer: Arc<Peer>,
    pub(super) slot: Arc<ConnectionSlot>,
    /// Whether to connect and stay connected; one with flows is kept in any case.
    pub(super) enabled: watch::Receiver<bool>,
}

impl Supervisor {
    /// Keeps the connection up while it is enabled. Never returns; dropping it leaves the connection to the caller.
    pub(super) async fn run(mut self) {
        let mut backoff = Backoff::default();
        loop {
            self.slot.publish_state(&self.paths, &self.peer);
            if self.enabled.wait_for(|wanted| *wanted).await.is_err() {
                return std::future::pending().await;
            }
            self.stagger_dial().await;
            match self.connect().await {
                Ok(connection) => {
                    backoff = Backoff::default();
                    self.monitor(connection).await;
                }
                Err(error) => {
                    self.slot.record_failure(&error);
                    sleep(backoff.next()).await;
                }
            }
        }
    }

    /// The first connection of a transport dials at once, the others as soon as one is up, so that a gateway that is
    /// gone is not dialled several times over. They also follow one by one, in case only the first one's path is
    /// broken.
    async fn stagger_dial(&self) {
        let delay = DIAL_STAGGER * u32::try_from(self.slot.index).unwrap_or(u32::MAX);
        let mut ticks = interval(TICK / 2);
        let followed = async {
            while !self.peer.is_connected_over(self.slot.transport) {
                ticks.tick().await;
            }
        };
        let _ = timeout(delay, followed).await;
    }

    /// A connection that has answered a probe, with a task that ends it when its peer is no longer trusted.
    async fn connect(&self) -> Result<Arc<Connection>, String> {
        let connecting = async {
            let EstablishedConnection { wire, peer, renewals } =
                dial(self.paths.context(), &self.peer.target, &self.slot).await?;
            let renew_at = Instant::now() + self.paths.context().credentials.time_to_max_age(&peer);
            let (labels, counters) = (self.peer.labels.clone(), self.peer.counters.clone());
            let windows = self.paths.context().windows();
            let connection = Arc::new(Connection::new(self.slot.id.clone(), labels, counters, wire, renew_at, windows));
            // With TLS 1.3 a client is connected before the server has verified it: only a response shows success.
            probe(self.paths.context(), &self.peer.target, &connection).await?;
            self.follow_certificates(&connection, peer.clone(), renewals);
            self.close_when_untrusted(&connection, peer);
            Ok(connection)
        };
        match timeout(CONNECT_TIMEOUT, connecting).await {
            Ok(result) => result,
            Err(_) => Err("connecting took too long".to_owned()),
        }
    }

    /// Keeps the connection in use while both gateways renew their certificates on it, and has it replaced in a rotation,
    /// because an older gateway would lose it when the old root is withdrawn.
    fn follow_certificates(
        &self,
        connection: &Arc<Connection>,
        peer: identity::PeerIdentity,
        renewals: Option<QuicRenewals>,
    ) {
        let (credentials, connection) = (self.paths.context().credentials.clone(), Arc::clone(connection));
        tokio::spawn(async move {
            let schedule_replacement = async {
                let extend = |left| connection.set_renew_at(Instant::now() + left);
                tokio::select! {
                    () = credentials.wait_for_rotation(&peer) => connection.set_renew_at(Instant::now()),
                    () = credentials.follow_max_age(&peer, extend) => {}
                }
                // The flows of a replaced connection still need its renewals.
                std::future::pending().await
            };
            let exchange = async {
                let Some(renewals) = renewals else { return std::future::pending().await };
                renewals.exchange().await
            };
            tokio::select! {
                () = schedule_replacement => {}
                never = exchange => match never {},
                _ = connection.wire.closed() => {}
            }
        });
    }

    fn close_when_untrusted(&self, connection: &Arc<Connection>, peer: identity::PeerIdentity) {
        let context = self.paths.context();
        let (credentials, guarded, mut view) =
            (context.credentials.clone(), Arc::clone(connection), context.view.clone());
        tokio::spawn(async move {
            tokio::select! {
                reason = credentials.wait_for_expiry(&peer) => {
                    tracing::info!(peer = %peer.id, %reason, "connection closed");
                    guarded.wire.close(2, &reason.to_string());
                }
                // An error means that the view's publisher is gone, and the process with it.
                _ = view.wait_for(|view| view.cluster_of(peer.id.trust_domain()).is_none()) => {
                    guarded.wire.close(2, "the cluster has left the mesh");
                }
                _ = guarded.wire.closed() => {}
            }
        });
    }

    /// Monitors one connection until it is lost, or neither enabled nor used.
    async fn monitor(&self, connection: Arc<Connection>) {
        let mut current = self.install(connection);
        let mut ticks = interval(TICK);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let mut unusable_since: Option<Instant> = None;
        let mut checked_at = Instant::now();
        let mut renew_at = checked_at;
        loop {
            tokio::select! {
                error = current.wire.closed() => {
                    self.slot.record_failure(&error);
                    self.slot.state().current = None;
                    return;
                }
                _ = ticks.tick() => {}
            }
            let now = Instant::now();
            self.observe(&current, now);
            if now.duration_since(checked_at) >= SLOW_READERS {
                checked_at = now;
                self.reset_slow_readers(&current, now);
            }
            let enabled = *self.enabled.borrow();
            if !enabled && current.streams() == 0 {
                self.slot.state().current = None;
                return current.wire.close(0, "no longer needed");
            }
            let unusable = current.state() != ConnectionState::Usable || !current.is_usable();
            unusable_since = unusable.then(|| unusable_since.unwrap_or(now));
            if enabled && unusable_since.is_some_and(|since| now.duration_since(since) >= REPLACE_AFTER) {
                if let Some(replacement) = self.replace(&current, Connection::is_usable).await {
                    // Its flows continue if it recovers, and end with it otherwise.
                    self.drain(std::mem::replace(&mut current, self.install(replacement)));
                }
                unusable_since = None;
            } else if enabled && current.needs_renewal(now) && now >= renew_at {
                if let Some(renewed) = self.replace(&current, |_| false).await {
                    self.drain(std::mem::replace(&mut current, self.install(renewed)));
                }
                renew_at = Instant::now() + REPLACE_AFTER;
            }
        }
    }

    /// Connects again while the old connection is unresponsive, or about to expire; `None` when the old one has
    /// recovered or ended, or connecting failed.
    async fn replace(&self, connection: &Arc<Connection>, is_good: fn(&Connection) -> bool) -> Option<Arc<Connection>> {
        let recovered = async {
            let mut ticks = interval(TICK);
            loop {
                ticks.tick().await;
                self.observe(connection, Instant::now());
                if is_good(connection) || connection.wire.is_closed() {
                    return;
                }
            }
        };
        tokio::select! {
            () = recovered => None,
            connected = self.connect() => match connected {
                Ok(connection) => Some(connection),
                Err(error) => {
                    self.slot.record_failure(&error);
                    None
                }
            },
        }
    }

    /// Lets the flows of a connection that another one has replaced end.
    fn drain(&self, old: Arc<Connection>) {
        let (paths, target) = (Arc::clone(&self.paths), self.peer.target.clone());
        tokio::spawn(async move { drain_connection(&paths, &target, &old).await });
    }

    fn install(&self, connection: Arc<Connection>) -> Arc<Connection> {
        // So that the first report says whether it is near.
        connection.observe_nearness(Instant::now());
        tracing::info!(connection = self.slot.id, address = %connection.wire.remote_address(), "connection is up");
        {
            let mut state = self.slot.state();
            state.current = Some(Arc::clone(&connection));
            state.failed = false;
            state.last_error = None;
        }
        self.slot.publish_state(&self.paths, &self.peer);
        let (paths, target, watched) = (Arc::clone(&self.paths), self.peer.target.clone(), Arc::clone(&connection));
        tokio::spawn(async move {
            tokio::select! {
                result = watch_pods(&paths, &target, &watched) => tracing::debug!(?result, "the pod watch ended"),
                _ = watched.wire.closed() => {}
            }
        });
        connection
    }

    fn observe(&self, connection: &Arc<Connection>, now: Instant) {
        connection.observe_nearness(now);
        for action in connection.observe(now) {
            self.apply(connection, action);
        }
        self.slot.publish_state(&self.paths, &self.peer);
    }

    fn apply(&self, connection: &Arc<Connection>, action: PathAction) {
        match action {
            PathAction::Eject => {
                tracing::warn!(connection = self.slot.id, "connection ejected: the peer is not responding");
                self.paths.context().metrics.ejections.get_or_create(&self.peer.labels).inc();
                self.slot.state().last_error = Some("nothing came back".to_owned());
            }
            PathAction::Return => tracing::info!(connection = self.slot.id, "ejected connection is back in use"),
            PathAction::Probe => {
                let (supervisor, connection) = (self.clone(), Arc::clone(connection));
                tokio::spawn(async move {
                    let probing = probe(supervisor.paths.context(), &supervisor.peer.target, &connection);
                    match timeout(PROBE_TIMEOUT, probing).await {
                        Ok(Err(error)) if error == mesh::model::Denial::Draining.as_str() => connection.set_draining(),
                        Ok(Err(error)) => tracing::debug!(connection = supervisor.slot.id, error, "probe failed"),
                        Ok(Ok(())) | Err(_) => {}
                    }
                });
            }
        }
    }

    fn reset_slow_readers(&self, connection: &Connection, now: Instant) {
        let cut = connection.flows().reset_slow_readers(now);
        if cut > 0 {
            tracing::warn!(connection = self.slot.id, flows = cut, "flows reset: their readers are too slow");
            let labels = TransportKindLabels { transport: self.slot.transport.as_str() };
            self.paths.context().metrics.slow_readers.get_or_create(&labels).inc_by(cut as u64);
        }
    }
}

/// Exponential backoff with jitter.
#[derive(Debug, Default)]
struct Backoff(u32);

impl Backoff {
    fn next(&mut self) -> Duration {
        let step = (BACKOFF.0 * 2u32.saturating_pow(self.0)).min(BACKOFF.1);
        self.0 = (self.0 + 1).min(10);
        step.mul_f64(rand::random_range(0.5..=1.0))
    }
}
