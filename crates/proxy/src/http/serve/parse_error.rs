//! Malformed HTTP/1 requests.

/// Why a client's bytes are no HTTP/1 request. On HTTP/2 the stream or connection is reset instead.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Http1ParseError {
    /// They break the grammar, or give two lengths of the body.
    Malformed,
    /// The head is too long, or has too many fields.
    HeadTooLarge,
}

impl Http1ParseError {
    /// The parse error of a failed connection; `None` for errors that are not about a head.
    pub fn of(error: &hyper::Error) -> Option<Self> {
        match error {
            error if error.is_parse_too_large() => Some(Self::HeadTooLarge),
            error if error.is_parse() => Some(Self::Malformed),
            _ => None,
        }
    }

    /// The status that the client got.
    pub fn status(self) -> u16 {
        match self {
            Self::Malformed => 400,
            Self::HeadTooLarge => 431,
        }
    }

    /// The likely cause on a port that is declared as HTTP, for the access log. `owner` is the Service or the workload.
    pub(crate) fn port_hint(self, owner: &str, number: u16, name: &str) -> Option<String> {
        let named = if name.is_empty() { String::new() } else { format!(" (named {name:?})") };
        (self == Self::Malformed).then(|| {
            format!(
                "port {number}{named} of {owner} is declared as HTTP, but the client did not send a valid HTTP request; \
                 hint: for another protocol, start the port name with tcp- or tls-, or set appProtocol: tcp"
            )
        })
    }

    /// In kebab case, for the access log.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Malformed => "malformed-request",
            Self::HeadTooLarge => "head-too-large",
        }
    }
}
