//! What ties a path to its query and its document.

use serde::Serialize;
use serde::de::DeserializeOwned;

/// A `GET` request to an admin listener. The value is the query.
pub trait Route: Sized {
    /// The path, such as `/debug/paths`.
    const PATH: &'static str;

    /// The body of the response.
    type Document: Serialize + DeserializeOwned;

    /// Reads the query from its decoded parameters. The handler rejects an incomplete query, because it knows the hint.
    fn from_parameters<'a>(parameter: impl Fn(&str) -> Option<&'a str>) -> Self;

    /// The parameters of the query, not yet encoded.
    fn parameters(&self) -> Vec<(&'static str, String)> {
        Vec::new()
    }

    /// The path and the encoded query.
    fn target(&self) -> String {
        let pairs: Vec<_> = self.parameters().iter().map(|(name, value)| format!("{name}={}", escape(value))).collect();
        if pairs.is_empty() { Self::PATH.to_owned() } else { format!("{}?{}", Self::PATH, pairs.join("&")) }
    }
}

/// Declares a route without parameters.
macro_rules! route {
    ($(#[$doc:meta])* $name:ident, $path:literal, $document:ty) => {
        $(#[$doc])*
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        pub struct $name;

        impl $crate::route::Route for $name {
            const PATH: &'static str = $path;
            type Document = $document;

            fn from_parameters<'a>(_: impl Fn(&str) -> Option<&'a str>) -> Self {
                Self
            }
        }
    };
}
pub(crate) use route;

/// Everything but letters, digits and `-._~` as `%XX`.
fn escape(text: &str) -> String {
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
