//! Finds the pod that has opened a connection from an address, so that gateways can identify clients without a sidecar
//! (ADR 48).
//!
//! Addresses are reused, and a pod can connect before it reports its address. A lookup therefore returns no pod while
//! another pod may have the address.

use std::net::IpAddr;
use std::time::Duration;

use mesh::model::{ClientLookup, ClientPod, SYSTEM_NAMESPACE, SpiffeId, TrustDomain, Unidentified};

use super::local::LocalCluster;
use crate::inventory::Pod;

/// How long after its creation a pod without an address counts as starting, in seconds. This leaves time to pull an
/// image. An older pod is probably stuck, and must not make every unknown client wait longer.
const START_SECONDS_MAX: i64 = 300;

/// How long pods are still named without the API server. An upgrade of a control plane takes a few minutes.
const MEMORY_MAX: Duration = Duration::from_mins(15);

/// As [`client_pod`], for an agent that lost contact with the API server `lost_for` ago.
///
/// No pod is scheduled without an API server, so a pod that was running keeps its address unless it was about to end.
pub fn remembered_client_pod(
    local: &LocalCluster,
    trust_domain: &TrustDomain,
    address: IpAddr,
    lost_for: Duration,
) -> ClientLookup {
    let may_have_ended = |key| local.pods.get(key).is_some_and(|pod| pod.is_terminating || pod.is_of_job);
    let newest = local.pod_addresses.pods_at(address).next();
    if lost_for > MEMORY_MAX || newest.is_some_and(may_have_ended) {
        return Err(Unidentified::StalePods);
    }

    // The time only tells two reasons apart that both become `StalePods`.
    client_pod(local, trust_domain, address, 0)
        .map_err(|why| if why.is_temporary() { Unidentified::StalePods } else { why })
}

/// Returns the unmeshed pod that has an address, or the reason why no pod can be identified. `now` is in Unix seconds.
pub fn client_pod(local: &LocalCluster, trust_domain: &TrustDomain, address: IpAddr, now: i64) -> ClientLookup {
    let (key, pod) = owner(local, address, now)?;
    let (namespace, name) = key.split_once('/').ok_or(Unidentified::UnknownAddress)?;

    if pod.meshed {
        return Err(Unidentified::MeshedPod);
    }
    if namespace == SYSTEM_NAMESPACE {
        return Err(Unidentified::SystemPod);
    }

    let identity = namespace.parse().and_then(|it| SpiffeId::new(trust_domain.clone(), it, &*pod.service_account));
    Ok(ClientPod {
        name: name.to_owned(),
        identity: identity.map_err(|_| Unidentified::UnknownAddress)?,
        labels: canonical_labels::for_telemetry(&pod.labels),
    })
}

/// Returns the pod that has an address, with its key. Fails if another pod or a node may have the address.
fn owner(local: &LocalCluster, address: IpAddr, now: i64) -> Result<(&str, &Pod), Unidentified> {
    let addresses = &local.pod_addresses;
    if addresses.is_of_node(address) {
        return Err(Unidentified::NodeAddress);
    }

    let mut reporting = addresses.pods_at(address).filter_map(|key| Some((key, local.pods.get(key)?)));
    let Some((key, newest)) = reporting.next() else {
        let is_recent = |created_at: i64| now.saturating_sub(created_at) <= START_SECONDS_MAX;
        let may_be_listed_soon = addresses.newest_starting_unmeshed_pod().is_some_and(is_recent);
        return Err(if may_be_listed_soon { Unidentified::StartingPods } else { Unidentified::UnknownAddress });
    };

    // A terminating pod may continue to report an address that a newer pod has received.
    if !reporting.all(|(_, older)| older.is_terminating && !newest.is_terminating) {
        return Err(Unidentified::SharedAddress);
    }
    if newest.is_terminating && newest.node.as_deref().is_none_or(|node| addresses.has_starting_pod(node)) {
        return Err(Unidentified::TerminatingPod);
    }
    Ok((key, newest))
}

#[cfg(test)]
mod tests {
    use imbl::OrdMap;

    use super::*;
    use crate::resolve::addresses::PodAddresses;

    const ADDRESS: IpAddr = IpAddr::V4(std::net::Ipv4Addr::new(10, 1, 0, 7));

    /// Builds pods from descriptions, the oldest first. A description is `<namespace>/<name>`, followed by words such
    /// as `terminating`. Each pod has `ADDRESS` unless it is `starting`.
    fn pods(descriptions: &[&str]) -> OrdMap<String, Pod> {
        let pod = |(description, created_at): (&&str, i64)| {
            let words = Vec::from_iter(description.split(' '));
            let pod = Pod {
                service_account: "worker".to_owned(),
                addresses: Vec::from_iter((!words.contains(&"starting")).then_some(ADDRESS)),
                is_terminating: words.contains(&"terminating"),
                is_of_job: words.contains(&"job"),
                host_network: words.contains(&"host"),
                meshed: words.contains(&"meshed"),
                node: Some(if words.contains(&"elsewhere") { "two" } else { "one" }.to_owned()),
                created_at,
                ..Pod::default()
            };
            (words[0].to_owned(), pod)
        };
        descriptions.iter().zip(1..).map(pod).collect()
    }

    fn look_up(descriptions: &[&str]) -> ClientLookup {
        look_up_at(descriptions, 10)
    }

    fn look_up_at(descriptions: &[&str], now: i64) -> ClientLookup {
        client_pod(&cluster(descriptions), &TrustDomain::new("east.demo").unwrap(), ADDRESS, now)
    }

    fn cluster(descriptions: &[&str]) -> LocalCluster {
        let pods = pods(descriptions);
        LocalCluster { pod_addresses: PodAddresses::of(&pods), pods, ..LocalCluster::default() }
    }

    #[test]
    fn without_the_api_server_only_pods_that_keep_running_are_named_and_not_for_ever() {
        let second = Duration::from_secs(1);
        let cases: [(&[&str], _, _); 9] = [
            (&["shop/a"], MEMORY_MAX, Ok("a")),
            (&["shop/a"], MEMORY_MAX + second, Err(Unidentified::StalePods)),
            (&["shop/a job"], second, Err(Unidentified::StalePods)),
            (&["shop/a terminating"], second, Err(Unidentified::StalePods)),
            (&["shop/a terminating", "shop/b"], second, Ok("b")),
            (&["shop/a", "evil/b"], second, Err(Unidentified::StalePods)),
            (&["shop/a starting"], second, Err(Unidentified::StalePods)),
            (&[], second, Err(Unidentified::StalePods)),
            (&["shop/a host"], second, Err(Unidentified::NodeAddress)),
        ];
        for (pods, lost_for, expected) in cases {
            let found =
                remembered_client_pod(&cluster(pods), &TrustDomain::new("east.demo").unwrap(), ADDRESS, lost_for);
            assert_eq!(found.map(|pod| pod.name), expected.map(str::to_owned), "{pods:?} after {lost_for:?}");
        }
    }

    #[test]
    fn a_pod_is_named_with_the_identity_of_its_account() {
        let pod = look_up(&["shop/a"]).unwrap();
        assert_eq!((pod.name, pod.identity.to_string()), ("a".into(), "spiffe://east.demo/ns/shop/sa/worker".into()));
    }

    #[test]
    fn no_pod_is_named_while_another_may_have_the_address() {
        let cases: [(&[&str], _); 12] = [
            (&[], Err(Unidentified::UnknownAddress)),
            (&["shop/a starting"], Err(Unidentified::StartingPods)),
            (&["shop/a", "evil/b starting"], Ok("a")),
            (&["shop/a", "evil/b"], Err(Unidentified::SharedAddress)),
            (&["shop/a terminating"], Ok("a")),
            (&["shop/a terminating", "evil/b starting"], Err(Unidentified::TerminatingPod)),
            (&["shop/a terminating", "evil/b starting elsewhere"], Ok("a")),
            (&["shop/a terminating", "evil/b starting host"], Ok("a")),
            (&["shop/a terminating", "evil/b"], Ok("b")),
            (&["shop/a", "evil/b terminating"], Err(Unidentified::SharedAddress)),
            (&["shop/a terminating", "evil/b terminating"], Err(Unidentified::SharedAddress)),
            (&["shop/a", "evil/b host"], Err(Unidentified::NodeAddress)),
        ];
        for (pods, expected) in cases {
            assert_eq!(look_up(pods).map(|pod| pod.name), expected.map(str::to_owned), "{pods:?}");
        }
    }

    #[test]
    fn only_a_recent_unmeshed_pod_can_explain_an_unknown_address() {
        // The first pod is created at second 1, and the second at second 2.
        let cases: [(&[&str], _, _); 5] = [
            (&["shop/a starting"], 1 + START_SECONDS_MAX, Unidentified::StartingPods),
            (&["shop/a starting"], 2 + START_SECONDS_MAX, Unidentified::UnknownAddress),
            (&["shop/a starting", "shop/b starting"], 2 + START_SECONDS_MAX, Unidentified::StartingPods),
            (&["shop/a starting meshed"], 1, Unidentified::UnknownAddress),
            (&["shop/a starting host"], 1, Unidentified::UnknownAddress),
        ];
        for (pods, now, expected) in cases {
            assert_eq!(look_up_at(pods, now), Err(expected), "{pods:?} at {now}");
        }
    }

    #[test]
    fn meshed_pods_and_system_pods_are_never_named() {
        assert_eq!(look_up(&["shop/a meshed"]), Err(Unidentified::MeshedPod));
        assert_eq!(look_up(&["isthmus-system/a"]), Err(Unidentified::SystemPod));
    }

    #[test]
    fn an_updated_index_forgets_nodes_and_starting_pods() {
        let before = pods(&["a/a host", "a/b starting", "a/c starting"]);
        let after = pods(&["a/c"]);
        assert_eq!(PodAddresses::of(&before).updated(&before, &after), PodAddresses::of(&after));
    }
}
