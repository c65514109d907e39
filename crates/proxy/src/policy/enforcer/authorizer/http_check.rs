//! Authorizers that get a request like the client's: 200 allows, 5xx is a failure, all else denies.

use bytes::Bytes;
use http::header::{CONTENT_TYPE, LOCATION, WWW_AUTHENTICATE};
use http::{HeaderMap, HeaderName, HeaderValue, Request, StatusCode};
use mesh::model::{ExternalAuthorizer, ExternalAuthorizerProtocol, StringMatch};

use super::http_request::{check_request, is_listed};
use super::{BodyPrefix, DeniedResponse, Verdict};
use crate::calls::CallClient;
use crate::policy::enforcer::downstream::DownstreamInfo;
use crate::policy::enforcer::edits::{AppendAction, HeaderEdit, RequestEdits, is_framing};

/// In an allowing response, the names of the request's headers to remove, separated by commas.
const HEADERS_TO_REMOVE: &str = "x-envoy-auth-headers-to-remove";

pub(super) async fn check(
    calls: &CallClient,
    authorizer: &ExternalAuthorizer,
    downstream: &DownstreamInfo,
    request: &Request<()>,
    body_prefix: &BodyPrefix,
) -> Verdict {
    let call = match check_request(authorizer, downstream, request, body_prefix) {
        Ok(call) => call,
        Err(why) => return Verdict::Invalid(why),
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
    // `first` is the action for the first value of each header; further values are appended.
    let chosen = |patterns: &[StringMatch], first: AppendAction| -> Vec<HeaderEdit> {
        let names = headers.keys().filter(|name| *name != HEADERS_TO_REMOVE && is_listed(patterns, name));
        let of = |name: &HeaderName| {
            let actions = std::iter::once(first).chain(std::iter::repeat(AppendAction::Append));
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
        let lists = headers.get_all(HEADERS_TO_REMOVE).iter();
        let names = lists.flat_map(|list| list.as_bytes().split(|byte| *byte == b','));
        return Verdict::Allowed(Box::new(RequestEdits {
            set: chosen(upstream_headers, AppendAction::Overwrite),
            remove: names.filter_map(|name| HeaderName::from_bytes(name.trim_ascii()).ok()).collect(),
            response: chosen(downstream_headers_on_allow, AppendAction::Append),
            ..RequestEdits::default()
        }));
    }
    // Without a list all headers go back to the client; with one, these are added.
    let always = [WWW_AUTHENTICATE, LOCATION, CONTENT_TYPE];
    let goes = |name: &HeaderName| {
        downstream_headers_on_deny.is_empty() || always.contains(name) || is_listed(downstream_headers_on_deny, name)
    };
    let kept = headers.iter().filter(|(name, _)| goes(name) && !is_framing(name));
    let headers = kept.map(|(name, value)| (name.clone(), value.clone())).collect();
    Verdict::Denied(Box::new(DeniedResponse { status, headers, body }))
}
