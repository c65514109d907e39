//! The JSON response of the echo server.

use std::collections::BTreeMap;

use fleet::echo::{EchoAnswer, Whoami};
use http::HeaderMap;

/// Describes a request.
pub(super) fn describe(whoami: &Whoami, head: &http::request::Parts, protocol: &str, body_bytes: u64) -> EchoAnswer {
    EchoAnswer {
        whoami: whoami.clone(),
        protocol: protocol.to_owned(),
        method: head.method.to_string(),
        path: head.uri.path_and_query().map_or_else(|| "/".to_owned(), ToString::to_string),
        headers: headers(&head.headers),
        client_identity: client_identity(&head.headers).unwrap_or_default(),
        body_bytes,
    }
}

/// The `URI=` of the last element of `x-forwarded-client-cert`, which the local sidecar added.
pub(super) fn client_identity(headers: &HeaderMap) -> Option<String> {
    let value = String::from_utf8_lossy(headers.get("x-forwarded-client-cert")?.as_bytes());
    let element = value.rsplit(',').next()?;
    let uri = element.split(';').find_map(|pair| pair.trim().strip_prefix("URI="))?;
    Some(uri.trim_matches('"').to_owned())
}

pub(super) fn headers(headers: &HeaderMap) -> BTreeMap<String, String> {
    let mut texts: BTreeMap<String, String> = BTreeMap::new();
    for (name, value) in headers {
        let value = String::from_utf8_lossy(value.as_bytes());
        let text = texts.entry(name.to_string()).or_default();
        if !text.is_empty() {
            text.push_str(", ");
        }
        text.push_str(&value);
    }
    texts
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_client_identity_is_the_uri_of_the_certificate() {
        let mut headers = HeaderMap::new();
        assert_eq!(client_identity(&headers), None);
        let value = "By=spiffe://west.demo/ns/default/sa/reviews;Hash=abc;URI=spiffe://east.demo/ns/default/sa/web";
        headers.insert("x-forwarded-client-cert", value.parse().expect("a header value"));
        assert_eq!(client_identity(&headers).as_deref(), Some("spiffe://east.demo/ns/default/sa/web"));
    }
}
