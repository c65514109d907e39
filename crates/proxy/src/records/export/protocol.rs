//! The request that carries a batch to a collector, and what its response means.

use http::header::{CONTENT_TYPE, TE};
use http::{HeaderValue, Request, Response, Version};
use http_body_util::{BodyExt, Limited};
use mesh::model::{Collector, CollectorProtocol};
use prost::Message as _;

use super::protobuf::{Message, field_len};
use crate::http::body::{self, Body};

/// Maximum size of a collector's response.
const RESPONSE_MAX: usize = 64 * 1024;
/// The flag and the length before a gRPC message.
const GRPC_PREFIX: usize = 5;
/// A context that is not sampled, so that the collector's sidecar and any gateway on the way report no span of an export.
const NOT_SAMPLED: &str = "00-00000000000000000000000000000001-0000000000000001-00";

/// What a batch consists of.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Signal {
    /// Spans.
    Traces,
    /// Access log entries.
    Logs,
}

/// The request for a batch of encoded `items`.
pub(super) fn request(
    collector: &Collector,
    signal: Signal,
    resource: &[u8],
    items: &[u8],
) -> Result<Request<Body>, http::Error> {
    let mut bytes = Vec::with_capacity(resource.len() + items.len() + 64);
    let (path, content_type) = match &collector.protocol {
        CollectorProtocol::OtlpGrpc => {
            bytes.extend([0; GRPC_PREFIX]);
            write_otlp(resource, items, &mut bytes);
            let length = u32::try_from(bytes.len() - GRPC_PREFIX).unwrap_or(u32::MAX);
            bytes[1..GRPC_PREFIX].copy_from_slice(&length.to_be_bytes());
            let path = match signal {
                Signal::Traces => "/opentelemetry.proto.collector.trace.v1.TraceService/Export",
                Signal::Logs => "/opentelemetry.proto.collector.logs.v1.LogsService/Export",
            };
            (path, "application/grpc")
        }
        CollectorProtocol::OtlpHttp { path } => {
            write_otlp(resource, items, &mut bytes);
            (path.as_str(), "application/x-protobuf")
        }
        CollectorProtocol::Zipkin { path } => {
            bytes.push(b'[');
            bytes.extend_from_slice(items.strip_suffix(b",").unwrap_or(items));
            bytes.push(b']');
            (path.as_str(), "application/json")
        }
    };
    let uri = http::Uri::builder()
        .scheme("http")
        .authority(collector.destination.authority())
        .path_and_query(path)
        .build()?;
    let mut request = Request::post(uri);
    for (name, value) in &collector.headers {
        request = request.header(name, value);
    }
    if collector.protocol == CollectorProtocol::OtlpGrpc {
        request = request.version(Version::HTTP_2).header(TE, "trailers");
    }
    let length = bytes.len();
    let mut request = request.body(body::full(bytes))?;
    let headers = request.headers_mut();
    headers.insert(CONTENT_TYPE, HeaderValue::from_static(content_type));
    headers.insert(http::header::CONTENT_LENGTH, length.into());
    headers.insert("traceparent", HeaderValue::from_static(NOT_SAMPLED));
    Ok(request)
}

/// An export request with one resource and one scope. Traces and logs have the same field numbers.
fn write_otlp(resource: &[u8], items: &[u8], bytes: &mut Vec<u8>) {
    let mut message = Message(bytes);
    message.header(1, field_len(resource.len()) + field_len(items.len()));
    message.bytes(1, resource);
    message.bytes(2, items);
}

/// OTLP's response to an export of traces or logs.
#[derive(prost::Message)]
struct ExportResponse {
    #[prost(message, optional, tag = "1")]
    partial_success: Option<PartialSuccess>,
}

#[derive(prost::Message)]
struct PartialSuccess {
    #[prost(uint64, tag = "1")]
    rejected: u64,
}

/// How many items the collector rejected of a batch that it accepted, or why it did not accept the batch.
pub(super) async fn read_response(protocol: &CollectorProtocol, response: Response<Body>) -> Result<u64, String> {
    let (head, body) = response.into_parts();
    let collected = Limited::new(body, RESPONSE_MAX).collect().await;
    if !head.status.is_success() {
        return Err(format!("the response has status {}", head.status.as_u16()));
    }
    let collected = collected.map_err(|error| format!("the response cannot be read: {error}"))?;
    let grpc_status = collected.trailers().and_then(body::grpc_status).or_else(|| body::grpc_status(&head.headers));
    let bytes = collected.to_bytes();
    let message = match (protocol, grpc_status.as_deref()) {
        (CollectorProtocol::Zipkin { .. }, _) => return Ok(0),
        (CollectorProtocol::OtlpHttp { .. }, _) => &bytes[..],
        (CollectorProtocol::OtlpGrpc, Some("0")) => bytes.get(GRPC_PREFIX..).unwrap_or_default(),
        (CollectorProtocol::OtlpGrpc, Some(status)) => return Err(format!("the response has gRPC status {status}")),
        (CollectorProtocol::OtlpGrpc, None) => return Err("the response is not gRPC".to_owned()),
    };
    let partial = ExportResponse::decode(message).ok().and_then(|response| response.partial_success);
    Ok(partial.map_or(0, |partial| partial.rejected))
}
