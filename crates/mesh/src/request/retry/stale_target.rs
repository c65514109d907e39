//! Targets that reject a request because a change has reached them earlier or later than it has reached the client.
//!
//! No application has seen such a request, and the disagreement is no fault of the server. The request goes to another
//! target, or waits until both sides have the change. This is not a retry, so the retry policy does not limit it.

use std::time::Duration;

use crate::model::Denial;
use crate::request::route::Target;

/// How far apart two proxies of one cluster may get the same change.
const LOCAL_PROPAGATION: Duration = Duration::from_secs(2);
/// How long a change of an export may take through the hub.
const HUB_PROPAGATION: Duration = Duration::from_secs(5);
/// The shortest pause before the same target is asked again.
const PAUSE_MIN: Duration = Duration::from_millis(20);
/// The longest such pause.
const PAUSE_MAX: Duration = Duration::from_millis(400);
const LISTED_PODS_TRIED_MAX: usize = 3;

/// Whether a request that has `tried` so many targets lets the other cluster's gateway choose the pod instead. During an outage
/// of the hub, all pods that an export lists may be gone.
pub fn skips_listed_pod(target: &Target, tried: usize) -> bool {
    target.is_remote_pod() && tried >= LISTED_PODS_TRIED_MAX
}

/// How long it may take until a target that sent this denial agrees with the client again. `None` if the denial does not
/// contradict the client's view.
pub fn propagation_time(denial: Denial, is_remote: bool) -> Option<Duration> {
    match denial {
        // A local target that sends one of these two is an egress gateway, which reports on its own destination.
        Denial::NoEndpoint if is_remote => Some(HUB_PROPAGATION),
        Denial::NotExported if is_remote => Some(LOCAL_PROPAGATION),
        Denial::UnknownPort => Some(LOCAL_PROPAGATION),
        _ => None,
    }
}

/// A request whose target has contradicted the client's view.
#[derive(Debug, Clone, Copy)]
pub struct StaleTarget {
    /// The [`propagation_time`] of the denial.
    pub propagation: Duration,
    /// The newest view has a target that this request has not tried.
    pub has_untried_target: bool,
    /// Time since the request's first attempt.
    pub elapsed: Duration,
    /// How long the target has been rejecting all requests. Requests must not pile up behind a lasting disagreement,
    /// such as during an outage of the hub.
    pub failing_for: Duration,
    /// How long connecting may take altogether.
    pub connect_timeout: Duration,
}

/// The pause before the request is sent again; `None` if it has waited long enough.
pub fn pause_after_stale_target(stale: &StaleTarget) -> Option<Duration> {
    if stale.has_untried_target {
        return Some(Duration::ZERO);
    }
    let may_wait = stale.elapsed < stale.connect_timeout && stale.failing_for < stale.propagation;
    may_wait.then(|| (stale.elapsed / 2).clamp(PAUSE_MIN, PAUSE_MAX))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_request_waits_only_while_the_disagreement_is_new() {
        let millis = Duration::from_millis;
        let cases = [
            ("another target", true, 0, 60_000, Some(0)),
            ("the first rejection", false, 1, 0, Some(20)),
            ("pauses grow", false, 300, 300, Some(150)),
            ("up to a limit", false, 3_000, 3_000, Some(400)),
            ("a lasting disagreement", false, 1, 5_000, None),
            ("connectTimeout", false, 4_000, 10, None),
        ];
        for (name, has_untried_target, elapsed, failing_for, expected) in cases {
            let (elapsed, failing_for, connect_timeout) = (millis(elapsed), millis(failing_for), millis(4_000));
            let stale =
                StaleTarget { propagation: HUB_PROPAGATION, has_untried_target, elapsed, failing_for, connect_timeout };
            assert_eq!(pause_after_stale_target(&stale), expected.map(millis), "{name}");
        }
    }
}
