//! The metrics of the client.

use std::sync::atomic::AtomicU64;
use std::time::{SystemTime, UNIX_EPOCH};

use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::gauge::Gauge;

use crate::standby::StandbyStatus;

/// The client's metrics; clones share them.
#[derive(Debug, Clone, Default)]
pub(super) struct Metrics {
    connected: Gauge,
    revision: Gauge<u64, AtomicU64>,
    rejected: Counter,
    standby_lookups: Counter,
    standby_revision: Gauge<u64, AtomicU64>,
    standby_bytes: Gauge<u64, AtomicU64>,
    svid_not_after: Gauge<u64, AtomicU64>,
    svid_failures: Counter,
}

impl Metrics {
    pub(super) fn register(registry: &telemetry::Registry) -> Self {
        Self {
            connected: registry.make("isthmus_discovery_connected", "1 while the agent's discovery stream is open"),
            revision: registry.make("isthmus_discovery_revision", "Revision of the configuration in use"),
            rejected: registry
                .make("isthmus_discovery_refused_resources", "Resources from the agent that the proxy rejected"),
            standby_lookups: registry.make(
                "isthmus_discovery_standby_lookups",
                "Services and addresses that were looked up in the standby copy because the agent did not answer",
            ),
            standby_revision: registry.make(
                "isthmus_discovery_standby_revision",
                "Revision of the last change in the standby copy; 0 while the proxy has no complete copy",
            ),
            standby_bytes: registry.make("isthmus_discovery_standby_bytes", "Compressed size of the standby copy"),
            svid_not_after: registry
                .make("isthmus_svid_not_after_seconds", "Unix time at which the proxy's certificate expires"),
            svid_failures: registry.make("isthmus_svid_failures", "Failed attempts to get a certificate"),
        }
    }

    pub(super) fn connected(&self, connected: bool) {
        self.connected.set(i64::from(connected));
    }

    pub(super) fn revision(&self, revision: u64) {
        self.revision.set(revision);
    }

    pub(super) fn rejected(&self) {
        self.rejected.inc();
    }

    pub(super) fn standby(&self, status: StandbyStatus) {
        self.standby_revision.set(if status.complete { status.revision } else { 0 });
        self.standby_bytes.set(status.bytes as u64);
    }

    pub(super) fn standby_lookups(&self, count: usize) {
        self.standby_lookups.inc_by(count as u64);
    }

    pub(super) fn svid_issued(&self, not_after: SystemTime) {
        self.svid_not_after.set(not_after.duration_since(UNIX_EPOCH).unwrap_or_default().as_secs());
    }

    pub(super) fn svid_failed(&self) {
        self.svid_failures.inc();
    }
}
