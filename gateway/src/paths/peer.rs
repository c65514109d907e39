//! One path: all connections to one remote gateway, and the transport of new flows.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use admin_api::gateway::PathRow;
use mesh::model::Reach;
use mesh::timers::PROBE_UNANSWERED;
use mesh::transport::{
    ConnectionLoad, Grade, HeavyLoss, PacketCounts, ProbeReason, Transport, TransportChoice, TransportObservation,
};
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::{Notify, watch};

use super::connection::Origin;
use super::connection_slot::ConnectionSlot;
use super::{Connection, PathsContext, Target};
use crate::records::metrics::{PathCounters, PathLabels};

/// How long a relayed path stays connected without a new flow. A relay could not hold a tunnel for every pair of its clients.
const RELAYED_IDLE_TIME: Duration = Duration::from_secs(300);
/// The least time between two updates of the gauges while the state of a path stays the same. Each housekeeping sets them.
const GAUGE_INTERVAL: Duration = Duration::from_millis(900);

/// What the gauges of a path show at once: its transport, and how many connections exist and are usable.
type GaugeState = (Transport, usize, usize);

/// The other gateway of a path, with the connections to it.
#[derive(Debug)]
pub(super) struct Peer {
    /// `<own gateway>/<cluster>/<remote gateway>`.
    pub(super) id: String,
    pub(super) target: Target,
    pub(super) labels: PathLabels,
    pub(super) counters: PathCounters,
    quic: Vec<Arc<ConnectionSlot>>,
    tcp: Vec<Arc<ConnectionSlot>>,
    choice: Mutex<TransportChoice>,
    /// Of the QUIC packets to the other gateway, and of those from it.
    loss: Mutex<[HeavyLoss; 2]>,
    dials_through_proxy: bool,
    /// When a flow last asked for this path, if it is relayed.
    demanded_at: Mutex<Option<Instant>>,
    gauges: Mutex<Option<(Instant, GaugeState)>>,
    /// Whether QUIC made TCP needless at the last update.
    superseded_tcp: AtomicBool,
    /// Asks for [`Self::update_transport`].
    pub(super) changed: Notify,
}

impl Peer {
    pub(super) fn new(context: &PathsContext, target: Target) -> Self {
        let labels = PathLabels { cluster: target.cluster.to_string(), remote_gateway: target.gateway.name.clone() };
        let id = format!("{}/{}/{}", context.name, target.cluster, target.gateway.name);
        let count = if target.reach == Reach::Direct { usize::from(context.tunnel.connections) } else { 1 };
        let slots = |transport| (0..count).map(|index| ConnectionSlot::new(&id, &target, transport, index)).collect();
        let dials_through_proxy = context.proxy_to(&target).is_some();
        let is_tcp_only = dials_through_proxy || target.is_relayed();
        let quic = if is_tcp_only { Vec::new() } else { slots(Transport::Quic) };
        let tcp = if is_tcp_only || context.tunnel.fallback { slots(Transport::Tcp) } else { Vec::new() };
        let counters = context.metrics.path_counters(&labels);
        let now = Instant::now();
        let choice = Mutex::new(TransportChoice::new(now));
        let loss = Mutex::new([HeavyLoss::new(now), HeavyLoss::new(now)]);
        Self {
            id,
            target,
            labels,
            counters,
            quic,
            tcp,
            choice,
            loss,
            dials_through_proxy,
            demanded_at: Mutex::default(),
            gauges: Mutex::default(),
            superseded_tcp: AtomicBool::new(false),
            changed: Notify::new(),
        }
    }

    /// A flow needs the path, so it must connect if it is relayed.
    pub(super) fn demand(&self, now: Instant) {
        let was_in_demand = self.is_in_demand(now);
        *self.demanded_at.lock() = Some(now);
        if !was_in_demand {
            self.changed.notify_one();
        }
    }

    fn is_in_demand(&self, now: Instant) -> bool {
        let demanded_at = *self.demanded_at.lock();
        demanded_at.is_some_and(|at| now < at + RELAYED_IDLE_TIME)
    }

    fn is_idle(&self, now: Instant) -> bool {
        self.target.is_relayed() && !self.is_in_demand(now) && self.slots().all(|slot| slot.current().is_none())
    }

    fn is_proxied(&self) -> bool {
        let has_proxy = |it: Arc<Connection>| matches!(&it.origin, Origin::Reverse(dialler) if dialler.is_proxied);
        self.dials_through_proxy || self.tcp.iter().filter_map(|slot| slot.current()).any(has_proxy)
    }

    /// Whether TCP is the only transport, and not a fallback that an operator should hear of.
    fn is_tcp_only(&self) -> bool {
        self.target.is_relayed() || self.is_proxied()
    }

    /// The current connections with their load; `gateway` is the peer's number.
    pub(super) fn loads(&self, gateway: usize, now: Instant) -> Vec<(ConnectionLoad, Arc<Connection>)> {
        let preferred = self.choice().preferred();
        let load = |connection: Arc<Connection>| {
            let load = ConnectionLoad {
                gateway,
                transport: connection.transport(),
                preferred,
                usable: connection.is_usable(),
                suspect: connection.is_doubted(),
                grade: connection.grade(now),
                flows: connection.streams(),
                bulk: connection.flows().bulk(),
                share: connection.share(now),
            };
            (load, connection)
        };
        self.slots().filter_map(|slot| slot.current()).map(load).collect()
    }

    /// Whether there is a usable connection of a transport.
    pub(super) fn is_connected_over(&self, transport: Transport) -> bool {
        self.slots().any(|slot| slot.transport == transport && slot.is_usable())
    }

    /// Whether new flows take QUIC.
    pub(super) fn uses_quic(&self) -> bool {
        let preferred = self.choice().preferred();
        preferred == Transport::Quic && self.is_connected_over(Transport::Quic)
    }

    /// Whether the flows on its TCP connections should return to QUIC.
    pub(super) fn supersedes_tcp(&self) -> bool {
        let mut quic = self.quic.iter().filter_map(|slot| slot.current());
        self.uses_quic() && quic.any(|it| it.is_usable() && !it.is_doubted())
    }

    /// Whether new flows would meet heavy loss. TCP does not report its own.
    pub(super) fn has_heavy_loss(&self) -> bool {
        let is_lossy = self.loss().iter().any(HeavyLoss::is_lossy);
        is_lossy && self.uses_quic()
    }

    /// The highest rate at which the other gateway has filled the link, in bytes per second; zero if it has not.
    pub(super) fn link_rate(&self) -> u64 {
        self.quic.iter().filter_map(|slot| slot.current()).map(|it| it.report().link_rate).max().unwrap_or(0)
    }

    /// Whether nothing is usable but may soon be.
    pub(super) fn is_recovering(&self, now: Instant) -> bool {
        if self.target.is_relayed() {
            return self.slots().any(|slot| slot.current().is_none() && !slot.has_failed());
        }
        self.choice().is_recovering(now)
    }

    /// Whether a connection is doubted and not ejected yet.
    pub(super) fn is_suspect(&self) -> bool {
        self.slots().filter_map(|slot| slot.current()).any(|it| it.is_usable() && it.is_doubted())
    }

    pub(super) fn row(&self, unreachable_services: Vec<String>, now: Instant) -> PathRow {
        // The choice follows the connections only at its next update.
        let has_only_tcp = self.is_connected_over(Transport::Tcp) && !self.is_connected_over(Transport::Quic);
        let preferred = if self.quic.is_empty() || has_only_tcp { Transport::Tcp } else { self.choice().preferred() };
        let main_slots = if self.is_tcp_only() { &self.tcp } else { &self.quic };
        let rows: Vec<_> = self.slots().map(|slot| slot.row(now)).collect();
        let usable = rows.iter().any(|row| row.usable);
        let best = rows.iter().filter(|row| row.rtt_ms.is_some());
        let best = best.min_by_key(|row| (!row.usable, row.transport != preferred));
        PathRow {
            path: self.id.clone(),
            cluster: self.target.cluster.to_string(),
            remote_gateway: self.target.gateway.name.clone(),
            address: self.target.gateway.quic_address.clone(),
            reverse: self.target.reach == Reach::Reverse,
            relays: self.target.reach.relays().iter().map(ToString::to_string).collect(),
            proxied: self.is_proxied(),
            idle: self.is_idle(now),
            usable,
            lossy: self.slots().filter_map(|slot| slot.current()).any(|it| it.grade(now) == Grade::Bad),
            unreachable_services,
            transport: preferred.into(),
            rtt_ms: best.and_then(|row| row.rtt_ms),
            streams: rows.iter().map(|row| row.streams).sum(),
            last_error: main_slots.iter().find_map(|slot| slot.last_error()),
            silent_ms: best.map_or(0, |row| row.silent_ms),
            // TCP slots that are not in use are left out.
            connections: rows
                .into_iter()
                .filter(|row| row.transport == Transport::Quic || row.rtt_ms.is_some() || row.last_error.is_some())
                .collect(),
        }
    }

    pub(super) fn slots(&self) -> impl Iterator<Item = &Arc<ConnectionSlot>> {
        self.quic.iter().chain(&self.tcp)
    }

    fn choice(&self) -> MutexGuard<'_, TransportChoice> {
        self.choice.lock()
    }

    fn loss(&self) -> MutexGuard<'_, [HeavyLoss; 2]> {
        self.loss.lock()
    }

    /// Returns when to take the next sample, if a verdict waits for it.
    fn update_loss(&self, quic: &[Arc<Connection>], now: Instant) -> Option<Instant> {
        let sent = quic.iter().fold(PacketCounts::default(), |sum, it| sum + it.flows().packet_counts());
        let received = quic.iter().fold(PacketCounts::default(), |sum, it| sum + it.report().packets);
        let mut directions = self.loss();
        for (loss, counts) in directions.iter_mut().zip([sent, received]) {
            let was_lossy = loss.is_lossy();
            loss.observe(now, counts);
            if loss.is_lossy() && !was_lossy {
                tracing::warn!(
                    path = self.id,
                    "a path loses many packets; hint: unless the link is full, check the nodes of both gateways"
                );
            }
        }

        directions.iter().any(HeavyLoss::needs_samples).then(|| {
            quic.iter().for_each(|it| it.request_probe(ProbeReason::Report, now));
            now + PROBE_UNANSWERED / 2
        })
    }

    /// Checks all connections once, enables TCP if it is needed, and updates the metrics. Returns when to do so again
    /// although nothing has changed.
    pub(super) fn update_transport(
        &self,
        context: &PathsContext,
        tcp_wanted: &watch::Sender<bool>,
        now: Instant,
    ) -> Option<Instant> {
        let quic: Vec<Arc<Connection>> = self.quic.iter().filter_map(|slot| slot.current()).collect();
        let next_sample = self.update_loss(&quic, now);
        let usable: Vec<&Arc<Connection>> = quic.iter().filter(|it| it.is_usable()).collect();
        let observation = TransportObservation {
            quic_usable: !usable.is_empty(),
            quic_suspect: !usable.is_empty() && usable.iter().all(|it| it.is_doubted()),
            tcp_usable: self.tcp.iter().any(|slot| slot.is_usable()),
            tcp_failed: self.tcp.is_empty() || self.tcp.iter().any(|slot| slot.has_failed()),
        };
        let (before, preferred, wanted) = {
            let mut choice = self.choice();
            let before = choice.preferred();
            choice.observe(now, observation);
            (
                before,
                choice.preferred(),
                if self.target.is_relayed() { self.is_in_demand(now) } else { choice.needs_tcp(now) },
            )
        };
        if *tcp_wanted.borrow() != wanted {
            self.tcp.iter().for_each(|slot| slot.clear_failure());
            tcp_wanted.send_replace(wanted);
        }
        if before != preferred && !self.is_tcp_only() {
            tracing::warn!(path = self.id, transport = preferred.as_str(), "new flows switched to another transport");
            context.metrics.transport_changed(&self.labels, preferred);
        }
        if self.are_gauges_due(preferred, now) {
            self.update_metrics(
                context,
                preferred,
                observation.quic_usable || observation.tcp_usable || self.is_idle(now),
            );
        }

        let supersedes_tcp = self.supersedes_tcp();
        if self.superseded_tcp.swap(supersedes_tcp, Ordering::Relaxed) != supersedes_tcp {
            self.tcp.iter().filter_map(|slot| slot.current()).for_each(|it| it.wake_monitor());
        }
        self.choice().deadline(now).into_iter().chain(next_sample).min()
    }

    fn are_gauges_due(&self, preferred: Transport, now: Instant) -> bool {
        let connections = || self.slots().filter_map(|slot| slot.current());
        let state = (preferred, connections().count(), connections().filter(|it| it.is_usable()).count());
        let mut gauges = self.gauges.lock();
        let is_due = gauges.is_none_or(|(set_at, shown)| shown != state || now >= set_at + GAUGE_INTERVAL);
        if is_due {
            *gauges = Some((now, state));
        }
        is_due
    }

    fn update_metrics(&self, context: &PathsContext, preferred: Transport, is_usable: bool) {
        let metrics = &context.metrics;
        let connected = self.slots().find_map(|slot| slot.current().filter(|it| it.transport() == preferred));
        let state = match (&connected, is_usable) {
            (_, true) => "usable",
            (Some(_), false) => "ejected",
            (None, false) => "connecting",
        };
        metrics.path_state(&self.labels, Some(state));
        if let Some(connection) = connected {
            metrics.rtt.get_or_create(&self.labels).set(connection.rtt().as_secs_f64());
        }
        let usable = self.quic.iter().filter_map(|slot| slot.current()).filter(|it| it.is_usable());
        let limits = usable.filter_map(|it| it.quic_stats()).map(|stats| (stats.path.cwnd, stats.path.current_mtu));
        metrics
            .set_quic_limits(&self.labels, limits.reduce(|all, one| (all.0.saturating_add(one.0), all.1.min(one.1))));
        for (transport, slots) in [(Transport::Quic, &self.quic), (Transport::Tcp, &self.tcp)] {
            let usable = slots.iter().filter(|slot| slot.is_usable()).count();
            metrics.set_path_connections(
                &self.labels,
                transport,
                usable,
                transport == preferred && !self.is_tcp_only(),
            );
        }
    }
}
