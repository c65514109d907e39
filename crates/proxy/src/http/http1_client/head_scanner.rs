//! Reads the heads of an HTTP/1.1 server's responses before the parser does, to find the interim responses (1xx) and to
//! correct the whitespace around a status code (RFC 9112 §4). hyper has no setting for that.
//!
//! The parser skips interim responses, and fails on a head that is invalid or too large, which also bounds what is kept here.

use http::{HeaderName, HeaderValue, Response, StatusCode};
use mesh::request::HEADERS_MAX;

/// Where the status code is in a status line.
const CODE: std::ops::Range<usize> = "HTTP/1.1 ".len().."HTTP/1.1 200".len();

#[derive(Default)]
pub(super) struct HeadScanner {
    /// A request was sent, and its final response has not begun.
    is_active: bool,
    /// The beginning of a head that may be an interim one.
    partial: Vec<u8>,
}

impl HeadScanner {
    /// The next bytes are the responses to a new request.
    pub(super) fn begin(&mut self) {
        self.is_active = true;
    }

    /// Whether no byte of the final response has arrived.
    pub(super) fn is_unanswered(&self) -> bool {
        self.is_active && self.partial.is_empty()
    }

    /// Calls `found` for each interim response that `input` completes. Corrects `input`, and returns its new length.
    pub(super) fn scan(&mut self, input: &mut [u8], mut found: impl FnMut(Response<()>)) -> usize {
        if !self.is_active || (self.partial.is_empty() && is_usual_final(input)) {
            self.is_active = false;
            return input.len();
        }
        let (mut read, mut kept) = (0, 0);
        while self.is_active && read < input.len() {
            if let Some(byte) = self.correct(input[read]) {
                input[kept] = byte;
                kept += 1;
                self.push(byte).into_iter().for_each(&mut found);
            }
            read += 1;
        }
        input.copy_within(read.., kept);
        input.len() - (read - kept)
    }

    /// What the parser gets in place of the next byte.
    fn correct(&self, byte: u8) -> Option<u8> {
        match (byte, self.partial.len()) {
            (b' ' | b'\t', at) if at == CODE.start => None,
            (b'\t', at) if at + 1 == CODE.start || at == CODE.end => Some(b' '),
            // A later minor version is compatible (RFC 9110 §2.5).
            (b'2'..=b'9', _) if self.partial == b"HTTP/1." => Some(b'1'),
            _ => Some(byte),
        }
    }

    /// Returns the interim response that this byte completes.
    fn push(&mut self, byte: u8) -> Option<Response<()>> {
        // The parser skips empty lines before a head.
        if self.partial.is_empty() && byte.is_ascii_whitespace() {
            return None;
        }
        self.partial.push(byte);
        if self.partial.len() > CODE.end && is_final(&self.partial[CODE]) {
            *self = Self::default();
        } else if self.partial.ends_with(b"\n\r\n") || self.partial.ends_with(b"\n\n") {
            return parse(&std::mem::take(&mut self.partial));
        }
        None
    }
}

/// Whether `input` begins with a final status that needs no correction.
fn is_usual_final(input: &[u8]) -> bool {
    matches!(input.strip_prefix(b"HTTP/1.1 "), Some([b'2'..=b'5', _, _, b' ', ..]))
}

/// Whether no further head follows this status code.
fn is_final(code: &[u8]) -> bool {
    !code.starts_with(b"1") || code == b"101"
}

fn parse(bytes: &[u8]) -> Option<Response<()>> {
    let mut fields = [httparse::EMPTY_HEADER; HEADERS_MAX];
    let mut parsed = httparse::Response::new(&mut fields);
    httparse::ParserConfig::default()
        .allow_obsolete_multiline_headers_in_responses(true)
        .allow_spaces_after_header_name_in_responses(true)
        .parse_response(&mut parsed, bytes)
        .ok()?;
    let mut head = Response::new(());
    *head.status_mut() = StatusCode::from_u16(parsed.code?).ok()?;
    for field in parsed.headers.iter() {
        let lines: Vec<&[u8]> = field.value.split(|byte| *byte == b'\n').map(<[u8]>::trim_ascii).collect();
        let value = HeaderValue::from_bytes(&lines.join(&b' ')).ok()?;
        head.headers_mut().append(HeaderName::from_bytes(field.name.as_bytes()).ok()?, value);
    }
    Some(head)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_whitespace_around_status_codes_is_corrected_wherever_the_input_is_cut() {
        let input = "HTTP/1.1   100 Go\r\n\r\nHTTP/1.0\t 200\tAll  right\r\n\r\nHTTP/1.1  200";
        for size in 1..=input.len() {
            let (mut scanner, mut output, mut interims) = (HeadScanner::default(), Vec::new(), 0);
            scanner.begin();
            for piece in input.as_bytes().to_vec().chunks_mut(size) {
                let length = scanner.scan(piece, |_| interims += 1);
                output.extend_from_slice(&piece[..length]);
            }
            let expected = "HTTP/1.1 100 Go\r\n\r\nHTTP/1.0 200 All  right\r\n\r\nHTTP/1.1  200";
            assert_eq!((str::from_utf8(&output).unwrap(), interims), (expected, 1), "{size}");
        }
    }

    #[test]
    fn interim_responses_are_found_before_the_final_one_wherever_the_input_is_cut() {
        let hints = "HTTP/1.1 103 Early Hints\r\nlink: a;\r\n b\r\n\r\n";
        let cases = [
            (format!("HTTP/1.1 200 OK\r\n\r\n{hints}"), ""),
            (format!("HTTP/1.1 101 Switching Protocols\r\n\r\n{hints}"), ""),
            (format!("HTTP/1.1 100\n\n\r\n{hints}HTTP/1.1 200 OK\r\n\r\n{hints}"), r#"100 None, 103 Some("a; b"), "#),
        ];
        for (input, expected) in cases {
            for size in 1..=input.len() {
                let (mut scanner, mut seen) = (HeadScanner::default(), String::new());
                scanner.begin();
                for piece in input.as_bytes().chunks(size) {
                    scanner.scan(&mut piece.to_vec(), |it| {
                        seen += &format!("{} {:?}, ", it.status().as_u16(), it.headers().get("link"))
                    });
                }
                assert_eq!(seen, expected, "{size} {input:?}");
            }
        }
    }
}
