//! The figures of the traffic that workloads receive. Pure.
//!
//! They come from a workload's own proxies, which also see what retries and mirrors hide from clients. The clients' figures
//! stand in for a workload that does not report: one that is dead, has no sidecar, or is outside the mesh.

use std::collections::{BTreeMap, BTreeSet};

use admin_api::live::{Observer, Peer, WorkloadTraffic};
use mesh::CollectTree as _;

use super::edges::Figures;
use super::reports::Report;
use super::totals::Totals;

/// The same traffic at both ends.
#[derive(Default)]
struct Ends {
    clients: Option<Totals>,
    server: Option<Totals>,
}

impl Ends {
    fn add(&mut self, report: &Report) {
        let end = if report.is_of_client() { &mut self.clients } else { &mut self.server };
        end.get_or_insert_default().add(&report.totals());
    }

    fn figures(self) -> Figures {
        let Some(mut totals) = self.server else {
            return Figures { totals: self.clients.unwrap_or_default(), ..Figures::default() };
        };
        self.clients.iter().for_each(|clients| totals.add_lost_attempts(clients));
        Figures { totals, reported_by: Observer::Server, other_end: self.clients, is_extra: false }
    }
}

pub(crate) fn workloads<'a>(reports: impl IntoIterator<Item = &'a Report>) -> BTreeMap<Peer, Figures> {
    let mut workloads: BTreeMap<&Peer, Ends> = BTreeMap::new();
    for report in reports {
        workloads.entry(&report.edge.destination).or_default().add(report);
    }
    workloads.into_iter().map(|(workload, ends)| (workload.clone(), ends.figures())).collect_tree()
}

/// Adds up the workloads of each cluster, with their clients' figures as the other end.
pub(crate) fn clusters(workloads: BTreeMap<Peer, Figures>) -> BTreeMap<String, Figures> {
    let mut clusters: BTreeMap<String, Figures> = BTreeMap::new();
    for (workload, Figures { totals, reported_by, other_end, .. }) in workloads {
        let sum = clusters.entry(workload.cluster).or_default();
        sum.totals.add(&totals);
        if reported_by == Observer::Server {
            sum.reported_by = Observer::Server;
        }
        if let Some(clients) = if reported_by == Observer::Server { other_end } else { Some(totals) } {
            sum.other_end.get_or_insert_default().add(&clients);
        }
    }
    clusters.values_mut().filter(|sum| sum.reported_by == Observer::Client).for_each(|sum| sum.other_end = None);
    clusters
}

/// Both ends of what each version of a workload received for each service.
pub(super) fn by_version(reports: &[Report]) -> Vec<WorkloadTraffic> {
    let mut versions: BTreeMap<&Peer, BTreeSet<&str>> = BTreeMap::new();
    for edge in reports.iter().filter(|report| !report.is_of_client()).map(|report| &report.edge) {
        versions.entry(&edge.destination).or_default().insert(&edge.version);
    }
    let mut rows: BTreeMap<(&Peer, &str, &str), Ends> = BTreeMap::new();
    for report @ Report { edge, .. } in reports {
        // A client in another cluster may not know the version.
        let only = versions.get(&edge.destination).filter(|all| all.len() == 1).and_then(|all| all.first().copied());
        let version = only.filter(|_| edge.version.is_empty()).unwrap_or(&edge.version);
        rows.entry((&edge.destination, &edge.service, version)).or_default().add(report);
    }
    let row = |((workload, service, version), Ends { clients, server }): ((&Peer, &str, &str), Ends)| WorkloadTraffic {
        workload: workload.clone(),
        service: service.to_owned(),
        version: version.to_owned(),
        server: server.as_ref().map(Totals::rates_with_histogram),
        clients: clients.as_ref().map(Totals::rates_with_histogram),
    };
    rows.into_iter().map(row).collect()
}
