//! How a client that chooses servers itself learns that one cannot be reached (ADR 45).
//!
//! Such a client waits for the network error that it would get without a mesh. A 503 would tell it that the server is
//! alive.

use super::blame::Blame;
use crate::model::Denial;
use crate::request::route::RouteDecision;

/// Whether a request on a connection to one pod has failed because that pod cannot be reached, or is gone.
pub fn is_pod_unreachable(decision: &RouteDecision, blame: &Blame, denial: Option<Denial>) -> bool {
    let is_gone = matches!(denial, Some(Denial::NotExported | Denial::NoEndpoint));
    let is_unreachable = blame.is_unreachable && denial != Some(Denial::Overloaded);
    decision.service_scope().is_none() && !blame.may_be_processed && (is_gone || is_unreachable)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::{decide, three_clusters};
    use crate::request::{ClientChoice, Failure, FailureFacts, blame};

    #[test]
    fn only_a_pod_that_has_not_got_the_request_is_reported_as_a_network_error() {
        let to_service = decide(three_clusters());
        let to_pod =
            RouteDecision { balanced_over: None, client_choice: Some(ClientChoice::Pod), ..to_service.clone() };

        for (failure, denial, expected) in [
            (Failure::Connect, None, true),
            (Failure::Connect, Some(Denial::ClusterUnreachable), true),
            (Failure::Rejected, Some(Denial::NotExported), true),
            (Failure::Rejected, Some(Denial::Policy), false),
            (Failure::Connect, Some(Denial::Overloaded), false),
            (Failure::Reset, None, false),
            (Failure::Timeout, None, false),
        ] {
            let blame = blame(&FailureFacts { denial, ..failure.into() });
            assert_eq!(is_pod_unreachable(&to_pod, &blame, denial), expected, "{failure:?} {denial:?}");
            assert!(!is_pod_unreachable(&to_service, &blame, denial));
        }
    }
}
