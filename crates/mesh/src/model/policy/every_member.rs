//! The value that `cluster.local` becomes in a list that restricts: an identity in the trust domain of any member.
//!
//! The value names no member, so it also covers those that join later, whatever their trust domains are (ADR 39).

use super::matching::{Pattern, StringMatch};

/// Matches any trust domain. Users cannot write regular expressions for identities, so it also marks the value.
const ANY_TRUST_DOMAIN: &str = "[a-z0-9._-]+";

/// Matches the rest of a member's principal.
const ANY_REST: &str = "[a-z0-9._/-]*";

impl StringMatch {
    /// Matches the principals of all members that have this path, which may end with `*`. With an empty path, it matches
    /// their trust domains. Returns `None` if the path is too long for a member's principal.
    pub fn in_every_member(path: &str) -> Option<Self> {
        let (start, rest) = path.strip_suffix('*').map_or((path, ""), |start| (start, ANY_REST));
        Pattern::new(format!("{ANY_TRUST_DOMAIN}{}{rest}", regex::escape(start))).ok().map(Self::Regex)
    }

    /// Whether the value is from [`Self::in_every_member`]. No identity from outside the mesh may be compared with it.
    pub fn is_for_members_only(&self) -> bool {
        matches!(self, Self::Regex(pattern) if pattern.as_str().starts_with(ANY_TRUST_DOMAIN))
    }

    /// Compares with a part of a member's identity. A value from [`Self::in_every_member`] is compared as text, because
    /// a rule can have thousands of them, and compiling them would delay a request.
    pub fn matches_member(&self, part: &str) -> bool {
        let Self::Regex(pattern) = self else { return self.matches(part) };
        let Some(wanted) = pattern.as_str().strip_prefix(ANY_TRUST_DOMAIN) else { return self.matches(part) };

        let path = part.find('/').map_or("", |slash| &part[slash..]);
        match wanted.strip_suffix(ANY_REST) {
            Some(start) => {
                let mut path = path.bytes();
                unescaped(start).all(|byte| path.next() == Some(byte))
            }
            None => unescaped(wanted).eq(path.bytes()),
        }
    }
}

/// Undoes [`regex::escape`].
fn unescaped(text: &str) -> impl Iterator<Item = u8> {
    let mut bytes = text.bytes();
    std::iter::from_fn(move || bytes.next().and_then(|byte| if byte == b'\\' { bytes.next() } else { Some(byte) }))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_trust_domain_is_open() {
        for (path, text, expected) in [
            ("/ns/a/sa/b.c", "corp_1.example/ns/a/sa/b.c", true),
            ("/ns/a/sa/b.c", "west.demo/ns/a/sa/b-c", false),
            ("/ns/a/sa/b", "west.demo/ns/a/sa/bb", false),
            ("/ns/s*", "west.demo/ns/shop/sa/b", true),
            ("/ns/s*", "west.demo/ns/ns/sa/b", false),
            ("/ns/a-b/sa/*", "west.demo/ns/a-b/sa/c", true),
            ("/ns/a/sa/bb*", "west.demo/ns/a/sa/b", false),
            ("/ns/a/sa/\\b", "west.demo/ns/a/sa/b", false),
            ("*", "west.demo/ns/a/sa/b", true),
            ("", "west.demo", true),
            ("", "west.demo/ns/a/sa/b", false),
        ] {
            let value = StringMatch::in_every_member(path).unwrap();
            assert_eq!(value.matches_member(text), expected, "{path} {text}");
            assert_eq!(value.matches(text), expected, "as a regular expression: {path} {text}");
        }
    }

    #[test]
    fn the_longest_principal_is_within_the_cost_of_a_pattern() {
        let path = format!("/ns/{}/sa/{}", "a".repeat(63), "b".repeat(253));
        for written in [path.clone(), format!("{path}*")] {
            assert!(StringMatch::in_every_member(&written).unwrap().matches(&format!("west.demo{path}")));
        }
    }
}
