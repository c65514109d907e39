//! The target of one attempt and, in another cluster, the pod that the attempt has reached.

use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use mesh::request::Target;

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
            self.load.pod.get_or_init(|| (pod.key, pod.health.start()));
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

    pub(crate) fn record_flow_end(&self, is_closed_by_server: bool, opened_at: Instant) {
        for health in self.health().into_iter().flatten() {
            health.lock().record_flow_end(is_closed_by_server, opened_at, Instant::now());
        }
    }

    /// Nothing listens at the pod's port. Having no flows, it would be preferred.
    pub(crate) fn record_refusal(&self, avoided_for: Duration) {
        let load = self.load.pod.get().map_or(&self.load.target, |(_, load)| load);
        load.health().lock().record_refusal(Instant::now() + avoided_for);
    }
}
