//! Whether a new gateway can take over from the others of its cluster, so that a rollout may stop the next one
//! (ADR 34).
//!
//! A load balancer can need minutes before it forwards anything to a new pod. Only a connection from another cluster
//! shows that it does.

use std::collections::BTreeSet;
use std::time::Duration;

use crate::model::{ClusterName, Reach, RemoteCluster, View};

/// The longest wait for other clusters. AWS needs up to three minutes to register a target.
pub const TAKEOVER_WAIT_MAX: Duration = Duration::from_secs(240);

/// The clusters that have a connection to a gateway.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Callers {
    /// The gateway has listed these clusters.
    Known(BTreeSet<ClusterName>),
    /// The gateway did not answer.
    Unknown,
}

/// Returns the clusters that a new gateway waits for: those that might be cut off if it were the only gateway left.
/// `own` are its callers, and `of_others` the callers of each other gateway.
///
/// A cluster that is down, or has no reason to dial, is connected to no other gateway either, and so is not awaited.
pub fn awaited_callers(view: &View, own: &BTreeSet<ClusterName>, of_others: &[Callers]) -> BTreeSet<ClusterName> {
    let mut awaited = BTreeSet::new();
    for callers in of_others {
        match callers {
            Callers::Known(clusters) => awaited.extend(clusters.difference(own).cloned()),
            // One caller shows that the load balancer works. The others may have no reason to dial.
            Callers::Unknown if own.is_empty() => {
                let possible = view.clusters.values().filter(|cluster| may_dial(view, cluster));
                awaited.extend(possible.map(|cluster| cluster.name.clone()));
            }
            Callers::Unknown => {}
        }
    }

    awaited.retain(|cluster| view.clusters.contains_key(cluster));
    awaited
}

fn may_dial(view: &View, cluster: &RemoteCluster) -> bool {
    let dials_for_us = cluster.peering.reach == Reach::Reverse && cluster.needs_paths();
    let may_call = || view.services.values().any(|service| cluster.is_offered(service));
    cluster.stale_since_ms.is_none() && (dials_for_us || may_call())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::{Mesh, cluster};

    fn clusters(names: &[&str]) -> BTreeSet<ClusterName> {
        names.iter().map(|name| cluster(name)).collect()
    }

    fn known(names: &[&str]) -> Callers {
        Callers::Known(clusters(names))
    }

    fn importing() -> Mesh {
        Mesh::east().import("ratings", "west", 1).import("ratings", "north", 1)
    }

    #[test]
    fn a_gateway_awaits_every_cluster_that_reaches_another_gateway() {
        let view = importing().view();
        let others = [known(&["west"]), known(&["west", "north"])];

        assert_eq!(awaited_callers(&view, &clusters(&[]), &others), clusters(&["north", "west"]));
        assert_eq!(awaited_callers(&view, &clusters(&["west"]), &others), clusters(&["north"]));
        assert_eq!(awaited_callers(&view, &clusters(&["north", "west"]), &others), clusters(&[]));
    }

    #[test]
    fn nobody_is_awaited_if_nobody_would_be_cut_off() {
        let view = importing().local("reviews", 1).view();

        for others in [vec![], vec![known(&[])], vec![known(&["removed"])]] {
            assert_eq!(awaited_callers(&view, &clusters(&[]), &others), clusters(&[]), "{others:?}");
        }
    }

    #[test]
    fn beside_a_gateway_that_does_not_answer_one_possible_caller_is_enough() {
        let awaited = |mesh: Mesh, own| awaited_callers(&mesh.view(), &clusters(own), &[Callers::Unknown]);
        let exporting = || importing().exported_only_to("reviews", "west");

        assert_eq!(awaited(exporting(), &[]), clusters(&["west"]));
        assert_eq!(awaited(exporting(), &["north"]), clusters(&[]));
        assert_eq!(awaited(exporting().stale("west"), &[]), clusters(&[]));
        assert_eq!(awaited(importing(), &[]), clusters(&[]));
    }
}
