//! A counter of flows, by peer and service, that forgets deleted ones.

use std::hash::Hash;
use std::sync::{Arc, Mutex, PoisonError};

use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;

/// Below this many series none is removed, so that the last flows of a deleted service are still scraped.
const SWEEP_FROM: usize = 1000;

/// A family that knows its label sets. Clones share it.
#[derive(Debug, Clone)]
pub(crate) struct FlowSeries<L> {
    family: Family<L, Counter>,
    known: Arc<Mutex<Known<L>>>,
}

#[derive(Debug)]
struct Known<L> {
    labels: Vec<L>,
    /// How many were left by the last sweep.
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

        let mut known = self.known.lock().unwrap_or_else(PoisonError::into_inner);
        if self.family.get(labels).is_none() {
            known.labels.push(labels.clone());
        }
        self.family.get_or_create_owned(labels)
    }

    /// Removes the series that are not current, once their number has doubled.
    pub(crate) fn sweep(&self, is_current: impl Fn(&L) -> bool) {
        let mut known = self.known.lock().unwrap_or_else(PoisonError::into_inner);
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
