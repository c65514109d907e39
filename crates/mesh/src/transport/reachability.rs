//! Which gateways of other clusters can reach which pods, as the outcomes of flows show it.
//!
//! A failure alone does not say whether the gateway or the pods are broken, so it counts only for those pods. If another
//! gateway then reaches them, the first gateway is checked until it reaches them too.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Instant;

use super::admit::{TunnelMode, TunnelRequest};
use crate::model::{ClusterName, GroupKey, ServiceName};
use crate::request::Health;
use crate::timers::{GATEWAY_AVOIDED_FOR, GATEWAY_CHECKED_FOR, SERIES_GAP};

/// The most sets of pods for which failures are remembered.
const PODS_MAX: usize = 1024;

/// The pods among which a remote gateway picks for a flow.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct RemotePods {
    /// The cluster in which they run.
    pub cluster: ClusterName,
    /// The service that they belong to.
    pub service: ServiceName,
    group: Option<GroupKey>,
    pod: Option<String>,
    /// A sidecar takes the flows to all ports on one listener.
    unmeshed_port: Option<u16>,
}

impl From<&TunnelRequest> for RemotePods {
    fn from(request: &TunnelRequest) -> Self {
        Self {
            cluster: request.cluster.clone(),
            service: request.service.clone(),
            group: request.group.clone(),
            pod: request.pod.clone(),
            unmeshed_port: (request.mode == TunnelMode::Unmeshed).then_some(request.port),
        }
    }
}

/// Recent failures, by pods and by the name of the remote gateway.
#[derive(Debug, Default)]
pub struct Reachability(BTreeMap<RemotePods, BTreeMap<String, Failure>>);

#[derive(Debug, Default)]
struct Failure {
    health: Health,
    /// Another gateway has reached the pods, so this one is being checked.
    is_checked: bool,
    /// A check has failed too, so the cause was not a restart of the pods.
    is_confirmed: bool,
}

impl Reachability {
    /// The gateways that flows to these pods avoid, the least promising first.
    pub fn avoided(&self, pods: &RemotePods, now: Instant) -> Vec<String> {
        let mut failed: Vec<_> =
            self.0.get(pods).into_iter().flatten().filter(|(_, it)| it.health.is_refusing(now)).collect();
        failed.sort_by_key(|(_, failure)| (failure.is_confirmed, failure.health.last_unreachable()));
        failed.into_iter().rev().map(|(gateway, _)| gateway.clone()).collect()
    }

    /// The gateways to which a flow should not move from a slow one. If all are slow, moving would only add to their work.
    pub fn failing(&self, pods: &RemotePods, now: Instant) -> Vec<String> {
        let failures = self.0.get(pods).into_iter().flatten();
        failures
            .filter(|(_, it)| it.is_confirmed || it.health.last_unreachable().is_some_and(|at| now < at + SERIES_GAP))
            .map(|(name, _)| name.clone())
            .collect()
    }

    /// A gateway could not connect a flow to the pods, or is taking long to do so.
    pub fn record_failure(&mut self, pods: &RemotePods, gateway: &str, now: Instant) {
        if !self.0.contains_key(pods) {
            self.0.retain(|_, failures| failures.values().any(|failure| failure.health.is_refusing(now)));
            if self.0.len() >= PODS_MAX {
                return;
            }
        }
        let failures = self.0.entry(pods.clone()).or_default();
        failures.retain(|_, failure| failure.health.is_refusing(now));
        let failure = failures.entry(gateway.to_owned()).or_default();
        failure.health.record_unreachable(now, 0.0);
        if !failure.is_checked {
            failure.health.record_refusal(now + GATEWAY_AVOIDED_FOR);
        }
    }

    /// A gateway has connected a flow to the pods. Returns the gateways that the caller must begin to check.
    pub fn record_success(&mut self, pods: &RemotePods, gateway: &str, now: Instant) -> Vec<String> {
        let Some(failures) = self.0.get_mut(pods) else { return Vec::new() };
        failures.retain(|name, failure| name != gateway && failure.health.is_refusing(now));
        let mut unchecked = Vec::new();
        for (name, failure) in failures {
            failure.health.record_refusal(now + GATEWAY_CHECKED_FOR);
            if !std::mem::replace(&mut failure.is_checked, true) {
                unchecked.push(name.clone());
            }
        }
        unchecked
    }

    /// A check has found that a gateway still cannot reach the pods. Returns whether to check it again.
    pub fn confirm(&mut self, pods: &RemotePods, gateway: &str, now: Instant) -> bool {
        let Some(failure) = self.0.get_mut(pods).and_then(|failures| failures.get_mut(gateway)) else { return false };
        failure.is_confirmed = failure.is_checked && failure.health.is_refusing(now);
        failure.is_confirmed
    }

    /// A check had any other result.
    pub fn forget(&mut self, pods: &RemotePods, gateway: &str) {
        if let Some(failures) = self.0.get_mut(pods) {
            failures.remove(gateway);
        }
    }

    /// The services with pods that a gateway cannot reach although another gateway could.
    pub fn unreachable_services(&self, cluster: &ClusterName, gateway: &str) -> BTreeSet<&ServiceName> {
        let confirmed = self.0.iter().filter(|(_, failures)| failures.get(gateway).is_some_and(|it| it.is_confirmed));
        confirmed.filter(|(pods, _)| pods.cluster == *cluster).map(|(pods, _)| &pods.service).collect()
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::model::Namespace;

    fn pods(service: &str) -> RemotePods {
        let service = ServiceName::new(Namespace::new("default").unwrap(), service).unwrap();
        RemotePods { cluster: ClusterName::new("west").unwrap(), service, group: None, pod: None, unmeshed_port: None }
    }

    #[test]
    fn dead_pods_count_only_for_their_service_and_blame_no_gateway() {
        let mut known = Reachability::default();
        let now = Instant::now();
        let dead = pods("dead");
        known.record_failure(&dead, "a", now);
        known.record_failure(&dead, "b", now + Duration::from_secs(1));
        assert_eq!(known.avoided(&dead, now), ["b", "a"]);
        assert!(known.avoided(&pods("other"), now).is_empty());
        assert!(known.record_success(&pods("other"), "b", now).is_empty());
        assert!(known.unreachable_services(&dead.cluster, "a").is_empty());
        assert_eq!(known.avoided(&dead, now + GATEWAY_AVOIDED_FOR), ["b"]);
    }

    #[test]
    fn a_gateway_is_checked_and_reported_while_another_reaches_the_pods() {
        let mut known = Reachability::default();
        let now = Instant::now();
        let store = pods("store");
        known.record_failure(&store, "a", now);
        assert_eq!(known.record_success(&store, "b", now), ["a"]);
        assert!(known.record_success(&store, "b", now).is_empty(), "one check is enough");
        assert!(known.unreachable_services(&store.cluster, "a").is_empty(), "the pods may have just started");
        assert!(known.confirm(&store, "a", now));
        assert_eq!(known.unreachable_services(&store.cluster, "a"), [&store.service].into());
        known.record_failure(&store, "b", now + GATEWAY_AVOIDED_FOR);
        assert_eq!(known.avoided(&store, now + GATEWAY_AVOIDED_FOR), ["a", "b"]);
        assert!(!known.confirm(&store, "a", now + GATEWAY_CHECKED_FOR));
        assert!(known.unreachable_services(&store.cluster, "a").is_empty());
    }

    #[test]
    fn memory_for_failures_is_bounded() {
        let mut known = Reachability::default();
        let now = Instant::now();
        (0..=PODS_MAX).for_each(|number| known.record_failure(&pods(&format!("s{number}")), "a", now));
        assert_eq!(known.0.len(), PODS_MAX);
        known.record_failure(&pods("later"), "a", now + GATEWAY_AVOIDED_FOR);
        assert_eq!(known.0.len(), 1);
    }
}
