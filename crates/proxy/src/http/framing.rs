//! Where a body ends. The parser of one hop decides it, and the next hop gets new framing (RFC 9112 §6).

use http::header::{CONTENT_LENGTH, HeaderValue, TRANSFER_ENCODING};
use http::{Request, Response, StatusCode};
use http_body::Body;
use mesh::request::Failure;

use crate::error::{UpstreamError, flag};

/// Asks for chunks if the length of a body is unknown. Without that, hyper sends a GET or a HEAD without its body.
pub(crate) fn frame_http1_request(request: &mut Request<impl Body>) {
    let unknown = !request.body().is_end_stream() && request.body().size_hint().exact().is_none();
    if unknown && !request.headers().contains_key(CONTENT_LENGTH) {
        request.headers_mut().insert(TRANSFER_ENCODING, HeaderValue::from_static("chunked"));
    }
}

/// Leaves a response of an HTTP/1 server at most one length, the one by which it is read. Fails for a transfer coding that is
/// still on the body: the client would take coded bytes for the content.
pub(crate) fn reframe_http1_response<B>(
    mut response: Response<B>,
    upstream: impl std::fmt::Display,
) -> Result<Response<B>, UpstreamError> {
    let no_content = response.status() == StatusCode::NO_CONTENT;
    let headers = response.headers_mut();
    let is_decoded =
        |coding: &[u8]| coding.eq_ignore_ascii_case(b"chunked") || coding.eq_ignore_ascii_case(b"identity");
    let codings = || headers.get_all(TRANSFER_ENCODING).iter().flat_map(elements);
    // The parser removes chunks only if they are the last coding.
    let is_chunked = |coding: &[u8]| coding.eq_ignore_ascii_case(b"chunked");
    let is_coded = headers.contains_key(TRANSFER_ENCODING);
    if is_coded && (!codings().all(is_decoded) || codings().any(is_chunked) != codings().last().is_some_and(is_chunked))
    {
        let message = format!("{upstream} responded with a transfer coding other than chunked");
        return Err(UpstreamError {
            failure: Failure::Broken,
            flag: flag::UPSTREAM_CONNECTION_TERMINATION,
            message,
            denial: None,
            alert: None,
            is_outdone: false,
            is_from_gateway: false,
        });
    }
    if no_content || is_coded {
        headers.remove(CONTENT_LENGTH);
    }
    // The parser has rejected lengths that differ. HTTP/2 does not allow equal ones either.
    let mut lengths = headers.get_all(CONTENT_LENGTH).iter().flat_map(elements);
    let repeated = lengths.nth(1).and_then(|length| HeaderValue::from_bytes(length).ok());
    drop(lengths);
    if let Some(length) = repeated {
        headers.insert(CONTENT_LENGTH, length);
    }
    Ok(response)
}

fn elements(list: &HeaderValue) -> impl Iterator<Item = &[u8]> {
    list.as_bytes().split(|byte| *byte == b',').map(<[u8]>::trim_ascii)
}
