//! Request targets with bytes that a URI must not have, such as the quotes of `?filter={"size":5}`.
//!
//! Servers accept them, [`http::Uri`] does not. So they are percent-encoded while a request is in the mesh, and an HTTP/1 server
//! gets them as they came.

use std::fmt::Write;

/// What [`http::Uri`] rejects in a path, apart from spaces, control characters and invalid UTF-8.
const RAW_IN_PATH: &str = "<>`";
/// Like [`RAW_IN_PATH`], for the query.
const RAW_IN_QUERY: &str = "\"<>";

/// The target as a URI may have it; `None`: it needs no change.
pub fn escape_target(raw: &[u8]) -> Option<String> {
    if !raw.iter().any(|byte| matches!(byte, b'"' | b'<' | b'>' | b'`' | 0x80..)) {
        return None;
    }
    let (path, query) = split_before(raw, b"?");
    Some(escape(path, RAW_IN_PATH) + &escape(query, RAW_IN_QUERY)).filter(|escaped| escaped.as_bytes() != raw)
}

/// The path and query to send. Each is spelled as in `raw`, the client's target, unless it was changed on the way. Whatever
/// `raw` is, the result means the same as `forwarded`.
pub fn restore_target(forwarded: &str, raw: &[u8]) -> Vec<u8> {
    let (mut raw_path, raw_query) = split_before(split_before(raw, b"#").0, b"?");
    if !raw_path.starts_with(b"/") {
        let authority_and_path = split_before(raw_path, b"/").1.get(2..).unwrap_or_default();
        raw_path = split_before(authority_and_path, b"/").1;
    }
    let (path, query) = split_before(forwarded.as_bytes(), b"?");
    [(path, raw_path, RAW_IN_PATH), (query, raw_query, RAW_IN_QUERY)]
        .map(|(part, raw, refused)| if escape(raw, refused).as_bytes() == part { raw } else { part })
        .concat()
}

fn split_before<'a>(bytes: &'a [u8], [delimiter]: &[u8; 1]) -> (&'a [u8], &'a [u8]) {
    bytes.split_at(bytes.iter().position(|byte| byte == delimiter).unwrap_or(bytes.len()))
}

fn escape(raw: &[u8], refused: &str) -> String {
    let mut text = String::with_capacity(raw.len());
    // Writing to a string cannot fail.
    for chunk in raw.utf8_chunks() {
        for character in chunk.valid().chars() {
            if refused.contains(character) {
                let _ = write!(text, "%{:02X}", u32::from(character));
            } else {
                text.push(character);
            }
        }
        for byte in chunk.invalid() {
            let _ = write!(text, "%{byte:02X}");
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_visible_byte_fits_into_a_uri_and_comes_back() {
        for byte in (b'!'..=u8::MAX).filter(|byte| !matches!(byte, b'#' | 0x7f)) {
            let raw = [b"/%3C", &[byte][..], "é?%22=".as_bytes(), &[byte]].concat();
            for whole in [raw.clone(), [b"http://a:1", &raw[..], b"#top"].concat()] {
                let escaped = escape_target(&whole).map_or(whole.clone(), String::into_bytes);
                let uri = http::Uri::try_from(escaped).unwrap();
                assert_eq!(restore_target(uri.path_and_query().unwrap().as_str(), &whole), raw, "{byte:#x}");
            }
        }
        assert_eq!(escape_target("/é\"?`é".as_bytes()), None);
    }

    #[test]
    fn what_was_changed_on_the_way_stays_changed() {
        assert_eq!(restore_target("/new?q=%22", b"/<old>?q=\""), b"/new?q=\"");
        assert_eq!(restore_target("/%3C?q=%22", b"/<?q=\"&token=1"), b"/<?q=%22");
        assert_eq!(restore_target("/a%20b%2F", b"/a b/"), b"/a%20b%2F");
    }
}
