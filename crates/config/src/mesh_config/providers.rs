//! `extensionProviders`: the list, and its external authorizers.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use federation_crds::Parsed;
use mesh::CollectTree as _;
use mesh::model::{ExternalAuthorizer, ExternalAuthorizerBody, ExternalAuthorizerProtocol, StringMatch};
use serde::Deserialize;
use serde_json::Value;

use super::field_reader::{FieldReader, InvalidField, Number};
use super::service::{destination, timeout};
use super::settings::MeshConfig;
use super::telemetry;

/// Istio's default timeout of a check.
const DEFAULT_TIMEOUT: Duration = Duration::from_secs(600);

/// The fields of both kinds, and those of `envoyExtAuthzHttp` only.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct RawAuthorizer {
    service: String,
    port: Number,
    timeout: Option<Parsed<Duration>>,
    #[serde(default)]
    fail_open: bool,
    status_on_error: Option<String>,
    include_request_body_in_check: Option<RawBody>,
    path_prefix: Option<String>,
    #[serde(default)]
    include_request_headers_in_check: Vec<String>,
    /// Deprecated. As in Istio, it applies only without `includeRequestHeadersInCheck`.
    #[serde(default)]
    include_headers_in_check: Vec<String>,
    #[serde(default)]
    include_additional_headers_in_check: BTreeMap<String, String>,
    #[serde(default)]
    headers_to_upstream_on_allow: Vec<String>,
    #[serde(default)]
    headers_to_downstream_on_deny: Vec<String>,
    #[serde(default)]
    headers_to_downstream_on_allow: Vec<String>,
    clear_route_cache: Option<bool>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct RawBody {
    max_request_bytes: Number,
    #[serde(default)]
    allow_partial_message: bool,
    pack_as_bytes: Option<bool>,
}

impl RawAuthorizer {
    /// Reports fields without effect.
    fn note(&self, grpc: bool, path: &str, reader: &mut FieldReader) {
        let packed = self.include_request_body_in_check.as_ref().and_then(|body| body.pack_as_bytes);
        if packed == Some(true) && !grpc {
            let path = format!("{path}.includeRequestBodyInCheck.packAsBytes");
            reader.without_effect(&path, "remove the field; HTTP authorizers always get the bytes of the body");
        }
        if !self.include_request_headers_in_check.is_empty() && !self.include_headers_in_check.is_empty() {
            let hint = "move its headers to includeRequestHeadersInCheck, which replaces it";
            reader.without_effect(&format!("{path}.includeHeadersInCheck"), hint);
        }
        for (name, value) in &self.include_additional_headers_in_check {
            let unknown = mesh::request::unsupported_check_operators(value);
            if !unknown.is_empty() {
                reader.ineffective(
                    &format!("{path}.includeAdditionalHeadersInCheck[{name:?}]"),
                    &format!("{} is sent literally", unknown.join(", ")),
                    "see docs/config/external-authorizers.md for the supported operators, or use a literal value",
                );
            }
        }
        if self.clear_route_cache == Some(false) {
            let hint = "gateways always choose the route after the authorizer responds, as if the value were true";
            reader.without_effect(&format!("{path}.clearRouteCache"), hint);
        }
    }
}

/// Reads the providers. An invalid authorizer is left out, so policies that name it deny.
pub(super) fn read(config: &mut MeshConfig, value: &Value, path: &str, reader: &mut FieldReader) {
    let Some(entries) = value.as_array() else {
        return reader.invalid(path, "must be a list", "begin each provider with - name:");
    };
    for (index, entry) in entries.iter().enumerate() {
        let path = format!("{path}[{index}]");
        let Some(name) = entry.get("name").and_then(Value::as_str).filter(|name| !name.is_empty()) else {
            reader.invalid(&format!("{path}.name"), "is required", "add a name; policies refer to the provider by it");
            continue;
        };
        if config.authorizers.contains_key(name) {
            let message = format!("the name {name:?} is used twice");
            reader.invalid(&format!("{path}.name"), &message, "give each provider a unique name");
            continue;
        }
        for (kind, value) in entry.as_object().into_iter().flatten().filter(|(kind, _)| *kind != "name") {
            let path = format!("{path}.{kind}");
            if matches!(kind.as_str(), "envoyExtAuthzHttp" | "envoyExtAuthzGrpc") {
                let Some(raw) = reader.typed::<RawAuthorizer>(&path, value) else { continue };
                raw.note(kind == "envoyExtAuthzGrpc", &path, reader);
                let found = reader.checked(&path, authorizer(name, raw, kind == "envoyExtAuthzGrpc"));
                config.authorizers.extend(found.map(|authorizer| (name.to_owned(), Arc::new(authorizer))));
            } else if config.telemetry.providers.contains_key(name) {
                reader.ineffective(
                    &path,
                    &format!("the name {name:?} is used twice"),
                    "give each provider a unique name",
                );
            } else {
                let provider = telemetry::provider(name, kind, value, &path, reader);
                config.telemetry.providers.insert(name.to_owned(), provider);
            }
        }
    }
}

fn authorizer(name: &str, raw: RawAuthorizer, grpc: bool) -> Result<ExternalAuthorizer, InvalidField> {
    let timeout = timeout(&raw.timeout)?;
    let status_on_error = match raw.status_on_error.as_deref() {
        None | Some("") => 403,
        Some(text) => text.parse().ok().filter(|status| (200..600).contains(status)).ok_or_else(|| {
            ("statusOnError", format!("{text:?} is not an HTTP status"), "use a number from 200 to 599")
        })?,
    };
    let mut destination = destination(&raw.service, raw.port)?;
    let packed = raw.include_request_body_in_check.as_ref().and_then(|body| body.pack_as_bytes);
    destination.raw_body = grpc && packed == Some(true);
    let body = raw.include_request_body_in_check.as_ref().map(|body| ExternalAuthorizerBody {
        max_bytes: body.max_request_bytes.0,
        allow_partial: body.allow_partial_message,
    });
    Ok(ExternalAuthorizer {
        name: name.to_owned(),
        destination,
        timeout: timeout.filter(|timeout| !timeout.is_zero()).unwrap_or(DEFAULT_TIMEOUT),
        fail_open: raw.fail_open,
        status_on_error,
        body,
        protocol: if grpc { grpc_protocol(&raw)? } else { http_protocol(raw)? },
    })
}

fn grpc_protocol(raw: &RawAuthorizer) -> Result<ExternalAuthorizerProtocol, InvalidField> {
    let http_only = [
        ("pathPrefix", raw.path_prefix.is_some()),
        ("includeRequestHeadersInCheck", !raw.include_request_headers_in_check.is_empty()),
        ("includeHeadersInCheck", !raw.include_headers_in_check.is_empty()),
        ("includeAdditionalHeadersInCheck", !raw.include_additional_headers_in_check.is_empty()),
        ("headersToUpstreamOnAllow", !raw.headers_to_upstream_on_allow.is_empty()),
        ("headersToDownstreamOnDeny", !raw.headers_to_downstream_on_deny.is_empty()),
        ("headersToDownstreamOnAllow", !raw.headers_to_downstream_on_allow.is_empty()),
    ];
    match http_only.iter().find(|(_, set)| *set) {
        Some((field, _)) => Err((field, "is supported only for envoyExtAuthzHttp".to_owned(), "remove the field")),
        None => Ok(ExternalAuthorizerProtocol::Grpc),
    }
}

fn http_protocol(raw: RawAuthorizer) -> Result<ExternalAuthorizerProtocol, InvalidField> {
    let path_prefix = raw.path_prefix.unwrap_or_default();
    if !path_prefix.is_empty() && !path_prefix.starts_with('/') {
        return Err(("pathPrefix", format!("invalid path {path_prefix:?}"), "start the path with /"));
    }
    let is_name = |name: &str| {
        !name.is_empty() && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"!#$%&'*+-.^_`|~".contains(&byte))
    };
    if let Some(name) = raw.include_additional_headers_in_check.keys().find(|name| !is_name(name)) {
        let hint = "use a name such as x-original-url";
        return Err(("includeAdditionalHeadersInCheck", format!("invalid header name {name:?}"), hint));
    }
    let is_replaced = !raw.include_request_headers_in_check.is_empty();
    let included = if is_replaced { raw.include_request_headers_in_check } else { raw.include_headers_in_check };
    let headers = raw.include_additional_headers_in_check.into_iter();
    Ok(ExternalAuthorizerProtocol::Http {
        path_prefix,
        include_request_headers: header_names(&included),
        add_request_headers: headers.map(|(name, value)| (name.to_ascii_lowercase(), value)).collect_tree(),
        upstream_headers: header_names(&raw.headers_to_upstream_on_allow),
        downstream_headers_on_deny: header_names(&raw.headers_to_downstream_on_deny),
        downstream_headers_on_allow: header_names(&raw.headers_to_downstream_on_allow),
    })
}

/// Header names, which may start or end with a star; lower case, as on the wire.
fn header_names(names: &[String]) -> Vec<StringMatch> {
    names.iter().map(|name| StringMatch::of_policy_value(&name.to_ascii_lowercase())).collect()
}
