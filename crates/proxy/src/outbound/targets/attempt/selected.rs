//! The target of one attempt and, in another cluster, the pod that the attempt has reached.

use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use mesh::request::{Answer, FlowEnd, Health, Target};

use super::distance_entry::DistanceEntry;
use crate::error::UpstreamError;
use crate::outbound::remote::group::RemoteGroup;
use crate::outbound::target_key::TargetKey;
use crate::outbound::targets::spillover::InFlightGuard;
use crate::transport::health::{LoadGuard, SharedHealth};
use crate::transport::pool::dial::RemoteKey;

/// A chosen target, which counts as busy until it is dropped.
pub(crate) struct SelectedTarget {
    pub(crate) target: Target,
    pub(super) tier: usize,
    pub(crate) key: TargetKey,
    /// Set in another cluster.
    pub(super) group: Option<Arc<RemoteGroup>>,
    pub(crate) load: LoadGuards,
    /// The time from which the server owes an answer; `None` if no request has been recorded.
    pub(super) asked_at: Option<Instant>,
    pub(super) distance: Option<DistanceEntry>,
}

/// Counts as in flight until it is dropped.
pub(crate) struct LoadGuards {
    pub(super) target: LoadGuard,
    pub(super) pod: OnceLock<(Arc<TargetKey>, LoadGuard)>,
    pub(super) _spillover: Option<InFlightGuard>,
}

impl SelectedTarget {
    /// The servers of a target in another cluster.
    pub(crate) fn remote(&self) -> Result<(&RemoteKey, &Arc<RemoteGroup>), UpstreamError> {
        self.key.remote().zip(self.group.as_ref()).ok_or_else(|| UpstreamError::connect("the target is not remote"))
    }

    /// From now on, the attempt counts for this pod of the group.
    pub(crate) fn bind(&self, pod: &str) {
        // A listed pod is a target itself, but its group must know it too.
        if let Some(pod) = self.group.as_ref().map(|group| group.pod(pod)).filter(|_| !self.target.is_remote_pod()) {
            self.load.pod.get_or_init(|| {
                self.asked_at.inspect(|at| pod.health.lock().record_request(*at));
                (pod.key, pod.health.start())
            });
        }
    }

    /// The pod of a group, once the attempt has reached one.
    pub(super) fn pod(&self) -> Option<&TargetKey> {
        self.load.pod.get().map(|(key, _)| &**key)
    }

    /// That of the target, and that of the pod.
    pub(super) fn health(&self) -> [Option<&SharedHealth>; 2] {
        [Some(self.load.target.health()), self.load.pod.get().map(|(_, load)| load.health())]
    }

    /// Applies `update` to the health of the target, and to the health of the pod if the attempt has reached one.
    pub(super) fn update_health(&self, update: impl Fn(&mut Health)) {
        self.health().into_iter().flatten().for_each(|health| update(&mut health.lock()));
    }

    /// Notes that the server owes an answer from now on.
    pub(crate) fn record_request(&mut self, now: Instant) {
        self.asked_at = Some(now);
        self.update_health(|health| health.record_request(now));
    }

    /// Notes that the server owes no answer after all.
    pub(super) fn withdraw_request(&self) {
        self.distance.iter().for_each(|entry| entry.record(Answer::Void, None));
        if self.asked_at.is_some() {
            self.update_health(Health::withdraw_request);
        }
    }

    pub(crate) fn record_answer(&self, now: Instant) {
        let took = self.asked_at.map(|at| now.duration_since(at)).unwrap_or_default();
        self.update_health(|health| health.record_answer(took));
    }

    pub(crate) fn record_flow_end(&self, end: FlowEnd) {
        let now = Instant::now();
        self.update_health(|health| health.record_flow_end(end, now));

        let answer = if end.has_failed(now) { Answer::Failed } else { Answer::Served };
        self.distance.iter().for_each(|entry| entry.record(answer, None));
    }

    /// Nothing listens at the pod's port. Having no flows, it would be preferred.
    pub(crate) fn record_refusal(&self, avoided_for: Duration) {
        let load = self.load.pod.get().map_or(&self.load.target, |(_, load)| load);
        load.health().lock().record_refusal(Instant::now() + avoided_for);
    }
}
