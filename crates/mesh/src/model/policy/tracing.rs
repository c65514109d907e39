//! Tracing of one workload in one mode (client or server), from Telemetry objects and MeshConfig.

use std::collections::BTreeMap;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::limit::millis;
use super::template::Template;
use crate::model::ProviderAddress;

/// How a proxy propagates trace context and reports spans.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Tracing {
    /// Where spans go.
    pub provider: TracingProvider,
    /// How many of a million new traces are sampled: `randomSamplingPercentage` times 10,000.
    pub sampled_per_million: u32,
    /// `disableSpanReporting`: the context is still propagated.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub disable_span_reporting: bool,
    /// `disableContextPropagation`: spans are still reported, but trace headers are not forwarded.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub disable_context_propagation: bool,
    /// `enableIstioTags: false`: spans have no `istio.*` attributes.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub disable_istio_tags: bool,
    /// Additional attributes of every span, by name.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub custom_tags: BTreeMap<String, CustomTag>,
}

/// An `opentelemetry` or `zipkin` entry of MeshConfig's `extensionProviders`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TracingProvider {
    /// The provider's name.
    pub name: String,
    /// The server that receives the spans.
    pub collector: Collector,
    /// The trace headers that are written. Both formats are always read.
    pub context: ContextFormat,
    /// Maximum length in bytes of the path in a span and of a custom tag's value (default 256).
    pub max_tag_length: u32,
    /// `enable64bitTraceId`: new traces get ids of 64 bits instead of 128.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub short_trace_ids: bool,
}

/// A server that receives batches of spans or log records.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Collector {
    /// Its service and port.
    pub destination: ProviderAddress,
    /// The protocol of exports.
    pub protocol: CollectorProtocol,
    /// Headers, or gRPC metadata, of every export. Names are lower case.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub headers: BTreeMap<String, String>,
    /// Timeout of one export (default 10 s).
    #[serde(with = "millis")]
    pub timeout: Duration,
}

/// How batches are sent to a collector.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum CollectorProtocol {
    /// OTLP over gRPC.
    OtlpGrpc,
    /// OTLP over HTTP, as protobuf.
    OtlpHttp {
        /// The request path (default `/v1/traces`).
        path: String,
    },
    /// Zipkin's JSON, version 2.
    Zipkin {
        /// The request path (default `/api/v2/spans`).
        path: String,
    },
}

/// The headers that carry a trace's context.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ContextFormat {
    /// `traceparent`, for OpenTelemetry providers.
    W3c,
    /// `x-b3-*`, for Zipkin providers (`USE_B3`).
    B3,
    /// Both (`USE_B3_WITH_W3C_PROPAGATION`).
    B3AndW3c,
}

/// The source of a custom tag's value.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum CustomTag {
    /// A fixed value.
    Literal(String),
    /// An environment variable of the proxy.
    Environment {
        /// The variable's name.
        name: String,
        /// The value if the variable is not set; empty = no tag.
        #[serde(default, skip_serializing_if = "String::is_empty")]
        default: String,
    },
    /// A request header.
    Header {
        /// The header's name, in lower case.
        name: String,
        /// The value if the request has no such header; empty = no tag.
        #[serde(default, skip_serializing_if = "String::is_empty")]
        default: String,
    },
    /// An access log format, rendered when the request ends; an empty result = no tag.
    Formatter(Template),
}
