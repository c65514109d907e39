//! Metrics for operators.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::time::SystemTime;

use parking_lot::Mutex;
use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;

use crate::imports::FactRefusal;

/// Labels of rejected facts.
#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
struct RefusalLabels {
    /// `bundle`: its root certificates; `gateways`; `export`: a service; `scope`.
    kind: &'static str,
    /// The cluster that it claims to come from; `other` after the first 256.
    cluster: String,
    /// `malformed`; `misfiled`: under another name than its own; `trust-domain`: claims one that is not its own; `moved`: to
    /// another trust domain; `unknown-cluster`: without an accepted bundle; `not-accepted`: needs `trust accept`; `signature`;
    /// `replayed`: older than the accepted one; `equivocated`: differs from the accepted one with the same serial.
    reason: &'static str,
}

/// The agent's metrics; clones share them.
#[derive(Debug, Clone, Default)]
pub(crate) struct Metrics {
    refused: Family<RefusalLabels, Counter>,
    /// The clusters that have series in `refused`.
    refused_clusters: Arc<Mutex<BTreeSet<String>>>,
    revision: Gauge<u64, AtomicU64>,
    hub_revision: Gauge<u64, AtomicU64>,
    hub_connected: Gauge,
    certificate_expiry: Gauge<u64, AtomicU64>,
    hub_failures: Counter,
    lease_renewals: Counter,
    copies: Gauge<u64, AtomicU64>,
    published: Counter,
    refused_exports: Gauge<u64, AtomicU64>,
    lost_objects: Gauge<u64, AtomicU64>,
    store_failures: Gauge<u64, AtomicU64>,
    source_age: Gauge<u64, AtomicU64>,
    source_failures: Counter,
}

impl Metrics {
    pub(crate) fn register(registry: &telemetry::Registry) -> Self {
        Self {
            refused_clusters: Arc::default(),
            refused: registry
                .make("isthmus_agent_refused_facts", "Signed facts from other clusters that were rejected"),
            revision: registry.make("isthmus_agent_revision", "Revision of the snapshot served to proxies"),
            hub_revision: registry.make("isthmus_agent_hub_revision", "Latest hub revision that the agent has seen"),
            hub_connected: registry.make("isthmus_agent_hub_connected", "1 while the agent is connected to the hub"),
            certificate_expiry: registry.make(
                "isthmus_agent_certificate_expiry_timestamp_seconds",
                "Expiry time of the agent's own certificate, in Unix seconds; 0 until the cluster has joined",
            ),
            hub_failures: registry.make("isthmus_agent_hub_failures", "Failed calls to the hub"),
            lease_renewals: registry.make("isthmus_agent_lease_renewals", "Renewals of the cluster's lease at the hub"),
            copies: registry.make(
                "isthmus_agent_fenced_instances",
                "Running instances of this cluster that are fenced or waiting, because another has its name",
            ),
            published: registry.make("isthmus_agent_published_facts", "Signed facts written to the hub"),
            refused_exports: registry
                .make("isthmus_agent_refused_exports", "Exports of this cluster whose latest version was rejected"),
            lost_objects: registry
                .make("isthmus_agent_lost_objects", "Objects that were in effect and have become unreadable"),
            store_failures: registry
                .make("isthmus_agent_unstored_files", "State files whose latest content cannot be stored"),
            source_age: registry.make(
                "isthmus_agent_source_age_seconds",
                "Seconds for which the agent has been unable to watch part of the Kubernetes API; 0 while all \
                 watches work",
            ),
            source_failures: registry.make("isthmus_agent_source_failures", "Failed watches of the Kubernetes API"),
        }
    }

    pub(crate) fn refused(&self, refusal: &FactRefusal) {
        const CLUSTERS_MAX: usize = 256;

        let mut clusters = self.refused_clusters.lock();
        if clusters.len() < CLUSTERS_MAX {
            clusters.insert(refusal.cluster.clone());
        }
        let cluster = if clusters.contains(&refusal.cluster) { refusal.cluster.clone() } else { "other".to_owned() };

        let labels = RefusalLabels { kind: refusal.kind.as_str(), cluster, reason: refusal.reason.as_str() };
        self.refused.get_or_create(&labels).inc();
    }

    pub(crate) fn revision(&self, revision: u64) {
        self.revision.set(revision);
    }

    pub(crate) fn watching(&self, revision: u64) {
        self.hub_connected.set(1);
        self.hub_revision.set(revision);
    }

    pub(crate) fn certificate_ends(&self, unix_seconds: u64) {
        self.certificate_expiry.set(unix_seconds);
    }

    pub(crate) fn hub_lost(&self) {
        self.hub_connected.set(0);
        self.hub_failures.inc();
    }

    pub(crate) fn renewed(&self, copies: usize) {
        self.copies.set(copies as u64);
        self.lease_renewals.inc();
    }

    pub(crate) fn published(&self, count: usize) {
        self.published.inc_by(count as u64);
    }

    pub(crate) fn refused_exports(&self, count: usize) {
        self.refused_exports.set(count as u64);
    }

    pub(crate) fn lost_objects(&self, count: usize) {
        self.lost_objects.set(count as u64);
    }

    pub(crate) fn store_failures(&self, count: usize) {
        self.store_failures.set(count as u64);
    }

    /// `None`: the agent sees the whole cluster.
    pub(crate) fn source_age(&self, lost_since: Option<SystemTime>) {
        let age = lost_since.and_then(|since| since.elapsed().ok()).unwrap_or_default();
        self.source_age.set(age.as_secs());
    }

    pub(crate) fn source_failed(&self) {
        self.source_failures.inc();
    }
}
