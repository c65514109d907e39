//! Ready pods that have recently refused flows, because nothing listened on their port. Having no flows, they would be preferred.
//!
//! The backoff after failed connections does not see them: a UDP flow opens whether or not its application runs, and a target in
//! another cluster is a whole group of pods.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use mesh::request::Target;
use tokio::time::Instant;

use super::TargetKey;

/// Longer than the 10 seconds between two flushes of a StatsD client, whose next datagram must avoid the pod.
pub(super) const AVOIDED_FOR_UDP: Duration = Duration::from_secs(30);
/// A refused TCP flow is retried, so it costs little to find out early that the application is back.
pub(super) const AVOIDED_FOR_TCP: Duration = Duration::from_secs(3);
/// The most pods of one group that a tunnel header names.
const PODS_MAX: usize = 16;

/// Until when each pod of a target is avoided.
type Table = BTreeMap<TargetKey, BTreeMap<String, Instant>>;

#[derive(Default)]
pub(super) struct RefusingPods(Mutex<Table>);

impl RefusingPods {
    pub(super) fn add(&self, target: TargetKey, pod: String, avoided_for: Duration) {
        self.table().entry(target).or_default().insert(pod, Instant::now() + avoided_for);
    }

    /// The pods of a target that new flows should avoid.
    pub(super) fn of(&self, target: &TargetKey) -> Vec<String> {
        self.table().get(target).into_iter().flat_map(BTreeMap::keys).take(PODS_MAX).cloned().collect()
    }

    /// Whether a target has no other pod.
    pub(super) fn are_all(&self, key: &TargetKey, target: &Target) -> bool {
        let pods = if let Target::Remote { pods, .. } = target { *pods as usize } else { 1 };
        self.table().get(key).is_some_and(|refusing| refusing.len() >= pods)
    }

    /// Forgets the pods that have been avoided for long enough.
    pub(super) fn sweep(&self) {
        let now = Instant::now();
        self.table().retain(|_, pods| {
            pods.retain(|_, until| now < *until);
            !pods.is_empty()
        });
    }

    fn table(&self) -> MutexGuard<'_, Table> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
