//! A counter of flows by peer cluster and service, which removes the series of deleted clusters and services.

use std::hash::Hash;
use std::sync::Arc;

use parking_lot::Mutex;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;

/// The number of series at which sweeping begins. Below it no series is removed, so that the last flows of a deleted
/// service are still scraped.
const SWEEP_FROM: usize = 1000;

/// A family of counters that tracks its label sets, so that it can remove outdated series. Clones share the family.
#[derive(Debug, Clone)]
pub(crate) struct FlowSeries<L> {
    family: Family<L, Counter>,
    known: Arc<Mutex<Known<L>>>,
}

#[derive(Debug)]
struct Known<L> {
    labels: Vec<L>,
    /// The number of series that the last sweep left.
    survivors: usize,
}

impl<L: Clone + Hash + Eq> FlowSeries<L> {
    pub(crate) fn new(family: Family<L, Counter>) -> Self {
        Self { family, known: Arc::new(Mutex::new(Known { labels: Vec::new(), survivors: 0 })) }
    }

    pub(crate) fn counter(&self, labels: &L) -> Counter {
        if let Some(counter) = self.family.get(labels) {
            return counter.clone();
        }

        let mut known = self.known.lock();
        if self.family.get(labels).is_none() {
            known.labels.push(labels.clone());
        }
        self.family.get_or_create_owned(labels)
    }

    /// Removes the series for which `is_current` is false, once the number of series has doubled since the last sweep.
    pub(crate) fn sweep(&self, is_current: impl Fn(&L) -> bool) {
        let mut known = self.known.lock();
        if known.labels.len() < SWEEP_FROM.max(2 * known.survivors) {
            return;
        }

        for labels in known.labels.extract_if(.., |labels| !is_current(labels)) {
            self.family.remove(&labels);
        }
        known.survivors = known.labels.len();
    }
}

impl<L: Clone + Hash + Eq> Default for FlowSeries<L> {
    fn default() -> Self {
        Self::new(Family::default())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_series_of_deleted_services_go_and_the_others_keep_their_counts() {
        let series = FlowSeries::default();
        for service in 1..=100_000 {
            series.counter(&0).inc();
            series.counter(&service).inc();
            series.sweep(|it| [0, service].contains(it));
        }

        assert!((0..=100_000).filter(|it| series.family.get(it).is_some()).count() <= SWEEP_FROM);
        assert_eq!(series.counter(&0).get(), 100_000);
    }
}
