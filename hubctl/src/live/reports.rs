//! What the proxies of all clusters reported, in the same terms at both ends of an edge. Pure.

use std::collections::{BTreeMap, BTreeSet};

use admin_api::live::{AgentTraffic, Counts, EdgeCounts, EdgeKey, OTHER, Observer, Peer, Problem, Protocol};
use mesh::CollectTree as _;

use super::totals::Totals;

/// The traffic of all clusters during a window.
#[derive(Debug, Default)]
pub(crate) struct Measured {
    pub(crate) window_seconds: u64,
    /// The reports of clients and servers. Most requests are in two of them.
    pub(crate) reports: Vec<Report>,
    /// The paths between east-west gateways, by their ends.
    pub(super) paths: BTreeMap<(Peer, Peer), Totals>,
    pub(crate) problems: Vec<Problem>,
}

/// An edge as one observer reported it.
#[derive(Debug, Clone)]
pub(crate) struct Report {
    pub(crate) edge: EdgeKey,
    pub(crate) counts: Counts,
    /// The time that the counts cover.
    pub(crate) seconds: u64,
}

impl Report {
    pub(super) fn totals(&self) -> Totals {
        Totals::of_edge(&self.edge, &self.counts, self.seconds)
    }

    pub(super) fn is_of_client(&self) -> bool {
        self.edge.observer == Observer::Client
    }
}

/// `clusters` has the answers of each cluster's agents.
pub(super) fn measure(
    clusters: impl Iterator<Item = Vec<AgentTraffic>>,
    window: u64,
    problems: Vec<Problem>,
) -> Measured {
    let mut measured = Measured { window_seconds: window, problems, ..Measured::default() };
    for report in clusters.flat_map(sum_replicas) {
        if report.edge.observer == Observer::Gateway {
            let totals = report.totals();
            measured.paths.entry((report.edge.source, report.edge.destination)).or_default().add(&totals);
        } else {
            measured.reports.push(report);
        }
    }
    use_service_names_of_clients(&mut measured.reports);
    measured
}

/// While an agent restarts, its proxies report to another one. Together, agents cover the time of the oldest.
fn sum_replicas(agents: Vec<AgentTraffic>) -> impl Iterator<Item = Report> {
    let seconds = agents.iter().map(|agent| agent.seconds).max().unwrap_or_default();
    let mut sums: BTreeMap<EdgeKey, Counts> = BTreeMap::new();
    for EdgeCounts { edge, counts } in agents.into_iter().flat_map(|agent| agent.edges) {
        sums.entry(edge).or_default().add(&counts);
    }
    sums.into_iter().map(move |(edge, counts)| Report { edge, counts, seconds })
}

/// A server cannot tell which of its Services a client dialled. If the two ends of a pair of workloads each name one
/// service that the other does not, they mean the same.
fn use_service_names_of_clients(reports: &mut [Report]) {
    fn pair(report: &Report) -> (&Peer, &Peer, Protocol) {
        (&report.edge.source, &report.edge.destination, report.edge.protocol)
    }
    reports.sort_by(|one, other| pair(one).cmp(&pair(other)));
    for reports in reports.chunk_by_mut(|one, other| pair(one) == pair(other)) {
        let named_by = |observer| -> BTreeSet<&String> {
            let connected = reports.iter().map(|it| &it.edge).filter(|it| it.observer == observer && it.mtls);
            connected.map(|edge| &edge.service).filter(|service| *service != OTHER).collect_tree()
        };
        let (clients, servers) = (named_by(Observer::Client), named_by(Observer::Server));
        let [only_client, only_server] = [&clients - &servers, &servers - &clients].map(Vec::from_iter);
        let ([called], [assumed]) = (&only_client[..], &only_server[..]) else { continue };
        let (called, assumed) = ((*called).clone(), (*assumed).clone());
        for report in reports.iter_mut().filter(|it| !it.is_of_client() && it.edge.service == assumed) {
            report.edge.service.clone_from(&called);
        }
    }
}
