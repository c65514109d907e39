//! Durations as people write them.

/// Whole seconds of a duration such as `90s`, `15m`, `1h 30m`, or of a bare number of seconds.
pub(super) fn parse_duration(text: &str) -> Result<u64, String> {
    let seconds = match text.parse() {
        Ok(seconds) => seconds,
        Err(_) => {
            humantime::parse_duration(text).map_err(|error| format!("{error}; use a duration such as 15m"))?.as_secs()
        }
    };
    if seconds == 0 { Err("the duration must be at least one second, such as 15m".to_owned()) } else { Ok(seconds) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn durations_read_as_people_write_them() {
        for (text, seconds) in
            [("15m", Ok(900)), ("90s", Ok(90)), ("90", Ok(90)), ("2h", Ok(7200)), ("1h 30m", Ok(5400))]
        {
            assert_eq!(parse_duration(text), seconds);
        }
        for refused in ["1x", "m", "0s", "10ms", "0", "99999999999999999999s", "9999999999999999h"] {
            assert!(parse_duration(refused).is_err(), "{refused}");
        }
    }
}
