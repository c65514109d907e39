//! Tells operators who was refused or shed.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::{Duration, Instant};

use mesh::request::Source;
use parking_lot::Mutex;
use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use telemetry::Registry;

/// A source is logged once in this time.
const LOG_INTERVAL: Duration = Duration::from_secs(10);
/// Sources that are logged in one interval.
const LOGGED_MAX: usize = 16;

/// What is scarce.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Resource {
    /// The open flows that the proxy's memory and file descriptors allow.
    Flows,
    /// Measured memory.
    Memory,
    /// The streams between two clusters.
    Streams,
}

impl Resource {
    fn as_str(self) -> &'static str {
        match self {
            Self::Flows => "flows",
            Self::Memory => "memory",
            Self::Streams => "streams",
        }
    }

    fn hint(self) -> &'static str {
        match self {
            Self::Flows => "look for a connection leak, or raise the proxy's memory limit and its limit on open files",
            Self::Memory => "look for clients or servers that do not read, or raise the proxy's memory limit",
            Self::Streams => "look for a connection leak, or add gateways",
        }
    }
}

/// A flow was refused.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{client} is over its share of the proxy's {}", resource.as_str())]
pub struct OverShare {
    pub(super) client: Source,
    pub(super) resource: Resource,
}

/// Labels of `isthmus_overload_total`.
#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
struct OverloadLabels {
    /// `flows`: the open flows that memory and file descriptors allow. `memory`: measured memory. `streams`: the streams
    /// between two clusters.
    resource: &'static str,
    /// `refused` for a new flow, `shed` for an open flow.
    action: &'static str,
}

/// Counts and logs; clones share it.
#[derive(Debug, Clone, Default)]
pub struct OverloadReport {
    counts: Family<OverloadLabels, Counter>,
    logged: Arc<Mutex<Logged>>,
}

#[derive(Debug, Default)]
struct Logged {
    since: Option<Instant>,
    sources: BTreeSet<(Source, Resource)>,
}

impl OverloadReport {
    /// Registers the metric.
    pub fn register(registry: &Registry) -> Self {
        let help = "Connections, requests and flows that were refused or shed because their source was over its share";
        let counts: Family<OverloadLabels, Counter> = registry.make("isthmus_overload", help);
        Self { counts, logged: Arc::default() }
    }

    pub(super) fn refused(&self, client: Source, resource: Resource) -> OverShare {
        self.record(&client, resource, "refused");
        OverShare { client, resource }
    }

    pub(super) fn shed(&self, source: &Source, resource: Resource) {
        self.record(source, resource, "shed");
    }

    fn record(&self, source: &Source, resource: Resource, action: &'static str) {
        self.counts.get_or_create(&OverloadLabels { resource: resource.as_str(), action }).inc();
        let mut logged = self.logged.lock();
        if logged.since.is_none_or(|since| since.elapsed() >= LOG_INTERVAL) {
            *logged = Logged { since: Some(Instant::now()), sources: BTreeSet::new() };
        }
        if logged.sources.len() < LOGGED_MAX && logged.sources.insert((source.clone(), resource)) {
            drop(logged);
            let (hint, resource) = (resource.hint(), resource.as_str());
            tracing::warn!(%source, resource, action, hint, "a source is over its share");
        }
    }
}
