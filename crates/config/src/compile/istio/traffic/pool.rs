//! Circuit breaking (`connectionPool`), and durations.

mod ineffective_fields;

use std::time::Duration;

use federation_crds::istio::destination_rule as crd;
use federation_crds::istio::parse_duration;
use mesh::model::{ConnectionPool, Http2KeepAlive, TcpKeepAlive};

use super::objects::Notes;

pub(super) use ineffective_fields::UpstreamKind;

/// Envoy's timeout of HTTP/2 pings if only their interval is set.
const PING_TIMEOUT: Duration = Duration::from_secs(20);

/// Parses a validated duration.
pub(super) fn duration(text: &Option<String>, path: &str, notes: &mut Notes<'_>) -> Option<Duration> {
    let text = text.as_ref().filter(|text| !text.is_empty())?;
    parse_duration(text).map_err(|why| notes.not_compiled(path, why)).ok()
}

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
        let path = format!("{path}.tcp");
        pool.max_connections = count(tcp.max_connections);
        pool.connect_timeout =
            duration(&tcp.connect_timeout, &format!("{path}.connectTimeout"), notes).unwrap_or(pool.connect_timeout);
        pool.max_connection_duration =
            duration(&tcp.max_connection_duration, &format!("{path}.maxConnectionDuration"), notes);
        pool.tcp_idle_timeout = duration(&tcp.idle_timeout, &format!("{path}.idleTimeout"), notes);
        pool.keep_alive = tcp.tcp_keepalive.as_ref().map(|found| keep_alive(found, &path, notes));
    }
    if let Some(http) = &spec.http {
        let path = format!("{path}.http");
        pool.max_pending_requests = count(http.http1_max_pending_requests);
        pool.max_requests = count(http.http2_max_requests);
        pool.max_requests_per_connection = count(http.max_requests_per_connection);
        pool.max_retries = count(http.max_retries);
        pool.http_idle_timeout = duration(&http.idle_timeout, &format!("{path}.idleTimeout"), notes);
        pool.upgrade_to_http2 = match http.h2_upgrade_policy {
            crd::UpgradePolicy::Default => None,
            crd::UpgradePolicy::DoNotUpgrade => Some(false),
            crd::UpgradePolicy::Upgrade => Some(true),
        };
        pool.use_client_protocol = http.use_client_protocol;
        pool.max_concurrent_streams = count(http.max_concurrent_streams);
        pool.http2_keep_alive = http.http2_keep_alive.as_ref().and_then(|found| pings(found, &path, notes));
    }
    pool
}

fn keep_alive(spec: &crd::TcpKeepalive, path: &str, notes: &mut Notes<'_>) -> TcpKeepAlive {
    TcpKeepAlive {
        probes: count(spec.probes),
        time: duration(&spec.time, &format!("{path}.tcpKeepalive.time"), notes),
        interval: duration(&spec.interval, &format!("{path}.tcpKeepalive.interval"), notes),
    }
}

/// HTTP/2 pings; `None` without an interval.
fn pings(spec: &crd::Http2KeepAlive, path: &str, notes: &mut Notes<'_>) -> Option<Http2KeepAlive> {
    let interval = duration(&spec.interval, &format!("{path}.http2KeepAlive.interval"), notes)?;
    let timeout = duration(&spec.timeout, &format!("{path}.http2KeepAlive.timeout"), notes);
    Some(Http2KeepAlive { interval, timeout: timeout.unwrap_or(PING_TIMEOUT) })
}
