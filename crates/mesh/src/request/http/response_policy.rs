//! What a gateway does to a response: which headers it changes, and whether it compresses the body.

mod accept_encoding;

use std::sync::OnceLock;

use http::header::{
    ACCEPT_RANGES, CACHE_CONTROL, CONTENT_ENCODING, CONTENT_LENGTH, CONTENT_RANGE, ETAG, IF_NONE_MATCH, UPGRADE, VARY,
};
use http::{HeaderMap, HeaderName, HeaderValue, Method, StatusCode};

use crate::model::{Compression, ContentEncoding, ResponseRules};
use crate::request::http::header_values::{add_vary, list_contains, list_elements, media_type, parse_value};

/// The encoding for the response to a request, if that response turns out to be compressible.
pub fn accepted_encoding(rules: &ResponseRules, method: &Method, request: &HeaderMap) -> Option<ContentEncoding> {
    let offered = &rules.compression.as_ref()?.encodings;
    let is_excluded = matches!(*method, Method::HEAD | Method::CONNECT)
        || request.contains_key(UPGRADE)
        || forbids_transformation(request)
        || media_type(request).is_some_and(|found| is_never_compressed(&String::from_utf8_lossy(found)));
    if is_excluded { None } else { accept_encoding::negotiate(offered, request) }
}

/// Applies the rules to the head of a response, and returns whether its body may be compressed. `length` is the length of
/// the body if the transport knows it.
///
/// A response gets `Vary` if it, or the whole response that it stands for, may be compressed, whatever this client accepts.
pub fn edit_response(rules: &ResponseRules, status: StatusCode, headers: &mut HeaderMap, length: Option<u64>) -> bool {
    let allows =
        |headers: &HeaderMap| rules.compression.as_ref().is_some_and(|it| is_compressible(it, status, headers, length));
    // A header rule can forbid compression, but cannot override a server that forbids it.
    let server_allows = allows(headers);
    edit_response_headers(rules, headers);
    let varies = server_allows && allows(headers);
    // Caches replace the `Vary` of a stored response with the `Vary` of a 304 (RFC 9111 §3.2).
    let replaces_vary = status == StatusCode::NOT_MODIFIED && rules.compression.is_some() && headers.contains_key(VARY);
    if varies || replaces_vary {
        add_vary(headers, "accept-encoding");
    }
    varies && !stands_for_another(status)
}

/// The entity tags of the responses that a client has cached.
#[derive(Debug)]
pub struct CachedTags(HeaderMap);

impl CachedTags {
    /// Reads `If-None-Match`.
    pub fn of(request: &HeaderMap) -> Self {
        Self(request.get_all(IF_NONE_MATCH).iter().map(|tags| (IF_NONE_MATCH, tags.clone())).collect())
    }

    /// Gives a 304 that [`edit_response`] has edited the weak tag of the compressed response, unless the client has the
    /// uncompressed one. A strong tag would refresh no compressed copy (RFC 9111 §4.3.4).
    pub fn edit_not_modified(&self, headers: &mut HeaderMap) {
        let is_cached =
            |tag: &HeaderValue| list_elements(&self.0, IF_NONE_MATCH).any(|cached| cached == tag.as_bytes());
        if headers.contains_key(VARY) && !headers.get(ETAG).is_some_and(is_cached) {
            weaken_tag(headers);
        }
    }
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
    weaken_tag(headers);
}

/// A strong tag promises identical bytes (RFC 9110 §8.8.1).
fn weaken_tag(headers: &mut HeaderMap) {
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
        let field = |(name, value): (&String, &String)| {
            Some((name.parse().ok()?, HeaderValue::from_bytes(value.as_bytes()).ok()?))
        };
        Self {
            remove: rules.remove.iter().filter_map(|name| name.parse().ok()).collect(),
            set: rules.set.iter().filter_map(field).collect(),
            add: rules.add.iter().filter_map(field).collect(),
        }
    }
}

/// Whether a response describes a 200 without having its body.
fn stands_for_another(status: StatusCode) -> bool {
    matches!(status, StatusCode::PARTIAL_CONTENT | StatusCode::NOT_MODIFIED)
}

/// For a 206 or a 304: whether the 200 may be compressible, as far as the head tells.
fn is_compressible(compression: &Compression, status: StatusCode, headers: &HeaderMap, length: Option<u64>) -> bool {
    if headers.contains_key(CONTENT_ENCODING) || forbids_transformation(headers) {
        return false;
    }
    let is_listed = |found: &[u8]| {
        let mut types = compression.content_types.iter();
        types.any(|listed| found.eq_ignore_ascii_case(listed.as_bytes()) && !is_never_compressed(listed))
    };
    if stands_for_another(status) {
        return media_type(headers)
            .is_none_or(|found| is_listed(found) || found.eq_ignore_ascii_case(b"multipart/byteranges"));
    }
    let declared = headers.get(CONTENT_LENGTH).and_then(parse_value);
    !matches!(status.as_u16(), 100..=199 | 204 | 205)
        && media_type(headers).is_some_and(is_listed)
        && declared.or(length).is_none_or(|bytes| bytes > 0 && bytes >= compression.min_bytes)
        && !headers.contains_key(CONTENT_RANGE)
}

fn forbids_transformation(headers: &HeaderMap) -> bool {
    list_contains(headers, CACHE_CONTROL, "no-transform")
}

#[cfg(test)]
mod tests;
