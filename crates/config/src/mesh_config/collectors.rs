//! Providers that send to a collector: `opentelemetry`, `zipkin`, and the connection of `envoyOtelAls`.

use std::collections::BTreeMap;
use std::time::Duration;

use federation_crds::Parsed;
use mesh::model::{Collector, CollectorProtocol, ContextFormat, ProviderAddress, TracingProvider};
use serde::Deserialize;

use super::field_reader::{FieldReader, Number, OtherFields};
use super::service::{destination, timeout};

/// Default timeout of one export.
const EXPORT_TIMEOUT: Duration = Duration::from_secs(10);
/// Istio's default for `maxTagLength`.
const MAX_TAG_LENGTH: u32 = 256;
const ZIPKIN_PATH: &str = "/api/v2/spans";

/// The fields of `opentelemetry`, which `envoyOtelAls` shares.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct RawOtlp {
    service: String,
    port: Number,
    max_tag_length: Option<Number>,
    http: Option<RawTransport>,
    grpc: Option<RawTransport>,
    #[serde(flatten)]
    other: OtherFields,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct RawZipkin {
    service: String,
    port: Number,
    max_tag_length: Option<Number>,
    #[serde(default, rename = "enable64bitTraceId")]
    short_trace_ids: bool,
    trace_context_option: Option<RawContext>,
    #[serde(flatten)]
    transport: RawTransport,
}

#[derive(Deserialize)]
enum RawContext {
    #[serde(rename = "USE_B3")]
    B3,
    #[serde(rename = "USE_B3_WITH_W3C_PROPAGATION")]
    B3AndW3c,
}

#[derive(Default, Deserialize)]
struct RawTransport {
    path: Option<String>,
    timeout: Option<Parsed<Duration>>,
    #[serde(default, alias = "initialMetadata")]
    headers: Vec<RawHeader>,
    #[serde(flatten)]
    other: OtherFields,
}

#[derive(Deserialize)]
struct RawHeader {
    name: String,
    value: Option<String>,
    #[serde(flatten)]
    other: OtherFields,
}

impl RawOtlp {
    pub(super) fn tracer(&self, name: &str, path: &str, reader: &mut FieldReader) -> Option<TracingProvider> {
        Some(tracer(name, self.collector("/v1/traces", path, reader)?, ContextFormat::W3c, self.max_tag_length))
    }

    /// `http_path` is the default request path of OTLP over HTTP.
    pub(super) fn collector(&self, http_path: &str, path: &str, reader: &mut FieldReader) -> Option<Collector> {
        reader.other_fields(path, &self.other);
        let destination = reader.checked(path, destination(&self.service, self.port))?;
        match (&self.http, &self.grpc) {
            (Some(_), Some(_)) => {
                reader.invalid(path, "only one of http and grpc can be set", "remove one of the two");
                None
            }
            (Some(http), None) => {
                let path = format!("{path}.http");
                let protocol = CollectorProtocol::OtlpHttp { path: http.request_path(http_path, &path, reader)? };
                http.collector(destination, protocol, &path, reader)
            }
            (None, grpc) => {
                let (default, path) = (RawTransport::default(), format!("{path}.grpc"));
                grpc.as_ref().unwrap_or(&default).collector(destination, CollectorProtocol::OtlpGrpc, &path, reader)
            }
        }
    }
}

impl RawZipkin {
    pub(super) fn tracer(&self, name: &str, path: &str, reader: &mut FieldReader) -> Option<TracingProvider> {
        let destination = reader.checked(path, destination(&self.service, self.port))?;
        let protocol = CollectorProtocol::Zipkin { path: self.transport.request_path(ZIPKIN_PATH, path, reader)? };
        let collector = self.transport.collector(destination, protocol, path, reader)?;
        let context = match self.trace_context_option {
            None | Some(RawContext::B3) => ContextFormat::B3,
            Some(RawContext::B3AndW3c) => ContextFormat::B3AndW3c,
        };
        let tracer = tracer(name, collector, context, self.max_tag_length);
        Some(TracingProvider { short_trace_ids: self.short_trace_ids, ..tracer })
    }
}

/// The provider of `defaultConfig.tracing.zipkin.address`.
pub(super) fn default_zipkin(destination: ProviderAddress, max_tag_length: Option<Number>) -> TracingProvider {
    let protocol = CollectorProtocol::Zipkin { path: ZIPKIN_PATH.to_owned() };
    let collector = Collector { destination, protocol, headers: BTreeMap::new(), timeout: EXPORT_TIMEOUT };
    tracer("zipkin", collector, ContextFormat::B3, max_tag_length)
}

fn tracer(name: &str, collector: Collector, context: ContextFormat, max_tag_length: Option<Number>) -> TracingProvider {
    let max_tag_length = max_tag_length.map(|length| length.0).filter(|length| *length > 0).unwrap_or(MAX_TAG_LENGTH);
    TracingProvider { name: name.to_owned(), collector, context, max_tag_length, short_trace_ids: false }
}

impl RawTransport {
    fn request_path(&self, default: &str, path: &str, reader: &mut FieldReader) -> Option<String> {
        let given = self.path.as_deref().filter(|given| !given.is_empty()).unwrap_or(default);
        if !given.bytes().all(|byte| byte.is_ascii_graphic()) {
            return reader.checked(path, Err(("path", format!("invalid path {given:?}"), "percent-encode the path")));
        }
        Some(format!("/{}", given.strip_prefix('/').unwrap_or(given)))
    }

    fn collector(
        &self,
        destination: ProviderAddress,
        protocol: CollectorProtocol,
        path: &str,
        reader: &mut FieldReader,
    ) -> Option<Collector> {
        reader.other_fields(path, &self.other);
        let timeout = reader.checked(path, timeout(&self.timeout))?;
        let field = if protocol == CollectorProtocol::OtlpGrpc { "initialMetadata" } else { "headers" };
        let mut headers = BTreeMap::new();
        for (index, header) in self.headers.iter().enumerate() {
            let path = format!("{path}.{field}[{index}]");
            reader.other_fields(&path, &header.other);
            let Some(value) = &header.value else { continue };
            let is_token = |byte: u8| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte);
            if header.name.is_empty() || !header.name.bytes().all(is_token) || value.contains(char::is_control) {
                let hint = "use letters, digits and - in the name, and no line breaks in the value";
                reader.invalid(&path, &format!("invalid header {:?}", header.name), hint);
                return None;
            }
            headers.insert(header.name.to_ascii_lowercase(), value.clone());
        }
        let timeout = timeout.filter(|timeout| timeout.as_millis() > 0).unwrap_or(EXPORT_TIMEOUT);
        Some(Collector { destination, protocol, headers, timeout })
    }
}
