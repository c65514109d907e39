//! Finds the series of a request without making its labels, which are two dozen texts.

use std::collections::HashMap;

use foldhash::fast::RandomState;
use mesh::model::{ServiceName, StandardMetric};
use parking_lot::RwLock;

use super::labels::grpc_status;
use super::overrides::OverridesKey;
use crate::records::access::record::{Record, Reporter, unrouted_cluster};

/// The most keys; further requests make their labels each time.
const KEYS_MAX: usize = 2000;

/// **Invariant:** records with the same key have the same labels.
#[derive(PartialEq, Eq, Hash)]
pub(super) struct SeriesKey {
    parties: [u64; 2],
    service: Result<ServiceName, Option<&'static str>>,
    /// The metric of a connection. A request has one key for all its metrics.
    metric: Option<StandardMetric>,
    overrides: Option<OverridesKey>,
    remote_reason: Option<&'static str>,
    texts: [&'static str; 3],
    status: u16,
    is_source: bool,
    mutual_tls: bool,
}

impl SeriesKey {
    /// For all the metrics of a request.
    pub(super) fn of_request(record: &Record) -> Self {
        use StandardMetric::{RequestCount, RequestDuration, RequestSize, ResponseSize};
        let overrides = OverridesKey::of(&[RequestCount, RequestDuration, RequestSize, ResponseSize], record);
        Self {
            overrides,
            remote_reason: record.remote_reason(),
            ..Self::of(record, record.status, grpc_status(record))
        }
    }

    /// For one metric that has only the labels of a connection.
    pub(super) fn of_connection(metric: StandardMetric, record: &Record) -> Self {
        Self { metric: Some(metric), overrides: OverridesKey::of(&[metric], record), ..Self::of(record, 0, "") }
    }

    fn of(record: &Record, status: u16, grpc_status: &'static str) -> Self {
        Self {
            parties: [record.reported_source().labels_hash(), record.destination.labels_hash()],
            metric: None,
            overrides: None,
            remote_reason: None,
            service: record.service.clone().ok_or_else(|| unrouted_cluster(record)),
            texts: [record.protocol, record.flags, grpc_status],
            status,
            is_source: record.reporter == Reporter::Source,
            mutual_tls: record.mutual_tls,
        }
    }
}

/// Series by what their labels are made of.
pub(super) struct SeriesCache<S>(RwLock<HashMap<SeriesKey, S, RandomState>>);

impl<S> Default for SeriesCache<S> {
    fn default() -> Self {
        Self(RwLock::default())
    }
}

impl<S> SeriesCache<S> {
    pub(super) fn clear(&self) {
        self.0.write().clear();
    }

    /// Calls `add` with the series of a key; `resolve` finds them the first time.
    pub(super) fn with<T>(&self, key: SeriesKey, resolve: impl FnOnce() -> S, add: impl FnOnce(&S) -> T) -> T {
        if let Some(series) = self.0.read().get(&key) {
            return add(series);
        }
        let series = resolve();
        let added = add(&series);
        let mut known = self.0.write();
        if known.len() < KEYS_MAX {
            known.insert(key, series);
        }
        added
    }
}
