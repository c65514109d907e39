//! Reads header values as bytes.
//!
//! A value may have any byte from 0x80 up (RFC 9110 §5.5), and several parties write to one list. One odd byte must not
//! hide the rest of a header, so `HeaderValue::to_str` is banned: split a value first, and then parse the part.

use std::str::FromStr;

use http::header::{AsHeaderName, CONTENT_TYPE, COOKIE, VARY};
use http::{HeaderMap, HeaderValue};

/// The trimmed elements of a list that may be split over several fields, including empty elements.
pub fn list_elements(headers: &HeaderMap, name: impl AsHeaderName) -> impl DoubleEndedIterator<Item = &[u8]> {
    let values = headers.get_all(name).into_iter();
    values.flat_map(|value| value.as_bytes().split(|byte| *byte == b',')).map(<[u8]>::trim_ascii)
}

/// Whether a list has this element, in any case.
pub fn list_contains(headers: &HeaderMap, name: impl AsHeaderName, element: &str) -> bool {
    list_elements(headers, name).any(|found| found.eq_ignore_ascii_case(element.as_bytes()))
}

/// Parses a value that is a single item, such as a number. `None` means invalid, which must not grant what absence grants.
pub fn parse_value<T: FromStr>(value: impl AsRef<[u8]>) -> Option<T> {
    str::from_utf8(value.as_ref()).ok()?.parse().ok()
}

/// The values of all cookies of this name, with their quotes.
pub fn cookie_values<'a>(headers: &'a HeaderMap, name: &str) -> impl Iterator<Item = &'a [u8]> {
    let crumbs = headers.get_all(COOKIE).into_iter().flat_map(|value| value.as_bytes().split(|byte| *byte == b';'));
    let after_name = crumbs.filter_map(|crumb| crumb.trim_ascii().strip_prefix(name.as_bytes()));
    after_name.filter_map(|rest| rest.trim_ascii_start().strip_prefix(b"=")).map(<[u8]>::trim_ascii_start)
}

/// `Content-Type` without its parameters.
pub(super) fn media_type(headers: &HeaderMap) -> Option<&[u8]> {
    headers.get(CONTENT_TYPE)?.as_bytes().split(|byte| *byte == b';').next().map(<[u8]>::trim_ascii)
}

/// Tells caches that a response depends on this request header, unless its `Vary` already does.
pub(crate) fn add_vary(response: &mut HeaderMap, name: &'static str) {
    if !list_contains(response, VARY, name) && !list_contains(response, VARY, "*") {
        response.append(VARY, HeaderValue::from_static(name));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_odd_byte_hides_no_other_part_of_a_header() {
        let mut headers = HeaderMap::new();
        headers.append(VARY, HeaderValue::from_bytes(b"\xff, Origin").unwrap());
        headers.append(COOKIE, HeaderValue::from_bytes(b"a=\xff; id=1; ids=2; id = \xfe").unwrap());
        headers.append(CONTENT_TYPE, HeaderValue::from_bytes(b"text/html ; name=\xff").unwrap());
        assert!(list_contains(&headers, VARY, "origin"));
        assert_eq!(cookie_values(&headers, "id").collect::<Vec<_>>(), [b"1", b"\xfe"]);
        assert_eq!(media_type(&headers).unwrap(), b"text/html");
    }
}
