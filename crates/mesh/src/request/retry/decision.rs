//! `retry()`: whether a failed attempt can be retried safely.

use std::time::Duration;

use serde::{Serialize, Serializer};

use super::blame::{Blame, Culprit};
use super::failure::{Failure, ResponseStatus};
use crate::model::{Balancer, RetryCondition, RetryPolicy};

mod count;
pub use count::{FailedAttempt, counts_as_attempt};

/// The largest request body, in bytes, that is kept for a retry. The limit bounds the memory that one request holds.
pub const RETRY_BODY_MAX: usize = 64 * 1024;

impl RetryCondition {
    /// By Envoy's name, as `retryOn` has it.
    pub fn parse(word: &str) -> Option<Self> {
        Some(match word {
            "5xx" => Self::FiveXx,
            "gateway-error" => Self::GatewayError,
            "reset" => Self::Reset,
            "reset-before-request" => Self::ResetBeforeRequest,
            "connect-failure" => Self::ConnectFailure,
            "refused-stream" => Self::RefusedStream,
            "retriable-4xx" => Self::Retriable4xx,
            "retriable-status-codes" => Self::RetriableStatusCodes,
            "cancelled" => Self::Cancelled,
            "deadline-exceeded" => Self::DeadlineExceeded,
            "internal" => Self::Internal,
            "resource-exhausted" => Self::ResourceExhausted,
            "unavailable" => Self::Unavailable,
            "http3-post-connect-failure" => Self::Http3PostConnectFailure,
            "envoy-ratelimited" => Self::EnvoyRatelimited,
            _ => return None,
        })
    }
}

pub(crate) fn as_millis<S: Serializer>(value: &Duration, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_u128(value.as_millis())
}

impl RetryPolicy {
    /// Whether endpoints that were tried are skipped. With consistent hashing the next one would be the wrong one; so
    /// Istio keeps the endpoint unless a rule sets this.
    pub fn avoids_previous(&self, balancer: &Balancer) -> bool {
        self.avoid_previous.unwrap_or(!matches!(balancer, Balancer::ConsistentHash { .. }))
    }

    /// Whether the policy's conditions include a failure, whatever the attempts and the method.
    pub fn retries_on(&self, failure: &Failure) -> bool {
        use RetryCondition::{ConnectFailure, FiveXx, GatewayError, RefusedStream, Reset, ResetBeforeRequest};
        let any = |conditions: &[RetryCondition]| conditions.iter().any(|condition| self.on.contains(condition));
        match failure {
            Failure::Connect => any(&[ConnectFailure, FiveXx, GatewayError, Reset, ResetBeforeRequest]),
            // An intermediate proxy that could not connect reports it in place of the connection.
            Failure::Refused => any(&[RefusedStream, ConnectFailure, FiveXx, GatewayError, Reset, ResetBeforeRequest]),
            Failure::Broken | Failure::Reset | Failure::PathDown | Failure::PerTryTimeout => {
                any(&[FiveXx, GatewayError, Reset])
            }
            Failure::ErrorResponse(answer) => self.retries_on_response(answer),
            Failure::Timeout | Failure::Rejected | Failure::Cancelled => false,
        }
    }

    fn retries_on_response(&self, response: &ResponseStatus) -> bool {
        use RetryCondition::{
            Cancelled, DeadlineExceeded, EnvoyRatelimited, FiveXx, GatewayError, Internal, ResourceExhausted,
            Retriable4xx, Unavailable,
        };
        // A rate-limited request must not be retried, unless a user configures it.
        if response.rate_limited {
            return self.on.contains(&EnvoyRatelimited);
        }
        self.statuses.contains(&response.status)
            || self.on.iter().any(|condition| match condition {
                FiveXx => (500..600).contains(&response.status),
                GatewayError => matches!(response.status, 502..=504),
                Retriable4xx => response.status == 409,
                Cancelled => response.grpc == Some(1),
                DeadlineExceeded => response.grpc == Some(4),
                ResourceExhausted => response.grpc == Some(8),
                Internal => response.grpc == Some(13),
                Unavailable => response.grpc == Some(14),
                _ => false,
            })
    }

    /// The pause before every retry, if the backoff is a minimum. `jitter` is from 0 to 1, and adds up to a fifth.
    pub fn required_backoff(&self, jitter: f64) -> Option<Duration> {
        self.backoff_is_minimum.then(|| self.backoff.saturating_add((self.backoff / 5).mul_f64(jitter)))
    }

    /// The maximum backoff before a retry, the first being 1; the shell picks a random one up to it (Envoy's jittered
    /// exponential backoff: doubled each time, at most ten times the base).
    pub fn max_backoff(&self, retry: u32) -> Duration {
        self.backoff.saturating_mul(2_u32.saturating_pow(retry.saturating_sub(1)).min(10))
    }
}

/// The facts of a failed attempt.
#[derive(Debug, Clone, Copy)]
pub struct Attempt {
    /// How it failed, and because of whom.
    pub blame: Blame,
    /// Attempts made so far that count ([`counts_as_attempt`]), this one included.
    pub attempts_made: u32,
    /// The method has no effect when repeated (RFC 9110 §9.2.2).
    pub idempotent: bool,
    /// The whole request body can be sent again.
    pub replayable: bool,
    /// A byte of the response has gone to the client.
    pub response_started: bool,
}

/// Whether to try again, with the rule that decided.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case", tag = "retry")]
pub enum RetryDecision {
    /// Try another target after at most this backoff.
    Again {
        /// Zero when the failure shows that the target is gone, so that another is tried at once. The shell picks a
        /// random backoff up to this, so that many clients do not retry at once.
        #[serde(serialize_with = "as_millis")]
        pause: Duration,
    },
    /// Do not retry.
    No {
        /// Which rule forbids it.
        why: &'static str,
    },
}

/// Decides on a retry. The policy's conditions apply whatever the method, as in Envoy. The default policy also repeats an
/// idempotent request that got no response.
pub fn retry(policy: &RetryPolicy, attempt: &Attempt) -> RetryDecision {
    let no = |why| RetryDecision::No { why };
    let Blame { failure, culprit, may_be_processed, .. } = attempt.blame;
    if attempt.response_started {
        return no("the response has already started");
    }
    if matches!(failure, Failure::Timeout | Failure::Rejected) {
        return no("the request timed out, or the rejection is final");
    }
    if culprit == Culprit::Client {
        return no("the client caused the failure");
    }
    if !attempt.replayable {
        return no("the request body cannot be sent again");
    }
    let named = policy.retries_on(&failure);
    if policy.configured && !named {
        return no("the retry policy does not cover this failure");
    }
    if !named && may_be_processed && !attempt.idempotent {
        return no("the method is not idempotent");
    }
    if !named && matches!(failure, Failure::ErrorResponse(_)) {
        return no("the server itself responded");
    }
    if attempt.attempts_made > policy.attempts {
        return no("all attempts have been used");
    }
    // A failure that shows that the target is gone is retried elsewhere at once.
    let pause = match failure {
        Failure::ErrorResponse(_) | Failure::PerTryTimeout => policy.max_backoff(attempt.attempts_made),
        Failure::Broken | Failure::Reset if policy.configured => policy.max_backoff(attempt.attempts_made),
        _ => Duration::ZERO,
    };
    RetryDecision::Again { pause }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    fn local(failure: Failure) -> Blame {
        crate::request::blame(&failure.into())
    }

    fn answered(status: u16) -> Failure {
        Failure::ErrorResponse(ResponseStatus { status, grpc: None, rate_limited: false })
    }

    fn grpc(code: u8) -> Failure {
        Failure::ErrorResponse(ResponseStatus { status: 200, grpc: Some(code), rate_limited: false })
    }

    #[test]
    fn a_configured_policy_repeats_what_its_conditions_name_whatever_the_method() {
        use RetryCondition::*;
        let limited = Failure::ErrorResponse(ResponseStatus { status: 429, grpc: None, rate_limited: true });
        let broken = [Failure::Broken, Failure::Reset, Failure::PathDown, Failure::PerTryTimeout];
        let gone = [Failure::Connect, Failure::Refused];
        type Case<'a> = (RetryCondition, Vec<Failure>, Vec<Failure>);
        let cases: Vec<Case<'_>> = vec![
            (FiveXx, [&broken[..], &gone, &[answered(500), answered(599)]].concat(), vec![answered(404), limited]),
            (GatewayError, [&broken[..], &gone, &[answered(502), answered(504)]].concat(), vec![answered(500)]),
            (Reset, [&broken[..], &gone].concat(), vec![answered(503)]),
            (ResetBeforeRequest, gone.to_vec(), broken.to_vec()),
            (ConnectFailure, gone.to_vec(), [&broken[..], &[answered(503)]].concat()),
            (RefusedStream, vec![Failure::Refused], vec![Failure::Connect, Failure::Broken]),
            (Retriable4xx, vec![answered(409)], vec![answered(404), answered(503)]),
            // Without a list.
            (RetriableStatusCodes, vec![], vec![answered(503)]),
            (Cancelled, vec![grpc(1)], vec![grpc(14), answered(503)]),
            (DeadlineExceeded, vec![grpc(4)], vec![grpc(1)]),
            (Internal, vec![grpc(13)], vec![grpc(2)]),
            (ResourceExhausted, vec![grpc(8)], vec![grpc(0)]),
            (Unavailable, vec![grpc(14)], vec![answered(503)]),
            (EnvoyRatelimited, vec![limited], vec![answered(429)]),
            (Http3PostConnectFailure, vec![], vec![answered(503), Failure::Broken]),
        ];
        for (condition, yes, no) in cases {
            let policy = RetryPolicy {
                configured: true,
                on: BTreeSet::from([condition]),
                statuses: BTreeSet::new(),
                ..RetryPolicy::default()
            };
            for (failure, expected) in yes.iter().map(|f| (f, true)).chain(no.iter().map(|f| (f, false))) {
                let attempt = Attempt {
                    blame: local(*failure),
                    attempts_made: 1,
                    idempotent: false,
                    replayable: true,
                    response_started: false,
                };
                let decision = retry(&policy, &attempt);
                assert_eq!(matches!(decision, RetryDecision::Again { .. }), expected, "{condition:?}: {failure:?}");
            }
        }
    }

    #[test]
    fn listed_statuses_are_repeated_and_zero_attempts_are_none() {
        let policy = RetryPolicy { configured: true, statuses: BTreeSet::from([418]), ..RetryPolicy::default() };
        let attempt = Attempt {
            blame: local(answered(418)),
            attempts_made: 1,
            idempotent: false,
            replayable: true,
            response_started: false,
        };
        assert!(matches!(retry(&policy, &attempt), RetryDecision::Again { .. }));
        assert!(matches!(retry(&RetryPolicy { attempts: 0, ..policy }, &attempt), RetryDecision::No { .. }));
    }

    #[test]
    fn tried_endpoints_are_skipped_unless_a_hash_decides() {
        use crate::model::{HashKey, HashTable};
        let hash = Balancer::ConsistentHash { key: HashKey::SourceIp, table: HashTable::Maglev { size: 65537 } };
        let cases = [
            (None, &Balancer::Random, true),
            (None, &hash, false),
            (Some(true), &hash, true),
            (Some(false), &Balancer::Random, false),
        ];
        for (avoid_previous, balancer, expected) in cases {
            let policy = RetryPolicy { avoid_previous, ..RetryPolicy::default() };
            assert_eq!(policy.avoids_previous(balancer), expected, "{avoid_previous:?} {balancer:?}");
        }
    }

    #[test]
    fn backoffs_double_up_to_ten_times_the_base() {
        let pauses: Vec<u128> = (1..7).map(|retry| RetryPolicy::default().max_backoff(retry).as_millis()).collect();
        assert_eq!(pauses, [25, 50, 100, 200, 250, 250]);
    }

    #[test]
    fn only_what_does_no_harm_is_repeated() {
        let base = Attempt {
            blame: local(Failure::Connect),
            attempts_made: 1,
            idempotent: false,
            replayable: true,
            response_started: false,
        };
        let cases = [
            ("a POST that never left", base, true),
            ("a POST whose connection broke", Attempt { blame: local(Failure::Broken), ..base }, false),
            ("a GET whose connection broke", Attempt { blame: local(Failure::Broken), idempotent: true, ..base }, true),
            ("a GET on a dead path", Attempt { blame: local(Failure::PathDown), idempotent: true, ..base }, true),
            ("a body that is gone", Attempt { replayable: false, ..base }, false),
            ("a response under way", Attempt { response_started: true, idempotent: true, ..base }, false),
            ("the last attempt", Attempt { attempts_made: 3, ..base }, false),
            ("the second retry", Attempt { attempts_made: 2, ..base }, true),
            ("a timeout", Attempt { blame: local(Failure::Timeout), idempotent: true, ..base }, false),
            ("a call answered unavailable", Attempt { blame: local(grpc(14)), ..base }, true),
            ("a call answered cancelled", Attempt { blame: local(grpc(1)), ..base }, true),
            ("a call answered internal", Attempt { blame: local(grpc(13)), ..base }, false),
            ("a GET whose client left", Attempt { blame: local(Failure::Cancelled), idempotent: true, ..base }, false),
            ("a POST answered 503", Attempt { blame: local(answered(503)), ..base }, false),
            ("a GET answered 503", Attempt { blame: local(answered(503)), idempotent: true, ..base }, false),
            ("a GET answered 500", Attempt { blame: local(answered(500)), idempotent: true, ..base }, false),
        ];
        for (name, attempt, again) in cases {
            let decision = retry(&RetryPolicy::default(), &attempt);
            assert_eq!(matches!(decision, RetryDecision::Again { .. }), again, "{name}: {decision:?}");
        }
    }

    #[test]
    fn another_target_is_tried_at_once_when_the_first_is_gone() {
        let attempt = Attempt {
            blame: local(Failure::Connect),
            attempts_made: 1,
            idempotent: true,
            replayable: true,
            response_started: false,
        };
        assert_eq!(retry(&RetryPolicy::default(), &attempt), RetryDecision::Again { pause: Duration::ZERO });
    }
}
