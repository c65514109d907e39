//! Durations in the format of Istio's fields: `5s`, `100ms`, `1h1m`, `1.5s`.

use std::time::Duration;

/// Go's durations end at 2^63 ns, some 292 years.
const MAX: Duration = Duration::from_nanos(i64::MAX.unsigned_abs());
/// The library computes in floating point, which is exact to the nanosecond up to here.
const EXACT_MAX: Duration = Duration::from_secs(10 * 24 * 3600);

/// Parses a duration as Go does, but without a sign: a sequence of numbers with units, or `0`.
pub fn parse_duration(text: &str) -> Result<Duration, String> {
    // The library also accepts a sign, an empty text, and a last `0` without a unit.
    let is_well_formed = text == "0" || (!text.starts_with(['+', '-']) && text.ends_with(char::is_alphabetic));

    let duration = text.parse::<kube::core::Duration>().ok().map(Duration::from);
    let duration = duration.filter(|duration| is_well_formed && *duration <= MAX);
    duration
        .map(without_rounding_error)
        .ok_or_else(|| format!("invalid duration {text:?}: expected a value such as 5s, 100ms or 1h1m"))
}

/// Rounds a long duration to milliseconds, so that `9999999999ms` is a whole number of them, as validation requires.
fn without_rounding_error(duration: Duration) -> Duration {
    if duration <= EXACT_MAX {
        return duration;
    }
    Duration::from_secs(duration.as_secs()) + Duration::from_millis(((duration.subsec_micros() + 500) / 1000).into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn durations_are_read_as_go_reads_them() {
        let good = [
            ("5s", 5_000),
            ("100ms", 100),
            ("1h1m", 3_660_000),
            ("1.5s", 1_500),
            ("0s", 0),
            ("0", 0),
            ("2m30.25s", 150_250),
            (".5s", 500),
            ("0.007s", 7),
            ("1.1h", 3_960_000),
            ("2000µs", 2),
            ("863999999ms", 863_999_999),
            ("9999999999ms", 9_999_999_999),
            ("315576000.001s", 315_576_000_001),
        ];
        for (text, millis) in good {
            assert_eq!(parse_duration(text), Ok(Duration::from_millis(millis)), "{text}");
        }
        for bad in [
            "",
            "5",
            "s",
            "5x",
            "-5s",
            "1..5s",
            "5 s",
            "9999999999h",
            ".s",
            "1d",
            "+5s",
            "-0",
            "1s0",
            "1e3s",
            "2562048h",
        ] {
            assert!(parse_duration(bad).is_err(), "{bad}");
        }
    }
}
