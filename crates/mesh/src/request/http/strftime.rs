//! The time formats of `%START_TIME(...)%`: the common specifiers of `strftime`, and Envoy's `%3f`. Times are in UTC.

use std::time::Duration;

use jiff::Timestamp;
use jiff::fmt::strtime;
use jiff::tz::TimeZone;

/// The specifiers that mean the same in Envoy and in `jiff`. `%n` is left out, because it would break a header or a log line.
const SPECIFIERS: &[u8] = b"%AaBbCDdeFGgHhIjklMmpRSsTUuVWwYyZz";

/// Formats a time since the Unix epoch. An unknown specifier is copied.
pub(crate) fn format_time(format: &str, since: Duration) -> String {
    if format.is_empty() {
        return rfc3339(since);
    }

    let time = Timestamp::UNIX_EPOCH.checked_add(since).unwrap_or(Timestamp::MAX).to_zoned_datetime(TimeZone::UTC);
    strtime::format(to_jiff_format(format), &time).unwrap_or_default()
}

/// Translates Envoy's fractions of a second, and escapes unknown specifiers.
fn to_jiff_format(format: &str) -> String {
    let mut translated = String::new();
    let mut rest = format;
    while let Some((before, after)) = rest.split_once('%') {
        let (specifier, length) = match after.as_bytes() {
            // The `%f` of `jiff` drops trailing zeros.
            [b'f', ..] => ("9f", 1),
            [b'1'..=b'9', b'f', ..] => (&after[..2], 2),
            [b'E', b'3', b'S', ..] => ("S.%3f", 3),
            [letter, ..] if SPECIFIERS.contains(letter) => (&after[..1], 1),
            _ => ("%", 0),
        };
        translated.extend([before, "%", specifier]);
        rest = &after[length..];
    }
    translated + rest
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
    fn formats_mean_what_they_mean_in_envoy() {
        let cases = [
            (0, "%Y %y %m %b %d %H %M %S", "2026 26 11 Nov 23 00 51 05"),
            (0, "%a %FT%T%z %Z %s", "Mon 2026-11-23T00:51:05+0000 UTC 1795395065"),
            (0, "%f %3f %E3S", "000000000 000 05.000"),
            (120_000_000, "%f %1f %6f", "120000000 1 120000"),
            (999_999_999, "%3f %E3S", "999 05.999"),
            (0, "%%f %n %q %0f %ü 100%", "%f %n %q %0f %ü 100%"),
        ];
        for (nanos, format, expected) in cases {
            assert_eq!(format_time(format, Duration::new(1_795_395_065, nanos)), expected);
        }
    }

    #[test]
    fn every_specifier_is_formatted() {
        for letter in SPECIFIERS {
            let format = format!("%{}", char::from(*letter));
            let text = format_time(&format, Duration::ZERO);
            assert!(!text.is_empty() && text != format, "{format}");
        }
    }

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
