//! The instances of other clusters that this agent's gateways reach, for the hub (ADR 42).

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use api::traffic::{Reach, Reached};

/// A report counts for this many intervals, so that one lost report does not give a name away.
const LIFETIME_INTERVALS: u32 = 3;

/// The last report of each gateway, and when it expires.
#[derive(Debug, Default)]
pub(crate) struct GatewayReach(Vec<(Reach, Instant)>);

impl GatewayReach {
    pub(super) fn handle_report(&mut self, reach: Reach, interval: Duration, now: Instant) {
        self.0.retain(|(known, until)| known.gateway != reach.gateway && now < *until);
        self.0.push((reach, now + interval * LIFETIME_INTERVALS));
    }

    /// The newest instance of each cluster that any gateway reaches.
    pub(crate) fn reached(&self, now: Instant) -> BTreeMap<String, Reached> {
        let mut all = BTreeMap::<String, Reached>::new();
        for (cluster, reached) in self.current(now).flat_map(|it| &it.reached) {
            all.entry(cluster.clone()).or_default().add(reached.tenure, &reached.processes);
        }
        all
    }

    /// The processes that send the reports.
    pub(crate) fn own_gateways(&self, now: Instant) -> Vec<u32> {
        self.current(now).map(|it| it.process).collect()
    }

    /// The tenure with which other members pass over all gateways, or 0.
    pub(crate) fn passed_over_tenure(&self, now: Instant) -> u64 {
        self.current(now).map(|it| it.passed_over_tenure).min().unwrap_or(0)
    }

    fn current(&self, now: Instant) -> impl Iterator<Item = &Reach> {
        self.0.iter().filter(move |(_, until)| now < *until).map(|(reach, _)| reach)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_report_counts_until_its_gateway_replaces_it_or_falls_silent() {
        let now = Instant::now();
        let interval = Duration::from_secs(5);
        let mut reach = GatewayReach::default();
        for (process, tenure, expected) in [
            (1, Some(9), (9, vec![11])),
            (2, Some(9), (9, vec![11, 12])),
            (2, Some(7), (9, vec![11])),
            (1, None, (7, vec![12])),
        ] {
            let reached = tenure.map(|tenure| ("west".to_owned(), Reached { tenure, processes: vec![10 + process] }));
            let (gateway, reached) = (process.to_string(), reached.into_iter().collect());
            let report = Reach { gateway, reached, process, passed_over_tenure: u64::from(process - 1) * 9 };
            reach.handle_report(report, interval, now);
            let Reached { tenure, processes } = reach.reached(now + 2 * interval).remove("west").unwrap();
            assert_eq!((tenure, processes), expected);
        }
        assert_eq!(reach.own_gateways(now), [2, 1]);
        assert_eq!(reach.passed_over_tenure(now), 0, "one gateway gets flows");
        assert!(reach.reached(now + 3 * interval).is_empty());
    }
}
