//! Finds the callers of a cluster in the traffic reports of its proxies and of their clients. Pure.

use std::collections::BTreeMap;

use admin_api::live::{Observer, Peer};
use mesh::model::SYSTEM_NAMESPACE;
use serde::Serialize;

use crate::live::Measured;

/// The calls or open connections of one workload to one service.
#[derive(Debug, PartialEq, Serialize)]
pub(super) struct Caller {
    pub(super) caller: String,
    pub(super) service: String,
    /// The number of requests and new connections in the window, or the number of open connections. It is 0 for a
    /// caller that has made no new call, but has used a connection or stream that was already open.
    pub(super) count: u64,
}

/// Counts of calls or connections, keyed by caller and service.
pub(super) type Counts = BTreeMap<(String, String), u64>;

/// Adds `number` to the count for `key`. The sum saturates, because proxies can report any number.
pub(super) fn add(counts: &mut Counts, key: (String, String), number: u64) {
    let count = counts.entry(key).or_default();
    *count = count.saturating_add(number);
}

pub(super) fn rows(counts: Counts) -> Vec<Caller> {
    counts.into_iter().map(|((caller, service), count)| Caller { caller, service, count }).collect()
}

/// Returns true for a Service that every cluster needs for as long as it runs, such as the Kubernetes API.
pub(super) fn is_infrastructure(service: &str) -> bool {
    let namespace = service.split('/').next().unwrap_or_default();
    service == "default/kubernetes" || ["kube-system", SYSTEM_NAMESPACE].contains(&namespace)
}

/// Returns true if a call goes to an application, so that a drain should move it. Plain text to a port that belongs to
/// no Service is a probe or a scrape.
pub(super) fn is_for_application(service: &str, has_mtls: bool) -> bool {
    (has_mtls || !service.is_empty()) && !is_infrastructure(service)
}

/// Returns the display name of a caller, or `None` if the drain is not expected to move it. Without `all`, only callers
/// in other clusters are expected to move.
pub(super) fn caller_name(peer: &Peer, cluster: &str, all: bool) -> Option<String> {
    let known = |part: &&str| !["", "unknown"].contains(part);
    let parts: Vec<_> =
        [&peer.cluster, &peer.namespace, &peer.workload].map(String::as_str).into_iter().filter(known).collect();
    let is_remote = known(&peer.cluster.as_str()) && peer.cluster != cluster;
    (all || is_remote).then(|| if parts.is_empty() { "(without a sidecar)".to_owned() } else { parts.join("/") })
}

/// The callers that have reached the cluster's applications.
pub(super) fn callers(measured: &Measured, cluster: &str, all: bool) -> Vec<Caller> {
    let mut of_clients = Counts::new();
    let mut of_servers = Counts::new();
    let mut denied = Counts::new();

    for report in &measured.reports {
        let edge = &report.edge;
        if let Some(caller) = caller_name(&edge.source, cluster, all)
            && edge.destination.cluster == cluster
            && is_for_application(&edge.service, edge.mtls)
        {
            let counts = if edge.observer == Observer::Client { &mut of_clients } else { &mut of_servers };
            let key = (caller, edge.service.clone());
            add(counts, key.clone(), report.counts.attempts().saturating_add(report.counts.retried));
            if edge.observer == Observer::Server && report.counts.denied > 0 {
                add(&mut denied, key, report.counts.denied);
            }
        }
    }

    // Both ends report most calls, so the server's count replaces the client's count.
    of_clients.extend(of_servers);
    of_clients.retain(|key, count| denied.get(key).is_none_or(|denied| denied < count));
    rows(of_clients)
}

/// The cluster's own callers that other clusters have denied.
pub(super) fn denied_elsewhere(measured: &Measured, cluster: &str) -> Vec<Caller> {
    let mut denied = Counts::new();
    for report in measured.reports.iter().filter(|it| it.edge.observer == Observer::Server && it.counts.denied > 0) {
        let edge = &report.edge;
        if let Some(caller) = caller_name(&edge.source, cluster, true)
            && edge.source.cluster == cluster
            && edge.destination.cluster != cluster
        {
            add(&mut denied, (caller, edge.service.clone()), report.counts.denied);
        }
    }
    rows(denied)
}

/// The calls from the workloads of one cluster to those of another.
pub(super) fn calls_between(measured: &Measured, from: &str, to: &str) -> Counts {
    let mut of_clients = Counts::new();
    let mut of_servers = Counts::new();
    for report in &measured.reports {
        let edge = &report.edge;
        if let Some(caller) = caller_name(&edge.source, from, true)
            && edge.source.cluster == from
            && edge.destination.cluster == to
        {
            let counts = if edge.observer == Observer::Client { &mut of_clients } else { &mut of_servers };
            add(counts, (caller, edge.service.clone()), report.counts.attempts());
        }
    }

    of_clients.extend(of_servers);
    of_clients
}
