//! How long a response may be used without asking again (RFC 9111, section 4.2). Pure.

use std::time::Duration;

use http::header::{AGE, CACHE_CONTROL};
use http::{HeaderMap, HeaderName};

/// The `max-age` of `Cache-Control`, less the time that the response has spent in other caches. Of conflicting
/// directives, the strictest counts.
pub(crate) fn fresh_for(headers: &HeaderMap) -> Duration {
    let max_age = elements(headers, CACHE_CONTROL).filter_map(lifetime).min().unwrap_or(0);
    let age = elements(headers, AGE).next().and_then(|age| age.parse().ok()).unwrap_or(0);

    Duration::from_secs(max_age.saturating_sub(age))
}

/// The seconds that a directive allows; `None` if it says nothing about them.
fn lifetime(directive: &str) -> Option<u64> {
    let directive = directive.to_ascii_lowercase();
    match directive.strip_prefix("max-age=") {
        Some(seconds) => Some(seconds.trim_matches('"').parse().unwrap_or(0)),
        None => ["no-cache", "no-store"].contains(&directive.as_str()).then_some(0),
    }
}

fn elements(headers: &HeaderMap, name: HeaderName) -> impl Iterator<Item = &str> {
    let elements = headers.get_all(name).into_iter().flat_map(|value| value.as_bytes().split(|byte| *byte == b','));
    elements.filter_map(|element| str::from_utf8(element.trim_ascii()).ok())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_response_is_fresh_for_the_rest_of_its_max_age() {
        for (headers, seconds) in [
            (&[][..], 0),
            (&[(CACHE_CONTROL, "public, max-age=3600")], 3600),
            (&[(CACHE_CONTROL, "public"), (CACHE_CONTROL, "Max-Age=\"60\"")], 60),
            (&[(CACHE_CONTROL, "max-age=3600"), (AGE, "600")], 3000),
            (&[(CACHE_CONTROL, "max-age=60"), (AGE, "600")], 0),
            (&[(CACHE_CONTROL, "max-age=60, no-cache")], 0),
            (&[(CACHE_CONTROL, "s-maxage=60")], 0),
            (&[(CACHE_CONTROL, "max-age=-1")], 0),
        ] {
            let headers = headers.iter().map(|(name, value)| (name.clone(), value.parse().unwrap())).collect();
            assert_eq!(fresh_for(&headers), Duration::from_secs(seconds), "{headers:?}");
        }
    }
}
