//! Follows the bytes of a client ahead of the HTTP/1 parser, to tell where heads and their targets are.
//!
//! It decides nothing about requests: the parser does. **Invariant:** no byte of a body or of a tunnel is reported as part of a
//! target. Where the framing is not plain, the scanner stops following the connection.

/// The first bytes of HTTP/2.
pub const HTTP2_PREFACE: &[u8] = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
/// So much of a line is kept; the lines that matter are shorter.
const LINE_MAX: usize = 128;

/// What some bytes at the front of the input are.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Scanned {
    /// So many belong to a target that continues in the next input.
    TargetPart(usize),
    /// So many, possibly none, complete a target.
    TargetEnd(usize),
    /// So many are something else.
    Other(usize),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
enum State {
    #[default]
    BetweenRequests,
    Method,
    Target,
    Version,
    Fields,
    Body {
        left: u64,
    },
    ChunkSize,
    Chunk {
        left: u64,
    },
    Trailers,
    Opaque,
}

/// The position in the requests of one connection.
#[derive(Debug, Default)]
pub struct Http1Scanner {
    state: State,
    /// What follows the current head, if it has said so.
    after_head: Option<State>,
    line: Vec<u8>,
    heads: u64,
    /// How many bytes the connection shares with [`HTTP2_PREFACE`].
    preface: usize,
    http1: bool,
}

impl Http1Scanner {
    /// The number of complete heads so far, or `None` unless the client owes one: its first, or one that it has begun.
    pub fn awaited_head(&self) -> Option<u64> {
        if !self.http1 {
            return (!self.is_http2()).then_some(0);
        }
        let begun = matches!(self.state, State::Method | State::Target | State::Version | State::Fields);
        (begun || self.heads == 0).then_some(self.heads)
    }

    /// Whether the connection began with the preface of HTTP/2.
    pub fn is_http2(&self) -> bool {
        self.preface == HTTP2_PREFACE.len()
    }

    /// Whether it no longer follows a connection of HTTP/1, so that it cannot tell when a head begins.
    pub fn has_lost_track(&self) -> bool {
        self.http1 && self.state == State::Opaque
    }

    /// Advances over some bytes at the front of `input`, which is not empty.
    pub fn scan(&mut self, input: &[u8]) -> Scanned {
        let scanned = self.step(input);
        if !self.http1 && !self.is_http2() {
            let (Scanned::TargetPart(count) | Scanned::TargetEnd(count) | Scanned::Other(count)) = scanned;
            let count = count.min(HTTP2_PREFACE.len() - self.preface);
            self.http1 = !HTTP2_PREFACE[self.preface..].starts_with(&input[..count]);
            self.preface = if self.http1 { 0 } else { self.preface + count };
            if self.is_http2() {
                self.state = State::Opaque;
            }
        }
        scanned
    }

    fn step(&mut self, input: &[u8]) -> Scanned {
        match self.state {
            State::Opaque => Scanned::Other(input.len()),
            State::BetweenRequests => {
                let blank = input.iter().take_while(|byte| matches!(byte, b'\r' | b'\n')).count();
                if blank < input.len() {
                    self.state = State::Method;
                }
                Scanned::Other(blank)
            }
            State::Target => match input.iter().position(|byte| *byte <= b' ') {
                Some(end) => {
                    self.state = State::Version;
                    Scanned::TargetEnd(end)
                }
                None => Scanned::TargetPart(input.len()),
            },
            State::Body { left } | State::Chunk { left } => {
                let count = usize::try_from(left).map_or(input.len(), |left| left.min(input.len()));
                self.state = match (self.state, left - count as u64) {
                    (State::Body { .. }, 0) => State::BetweenRequests,
                    (State::Body { .. }, left) => State::Body { left },
                    (_, 0) => State::ChunkSize,
                    (_, left) => State::Chunk { left },
                };
                Scanned::Other(count)
            }
            State::Method | State::Version | State::Fields | State::ChunkSize | State::Trailers => {
                let delimiter = if self.state == State::Method { b' ' } else { b'\n' };
                let end = memchr::memchr(delimiter, input);
                let kept = end.unwrap_or(input.len()).min(LINE_MAX - self.line.len());
                self.line.extend_from_slice(&input[..kept]);
                if end.is_some() {
                    self.state = self.after_line();
                    self.line.clear();
                }
                Scanned::Other(end.map_or(input.len(), |end| end + 1))
            }
        }
    }

    fn after_line(&mut self) -> State {
        match (self.state, self.line.as_slice()) {
            (State::Method, method) => {
                self.after_head = (method == b"CONNECT").then_some(State::Opaque);
                State::Target
            }
            (State::Version, _) => State::Fields,
            (State::Fields, b"" | b"\r") => {
                self.heads += 1;
                match self.after_head {
                    None | Some(State::Body { left: 0 }) => State::BetweenRequests,
                    Some(next) => next,
                }
            }
            (State::Fields, field) => {
                if let Some(next) = announced_by(field) {
                    let agrees = self.after_head.is_none_or(|earlier| earlier == next);
                    self.after_head = Some(if agrees { next } else { State::Opaque });
                }
                State::Fields
            }
            (State::ChunkSize, [line @ .., b'\r']) => {
                match line.split(|byte| *byte == b';').next().and_then(|size| number(size, 16)) {
                    Some(0) => State::Trailers,
                    // With the CRLF after the data.
                    Some(size) => State::Chunk { left: size.saturating_add(2) },
                    None => State::Opaque,
                }
            }
            (State::Trailers, b"\r") => State::BetweenRequests,
            (State::Trailers, [.., b'\r']) => State::Trailers,
            _ => State::Opaque,
        }
    }
}

/// What follows a head with this field, if the field says.
fn announced_by(field: &[u8]) -> Option<State> {
    let value = |name: &[u8]| {
        let (own, value) = field.split_at_checked(name.len())?;
        own.eq_ignore_ascii_case(name).then(|| if field.len() < LINE_MAX { value.trim_ascii() } else { &[] })
    };
    if let Some(length) = value(b"content-length:") {
        return Some(number(length, 10).map_or(State::Opaque, |left| State::Body { left }));
    }
    if let Some(coding) = value(b"transfer-encoding:") {
        return Some(if coding.eq_ignore_ascii_case(b"chunked") { State::ChunkSize } else { State::Opaque });
    }
    // Some clients offer h2c with every request, and no proxy accepts it.
    value(b"upgrade:").filter(|protocol| *protocol != b"h2c").map(|_| State::Opaque)
}

fn number(digits: &[u8], radix: u32) -> Option<u64> {
    let text = std::str::from_utf8(digits).ok().filter(|text| !text.starts_with('+'))?;
    u64::from_str_radix(text, radix).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The targets, and the head that is awaited at the end. Both are the same wherever the input is cut.
    fn check(input: &str) -> (String, Option<u64>) {
        let in_pieces = |size| {
            let (mut scanner, mut targets) = (Http1Scanner::default(), String::new());
            for mut rest in input.as_bytes().chunks(size) {
                while !rest.is_empty() {
                    let (count, end) = match scanner.scan(rest) {
                        Scanned::TargetPart(count) => (count, Some("")),
                        Scanned::TargetEnd(count) => (count, Some(";")),
                        Scanned::Other(count) => (count, None),
                    };
                    targets.extend(end.map(|end| format!("{}{end}", rest[..count].escape_ascii())));
                    rest = &rest[count..];
                }
            }
            (targets, scanner.awaited_head())
        };
        let expected = in_pieces(1);
        (2..=input.len()).for_each(|size| assert_eq!(in_pieces(size), expected, "{size} {input:?}"));
        expected
    }

    #[test]
    fn targets_are_found_after_bodies_and_never_in_them() {
        let inner = "GET /no HTTP/1.1\r\n\r\n";
        let chunks = format!("14;a=b\r\n{inner}\r\n0\r\nx-sum: 1\r\n\r\n");
        let padded = format!("content-length: {}20", "0".repeat(LINE_MAX));
        let cases = [
            ("x-content-length: 9", "\r\n", "/a;/b;"),
            ("content-length: 0", "", "/a;/b;"),
            ("Content-Length:\t20 ", inner, "/a;/b;"),
            ("Transfer-Encoding: Chunked", &chunks, "/a;/b;"),
            ("upgrade: h2c", "", "/a;/b;"),
            ("upgrade: websocket", inner, "/a;"),
            (&padded, inner, "/a;"),
            ("transfer-encoding: chunked\r\ncontent-length: 8", &chunks, "/a;"),
            ("transfer-encoding: gzip, chunked", &chunks, "/a;"),
            ("transfer-encoding: chunked", "0\r\n\n", "/a;"),
        ];
        for (fields, body, targets) in cases {
            let input = format!("POST /a HTTP/1.1\r\n{fields}\r\n\r\n{body}GET /b HTTP/1.1\n\n");
            assert_eq!(check(&input), (targets.to_owned(), None), "{fields}");
        }
        assert_eq!(check(&format!("CONNECT a:1 HTTP/1.1\r\n\r\n{inner}")), ("a:1;".to_owned(), None));
        assert_eq!(check(&format!("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n{inner}")), ("*;".to_owned(), None));
    }

    #[test]
    fn a_client_owes_its_first_head_and_one_that_it_has_begun() {
        for first in ["", "\r\n", "PRI * HTTP/2.0\r\n\r\n", "GET / HTTP/1.1\r\nupgrade: websocket\r\n"] {
            assert_eq!(check(first).1, Some(0), "{first:?}");
        }
        assert_eq!(check("GET / HTTP/1.1\r\n\r\n\r\n").1, None);
        assert_eq!(check("GET / HTTP/1.1\r\n\r\nG").1, Some(1));
    }
}
