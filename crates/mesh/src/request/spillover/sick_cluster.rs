//! Whether a request skips another cluster whose pods are ready, but answer nothing or only with errors.
//!
//! Tiers know only readiness. Without this check, failover, a weight or an evacuation would keep sending requests to
//! such a cluster.

use crate::request::balance::condition::Condition;
use crate::request::route::{RouteDecision, RouteOutcome, Target};

/// Whether to skip a remote target that serves nothing, in favour of another cluster of the decision.
///
/// Sessions stay where their state is. A drained or evacuated cluster takes over only once requests have been lost.
pub fn passes_over(decision: &RouteDecision, target: &Target, condition: &dyn Fn(&Target) -> Condition) -> bool {
    let (RouteOutcome::Forward { tiers }, Some(routing)) = (&decision.outcome, &decision.cross_cluster) else {
        return false;
    };

    let own = condition(target);
    if target.cluster().is_none() || decision.is_sticky() || !own.serves_nothing() {
        return false;
    }

    let eligible_tiers = if own.fails_everything() { tiers.len() } else { routing.regular_tiers };
    let is_better = |other: &Target| {
        let other = condition(other);
        !other.serves_nothing() && other.obstacle().is_none() && !other.is_ejected()
    };
    let mut others = tiers.iter().take(eligible_tiers).flat_map(|tier| &tier.targets);
    others.any(|other| other.cluster() != target.cluster() && is_better(other))
}

#[cfg(test)]
mod tests {
    use std::time::Instant;

    use super::*;
    use crate::fixture::{Mesh, cluster, decide};
    use crate::request::{Health, Obstacle};
    use crate::timers::SILENT_MIN;

    #[test]
    fn a_silent_cluster_is_passed_over_while_another_can_serve() {
        let start = Instant::now();
        let unanswered = |active| {
            let mut health = Health::default();
            (0..3).for_each(|_| health.record_request(start));
            health.active = active;
            health.condition(start + SILENT_MIN)
        };
        let well = Condition::Good;
        let cut_off = Condition::Avoided(Obstacle::NoPath);
        let waiting = unanswered(3);
        let given_up = unanswered(0);
        let both = || Mesh::east().local("api", 1).import("api", "west", 3);

        for (name, mesh, [of_west, of_others], expected) in [
            ("it is well", both(), [well, well], false),
            ("a local pod is left", both(), [waiting, well], true),
            ("all are silent", both(), [given_up, given_up], false),
            ("it is the only one", both().not_ready("api"), [given_up, well], false),
            ("a third cluster", both().not_ready("api").import("api", "north", 1), [waiting, well], true),
            ("it has no path", both().not_ready("api").import("api", "north", 1), [waiting, cut_off], false),
            ("long polls leave an evacuated cluster", both().evacuated(0), [waiting, well], false),
            ("lost requests return to it", both().evacuated(0), [given_up, well], true),
        ] {
            let decision = decide(mesh);
            let RouteOutcome::Forward { tiers } = &decision.outcome else { panic!("{decision:?}") };
            let is_west = |target: &Target| target.cluster() == Some(&cluster("west"));
            let west = tiers.iter().flat_map(|tier| &tier.targets).find(|it| is_west(it)).unwrap();

            let condition = |target: &Target| if is_west(target) { of_west } else { of_others };
            assert_eq!(passes_over(&decision, west, &condition), expected, "{name}");
        }
    }
}
