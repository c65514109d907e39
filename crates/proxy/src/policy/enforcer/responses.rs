//! Responses to rejected clients.

use bytes::Bytes;
use http::header::{CONTENT_LENGTH, CONTENT_TYPE, HeaderName, HeaderValue, SERVER, WWW_AUTHENTICATE};
use http::{HeaderMap, Response, StatusCode};

use crate::http::body::{self, Body};
use crate::http::headers::{strip_hop_by_hop, strip_internal};
use crate::http::reply;

use super::tokens::TokenError;

/// A rejection in the client's protocol: gRPC expects its status in headers.
pub(super) fn refusal_response(status: StatusCode, message: &str, grpc: bool) -> Response<Body> {
    let mut response = if grpc {
        reply::trailers_only(grpc_code(status), message)
    } else {
        let mut response = Response::new(body::full(message.to_owned()));
        *response.status_mut() = status;
        set_content_type(response.headers_mut(), message.as_bytes());
        response
    };
    set_server_header(&mut response);
    response
}

/// A body is plain text unless it has a type, and no body has no type.
fn set_content_type(headers: &mut HeaderMap, body: &[u8]) {
    if body.is_empty() {
        headers.remove(CONTENT_TYPE);
    } else {
        headers.entry(CONTENT_TYPE).or_insert(HeaderValue::from_static("text/plain"));
    }
}

/// Adds the `server` header. The denial header is missing on purpose: a peer's proxy would replace this text, which is
/// for the client, with its own.
fn set_server_header(response: &mut Response<Body>) {
    response.headers_mut().insert(SERVER, HeaderValue::from_static("isthmus"));
}

/// The response to a token that is not accepted. `url` is the requested URL.
pub(super) fn invalid_token_response(error: &TokenError, url: &str, grpc: bool) -> Response<Body> {
    let mut response = refusal_response(error.status, &error.text, grpc);
    let plain: String = url.chars().filter(|c| c.is_ascii_graphic() && !matches!(c, '"' | '\\')).collect();
    // RFC 6750 §3.1: a request without a token gets no error code.
    let code = if *error == TokenError::missing() { "" } else { ", error=\"invalid_token\"" };
    let challenge = format!("Bearer realm=\"{plain}\"{code}");
    insert_sanitized(response.headers_mut(), WWW_AUTHENTICATE, &challenge);
    response
}

/// The response that an authorizer made.
pub(super) fn authorizer_response(
    status: StatusCode,
    mut headers: HeaderMap,
    text: Bytes,
    grpc: bool,
) -> Response<Body> {
    // These describe the authorizer's connection, or would make a peer's proxy replace the response.
    strip_hop_by_hop(&mut headers);
    strip_internal(&mut headers);
    headers.remove(CONTENT_LENGTH);
    if grpc {
        let mut response = refusal_response(status, &String::from_utf8_lossy(&text), grpc);
        for (name, value) in headers.iter().filter(|(name, _)| **name != CONTENT_TYPE) {
            response.headers_mut().append(name.clone(), value.clone());
        }
        return response;
    }
    set_content_type(&mut headers, &text);
    let mut response = Response::new(body::full(text));
    *response.status_mut() = status;
    *response.headers_mut() = headers;
    set_server_header(&mut response);
    response
}

/// Sets a header to a text, without characters that are invalid there.
pub(super) fn insert_sanitized(headers: &mut HeaderMap, name: HeaderName, text: &str) {
    let plain: String = text.chars().filter(|c| c.is_ascii_graphic() || *c == ' ').collect();
    if let Ok(value) = HeaderValue::from_str(&plain) {
        headers.insert(name, value);
    }
}

/// As elsewhere, except for rate limits: they are RESOURCE_EXHAUSTED, because clients retry UNAVAILABLE at once.
fn grpc_code(status: StatusCode) -> u32 {
    match status {
        StatusCode::TOO_MANY_REQUESTS | StatusCode::PAYLOAD_TOO_LARGE => 8,
        _ => reply::grpc_code(status),
    }
}
