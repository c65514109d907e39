//! What a collector's response means for a batch, by the [OTLP specification](https://opentelemetry.io/docs/specs/otlp/).
//! Pure. Zipkin defines no retries, so the rules of OTLP over HTTP apply to it too.

use std::time::{Duration, SystemTime};

use backoff::retry_after;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD_NO_PAD;
use bytes::Bytes;
use http::header::CONTENT_TYPE;
use http::{HeaderMap, HeaderName, HeaderValue, StatusCode};
use mesh::model::CollectorProtocol;
use percent_encoding::percent_decode;
use prost::Message as _;

use super::protocol::GRPC_PREFIX;
use crate::http::body;

/// A collector's response.
#[derive(Debug, Default)]
pub(super) struct Reply {
    pub(super) status: StatusCode,
    pub(super) headers: HeaderMap,
    /// Empty if the body is too large or was interrupted.
    pub(super) body: Bytes,
    pub(super) trailers: Option<HeaderMap>,
    /// Whether the connection or stream failed before the end of the body.
    pub(super) is_interrupted: bool,
}

/// The collector took the batch, which must not be sent again even if some items were rejected.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Accepted {
    pub(super) rejected: u64,
    /// The collector's explanation or warning; usually empty.
    pub(super) message: String,
}

/// The collector did not take the batch.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Failure {
    /// The label under which the items are counted if they are dropped.
    pub(super) reason: &'static str,
    /// For the log. It can contain any text of the collector.
    pub(super) error: String,
    pub(super) retry: Retry,
}

/// Whether a batch may be sent again.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Retry {
    Never,
    /// After the delay that the collector asked for; zero if it did not ask.
    After(Duration),
}

impl Failure {
    /// A failure without a verdict of the collector.
    pub(super) fn transient(reason: &'static str, error: String) -> Self {
        Self { reason, error, retry: Retry::After(Duration::ZERO) }
    }

    fn rejected(what: &str, message: &str, retry: Retry) -> Self {
        let colon = if message.trim().is_empty() { "" } else { ": " };
        let message = message.trim();
        Self { reason: "rejected", error: format!("the response {what}{colon}{message}"), retry }
    }
}

/// Decides what became of a batch.
pub(super) fn interpret(protocol: &CollectorProtocol, reply: &Reply, now: SystemTime) -> Result<Accepted, Failure> {
    match protocol {
        _ if !reply.status.is_success() => Err(http_failure(reply, now)),
        CollectorProtocol::Zipkin { .. } => Ok(Accepted::default()),
        CollectorProtocol::OtlpHttp { .. } => Ok(accepted(&reply.body)),
        CollectorProtocol::OtlpGrpc => interpret_grpc(reply),
    }
}

fn accepted(message: &[u8]) -> Accepted {
    let partial = ExportResponse::decode(message).unwrap_or_default().partial_success.unwrap_or_default();
    let message = String::from_utf8_lossy(&partial.error_message).into_owned();
    Accepted { rejected: partial.rejected.try_into().unwrap_or(0), message }
}

/// gRPC maps the same statuses to `UNAVAILABLE`, so this also covers a proxy in front of a gRPC collector.
fn http_failure(reply: &Reply, now: SystemTime) -> Failure {
    let is_protobuf = text(&reply.headers, &CONTENT_TYPE).is_some_and(|it| it.starts_with("application/x-protobuf"));
    let status = is_protobuf.then(|| Status::decode(&reply.body[..]).ok()).flatten();
    let retry = match reply.status.as_u16() {
        429 | 502 | 503 | 504 => {
            let asked = retry_after(&reply.headers, now).or_else(|| status.as_ref()?.retry_delay());
            Retry::After(asked.unwrap_or_default())
        }
        _ => Retry::Never,
    };
    let message = String::from_utf8_lossy(status.as_ref().map_or(&reply.body[..], |status| &status.message[..]));
    Failure::rejected(&format!("has status {}", reply.status.as_u16()), &message, retry)
}

fn text<'a>(headers: &'a HeaderMap, name: &HeaderName) -> Option<&'a str> {
    str::from_utf8(headers.get(name)?.as_bytes()).ok()
}

fn interpret_grpc(reply: &Reply) -> Result<Accepted, Failure> {
    // A response without a message has its status among the headers.
    let mut candidates = reply.trailers.iter().chain([&reply.headers]);
    let Some((code, fields)) = candidates.find_map(|fields| Some((body::grpc_status(fields)?, fields))) else {
        return Err(match reply.is_interrupted {
            true => Failure::transient("unreachable", "the response was interrupted".to_owned()),
            false => Failure::rejected("is not gRPC", "", Retry::Never),
        });
    };
    let asked = fields.get("grpc-status-details-bin").and_then(decode_details).and_then(|status| status.retry_delay());
    let retry = match code.as_str() {
        "0" => return Ok(accepted(reply.body.get(GRPC_PREFIX..).unwrap_or_default())),
        // CANCELLED, DEADLINE_EXCEEDED, ABORTED, OUT_OF_RANGE, UNAVAILABLE and DATA_LOSS.
        "1" | "4" | "10" | "11" | "14" | "15" => Retry::After(asked.unwrap_or_default()),
        // RESOURCE_EXHAUSTED without a `RetryInfo` is permanent, such as for a message that is too large.
        "8" => asked.map_or(Retry::Never, Retry::After),
        _ => Retry::Never,
    };
    let message = fields.get("grpc-message").map(|message| percent_decode(message.as_bytes()).decode_utf8_lossy());
    Err(Failure::rejected(&format!("has gRPC status {code}"), &message.unwrap_or_default(), retry))
}

/// gRPC's binary headers are base64, with or without padding.
fn decode_details(value: &HeaderValue) -> Option<Status> {
    let bytes = STANDARD_NO_PAD.decode(String::from_utf8_lossy(value.as_bytes()).trim_end_matches('=')).ok()?;
    Status::decode(&bytes[..]).ok()
}

/// OTLP's response to an export of traces or logs.
#[derive(prost::Message)]
struct ExportResponse {
    #[prost(message, optional, tag = "1")]
    partial_success: Option<PartialSuccess>,
}

/// Texts are read as bytes, so that invalid UTF-8 does not hide the other fields.
#[derive(prost::Message)]
struct PartialSuccess {
    #[prost(int64, tag = "1")]
    rejected: i64,
    #[prost(bytes = "vec", tag = "2")]
    error_message: Vec<u8>,
}

/// `google.rpc.Status`.
#[derive(prost::Message)]
struct Status {
    #[prost(bytes = "vec", tag = "2")]
    message: Vec<u8>,
    #[prost(message, repeated, tag = "3")]
    details: Vec<Any>,
}

/// `google.protobuf.Any`.
#[derive(prost::Message)]
struct Any {
    #[prost(string, tag = "1")]
    type_url: String,
    #[prost(bytes = "vec", tag = "2")]
    value: Vec<u8>,
}

/// `google.rpc.RetryInfo`.
#[derive(prost::Message)]
struct RetryInfo {
    #[prost(message, optional, tag = "1")]
    retry_delay: Option<Delay>,
}

/// `google.protobuf.Duration`.
#[derive(prost::Message)]
struct Delay {
    #[prost(int64, tag = "1")]
    seconds: i64,
    #[prost(int32, tag = "2")]
    nanos: i32,
}

impl Status {
    /// The delay of its `RetryInfo`, if it has one. A missing or negative delay is zero.
    fn retry_delay(&self) -> Option<Duration> {
        let info = self.details.iter().find(|detail| detail.type_url.ends_with("/google.rpc.RetryInfo"))?;
        let Delay { seconds, nanos } = RetryInfo::decode(&info.value[..]).ok()?.retry_delay.unwrap_or_default();
        Some(Duration::new(seconds.try_into().unwrap_or(0), nanos.try_into().unwrap_or(0)))
    }
}

#[cfg(test)]
mod tests;
