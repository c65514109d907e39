//! ResponsePolicy.

use std::collections::{BTreeMap, BTreeSet};

use mesh::model::ContentEncoding;
use mesh::request::is_never_compressed;

use super::traffic::header_name;
use super::{rules, target};
use crate::error::{FieldErrors, ValidationError};
use crate::parsed::Syntax;
use crate::response_policy::{ResponseCompression, ResponseHeaders, ResponsePolicy};

/// The most entries of one policy's headers, and of its content types. Every response pays for each entry.
const ENTRIES_MAX: usize = 64;

/// The most bytes of one policy's header names and values. Clients reject much larger heads.
const HEADER_BYTES_MAX: usize = 16 * 1024;

/// The largest `minBytes`.
const MIN_BYTES_MAX: i64 = 1 << 30;

/// Headers that describe the framing or the outcome of one message, or one hop of it.
const RESERVED: [&str; 14] = [
    "connection",
    "content-encoding",
    "content-length",
    "content-range",
    "date",
    "grpc-status",
    "http2-settings",
    "keep-alive",
    "proxy-connection",
    "sec-websocket-accept",
    "te",
    "trailer",
    "transfer-encoding",
    "upgrade",
];

pub(super) fn check(object: &ResponsePolicy, errors: &mut FieldErrors) {
    let spec = &object.spec;
    target::check(&[], spec.selector.as_ref(), None, &spec.target_refs, errors);
    let headers = spec.headers.as_ref().filter(|headers| **headers != ResponseHeaders::default());
    if headers.is_none() && spec.compression.is_none() {
        errors.add(
            "spec",
            "at least one of headers and compression is required",
            "add headers: {set: {<name>: <value>}}, or compression: {} for the default settings",
        );
    }
    if let Some(headers) = headers {
        check_headers(headers, errors);
    }
    if let Some(compression) = &spec.compression {
        check_compression(compression, errors);
    }
}

fn check_headers(headers: &ResponseHeaders, errors: &mut FieldErrors) {
    let written = headers.set.iter().chain(&headers.add).map(|(name, value)| name.len() + value.len());
    let sizes: Vec<usize> = written.chain(headers.remove.iter().map(String::len)).collect();
    if sizes.len() > ENTRIES_MAX || sizes.iter().sum::<usize>() > HEADER_BYTES_MAX {
        errors.add(
            "spec.headers",
            format!("must have at most {ENTRIES_MAX} headers and {HEADER_BYTES_MAX} bytes"),
            "set headers that only some responses need in their routes",
        );
    }
    check_values(&headers.set, "spec.headers.set", errors);
    check_values(&headers.add, "spec.headers.add", errors);
    for (index, name) in headers.remove.iter().enumerate() {
        check_name(name, &format!("spec.headers.remove[{index}]"), errors);
    }
}

fn check_values(headers: &BTreeMap<String, String>, path: &str, errors: &mut FieldErrors) {
    let mut seen = BTreeSet::new();
    for (name, value) in headers {
        let path = format!("{path}[{name:?}]");
        check_name(name, &path, errors);
        if !seen.insert(name.to_ascii_lowercase()) {
            errors.add(&path, "is listed twice", "header names are case-insensitive; remove one of the two");
        }
        // HTTP/2 clients reject a value that starts or ends with white space (RFC 9113 §8.2.1).
        if value.trim() != value || !value.bytes().all(|byte| matches!(byte, b' '..=b'~' | b'\t')) {
            errors.add(
                path,
                "invalid header value",
                "use one line of printable ASCII, without spaces at its start or end; in YAML, fold a long value with >-",
            );
        }
    }
}

fn check_name(name: &str, path: &str, errors: &mut FieldErrors) {
    errors.check(path, header_name(name));
    let name = name.to_ascii_lowercase();
    if RESERVED.contains(&name.as_str()) || name.starts_with("x-isthmus-") {
        errors.add(
            path,
            format!("the header {name} cannot be changed"),
            "remove this entry: the gateway manages framing, hop-by-hop and x-isthmus-* headers itself",
        );
    }
}

fn check_compression(compression: &ResponseCompression, errors: &mut FieldErrors) {
    let only_disabled = ResponseCompression { disabled: Some(true), ..ResponseCompression::default() };
    if compression.disabled == Some(true) && *compression != only_disabled {
        errors.add("spec.compression.disabled", "cannot be combined with other settings", "remove the other settings");
    }
    for (index, name) in compression.encodings.iter().enumerate() {
        let path = format!("spec.compression.encodings[{index}]");
        if let Err(error) = name.validate() {
            errors.note(path, error);
        } else if compression.encodings[..index].contains(name) {
            errors.add(path, "is listed twice", "remove one of the two");
        }
    }
    if compression.content_types.len() > ENTRIES_MAX {
        let message = format!("must have at most {ENTRIES_MAX} entries");
        errors.add("spec.compression.contentTypes", message, "list only the types that your applications send");
    }
    for (index, media_type) in compression.content_types.iter().enumerate() {
        check_media_type(media_type, format!("spec.compression.contentTypes[{index}]"), errors);
    }
    let hint = "use a number of bytes, such as 1024";
    errors.check("spec.compression.minBytes", rules::within(compression.min_bytes, 0..=MIN_BYTES_MAX, hint));
}

impl Syntax for ContentEncoding {
    type Error = ValidationError;

    fn from_text(text: &str) -> Result<Self, ValidationError> {
        let unknown = || ValidationError::new(format!("unknown encoding {text:?}"), "valid values: zstd, br, gzip");
        Self::from_name(text).ok_or_else(unknown)
    }
}

fn check_media_type(media_type: &str, path: String, errors: &mut FieldErrors) {
    // RFC 6838 §4.2.
    let is_name = |part: &str| part.len() < 128 && !part.contains('*') && header_name(part).is_ok();
    if !media_type.split_once('/').is_some_and(|(kind, subtype)| is_name(kind) && is_name(subtype)) {
        let hint = "use a type and a subtype, such as text/html, without wildcards or parameters";
        errors.add(path, format!("invalid media type {media_type:?}"), hint);
    } else if is_never_compressed(media_type) {
        let hint = "remove this entry: gateways never compress event streams, gRPC or gRPC-Web";
        errors.add(path, format!("{media_type} cannot be compressed"), hint);
    }
}
