//! Parses Kubernetes quantities, such as `100m`, `1.5Gi` and `2e6`.
//!
//! The injector reads a container's resources with it, and a process reads its memory limit. Neither can be negative, so
//! a leading sign is rejected.

const DECIMAL_SUFFIXES: [(&str, i8); 10] =
    [("n", -9), ("u", -6), ("m", -3), ("", 0), ("k", 3), ("M", 6), ("G", 9), ("T", 12), ("P", 15), ("E", 18)];
const BINARY_SUFFIXES: [(&str, i8); 6] = [("Ki", 10), ("Mi", 20), ("Gi", 30), ("Ti", 40), ("Pi", 50), ("Ei", 60)];

/// The value of a quantity, or `None` if the text is invalid.
pub fn parse(text: &str) -> Option<f64> {
    let Parts { whole, fraction, power_of_ten, power_of_two } = Parts::of(text)?;
    // Parsed as a whole, so that 100m equals 0.1.
    let decimal: f64 = format!("{whole}.{fraction}e{power_of_ten}").parse().ok()?;
    Some(decimal * 2_f64.powi(power_of_two.into()))
}

/// The value of a quantity, rounded down to whole bytes, or `None` if the text is invalid or the value is out of range.
pub fn parse_bytes(text: &str) -> Option<u64> {
    let Parts { whole, fraction, power_of_ten, power_of_two } = Parts::of(text)?;
    // An `f64` cannot hold every `u64`, so this computes with integers.
    let digits: u128 = [whole, fraction].concat().parse().ok()?;
    let scaled = digits.checked_mul(1 << power_of_two)?;
    let exponent = i32::from(power_of_ten) - i32::from(u8::try_from(fraction.len()).ok()?);
    let factor = 10_u128.checked_pow(exponent.unsigned_abs())?;
    let bytes = if exponent < 0 { scaled / factor } else { scaled.checked_mul(factor)? };
    u64::try_from(bytes).ok()
}

/// A quantity as `whole.fraction * 10^power_of_ten * 2^power_of_two`. Converting the digits validates them.
struct Parts<'a> {
    whole: &'a str,
    fraction: &'a str,
    power_of_ten: i8,
    power_of_two: i8,
}

impl<'a> Parts<'a> {
    fn of(text: &'a str) -> Option<Self> {
        let end = text.find(|character: char| !character.is_ascii_digit() && character != '.').unwrap_or(text.len());
        let (number, suffix) = text.split_at(end);
        let (whole, fraction) = number.split_once('.').unwrap_or((number, ""));
        if let Some(power_of_two) = power_of(suffix, &BINARY_SUFFIXES) {
            return Some(Self { whole, fraction, power_of_ten: 0, power_of_two });
        }
        let exponent = || suffix.strip_prefix(['e', 'E'])?.parse().ok();
        let power_of_ten = power_of(suffix, &DECIMAL_SUFFIXES).or_else(exponent)?;
        Some(Self { whole, fraction, power_of_ten, power_of_two: 0 })
    }
}

fn power_of(suffix: &str, suffixes: &[(&str, i8)]) -> Option<i8> {
    suffixes.iter().find(|(known, _)| *known == suffix).map(|(_, power)| *power)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_quantity_is_a_number_with_a_suffix_or_an_exponent() {
        let cases = [
            ("1", 1.0, Some(1)),
            ("1.", 1.0, Some(1)),
            (".5", 0.5, Some(0)),
            ("5n", 5e-9, Some(0)),
            ("5u", 5e-6, Some(0)),
            ("100m", 0.1, Some(0)),
            ("2500m", 2.5, Some(2)),
            ("1.001k", 1001.0, Some(1001)),
            ("3M", 3e6, Some(3_000_000)),
            ("1.5G", 1.5e9, Some(1_500_000_000)),
            ("1E", 1e18, Some(1_000_000_000_000_000_000)),
            ("1e3", 1e3, Some(1000)),
            ("2E+6", 2e6, Some(2_000_000)),
            ("15e-1", 1.5, Some(1)),
            ("0.1Ki", 102.4, Some(102)),
            ("512Mi", 536_870_912.0, Some(512 << 20)),
            ("1.5Gi", 1_610_612_736.0, Some(1536 << 20)),
            ("1Ti", 2_f64.powi(40), Some(1 << 40)),
            ("18446744073709551615", 2_f64.powi(64), Some(u64::MAX)),
            ("16Ei", 2_f64.powi(64), None),
            ("1e127", 1e127, None),
        ];
        for (text, value, bytes) in cases {
            assert_eq!(parse(text), Some(value), "{text}");
            assert_eq!(parse_bytes(text), bytes, "{text}");
        }
    }

    #[test]
    fn other_text_is_rejected() {
        for text in ["", ".", "m", "Mi", ".Gi", "much", "-1", "+1", "1 Gi", "1.5.0Gi", "64MB", "1K", "1e", "1ee3"] {
            assert_eq!(parse(text), None, "{text}");
            assert_eq!(parse_bytes(text), None, "{text}");
        }
    }
}
