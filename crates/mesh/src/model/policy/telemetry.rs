//! The telemetry of one workload, from Telemetry objects and MeshConfig: tracing, access logs and metric overrides.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, OnceLock};

use http::HeaderName;
use serde::{Deserialize, Serialize};

use super::attribute::Attribute;
use super::expression::Expression;
use super::template::Template;
use super::tracing::{Collector, CustomTag, Tracing};
use crate::model::derived::Derived;

/// The telemetry of one workload, with inheritance resolved. A mode without settings has the default access log, the
/// standard metrics and no tracing.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
pub struct Telemetry {
    /// Outbound traffic of a sidecar, and all traffic of an ingress or egress gateway.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub client: Option<Arc<TelemetrySettings>>,
    /// Inbound traffic of a sidecar.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub server: Option<Arc<TelemetrySettings>>,
}

impl Telemetry {
    /// Whether nothing is configured.
    pub fn is_default(&self) -> bool {
        self.client.is_none() && self.server.is_none()
    }
}

/// The telemetry of one workload in one mode, client or server.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
pub struct TelemetrySettings {
    /// `None`: no spans, and trace headers pass unchanged.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tracing: Option<Arc<Tracing>>,
    /// `None`: the default access log. Empty: access logging is disabled.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub access_logs: Option<Vec<AccessLogSettings>>,
    /// Changes to the standard metrics; at most one entry for each metric.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub metrics: Vec<MetricOverride>,
    /// Caches [`Self::request_parts`].
    #[serde(skip)]
    pub derived: Derived,
}

/// One access log of a proxy.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct AccessLogSettings {
    /// Where entries go.
    pub output: LogOutput,
    /// The content of an entry.
    #[serde(default)]
    pub format: LogFormat,
    /// `omitEmptyValues`: a missing value is empty in text instead of `-`, and its key is left out of JSON.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub omit_empty_values: bool,
    /// Only requests and connections for which this is true are logged.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub filter: Option<Expression>,
}

/// Where the entries of an access log go.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum LogOutput {
    /// The proxy's standard output.
    Stdout,
    /// The proxy's standard error.
    Stderr,
    /// Appended to the file with this absolute path.
    File(String),
    /// An OTLP collector (`envoyOtelAls`). The formatted entry is the body of a log record.
    Collector {
        /// The server that receives the log records.
        collector: Box<Collector>,
        /// The resource attribute `log_name`.
        log_name: String,
        /// Attributes of each log record.
        #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
        attributes: BTreeMap<String, Template>,
    },
}

/// The content of an access log entry.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum LogFormat {
    /// The proxy's own JSON object.
    #[default]
    Default,
    /// A line of text.
    Text(Template),
    /// A JSON object with these keys.
    Json(BTreeMap<String, JsonTemplate>),
}

/// A value in a JSON access log format.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(untagged)]
pub enum JsonTemplate {
    /// A string with operators. A single operator keeps the type of its value.
    Text(Template),
    /// A nested object.
    Object(BTreeMap<String, JsonTemplate>),
    /// A list.
    List(Vec<JsonTemplate>),
    /// A number, a boolean or null.
    Constant(serde_json::Value),
}

impl JsonTemplate {
    /// All the strings in it.
    pub fn templates(&self) -> Vec<&Template> {
        match self {
            Self::Text(template) => vec![template],
            Self::Object(members) => members.values().flat_map(Self::templates).collect(),
            Self::List(elements) => elements.iter().flat_map(Self::templates).collect(),
            Self::Constant(_) => Vec::new(),
        }
    }
}

impl AccessLogSettings {
    /// All the templates of its format and its output.
    pub fn templates(&self) -> Vec<&Template> {
        let mut templates = match &self.format {
            LogFormat::Default => Vec::new(),
            LogFormat::Text(template) => vec![template],
            LogFormat::Json(members) => members.values().flat_map(JsonTemplate::templates).collect(),
        };
        if let LogOutput::Collector { attributes, .. } = &self.output {
            templates.extend(attributes.values());
        }
        templates
    }
}

/// Istio's standard metrics.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum StandardMetric {
    /// `istio_requests_total`.
    RequestCount,
    /// `istio_request_duration_milliseconds`.
    RequestDuration,
    /// `istio_request_bytes`.
    RequestSize,
    /// `istio_response_bytes`.
    ResponseSize,
    /// `istio_tcp_connections_opened_total`.
    TcpOpenedConnections,
    /// `istio_tcp_connections_closed_total`.
    TcpClosedConnections,
    /// `istio_tcp_sent_bytes_total`.
    TcpSentBytes,
    /// `istio_tcp_received_bytes_total`.
    TcpReceivedBytes,
    /// `istio_request_messages_total`.
    GrpcRequestMessages,
    /// `istio_response_messages_total`.
    GrpcResponseMessages,
}

impl StandardMetric {
    /// All of them, in the order of their declaration.
    pub const ALL: [Self; 10] = [
        Self::RequestCount,
        Self::RequestDuration,
        Self::RequestSize,
        Self::ResponseSize,
        Self::TcpOpenedConnections,
        Self::TcpClosedConnections,
        Self::TcpSentBytes,
        Self::TcpReceivedBytes,
        Self::GrpcRequestMessages,
        Self::GrpcResponseMessages,
    ];
}

/// The changes to one standard metric.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct MetricOverride {
    /// The metric that is changed.
    pub metric: StandardMetric,
    /// The metric is not reported.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub disabled: bool,
    /// Standard labels that are left out.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub remove: BTreeSet<String>,
    /// Labels that are added or replaced, sorted by name.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub upsert: Vec<MetricLabel>,
}

/// A label whose value is computed for each request or connection.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct MetricLabel {
    /// A valid Prometheus label name.
    pub name: String,
    /// Its value; `unknown` if the evaluation fails.
    pub value: Expression,
}

/// The parts of a request and its response that a proxy must keep until the request ends, because settings read them.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct RequestParts {
    /// Names of request headers.
    pub request_headers: Vec<HeaderName>,
    /// Names of response headers.
    pub response_headers: Vec<HeaderName>,
    /// Whether the query string is read.
    pub query: bool,
}

impl TelemetrySettings {
    /// The changes to a metric.
    pub fn metric(&self, metric: StandardMetric) -> Option<&MetricOverride> {
        self.metrics.iter().find(|changes| changes.metric == metric)
    }

    /// What filters, formats and labels read of a request; `None` if they read no header and no query string.
    pub fn request_parts(&self) -> Option<&RequestParts> {
        let parts = self.derived.get::<OnceLock<Option<RequestParts>>>()?;
        parts.get_or_init(|| Some(self.find_request_parts()).filter(|parts| *parts != RequestParts::default())).as_ref()
    }

    fn find_request_parts(&self) -> RequestParts {
        let logs = self.access_logs.iter().flatten();
        let labels = self.metrics.iter().flat_map(|changes| &changes.upsert).map(|label| &label.value);
        let expressions = logs.clone().filter_map(|log| log.filter.as_ref()).chain(labels);
        let tags = self.tracing.iter().flat_map(|tracing| tracing.custom_tags.values());
        let formatters = tags.filter_map(|tag| if let CustomTag::Formatter(it) = tag { Some(it) } else { None });
        let templates = logs.flat_map(AccessLogSettings::templates).chain(formatters);
        let mut parts = RequestParts::default();
        for attribute in expressions.flat_map(Expression::attributes).chain(templates.flat_map(Template::attributes)) {
            match attribute {
                Attribute::RequestHeader(name) if !parts.request_headers.contains(name) => {
                    parts.request_headers.push(name.clone());
                }
                Attribute::ResponseHeader(name) if !parts.response_headers.contains(name) => {
                    parts.response_headers.push(name.clone());
                }
                Attribute::PathAndQuery | Attribute::Query => parts.query = true,
                _ => {}
            }
        }
        parts
    }
}
