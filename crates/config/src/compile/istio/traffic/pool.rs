//! Circuit breaking (`connectionPool`).

mod ineffective_fields;

use std::time::Duration;

use federation_crds::OptionalField as _;
use federation_crds::istio::destination_rule as crd;
use mesh::model::{ConnectionPool, Http2KeepAlive, TcpKeepAlive};

use super::objects::Notes;

pub(super) use ineffective_fields::UpstreamKind;

/// Envoy's timeout of HTTP/2 pings if only their interval is set.
const PING_TIMEOUT: Duration = Duration::from_secs(20);

/// A count; zero is the same as absent.
pub(super) fn count(value: i64) -> Option<u32> {
    u32::try_from(value).ok().filter(|value| *value > 0)
}

/// `connectionPool`; absent fields mean no limit.
pub(super) fn pool(
    spec: &crd::ConnectionPool,
    path: &str,
    upstream: UpstreamKind,
    notes: &mut Notes<'_>,
) -> ConnectionPool {
    ineffective_fields::note(spec, path, upstream, notes);
    let mut pool = ConnectionPool::default();
    if let Some(tcp) = &spec.tcp {
        pool.max_connections = count(tcp.max_connections);
        pool.connect_timeout = tcp.connect_timeout.value().unwrap_or(pool.connect_timeout);
        pool.max_connection_duration = tcp.max_connection_duration.value();
        pool.tcp_idle_timeout = tcp.idle_timeout.value();
        pool.keep_alive = tcp.tcp_keepalive.as_ref().map(keep_alive);
    }
    if let Some(http) = &spec.http {
        pool.max_pending_requests = count(http.http1_max_pending_requests);
        pool.max_requests = count(http.http2_max_requests);
        pool.max_requests_per_connection = count(http.max_requests_per_connection);
        pool.max_retries = count(http.max_retries);
        pool.http_idle_timeout = http.idle_timeout.value();
        pool.upgrade_to_http2 = match http.h2_upgrade_policy {
            crd::UpgradePolicy::Default => None,
            crd::UpgradePolicy::DoNotUpgrade => Some(false),
            crd::UpgradePolicy::Upgrade => Some(true),
        };
        pool.use_client_protocol = http.use_client_protocol;
        pool.max_concurrent_streams = count(http.max_concurrent_streams);
        pool.http2_keep_alive = http.http2_keep_alive.as_ref().and_then(pings);
    }
    pool
}

fn keep_alive(spec: &crd::TcpKeepalive) -> TcpKeepAlive {
    TcpKeepAlive { probes: count(spec.probes), time: spec.time.value(), interval: spec.interval.value() }
}

/// HTTP/2 pings; `None` without an interval.
fn pings(spec: &crd::Http2KeepAlive) -> Option<Http2KeepAlive> {
    Some(Http2KeepAlive { interval: spec.interval.value()?, timeout: spec.timeout.value().unwrap_or(PING_TIMEOUT) })
}
