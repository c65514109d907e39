//! Circuit breaking (`connectionPool`).

use crate::error::FieldErrors;
use crate::istio::destination_rule::{ConnectionPool, HttpPool, TcpPool, UpgradePolicy};
use crate::validate::traffic;

pub(in crate::validate) fn check(path: &str, pool: &Option<ConnectionPool>, errors: &mut FieldErrors) {
    let Some(pool) = pool else { return };
    if pool.tcp.is_none() && pool.http.is_none() {
        errors.add(
            path,
            "tcp or http is required",
            "add one, such as tcp: {maxConnections: 100}, or remove connectionPool",
        );
    }
    if let Some(tcp) = &pool.tcp {
        check_tcp(&format!("{path}.tcp"), tcp, errors);
    }
    if let Some(http) = &pool.http {
        check_http(&format!("{path}.http"), http, errors);
    }
}

fn check_tcp(path: &str, tcp: &TcpPool, errors: &mut FieldErrors) {
    traffic::count(format!("{path}.maxConnections"), tcp.max_connections, errors);
    errors.check_some(&format!("{path}.connectTimeout"), &tcp.connect_timeout, traffic::duration);
    errors.check_some(&format!("{path}.maxConnectionDuration"), &tcp.max_connection_duration, traffic::duration);
    // Zero switches the limit off.
    errors.check_some(&format!("{path}.idleTimeout"), &tcp.idle_timeout, traffic::duration_or_zero);
    let Some(keep_alive) = &tcp.tcp_keepalive else { return };
    traffic::count(format!("{path}.tcpKeepalive.probes"), keep_alive.probes, errors);
    errors.check_some(&format!("{path}.tcpKeepalive.time"), &keep_alive.time, traffic::duration);
    errors.check_some(&format!("{path}.tcpKeepalive.interval"), &keep_alive.interval, traffic::duration);
}

fn check_http(path: &str, http: &HttpPool, errors: &mut FieldErrors) {
    traffic::count(format!("{path}.http1MaxPendingRequests"), http.http1_max_pending_requests, errors);
    traffic::count(format!("{path}.http2MaxRequests"), http.http2_max_requests, errors);
    traffic::count(format!("{path}.maxRequestsPerConnection"), http.max_requests_per_connection, errors);
    traffic::count(format!("{path}.maxRetries"), http.max_retries, errors);
    traffic::count(format!("{path}.maxConcurrentStreams"), http.max_concurrent_streams, errors);
    errors.check_some(&format!("{path}.idleTimeout"), &http.idle_timeout, traffic::duration);
    if http.h2_upgrade_policy == UpgradePolicy::Upgrade && http.use_client_protocol {
        errors.add(
            format!("{path}.useClientProtocol"),
            "must not be true when h2UpgradePolicy is UPGRADE",
            "remove one of the two: UPGRADE sets the protocol regardless of what the client uses",
        );
    }
    let Some(pings) = &http.http2_keep_alive else { return };
    errors.check_some(&format!("{path}.http2KeepAlive.interval"), &pings.interval, traffic::duration);
    errors.check_some(&format!("{path}.http2KeepAlive.timeout"), &pings.timeout, traffic::duration);
}
