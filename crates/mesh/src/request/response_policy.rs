//! What a gateway does to a response: which headers it changes, and whether it compresses the body.

mod accept_encoding;

use std::sync::OnceLock;

use http::header::{
    ACCEPT_RANGES, CACHE_CONTROL, CONTENT_ENCODING, CONTENT_LENGTH, CONTENT_RANGE, CONTENT_TYPE, ETAG, UPGRADE, VARY,
};
use http::{HeaderMap, HeaderName, HeaderValue, Method, StatusCode};

use crate::model::{Compression, ContentEncoding, ResponseRules};

/// The encoding for the response to a request, if that response turns out to be compressible.
pub fn accepted_encoding(rules: &ResponseRules, method: &Method, request: &HeaderMap) -> Option<ContentEncoding> {
    let offered = &rules.compression.as_ref()?.encodings;
    let is_excluded = matches!(*method, Method::HEAD | Method::CONNECT)
        || request.contains_key(UPGRADE)
        || forbids_transformation(request)
        || media_type(request).is_some_and(is_never_compressed);
    if is_excluded { None } else { accept_encoding::negotiate(offered, request) }
}

/// Applies the rules to the head of a response, and returns whether its body may be compressed. `length` is the length of
/// the body if the transport knows it.
///
/// A response that may be compressed gets `Vary`, whatever this client accepts.
pub fn edit_response(rules: &ResponseRules, status: StatusCode, headers: &mut HeaderMap, length: Option<u64>) -> bool {
    let allows =
        |headers: &HeaderMap| rules.compression.as_ref().is_some_and(|it| is_compressible(it, status, headers, length));
    // A header rule can forbid compression, but cannot override a server that forbids it.
    let server_allows = allows(headers);
    edit_response_headers(rules, headers);
    let may_compress = server_allows && allows(headers);
    // Caches replace the `Vary` of a stored response with the `Vary` of a 304 (RFC 9111 §3.2).
    let replaces_vary = status == StatusCode::NOT_MODIFIED && rules.compression.is_some() && headers.contains_key(VARY);
    let varies = || elements(headers, VARY).any(|name| name == b"*" || name.eq_ignore_ascii_case(b"accept-encoding"));
    if (may_compress || replaces_vary) && !varies() {
        headers.append(VARY, HeaderValue::from_static("accept-encoding"));
    }
    may_compress
}

/// Applies only the header rules.
pub fn edit_response_headers(rules: &ResponseRules, headers: &mut HeaderMap) {
    let Some(cache) = rules.derived.get::<OnceLock<ParsedEdits>>() else { return };
    let edits = cache.get_or_init(|| ParsedEdits::of(rules));
    for name in &edits.remove {
        headers.remove(name);
    }
    for (name, value) in &edits.set {
        headers.insert(name, value.clone());
    }
    for (name, value) in &edits.add {
        headers.append(name, value.clone());
    }
}

/// Makes a head describe the compressed body instead of the original bytes.
pub fn mark_compressed(headers: &mut HeaderMap, encoding: ContentEncoding) {
    headers.insert(CONTENT_ENCODING, HeaderValue::from_static(encoding.as_str()));
    headers.remove(CONTENT_LENGTH);
    headers.remove(ACCEPT_RANGES);
    remove_digests(headers);
    // A strong tag promises identical bytes (RFC 9110 §8.8.1).
    if let Some(tag) = headers.get_mut(ETAG).filter(|tag| !tag.as_bytes().starts_with(b"W/"))
        && let Ok(weak) = HeaderValue::from_bytes(&[b"W/", tag.as_bytes()].concat())
    {
        *tag = weak;
    }
}

/// Removes the checksums of the original bytes from headers or trailers.
pub fn remove_digests(fields: &mut HeaderMap) {
    for name in ["content-digest", "content-md5", "digest", "repr-digest"] {
        fields.remove(name);
    }
}

/// Whether a media type is an event stream, gRPC or gRPC-Web. Their clients read message by message.
pub fn is_never_compressed(media_type: &str) -> bool {
    const GRPC: &str = "application/grpc";
    media_type.eq_ignore_ascii_case("text/event-stream")
        || media_type.get(..GRPC.len()).is_some_and(|start| start.eq_ignore_ascii_case(GRPC))
}

struct ParsedEdits {
    remove: Vec<HeaderName>,
    set: Vec<(HeaderName, HeaderValue)>,
    add: Vec<(HeaderName, HeaderValue)>,
}

impl ParsedEdits {
    fn of(rules: &ResponseRules) -> Self {
        let field = |(name, value): (&String, &String)| Some((name.parse().ok()?, value.parse().ok()?));
        Self {
            remove: rules.remove.iter().filter_map(|name| name.parse().ok()).collect(),
            set: rules.set.iter().filter_map(field).collect(),
            add: rules.add.iter().filter_map(field).collect(),
        }
    }
}

fn is_compressible(compression: &Compression, status: StatusCode, headers: &HeaderMap, length: Option<u64>) -> bool {
    let is_listed = |found: &str| compression.content_types.iter().any(|listed| listed.eq_ignore_ascii_case(found));
    let declared = || headers.get(CONTENT_LENGTH)?.to_str().ok()?.parse().ok();
    !matches!(status.as_u16(), 100..=199 | 204..=206 | 304)
        && media_type(headers).is_some_and(|found| is_listed(found) && !is_never_compressed(found))
        && declared().or(length).is_none_or(|bytes| bytes > 0 && bytes >= compression.min_bytes)
        && !headers.contains_key(CONTENT_ENCODING)
        && !headers.contains_key(CONTENT_RANGE)
        && !forbids_transformation(headers)
}

fn media_type(headers: &HeaderMap) -> Option<&str> {
    headers.get(CONTENT_TYPE)?.to_str().ok()?.split(';').next().map(str::trim)
}

fn forbids_transformation(headers: &HeaderMap) -> bool {
    elements(headers, CACHE_CONTROL).any(|directive| directive.eq_ignore_ascii_case(b"no-transform"))
}

/// The elements of a list that may be split over several fields.
fn elements(headers: &HeaderMap, name: HeaderName) -> impl Iterator<Item = &[u8]> {
    let values = headers.get_all(name).into_iter();
    values.flat_map(|value| value.as_bytes().split(|byte| *byte == b',')).map(<[u8]>::trim_ascii)
}

#[cfg(test)]
mod tests;
