//! The conditions of the link between the two clusters.

use std::fmt;
use std::str::FromStr;
use std::time::Duration;

use multicluster_tests::Scenario;

/// The links that are measured unless `--link` names others.
pub(crate) const DEFAULT_LINKS: [&str; 6] = ["2ms", "20ms", "80ms", "240ms", "80ms,0.1%", "80ms,1%"];
const DEFAULT_MBIT: u32 = 300;
/// Minimum size of the link's queue, in KiB. A real router's queue is no smaller on a short link.
const QUEUE_KIB_MIN: u64 = 256;

#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) struct Link {
    pub(super) round_trip: Duration,
    /// Packet loss in each direction, in percent.
    pub(super) loss_percent: f64,
    pub(super) mbit: u32,
}

impl Link {
    /// Gives the fleet's link these conditions, and a queue of one bandwidth-delay product.
    pub(crate) fn apply(&self, scenario: &Scenario) {
        let queue_kib = (f64::from(self.mbit) * 125_000.0 * self.round_trip.as_secs_f64()) as u64 / 1024;
        let conditions = [
            format!("delay={}us", self.round_trip.as_micros() / 2),
            format!("loss={}%", self.loss_percent),
            format!("rate={}mbit", self.mbit),
            format!("queue={}kb", queue_kib.max(QUEUE_KIB_MIN)),
        ];

        scenario.fleet.set_wan("east", "west", conditions.iter().map(String::as_str)).expect("valid conditions");
    }
}

/// Parses a round-trip time, and optionally a loss and a rate: `80ms`, `80ms,1%` or `80ms,1%,100mbit`.
impl FromStr for Link {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let mut link = Self { round_trip: Duration::ZERO, loss_percent: 0.0, mbit: DEFAULT_MBIT };
        for part in text.split(',').map(str::trim) {
            let whole = |unit| part.strip_suffix(unit)?.parse::<u32>().ok().filter(|it| (1..=10_000).contains(it));
            let percent = part.strip_suffix('%').and_then(|it| it.parse().ok()).filter(|it| (0.0..=20.0).contains(it));
            match (whole("ms"), percent, whole("mbit")) {
                (Some(milliseconds), ..) => link.round_trip = Duration::from_millis(milliseconds.into()),
                (_, Some(percent), _) => link.loss_percent = percent,
                (.., Some(mbit)) => link.mbit = mbit,
                _ => return Err(format!("invalid condition {part:?}\nhint: write a link as 80ms,1%,100mbit")),
            }
        }

        if link.round_trip.is_zero() {
            return Err("the round trip is missing\nhint: write a link as 80ms,1%,100mbit".to_owned());
        }
        Ok(link)
    }
}

impl fmt::Display for Link {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} ms", self.round_trip.as_millis())?;
        if self.loss_percent > 0.0 {
            write!(f, ", {} % loss", self.loss_percent)?;
        }
        if self.mbit != DEFAULT_MBIT {
            write!(f, ", {} Mbit/s", self.mbit)?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_link_needs_a_round_trip_and_has_no_typos() {
        let shown = |text: &str| text.parse::<Link>().map(|link| link.to_string());
        assert_eq!(shown("80ms, 0.1%,20mbit").as_deref(), Ok("80 ms, 0.1 % loss, 20 Mbit/s"));
        assert!(DEFAULT_LINKS.iter().all(|text| shown(text).is_ok()));
        assert!(["", "1%", "80", "0ms", "80ms,-1%", "80ms,1gbit"].iter().all(|text| shown(text).is_err()));
    }
}
