//! How long the certificates of hub nodes and operators last, and when they are renewed.

use std::time::{Duration, SystemTime};

const DAY: u64 = 24 * 3600;

/// How long the certificates of nodes and operators last. An operator's is renewed only when it is used, hence a year.
pub const NODE_TTL: Duration = Duration::from_secs(365 * DAY);
/// How long before the end of a certificate warnings begin.
const WARNING_PERIOD: Duration = Duration::from_secs(30 * DAY);

/// How near a certificate is to its end. Later variants are more urgent.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Expiry {
    /// At least half of [`NODE_TTL`] is left.
    Distant,
    /// The certificate should be renewed.
    RenewalDue,
    /// Less than 30 days are left: a person must be told.
    Near,
    /// The certificate has expired.
    Passed,
}

impl Expiry {
    /// Classifies a certificate that expires at `not_after`.
    pub fn of(not_after: SystemTime, now: SystemTime) -> Self {
        match not_after.duration_since(now) {
            Err(_) => Self::Passed,
            Ok(left) if left < WARNING_PERIOD => Self::Near,
            Ok(left) if left < NODE_TTL / 2 => Self::RenewalDue,
            Ok(_) => Self::Distant,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn renewal_is_due_at_half_time_and_warnings_begin_thirty_days_ahead() {
        use Expiry::{Distant, Near, Passed, RenewalDue};
        let issued = SystemTime::UNIX_EPOCH;
        let on = |day| Expiry::of(issued + NODE_TTL, issued + Duration::from_secs(day * DAY));
        assert_eq!([182, 183, 335, 336, 365, 366].map(on), [Distant, RenewalDue, RenewalDue, Near, Near, Passed]);
    }
}
