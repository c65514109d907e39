//! Istio's standard metrics: the same names, labels and meanings, so that existing dashboards and alerts work.
//!
//! Each metric is a [`Table`], which limits and expires its series. A [`SeriesCache`] in front of the tables lets a request
//! find its series without allocating.

mod head_sizes;
mod labels;
mod moves;
mod overrides;
mod policy;
pub(crate) mod series;
mod series_cache;
mod table;

use std::sync::Arc;
use std::time::{Duration, Instant};

use mesh::model::StandardMetric;
use parking_lot::Mutex;
use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;

use crate::records::access::record::Record;

pub(crate) use head_sizes::HeadSizes;
use labels::{ConnectionLabels, RemoteLabels, RequestLabels};
pub(crate) use moves::MoveMetrics;
use overrides::changes_to;
pub use policy::{MetricEvent, PolicyMetrics};
use series::{Durations, Histogram, Sizes};
use series_cache::{SeriesCache, SeriesKey};
use table::{Found, Table};

/// How often idle series are looked for.
const EXPIRY_INTERVAL: Duration = Duration::from_secs(60);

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

/// The standard metrics of one process; clones share them.
#[derive(Clone)]
pub struct Metrics {
    requests: Table<RequestLabels, series::Counter>,
    duration: Table<RequestLabels, Histogram<Durations>>,
    request_bytes: Table<RequestLabels, Histogram<Sizes>>,
    response_bytes: Table<RequestLabels, Histogram<Sizes>>,
    request_messages: Table<ConnectionLabels, series::Counter>,
    response_messages: Table<ConnectionLabels, series::Counter>,
    sent: Table<ConnectionLabels, series::Counter>,
    received: Table<ConnectionLabels, series::Counter>,
    opened: Table<ConnectionLabels, series::Counter>,
    closed: Table<ConnectionLabels, series::Counter>,
    remote: Table<RemoteLabels, series::Counter>,
    datagrams: Family<DatagramLabels, Counter>,
    /// Events of traffic policies.
    pub policy: PolicyMetrics,
    pub(crate) moves: MoveMetrics,
    label_sets: Gauge,
    overflows: Counter,
    expired: Counter,
    last_expiry: Arc<Mutex<Option<Instant>>>,
    request_series: Arc<SeriesCache<RequestSeries>>,
    connection_series: Arc<SeriesCache<Option<Found<series::Counter>>>>,
}

/// The time series that one request updates; `None` for a disabled metric.
struct RequestSeries {
    requests: Option<Arc<series::Counter>>,
    duration: Option<Arc<Histogram<Durations>>>,
    request_bytes: Option<Arc<Histogram<Sizes>>>,
    response_bytes: Option<Arc<Histogram<Sizes>>>,
    remote: Option<Arc<series::Counter>>,
    is_overflow: bool,
}

impl Default for Metrics {
    fn default() -> Self {
        let label_sets = Gauge::default();
        Self {
            requests: Table::new(&label_sets),
            duration: Table::new(&label_sets),
            request_bytes: Table::new(&label_sets),
            response_bytes: Table::new(&label_sets),
            request_messages: Table::new(&label_sets),
            response_messages: Table::new(&label_sets),
            sent: Table::new(&label_sets),
            received: Table::new(&label_sets),
            opened: Table::new(&label_sets),
            closed: Table::new(&label_sets),
            remote: Table::new(&label_sets),
            datagrams: Family::default(),
            policy: PolicyMetrics::default(),
            moves: MoveMetrics::default(),
            label_sets,
            overflows: Counter::default(),
            expired: Counter::default(),
            last_expiry: Arc::default(),
            request_series: Arc::default(),
            connection_series: Arc::default(),
        }
    }
}

impl Metrics {
    /// Adds the metrics to what the process exposes. Counters get their `_total` from the encoder.
    pub fn register(&self, registry: &telemetry::Registry) {
        registry.register_streamed("istio_requests", "Completed HTTP and gRPC requests", self.requests.clone());
        registry.register_streamed(
            "istio_request_duration_milliseconds",
            "Duration of requests, from the first byte to the last",
            self.duration.clone(),
        );
        registry.register_streamed(
            "istio_request_bytes",
            "Size of requests in bytes, including headers",
            self.request_bytes.clone(),
        );
        registry.register_streamed(
            "istio_response_bytes",
            "Size of responses in bytes, including headers",
            self.response_bytes.clone(),
        );
        registry.register_streamed(
            "istio_request_messages",
            "gRPC messages sent by clients",
            self.request_messages.clone(),
        );
        registry.register_streamed(
            "istio_response_messages",
            "gRPC messages sent by servers",
            self.response_messages.clone(),
        );
        registry.register_streamed(
            "istio_tcp_sent_bytes",
            "Bytes sent to clients on TCP connections and UDP flows",
            self.sent.clone(),
        );
        registry.register_streamed(
            "istio_tcp_received_bytes",
            "Bytes received from clients on TCP connections and UDP flows",
            self.received.clone(),
        );
        registry.register_streamed(
            "istio_tcp_connections_opened",
            "TCP connections and UDP flows opened",
            self.opened.clone(),
        );
        registry.register_streamed(
            "istio_tcp_connections_closed",
            "TCP connections and UDP flows closed",
            self.closed.clone(),
        );
        let help = "Requests and connections that went to another cluster, reported by the client's proxy";
        registry.register_streamed("isthmus_remote_requests", help, self.remote.clone());
        let help = "Label sets in use, summed over the metrics of requests and connections";
        registry.register("isthmus_metrics_series", help, self.label_sets.clone());
        let help = "Requests and connections counted with fewer labels because a metric had too many label sets";
        registry.register("isthmus_metrics_overflows", help, self.overflows.clone());
        let help = "Label sets removed because they were idle";
        registry.register("isthmus_metrics_expired_series", help, self.expired.clone());
        registry.register("isthmus_udp_datagrams", "Datagrams of UDP flows", self.datagrams.clone());
        let build: Family<BuildLabels, Gauge> = registry.make("istio_build", "Always 1; one series for each proxy");
        build.get_or_create(&BuildLabels { component: "proxy", tag: env!("CARGO_PKG_VERSION") }).set(1);
        self.policy.register(registry);
        self.moves.register(registry);
    }

    /// Adds to the datagrams of flows: `to_server` or `to_client`, `carried` or `dropped`.
    pub(crate) fn datagrams(&self, reporter: &'static str, direction: &'static str, result: &'static str, count: u64) {
        self.datagrams.get_or_create(&DatagramLabels { reporter, direction, result }).inc_by(count);
    }

    /// Counts an event of a traffic policy.
    pub fn policy_event(&self, event: MetricEvent, service: &str) {
        self.policy.count(event, service);
    }

    pub(crate) fn request(&self, record: &Record, duration: Duration, heads: HeadSizes) {
        let add = |series: &RequestSeries| {
            series.requests.iter().chain(&series.remote).for_each(|counter| counter.add(1));
            if let Some(durations) = &series.duration {
                durations.observe(u64::try_from(duration.as_micros()).unwrap_or(u64::MAX));
            }
            if let Some(sizes) = &series.request_bytes {
                sizes.observe(u64::from(heads.request) + record.bytes_received);
            }
            if let Some(sizes) = &series.response_bytes {
                sizes.observe(u64::from(heads.response) + record.bytes_sent);
            }
            if series.is_overflow {
                self.overflows.inc();
            }
        };
        self.request_series.with(SeriesKey::of_request(record), || self.series_of(record), add);
    }

    fn series_of(&self, record: &Record) -> RequestSeries {
        fn take<S>(found: Option<Found<S>>, is_overflow: &mut bool) -> Option<Arc<S>> {
            found.inspect(|found| *is_overflow |= found.is_overflow).map(|found| found.series)
        }
        let (changes, overflow) = (|metric| changes_to(metric, record), &mut false);
        RequestSeries {
            requests: take(self.requests.find(record, changes(StandardMetric::RequestCount)), overflow),
            duration: take(self.duration.find(record, changes(StandardMetric::RequestDuration)), overflow),
            request_bytes: take(self.request_bytes.find(record, changes(StandardMetric::RequestSize)), overflow),
            response_bytes: take(self.response_bytes.find(record, changes(StandardMetric::ResponseSize)), overflow),
            remote: take(self.remote_series(record), overflow),
            is_overflow: *overflow,
        }
    }

    fn remote_series(&self, record: &Record) -> Option<Found<series::Counter>> {
        record.remote_reason().and_then(|_| self.remote.find(record, None))
    }

    /// The series for the messages of a gRPC request, and for those of its response. They do not expire while they are held.
    pub(crate) fn grpc_messages(&self, record: &Record) -> [Option<Arc<series::Counter>>; 2] {
        [
            (&self.request_messages, StandardMetric::GrpcRequestMessages),
            (&self.response_messages, StandardMetric::GrpcResponseMessages),
        ]
        .map(|(table, metric)| self.with_counter(table, metric, record, |found| Arc::clone(&found.series)))
    }

    pub(crate) fn tcp_opened(&self, record: &Record) {
        let add = |found: &Found<series::Counter>| {
            found.series.add(1);
            found.is_overflow
        };
        let opened = self.with_counter(&self.opened, StandardMetric::TcpOpenedConnections, record, add);
        if [opened, self.remote_series(record).as_ref().map(add)].contains(&Some(true)) {
            self.overflows.inc();
        }
    }

    /// Counts the bytes that a connection has relayed since the last call.
    pub(crate) fn tcp_progress(&self, record: &mut Record) {
        let [sent, received] = record.take_uncounted_bytes();
        self.with_counter(&self.sent, StandardMetric::TcpSentBytes, record, |found| found.series.add(sent));
        self.with_counter(&self.received, StandardMetric::TcpReceivedBytes, record, |found| found.series.add(received));
    }

    pub(crate) fn tcp_closed(&self, record: &mut Record) {
        self.tcp_progress(record);
        self.with_counter(&self.closed, StandardMetric::TcpClosedConnections, record, |found| found.series.add(1));
    }

    /// Calls `update` with the record's series in the table of `metric`, unless the metric is disabled.
    fn with_counter<T>(
        &self,
        table: &Table<ConnectionLabels, series::Counter>,
        metric: StandardMetric,
        record: &Record,
        update: impl FnOnce(&Found<series::Counter>) -> T,
    ) -> Option<T> {
        let find = || table.find(record, changes_to(metric, record));
        self.connection_series.with(SeriesKey::of_connection(metric, record), find, |found| found.as_ref().map(update))
    }

    /// Removes idle series. It may be called often, and works at most once in [`EXPIRY_INTERVAL`].
    pub(crate) fn expire(&self, now: Instant) {
        let mut last = self.last_expiry.lock();
        if last.is_some_and(|last| now.saturating_duration_since(last) < EXPIRY_INTERVAL) {
            return;
        }
        *last = Some(now);
        // The caches hold series, which keeps them from expiring. Records that overflowed also look for room again.
        self.request_series.clear();
        self.connection_series.clear();
        let of_requests = [
            self.requests.expire(now),
            self.duration.expire(now),
            self.request_bytes.expire(now),
            self.response_bytes.expire(now),
            self.remote.expire(now),
        ];
        let of_connections =
            [&self.request_messages, &self.response_messages, &self.sent, &self.received, &self.opened, &self.closed];
        self.expired.inc_by(of_requests.into_iter().chain(of_connections.map(|table| table.expire(now))).sum());
    }
}

#[cfg(test)]
mod tests;
