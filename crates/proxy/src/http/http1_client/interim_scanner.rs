//! Finds the interim responses (1xx) in what an HTTP/1.1 server sends.
//!
//! It only observes. The parser reads the same bytes, skips interim responses, and fails on a head that is invalid or too
//! large, which also bounds what is kept here.

use http::{HeaderName, HeaderValue, Response, StatusCode};
use mesh::request::HEADERS_MAX;

#[derive(Default)]
pub(super) struct InterimScanner {
    /// A request was sent, and its final response has not begun.
    is_active: bool,
    /// The beginning of a head that may be an interim one.
    partial: Vec<u8>,
}

impl InterimScanner {
    /// The next bytes are the responses to a new request.
    pub(super) fn begin(&mut self) {
        self.is_active = true;
    }

    /// Calls `found` for each interim response that `input` completes.
    pub(super) fn scan(&mut self, input: &[u8], mut found: impl FnMut(Response<()>)) {
        for line in input.split_inclusive(|byte| *byte == b'\n') {
            if !self.is_active {
                return;
            }
            if self.partial.is_empty() && is_final(line) {
                self.is_active = false;
                return;
            }
            // The parser skips empty lines before a head.
            self.partial.extend_from_slice(if self.partial.is_empty() { line.trim_ascii_start() } else { line });
            if is_final(&self.partial) {
                *self = Self::default();
            } else if self.partial.ends_with(b"\n\r\n") || self.partial.ends_with(b"\n\n") {
                parse(&std::mem::take(&mut self.partial)).into_iter().for_each(&mut found);
            }
        }
    }
}

/// Whether the beginning of a head shows a status after which no further head follows.
fn is_final(head: &[u8]) -> bool {
    let status = head.get("HTTP/1.1 ".len().."HTTP/1.1 100".len());
    status.is_some_and(|status| !status.starts_with(b"1") || status == b"101")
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
    fn interim_responses_are_found_before_the_final_one_wherever_the_input_is_cut() {
        let hints = "HTTP/1.1 103 Early Hints\r\nlink: a;\r\n b\r\n\r\n";
        let cases = [
            (format!("HTTP/1.1 200 OK\r\n\r\n{hints}"), ""),
            (format!("HTTP/1.1 101 Switching Protocols\r\n\r\n{hints}"), ""),
            (format!("HTTP/1.1 100\n\n\r\n{hints}HTTP/1.1 200 OK\r\n\r\n{hints}"), r#"100 None, 103 Some("a; b"), "#),
        ];
        for (input, expected) in cases {
            for size in 1..=input.len() {
                let (mut scanner, mut seen) = (InterimScanner::default(), String::new());
                scanner.begin();
                for piece in input.as_bytes().chunks(size) {
                    scanner.scan(piece, |it| {
                        seen += &format!("{} {:?}, ", it.status().as_u16(), it.headers().get("link"))
                    });
                }
                assert_eq!(seen, expected, "{size} {input:?}");
            }
        }
    }
}
