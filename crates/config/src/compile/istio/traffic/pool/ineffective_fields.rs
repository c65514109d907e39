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

/// Reports fields without effect. Only connections to the application ignore any.
pub(super) fn note(pool: &crd::ConnectionPool, path: &str, upstream: UpstreamKind, notes: &mut Notes<'_>) {
    if upstream != UpstreamKind::Application {
        return;
    }
    let tcp = pool.tcp.clone().unwrap_or_default();
    let http = pool.http.clone().unwrap_or_default();
    let ignored = [
        ("tcp.tcpKeepalive", tcp.tcp_keepalive.is_some()),
        ("http.idleTimeout", http.idle_timeout.is_some()),
        ("http.maxConcurrentStreams", http.max_concurrent_streams != 0),
        ("http.http2KeepAlive", http.http2_keep_alive.is_some()),
        ("http.maxRequestsPerConnection", http.max_requests_per_connection != 0),
        ("tcp.connectTimeout", tcp.connect_timeout.is_some()),
        ("tcp.maxConnectionDuration", tcp.max_connection_duration.is_some()),
        ("tcp.idleTimeout", tcp.idle_timeout.is_some()),
        ("http.maxRetries", http.max_retries != 0),
        ("http.h2UpgradePolicy", http.h2_upgrade_policy != crd::UpgradePolicy::Default),
        ("http.useClientProtocol", http.use_client_protocol),
    ];
    let message = "has no effect on connections to the local application";
    let hint = "only maxConnections, http1MaxPendingRequests and http2MaxRequests apply here; set other fields in a \
         DestinationRule";
    for (field, _) in ignored.iter().filter(|(_, given)| *given) {
        notes.add(codes::WITHOUT_EFFECT, format!("{path}.{field}"), message, hint);
    }
}
