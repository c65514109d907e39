//! Authorizers that get a request like the client's: 200 allows, 5xx is a failure, all else denies.

use bytes::Bytes;
use http::header::{AUTHORIZATION, CONTENT_LENGTH, CONTENT_TYPE, HOST, LOCATION, WWW_AUTHENTICATE};
use http::{HeaderMap, HeaderName, HeaderValue, Request, StatusCode, Uri};
use mesh::model::{ExternalAuthorizer, ExternalAuthorizerProtocol, StringMatch};

use super::{AppendAction, BodyPrefix, DeniedResponse, HeaderEdit, RequestEdits, Verdict};
use crate::calls::CallClient;
use crate::http::body::{self, Body};
use crate::http::headers;
use crate::policy::enforcer::{DownstreamInfo, ResponseHeaders};

pub(super) async fn check(
    calls: &CallClient,
    authorizer: &ExternalAuthorizer,
    downstream: &DownstreamInfo,
    request: &Request<()>,
    body_prefix: &BodyPrefix,
) -> Verdict {
    let Some(call) = check_request(authorizer, downstream, request, body_prefix) else {
        return Verdict::Failed("cannot build the check request".into());
    };
    let response = match super::call(calls, authorizer, call).await {
        Ok(response) => response,
        Err(error) => return Verdict::Failed(error.message),
    };
    let (head, body) = response.into_parts();
    if head.status.is_server_error() {
        return Verdict::Failed(format!("the authorizer responded with {}", head.status.as_u16()));
    }
    match super::read(body).await {
        Ok((body, _)) => verdict(&authorizer.protocol, head.status, &head.headers, body),
        Err(error) => Verdict::Failed(error),
    }
}

/// The client's method, path and authority, and the configured headers.
fn check_request(
    authorizer: &ExternalAuthorizer,
    downstream: &DownstreamInfo,
    request: &Request<()>,
    body_prefix: &BodyPrefix,
) -> Option<Request<Body>> {
    let ExternalAuthorizerProtocol::Http { path_prefix, include_request_headers, add_request_headers, .. } =
        &authorizer.protocol
    else {
        return None;
    };
    let path = request.uri().path_and_query().map_or("/", |path| path.as_str());
    let authority = headers::authority(request)?;
    let target = format!("{path_prefix}{path}");
    let uri = Uri::builder().scheme("http").authority(authority).path_and_query(target).build().ok()?;
    let wanted = |name: &HeaderName| *name == AUTHORIZATION || any(include_request_headers, name);
    // The body is not forwarded, so neither is its length.
    let kept = request.headers().iter().filter(|(name, _)| wanted(name) && ![HOST, CONTENT_LENGTH].contains(name));
    let mut fields: HeaderMap = kept.map(|(name, value)| (name.clone(), value.clone())).collect();
    if body_prefix.requested {
        let partial = if body_prefix.partial { "true" } else { "false" };
        fields.insert("x-envoy-auth-partial-body", HeaderValue::from_static(partial));
        if let Some(kind) = request.headers().get(CONTENT_TYPE) {
            fields.insert(CONTENT_TYPE, kind.clone());
        }
    }
    fields.entry("x-forwarded-proto").or_insert(HeaderValue::from_static(downstream.scheme));
    if let Some(source) = downstream.source
        && let Ok(value) = HeaderValue::from_str(&source.ip().to_canonical().to_string())
    {
        fields.entry("x-forwarded-for").or_insert(value);
    }
    for (name, value) in add_request_headers {
        fields.insert(name.parse::<HeaderName>().ok()?, value.parse().ok()?);
    }
    let mut call = Request::new(body::full(body_prefix.bytes.clone()));
    *call.method_mut() = request.method().clone();
    *call.uri_mut() = uri;
    *call.headers_mut() = fields;
    Some(call)
}

/// Converts a response.
pub(super) fn verdict(
    protocol: &ExternalAuthorizerProtocol,
    status: StatusCode,
    headers: &HeaderMap,
    body: Bytes,
) -> Verdict {
    let ExternalAuthorizerProtocol::Http {
        upstream_headers,
        downstream_headers_on_deny,
        downstream_headers_on_allow,
        ..
    } = protocol
    else {
        return Verdict::Failed("the authorizer does not use HTTP".into());
    };
    let chosen = |patterns: &[StringMatch]| -> Vec<HeaderEdit> {
        let names = headers.keys().filter(|name| any(patterns, name));
        let of = |name: &HeaderName| {
            let actions = std::iter::once(AppendAction::Overwrite).chain(std::iter::repeat(AppendAction::Append));
            let edit = |(value, action): (&HeaderValue, AppendAction)| HeaderEdit {
                name: name.clone(),
                value: value.clone(),
                action,
            };
            headers.get_all(name).iter().zip(actions).map(edit).collect::<Vec<_>>()
        };
        names.flat_map(of).collect()
    };
    if status == StatusCode::OK {
        let mut response = ResponseHeaders::default();
        chosen(downstream_headers_on_allow).into_iter().for_each(|edit| response.edit(edit));
        return Verdict::Allowed(Box::new(RequestEdits {
            set: chosen(upstream_headers),
            response,
            ..RequestEdits::default()
        }));
    }
    // Without a list all headers go back to the client; with one, these are added.
    let always = [WWW_AUTHENTICATE, LOCATION, CONTENT_TYPE];
    let goes = |name: &HeaderName| {
        downstream_headers_on_deny.is_empty() || always.contains(name) || any(downstream_headers_on_deny, name)
    };
    let kept = headers.iter().filter(|(name, _)| goes(name) && !super::is_framing(name));
    let headers = kept.map(|(name, value)| (name.clone(), value.clone())).collect();
    Verdict::Denied(Box::new(DeniedResponse { status, headers, body }))
}

fn any(patterns: &[StringMatch], name: &HeaderName) -> bool {
    patterns.iter().any(|pattern| pattern.matches_ignoring_case(name.as_str()))
}
