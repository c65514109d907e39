//! Normalizes the path of a request to the one form that routes, policies and applications see.

use std::borrow::Cow;

use percent_encoding::percent_decode_str;

use crate::model::PathNormalization;

impl PathNormalization {
    fn merges_slashes(self) -> bool {
        matches!(self, Self::MergeSlashes | Self::DecodeAndMergeSlashes)
    }
}

/// The path, without its query, as it is forwarded. `None`: it is invalid, or normalizing it again would change it, so
/// that it must not be forwarded where policies rely on it.
pub fn normalize_path(path: &str, normalization: PathNormalization) -> Option<Cow<'_, str>> {
    if path == "*" || normalization == PathNormalization::None {
        return Some(Cow::Borrowed(path));
    }
    if !path.starts_with('/') && !path.starts_with('\\') {
        return None;
    }
    let merges = normalization.merges_slashes() && path.contains("//");
    if !merges && !path.contains(['%', '\\']) && !path.contains("/.") {
        return Some(Cow::Borrowed(path));
    }
    let path =
        remove_dot_segments(&decode_unreserved(path, normalization == PathNormalization::DecodeAndMergeSlashes)?);
    Some(Cow::Owned(if normalization.merges_slashes() { merge_slashes(&path) } else { path }))
}

/// Normalizes the path of a request target and leaves its query unchanged.
pub fn normalize_target(target: &str, normalization: PathNormalization) -> Option<Cow<'_, str>> {
    let (path, query) = target.split_once('?').map_or((target, None), |(path, query)| (path, Some(query)));
    let normalized = normalize_path(path, normalization)?;
    Some(match query {
        _ if normalized == path => Cow::Borrowed(target),
        Some(query) => Cow::Owned(format!("{normalized}?{query}")),
        None => Cow::Owned(normalized.into_owned()),
    })
}

/// Decodes unreserved characters (RFC 3986 §2.3), and turns backslashes as browsers do. `None` when that creates a new
/// escape: `%%341` must not reach an application as `%41`, which it reads as `A`.
fn decode_unreserved(path: &str, slashes: bool) -> Option<String> {
    let mut out = String::with_capacity(path.len());
    let mut rest = path;
    while let Some(at) = rest.find(['%', '\\']) {
        out.push_str(&rest[..at]);
        let (special, after) = rest.split_at(at + 1);
        let from_special = &rest[at..];
        rest = after;
        if special.ends_with('\\') {
            out.push('/');
            continue;
        }
        // An invalid escape yields its `%`, which is reserved and therefore stays.
        let escaped = percent_decode_str(from_special).next();
        if slashes && matches!(escaped, Some(b'/' | b'\\')) {
            out.push('/');
            rest = &after[2..];
            continue;
        }
        match escaped.and_then(unreserved) {
            Some(character) if character.is_ascii_hexdigit() && ends_in_escape(&out) => return None,
            Some(character) => {
                out.push(character);
                rest = &after[2..];
            }
            None => out.push('%'),
        }
    }
    out.push_str(rest);
    Some(out)
}

/// Whether the text ends in an incomplete escape.
fn ends_in_escape(text: &str) -> bool {
    let bare = text.strip_suffix(|last: char| last.is_ascii_hexdigit()).unwrap_or(text);
    bare.ends_with('%')
}

fn unreserved(byte: u8) -> Option<char> {
    (byte.is_ascii_alphanumeric() || b"-._~".contains(&byte)).then_some(char::from(byte))
}

/// RFC 3986 §5.2.4 for a path that begins with a slash. Servlet containers read `..;x` as `..`, so it is resolved too.
fn remove_dot_segments(path: &str) -> String {
    let mut kept: Vec<&str> = Vec::new();
    let mut segments = path.split('/').skip(1).peekable();
    while let Some(segment) = segments.next() {
        let last = segments.peek().is_none();
        match segment.split_once(';').map_or(segment, |(name, _)| name) {
            dots @ ("." | "..") => {
                if dots == ".." {
                    kept.pop();
                }
                if last {
                    kept.push("");
                }
            }
            _ => kept.push(segment),
        }
    }
    let mut out = String::with_capacity(path.len());
    for segment in kept {
        out.push('/');
        out.push_str(segment);
    }
    if out.is_empty() { "/".to_owned() } else { out }
}

/// Runs of slashes become one.
fn merge_slashes(path: &str) -> String {
    let mut out = String::with_capacity(path.len());
    for character in path.chars() {
        if character != '/' || !out.ends_with('/') {
            out.push(character);
        }
    }
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn by_default_dots_and_needless_escapes_go() {
        let cases = [
            ("/", Some("/")),
            ("*", Some("*")),
            ("/a/b", Some("/a/b")),
            ("/a/./b", Some("/a/b")),
            ("/a/../b", Some("/b")),
            ("/a/b/..", Some("/a/")),
            ("/a/b/.", Some("/a/b/")),
            ("/..", Some("/")),
            ("/a/..;/b", Some("/b")),
            ("/a/%2e.;x=1;y/b", Some("/b")),
            ("/a/.;x/b;y", Some("/a/b;y")),
            ("/a/...;/b", Some("/a/...;/b")),
            ("/../../a", Some("/a")),
            ("/a/%2e%2e/b", Some("/b")),
            ("/a/%2E%2e/b", Some("/b")),
            ("/a/.%2e/b", Some("/b")),
            ("/%61dmin", Some("/admin")),
            ("/a%2Fb", Some("/a%2Fb")),
            ("/a%2f..%2fb", Some("/a%2f..%2fb")),
            ("/a\\b", Some("/a/b")),
            ("/a\\..\\b", Some("/b")),
            ("\\a", Some("/a")),
            ("//a", Some("//a")),
            ("/a//b", Some("/a//b")),
            ("/a//../b", Some("/a/b")),
            ("/...", Some("/...")),
            ("/.a", Some("/.a")),
            ("/a%", Some("/a%")),
            ("/a%4", Some("/a%4")),
            ("/a%+1", Some("/a%+1")),
            ("/a%zz", Some("/a%zz")),
            ("/%2561", Some("/%2561")),
            ("/%25%61", Some("/%25a")),
            ("/%%341", None),
            ("/%4%31", None),
            ("/%%34%31", None),
            ("/%%2e", Some("/%.")),
            ("/%%67", Some("/%g")),
            ("/%\u{e9}\u{e9}", Some("/%\u{e9}\u{e9}")),
            ("", None),
            ("a", None),
        ];
        for (path, expected) in cases {
            assert_eq!(normalize_path(path, PathNormalization::Base).as_deref(), expected, "{path}");
        }
    }

    #[test]
    fn each_normalization_goes_further_than_the_one_before() {
        // As given, then by BASE, MERGE_SLASHES and DECODE_AND_MERGE_SLASHES.
        let cases = [
            ("/a/b", "/a/b", "/a/b", "/a/b"),
            ("/public/../admin", "/admin", "/admin", "/admin"),
            ("/public/%2e%2E/admin", "/admin", "/admin", "/admin"),
            (r"/public\..\admin", "/admin", "/admin", "/admin"),
            ("//admin", "//admin", "/admin", "/admin"),
            ("///a//b///", "///a//b///", "/a/b/", "/a/b/"),
            ("/a//../b", "/a/b", "/a/b", "/a/b"),
            ("//..//admin", "//admin", "/admin", "/admin"),
            (r"\\admin", "//admin", "/admin", "/admin"),
            ("/%2fadmin", "/%2fadmin", "/%2fadmin", "/admin"),
            ("/a%2Fb", "/a%2Fb", "/a%2Fb", "/a/b"),
            ("/a%5cb", "/a%5cb", "/a%5cb", "/a/b"),
            ("/a/%5C../b", "/a/%5C../b", "/a/%5C../b", "/a/b"),
            ("/public%2f..%2fadmin", "/public%2f..%2fadmin", "/public%2f..%2fadmin", "/admin"),
            ("/a%252fb", "/a%252fb", "/a%252fb", "/a%252fb"),
            ("*", "*", "*", "*"),
        ];
        for (path, base, merged, decoded) in cases {
            let by = |how| normalize_path(path, how).unwrap_or_else(|| panic!("{path} {how:?}")).into_owned();
            assert_eq!(by(PathNormalization::None), path);
            assert_eq!(by(PathNormalization::Base), base, "{path}");
            assert_eq!(by(PathNormalization::MergeSlashes), merged, "{path}");
            assert_eq!(by(PathNormalization::DecodeAndMergeSlashes), decoded, "{path}");
        }
        assert_eq!(normalize_path("a", PathNormalization::None).as_deref(), Some("a"), "nobody looks at it");
    }

    proptest::proptest! {
        #[test]
        fn a_normalised_path_stays_as_it_is(path in "\\PC{0,40}", steps in "(/|\\.|%2e|%2E|\\\\|a|;|%61|%|%34|1|%2f|%5C){0,24}") {
            use PathNormalization::{Base, DecodeAndMergeSlashes, MergeSlashes};
            for (path, how) in [path, format!("/{steps}")].iter().flat_map(|path| {
                [Base, MergeSlashes, DecodeAndMergeSlashes].map(|how| (path, how))
            }) {
                let Some(once) = normalize_path(path, how) else { continue };
                let again = normalize_path(&once, how);
                proptest::prop_assert_eq!(again.as_deref(), Some(&*once));
                proptest::prop_assert!(once == "*" || once.starts_with('/'));
                proptest::prop_assert!(!once.split('/').any(|segment| segment == ".."), "{}", once);
                proptest::prop_assert!(!how.merges_slashes() || !once.contains("//"), "{}", once);
            }
        }
    }
}
