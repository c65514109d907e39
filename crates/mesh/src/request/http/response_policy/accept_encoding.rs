//! Chooses a content coding by `Accept-Encoding` (RFC 9110 §12.5.3).

use http::HeaderMap;
use http::header::ACCEPT_ENCODING;

use crate::model::ContentEncoding;
use crate::request::http::header_values::list_elements;

/// The offered encoding with the highest weight, and among equal weights the first. `None` if the client accepts none of
/// them or prefers `identity`, and also without the header: such clients rarely decode anything.
pub(super) fn negotiate(offered: &[ContentEncoding], request: &HeaderMap) -> Option<ContentEncoding> {
    let weight = |name: &str| {
        let mut wildcard = 0;
        for (coding, weight) in codings(request) {
            if coding.eq_ignore_ascii_case(name.as_bytes())
                || (name == "gzip" && coding.eq_ignore_ascii_case(b"x-gzip"))
            {
                return weight;
            } else if coding == b"*" {
                wildcard = weight;
            }
        }
        wildcard
    };
    // Of several maxima, `max_by_key` returns the last.
    let weighted = offered.iter().rev().map(|encoding| (*encoding, weight(encoding.as_str())));
    let (encoding, best) = weighted.max_by_key(|(_, weight)| *weight)?;
    (best > 0 && best >= weight("identity")).then_some(encoding)
}

/// The listed codings with their weights in thousandths. A malformed weight counts as 0.
fn codings(request: &HeaderMap) -> impl Iterator<Item = (&[u8], u16)> {
    list_elements(request, ACCEPT_ENCODING).map(|element| {
        let mut parts = element.splitn(2, |byte| *byte == b';').map(<[u8]>::trim_ascii);
        let coding = parts.next().unwrap_or_default();
        let weight = parts.next().map_or(1000, |it| thousandths(&String::from_utf8_lossy(it)).unwrap_or(0));
        (coding, weight)
    })
}

/// Reads `q=0.5` (RFC 9110 §12.4.2).
fn thousandths(parameter: &str) -> Option<u16> {
    let number = parameter.strip_prefix(['q', 'Q'])?.strip_prefix('=')?;
    let (whole, fraction) = number.split_once('.').unwrap_or((number, ""));
    if !matches!(whole, "0" | "1") || fraction.len() > 3 || !fraction.bytes().all(|byte| byte.is_ascii_digit()) {
        return None;
    }
    let digits = whole.bytes().chain(fraction.bytes()).zip([1000, 100, 10, 1]);
    Some(digits.map(|(digit, unit)| u16::from(digit - b'0') * unit).sum()).filter(|weight| *weight <= 1000)
}
