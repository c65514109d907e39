//! The series of one metric: limited in number, and removed when they are idle.

use std::collections::{BTreeMap, HashMap};
use std::marker::PhantomData;
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};

use mesh::model::MetricOverride;
use parking_lot::{Mutex, MutexGuard};
use prometheus_client::metrics::MetricType;
use prometheus_client::metrics::gauge::Gauge;

use super::labels::{Detail, LabelSet};
use super::overrides::label_text;
use super::series::Series;
use crate::records::access::record::{Record, Reporter};

/// A metric with this many label sets gives new ones less detail.
pub(super) const SERIES_MAX: usize = 1000;
/// How many of them one client identity may have at a server. A client chooses its claims, so it could otherwise take all.
pub(super) const CLIENT_MAX: usize = 250;
/// Room for additional label sets that lack only the peer.
pub(super) const RESERVE: usize = 250;
/// A series whose value has not changed for this long is removed. Prometheus does not see the first increase of a new
/// series, so a shorter time would hide rare errors from `increase()`.
pub(super) const IDLE_MAX: Duration = Duration::from_secs(24 * 60 * 60);
/// The same for a metric that has at least [`CLIENT_MAX`] label sets, and may need the room.
pub(super) const CROWDED_IDLE_MAX: Duration = Duration::from_secs(30 * 60);

/// The series `S` by their labels `L`; clones share them.
pub(super) struct Table<L, S> {
    rows: Arc<Mutex<Rows<S>>>,
    /// The number of rows of all tables.
    total: Gauge,
    labels: PhantomData<fn(L)>,
}

#[derive(Default)]
struct Rows<S> {
    /// By the text of their labels.
    all: BTreeMap<Arc<str>, Row<S>>,
    /// The rows of each client identity hold a clone of its token, which counts them.
    clients: HashMap<String, Arc<()>>,
}

struct Row<S> {
    series: Arc<S>,
    _client: Option<Arc<()>>,
    /// [`Series::progress`] and when [`Table::expire`] first saw it. Requests do not read a clock for this.
    seen: Option<(u64, Instant)>,
}

/// The series that a record updates.
pub(super) struct Found<S> {
    pub(super) series: Arc<S>,
    /// The series has less than full detail.
    pub(super) is_overflow: bool,
}

impl<L, S> Clone for Table<L, S> {
    fn clone(&self) -> Self {
        Self { rows: Arc::clone(&self.rows), total: self.total.clone(), labels: PhantomData }
    }
}

impl<L: LabelSet, S: Series> Table<L, S> {
    pub(super) fn new(total: &Gauge) -> Self {
        Self { rows: Arc::default(), total: total.clone(), labels: PhantomData }
    }

    fn rows(&self) -> MutexGuard<'_, Rows<S>> {
        self.rows.lock()
    }

    /// The most detailed series of a record that exists or has room; `None` if the metric is disabled.
    pub(super) fn find(&self, record: &Record, changes: Option<&MetricOverride>) -> Option<Found<S>> {
        if changes.is_some_and(|changes| changes.disabled) {
            return None;
        }
        // No peer can multiply the label sets of the last level, so it needs no limit.
        let levels =
            [(Detail::Full, SERIES_MAX), (Detail::WithoutPeer, SERIES_MAX + RESERVE), (Detail::Least, usize::MAX)];
        let client = Some(record.reported_source().identity.as_str());
        let client = client.filter(|identity| record.reporter == Reporter::Destination && !identity.is_empty());
        levels.into_iter().find_map(|(detail, limit)| {
            let labels = label_text(L::of(record, detail).pairs(), changes, record, detail);
            let is_overflow = detail != Detail::Full;
            Some(Found { series: self.get_or_add(&labels, limit, client.filter(|_| !is_overflow))?, is_overflow })
        })
    }

    fn get_or_add(&self, labels: &str, limit: usize, client: Option<&str>) -> Option<Arc<S>> {
        let mut rows = self.rows();
        if let Some(row) = rows.all.get(labels) {
            return Some(Arc::clone(&row.series));
        }
        let token = client.and_then(|client| rows.clients.get(client));
        if rows.all.len() >= limit || token.is_some_and(|token| Arc::strong_count(token) > CLIENT_MAX) {
            return None;
        }
        let token = client.map(|client| Arc::clone(rows.clients.entry(client.to_owned()).or_default()));
        let series = Arc::default();
        rows.all.insert(labels.into(), Row { series: Arc::clone(&series), _client: token, seen: None });
        self.total.inc();
        Some(series)
    }

    /// Removes idle series, and returns how many. A series that is held elsewhere stays, such as by an open gRPC stream.
    pub(super) fn expire(&self, now: Instant) -> u64 {
        let (mut rows, mut expired) = (self.rows(), 0);
        let idle_max = if rows.all.len() < CLIENT_MAX { IDLE_MAX } else { CROWDED_IDLE_MAX };
        rows.all.retain(|_, row| {
            let is_held = Arc::strong_count(&row.series) > 1;
            let progress = row.series.progress();
            let since = row.seen.filter(|(seen, _)| *seen == progress).map_or(now, |(_, since)| since);
            row.seen = Some((progress, since));
            let stays = is_held || now.saturating_duration_since(since) < idle_max;
            if !stays {
                self.total.dec();
                expired += 1;
            }
            stays
        });
        rows.clients.retain(|_, token| Arc::strong_count(token) > 1);
        expired
    }
}

impl<L: LabelSet, S: Series> telemetry::StreamedFamily for Table<L, S> {
    fn metric_type(&self) -> MetricType {
        S::TYPE
    }

    fn samples(&self, name: &'static str) -> Box<dyn Iterator<Item = String> + Send> {
        // Weak, so that a scraper that stalls does not keep series from expiring.
        let rows: Vec<(Arc<str>, Weak<S>)> =
            self.rows().all.iter().map(|(labels, row)| (Arc::clone(labels), Arc::downgrade(&row.series))).collect();
        Box::new(rows.into_iter().filter_map(move |(labels, series)| Some(series.upgrade()?.lines(name, &labels))))
    }
}
