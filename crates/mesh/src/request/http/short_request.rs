//! Whether a request will hold its connection only briefly.

/// The parts of a request's head that indicate its duration.
#[derive(Debug, Clone, Copy)]
pub struct ShortRequestHead<'a> {
    /// The HTTP method of the request.
    pub method: &'a str,
    /// `content-length`.
    pub content_length: Option<&'a [u8]>,
    /// `content-type`.
    pub content_type: Option<&'a [u8]>,
    /// `accept`.
    pub accept: Option<&'a [u8]>,
}

/// Whether a request is likely short: it requests no stream, and its body is small enough to be kept for a retry.
pub fn is_short_request(head: &ShortRequestHead<'_>) -> bool {
    let length = head.content_length.map(|text| std::str::from_utf8(text).ok().and_then(|text| text.parse().ok()));
    let small = match length {
        Some(length) => length.is_some_and(|length: usize| length <= crate::request::RETRY_BODY_MAX),
        None => matches!(head.method, "GET" | "HEAD" | "OPTIONS"),
    };
    let streams = |text: &[u8]| text.starts_with(b"application/grpc") || text.starts_with(b"text/event-stream");
    small && !head.content_type.is_some_and(streams) && !head.accept.is_some_and(streams)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_short_request_has_a_small_body_and_requests_no_stream() {
        let head = ShortRequestHead { method: "GET", content_length: None, content_type: None, accept: None };
        let post = ShortRequestHead { method: "POST", content_length: Some(b"65536"), ..head };
        let cases = [
            ("a GET", head, true),
            ("a POST of unknown length", ShortRequestHead { method: "POST", ..head }, false),
            ("a small POST", post, true),
            ("a large POST", ShortRequestHead { content_length: Some(b"65537"), ..post }, false),
            ("no number", ShortRequestHead { content_length: Some(b"many"), ..post }, false),
            ("gRPC", ShortRequestHead { content_type: Some(b"application/grpc+proto"), ..post }, false),
            ("an event stream", ShortRequestHead { accept: Some(b"text/event-stream"), ..head }, false),
        ];
        for (name, head, expected) in cases {
            assert_eq!(is_short_request(&head), expected, "{name}");
        }
    }
}
