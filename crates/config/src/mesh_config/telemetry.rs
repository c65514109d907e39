//! Reads the telemetry fields of MeshConfig: providers, `defaultProviders`, and `defaultConfig.tracing`.

use std::collections::BTreeMap;

use federation_crds::istio::telemetry::CustomTag;
use mesh::model::TracingProvider;
use serde::Deserialize;
use serde_json::{Map, Value};

use super::access_logs::{self, RawCollectorLog, RawFileLog};
use super::collectors::{RawOtlp, RawZipkin, default_zipkin};
use super::field_reader::{FieldReader, Number, OtherFields};
use super::service::destination;
use super::telemetry_settings::{MeshTelemetry, Provider, custom_tag};

const TRACING: &str = "data.mesh.defaultConfig.tracing";

#[derive(Default, Deserialize)]
#[serde(rename_all = "camelCase", default)]
struct RawDefaults {
    tracing: Vec<String>,
    metrics: Vec<String>,
    access_logging: Vec<String>,
    #[serde(flatten)]
    other: OtherFields,
}

/// `defaultConfig.tracing`. Istio's documentation spells some of its fields in snake case.
#[derive(Default, Deserialize)]
#[serde(rename_all = "camelCase", default)]
struct RawTracing {
    sampling: Option<Value>,
    zipkin: Option<RawAddress>,
    #[serde(alias = "custom_tags")]
    custom_tags: BTreeMap<String, CustomTag>,
    #[serde(alias = "max_path_tag_length")]
    max_path_tag_length: Option<Number>,
    enable_istio_tags: Option<bool>,
    #[serde(flatten)]
    other: OtherFields,
}

#[derive(Deserialize)]
struct RawAddress {
    #[serde(default)]
    address: String,
}

/// Reads an entry of `extensionProviders` of type `kind` that does not authorize.
pub(super) fn provider(name: &str, kind: &str, value: &Value, path: &str, reader: &mut FieldReader) -> Provider {
    let mut read = || match kind {
        "opentelemetry" => reader.typed::<RawOtlp>(path, value)?.tracer(name, path, reader).map(Provider::Tracing),
        "zipkin" => reader.typed::<RawZipkin>(path, value)?.tracer(name, path, reader).map(Provider::Tracing),
        "envoyFileAccessLog" => {
            reader.typed::<RawFileLog>(path, value)?.provider(path, reader).map(Provider::AccessLog)
        }
        "envoyOtelAls" => reader.typed::<RawCollectorLog>(path, value)?.provider(path, reader).map(Provider::AccessLog),
        "prometheus" => Some(Provider::Prometheus),
        _ => {
            let hint = "supported providers: envoyExtAuthzHttp, envoyExtAuthzGrpc, opentelemetry, zipkin, \
                 envoyFileAccessLog, envoyOtelAls and prometheus";
            reader.without_effect(path, hint);
            None
        }
    };
    read().unwrap_or_else(|| Provider::Unusable(kind.to_owned()))
}

/// Reads the fields that depend on each other, once the providers are known.
pub(super) fn read(telemetry: &mut MeshTelemetry, members: &Map<String, Value>, reader: &mut FieldReader) {
    access_logs::read(telemetry, members, reader);
    let tracing = members.get("defaultConfig").and_then(|config| config.get("tracing")).filter(|it| !it.is_null());
    let tracing: RawTracing = tracing.and_then(|value| reader.typed(TRACING, value)).unwrap_or_default();
    reader.other_fields(TRACING, &tracing.other);
    telemetry.sampling = tracing.sampling.as_ref().and_then(|value| percentage(value, reader));
    telemetry.istio_tags = tracing.enable_istio_tags;
    for (name, tag) in &tracing.custom_tags {
        match custom_tag(tag) {
            Some(tag) => drop(telemetry.custom_tags.insert(name.clone(), tag)),
            None => {
                reader.without_effect(&format!("{TRACING}.customTags.{name}"), "set literal, environment or header");
            }
        }
    }
    let is_enabled = reader.member(members, "enableTracing").unwrap_or(true);
    telemetry.default_tracer = tracing.zipkin(reader).filter(|_| is_enabled);
    let defaults = reader.member(members, "defaultProviders").unwrap_or_default();
    default_providers(telemetry, &defaults, reader);
}

fn percentage(value: &Value, reader: &mut FieldReader) -> Option<f64> {
    let number = value.as_f64().or_else(|| value.as_str()?.parse().ok()).filter(|it| (0.0..=100.0).contains(it));
    let invalid = || ("sampling", format!("invalid percentage {value}"), "use a number from 0 to 100");
    reader.checked(TRACING, number.ok_or_else(invalid))
}

impl RawTracing {
    fn zipkin(&self, reader: &mut FieldReader) -> Option<TracingProvider> {
        let address = self.zipkin.as_ref().map(|zipkin| &zipkin.address).filter(|address| !address.is_empty())?;
        let parts = address.rsplit_once(':').filter(|(host, _)| !host.contains('$'));
        let found = parts.and_then(|(host, port)| destination(host, Number(port.parse().ok()?)).ok());
        if found.is_none() {
            let hint = "use the name of a service and a port, such as zipkin.istio-system:9411";
            reader.ineffective(&format!("{TRACING}.zipkin.address"), &format!("unsupported address {address:?}"), hint);
        }
        Some(default_zipkin(found?, self.max_path_tag_length))
    }
}

fn default_providers(telemetry: &mut MeshTelemetry, defaults: &RawDefaults, reader: &mut FieldReader) {
    reader.other_fields("data.mesh.defaultProviders", &defaults.other);
    let lists =
        [("tracing", &defaults.tracing), ("metrics", &defaults.metrics), ("accessLogging", &defaults.access_logging)];
    for (field, names) in lists {
        for (index, name) in names.iter().enumerate() {
            let path = format!("data.mesh.defaultProviders.{field}[{index}]");
            match (field, telemetry.provider(name)) {
                ("tracing", _) if index > 0 => reader.without_effect(&path, "only the first tracing provider is used"),
                ("tracing", Some(Provider::Tracing(tracer))) => telemetry.default_tracer = Some(tracer),
                ("accessLogging", Some(Provider::AccessLog(_))) => telemetry.default_logs.push(name.clone()),
                ("metrics", Some(Provider::Prometheus)) => {}
                _ => {
                    let message = format!("there is no supported {field} provider {name:?}");
                    reader.ineffective(&path, &message, "define the provider in extensionProviders");
                }
            }
        }
    }
}
