//! The telemetry settings of MeshConfig, on which Telemetry objects build.

use std::collections::BTreeMap;

use federation_crds::istio::telemetry;
use mesh::model::{Collector, CustomTag, LogFormat, LogOutput, Template, TracingProvider};

/// The built-in access log provider, which `accessLogFile`, `accessLogFormat` and `accessLogEncoding` configure.
pub(crate) const DEFAULT_LOG_PROVIDER: &str = "envoy";

/// The telemetry settings of MeshConfig.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct MeshTelemetry {
    /// The entries of `extensionProviders` that do not authorize, by name.
    pub(crate) providers: BTreeMap<String, Provider>,
    /// The usable names in `defaultProviders.accessLogging`.
    pub(crate) default_logs: Vec<String>,
    /// `accessLogFile`.
    pub(crate) log_file: LogFile,
    /// `accessLogFormat` and `accessLogEncoding`.
    pub(crate) log_format: LogFormat,
    /// `defaultProviders.tracing`, or else `defaultConfig.tracing.zipkin`.
    pub(crate) default_tracer: Option<TracingProvider>,
    /// `defaultConfig.tracing.sampling`, in percent.
    pub(crate) sampling: Option<f64>,
    /// `defaultConfig.tracing.customTags`.
    pub(crate) custom_tags: BTreeMap<String, CustomTag>,
    /// `defaultConfig.tracing.enableIstioTags`.
    pub(crate) istio_tags: Option<bool>,
}

/// The value of `accessLogFile`.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) enum LogFile {
    /// Proxies log to standard output, unless a Telemetry object chooses the providers.
    #[default]
    Unset,
    /// The field is empty: proxies log only what a provider is enabled for.
    Disabled,
    Enabled(Box<LogOutput>),
}

/// What a provider does.
#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Provider {
    Tracing(TracingProvider),
    AccessLog(LogProvider),
    Prometheus,
    /// A provider of this type, such as `datadog`, which is invalid or not implemented.
    Unusable(String),
}

/// An `envoyFileAccessLog` or `envoyOtelAls` provider.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct LogProvider {
    pub(crate) output: LogOutput,
    /// `None`: the format of the mesh.
    pub(crate) format: Option<LogFormat>,
    pub(crate) omit_empty_values: bool,
}

impl MeshTelemetry {
    /// A provider of `extensionProviders`, or a built-in one.
    pub(crate) fn provider(&self, name: &str) -> Option<Provider> {
        self.providers.get(name).cloned().or_else(|| match name {
            DEFAULT_LOG_PROVIDER => {
                let output = if let LogFile::Enabled(output) = &self.log_file { &**output } else { &LogOutput::Stdout };
                Some(Provider::AccessLog(LogProvider {
                    output: output.clone(),
                    format: None,
                    omit_empty_values: false,
                }))
            }
            "prometheus" => Some(Provider::Prometheus),
            "stackdriver" => Some(Provider::Unusable(name.to_owned())),
            _ => None,
        })
    }

    /// The collectors of all providers.
    pub(crate) fn collectors_mut(&mut self) -> impl Iterator<Item = &mut Collector> {
        let of_providers = self.providers.values_mut().filter_map(|provider| match provider {
            Provider::Tracing(TracingProvider { collector, .. }) => Some(collector),
            Provider::AccessLog(LogProvider { output: LogOutput::Collector { collector, .. }, .. }) => {
                Some(&mut **collector)
            }
            _ => None,
        });
        of_providers.chain(self.default_tracer.as_mut().map(|tracer| &mut tracer.collector))
    }
}

/// Converts a custom tag; `None` if it has no source.
pub(crate) fn custom_tag(tag: &telemetry::CustomTag) -> Option<CustomTag> {
    Some(match tag {
        telemetry::CustomTag { literal: Some(it), .. } => CustomTag::Literal(it.value.clone()),
        telemetry::CustomTag { formatter: Some(it), .. } => CustomTag::Formatter(Template::new(it.value.as_str())),
        telemetry::CustomTag { environment: Some(it), .. } => {
            CustomTag::Environment { name: it.name.clone(), default: it.default_value.clone() }
        }
        telemetry::CustomTag { header: Some(it), .. } if it.name.starts_with(':') => {
            CustomTag::Formatter(Template::new(format!("%REQ({})%", it.name)))
        }
        telemetry::CustomTag { header: Some(it), .. } => {
            CustomTag::Header { name: it.name.to_ascii_lowercase(), default: it.default_value.clone() }
        }
        _ => return None,
    })
}

/// The message and the hint about operators that never have a value; `None` if there are none.
pub(crate) fn unsupported_operators<'a>(
    templates: impl IntoIterator<Item = &'a Template>,
) -> Option<(String, &'static str)> {
    let operators: Vec<_> = templates.into_iter().flat_map(Template::unsupported_operators).collect();
    let hint = "docs/observability/access-logs.md lists the supported operators";
    (!operators.is_empty()).then(|| (format!("unsupported operators are always empty: {}", operators.join(", ")), hint))
}
