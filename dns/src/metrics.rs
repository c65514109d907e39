//! The shim's metrics.

use std::borrow::Cow;
use std::net::SocketAddr;
use std::time::Duration;

use hickory_proto::op::ResponseCode;
use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::histogram::Histogram;

#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
struct QueryLabels {
    /// `clusterset` or `cluster`: a `.local` zone of the shim. `forward`: any other name. `invalid`: a malformed query.
    zone: &'static str,
    /// Response code, such as `NOERROR` or `NXDOMAIN`.
    rcode: Cow<'static, str>,
    /// `udp` or `tcp`.
    proto: &'static str,
}

#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
struct ZoneLabels {
    /// `clusterset` or `cluster`: a `.local` zone of the shim. `forward`: any other name. `invalid`: a malformed query.
    zone: &'static str,
}

#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
struct CacheLabels {
    /// `hit`: answered from the cache. `miss`: forwarded to a name server. `stale`: answered with an expired response
    /// because the name servers fail. `joined`: waited for an identical query in flight.
    result: &'static str,
}

#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
struct UpstreamLabels {
    /// `ip:port` of the name server.
    server: String,
    /// `udp` or `tcp`: the server answered over that protocol. `refused`: it answered SERVFAIL, REFUSED or NOTIMP.
    /// `timeout`: it did not answer in time. `error`: any other failure.
    result: &'static str,
}

#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
struct ServerLabels {
    /// `ip:port` of the name server.
    server: String,
}

/// The result of a cache lookup for a forwarded query.
#[derive(Debug, Clone, Copy)]
pub(crate) enum CacheResult {
    /// A fresh response.
    Hit,
    /// Nothing; upstreams are queried.
    Miss,
    /// An expired response, because upstreams fail.
    Stale,
    /// The same query is already in flight.
    Joined,
}

/// Queries by zone (`clusterset`, `cluster`, `forward`, or `invalid` for malformed queries), rcode and protocol, with their
/// durations; cache results and upstream results. Labels never contain queried names, because clients choose those.
#[derive(Debug, Clone)]
pub struct Metrics {
    queries: Family<QueryLabels, Counter>,
    durations: Family<ZoneLabels, Histogram, fn() -> Histogram>,
    cache: Family<CacheLabels, Counter>,
    upstream: Family<UpstreamLabels, Counter>,
    upstream_durations: Family<ServerLabels, Histogram, fn() -> Histogram>,
    refused_connections: Counter,
}

fn histogram() -> Histogram {
    Histogram::new([0.0001, 0.0005, 0.001, 0.005, 0.01, 0.05, 0.1, 0.5, 1.0, 2.5, 5.0])
}

impl Metrics {
    /// Registers the metrics.
    pub fn register(registry: &telemetry::Registry) -> Self {
        let constructor: fn() -> Histogram = histogram;
        Self {
            queries: registry.make("isthmus_dns_queries", "Queries answered"),
            durations: registry.register(
                "isthmus_dns_query_duration_seconds",
                "Time taken to answer a query",
                Family::new_with_constructor(constructor),
            ),
            cache: registry.make("isthmus_dns_cache", "Forwarded queries, by cache result"),
            upstream: registry.make("isthmus_dns_upstream", "Queries sent to upstream name servers"),
            upstream_durations: registry.register(
                "isthmus_dns_upstream_duration_seconds",
                "Response time of upstream name servers",
                Family::new_with_constructor(constructor),
            ),
            refused_connections: registry
                .make("isthmus_dns_refused_connections", "Client TCP connections that exceeded a connection limit"),
        }
    }

    pub(crate) fn record(&self, zone: &'static str, proto: &'static str, code: ResponseCode, took: Duration) {
        self.queries.get_or_create(&QueryLabels { zone, rcode: rcode(code), proto }).inc();
        self.durations.get_or_create(&ZoneLabels { zone }).observe(took.as_secs_f64());
    }

    pub(crate) fn cache(&self, cached: CacheResult) {
        let result = match cached {
            CacheResult::Hit => "hit",
            CacheResult::Miss => "miss",
            CacheResult::Stale => "stale",
            CacheResult::Joined => "joined",
        };
        self.cache.get_or_create(&CacheLabels { result }).inc();
    }

    pub(crate) fn upstream(&self, server: SocketAddr, result: &'static str, took: Duration) {
        let server = server.to_string();
        self.upstream.get_or_create(&UpstreamLabels { server: server.clone(), result }).inc();
        self.upstream_durations.get_or_create(&ServerLabels { server }).observe(took.as_secs_f64());
    }

    pub(crate) fn refused_connection(&self) {
        self.refused_connections.inc();
    }
}

/// The code as dig prints it.
fn rcode(code: ResponseCode) -> Cow<'static, str> {
    match code {
        ResponseCode::NoError => "NOERROR".into(),
        ResponseCode::FormErr => "FORMERR".into(),
        ResponseCode::ServFail => "SERVFAIL".into(),
        ResponseCode::NXDomain => "NXDOMAIN".into(),
        ResponseCode::NotImp => "NOTIMP".into(),
        ResponseCode::Refused => "REFUSED".into(),
        ResponseCode::BADVERS => "BADVERS".into(),
        // Upstreams choose the code; few codes exist, so the number of labels is bounded.
        other => format!("RCODE{}", u16::from(other)).into(),
    }
}
