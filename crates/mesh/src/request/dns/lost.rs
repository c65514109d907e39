//! Which pods of headless services DNS omits while their clusters are lost (ADR 45).

use std::collections::BTreeSet;
use std::sync::Arc;

use crate::model::{ClusterName, HostEntry, HostPod, View, is_in_clusterset_range};

/// Returns the view from which DNS answers while the gateways report the clusters in `lost` as lost.
///
/// The pods of these clusters lose all records, including their own names, so that a client with a list of hosts tries
/// the next one at once. A service that has no other pods keeps them: its clients have no alternative, and should find
/// the cluster as soon as it returns.
pub fn without_lost_pods(view: &View, lost: &BTreeSet<ClusterName>) -> View {
    // A pod that is called at its own address needs no gateway, so it is omitted only if its cluster has lost the hub
    // too.
    let is_gone = |pod: &HostPod| {
        let has_lost_hub = || view.clusters.get(&pod.cluster).is_some_and(|it| it.stale_since_ms.is_some());
        lost.contains(&pod.cluster) && (pod.addresses.iter().copied().all(is_in_clusterset_range) || has_lost_hub())
    };

    let mut result = view.clone();
    for host in view.hosts.values().filter(|host| host.pods.iter().any(is_gone)) {
        let pods: Vec<HostPod> = host.pods.iter().filter(|pod| !is_gone(pod)).cloned().collect();
        if !pods.is_empty() {
            result.hosts.insert(host.name.clone(), Arc::new(HostEntry { pods, ..HostEntry::clone(host) }));
        }
    }

    result
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::{Mesh, cluster, service};

    /// Returns the addresses that DNS still answers with. `pods` are pairs of a cluster and an address.
    fn remaining(mesh: Mesh, pods: &[(&str, &str)], lost: &[&str]) -> Vec<String> {
        let pod = |(name, address): &(&str, &str)| HostPod {
            cluster: cluster(name),
            hostname: None,
            addresses: vec![address.parse().unwrap()],
            ports: Vec::new(),
        };
        let mut view = mesh.view();
        let empty = HostEntry::of_service_entry(service("db"), Vec::new());
        view.hosts.insert(service("db"), Arc::new(HostEntry { pods: pods.iter().map(pod).collect(), ..empty }));

        let answered = without_lost_pods(&view, &lost.iter().map(|name| cluster(name)).collect());
        answered.hosts[&service("db")].pods.iter().map(|pod| pod.addresses[0].to_string()).collect()
    }

    #[test]
    fn the_pods_of_a_lost_cluster_are_omitted_unless_there_are_no_others() {
        let mesh = || Mesh::east().import("db", "west", 1).import("db", "north", 1);
        let meshed = [("west", "242.0.0.1"), ("north", "242.0.0.2")];
        assert_eq!(remaining(mesh().stale("west"), &meshed, &[]).len(), 2, "its agent may merely be down");
        assert_eq!(remaining(mesh(), &meshed, &["west"]), ["242.0.0.2"]);
        assert_eq!(remaining(mesh(), &meshed, &["west", "north"]).len(), 2);

        let direct = [("west", "10.2.0.1"), ("north", "10.3.0.1")];
        assert_eq!(remaining(mesh(), &direct, &["west"]).len(), 2, "only its gateways may be down");
        assert_eq!(remaining(mesh().stale("west"), &direct, &["west"]), ["10.3.0.1"]);
    }
}
