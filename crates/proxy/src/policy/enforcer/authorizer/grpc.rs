//! `envoy.service.auth.v3.Authorization/Check`.

use api::ext_authz::check_response::HttpResponse;
use api::ext_authz::{CheckRequest, CheckResponse, HeaderAppendAction, HeaderValueOption, OkHttpResponse};
use bytes::{Buf, BufMut, Bytes, BytesMut};
use http::{HeaderMap, HeaderName, HeaderValue, Method, Request, StatusCode, Uri};
use mesh::model::ExternalAuthorizer;
use prost::Message;

use super::grpc_attributes::attributes;
use super::{BodyPrefix, DeniedResponse, Verdict};
use crate::calls::CallClient;
use crate::http::body;
use crate::policy::enforcer::downstream::DownstreamInfo;
use crate::policy::enforcer::edits::{AppendAction, HeaderEdit, RequestEdits};

const PATH: &str = "/envoy.service.auth.v3.Authorization/Check";

/// One check; `request` is `None` for opaque connections.
pub(super) async fn check(
    calls: &CallClient,
    authorizer: &ExternalAuthorizer,
    downstream: &DownstreamInfo,
    request: Option<(&Request<()>, &BodyPrefix)>,
) -> Verdict {
    let check_request = CheckRequest { attributes: Some(attributes(authorizer, downstream, request)) };
    let call = match grpc_request(authorizer, &check_request) {
        Ok(call) => call,
        Err(error) => return Verdict::Failed(error.to_string()),
    };
    let response = match super::call(calls, authorizer, call).await {
        Ok(response) => response,
        Err(fault) => return Verdict::Failed(fault.message),
    };
    let (head, body) = response.into_parts();
    if head.status != StatusCode::OK {
        return Verdict::Failed(format!("the authorizer responded with {}", head.status.as_u16()));
    }
    match super::read(body).await {
        Err(error) => Verdict::Failed(error),
        Ok((bytes, trailers)) => {
            let status = trailers.iter().chain([&head.headers]).find_map(|fields| fields.get("grpc-status"));
            match status.map(HeaderValue::as_bytes) {
                None | Some(b"0") => decode_response(bytes),
                Some(code) => {
                    Verdict::Failed(format!("the authorizer responded with gRPC status {}", code.escape_ascii()))
                }
            }
        }
    }
}

fn grpc_request(
    authorizer: &ExternalAuthorizer,
    check_request: &CheckRequest,
) -> Result<Request<body::Body>, http::Error> {
    let message = check_request.encode_to_vec();
    let mut framed = BytesMut::with_capacity(message.len() + 5);
    framed.put_u8(0);
    framed.put_u32(u32::try_from(message.len()).unwrap_or(u32::MAX));
    framed.extend_from_slice(&message);
    let uri =
        Uri::builder().scheme("http").authority(authorizer.destination.authority()).path_and_query(PATH).build()?;
    Request::builder()
        .method(Method::POST)
        .version(http::Version::HTTP_2)
        .uri(uri)
        .header(http::header::CONTENT_TYPE, "application/grpc")
        .header(http::header::TE, "trailers")
        .body(body::full(framed.freeze()))
}

/// Reads the single message of the response.
fn decode_response(mut bytes: Bytes) -> Verdict {
    let broken = || Verdict::Failed("cannot read the authorizer's response".into());
    if bytes.len() < 5 || bytes.get_u8() != 0 {
        return broken();
    }
    let length = usize::try_from(bytes.get_u32()).unwrap_or(usize::MAX);
    if bytes.len() < length {
        return broken();
    }
    match CheckResponse::decode(bytes.slice(..length)) {
        Ok(response) => verdict(response),
        Err(_) => broken(),
    }
}

/// Converts a response; `status` decides, the other fields give the details.
pub(super) fn verdict(response: CheckResponse) -> Verdict {
    let allowed = response.status.as_ref().is_none_or(|status| status.code == 0);
    match response.http_response {
        Some(HttpResponse::OkResponse(ok)) if allowed => match edits(ok) {
            Some(edits) => Verdict::Allowed(Box::new(edits)),
            None => Verdict::Invalid("the authorizer set an invalid header".into()),
        },
        _ if allowed => Verdict::Allowed(Box::default()),
        Some(HttpResponse::DeniedResponse(denied)) => {
            let code = denied.status.and_then(|status| u16::try_from(status.code).ok());
            let status = code.and_then(|code| StatusCode::from_u16(code).ok()).unwrap_or(StatusCode::FORBIDDEN);
            let mut headers = HeaderMap::new();
            let edits = denied.headers.iter().filter_map(|option| edit(option, AppendAction::Append));
            edits.for_each(|edit| edit.apply(&mut headers));
            Verdict::Denied(Box::new(DeniedResponse { status, headers, body: denied.body.into() }))
        }
        _ => {
            let (status, headers, body) = (StatusCode::FORBIDDEN, HeaderMap::new(), Bytes::new());
            Verdict::Denied(Box::new(DeniedResponse { status, headers, body }))
        }
    }
}

/// `None` if a header is invalid. Skipping it would leave the client's header of that name in the request.
fn edits(ok: OkHttpResponse) -> Option<RequestEdits> {
    let of_request = ok.headers.iter().filter(is_regular).map(|option| edit(option, request_action(option)));
    let of_response = ok.response_headers_to_add.iter().filter(is_regular);
    Some(RequestEdits {
        set: of_request.collect::<Option<_>>()?,
        response: of_response.map(|option| edit(option, response_action(option))).collect::<Option<_>>()?,
        remove: ok.headers_to_remove.iter().filter_map(|name| name.parse().ok()).collect(),
        query_set: ok.query_parameters_to_set.into_iter().map(|pair| (pair.key, pair.value)).collect(),
        query_remove: ok.query_parameters_to_remove,
    })
}

/// An authorizer cannot change pseudo-headers.
fn is_regular(option: &&HeaderValueOption) -> bool {
    option.header.as_ref().is_some_and(|header| !header.key.starts_with(':'))
}

/// Envoy ignores `append_action` for the request, so authorizers rely on their value replacing the client's.
fn request_action(option: &HeaderValueOption) -> AppendAction {
    if option.append.as_ref().is_some_and(|append| append.value) { AppendAction::Join } else { AppendAction::Overwrite }
}

fn response_action(option: &HeaderValueOption) -> AppendAction {
    match (option.append.as_ref().map(|append| append.value), option.append_action()) {
        (Some(true), _) | (None, HeaderAppendAction::AppendIfExistsOrAdd) => AppendAction::Append,
        (Some(false), _) | (None, HeaderAppendAction::OverwriteIfExistsOrAdd) => AppendAction::Overwrite,
        (None, HeaderAppendAction::AddIfAbsent) => AppendAction::AddIfAbsent,
        (None, HeaderAppendAction::OverwriteIfExists) => AppendAction::OverwriteIfPresent,
    }
}

fn edit(option: &HeaderValueOption, action: AppendAction) -> Option<HeaderEdit> {
    let header = option.header.as_ref()?;
    let name: HeaderName = header.key.parse().ok()?;
    let bytes = if header.raw_value.is_empty() { header.value.as_bytes() } else { &header.raw_value };
    Some(HeaderEdit { name, value: HeaderValue::from_bytes(bytes).ok()?, action })
}
