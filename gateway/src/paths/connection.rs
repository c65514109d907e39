//! One live connection to a gateway of another cluster.

mod health;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use identity::PeerIdentity;
use mesh::transport::{
    Grade, Link, LinkSample, NewInnerConnection, PacketCounts, PathHealth, Transport, TunnelMode, inner_lifetime_limit,
    open_timeout,
};
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::watch;
use tokio::time::timeout;

use crate::records::lane_meter::ConnectionLanes;
use crate::records::metrics::{PathCounters, PathLabels};
use crate::records::wire_meter::{WireMeter, WireTotals};
use crate::tunnel::heartbeat::Heartbeats;
use crate::tunnel::opener::Opener;
use crate::tunnel::quic::congestion_window;
use crate::tunnel::quic::renewal::QuicRenewals;
use crate::tunnel::stream::{ConnectionFlows, TunnelIo};
use crate::tunnel::writes::{SharedTime, Writes};

/// Whether new streams may use a connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ConnectionState {
    Usable,
    /// Unresponsive for too long.
    Ejected,
    /// The remote gateway is draining.
    Draining,
}

/// How a connection came about.
#[derive(Debug)]
pub(super) enum Origin {
    /// This gateway has dialled.
    Dialled,
    Reverse(Arc<RemoteDialler>),
    /// It runs inside this flow to a relay.
    Relayed(FlowGuard),
}

/// What the dialler of a reverse connection has reported.
#[derive(Debug)]
pub(super) struct RemoteDialler {
    pub(super) is_proxied: bool,
    pub(super) holder_epoch: mesh::model::HolderEpoch,
    pub(super) instance: u64,
    pub(super) heartbeats: Heartbeats,
    /// It still runs, but another process has taken its name.
    pub(super) is_displaced: AtomicBool,
}

/// A new connection: its transport and the peer's identity.
#[derive(Debug)]
pub(super) struct EstablishedConnection {
    pub(super) wire: Opener,
    pub(super) flows: ConnectionFlows,
    pub(super) origin: Origin,
    pub(super) peer: PeerIdentity,
    /// Absent over TCP, where the TLS stream exchanges renewed certificates itself, and on reverse connections.
    pub(super) renewals: Option<QuicRenewals>,
}

/// What the remote gateway knows about its own direction, from its reply to a probe.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct PeerReport {
    pub(super) packets: PacketCounts,
    /// In bytes per second; zero if it is unknown.
    pub(super) link_rate: u64,
    /// Differs after a restart; zero if it is unknown.
    pub(super) instance: u64,
    /// The holder epoch that the remote gateway presents. See [`mesh::model::MeshInfo::holder_epoch`].
    pub(super) holder_epoch: mesh::model::HolderEpoch,
    /// Whether the address that was dialled is the gateway's own, and not that of a load balancer.
    pub(super) is_direct: bool,
}

/// One live connection.
#[derive(Debug)]
pub(crate) struct Connection {
    id: String,
    /// Unlike the id, no other connection of this process has it. Never zero.
    pub(crate) number: u64,
    labels: PathLabels,
    meter: WireMeter,
    pub(crate) wire: Opener,
    pub(super) origin: Origin,
    health: Mutex<PathHealth>,
    writes: Arc<Writes>,
    probe_answered_at: SharedTime,
    /// From the last observation. With QUIC's own RTT, the next silence after an outage would be noticed late.
    corrected_rtt: Mutex<Option<Duration>>,
    /// What its lanes had sent at the last observation.
    sent_on_lanes: AtomicU64,
    link: Mutex<Link>,
    report: Mutex<PeerReport>,
    state: watch::Sender<ConnectionState>,
    streams: AtomicUsize,
    flows: ConnectionFlows,
    lanes: Arc<ConnectionLanes>,
    /// Both gateways allow lanes between them, as of the last probe.
    is_splicing: AtomicBool,
    /// Smoothed RTT of probes in microseconds; for transports that do not measure it.
    probe_rtt: AtomicU64,
    /// When a new connection should replace it, before a certificate expires.
    renew_at: Mutex<Instant>,
}

impl Connection {
    pub(super) fn new(
        id: String,
        labels: PathLabels,
        counters: PathCounters,
        established: EstablishedConnection,
        renew_at: Instant,
    ) -> Self {
        static NEXT_NUMBER: AtomicU64 = AtomicU64::new(1);
        let EstablishedConnection { wire, flows, origin, .. } = established;
        let report = match &origin {
            Origin::Reverse(it) => {
                PeerReport { instance: it.instance, holder_epoch: it.holder_epoch, ..PeerReport::default() }
            }
            Origin::Dialled | Origin::Relayed(_) => PeerReport::default(),
        };

        Self {
            id,
            number: NEXT_NUMBER.fetch_add(1, Ordering::Relaxed),
            labels,
            meter: WireMeter::new(counters),
            wire,
            origin,
            writes: Arc::default(),
            probe_answered_at: SharedTime::default(),
            corrected_rtt: Mutex::default(),
            sent_on_lanes: AtomicU64::new(0),
            health: Mutex::new(PathHealth::new(Instant::now())),
            link: Mutex::new(Link::new(Instant::now())),
            report: Mutex::new(report),
            state: watch::Sender::new(ConnectionState::Usable),
            streams: AtomicUsize::new(0),
            flows,
            lanes: Arc::default(),
            is_splicing: AtomicBool::new(false),
            probe_rtt: AtomicU64::new(0),
            renew_at: Mutex::new(renew_at),
        }
    }

    /// `<own gateway>/<cluster>/<remote gateway>#<transport>-<number>`, the same after a reconnect.
    pub(crate) fn id(&self) -> &str {
        &self.id
    }

    pub(crate) fn labels(&self) -> &PathLabels {
        &self.labels
    }

    pub(crate) fn transport(&self) -> Transport {
        self.wire.transport()
    }

    pub(crate) fn flows(&self) -> &ConnectionFlows {
        &self.flows
    }

    pub(crate) fn lanes(&self) -> &Arc<ConnectionLanes> {
        &self.lanes
    }

    pub(super) fn is_splicing(&self) -> bool {
        self.is_splicing.load(Ordering::Relaxed)
    }

    pub(super) fn set_splicing(&self, is_splicing: bool) {
        self.is_splicing.store(is_splicing, Ordering::Relaxed);
    }

    /// Adds what the lanes of its flows have carried.
    pub(super) fn with_lanes(&self, totals: WireTotals) -> WireTotals {
        WireTotals {
            sent_bytes: totals.sent_bytes + self.lanes.sent_bytes.load(Ordering::Relaxed),
            received_bytes: totals.received_bytes + self.lanes.received_bytes.load(Ordering::Relaxed),
            ..totals
        }
    }

    pub(super) fn needs_renewal(&self, now: Instant) -> bool {
        now >= *self.renew_at()
    }

    /// Changes when a new connection should replace it.
    pub(super) fn set_renew_at(&self, time: Instant) {
        *self.renew_at() = time;
    }

    fn renew_at(&self) -> MutexGuard<'_, Instant> {
        self.renew_at.lock()
    }

    /// Returns for how many milliseconds a new inner connection on this connection should get requests; at least 1.
    /// `is_site` is true if this gateway is outbound-only.
    pub(crate) fn usable_for_ms(&self, now: Instant, is_site: bool, mode: TunnelMode) -> u64 {
        let inner = NewInnerConnection {
            streams: self.streams(),
            involves_site: is_site || !matches!(self.origin, Origin::Dialled),
            is_unmeshed: mode == TunnelMode::Unmeshed,
        };
        let limit = inner_lifetime_limit(inner).unwrap_or(Duration::MAX);

        let usable_for = self.renew_at().saturating_duration_since(now).min(limit);
        u64::try_from(usable_for.as_millis()).unwrap_or(u64::MAX).max(1)
    }

    pub(crate) fn state(&self) -> ConnectionState {
        *self.state.borrow()
    }

    pub(crate) fn is_usable(&self) -> bool {
        !self.wire.is_closed() && !self.wire.is_going_away() && self.state() == ConnectionState::Usable
    }

    pub(super) fn is_displaced(&self) -> bool {
        matches!(&self.origin, Origin::Reverse(dialler) if dialler.is_displaced.load(Ordering::Relaxed))
    }

    /// Streams in flight.
    pub(crate) fn streams(&self) -> usize {
        self.streams.load(Ordering::Relaxed)
    }

    /// The share of new streams that it should have, 0.1 to 1.
    pub(crate) fn share(&self, now: Instant) -> f64 {
        self.health().share(now)
    }

    /// Smoothed round-trip time.
    pub(crate) fn rtt(&self) -> Duration {
        let of_probes = || Duration::from_micros(self.probe_rtt.load(Ordering::Relaxed));
        let corrected = *self.corrected_rtt.lock();
        corrected.unwrap_or_else(|| self.wire.quic().map_or_else(of_probes, quinn::Connection::rtt))
    }

    /// The round-trip time without queues. Over TCP, only the smoothed one is known.
    pub(crate) fn min_rtt(&self) -> Duration {
        self.wire.quic().map_or_else(|| self.rtt(), quinn::Connection::min_rtt)
    }

    /// Records that a probe was answered, and its RTT.
    pub(crate) fn record_probe_answer(&self, took: Duration) {
        self.probe_answered_at.set(Instant::now());
        if self.is_doubted() {
            self.wake_monitor();
        }

        let took = u64::try_from(took.as_micros()).unwrap_or(u64::MAX);
        let old = self.probe_rtt.load(Ordering::Relaxed);
        let smoothed = if old == 0 { took } else { old / 8 * 7 + took / 8 };
        self.probe_rtt.store(smoothed, Ordering::Relaxed);
    }

    /// Decides what may share an inner connection on it, and whether its flows may move to lanes.
    pub(crate) fn grade(&self, now: Instant) -> Grade {
        self.link.lock().grade(now)
    }

    /// The round trip by which proxies order clusters.
    pub(super) fn steady_rtt(&self) -> Option<Duration> {
        self.link.lock().round_trip()
    }

    /// `has_heavy_loss` is the verdict on all connections of its path.
    pub(super) fn measure_link(&self, has_heavy_loss: bool, now: Instant) {
        let (min_rtt, rtt) = (self.min_rtt(), self.rtt());
        let sample =
            LinkSample { min_rtt, rtt, own: self.flows.packet_counts(), peer: self.report().packets, has_heavy_loss };
        self.link.lock().observe(now, sample);
    }

    pub(super) fn record_report(&self, report: PeerReport) {
        *self.report.lock() = report;
    }

    pub(super) fn report(&self) -> PeerReport {
        *self.report.lock()
    }

    /// The statistics of a QUIC connection, for debug pages.
    pub(super) fn quic_stats(&self) -> Option<quinn::ConnectionStats> {
        let quic = self.wire.quic()?;
        let mut stats = quic.stats();
        stats.path.cwnd = congestion_window(quic);
        Some(stats)
    }

    /// Opens a stream; it is not counted as a flow.
    pub(crate) async fn open(&self) -> Result<TunnelIo, String> {
        let opening = self.wire.open(&self.flows);
        let limit = open_timeout(self.wire.transport(), self.flows.streams());
        timeout(limit, opening).await.map_err(|_| "timed out opening a stream".to_owned())?
    }

    /// Opens the stream of a flow. The connection owes an answer to each of its writes.
    pub(crate) async fn open_flow(&self) -> Result<TunnelIo, String> {
        // The stream itself may need an answer first.
        self.writes.record(Instant::now());
        let mut io = self.open().await?;
        io.note_writes_in(Arc::clone(&self.writes));
        Ok(io)
    }

    /// Counts one flow until the guard is dropped.
    pub(crate) fn begin_flow(self: &Arc<Self>) -> FlowGuard {
        self.streams.fetch_add(1, Ordering::Relaxed);
        FlowGuard(Arc::clone(self))
    }

    /// The remote gateway is draining: no new streams until there is another connection.
    pub(super) fn set_draining(&self) {
        if self.state() != ConnectionState::Draining {
            self.set_state(ConnectionState::Draining);
            self.wake_monitor();
        }
    }

    /// Resolves with the reason when the connection takes no more streams.
    pub(crate) async fn until_unusable(&self) -> String {
        let mut state = self.state.subscribe();
        tokio::select! {
            error = self.wire.closed() => error,
            // The sender lives as long as `self`.
            _ = state.wait_for(|usability| *usability == ConnectionState::Ejected) => "the connection was ejected".to_owned(),
        }
    }

    fn set_state(&self, state: ConnectionState) {
        self.state.send_if_modified(|current| {
            // A draining connection stays so: its gateway does not come back.
            let change = *current != state && *current != ConnectionState::Draining;
            if change {
                *current = state;
            }
            change
        });
    }

    fn health(&self) -> MutexGuard<'_, PathHealth> {
        self.health.lock()
    }
}

impl Drop for Connection {
    fn drop(&mut self) {
        self.meter.update(self.with_lanes(self.wire.totals()));
    }
}

/// One flow on a connection.
#[derive(Debug)]
pub(crate) struct FlowGuard(Arc<Connection>);

impl FlowGuard {
    pub(super) fn connection(&self) -> &Connection {
        &self.0
    }
}

impl Drop for FlowGuard {
    fn drop(&mut self) {
        self.0.streams.fetch_sub(1, Ordering::Relaxed);
    }
}
