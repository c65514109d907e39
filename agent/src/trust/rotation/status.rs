//! What operators see of the CA: status, metrics and the warning before it ends.

use std::sync::atomic::AtomicU64;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use hub_client::ca_rotation::{Blocker, Progress, Status};
use mesh::model::ClusterName;
use prometheus_client::metrics::gauge::Gauge;

use crate::trust::authority::Authority;

const DAY: u64 = 24 * 3600;
/// Days before the end of the CA from which it is warned of, once a day.
const WARN_DAYS: u64 = 30;

/// The metrics of the CA.
#[derive(Debug, Default)]
pub(crate) struct CaMetrics {
    expiry: Gauge<u64, AtomicU64>,
    phase: Gauge,
    /// The days that were left at the last warning.
    warned_of: Option<u64>,
}

impl CaMetrics {
    pub(crate) fn register(registry: &telemetry::Registry) -> Self {
        Self {
            expiry: registry
                .make("isthmus_agent_ca_expiry_timestamp_seconds", "Expiry time of the cluster's CA, in Unix seconds"),
            phase: registry.make(
                "isthmus_agent_ca_rotation_phase",
                "Current step of the cluster's CA rotation, 1 to 4; 0 when no rotation is in progress",
            ),
            warned_of: None,
        }
    }

    pub(super) fn observe(&mut self, authority: &Authority, now: SystemTime) {
        let expires_at = unix(authority.ca.not_after());
        self.expiry.set(expires_at);
        self.phase.set(authority.phase().map_or(0, |phase| phase as i64 + 1));
        let days_left = expires_at.saturating_sub(unix(now)) / DAY;
        if days_left < WARN_DAYS && self.warned_of.replace(days_left) != Some(days_left) {
            tracing::warn!(
                days_left,
                "the cluster's CA expires soon; hint: renew it in cacerts, or see `hubctl trust status`"
            );
        }
    }
}

/// The status as far as it is about the own CA.
pub(super) fn of(cluster: &ClusterName, authority: &Authority, waiting_for: Vec<Blocker>) -> Status {
    Status {
        cluster: cluster.clone(),
        trust_domain: authority.ca.trust_domain().clone(),
        fingerprint: authority.ca.fingerprint(),
        provided: authority.ca.is_provided(),
        expires_at: unix(authority.ca.not_after()),
        serial: authority.serial,
        rotation: authority.rotation.as_ref().map(|it| Progress {
            phase: it.phase,
            from: identity::root_hash(&it.old_root),
            to: it.new.fingerprint(),
            options: it.options,
            waiting_for,
            overlap_ends_at: it.overlap_began_at.map(|began| unix(began).saturating_add(it.options.overlap_seconds)),
        }),
        problem: None,
        unacknowledged: Default::default(),
    }
}

fn unix(time: SystemTime) -> u64 {
    time.duration_since(UNIX_EPOCH).unwrap_or(Duration::ZERO).as_secs()
}
