//! The instances of other clusters that this agent's gateways reach, for the hub (ADR 42).

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use api::traffic::Reach;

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

    /// The newest tenure of each cluster that any gateway reaches.
    pub(crate) fn tenures(&self, now: Instant) -> BTreeMap<String, u64> {
        let mut tenures = BTreeMap::<String, u64>::new();
        for (cluster, &tenure) in self.0.iter().filter(|(_, until)| now < *until).flat_map(|(it, _)| &it.tenures) {
            let newest = tenures.entry(cluster.clone()).or_default();
            *newest = tenure.max(*newest);
        }
        tenures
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
        for (gateway, tenure, expected) in [("a", Some(9), 9), ("b", Some(7), 9), ("a", None, 7)] {
            let tenures = tenure.map(|it| [("west".to_owned(), it)].into()).unwrap_or_default();
            reach.handle_report(Reach { gateway: gateway.to_owned(), tenures }, interval, now);
            assert_eq!(reach.tenures(now + 2 * interval)["west"], expected);
        }
        assert!(reach.tenures(now + 3 * interval).is_empty());
    }
}
