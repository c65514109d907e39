//! The first plot of the benchmarks page: the published results within a cluster, between clusters and at an ingress.

use super::arguments::Part;
use super::plot;
use super::ratios::REQUESTS;
use super::report::Table;
use super::requests::{self, CPU, SATURATED};

/// The parts whose results it shows, where their traffic goes, and its kinds.
const PARTS: [(Part, &str, &[&str]); 3] = [
    (Part::Pair, "in one cluster", &["HTTP/1.1", "gRPC", "TCP"]),
    (Part::Fast, "across clusters", &["HTTP/1.1", "gRPC", "TCP"]),
    (Part::Ingress, "at an ingress", &["HTTP/1.1", "HTTP/2"]),
];

pub(crate) fn svg() -> String {
    let tables = PARTS.map(|(part, _, traffic)| (Table::published(part, SATURATED), traffic));
    let bars = |column| tables.iter().flat_map(|(table, traffic)| requests::bars(table, traffic, column)).collect();
    let groups = PARTS.map(|(_, place, traffic)| traffic.iter().map(|it| format!("{it} {place}")).collect::<Vec<_>>());
    let groups: Vec<&str> = groups.iter().flatten().map(String::as_str).collect();
    plot::bars(&groups, &[("requests per second", bars(REQUESTS)), ("µs of CPU per request, all proxies", bars(CPU))])
}

#[cfg(test)]
mod tests {
    use crate::report::repository;

    #[test]
    fn the_plot_of_the_readme_shows_the_published_results() {
        let results = repository().join("docs/benchmarks");
        assert!(super::svg() == std::fs::read_to_string(results.join("overview.svg")).expect("the plot"));
    }
}
