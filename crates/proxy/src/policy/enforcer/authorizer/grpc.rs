//! `envoy.service.auth.v3.Authorization/Check`.

use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::time::{SystemTime, UNIX_EPOCH};

use api::ext_authz::check_response::HttpResponse;
use api::ext_authz::{
    Address, AttributeContext, CheckRequest, CheckResponse, HeaderAppendAction, HeaderValueOption, HttpRequest, Peer,
    RequestAttributes, SocketAddress, Timestamp, TlsSession,
};
use bytes::{Buf, BufMut, Bytes, BytesMut};
use http::{HeaderMap, HeaderName, HeaderValue, Method, Request, StatusCode, Uri};
use mesh::model::ExternalAuthorizer;
use prost::Message;

use super::{AppendAction, BodyPrefix, DeniedResponse, HeaderEdit, RequestEdits, Verdict};
use crate::calls::CallClient;
use crate::http::body;
use crate::http::headers;
use crate::policy::enforcer::{DownstreamInfo, ResponseHeaders};

const PATH: &str = "/envoy.service.auth.v3.Authorization/Check";

/// One check; `request` is `None` for opaque connections.
pub(super) async fn check(
    calls: &CallClient,
    authorizer: &ExternalAuthorizer,
    downstream: &DownstreamInfo,
    request: Option<(&Request<()>, &BodyPrefix)>,
) -> Verdict {
    let check_request = CheckRequest { attributes: Some(attributes(downstream, request)) };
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
            let status = trailers.as_ref().and_then(body::grpc_status).or_else(|| body::grpc_status(&head.headers));
            match status.as_deref() {
                None | Some("0") => decode_response(bytes),
                Some(code) => Verdict::Failed(format!("the authorizer responded with gRPC status {code}")),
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

fn attributes(downstream: &DownstreamInfo, request: Option<(&Request<()>, &BodyPrefix)>) -> AttributeContext {
    let principal = downstream.peer.as_ref().map(|peer| peer.id.to_string()).unwrap_or_default();
    let source = Peer { address: downstream.source.map(socket_address), principal };
    let dialled = downstream.destination_ip.map(|ip| SocketAddr::new(ip, downstream.port));
    let destination = Peer { address: dialled.map(socket_address), ..Peer::default() };
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    let time = Timestamp {
        seconds: i64::try_from(since.as_secs()).unwrap_or(i64::MAX),
        nanos: i32::try_from(since.subsec_nanos()).unwrap_or_default(),
    };
    let http = request.map(|(request, body_prefix)| http_request(downstream, request, body_prefix));
    let tls_session = downstream.sni.as_ref().map(|sni| TlsSession { sni: sni.to_string() });
    AttributeContext {
        source: Some(source),
        destination: Some(destination),
        request: Some(RequestAttributes { time: Some(time), http }),
        tls_session,
    }
}

fn http_request(downstream: &DownstreamInfo, request: &Request<()>, body_prefix: &BodyPrefix) -> HttpRequest {
    let authority = headers::authority(request).map(|authority| authority.to_string()).unwrap_or_default();
    let path = request.uri().path_and_query().map(ToString::to_string).unwrap_or_else(|| "/".into());
    let method = request.method().to_string();
    let mut fields = header_texts(request.headers());
    for (name, value) in
        [(":authority", &authority), (":path", &path), (":method", &method), (":scheme", &downstream.scheme.to_owned())]
    {
        fields.insert(name.to_owned(), value.clone());
    }
    if body_prefix.requested {
        fields.insert("x-envoy-auth-partial-body".into(), body_prefix.partial.to_string());
    }
    let length =
        request.headers().get(http::header::CONTENT_LENGTH).and_then(|value| value.to_str().ok()?.parse().ok());
    // Envoy sends bytes that are not UTF-8 in the same field, as invalid text; here it is at least valid.
    let body = String::from_utf8_lossy(&body_prefix.bytes).into_owned();
    HttpRequest {
        id: fields.get("x-request-id").cloned().unwrap_or_default(),
        method,
        headers: fields,
        path,
        host: authority,
        scheme: downstream.scheme.to_owned(),
        size: length.unwrap_or(-1),
        protocol: format!("{:?}", request.version()).replace("HTTP/2.0", "HTTP/2"),
        body,
    }
}

fn header_texts(headers: &HeaderMap) -> BTreeMap<String, String> {
    let mut texts: BTreeMap<String, String> = BTreeMap::new();
    for (name, value) in headers {
        let value = String::from_utf8_lossy(value.as_bytes());
        let text = texts.entry(name.as_str().to_owned()).or_default();
        if !text.is_empty() {
            text.push(',');
        }
        text.push_str(&value);
    }
    texts
}

fn socket_address(address: SocketAddr) -> Address {
    let ip: IpAddr = address.ip().to_canonical();
    Address { socket_address: Some(SocketAddress { address: ip.to_string(), port_value: Some(address.port().into()) }) }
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
        Some(HttpResponse::OkResponse(ok)) if allowed => {
            let mut reply = ResponseHeaders::default();
            for edit in ok.response_headers_to_add.iter().filter_map(edit) {
                reply.edit(edit);
            }
            Verdict::Allowed(Box::new(RequestEdits {
                set: ok.headers.iter().filter_map(edit).collect(),
                remove: ok.headers_to_remove.iter().filter_map(|name| name.parse().ok()).collect(),
                query_set: ok.query_parameters_to_set.into_iter().map(|pair| (pair.key, pair.value)).collect(),
                query_remove: ok.query_parameters_to_remove,
                response: reply,
            }))
        }
        _ if allowed => Verdict::Allowed(Box::default()),
        Some(HttpResponse::DeniedResponse(denied)) => {
            let code = denied.status.and_then(|status| u16::try_from(status.code).ok());
            let status = code.and_then(|code| StatusCode::from_u16(code).ok()).unwrap_or(StatusCode::FORBIDDEN);
            let mut headers = HeaderMap::new();
            denied.headers.iter().filter_map(edit).for_each(|edit| edit.apply(&mut headers));
            Verdict::Denied(Box::new(DeniedResponse { status, headers, body: denied.body.into() }))
        }
        _ => {
            let (status, headers, body) = (StatusCode::FORBIDDEN, HeaderMap::new(), Bytes::new());
            Verdict::Denied(Box::new(DeniedResponse { status, headers, body }))
        }
    }
}

fn edit(option: &HeaderValueOption) -> Option<HeaderEdit> {
    let header = option.header.as_ref()?;
    let name: HeaderName = header.key.parse().ok()?;
    let bytes = if header.raw_value.is_empty() { header.value.as_bytes() } else { &header.raw_value };
    let value = HeaderValue::from_bytes(bytes).ok()?;
    let append = option.append.as_ref().map(|append| append.value);
    let action = match (append, HeaderAppendAction::try_from(option.append_action)) {
        (Some(true), _) => AppendAction::Append,
        (_, Ok(HeaderAppendAction::AddIfAbsent)) => AppendAction::AddIfAbsent,
        (_, Ok(HeaderAppendAction::OverwriteIfExists)) => AppendAction::OverwriteIfPresent,
        // Envoy's authorization client overwrites unless it is told to append.
        _ => AppendAction::Overwrite,
    };
    Some(HeaderEdit { name, value, action })
}
