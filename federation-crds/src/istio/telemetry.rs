//! Telemetry (`telemetry.istio.io`): tracing, metric overrides and access logging.

#![expect(
    missing_docs,
    reason = "the enum values are those of https://istio.io/latest/docs/reference/config/telemetry/"
)]

use std::collections::BTreeMap;
use std::time::Duration;

use super::target::{PolicyTargetReference, WorkloadSelector};
use crate::message::{message, words};
use crate::parsed::Parsed;

message! {
    /// The specification of a Telemetry.
    kube(
        group = "telemetry.istio.io",
        version = "v1",
        kind = "Telemetry",
        plural = "telemetries",
        shortname = "telemetry"
    )
    struct TelemetrySpec {
        /// Selects workloads in the object's namespace. If omitted, the object applies to all workloads in the
        /// namespace, or to the whole mesh if it is in the root namespace.
        selector: Option<WorkloadSelector>,
        /// A single object to target instead of selecting workloads.
        target_ref: Option<PolicyTargetReference>,
        /// Objects to target instead of selecting workloads.
        target_refs: Vec<PolicyTargetReference>,
        /// Tracing rules, applied in order.
        tracing: Vec<TracingRule>,
        /// Changes to the standard metrics, applied in order.
        metrics: Vec<MetricsRule>,
        /// Access logging rules, applied in order.
        access_logging: Vec<AccessLoggingRule>,
    }

    /// Tracing settings. An unset field is inherited.
    struct TracingRule {
        /// The traffic that the rule applies to.
        r#match: ModeSelector,
        /// The provider that receives the spans. Only the first is used.
        providers: Vec<ProviderRef>,
        /// The percentage of new traces that are sampled, from 0 to 100.
        random_sampling_percentage: Option<f64>,
        /// Report no spans, but keep propagating the trace context.
        disable_span_reporting: Option<bool>,
        /// Do not forward trace headers.
        disable_context_propagation: Option<bool>,
        /// Additional span attributes, by name. They replace all inherited custom tags.
        custom_tags: BTreeMap<String, CustomTag>,
        /// Add the `istio.*` attributes to spans. Defaults to true.
        enable_istio_tags: Option<bool>,
        /// Has no effect: sampling is decided by the trace id.
        use_request_id_for_trace_sampling: Option<bool>,
    }

    /// The source of a span attribute. Exactly one field must be set.
    struct CustomTag {
        /// A fixed value.
        literal: Option<TagValue>,
        /// An environment variable of the proxy.
        environment: Option<TagSource>,
        /// A request header.
        header: Option<TagSource>,
        /// An access log format, such as `%RESPONSE_FLAGS%`.
        formatter: Option<TagValue>,
    }

    /// The text of a custom tag.
    struct TagValue {
        /// The value or the format.
        value: String,
    }

    /// A header or an environment variable.
    struct TagSource {
        /// Its name.
        name: String,
        /// The value to use if it is not set.
        default_value: String,
    }

    /// Changes to the standard metrics.
    struct MetricsRule {
        /// The providers that the changes apply to. Defaults to `prometheus`.
        providers: Vec<ProviderRef>,
        /// The changes, applied in order.
        overrides: Vec<MetricsOverride>,
        /// Has no effect: open connections report their bytes every 10 seconds.
        reporting_interval: Option<Parsed<Duration>>,
    }

    /// A change to one or all standard metrics.
    struct MetricsOverride {
        /// The metrics and the traffic that the change applies to.
        r#match: MetricSelector,
        /// Do not report the metrics.
        disabled: Option<bool>,
        /// Labels to add, replace or remove, by name.
        tag_overrides: BTreeMap<String, TagOverride>,
    }

    /// Selects metrics.
    struct MetricSelector {
        /// A standard metric. Defaults to all of them.
        metric: Option<IstioMetric>,
        /// Has no effect: there are no custom metrics.
        custom_metric: Option<String>,
        /// The direction of the traffic.
        mode: WorkloadMode,
    }

    /// A change to one label.
    struct TagOverride {
        /// Whether to set or to remove the label. Defaults to `UPSERT`.
        operation: TagOperation,
        /// A CEL expression for the label's value, such as `request.method`.
        value: String,
    }

    /// Access logging settings.
    struct AccessLoggingRule {
        /// The traffic that the rule applies to.
        r#match: ModeSelector,
        /// The access logs to write. Defaults to the inherited providers.
        providers: Vec<ProviderRef>,
        /// Do not write these access logs.
        disabled: Option<bool>,
        /// Selects the requests and connections to log.
        filter: Option<LogFilter>,
    }

    /// Selects access log entries.
    struct LogFilter {
        /// A CEL expression, such as `response.code >= 400`.
        expression: String,
    }

    /// Selects traffic.
    struct ModeSelector {
        /// The direction of the traffic.
        mode: WorkloadMode,
    }

    /// A provider in MeshConfig's `extensionProviders`, or the built-in `envoy` or `prometheus`.
    struct ProviderRef {
        /// The provider's name.
        name: String,
    }
}

words! {
    /// `CLIENT` is outbound traffic and all traffic of gateways. `SERVER` is inbound traffic.
    enum WorkloadMode { ClientAndServer = "CLIENT_AND_SERVER", Client = "CLIENT", Server = "SERVER" }

    /// What to do with a label.
    enum TagOperation { Upsert = "UPSERT", Remove = "REMOVE" }

    /// Istio's standard metrics.
    enum IstioMetric {
        AllMetrics = "ALL_METRICS",
        RequestCount = "REQUEST_COUNT",
        RequestDuration = "REQUEST_DURATION",
        RequestSize = "REQUEST_SIZE",
        ResponseSize = "RESPONSE_SIZE",
        TcpOpenedConnections = "TCP_OPENED_CONNECTIONS",
        TcpClosedConnections = "TCP_CLOSED_CONNECTIONS",
        TcpSentBytes = "TCP_SENT_BYTES",
        TcpReceivedBytes = "TCP_RECEIVED_BYTES",
        GrpcRequestMessages = "GRPC_REQUEST_MESSAGES",
        GrpcResponseMessages = "GRPC_RESPONSE_MESSAGES",
    }
}

impl WorkloadMode {
    /// Whether a rule with this mode applies to traffic in the mode `traffic`.
    pub fn includes(self, traffic: Self) -> bool {
        self == Self::ClientAndServer || self == traffic
    }
}
