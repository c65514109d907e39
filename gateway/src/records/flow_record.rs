//! One line of the access log per flow.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Instant, SystemTime, UNIX_EPOCH};

use mesh::model::{Denial, Reason, View};
use mesh::transport::{TunnelMode, TunnelRequest};
use serde::Serialize;
use telemetry::AccessLog;

use crate::records::flow_bytes::{ByteCount, FlowBytes};
use crate::records::lane_meter::LaneMeter;
use crate::records::metrics::{ByteLabels, Metrics, StreamLabels};

/// What is recorded of a flow; at its end it becomes one line of the access log.
#[derive(Debug, Serialize)]
pub(crate) struct FlowRecord {
    /// Start time of the flow, as Unix time in milliseconds.
    time_ms: u64,
    /// This gateway, such as `east/gateway-1`.
    gateway: String,
    /// `outbound` at the source gateway, `inbound` at the destination gateway.
    direction: &'static str,
    /// SPIFFE ID of the TLS peer: a workload if `outbound`, a gateway if `inbound`.
    peer: String,
    /// The other cluster; `unknown` if it is not a member of the mesh.
    pub(crate) cluster: String,
    /// The service, such as `default/reviews`.
    service: String,
    /// Port of the service.
    port: u16,
    /// SPIFFE ID of the client's workload, as reported by its gateway.
    source: String,
    /// The server's pod.
    pub(crate) endpoint: String,
    /// `unmeshed (gateway west/gateway-1)` if the server has no sidecar. The connection from that gateway to it is plain
    /// text.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) server: Option<Arc<str>>,
    /// `mesh`, `plain` if the server has no sidecar, or `relay` for a relayed tunnel to the gateway in `endpoint`.
    mode: &'static str,
    /// At the source gateway, the connection to the destination gateway, such as `gateway-1/west/gateway-2#quic-1`.
    pub(crate) path: String,
    /// `quic` or `tcp` between the gateways; `none` if the flow was not forwarded.
    pub(crate) transport: &'static str,
    /// The hops at this gateway on which the flow moved to a lane: `sidecar`, `gateway` or both.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    lanes: Vec<&'static str>,
    /// The flow continues a connection that [left other gateways](../concepts/gateway-rollouts.md).
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    moved: bool,
    /// Revision of the gateway's configuration.
    pub(crate) revision: u64,
    /// `accepted`, a [denial](#denials), or `failed` if the flow ended before it was accepted or denied.
    result: &'static str,
    /// The [reasons](#reasons) for the decision, in order.
    pub(crate) reasons: Vec<Reason>,
    /// Number of times the flow was replayed over another connection.
    pub(crate) replays: u32,
    /// Bytes from the client to the server.
    request_bytes: u64,
    /// Bytes from the server to the client.
    response_bytes: u64,
    /// Milliseconds from the first byte to the last.
    duration_ms: u64,
    /// The side that closed the flow: `client`, `server` or `gateway`.
    pub(crate) closed_by: &'static str,
    /// The error message; empty if there was no error.
    pub(crate) error: String,
    #[serde(skip)]
    begun: Instant,
    /// The service as a metric label.
    #[serde(skip)]
    label: String,
    /// The bytes of the request and of the response, once the flow is forwarded.
    #[serde(skip)]
    counts: Option<[ByteCount; 2]>,
    /// The hops that are measured, and whether each has moved.
    #[serde(skip)]
    hops: Vec<(&'static str, Arc<AtomicBool>)>,
}

impl FlowRecord {
    /// Begins a record.
    pub(crate) fn begin(gateway: String, direction: &'static str, peer: &mesh::model::SpiffeId) -> Self {
        let time = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
        Self {
            time_ms: u64::try_from(time.as_millis()).unwrap_or(u64::MAX),
            gateway,
            direction,
            peer: peer.to_string(),
            cluster: "unknown".to_owned(),
            service: String::new(),
            port: 0,
            source: String::new(),
            endpoint: String::new(),
            server: None,
            mode: TunnelMode::Mesh.as_str(),
            path: String::new(),
            transport: "none",
            moved: false,
            revision: 0,
            result: "failed",
            reasons: Vec::new(),
            replays: 0,
            request_bytes: 0,
            response_bytes: 0,
            duration_ms: 0,
            closed_by: "gateway",
            error: String::new(),
            begun: Instant::now(),
            label: "unknown".to_owned(),
            counts: None,
            lanes: Vec::new(),
            hops: Vec::new(),
        }
    }

    /// Records the header.
    pub(crate) fn request(&mut self, view: &View, request: &TunnelRequest) {
        self.service = request.service.to_string();
        self.port = request.port;
        self.moved = request.is_move;
        self.source = request.source.to_string();
        self.mode = request.mode.as_str();
        if view.services.contains_key(&request.service) {
            self.label.clone_from(&self.service);
        }
    }

    /// The stream carries a whole tunnel to this gateway.
    pub(crate) fn relayed(&mut self, to: &api::tunnel::RelayTarget) {
        self.mode = "relay";
        self.service.clear();
        self.port = 0;
        self.endpoint = format!("{}/{}", to.cluster, to.gateway);
    }

    /// The flow was accepted.
    pub(crate) fn accepted(&mut self) {
        self.result = "accepted";
    }

    /// The flow was denied.
    pub(crate) fn denied(&mut self, denial: Denial) {
        self.result = denial.as_str();
    }

    /// Begins to count the forwarded bytes.
    pub(crate) fn count_bytes(&mut self, metrics: &Metrics) -> FlowBytes {
        let [request, response] = ["request", "response"].map(|kind| {
            let peer_cluster = self.cluster.clone();
            let service = self.label.clone();
            let labels = ByteLabels { direction: self.direction, peer_cluster, service, kind };
            ByteCount::new(metrics.bytes.counter(&labels))
        });
        self.counts = Some([request.clone(), response.clone()]);
        match self.direction {
            "outbound" => FlowBytes { to_tunnel: request, from_tunnel: response },
            _ => FlowBytes { to_tunnel: response, from_tunnel: request },
        }
    }

    /// Begins to measure the hop to a `sidecar` or to a `gateway`.
    pub(crate) fn measure_hop(&mut self, metrics: &Metrics, hop: &'static str) -> LaneMeter {
        let has_moved = Arc::default();
        self.hops.push((hop, Arc::clone(&has_moved)));
        LaneMeter::new(&metrics.lanes, hop, has_moved)
    }

    /// Forwarded bytes, both directions.
    pub(crate) fn total_bytes(&self) -> u64 {
        self.counts.iter().flatten().map(ByteCount::get).sum()
    }

    /// Writes the line and counts the flow.
    pub(crate) fn finish(mut self, metrics: &Metrics, access: &AccessLog) {
        self.duration_ms = u64::try_from(self.begun.elapsed().as_millis()).unwrap_or(u64::MAX);
        metrics
            .streams
            .counter(&StreamLabels {
                direction: self.direction,
                peer_cluster: self.cluster.clone(),
                service: self.label.clone(),
                result: self.result,
                transport: self.transport,
                mode: self.mode,
            })
            .inc();
        if let Some([request, response]) = &self.counts {
            (self.request_bytes, self.response_bytes) = (request.get(), response.get());
        }
        self.lanes.extend(self.hops.iter().filter(|(_, moved)| moved.load(Ordering::Relaxed)).map(|(hop, _)| hop));
        access.record(&self);
    }
}
