//! The `ExternalAuth` filter of an HTTPRoute (GEP-1494).
//!
//! Its settings are parsed here instead of with the route. The filter is experimental, and an unknown field must close its
//! rule: if it made the whole route unreadable, a route without a login could get the requests.

use std::collections::BTreeMap;

use federation_crds::gateway_api::MirrorBackend;
use mesh::CollectTree as _;
use mesh::model::{Destination, ExternalAuth, HeaderEdits, HttpRule};
use mesh::request::is_reserved_for_proxies;
use serde::Deserialize;
use serde_json::Value;

use super::backends::{Backends, Caller, invalid};
use super::matches::{absolute_path, header_name};
use super::problem::Problem;

/// The most names in a list, as the CRD limits them.
const HEADERS_MAX: usize = 64;
/// The longest path prefix in bytes, as the CRD limits it.
const PATH_MAX: usize = 1024;

#[derive(Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct Settings {
    protocol: String,
    backend_ref: BackendRef,
    http: Option<HttpSettings>,
    grpc: Option<GrpcSettings>,
    forward_body: Option<ForwardBody>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct BackendRef {
    #[serde(default)]
    group: String,
    kind: Option<String>,
    namespace: Option<String>,
    name: String,
    port: Option<i32>,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase", deny_unknown_fields)]
struct HttpSettings {
    path: String,
    allowed_headers: Vec<String>,
    allowed_response_headers: Vec<String>,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase", deny_unknown_fields)]
struct GrpcSettings {
    allowed_headers: Vec<String>,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase", deny_unknown_fields)]
struct ForwardBody {
    max_size: u16,
}

/// Puts a rule behind its authorizer. The rule has the filters that precede this one.
pub(super) fn apply(
    written: &Value,
    path: &str,
    rule: &mut HttpRule,
    backends: &mut Backends<'_>,
) -> Result<(), Problem> {
    if backends.caller == Caller::Sidecars {
        let message = "ExternalAuth needs a Gateway as the parent, because clients can avoid a mesh route";
        return Err(Problem::unsupported(path, message, "protect the server with a CUSTOM AuthorizationPolicy"));
    }
    let settings = parse(written, path)?;
    let grpc = is_grpc(&settings, path)?;
    let http = settings.http.unwrap_or_default();
    let request_headers = match settings.grpc {
        Some(grpc) => header_names(&grpc.allowed_headers, &format!("{path}.grpc.allowedHeaders"))?,
        None => header_names(&http.allowed_headers, &format!("{path}.http.allowedHeaders"))?,
    };
    let auth = ExternalAuth {
        backend: backend(settings.backend_ref, &format!("{path}.backendRef"), backends),
        grpc,
        path_prefix: path_prefix(&http.path, &format!("{path}.http.path"))?,
        request_headers,
        response_headers: response_headers(
            &http.allowed_response_headers,
            &format!("{path}.http.allowedResponseHeaders"),
        )?,
        body_max: settings.forward_body.map(|body| body.max_size).filter(|size| *size > 0),
        earlier_edits: take_earlier_edits(&mut rule.headers.request),
    };
    rule.require_external_auth(auth);
    Ok(())
}

fn parse(written: &Value, path: &str) -> Result<Settings, Problem> {
    serde_path_to_error::deserialize(written).map_err(|error| {
        let path = format!("{path}.{}", error.path());
        let hint = "set protocol and backendRef, and optionally http, grpc and forwardBody";
        Problem::unsupported(path.trim_end_matches('.'), error.inner().to_string(), hint)
    })
}

fn is_grpc(settings: &Settings, path: &str) -> Result<bool, Problem> {
    let misplaced = |field: &str| {
        let message = format!("the protocol is {}", settings.protocol);
        Err(Problem::unsupported(format!("{path}.{field}"), message, "remove the field, or change the protocol"))
    };
    match settings.protocol.as_str() {
        "HTTP" if settings.grpc.is_some() => misplaced("grpc"),
        "GRPC" if settings.http.is_some() => misplaced("http"),
        "HTTP" => Ok(false),
        "GRPC" => Ok(true),
        other => Err(Problem::unknown_word(format!("{path}.protocol"), other, &["HTTP", "GRPC"])),
    }
}

fn backend(reference: BackendRef, path: &str, backends: &mut Backends<'_>) -> Destination {
    let BackendRef { group, kind, namespace, name, port } = reference;
    backends.mirror(&MirrorBackend { group, kind, namespace, name, port }, path).unwrap_or_else(|| {
        let why = backends.unresolved.last().map_or("", |problem| &problem.message);
        invalid(&format!("the authorizer is invalid: {why}"))
    })
}

/// The client's path follows the prefix, and starts with a slash itself.
fn path_prefix(text: &str, path: &str) -> Result<String, Problem> {
    if text.len() > PATH_MAX {
        return Err(Problem::unsupported(path, format!("the path has more than {PATH_MAX} bytes"), "shorten it"));
    }
    match text.trim_end_matches('/') {
        "" => Ok(String::new()),
        prefix => absolute_path(prefix, path).map(str::to_owned),
    }
}

fn header_names(names: &[String], path: &str) -> Result<Vec<String>, Problem> {
    if names.len() > HEADERS_MAX {
        return Err(Problem::unsupported(path, format!("the list has more than {HEADERS_MAX} names"), "shorten it"));
    }
    names.iter().enumerate().map(|(index, name)| header_name(name, &format!("{path}[{index}]"))).collect()
}

fn response_headers(names: &[String], path: &str) -> Result<Vec<String>, Problem> {
    let names = header_names(names, path)?;
    match names.iter().find(|name| is_reserved_for_proxies(name)) {
        Some(name) => Err(Problem::unsupported(path, format!("only the proxies may set {name}"), "remove the name")),
        None => Ok(names),
    }
}

/// Moves the edits of an earlier RequestHeaderModifier before the check, so that a header that it sets for the authorizer never
/// has the client's value. A new host is a rewrite, and stays with the rule.
fn take_earlier_edits(edits: &mut HeaderEdits) -> HeaderEdits {
    let take = |values: &mut BTreeMap<String, String>| {
        let mut taken = std::mem::take(values);
        values.extend(taken.remove_entry("host"));
        taken.into_iter().map(|(name, value)| (name, value.replace("%%", "%"))).collect_tree()
    };
    HeaderEdits {
        set: take(&mut edits.set),
        add: take(&mut edits.add),
        remove: std::mem::take(&mut edits.remove),
        ..HeaderEdits::default()
    }
}
