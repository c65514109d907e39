//! Access logs in MeshConfig: the `accessLog*` fields, and the providers `envoyFileAccessLog` and `envoyOtelAls`.

use std::collections::BTreeMap;

use mesh::model::{JsonTemplate, LogFormat, LogOutput, Template};
use serde::Deserialize;
use serde_json::{Map, Value};

use super::collectors::RawOtlp;
use super::field_reader::{FieldReader, OtherFields};
use super::telemetry_settings::{LogFile, LogProvider, MeshTelemetry, unsupported_operators};

/// The fields of Istio's default text format, in its order. The path has no query string, which may contain secrets.
const TEXT_FORMAT: &str = "[%START_TIME%] \"%REQ(:METHOD)% %REQ_WITHOUT_QUERY(X-ENVOY-ORIGINAL-PATH?:PATH)% %PROTOCOL%\" \
     %RESPONSE_CODE% %RESPONSE_FLAGS% %RESPONSE_CODE_DETAILS% - \"%UPSTREAM_TRANSPORT_FAILURE_REASON%\" \
     %BYTES_RECEIVED% %BYTES_SENT% %DURATION% %RESP(X-ENVOY-UPSTREAM-SERVICE-TIME)% \"%REQ(X-FORWARDED-FOR)%\" \
     \"%REQ(USER-AGENT)%\" \"%REQ(X-REQUEST-ID)%\" \"%REQ(:AUTHORITY)%\" \"%UPSTREAM_HOST%\" %UPSTREAM_CLUSTER% - \
     %DOWNSTREAM_LOCAL_ADDRESS% %DOWNSTREAM_REMOTE_ADDRESS% %REQUESTED_SERVER_NAME% %ROUTE_NAME%";
/// Istio's default for `logName`.
const LOG_NAME: &str = "otel_envoy_accesslog";

type Labels = BTreeMap<String, JsonTemplate>;

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct RawFileLog {
    #[serde(default)]
    path: String,
    #[serde(default)]
    log_format: RawFormat,
    #[serde(default)]
    omit_empty_values: bool,
    #[serde(flatten)]
    other: OtherFields,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct RawCollectorLog {
    log_name: Option<String>,
    #[serde(default)]
    log_format: RawFormat,
    #[serde(flatten)]
    connection: RawOtlp,
}

#[derive(Default, Deserialize)]
struct RawFormat {
    #[serde(default)]
    text: String,
    #[serde(default)]
    labels: Labels,
    #[serde(flatten)]
    other: OtherFields,
}

#[derive(Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "UPPERCASE")]
enum Encoding {
    Text,
    Json,
}

/// Reads `accessLogFile`, `accessLogEncoding` and `accessLogFormat`.
pub(super) fn read(telemetry: &mut MeshTelemetry, members: &Map<String, Value>, reader: &mut FieldReader) {
    telemetry.log_file = match reader.member::<String>(members, "accessLogFile").as_deref() {
        None => LogFile::Unset,
        Some("" | "/dev/null") => LogFile::Disabled,
        Some(file) => {
            output(file, "data.mesh.accessLogFile", reader).map(Box::new).map_or(LogFile::Unset, LogFile::Enabled)
        }
    };
    let encoding = reader.member::<Encoding>(members, "accessLogEncoding");
    let format = reader.member::<String>(members, "accessLogFormat").filter(|format| !format.is_empty());
    let path = "data.mesh.accessLogFormat";
    telemetry.log_format = match (encoding, format) {
        (None | Some(Encoding::Json), None) => LogFormat::Default,
        (Some(Encoding::Text), None) => LogFormat::Text(Template::new(TEXT_FORMAT)),
        (None | Some(Encoding::Text), Some(format)) => LogFormat::Text(text(&format, path, reader)),
        (Some(Encoding::Json), Some(format)) => match serde_json::from_str(&format) {
            Ok(labels) => LogFormat::Json(checked(labels, path, reader)),
            Err(error) => {
                let hint = r#"use an object such as {"code": "%RESPONSE_CODE%"}, or set accessLogEncoding: TEXT"#;
                reader.invalid(path, &format!("is not a JSON object: {error}"), hint);
                LogFormat::Default
            }
        },
    };
}

impl RawFileLog {
    pub(super) fn provider(self, path: &str, reader: &mut FieldReader) -> Option<LogProvider> {
        reader.other_fields(path, &self.other);
        let output = output(&self.path, &format!("{path}.path"), reader)?;
        let path = format!("{path}.logFormat");
        let format = match self.log_format.read(&path, reader) {
            (None, labels) => (!labels.is_empty()).then_some(LogFormat::Json(labels)),
            (Some(text), labels) if labels.is_empty() => Some(LogFormat::Text(text)),
            (Some(_), _) => {
                reader.invalid(&path, "only one of text and labels can be set", "keep labels for JSON, or keep text");
                return None;
            }
        };
        Some(LogProvider { output, format, omit_empty_values: self.omit_empty_values })
    }
}

impl RawCollectorLog {
    pub(super) fn provider(self, path: &str, reader: &mut FieldReader) -> Option<LogProvider> {
        let collector = self.connection.collector("/v1/logs", path, reader)?;
        let (body, labels) = self.log_format.read(&format!("{path}.logFormat"), reader);
        let mut attributes = BTreeMap::new();
        for (name, label) in labels {
            match label {
                JsonTemplate::Text(template) => drop(attributes.insert(name, template)),
                _ => reader.without_effect(&format!("{path}.logFormat.labels.{name}"), "use a string as the value"),
            }
        }
        let log_name = self.log_name.filter(|name| !name.is_empty()).unwrap_or_else(|| LOG_NAME.to_owned());
        let output = LogOutput::Collector { collector: Box::new(collector), log_name, attributes };
        Some(LogProvider { output, format: body.map(LogFormat::Text), omit_empty_values: false })
    }
}

impl RawFormat {
    fn read(self, path: &str, reader: &mut FieldReader) -> (Option<Template>, Labels) {
        reader.other_fields(path, &self.other);
        let text = (!self.text.is_empty()).then(|| text(&self.text, &format!("{path}.text"), reader));
        (text, checked(self.labels, &format!("{path}.labels"), reader))
    }
}

fn output(file: &str, path: &str, reader: &mut FieldReader) -> Option<LogOutput> {
    match file {
        "" | "/dev/stdout" => Some(LogOutput::Stdout),
        "/dev/stderr" => Some(LogOutput::Stderr),
        _ if file.starts_with('/') && !file.contains('\0') => Some(LogOutput::File(file.to_owned())),
        _ => {
            reader.invalid(path, &format!("invalid path {file:?}"), "use /dev/stdout, or an absolute path");
            None
        }
    }
}

/// The log ends each entry with a line break, so the format does not.
fn text(format: &str, path: &str, reader: &mut FieldReader) -> Template {
    let template = Template::new(format.trim_end_matches('\n'));
    if let Some((message, hint)) = unsupported_operators([&template]) {
        reader.ineffective(path, &message, hint);
    }
    template
}

fn checked(labels: Labels, path: &str, reader: &mut FieldReader) -> Labels {
    if let Some((message, hint)) = unsupported_operators(labels.values().flat_map(JsonTemplate::templates)) {
        reader.ineffective(path, &message, hint);
    }
    labels
}
