//! The delay that an HTTP server asks for.

use std::time::{Duration, SystemTime};

use http::header::{DATE, RETRY_AFTER};
use http::{HeaderMap, HeaderName};

/// Reads `Retry-After` as seconds or as a date. A date is relative to the response's `Date`, because clocks differ.
pub fn retry_after(headers: &HeaderMap, now: SystemTime) -> Option<Duration> {
    let text = |name: HeaderName| Some(str::from_utf8(headers.get(name)?.as_bytes()).ok()?.trim());

    let value = text(RETRY_AFTER)?;
    if !value.is_empty() && value.bytes().all(|byte| byte.is_ascii_digit()) {
        return Some(Duration::from_secs(value.parse().unwrap_or(u64::MAX)));
    }

    let sent = text(DATE).and_then(|date| httpdate::parse_http_date(date).ok());
    httpdate::parse_http_date(value).ok()?.duration_since(sent.unwrap_or(now)).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_delay_is_seconds_or_a_date() {
        let now = httpdate::parse_http_date("Tue, 01 Jan 2030 00:00:00 GMT").unwrap();
        let later = "Tue, 01 Jan 2030 00:00:20 GMT";

        for (headers, seconds) in [
            (&[(RETRY_AFTER, "3")][..], Some(3)),
            (&[(RETRY_AFTER, "99999999999999999999999")], Some(u64::MAX)),
            (&[(RETRY_AFTER, later)], Some(20)),
            (&[(RETRY_AFTER, later), (DATE, "Tue, 01 Jan 2030 00:00:15 GMT")], Some(5)),
            (&[(RETRY_AFTER, "Mon, 31 Dec 2029 23:00:00 GMT")], None),
            (&[(RETRY_AFTER, "-1")], None),
            (&[], None),
        ] {
            let headers = headers.iter().map(|(name, value)| (name.clone(), value.parse().unwrap())).collect();
            assert_eq!(retry_after(&headers, now), seconds.map(Duration::from_secs), "{headers:?}");
        }
    }
}
