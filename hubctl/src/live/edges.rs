//! Makes one set of edges from the reports of clients and servers, in which each request counts once. Pure.
//!
//! The client's report counts, because it includes the network and requests that reached no server. The server's report
//! adds what only the server knows: its denials, and clients that do not report.

use std::collections::BTreeMap;

use admin_api::live::{AgentTraffic, Counts, EdgeCounts, EdgeKey, OTHER, Observer, Peer, Problem, Protocol};

use super::totals::Totals;

/// An edge, whoever observed it.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Flow {
    pub(crate) source: Peer,
    pub(crate) destination: Peer,
    pub(crate) service: String,
    pub(crate) protocol: Protocol,
    pub(crate) reason: Option<String>,
}

/// The traffic of all clusters during a window.
#[derive(Debug, Default)]
pub(crate) struct Measured {
    pub(crate) window_seconds: u64,
    pub(crate) flows: BTreeMap<Flow, Totals>,
    /// The paths between east-west gateways, by their ends.
    pub(super) paths: BTreeMap<(Peer, Peer), Totals>,
    pub(crate) problems: Vec<Problem>,
}

/// An edge as one observer reported it.
struct Observed {
    edge: EdgeKey,
    counts: Counts,
    /// The time that the counts cover.
    seconds: u64,
}

/// `clusters` has the answers of each cluster's agents.
pub(super) fn measure(
    clusters: impl Iterator<Item = Vec<AgentTraffic>>,
    window: u64,
    problems: Vec<Problem>,
) -> Measured {
    let mut measured = Measured { window_seconds: window, problems, ..Measured::default() };
    let (mut clients, mut servers) = (Vec::new(), Vec::new());
    for observed in clusters.flat_map(sum_replicas) {
        match observed.edge.observer {
            Observer::Client => clients.push(observed),
            Observer::Server => servers.push(observed),
            Observer::Gateway => {
                let totals = measured.paths.entry((observed.edge.source, observed.edge.destination)).or_default();
                totals.add(&Totals::of(&observed.counts, observed.seconds));
            }
        }
    }
    let mut by_destination: BTreeMap<(String, String), Vec<Observed>> = BTreeMap::new();
    for client in clients {
        by_destination.entry(place(&client.edge.destination)).or_default().push(client);
    }
    by_destination.values_mut().for_each(|callers| callers.sort_by(|a, b| a.edge.source.cmp(&b.edge.source)));
    servers.retain_mut(|server| {
        let callers =
            by_destination.get_mut(&place(&server.edge.destination)).map(Vec::as_mut_slice).unwrap_or_default();
        if server.edge.mtls && server.edge.service != OTHER {
            !merge(server, callers)
        } else {
            subtract(server, callers)
        }
    });
    for Observed { edge, counts, seconds } in by_destination.into_values().flatten().chain(servers) {
        let EdgeKey { source, destination, service, protocol, reason, mtls, observer: _ } = edge;
        let totals = Totals::of(&counts, seconds);
        let flow = measured.flows.entry(Flow { source, destination, service, protocol, reason }).or_default();
        flow.add(&if mtls { totals.with_mtls() } else { totals });
    }
    measured
}

/// While an agent restarts, its proxies report to another one. Together, agents cover the time of the oldest.
fn sum_replicas(agents: Vec<AgentTraffic>) -> impl Iterator<Item = Observed> {
    let seconds = agents.iter().map(|agent| agent.seconds).max().unwrap_or_default();
    let mut sums: BTreeMap<EdgeKey, Counts> = BTreeMap::new();
    for EdgeCounts { edge, counts } in agents.into_iter().flat_map(|agent| agent.edges) {
        sums.entry(edge).or_default().add(&counts);
    }
    sums.into_iter().map(move |(edge, counts)| Observed { edge, counts, seconds })
}

fn place(peer: &Peer) -> (String, String) {
    (peer.cluster.clone(), peer.namespace.clone())
}

/// Whether two names can mean the same; an empty one is unknown.
fn agree(one: &str, other: &str) -> bool {
    one == other || one.is_empty() || other.is_empty()
}

/// If an authenticated client reported the server's edge too, adds the server's denials to the client's edge and returns
/// true. `callers` are ordered by source.
fn merge(server: &Observed, callers: &mut [Observed]) -> bool {
    let seen = &server.edge;
    let start = callers.partition_point(|it| it.edge.source.cluster < seen.source.cluster);
    let of_cluster = callers[start..].iter_mut().take_while(|it| it.edge.source.cluster == seen.source.cluster);
    let candidates = of_cluster.filter(|Observed { edge, .. }| {
        edge.mtls
            && agree(&edge.source.namespace, &seen.source.namespace)
            && agree(&edge.source.workload, &seen.source.workload)
    });
    let likeness = |Observed { edge, counts, .. }: &Observed| {
        let same = [edge.source == seen.source, edge.destination == seen.destination, edge.service == seen.service];
        (same, edge.protocol == seen.protocol, counts.requests)
    };
    let Some(client) = candidates.max_by_key(|client| likeness(client)) else { return false };
    client.counts.denied = client.counts.denied.saturating_add(server.counts.denied);
    true
}

/// For an edge whose clients the server cannot name: leaves only what no client reported, and returns whether anything
/// is left.
fn subtract(server: &mut Observed, callers: &mut [Observed]) -> bool {
    let (seen, denied) = (&server.edge, server.counts.denied);
    let mut same = callers.iter_mut().filter(|Observed { edge, .. }| {
        let is_service = seen.service == OTHER || agree(&edge.service, &seen.service);
        is_service && (edge.mtls, edge.protocol, &edge.destination) == (seen.mtls, seen.protocol, &seen.destination)
    });
    let Some(first) = same.next() else { return true };
    same.for_each(|client| server.counts.subtract(&client.counts));
    server.counts.subtract(&first.counts);
    let is_left = server.counts.requests > 0 || server.counts.connections > 0;
    if !is_left {
        first.counts.denied = first.counts.denied.saturating_add(denied);
    }
    is_left
}

#[cfg(test)]
mod tests {
    use super::*;

    /// `from` and `to` are `<cluster>/<workload>`; a client without a cluster is unknown.
    fn seen(observer: Observer, from: &str, to: &str, requests: u64) -> EdgeCounts {
        let peer = |text: &str| match text.split_once('/') {
            Some((cluster, name)) => Peer { cluster: cluster.into(), namespace: "shop".into(), workload: name.into() },
            None => Peer::default(),
        };
        let edge = EdgeKey {
            observer,
            source: peer(from),
            destination: peer(to),
            mtls: !from.is_empty(),
            ..EdgeKey::default()
        };
        EdgeCounts { edge, counts: Counts { requests, ..Counts::default() } }
    }

    fn agent(seconds: u64, edges: impl Into<Vec<EdgeCounts>>) -> AgentTraffic {
        AgentTraffic { seconds, edges: edges.into(), truncated: Vec::new() }
    }

    /// `<source> <requests> <denied> <rate>` of each edge.
    fn check(clusters: Vec<Vec<AgentTraffic>>) -> Vec<String> {
        let describe = |(flow, totals): (Flow, Totals)| {
            let (Peer { cluster, workload, .. }, rates) = (flow.source, totals.rates());
            format!("{cluster}/{workload} {} {} {}", rates.requests, rates.denied, rates.requests_per_second)
        };
        measure(clusters.into_iter(), 10, Vec::new()).flows.into_iter().map(describe).collect()
    }

    #[test]
    fn the_client_counts_and_the_server_adds_denials_and_plain_text() {
        let mut served = seen(Observer::Server, "east/web", "west/reviews", 19);
        served.counts.denied = 4;
        let east = agent(10, [seen(Observer::Client, "east/web", "west/reviews", 20)]);
        let west = agent(10, [served, seen(Observer::Server, "", "west/reviews", 10)]);
        assert_eq!(check(vec![vec![east], vec![west]]), ["/ 10 0 1", "east/web 20 4 2"]);
    }

    #[test]
    fn the_server_stands_in_for_a_client_that_does_not_report() {
        let edges = [
            seen(Observer::Client, "west/web", "west/reviews", 10),
            // An older proxy does not tell the server its workload.
            seen(Observer::Server, "west/", "west/reviews", 10),
            seen(Observer::Server, "east/web", "west/reviews", 30),
        ];
        assert_eq!(check(vec![vec![], vec![agent(10, edges)]]), ["east/web 30 0 3", "west/web 10 0 1"]);
    }

    #[test]
    fn plain_text_between_two_sidecars_counts_once() {
        let mut sent = seen(Observer::Client, "east/web", "east/reviews", 10);
        sent.edge.mtls = false;
        let with =
            |served| check(vec![vec![agent(10, [sent.clone(), seen(Observer::Server, "", "east/reviews", served)])]]);
        assert_eq!(with(10), ["east/web 10 0 1"]);
        assert_eq!(with(30), ["/ 20 0 2", "east/web 10 0 1"]);
    }

    #[test]
    fn replicas_add_up_over_the_time_of_the_oldest() {
        let of = |seconds, requests| agent(seconds, [seen(Observer::Client, "east/web", "east/reviews", requests)]);
        assert_eq!(check(vec![vec![of(10, 15), of(5, 5)]]), ["east/web 20 0 2"]);
    }
}
