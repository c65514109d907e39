//! The gateway's metrics.

use std::sync::atomic::AtomicU64;

use mesh::model::{ClusterName, ServiceName, View};
use mesh::transport::Transport;
use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use telemetry::Registry;

use super::flow_series::FlowSeries;

/// Labels of flows.
#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
pub(crate) struct StreamLabels {
    /// `outbound` at the source gateway, `inbound` at the destination gateway.
    pub(crate) direction: &'static str,
    /// The peer's cluster; `unknown` if the peer is not yet authenticated or belongs to no cluster.
    pub(crate) peer_cluster: String,
    /// The service; `unknown` if the gateway does not know the service, so that peers cannot create arbitrary label
    /// values.
    pub(crate) service: String,
    /// `accepted`, a denial such as `not-exported`, or `failed` if the flow ended before it was accepted or denied.
    pub(crate) result: &'static str,
    /// `quic` or `tcp` between the gateways; `none` if the flow was not forwarded.
    pub(crate) transport: &'static str,
    /// `mesh`, or `plain` where a gateway serves an unmeshed pod.
    pub(crate) mode: &'static str,
}

/// Labels of bytes.
#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
pub(crate) struct ByteLabels {
    /// `outbound` at the source gateway, `inbound` at the destination gateway.
    pub(crate) direction: &'static str,
    /// The peer's cluster; `unknown` if the peer is not yet authenticated or belongs to no cluster.
    pub(crate) peer_cluster: String,
    /// The service; `unknown` if the gateway does not know the service, so that peers cannot create arbitrary label
    /// values.
    pub(crate) service: String,
    /// `request`: from client to server. `response`: from server to client.
    pub(crate) kind: &'static str,
}

/// Labels of a path.
#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
pub(crate) struct PathLabels {
    /// The remote cluster.
    pub(crate) cluster: String,
    /// The remote gateway.
    pub(crate) remote_gateway: String,
}

/// Labels of a path's transport.
#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
pub(crate) struct TransportLabels {
    /// The remote cluster.
    pub(crate) cluster: String,
    /// The remote gateway.
    pub(crate) remote_gateway: String,
    /// `quic` or `tcp`.
    pub(crate) transport: &'static str,
}

/// Labels of a path's bytes.
#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
pub(crate) struct WireLabels {
    /// The remote cluster.
    pub(crate) cluster: String,
    /// The remote gateway.
    pub(crate) remote_gateway: String,
    /// `sent` to the remote gateway, or `received` from it.
    pub(crate) direction: &'static str,
}

/// Labels of one transport.
#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
pub(crate) struct TransportKindLabels {
    /// `quic` or `tcp`.
    pub(crate) transport: &'static str,
}

/// Labels of a path's state.
#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
pub(crate) struct StateLabels {
    /// The remote cluster.
    pub(crate) cluster: String,
    /// The remote gateway.
    pub(crate) remote_gateway: String,
    /// `connecting`, `usable` or `ejected`.
    pub(crate) state: &'static str,
}

/// Labels of datagrams of UDP flows.
#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
pub(crate) struct DatagramLabels {
    /// `sent` to a gateway of another cluster, or `received` from one.
    pub(crate) direction: &'static str,
    /// `datagram`: as a QUIC datagram. `stream`: on the flow's stream. `dropped`: the queue was full.
    pub(crate) carried: &'static str,
}

/// Labels of refused connections.
#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
pub(crate) struct RefusedLabels {
    /// `hbone`, `quic` or `tcp`.
    pub(crate) listener: &'static str,
    /// `handshake`: TLS failed or timed out. `limit`: too many connections. `own-cluster`, `unknown-cluster`: the peer
    /// gateway is in this cluster or in an unknown cluster. `retry`: under load, a QUIC client had to prove its
    /// address. `lane`: a lane was for no open flow of its peer, or the gateway had no room for it.
    pub(crate) reason: &'static str,
}

/// Labels of the hop of a lane.
#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
pub(crate) struct HopLabels {
    /// `sidecar`: between a proxy of this cluster and the gateway. `gateway`: between two gateways.
    pub(crate) hop: &'static str,
}

/// Labels of attempts to move a flow to a lane.
#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
pub(crate) struct LaneLabels {
    /// `sidecar`: between a proxy of this cluster and the gateway. `gateway`: between two gateways.
    pub(crate) hop: &'static str,
    /// `moved`, or `failed` if this gateway could not connect the lane and the flow stayed on its stream.
    pub(crate) result: &'static str,
}

/// The metrics of lanes; clones share them.
#[derive(Debug, Clone, Default)]
pub(crate) struct LaneMetrics {
    pub(crate) attempts: Family<LaneLabels, Counter>,
    pub(crate) open: Family<HopLabels, Gauge>,
    pub(crate) bytes: Family<HopLabels, Counter>,
}

impl LaneMetrics {
    fn register(registry: &Registry) -> Self {
        Self {
            attempts: registry.make("isthmus_gateway_lane_attempts", "Attempts to move a busy flow to a lane"),
            open: registry.make("isthmus_gateway_lanes_open", "Open lanes"),
            bytes: registry.make("isthmus_gateway_lane_bytes", "Bytes carried by lanes, in both directions"),
        }
    }
}

/// Labels of the connections of clients without a sidecar.
#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
pub(crate) struct UnmeshedClientLabels {
    /// `identified`, or [why no pod was found](../concepts/unmeshed.md#clients-that-are-not-identified), such as
    /// `node-address`.
    pub(crate) result: &'static str,
}

/// Labels of the UDP socket.
#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
pub(crate) struct SocketLabels {
    /// `receive` or `send`.
    pub(crate) direction: &'static str,
}

/// The counters of one path. A connection that outlives its path keeps them, and does not bring their series back.
#[derive(Debug, Clone, Default)]
pub(crate) struct PathCounters {
    pub(crate) sent_packets: Counter,
    pub(crate) lost_packets: Counter,
    pub(crate) sent_bytes: Counter,
    pub(crate) received_bytes: Counter,
}

/// All metrics; clones share them.
#[derive(Debug, Clone, Default)]
pub(crate) struct Metrics {
    pub(crate) streams: FlowSeries<StreamLabels>,
    pub(crate) bytes: FlowSeries<ByteLabels>,
    pub(crate) paths: Family<StateLabels, Gauge>,
    pub(crate) rtt: Family<PathLabels, Gauge<f64, AtomicU64>>,
    sent_packets: Family<PathLabels, Counter>,
    lost_packets: Family<PathLabels, Counter>,
    congestion_window: Family<PathLabels, Gauge>,
    mtu: Family<PathLabels, Gauge>,
    wire_bytes: Family<WireLabels, Counter>,
    pub(crate) ejections: Family<PathLabels, Counter>,
    pub(crate) replays: Family<PathLabels, Counter>,
    pub(crate) refused: Family<RefusedLabels, Counter>,
    pub(crate) socket: Family<SocketLabels, Gauge>,
    pub(crate) socket_refused: Gauge,
    pub(crate) connections: Family<TransportLabels, Gauge>,
    pub(crate) path_transport: Family<TransportLabels, Gauge>,
    pub(crate) transport_changes: Family<TransportLabels, Counter>,
    pub(crate) slow_readers: Family<TransportKindLabels, Counter>,
    pub(crate) refused_streams: Family<TransportKindLabels, Counter>,
    pub(crate) datagrams: Family<DatagramLabels, Counter>,
    pub(crate) unmeshed_clients: Family<UnmeshedClientLabels, Counter>,
    pub(crate) unidentified_clients: Counter,
    pub(crate) lanes: LaneMetrics,
}

impl Metrics {
    /// Makes the metrics and registers them.
    pub(crate) fn register(registry: &Registry) -> Self {
        let buffers = "1 if the kernel granted less than the gateway requested for each UDP buffer: raise net.core.rmem_max and net.core.wmem_max";

        let build: Gauge =
            registry.make("isthmus_gateway_optimised_build", "1 if the build has profile-guided optimisation");
        build.set(telemetry::IS_OPTIMISED_BUILD.into());

        Self {
            streams: FlowSeries::new(registry.make("isthmus_gateway_streams", "Completed flows")),
            bytes: FlowSeries::new(
                registry.make("isthmus_gateway_bytes", "Bytes carried by flows, counted as they pass"),
            ),
            paths: registry.make("isthmus_gateway_paths", "1 for the current state of the path"),
            rtt: registry.make("isthmus_gateway_path_rtt_seconds", "Smoothed round-trip time of a path"),
            sent_packets: registry.make("isthmus_gateway_path_sent_packets", "QUIC packets sent on a path"),
            lost_packets: registry
                .make("isthmus_gateway_path_lost_packets", "QUIC packets sent on a path and declared lost"),
            congestion_window: registry.make(
                "isthmus_gateway_path_congestion_window_bytes",
                "Sum of the congestion windows of a path's usable QUIC connections",
            ),
            mtu: registry.make(
                "isthmus_gateway_path_mtu_bytes",
                "Largest UDP payload that all usable QUIC connections of a path can send",
            ),
            wire_bytes: registry.make(
                "isthmus_gateway_path_wire_bytes",
                "UDP and TCP payload bytes of a path, including encryption, framing and QUIC retransmissions",
            ),
            ejections: registry
                .make("isthmus_gateway_ejections", "Connections ejected because they stopped responding"),
            replays: registry
                .make("isthmus_gateway_replays", "Flows replayed over another connection, by the path that failed"),
            refused: registry.make("isthmus_gateway_refused_connections", "Rejected connections"),
            socket: registry
                .make("isthmus_gateway_udp_socket_buffer_bytes", "Size of the UDP buffers that the kernel granted"),
            socket_refused: registry.make("isthmus_gateway_udp_socket_buffer_refused", buffers),
            connections: registry
                .make("isthmus_gateway_path_connections", "Connections of a path that accept new flows"),
            path_transport: registry.make(
                "isthmus_gateway_path_transport",
                "1 for the transport that new flows use; 0 through an HTTP proxy or a relay",
            ),
            transport_changes: registry
                .make("isthmus_gateway_path_transport_changes", "Times that new flows switched to this transport"),
            slow_readers: registry
                .make("isthmus_gateway_slow_readers", "Flows reset because their reader was too slow"),
            refused_streams: registry
                .make("isthmus_gateway_refused_streams", "Streams rejected because the peer had too many open"),
            datagrams: registry.make("isthmus_gateway_datagrams", "Datagrams of UDP flows between clusters"),
            unmeshed_clients: registry.make(
                "isthmus_gateway_unmeshed_clients",
                "Connections of clients without a sidecar, by the result of looking up their pod",
            ),
            unidentified_clients: registry.make(
                "isthmus_gateway_unidentified_clients",
                "Connections of clients without a sidecar whose pod was not found, although access to the service depends \
                 on the pod",
            ),
            lanes: LaneMetrics::register(registry),
        }
    }

    /// Removes the series of flows whose cluster or service has left the view, if there are many.
    pub(crate) fn forget_deleted(&self, view: &View) {
        let is_current = |cluster: &str, service: &str| {
            let has_cluster =
                cluster == "unknown" || cluster.parse().is_ok_and(|it: ClusterName| view.clusters.contains_key(&it));
            let has_service =
                service == "unknown" || service.parse().is_ok_and(|it: ServiceName| view.services.contains_key(&it));
            has_cluster && has_service
        };

        self.streams.sweep(|it| is_current(&it.peer_cluster, &it.service));
        self.bytes.sweep(|it| is_current(&it.peer_cluster, &it.service));
    }

    /// Counts one refused connection.
    pub(crate) fn refuse(&self, listener: &'static str, reason: &'static str) {
        self.refused.get_or_create(&RefusedLabels { listener, reason }).inc();
    }

    /// Publishes the state of a path; `None` removes it.
    pub(crate) fn path_state(&self, labels: &PathLabels, state: Option<&'static str>) {
        for candidate in ["connecting", "usable", "ejected"] {
            let labels = StateLabels {
                cluster: labels.cluster.clone(),
                remote_gateway: labels.remote_gateway.clone(),
                state: candidate,
            };
            match state {
                Some(state) => drop(self.paths.get_or_create(&labels).set(i64::from(state == candidate))),
                None => drop(self.paths.remove(&labels)),
            }
        }
        if state.is_none() {
            self.rtt.remove(labels);
            self.set_quic_limits(labels, None);
            for family in [&self.sent_packets, &self.lost_packets, &self.ejections, &self.replays] {
                family.remove(labels);
            }
            for direction in ["sent", "received"] {
                self.wire_bytes.remove(&wire_labels(labels, direction));
            }
            for transport in [Transport::Quic, Transport::Tcp] {
                let labels = transport_labels(labels, transport);
                self.connections.remove(&labels);
                self.path_transport.remove(&labels);
                self.transport_changes.remove(&labels);
            }
        }
    }

    /// The counters of a path; its series exist from now on.
    pub(crate) fn path_counters(&self, labels: &PathLabels) -> PathCounters {
        PathCounters {
            sent_packets: self.sent_packets.get_or_create_owned(labels),
            lost_packets: self.lost_packets.get_or_create_owned(labels),
            sent_bytes: self.wire_bytes.get_or_create_owned(&wire_labels(labels, "sent")),
            received_bytes: self.wire_bytes.get_or_create_owned(&wire_labels(labels, "received")),
        }
    }

    /// Publishes the congestion window and the MTU of a path; `None` removes them.
    pub(crate) fn set_quic_limits(&self, labels: &PathLabels, limits: Option<(u64, u16)>) {
        let Some((window, mtu)) = limits else {
            self.congestion_window.remove(labels);
            self.mtu.remove(labels);
            return;
        };
        self.congestion_window.get_or_create(labels).set(i64::try_from(window).unwrap_or(i64::MAX));
        self.mtu.get_or_create(labels).set(mtu.into());
    }

    /// Publishes how many connections of a path take new flows over a transport, and whether new flows prefer it.
    pub(crate) fn set_path_connections(
        &self,
        labels: &PathLabels,
        transport: Transport,
        usable: usize,
        preferred: bool,
    ) {
        let labels = transport_labels(labels, transport);
        self.connections.get_or_create(&labels).set(i64::try_from(usable).unwrap_or(i64::MAX));
        self.path_transport.get_or_create(&labels).set(i64::from(preferred));
    }

    /// Counts that new flows of a path went over to a transport.
    pub(crate) fn transport_changed(&self, labels: &PathLabels, transport: Transport) {
        self.transport_changes.get_or_create(&transport_labels(labels, transport)).inc();
    }
}

fn wire_labels(labels: &PathLabels, direction: &'static str) -> WireLabels {
    WireLabels { cluster: labels.cluster.clone(), remote_gateway: labels.remote_gateway.clone(), direction }
}

fn transport_labels(labels: &PathLabels, transport: Transport) -> TransportLabels {
    TransportLabels {
        cluster: labels.cluster.clone(),
        remote_gateway: labels.remote_gateway.clone(),
        transport: transport.as_str(),
    }
}
