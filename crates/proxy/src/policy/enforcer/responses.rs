//! Responses to rejected clients.

use bytes::Bytes;
use http::header::{CONTENT_TYPE, HeaderName, HeaderValue, SERVER, WWW_AUTHENTICATE};
use http::{HeaderMap, Response, StatusCode};

use crate::http::body::{self, Body};
use crate::http::reply;

use super::tokens::TokenError;

/// A rejection in the client's protocol: gRPC expects its status in headers.
pub(super) fn refusal_response(status: StatusCode, message: &str, grpc: bool) -> Response<Body> {
    let mut response = if grpc {
        reply::trailers_only(grpc_code(status), message)
    } else {
        let mut response = Response::new(body::full(message.to_owned()));
        *response.status_mut() = status;
        response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static("text/plain"));
        response
    };
    set_server_header(&mut response);
    response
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
    let challenge = format!("Bearer realm=\"{plain}\", error=\"invalid_token\"");
    insert_sanitized(response.headers_mut(), WWW_AUTHENTICATE, &challenge);
    response
}

/// The response that an authorizer made.
pub(super) fn authorizer_response(status: StatusCode, headers: HeaderMap, text: Bytes, grpc: bool) -> Response<Body> {
    if grpc {
        let mut response = refusal_response(status, &String::from_utf8_lossy(&text), grpc);
        for (name, value) in headers.iter().filter(|(name, _)| **name != CONTENT_TYPE) {
            response.headers_mut().append(name.clone(), value.clone());
        }
        return response;
    }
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
