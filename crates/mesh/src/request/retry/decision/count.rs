//! `counts_as_attempt()`: which failed attempts use up the retry policy's attempts.

use crate::model::Denial;
use crate::request::retry::failure::{Failure, is_unreachable};

/// From this number on every attempt counts, however many targets refuse connections.
const ATTEMPTS_MAX: u32 = 12;

/// A failed attempt, and what is left to try.
#[derive(Debug, Clone, Copy)]
pub struct FailedAttempt {
    /// How it failed.
    pub failure: Failure,
    /// Why an intermediate proxy rejected it.
    pub denial: Option<Denial>,
    /// Another target has not been tried yet.
    pub has_untried_target: bool,
    /// All attempts made so far, this one included, whether they count or not.
    pub attempts_made: u32,
}

/// Whether a failed attempt counts against [`RetryPolicy::attempts`](super::RetryPolicy::attempts).
///
/// An unreachable target does not count while another is left: nothing was sent. Nor does a path between gateways that
/// failed: that says nothing about the target, and the next path may be dead but not detected yet, because an outage
/// kills all of them within moments. Both only up to a number of attempts that no sane fleet needs.
pub fn counts_as_attempt(attempt: &FailedAttempt) -> bool {
    let moves_on = is_unreachable(attempt.failure, attempt.denial) && attempt.has_untried_target;
    !(moves_on || attempt.failure == Failure::PathDown) || attempt.attempts_made >= ATTEMPTS_MAX
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::request::ResponseStatus;

    const REFUSED: FailedAttempt =
        FailedAttempt { failure: Failure::Connect, denial: None, has_untried_target: true, attempts_made: 1 };
    /// Rejected by an intermediate gateway.
    const DENIED: FailedAttempt =
        FailedAttempt { failure: Failure::Refused, denial: Some(Denial::ClusterUnreachable), ..REFUSED };
    const PATH_DOWN: FailedAttempt = FailedAttempt { failure: Failure::PathDown, ..REFUSED };

    #[test]
    fn only_attempts_that_say_something_of_the_last_target_count() {
        let answered = Failure::ErrorResponse(ResponseStatus { status: 503, grpc: None, rate_limited: false });
        let cases = [
            ("no connection, and another target is left", REFUSED, false),
            ("no connection to the last target", FailedAttempt { has_untried_target: false, ..REFUSED }, true),
            ("no path to it, and another target is left", DENIED, false),
            ("no path to the last target", FailedAttempt { has_untried_target: false, ..DENIED }, true),
            ("no endpoint", FailedAttempt { denial: Some(Denial::NoEndpoint), ..DENIED }, false),
            ("refused by a policy", FailedAttempt { denial: Some(Denial::Policy), ..DENIED }, true),
            ("refused by the server itself", FailedAttempt { denial: None, ..DENIED }, true),
            ("the path went down", PATH_DOWN, false),
            ("the only path went down", FailedAttempt { has_untried_target: false, ..PATH_DOWN }, false),
            ("the connection broke", FailedAttempt { failure: Failure::Broken, ..REFUSED }, true),
            ("it took too long", FailedAttempt { failure: Failure::PerTryTimeout, ..REFUSED }, true),
            ("an answer", FailedAttempt { failure: answered, ..REFUSED }, true),
            ("a timeout", FailedAttempt { failure: Failure::Timeout, ..REFUSED }, true),
        ];
        for (name, attempt, expected) in cases {
            assert_eq!(counts_as_attempt(&attempt), expected, "{name}");
        }
    }

    #[test]
    fn nothing_goes_on_for_ever_without_counting() {
        for attempt in [REFUSED, DENIED, PATH_DOWN] {
            let counting = |made: &u32| counts_as_attempt(&FailedAttempt { attempts_made: *made, ..attempt });
            assert_eq!((1..).find(counting), Some(ATTEMPTS_MAX), "{attempt:?}");
        }
    }
}
