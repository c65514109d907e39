//! Keeps the connections of a path up: connects, monitors and reconnects, until it is stopped.

use std::sync::Arc;
use std::time::{Duration, Instant};

use mesh::timers::{HOUSEKEEPING, REPLACE_AFTER, TICK};
use mesh::transport::{Grade, PathAction, ProbeReason, Transport};
use telemetry::{next_tick, until};
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::{interval, timeout};
use tokio_util::sync::CancellationToken;

use super::connection::{ConnectionState, Origin};
use super::connection_slot::ConnectionSlot;
use super::dial::establish;
use super::drain::drain_connection;
use super::peer::Peer;
use super::peers::Peers;
use super::probe::{probe, watch_pods};
use super::redial::Redial;
use super::{Connection, PathState, PathsContext, monitor};
use crate::records::metrics::TransportKindLabels;
use crate::tunnel::quic::renewal::QuicRenewals;

/// How long a connection waits for the one before it to connect.
const DIAL_STAGGER: Duration = Duration::from_secs(1);
/// The least time between two checks for slow readers. Each housekeeping has one.
const SLOW_READERS: Duration = Duration::from_millis(900);

/// Keeps a path up until `stop`.
pub(super) async fn keep_up(context: &Arc<PathsContext>, peers: &Peers, peer: &Arc<Peer>, stop: CancellationToken) {
    let (tcp_wanted, wants_tcp) = watch::channel(false);
    let (_quic_wanted, wants_quic) = watch::channel(true);
    let mut supervisors = JoinSet::new();
    for slot in peer.slots() {
        let wanted = match slot.transport {
            Transport::Quic => wants_quic.clone(),
            Transport::Tcp => wants_tcp.clone(),
        };
        let supervisor = Supervisor {
            context: Arc::clone(context),
            peers: peers.clone(),
            peer: Arc::clone(peer),
            slot: Arc::clone(slot),
            enabled: wanted,
        };
        supervisor.publish_state();
        supervisors.spawn(async move { supervisor.keep_connected().await });
    }
    let updating = async {
        loop {
            let deadline = peer.update_transport(context, &tcp_wanted, Instant::now());
            tokio::select! {
                () = peer.changed.notified() => {}
                () = until(deadline) => {}
                () = next_tick(HOUSEKEEPING) => {}
            }
        }
    };
    stop.run_until_cancelled(updating).await;
    supervisors.shutdown().await;
    for slot in peer.slots() {
        if let Some(connection) = slot.current().filter(|_| context.needs_cluster_of(&peer.target)) {
            context.reports.publish_departure(&connection, None);
        }
        context.reports.publish(&slot.id, None);
    }
}

/// The task that keeps the connection of a slot up.
#[derive(Clone)]
struct Supervisor {
    context: Arc<PathsContext>,
    /// For the paths to relays.
    peers: Peers,
    peer: Arc<Peer>,
    slot: Arc<ConnectionSlot>,
    /// Whether to connect and stay connected; one with flows is kept in any case.
    enabled: watch::Receiver<bool>,
}

impl Redial for Supervisor {
    type Connection = Arc<Connection>;

    fn is_passive(&self) -> bool {
        self.slot.arrival_key.is_some()
    }

    async fn until_wanted(&self) {
        if self.enabled.clone().wait_for(|wanted| *wanted).await.is_err() {
            return std::future::pending().await;
        }
        self.stagger_dial().await;
    }

    /// A connection that has answered a probe, with a task that ends it when its peer is no longer trusted.
    async fn connect(&self) -> Result<Arc<Connection>, String> {
        let mut established = establish(&self.context, &self.peers, &self.peer.target, &self.slot).await?;
        let peer = established.peer.clone();
        let renewals = established.renewals.take();
        let renew_at = Instant::now() + self.context.credentials.time_to_max_age(&peer);
        let labels = self.peer.labels.clone();
        let counters = self.peer.counters.clone();
        let connection = Arc::new(Connection::new(self.slot.id.clone(), labels, counters, established, renew_at));
        // With TLS 1.3 a client is connected before the server has verified it: only a response shows success. A reverse
        // connection had one. If it was abandoned here, its dialler would never replace it.
        if self.is_passive() {
            monitor::spawn_probe(&self.context, &self.peer.target, &connection);
        } else {
            probe(&self.context, &self.peer.target, &connection).await?;
        }
        self.follow_certificates(&connection, peer.clone(), renewals);
        self.close_when_untrusted(&connection, peer);
        Ok(connection)
    }

    async fn hold(&self, connection: Arc<Connection>) {
        self.monitor(connection).await;
        self.publish_state();
    }

    fn record_failure(&self, error: &str) {
        self.slot.record_failure(error);
        self.publish_state();
    }
}

impl Supervisor {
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

    /// Keeps the connection in use while both gateways renew their certificates on it, also in a CA rotation.
    fn follow_certificates(
        &self,
        connection: &Arc<Connection>,
        peer: identity::PeerIdentity,
        renewals: Option<QuicRenewals>,
    ) {
        let credentials = self.context.credentials.clone();
        let connection = Arc::clone(connection);
        telemetry::spawn(async move {
            let schedule_replacement = async {
                let extend = |left| connection.set_renew_at(Instant::now() + left);
                credentials.follow_max_age(&peer, extend).await;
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
        let context = &self.context;
        let credentials = context.credentials.clone();
        let guarded = Arc::clone(connection);
        let mut view = context.view.clone();
        telemetry::spawn(async move {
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
        let mut unusable_since: Option<Instant> = None;
        let mut checked_at = Instant::now();
        let mut renew_at = checked_at;
        loop {
            tokio::select! {
                error = current.wire.closed() => {
                    self.slot.record_failure(&error);
                    self.slot.remove_current();
                    return;
                }
                () = current.until_due() => {}
                () = self.until_superseded(&current) => {}
            }
            let now = Instant::now();
            self.observe(&current, now);
            if now.duration_since(checked_at) >= SLOW_READERS {
                checked_at = now;
                self.reset_slow_readers(&current, now);
            }
            let enabled = *self.enabled.borrow();
            if !enabled && current.streams() == 0 {
                self.slot.remove_current();
                return current.wire.close(0, "no longer needed");
            }
            if self.context.reports.follow_departure_of_relay(&current) || current.is_displaced() {
                self.slot.remove_current();
                return self.drain(current);
            }
            // The dialler has given up on the current connection.
            if self.slot.arrival_key.as_ref().is_some_and(|key| self.context.arrivals.contains(key))
                && let Some(arrived) = self.attempt().await
            {
                self.drain(std::mem::replace(&mut current, self.install(arrived)));
            }
            let unusable = current.state() != ConnectionState::Usable || !current.is_usable();
            let may_dial = enabled && !self.is_passive();
            unusable_since = unusable.then(|| unusable_since.unwrap_or(now));
            if may_dial && unusable_since.is_some_and(|since| now.duration_since(since) >= REPLACE_AFTER) {
                if let Some(replacement) = self.replace(&current, Connection::is_usable).await {
                    // Its flows continue if it recovers, and end with it otherwise.
                    self.drain(std::mem::replace(&mut current, self.install(replacement)));
                }
                unusable_since = None;
            } else if may_dial && current.needs_renewal(now) && now >= renew_at {
                if let Some(renewed) = self.replace(&current, |_| false).await {
                    self.drain(std::mem::replace(&mut current, self.install(renewed)));
                }
                renew_at = Instant::now() + REPLACE_AFTER;
            }
        }
    }

    /// Resolves when the dialler of a reverse connection has brought another, or the gateway of a relay may be leaving.
    async fn until_superseded(&self, connection: &Connection) {
        match (&self.slot.arrival_key, &connection.origin) {
            (Some(key), _) => self.context.arrivals.until_waiting(key).await,
            (None, Origin::Relayed(_)) => _ = self.context.reports.departures().changed().await,
            (None, _) => std::future::pending().await,
        }
    }

    /// Connects again while the old connection is unresponsive, or about to expire; `None` when the old one has
    /// recovered or ended, or connecting failed.
    async fn replace(&self, connection: &Arc<Connection>, is_good: fn(&Connection) -> bool) -> Option<Arc<Connection>> {
        let recovered = async {
            loop {
                tokio::select! {
                    () = connection.until_due() => self.observe(connection, Instant::now()),
                    _ = connection.wire.closed() => {}
                }
                if is_good(connection) || connection.wire.is_closed() {
                    return;
                }
            }
        };
        tokio::select! {
            () = recovered => None,
            connected = self.attempt() => connected,
        }
    }

    /// Lets the flows of a connection that another one has replaced end.
    fn drain(&self, old: Arc<Connection>) {
        let context = Arc::clone(&self.context);
        let target = self.peer.target.clone();
        let has_restarted = self.slot.current().is_some_and(|new| new.report().instance != old.report().instance);
        telemetry::spawn(async move { drain_connection(&context, &target, &old, has_restarted).await });
    }

    fn install(&self, connection: Arc<Connection>) -> Arc<Connection> {
        // So that the first report says whether it is near.
        connection.measure_link(self.peer.has_heavy_loss(), Instant::now());
        tracing::info!(connection = self.slot.id, address = %connection.wire.remote_address(), "connection is up");
        self.slot.install(Arc::clone(&connection));
        // From its first look on, a write wakes the monitor.
        connection.wake_monitor();
        self.publish_state();
        let context = Arc::clone(&self.context);
        let target = self.peer.target.clone();
        let watched = Arc::clone(&connection);
        telemetry::spawn(async move {
            tokio::select! {
                result = watch_pods(&context, &target, &watched) => tracing::debug!(?result, "the pod watch ended"),
                _ = watched.wire.closed() => {}
            }
        });
        connection
    }

    /// Reports to sidecars whether and how they should use the connection.
    fn publish_state(&self) {
        let Self { context, peer, slot, .. } = self;
        let usable = slot.is_usable();
        // Over TCP, a GOAWAY can arrive before the report of the departure. Clients must not take it for a lost path.
        if let Some(leaving) = slot.current().filter(|it| it.wire.is_going_away() && !it.wire.is_closed()) {
            context.reports.publish_departure(&leaving, None);
        }
        let best_grade = if context.tunnel.sharing { Grade::Near } else { Grade::Lossy };
        let grade = slot.current().map_or(Grade::Lossy, |it| it.grade(Instant::now()).max(best_grade));
        let superseded = usable && slot.transport == Transport::Tcp && peer.supersedes_tcp();
        let state = PathState {
            cluster: peer.target.cluster.clone(),
            path: peer.id.clone(),
            usable,
            grade,
            superseded,
            in_doubt: usable && slot.current().is_some_and(|it| it.is_doubted()),
            round_trip: slot.current().and_then(|it| it.steady_rtt()),
        };
        context.reports.publish(&slot.id, Some(state));
        peer.changed.notify_one();
    }

    fn observe(&self, connection: &Arc<Connection>, now: Instant) {
        connection.measure_link(self.peer.has_heavy_loss(), now);
        for action in monitor::observe(&self.context, &self.peer.target, connection, now) {
            self.report(connection, action, now);
        }
        self.publish_state();
    }

    fn report(&self, connection: &Connection, action: PathAction, now: Instant) {
        match action {
            PathAction::Probe => {}
            // TCP shows no acknowledgements, so a slow application looks the same until the probe is overdue too.
            PathAction::Overdue if connection.transport() == Transport::Tcp => {}
            PathAction::Overdue | PathAction::Doubt => self.alarm_cluster(now),
            PathAction::Eject => {
                tracing::warn!(connection = self.slot.id, "connection ejected: the peer is not responding");
                self.context.metrics.ejections.get_or_create(&self.peer.labels).inc();
                self.slot.record_ejection();
            }
            PathAction::Return => tracing::info!(connection = self.slot.id, "ejected connection is back in use"),
        }
    }

    /// Probes all connections to the cluster at once. Each would otherwise cost a call to find out.
    fn alarm_cluster(&self, now: Instant) {
        for peer in self.peers.matching(|it| it.cluster == self.peer.target.cluster) {
            peer.slots().filter_map(|slot| slot.current()).for_each(|it| it.request_probe(ProbeReason::Alarm, now));
        }
    }

    fn reset_slow_readers(&self, connection: &Connection, now: Instant) {
        let cut = connection.flows().reset_slow_readers(now);
        if cut > 0 {
            tracing::warn!(connection = self.slot.id, flows = cut, "flows reset: their readers are too slow");
            let labels = TransportKindLabels { transport: self.slot.transport.as_str() };
            self.context.metrics.slow_readers.get_or_create(&labels).inc_by(cut as u64);
        }
    }
}
