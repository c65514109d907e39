//! Chooses a content coding by `Accept-Encoding` (RFC 9110 §12.5.3).

use http::HeaderMap;
use http::header::ACCEPT_ENCODING;

use crate::model::ContentEncoding;

/// The offered encoding with the highest weight, and among equal weights the first. `None` if the client accepts none of
/// them or prefers `identity`, and also without the header: such clients rarely decode anything.
pub(super) fn negotiate(offered: &[ContentEncoding], request: &HeaderMap) -> Option<ContentEncoding> {
    let weight = |name: &str| {
        let mut wildcard = 0;
        for (coding, weight) in codings(request) {
            if coding.eq_ignore_ascii_case(name) || (name == "gzip" && coding.eq_ignore_ascii_case("x-gzip")) {
                return weight;
            } else if coding == "*" {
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
fn codings(request: &HeaderMap) -> impl Iterator<Item = (&str, u16)> {
    let lists = request.get_all(ACCEPT_ENCODING).into_iter().filter_map(|list| list.to_str().ok());
    lists.flat_map(|list| list.split(',')).map(|element| match element.split_once(';') {
        Some((coding, parameter)) => (coding.trim(), thousandths(parameter.trim()).unwrap_or(0)),
        None => (element.trim(), 1000),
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
