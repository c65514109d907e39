//! The request that an HTTP authorizer gets.

use std::sync::LazyLock;
use std::time::{SystemTime, UNIX_EPOCH};

use http::header::{AUTHORIZATION, CONTENT_LENGTH, CONTENT_TYPE};
use http::uri::Authority;
use http::{HeaderMap, HeaderName, HeaderValue, Request, Uri, Version};
use mesh::model::{ExternalAuthorizer, ExternalAuthorizerProtocol, StringMatch};
use mesh::request::{CheckFacts, FormatFacts, HttpRequest, render_check_header};

use super::body_prefix::{BodyPrefix, PARTIAL_BODY};
use crate::http::body::{self, Body};
use crate::http::{head_size, headers};
use crate::policy::enforcer::downstream::DownstreamInfo;
use crate::policy::enforcer::edits::{is_framing, join_values};

static HOSTNAME: LazyLock<String> =
    LazyLock::new(|| std::fs::read_to_string("/proc/sys/kernel/hostname").unwrap_or_default().trim().to_owned());

/// The client's method, path and authority, and the configured headers. The error is for the access log.
pub(super) fn check_request(
    authorizer: &ExternalAuthorizer,
    downstream: &DownstreamInfo,
    request: &Request<()>,
    body_prefix: &BodyPrefix,
) -> Result<Request<Body>, String> {
    let ExternalAuthorizerProtocol::Http { path_prefix, include_request_headers, add_request_headers, .. } =
        &authorizer.protocol
    else {
        return Err("the authorizer does not use HTTP".into());
    };
    let authority = headers::authority(request).ok_or("the request has no host")?;
    let uri = Uri::builder().scheme("http").authority(authority.clone());
    let uri = uri.path_and_query(format!("{path_prefix}{}", target(request))).build();
    let (mut head, ()) = Request::new(()).into_parts();
    head.method = request.method().clone();
    head.uri = uri.map_err(|error| format!("invalid path for the check: {error}"))?;
    head.headers = included_headers(include_request_headers, downstream, request.headers(), body_prefix);
    with_facts(downstream, request, &authority, |facts| {
        add_request_headers.iter().try_for_each(|(name, format)| add_header(&mut head.headers, name, format, facts))
    })?;
    head.headers.insert(CONTENT_LENGTH, body_prefix.bytes.len().into());
    if !head_size::may_send_request(&head, authority.as_str()) {
        return Err("the headers of the check are too large".into());
    }
    Ok(Request::from_parts(head, body::full(body_prefix.bytes.clone())))
}

/// Whether one of a provider's lists has the header.
pub(super) fn is_listed(patterns: &[StringMatch], name: &HeaderName) -> bool {
    patterns.iter().any(|pattern| pattern.matches_ignoring_case(name.as_str()))
}

fn target(request: &Request<()>) -> &str {
    request.uri().path_and_query().map_or("/", |target| target.as_str())
}

/// Repeated headers are joined, so that an authorizer that reads only the first one misses nothing.
fn included_headers(
    patterns: &[StringMatch],
    downstream: &DownstreamInfo,
    original: &HeaderMap,
    body_prefix: &BodyPrefix,
) -> HeaderMap {
    let always = |name: &HeaderName| name == AUTHORIZATION || (name == CONTENT_TYPE && body_prefix.requested);
    let names = original.keys().filter(|name| (always(name) || is_listed(patterns, name)) && !is_framing(name));
    let mut fields: HeaderMap = names.map(|name| (name.clone(), join_values(name, original.get_all(name)))).collect();
    fields.remove(PARTIAL_BODY);
    if body_prefix.requested {
        fields.insert(PARTIAL_BODY, HeaderValue::from_static(if body_prefix.partial { "true" } else { "false" }));
    }
    fields.entry("x-forwarded-proto").or_insert(HeaderValue::from_static(downstream.scheme));
    if let Some(client) = downstream.remote_ip.or(downstream.source.map(|source| source.ip()))
        && let Ok(value) = HeaderValue::from_str(&client.to_canonical().to_string())
    {
        fields.entry("x-forwarded-for").or_insert(value);
    }
    fields
}

/// An empty value is omitted, as in Envoy. The client's header of that name never takes its place.
fn add_header(fields: &mut HeaderMap, name: &str, format: &str, facts: &CheckFacts<'_>) -> Result<(), String> {
    let invalid = || format!("the header {name} of the check has a character that headers cannot contain");
    let value = HeaderValue::from_bytes(render_check_header(format, facts).trim_matches(' ').as_bytes())
        .map_err(|_| invalid())?;
    let name: HeaderName = name.parse().map_err(|_| invalid())?;
    fields.remove(&name);
    if !value.is_empty() && !is_framing(&name) {
        fields.insert(name, value);
    }
    Ok(())
}

fn with_facts<T>(
    downstream: &DownstreamInfo,
    request: &Request<()>,
    authority: &Authority,
    read: impl FnOnce(&CheckFacts<'_>) -> T,
) -> T {
    let http = HttpRequest {
        method: request.method().as_str(),
        scheme: downstream.original_scheme(request.headers()),
        authority: authority.as_str(),
        path_and_query: target(request),
        headers: request.headers(),
    };
    let certificate = downstream.client_certificate();
    let request = FormatFacts {
        request: &http,
        protocol: match request.version() {
            Version::HTTP_10 => "HTTP/1.0",
            Version::HTTP_2 => "HTTP/2",
            _ => "HTTP/1.1",
        },
        response: None,
        started: SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default(),
        source: downstream.source,
        remote_ip: downstream.remote_ip,
        destination_ip: downstream.destination_ip,
        sni: downstream.sni.as_deref(),
        port: Some(downstream.port),
        certificate: certificate.as_deref(),
        route: "",
    };
    read(&CheckFacts {
        request,
        local_identity: downstream.local_identity.as_ref().map(ToString::to_string).as_deref(),
        hostname: &HOSTNAME,
        environment: |name| std::env::var(name).ok(),
    })
}
