//! The fields of a `connectionPool` that have an effect, by kind of upstream.

use federation_crds::istio::destination_rule as crd;

use crate::compile::istio::traffic::objects::Notes;
use crate::finding::codes;

/// The kind of upstream that a policy applies to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::compile::istio::traffic) enum UpstreamKind {
    /// Servers without a sidecar.
    Unmeshed,
    /// Servers of which some have a sidecar: all flows to a sidecar share its connections.
    Meshed,
    /// The application of the local sidecar.
    Application,
}

/// Fields without effect on connections to the application.
const IGNORED_INBOUND_FIELDS: &[(&str, IsSet)] = &[
    ("tcp.tcpKeepalive", |pool| tcp(pool).is_some_and(|tcp| tcp.tcp_keepalive.is_some())),
    ("http.idleTimeout", |pool| http(pool).is_some_and(|http| http.idle_timeout.is_some())),
    ("http.maxConcurrentStreams", |pool| http(pool).is_some_and(|http| http.max_concurrent_streams != 0)),
    ("http.http2KeepAlive", |pool| http(pool).is_some_and(|http| http.http2_keep_alive.is_some())),
    ("http.maxRequestsPerConnection", |pool| http(pool).is_some_and(|http| http.max_requests_per_connection != 0)),
    ("tcp.connectTimeout", |pool| tcp(pool).is_some_and(|tcp| tcp.connect_timeout.is_some())),
    ("tcp.maxConnectionDuration", |pool| tcp(pool).is_some_and(|tcp| tcp.max_connection_duration.is_some())),
    ("tcp.idleTimeout", |pool| tcp(pool).is_some_and(|tcp| tcp.idle_timeout.is_some())),
    ("http.maxRetries", |pool| http(pool).is_some_and(|http| http.max_retries != 0)),
    ("http.h2UpgradePolicy", |pool| {
        http(pool).is_some_and(|http| http.h2_upgrade_policy != crd::UpgradePolicy::Default)
    }),
    ("http.useClientProtocol", |pool| http(pool).is_some_and(|http| http.use_client_protocol)),
];

type IsSet = fn(&crd::ConnectionPool) -> bool;

fn tcp(pool: &crd::ConnectionPool) -> Option<&crd::TcpPool> {
    pool.tcp.as_ref()
}

fn http(pool: &crd::ConnectionPool) -> Option<&crd::HttpPool> {
    pool.http.as_ref()
}

/// Reports fields without effect. Only connections to the application ignore any.
pub(super) fn note(pool: &crd::ConnectionPool, path: &str, upstream: UpstreamKind, notes: &mut Notes<'_>) {
    if upstream != UpstreamKind::Application {
        return;
    }
    let message = "has no effect on connections to the local application";
    let hint = "only maxConnections, http1MaxPendingRequests and http2MaxRequests apply here; set other fields in a \
         DestinationRule";
    for (field, _) in IGNORED_INBOUND_FIELDS.iter().filter(|(_, given)| given(pool)) {
        notes.add(codes::WITHOUT_EFFECT, format!("{path}.{field}"), message, hint);
    }
}
