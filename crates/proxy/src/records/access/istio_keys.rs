//! The access log with the keys of Istio's JSON encoding, for pipelines that were built on them.

use serde_json::{Value, json};

use super::record::Record;

/// Every key is there, as in Envoy; what does not apply or is not recorded is null.
pub(super) fn istio_line(record: &Record) -> Value {
    let text = |text: &str| if text.is_empty() { Value::Null } else { text.into() };
    json!({
        "start_time": record.time,
        "method": record.method.as_ref().map(http::Method::as_str),
        "path": text(&record.path),
        "protocol": record.http_protocol(),
        "response_code": record.status,
        "response_flags": record.flags,
        "response_code_details": text(&record.response_code_details),
        "connection_termination_details": null,
        "upstream_transport_failure_reason": record.error,
        "bytes_received": record.bytes_received,
        "bytes_sent": record.bytes_sent,
        "duration": record.duration_ms,
        "upstream_service_time": null,
        "x_forwarded_for": text(&record.x_forwarded_for),
        "user_agent": text(&record.user_agent),
        "request_id": text(&record.request_id),
        "authority": text(&record.authority),
        "upstream_host": text(&record.upstream),
        "upstream_cluster": text(&record.upstream_cluster),
        "upstream_local_address": null,
        "downstream_local_address": null,
        "downstream_remote_address": record.downstream_remote_address,
        "requested_server_name": null,
        "route_name": text(&record.route),
    })
}
