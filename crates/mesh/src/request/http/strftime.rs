//! The time formats of `%START_TIME(...)%`: the common specifiers of `strftime`, and Envoy's `%3f`. Times are in UTC.

use std::time::Duration;

const MONTHS: [&str; 12] = ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"];

/// Formats a time since the Unix epoch. An unknown specifier is copied.
pub(crate) fn format_time(format: &str, since: Duration) -> String {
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

/// `2026-11-23T00:51:05.123Z`, of a time since the Unix epoch; proleptic Gregorian (Howard Hinnant, "chrono-compatible
/// low-level date algorithms").
pub fn rfc3339(since: Duration) -> String {
    rfc3339_ascii(since).into_iter().map(char::from).collect()
}

/// Formats an RFC 3339 timestamp without allocating. Only the last four digits of the year are kept.
pub fn rfc3339_ascii(since: Duration) -> [u8; 24] {
    let (days, seconds) = (since.as_secs() / 86_400, since.as_secs() % 86_400);
    let shifted = days + 719_468;
    let (era, day_of_era) = (shifted / 146_097, shifted % 146_097);
    let year_of_era = (day_of_era - day_of_era / 1_460 + day_of_era / 36_524 - day_of_era / 146_096) / 365;
    let day_of_year = day_of_era - (365 * year_of_era + year_of_era / 4 - year_of_era / 100);
    let shifted_month = (5 * day_of_year + 2) / 153;
    let day = day_of_year - (153 * shifted_month + 2) / 5 + 1;
    let month = if shifted_month < 10 { shifted_month + 3 } else { shifted_month - 9 };
    let year = year_of_era + era * 400 + u64::from(month <= 2);
    let (hour, minute, second) = (seconds / 3600, seconds / 60 % 60, seconds % 60);
    let mut text = *b"0000-00-00T00:00:00.000Z";
    let millis = u64::from(since.subsec_millis());
    let fields = [(0..4, year), (5..7, month), (8..10, day), (11..13, hour), (14..16, minute), (17..19, second)];
    for (place, mut number) in fields.into_iter().chain([(20..23, millis)]) {
        for digit in text[place].iter_mut().rev() {
            (*digit, number) = (b'0' + (number % 10) as u8, number / 10);
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_are_rfc_3339() {
        let cases = [
            (0, "1970-01-01T00:00:00.000Z"),
            (951_782_400, "2000-02-29T00:00:00.000Z"),
            (1_795_395_065, "2026-11-23T00:51:05.000Z"),
        ];
        for (seconds, expected) in cases {
            assert_eq!(rfc3339(Duration::from_secs(seconds)), expected);
        }
    }
}
