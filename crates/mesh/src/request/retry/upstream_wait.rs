//! `wait_for_healthy_upstream()`: how long a flow waits while no gateway can reach its cluster.

use std::time::Duration;

use crate::model::Denial;

/// Backoff before gateways are queried again. They wait over a second for a path before they reject a flow.
const RETRY_INTERVAL: Duration = Duration::from_millis(100);

/// A flow that no target accepted.
#[derive(Debug, Clone, Copy)]
pub struct NoHealthyUpstream {
    /// Why the last target did not accept it.
    pub denial: Option<Denial>,
    /// Another target has not been tried yet.
    pub has_untried_targets: bool,
    /// How long it has been tried so far.
    pub elapsed: Duration,
    /// How long connecting may take altogether (`connectionPool.tcp.connectTimeout`, 10 s by default).
    pub connect_timeout: Duration,
}

/// What to do with a flow that no target accepted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum UpstreamWait {
    /// The request does not wait: it can go elsewhere, or it failed for another reason.
    DoNotWait,
    /// All targets are tried again after a backoff.
    Retry {
        /// Delay before the next attempt.
        pause: Duration,
        /// The remaining time: the next round ends with it, because each gateway waits for a path itself.
        remaining: Duration,
    },
    /// The request has waited for the whole timeout and fails. It is not retried, because a retry would wait again.
    TimedOut,
}

/// Whether a flow waits for a healthy upstream.
///
/// When every path to a cluster is dead, they are tried again, as Envoy does with hosts in its panic mode: most outages
/// are short, nothing of the flow has been sent, and the client's own timeout still applies. A flow that can go
/// elsewhere does so at once, and one that is rejected for another reason does not wait.
pub fn wait_for_healthy_upstream(flow: &NoHealthyUpstream) -> UpstreamWait {
    if flow.denial != Some(Denial::ClusterUnreachable) || flow.has_untried_targets {
        return UpstreamWait::DoNotWait;
    }
    match flow.connect_timeout.saturating_sub(flow.elapsed) {
        Duration::ZERO => UpstreamWait::TimedOut,
        left => UpstreamWait::Retry { pause: RETRY_INTERVAL.min(left), remaining: left },
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const FLOW: NoHealthyUpstream = NoHealthyUpstream {
        denial: Some(Denial::ClusterUnreachable),
        has_untried_targets: false,
        elapsed: Duration::from_secs(5),
        connect_timeout: Duration::from_secs(10),
    };

    #[test]
    fn a_flow_waits_for_a_cluster_out_of_reach_as_long_as_connecting_may_take() {
        let again = |pause, left| UpstreamWait::Retry { pause, remaining: left };
        let (second, brief) = (Duration::from_secs(1), Duration::from_millis(30));
        let nearly = FLOW.connect_timeout - brief;
        let cases = [
            ("all paths are dead", FLOW, again(RETRY_INTERVAL, FLOW.connect_timeout - FLOW.elapsed)),
            ("the time is almost over", NoHealthyUpstream { elapsed: nearly, ..FLOW }, again(brief, brief)),
            (
                "connecting has taken too long",
                NoHealthyUpstream { elapsed: FLOW.connect_timeout, ..FLOW },
                UpstreamWait::TimedOut,
            ),
            (
                "a rule says that it may take less",
                NoHealthyUpstream { connect_timeout: second, ..FLOW },
                UpstreamWait::TimedOut,
            ),
            (
                "another target is left",
                NoHealthyUpstream { has_untried_targets: true, ..FLOW },
                UpstreamWait::DoNotWait,
            ),
            (
                "another target is left at the end",
                NoHealthyUpstream { has_untried_targets: true, elapsed: FLOW.connect_timeout, ..FLOW },
                UpstreamWait::DoNotWait,
            ),
            (
                "the cluster has no endpoint",
                NoHealthyUpstream { denial: Some(Denial::NoEndpoint), ..FLOW },
                UpstreamWait::DoNotWait,
            ),
            ("refused for ever", NoHealthyUpstream { denial: Some(Denial::Policy), ..FLOW }, UpstreamWait::DoNotWait),
            ("it failed in transit", NoHealthyUpstream { denial: None, ..FLOW }, UpstreamWait::DoNotWait),
        ];
        for (name, flow, expected) in cases {
            assert_eq!(wait_for_healthy_upstream(&flow), expected, "{name}");
        }
    }
}
