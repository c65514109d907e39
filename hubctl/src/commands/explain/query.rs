//! The timeout and the parameter encoding of queries to admin listeners.

use std::time::Duration;

/// Timeout of a request to an admin listener.
pub(super) const ADMIN_TIMEOUT: Duration = Duration::from_secs(5);

/// Everything but letters, digits and `-._~` as `%XX`.
pub(super) fn escape(text: &str) -> String {
    let byte = |byte: u8| match byte {
        b'a'..=b'z' | b'A'..=b'Z' | b'0'..=b'9' | b'-' | b'.' | b'_' | b'~' => char::from(byte).to_string(),
        _ => format!("%{byte:02X}"),
    };
    text.bytes().map(byte).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_has_a_meaning_in_a_query_is_escaped() {
        assert_eq!(escape("/a?b=c&d: é"), "%2Fa%3Fb%3Dc%26d%3A%20%C3%A9");
    }
}
