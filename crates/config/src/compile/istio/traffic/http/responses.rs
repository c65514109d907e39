//! Responses that a proxy generates: redirects, direct responses, CORS.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use federation_crds::OptionalField as _;
use federation_crds::istio::virtual_service as crd;
use mesh::model::{CorsPolicy, DirectResponse, Redirect, RedirectPort, StringMatch};

use crate::compile::istio::traffic::objects::Notes;
use crate::finding::codes;

/// Compiles a redirect; its default status is 301.
pub(super) fn redirect(spec: &crd::HttpRedirect) -> Redirect {
    let text = |text: &String| Some(text.clone()).filter(|text| !text.is_empty());
    let port = match (spec.port.and_then(|port| u16::try_from(port).ok()), spec.derive_port) {
        (Some(port), _) if port > 0 => RedirectPort::Number(port),
        (_, Some(crd::DerivePort::FromProtocolDefault)) => RedirectPort::ProtocolDefault,
        (_, Some(crd::DerivePort::FromRequestPort)) => RedirectPort::FromRequest,
        _ => RedirectPort::AsRequested,
    };
    let status = u16::try_from(spec.redirect_code).ok().filter(|status| *status > 0);
    Redirect {
        uri: text(&spec.uri),
        prefix_rewrite: text(&spec.prefix_rewrite),
        authority: text(&spec.authority),
        scheme: text(&spec.scheme),
        port,
        status: status.unwrap_or(301),
    }
}

/// Compiles a direct response.
pub(super) fn direct(spec: &crd::HttpDirectResponse, path: &str, notes: &mut Notes<'_>) -> DirectResponse {
    let body = spec.body.as_ref();
    let text = body.and_then(|body| body.string.clone()).map(String::into_bytes);
    let bytes = body.and_then(|body| body.bytes.as_ref()).and_then(|bytes| match STANDARD.decode(bytes) {
        Ok(bytes) => Some(bytes),
        Err(error) => {
            notes.not_compiled(format!("{path}.directResponse.body.bytes"), error);
            None
        }
    });
    DirectResponse { status: u16::try_from(spec.status).unwrap_or(500), body: text.or(bytes).unwrap_or_default() }
}

/// Compiles a CORS policy.
pub(super) fn cors(spec: &crd::CorsPolicy, path: &str, notes: &mut Notes<'_>) -> CorsPolicy {
    let mut allow_origins = Vec::new();
    if !spec.allow_origin.is_empty() {
        let hint = "use allowOrigins: [{exact: …}] instead";
        notes.add(codes::DEPRECATED, format!("{path}.allowOrigin"), "is deprecated", hint);
        if spec.allow_origins.is_empty() {
            allow_origins.extend(spec.allow_origin.iter().map(|origin| origin_match(origin)));
        }
    }
    for (index, origin) in spec.allow_origins.iter().enumerate() {
        match (&origin.exact, origin.read()) {
            (Some(exact), _) => allow_origins.push(origin_match(exact)),
            (None, Ok(origin)) => allow_origins.push(origin),
            (None, Err(why)) => notes.not_compiled(format!("{path}.allowOrigins[{index}]"), why),
        }
    }
    CorsPolicy {
        allow_origins,
        allow_methods: spec.allow_methods.clone(),
        allow_headers: spec.allow_headers.clone(),
        expose_headers: spec.expose_headers.clone(),
        max_age: spec.max_age.value(),
        allow_credentials: spec.allow_credentials,
        answer_unmatched_preflights: spec.unmatched_preflights == crd::UnmatchedPreflights::Ignore,
    }
}

/// `*` means every origin, as in Envoy.
fn origin_match(origin: &str) -> StringMatch {
    if origin == "*" { StringMatch::Prefix(String::new()) } else { StringMatch::Exact(origin.to_owned()) }
}
