//! The time formats of `%START_TIME(...)%`: the common specifiers of `strftime`, and Envoy's `%3f`. Times are in UTC.

use std::time::Duration;

use crate::request::format::rfc3339;

const MONTHS: [&str; 12] = ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"];

/// Formats a time since the Unix epoch. An unknown specifier is copied.
pub(super) fn format_time(format: &str, since: Duration) -> String {
    let stamp = rfc3339(since);
    if format.is_empty() {
        return stamp;
    }
    let nanos = format!("{:09}", since.subsec_nanos());
    let month = stamp[5..7].parse::<usize>().ok().and_then(|month| MONTHS.get(month.checked_sub(1)?));
    let (mut text, mut rest) = (String::new(), format);
    while let Some((before, after)) = rest.split_once('%') {
        text.push_str(before);
        let (value, length) = match after.as_bytes() {
            [b'Y', ..] => (&stamp[..4], 1),
            [b'y', ..] => (&stamp[2..4], 1),
            [b'm', ..] => (&stamp[5..7], 1),
            [b'b', ..] => (month.copied().unwrap_or_default(), 1),
            [b'd', ..] => (&stamp[8..10], 1),
            [b'H', ..] => (&stamp[11..13], 1),
            [b'M', ..] => (&stamp[14..16], 1),
            [b'S', ..] => (&stamp[17..19], 1),
            [b'F', ..] => (&stamp[..10], 1),
            [b'T', ..] => (&stamp[11..19], 1),
            [b'E', b'3', b'S', ..] => (&stamp[17..23], 3),
            [b'z', ..] => ("+0000", 1),
            [b'Z', ..] => ("UTC", 1),
            [b'f', ..] => (nanos.as_str(), 1),
            [digits @ b'1'..=b'9', b'f', ..] => (&nanos[..usize::from(digits - b'0')], 2),
            [b's', ..] => (&*since.as_secs().to_string(), 1),
            [b'%', ..] => ("%", 1),
            _ => ("%", 0),
        };
        text.push_str(value);
        rest = &after[length..];
    }
    text + rest
}
