//! The other clusters that this agent's gateways reach, and their instances (ADR 42), for the hub.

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
            all.entry(cluster.clone()).or_default().add(reached.tenure);
        }
        all
    }

    /// For each cluster that something is imported from, whether any gateway has a usable path to it.
    pub(crate) fn usable(&self, now: Instant) -> BTreeMap<String, bool> {
        let mut all = BTreeMap::<String, bool>::new();
        for (cluster, is_usable) in self.current(now).flat_map(|it| &it.usable) {
            *all.entry(cluster.clone()).or_default() |= is_usable;
        }
        all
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
        for (gateway, tenure, expected) in [("a", Some(9), 9), ("b", Some(9), 9), ("b", Some(7), 9), ("a", None, 7)] {
            let reached = tenure.map(|tenure| ("west".to_owned(), Reached { tenure }));
            let report =
                Reach { gateway: gateway.to_owned(), reached: reached.into_iter().collect(), ..Reach::default() };
            reach.handle_report(report, interval, now);
            assert_eq!(reach.reached(now + 2 * interval)["west"].tenure, expected);
        }
        assert!(reach.reached(now + 3 * interval).is_empty());
    }

    #[test]
    fn one_gateway_with_a_usable_path_is_enough() {
        let now = Instant::now();
        let interval = Duration::from_secs(5);
        let mut reach = GatewayReach::default();
        for (gateway, reaches_west) in [("a", true), ("b", false)] {
            let usable = [("west".to_owned(), reaches_west), ("north".to_owned(), false)].into();
            reach.handle_report(Reach { gateway: gateway.to_owned(), usable, ..Reach::default() }, interval, now);
        }

        assert_eq!(reach.usable(now), [("west".to_owned(), true), ("north".to_owned(), false)].into());
    }
}
