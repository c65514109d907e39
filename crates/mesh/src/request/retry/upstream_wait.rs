//! `wait_for_healthy_upstream()`: how long a flow waits while no gateway can reach its cluster.

use std::time::Duration;

use crate::model::{ClusterName, Denial, View};
use crate::request::route::{ClientChoice, RouteDecision, RouteOutcome};
use crate::timers::LOST_AFTER;

/// Backoff before gateways are queried again. They wait over a second for a path before they reject a flow.
const RETRY_INTERVAL: Duration = Duration::from_millis(100);
/// Backoff before gateways are queried again about a lost cluster. They reject flows to such a cluster without waiting.
const RETRY_INTERVAL_WHEN_LOST: Duration = Duration::from_secs(1);

/// How much is known about the outage that a flow has met.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ClusterLoss {
    /// The cluster of the last attempt is not lost: it has been unreachable for less than [`LOST_AFTER`], if at all.
    None,
    /// The cluster of the last attempt is lost, but it is still in contact with the hub, or the flow has targets
    /// elsewhere.
    MayReturn,
    /// The clusters of all targets are dead, or the client has chosen a pod in a lost cluster and can choose another.
    Final,
}

impl ClusterLoss {
    /// Classifies the outage of a flow whose last attempt went to `cluster`. `is_lost` returns whether the gateways
    /// report a cluster as lost.
    pub fn of(
        view: &View,
        decision: &RouteDecision,
        cluster: &ClusterName,
        is_lost: &dyn Fn(&ClusterName) -> bool,
    ) -> Self {
        let RouteOutcome::Forward { tiers } = &decision.outcome else { return Self::None };
        if !is_lost(cluster) {
            return Self::None;
        }

        let is_dead = |name| is_lost(name) && view.clusters.get(name).is_none_or(|it| it.stale_since_ms.is_some());
        let are_all_dead = || tiers.iter().flat_map(|tier| &tier.targets).all(|it| it.cluster().is_some_and(is_dead));
        if decision.client_choice == Some(ClientChoice::Pod) || are_all_dead() { Self::Final } else { Self::MayReturn }
    }
}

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
    /// Whether the flow's cluster is lost, and whether it may return.
    pub loss: ClusterLoss,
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
/// elsewhere does so at once, and one that is rejected for another reason does not wait. Nor does one whose
/// clusters have been gone for longer than it would wait, unless a long `connectTimeout` asks for that.
pub fn wait_for_healthy_upstream(flow: &NoHealthyUpstream) -> UpstreamWait {
    if flow.denial != Some(Denial::ClusterUnreachable) || flow.has_untried_targets {
        return UpstreamWait::DoNotWait;
    }
    if flow.loss == ClusterLoss::Final && flow.connect_timeout <= LOST_AFTER {
        return UpstreamWait::TimedOut;
    }

    let interval = if flow.loss == ClusterLoss::None { RETRY_INTERVAL } else { RETRY_INTERVAL_WHEN_LOST };
    match flow.connect_timeout.saturating_sub(flow.elapsed) {
        Duration::ZERO => UpstreamWait::TimedOut,
        left => UpstreamWait::Retry { pause: interval.min(left), remaining: left },
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::{Mesh, cluster, decide};

    #[test]
    fn a_loss_is_final_if_no_target_can_return_soon_or_the_client_has_other_pods() {
        let west = cluster("west");
        let loss = |mesh: Mesh, client_choice, is_lost| {
            let decision = RouteDecision { client_choice, ..decide(mesh.clone()) };
            ClusterLoss::of(&mesh.view(), &decision, &west, &|name| is_lost && *name == west)
        };
        let live = || Mesh::east().import("api", "west", 1);
        let pod = Some(ClientChoice::Pod);

        assert_eq!(loss(live().stale("west"), pod, false), ClusterLoss::None);
        assert_eq!(loss(live(), None, true), ClusterLoss::MayReturn);
        assert_eq!(loss(live(), pod, true), ClusterLoss::Final);
        assert_eq!(loss(live().stale("west"), None, true), ClusterLoss::Final);
        assert_eq!(loss(live().stale("west").import("api", "north", 1), None, true), ClusterLoss::MayReturn);
    }

    const FLOW: NoHealthyUpstream = NoHealthyUpstream {
        denial: Some(Denial::ClusterUnreachable),
        has_untried_targets: false,
        elapsed: Duration::from_secs(5),
        connect_timeout: Duration::from_secs(10),
        loss: ClusterLoss::None,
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
            ("the cluster is dead", NoHealthyUpstream { loss: ClusterLoss::Final, ..FLOW }, UpstreamWait::TimedOut),
            (
                "a rule asks to wait out long outages",
                NoHealthyUpstream { loss: ClusterLoss::Final, connect_timeout: 60 * second, ..FLOW },
                again(second, 55 * second),
            ),
            (
                "only its gateway may be restarting",
                NoHealthyUpstream { loss: ClusterLoss::MayReturn, ..FLOW },
                again(second, 5 * second),
            ),
            ("refused for ever", NoHealthyUpstream { denial: Some(Denial::Policy), ..FLOW }, UpstreamWait::DoNotWait),
            ("it failed in transit", NoHealthyUpstream { denial: None, ..FLOW }, UpstreamWait::DoNotWait),
        ];

        for (name, flow, expected) in cases {
            assert_eq!(wait_for_healthy_upstream(&flow), expected, "{name}");
        }
    }
}
