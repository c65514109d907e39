//! Istio's standard metrics: the same names, labels and meanings, so that existing dashboards and alerts work.
//!
//! The number of series is bounded: once [`SERIES_MAX`] label sets are in use, new ones lose the labels that identify peers.

mod policy;
mod series_cache;

use std::collections::HashSet;
use std::hash::{BuildHasher, RandomState};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::metrics::histogram::Histogram;

use crate::records::access::record::{Record, Reporter, host_of, unrouted_cluster};
use crate::records::access::workload_metadata::{WorkloadMetadata, workload_of};

pub use policy::{MetricEvent, PolicyMetrics};
use series_cache::{SeriesCache, SeriesKey};

/// The maximum number of label sets in one process.
pub const SERIES_MAX: usize = 1000;
const UNKNOWN: &str = "unknown";

/// Envoy's default buckets, in milliseconds.
const DURATION_BUCKETS: [f64; 20] =
    [0.5, 1.0, 5.0, 10.0, 25.0, 50.0, 100.0, 250.0, 500.0, 1e3, 2.5e3, 5e3, 1e4, 3e4, 6e4, 3e5, 6e5, 1.8e6, 3.6e6, 1e7];
/// Powers of four and eight from a small request to a large file, in bytes.
const SIZE_BUCKETS: [f64; 8] = [256.0, 1024.0, 4096.0, 16384.0, 131_072.0, 1_048_576.0, 16_777_216.0, 134_217_728.0];

/// The labels of a connection.
#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
struct ConnectionLabels {
    /// `source`: the client's proxy. `destination`: the server's proxy.
    reporter: &'static str,
    /// The client's workload: the pod name without the suffix that its controller added.
    source_workload: String,
    /// Namespace of the client's workload.
    source_workload_namespace: String,
    /// SPIFFE ID that the client authenticated with.
    source_principal: String,
    /// The client's `app` label.
    source_app: String,
    /// The client's `version` label.
    source_version: String,
    /// Cluster of the client.
    source_cluster: String,
    /// Canonical service of the client: the label `service.istio.io/canonical-name`, `app.kubernetes.io/name` or `app`,
    /// or else the workload name.
    source_canonical_service: String,
    /// Canonical revision of the client: the label `service.istio.io/canonical-revision`, `app.kubernetes.io/version`
    /// or `version`, or else `latest`.
    source_canonical_revision: String,
    /// The server's workload.
    destination_workload: String,
    /// Namespace of the server's workload.
    destination_workload_namespace: String,
    /// SPIFFE ID that the server authenticated with.
    destination_principal: String,
    /// The server's `app` label.
    destination_app: String,
    /// The server's `version` label.
    destination_version: String,
    /// Cluster of the server.
    destination_cluster: String,
    /// Canonical service of the server.
    destination_canonical_service: String,
    /// Canonical revision of the server.
    destination_canonical_revision: String,
    /// Host of the service, such as `reviews.default.svc.cluster.local`; or `PassthroughCluster`, `BlackHoleCluster`,
    /// `InboundPassthroughCluster`.
    destination_service: String,
    /// Name of the service.
    destination_service_name: String,
    /// Namespace of the service.
    destination_service_namespace: String,
    /// `http`, `grpc`, `tcp` or `udp`.
    request_protocol: &'static str,
    /// The [response flags](../troubleshooting/response-flags.md), as in the access log.
    response_flags: &'static str,
    /// `mutual_tls`; `none`: plain text; `unknown`: plain text, reported by the client's proxy.
    connection_security_policy: &'static str,
}

/// The labels by which Istio's dashboards count proxies.
#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
struct BuildLabels {
    /// Always `proxy`.
    component: &'static str,
    /// Version of Isthmus.
    tag: &'static str,
}

/// The labels of datagrams.
#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
struct DatagramLabels {
    /// `source`: the client's proxy. `destination`: the server's proxy.
    reporter: &'static str,
    /// `to_server` or `to_client`.
    direction: &'static str,
    /// `carried`: forwarded. `dropped`: the queue was full.
    result: &'static str,
}

/// The labels of a request: those of its connection and its response.
#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
struct RequestLabels {
    #[prometheus(flatten)]
    connection: ConnectionLabels,
    /// HTTP status; 0 if there was no response.
    response_code: u16,
    /// gRPC status, 0 to 16; empty for other requests.
    grpc_response_status: &'static str,
}

/// The standard metrics of one process; clones share them.
#[derive(Clone)]
pub struct Metrics {
    requests: Family<RequestLabels, Counter>,
    duration: Family<RequestLabels, Histogram, fn() -> Histogram>,
    request_bytes: Family<RequestLabels, Histogram, fn() -> Histogram>,
    response_bytes: Family<RequestLabels, Histogram, fn() -> Histogram>,
    request_messages: Family<ConnectionLabels, Counter>,
    response_messages: Family<ConnectionLabels, Counter>,
    sent: Family<ConnectionLabels, Counter>,
    received: Family<ConnectionLabels, Counter>,
    opened: Family<ConnectionLabels, Counter>,
    closed: Family<ConnectionLabels, Counter>,
    datagrams: Family<DatagramLabels, Counter>,
    /// Events of traffic policies.
    pub policy: PolicyMetrics,
    known_series: Arc<Mutex<HashSet<u64>>>,
    hasher: RandomState,
    request_series: Arc<SeriesCache<RequestSeries>>,
    message_series: Arc<SeriesCache<[Counter; 2]>>,
}

/// The time series that one request updates.
struct RequestSeries {
    requests: Counter,
    duration: Histogram,
    request_bytes: Histogram,
    response_bytes: Histogram,
}

impl Default for Metrics {
    fn default() -> Self {
        let size: fn() -> Histogram = || Histogram::new(SIZE_BUCKETS);
        Self {
            requests: Family::default(),
            duration: Family::new_with_constructor(|| Histogram::new(DURATION_BUCKETS)),
            request_bytes: Family::new_with_constructor(size),
            response_bytes: Family::new_with_constructor(size),
            request_messages: Family::default(),
            response_messages: Family::default(),
            sent: Family::default(),
            received: Family::default(),
            opened: Family::default(),
            closed: Family::default(),
            datagrams: Family::default(),
            policy: PolicyMetrics::default(),
            known_series: Arc::default(),
            hasher: RandomState::new(),
            request_series: Arc::default(),
            message_series: Arc::default(),
        }
    }
}

impl Metrics {
    /// Adds the metrics to what the process exposes. Counters get their `_total` from the encoder.
    pub fn register(&self, registry: &telemetry::Registry) {
        registry.register("istio_requests", "Completed HTTP and gRPC requests", self.requests.clone());
        registry.register(
            "istio_request_duration_milliseconds",
            "Duration of requests, from the first byte to the last",
            self.duration.clone(),
        );
        registry.register("istio_request_bytes", "Size of request bodies in bytes", self.request_bytes.clone());
        registry.register("istio_response_bytes", "Size of response bodies in bytes", self.response_bytes.clone());
        registry.register("istio_request_messages", "gRPC messages sent by clients", self.request_messages.clone());
        registry.register("istio_response_messages", "gRPC messages sent by servers", self.response_messages.clone());
        registry.register(
            "istio_tcp_sent_bytes",
            "Bytes sent to clients on TCP connections and UDP flows",
            self.sent.clone(),
        );
        registry.register(
            "istio_tcp_received_bytes",
            "Bytes received from clients on TCP connections and UDP flows",
            self.received.clone(),
        );
        registry.register("istio_tcp_connections_opened", "TCP connections and UDP flows opened", self.opened.clone());
        registry.register("istio_tcp_connections_closed", "TCP connections and UDP flows closed", self.closed.clone());
        registry.register("isthmus_udp_datagrams", "Datagrams of UDP flows", self.datagrams.clone());
        let build: Family<BuildLabels, Gauge> = registry.make("istio_build", "Always 1; one series for each proxy");
        build.get_or_create(&BuildLabels { component: "proxy", tag: env!("CARGO_PKG_VERSION") }).set(1);
        self.policy.register(registry);
    }

    /// Adds to the datagrams of flows: `to_server` or `to_client`, `carried` or `dropped`.
    pub(crate) fn datagrams(&self, reporter: &'static str, direction: &'static str, result: &'static str, count: u64) {
        self.datagrams.get_or_create(&DatagramLabels { reporter, direction, result }).inc_by(count);
    }

    /// Counts an event of a traffic policy.
    pub fn policy_event(&self, event: MetricEvent, service: &str) {
        self.policy.count(event, service);
    }

    pub(crate) fn request(&self, record: &Record, duration: Duration) {
        let key = SeriesKey::of(record, record.status, grpc_status(record));
        let add = |series: &RequestSeries| {
            series.requests.inc();
            series.duration.observe(duration.as_secs_f64() * 1e3);
            series.request_bytes.observe(record.bytes_received as f64);
            series.response_bytes.observe(record.bytes_sent as f64);
        };
        self.request_series.with(key, || self.series_of(record), add);
    }

    fn series_of(&self, record: &Record) -> RequestSeries {
        let labels = RequestLabels {
            connection: connection_labels(record),
            response_code: record.status,
            grpc_response_status: grpc_status(record),
        };
        let labels = if self.admits(&labels) {
            labels
        } else {
            RequestLabels { connection: labels.connection.anonymous(), ..labels }
        };
        RequestSeries {
            requests: self.requests.get_or_create(&labels).clone(),
            duration: self.duration.get_or_create(&labels).clone(),
            request_bytes: self.request_bytes.get_or_create(&labels).clone(),
            response_bytes: self.response_bytes.get_or_create(&labels).clone(),
        }
    }

    /// The series for the messages of a gRPC request, and for those of its response.
    pub(crate) fn grpc_messages(&self, record: &Record) -> [Counter; 2] {
        let resolve = || {
            let labels = self.connection(record);
            [&self.request_messages, &self.response_messages].map(|family| family.get_or_create(&labels).clone())
        };
        self.message_series.with(SeriesKey::of(record, 0, ""), resolve, Clone::clone)
    }

    pub(crate) fn tcp_opened(&self, record: &Record) {
        self.opened.get_or_create(&self.connection(record)).inc();
    }

    /// Counts the bytes that a connection has relayed since the last call.
    pub(crate) fn tcp_progress(&self, record: &mut Record) {
        let [sent, received] = record.take_uncounted_bytes();
        let labels = self.connection(record);
        self.sent.get_or_create(&labels).inc_by(sent);
        self.received.get_or_create(&labels).inc_by(received);
    }

    pub(crate) fn tcp_closed(&self, record: &mut Record) {
        self.tcp_progress(record);
        self.closed.get_or_create(&self.connection(record)).inc();
    }

    fn connection(&self, record: &Record) -> ConnectionLabels {
        let labels = connection_labels(record);
        if self.admits(&labels) { labels } else { labels.anonymous() }
    }

    /// Whether a label set is in use or may still be added.
    fn admits<L: std::hash::Hash>(&self, labels: &L) -> bool {
        let hash = self.hasher.hash_one(labels);
        let mut known_series = self.known_series.lock().unwrap_or_else(PoisonError::into_inner);
        known_series.contains(&hash) || (known_series.len() < SERIES_MAX && known_series.insert(hash))
    }
}

impl ConnectionLabels {
    /// Drops the labels that identify peers.
    fn anonymous(self) -> Self {
        let unknown = WorkloadMetadata::default();
        Self { reporter: self.reporter, ..labels_of(self.request_protocol, self.response_flags, [&unknown, &unknown]) }
    }
}

fn connection_labels(record: &Record) -> ConnectionLabels {
    let mut labels = labels_of(record.protocol, record.flags, [&record.source, &record.destination]);
    labels.reporter = record.reporter.as_str();
    // Only the server's end knows that nothing else secured the connection.
    labels.connection_security_policy = match (record.mutual_tls, record.reporter) {
        (true, _) => "mutual_tls",
        (false, Reporter::Destination) => "none",
        (false, Reporter::Source) => UNKNOWN,
    };
    if let Some(service) = &record.service {
        labels.destination_service = host_of(service);
        service.name().clone_into(&mut labels.destination_service_name);
        labels.destination_service_namespace = service.namespace().to_string();
    } else if let Some(cluster) = unrouted_cluster(record) {
        cluster.clone_into(&mut labels.destination_service);
        cluster.clone_into(&mut labels.destination_service_name);
    }
    labels
}

/// The server chooses the status: an invalid gRPC status must not create a series.
fn grpc_status(record: &Record) -> &'static str {
    const CODES: [&str; 17] =
        ["0", "1", "2", "3", "4", "5", "6", "7", "8", "9", "10", "11", "12", "13", "14", "15", "16"];
    let Some(status) = &record.grpc_status else { return "" };
    status.parse().ok().and_then(|code: usize| CODES.get(code)).unwrap_or(&UNKNOWN)
}

fn labels_of(
    protocol: &'static str,
    flags: &'static str,
    [source, destination]: [&WorkloadMetadata; 2],
) -> ConnectionLabels {
    let known = |value: &str| if value.is_empty() { UNKNOWN.to_owned() } else { value.to_owned() };
    ConnectionLabels {
        reporter: UNKNOWN,
        source_workload: known(workload_of(&source.workload)),
        source_workload_namespace: known(&source.namespace),
        source_principal: known(&source.identity),
        source_app: known(&source.app),
        source_version: known(&source.version),
        source_cluster: known(&source.cluster),
        source_canonical_service: known(&source.canonical_service),
        source_canonical_revision: known(&source.canonical_revision),
        destination_workload: known(workload_of(&destination.workload)),
        destination_workload_namespace: known(&destination.namespace),
        destination_principal: known(&destination.identity),
        destination_app: known(&destination.app),
        destination_version: known(&destination.version),
        destination_cluster: known(&destination.cluster),
        destination_canonical_service: known(&destination.canonical_service),
        destination_canonical_revision: known(&destination.canonical_revision),
        destination_service: UNKNOWN.to_owned(),
        destination_service_name: UNKNOWN.to_owned(),
        destination_service_namespace: UNKNOWN.to_owned(),
        request_protocol: protocol,
        response_flags: flags,
        connection_security_policy: UNKNOWN,
    }
}

#[cfg(test)]
mod tests {
    use prometheus_client::encoding::text::encode;
    use prometheus_client::registry::Registry;

    use mesh::model::Labels;

    use super::*;

    #[test]
    fn a_request_is_counted_under_istios_names_and_series_are_bounded() {
        let metrics = Metrics::default();
        let mut record = Record::begin(Reporter::Source, "http", "reviews:9080".into());
        record.status = 200;
        metrics.request(&record, Duration::ZERO);
        for number in 0..2 * SERIES_MAX {
            record.destination = WorkloadMetadata::of_pod(&format!("reviews-v{number}"), &Labels::new()).into();
            record.grpc_status = Some(format!("{}", number + 17));
            metrics.request(&record, Duration::ZERO);
        }
        let mut registry = Registry::default();
        registry.register("istio_requests", "Requests", metrics.requests.clone());
        let mut text = String::new();
        encode(&mut text, &registry).unwrap();
        assert!(text.contains("istio_requests_total{reporter=\"source\",source_workload=\"unknown\""), "{text:.300}");
        assert!(text.lines().count() < SERIES_MAX + 10);
    }

    #[test]
    fn requests_that_differ_in_what_a_label_is_made_of_have_series_of_their_own() {
        let changes: [fn(&mut Record); 14] = [
            |_| {},
            |record| record.status = 503,
            |record| record.flags = "UH",
            |record| record.protocol = "grpc",
            |record| record.grpc_status = Some("14".to_owned()),
            |record| record.reporter = Reporter::Destination,
            |record| record.mutual_tls = true,
            |record| record.service = "a/b".parse().ok(),
            |record| record.service = "b/a".parse().ok(),
            |record| record.upstream_cluster = "PassthroughCluster".to_owned(),
            |record| record.source = WorkloadMetadata { workload: "web-0".into(), ..Default::default() }.into(),
            |record| record.source = WorkloadMetadata { app: "web".into(), ..Default::default() }.into(),
            |record| record.source = WorkloadMetadata { version: "web".into(), ..Default::default() }.into(),
            |record| record.destination = WorkloadMetadata { app: "web".into(), ..Default::default() }.into(),
        ];
        let records = changes.map(|change| {
            let mut record = Record::begin(Reporter::Source, "http", String::new());
            change(&mut record);
            record
        });
        let metrics = Metrics::default();
        records.iter().chain(&records).for_each(|record| metrics.request(record, Duration::ZERO));
        assert_eq!(records.map(|record| metrics.series_of(&record).requests.get()), [2; 14]);
    }

    fn text(metric: &Family<ConnectionLabels, Counter>) -> String {
        let mut registry = Registry::default();
        registry.register("bytes", "Bytes", metric.clone());
        let mut text = String::new();
        encode(&mut text, &registry).unwrap();
        text.lines().filter(|line| line.starts_with("bytes")).collect::<Vec<_>>().join("\n")
    }

    #[test]
    fn a_connection_that_runs_is_counted_once_under_its_workload() {
        let metrics = Metrics::default();
        let mut record = Record::begin(Reporter::Destination, "tcp", "db:5432".into());
        record.destination = WorkloadMetadata::of_pod("db-0", &Labels::from([("version".into(), "v2".into())])).into();
        for (sent, received) in [(10, 1), (10, 1), (30, 2)] {
            (record.bytes_sent, record.bytes_received) = (sent, received);
            metrics.tcp_progress(&mut record);
        }
        record.bytes_sent = 35;
        metrics.tcp_closed(&mut record);
        let (sent, received) = (text(&metrics.sent), text(&metrics.received));
        assert!(sent.ends_with(" 35") && received.ends_with(" 2"), "{sent} {received}");
        for label in [
            r#"destination_workload="db""#,
            r#"destination_canonical_service="db""#,
            r#"destination_canonical_revision="v2""#,
            r#"source_canonical_service="unknown""#,
            r#"source_canonical_revision="unknown""#,
            r#"connection_security_policy="none""#,
        ] {
            assert!(sent.contains(label), "{label}: {sent}");
        }
    }
}
