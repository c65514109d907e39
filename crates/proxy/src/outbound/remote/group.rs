//! The pods of one group in another cluster. Exports do not list them, so a proxy learns them from its connections (ADR 40).

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Instant;

use mesh::timers::{POD_MEMORY, POD_SEARCH_INTERVAL};
use parking_lot::{Mutex, MutexGuard};

use crate::outbound::target_key::TargetKey;
use crate::transport::health::{HealthTable, SharedHealth};
use crate::transport::pool::dial::RemoteKey;

#[derive(Debug)]
pub(crate) struct RemoteGroup {
    key: RemoteKey,
    /// Its own entry of the table, because its key takes long to hash.
    pub(crate) health: SharedHealth,
    table: HealthTable<TargetKey>,
    known: Mutex<KnownPods>,
}

#[derive(Debug, Default)]
pub(crate) struct KnownPods {
    pub(crate) by_name: BTreeMap<String, Pod>,
    /// The round-robin counter.
    pub(crate) turn: u64,
    /// When a gateway last had no other pod.
    complete_at: Option<Instant>,
    searched_at: Option<Instant>,
}

#[derive(Debug, Clone)]
pub(crate) struct Pod {
    pub(crate) key: Arc<TargetKey>,
    pub(crate) health: SharedHealth,
    used_at: Instant,
}

impl RemoteGroup {
    pub(crate) fn new(key: RemoteKey, table: HealthTable<TargetKey>) -> Self {
        Self { health: table.entry(&TargetKey::Remote(key.clone())), key, table, known: Mutex::default() }
    }

    pub(crate) fn lock(&self) -> MutexGuard<'_, KnownPods> {
        self.known.lock()
    }

    /// A pod that is being used.
    pub(crate) fn pod(&self, name: &str) -> Pod {
        let used_at = Instant::now();
        let mut known = self.lock();
        if let Some(pod) = known.by_name.get_mut(name) {
            pod.used_at = used_at;
            return pod.clone();
        }
        let key = TargetKey::Remote(self.key.of_pod(name));
        let pod = Pod { health: self.table.entry(&key), key: Arc::new(key), used_at };
        known.by_name.insert(name.to_owned(), pod.clone());
        pod
    }

    /// A gateway has picked a pod. It picks an avoided one only if it has no other, whatever the export says.
    pub(crate) fn record_pick(&self, name: &str, avoided: &[String]) {
        self.pod(name);
        if avoided.iter().any(|pod| pod == name) {
            let mut known = self.lock();
            known.by_name.retain(|pod, _| avoided.contains(pod));
            known.complete_at = Some(Instant::now());
        }
    }

    /// Forgets unused pods, and returns whether any is left.
    pub(crate) fn sweep(&self, is_ejected: impl Fn(&TargetKey) -> bool) -> bool {
        let now = Instant::now();
        let pods = &mut self.lock().by_name;
        pods.retain(|_, pod| now < pod.used_at + POD_MEMORY || is_ejected(&pod.key) || pod.health.lock().active > 0);
        !pods.is_empty()
    }
}

impl KnownPods {
    /// How many pods the group has.
    pub(crate) fn count(&self, exported: usize, now: Instant) -> usize {
        let is_complete = self.complete_at.is_some_and(|at| now < at + 2 * POD_SEARCH_INTERVAL);
        if is_complete { self.by_name.len() } else { exported }
    }

    /// The pods that a search for new ones avoids, if one is due.
    pub(crate) fn begin_search(&mut self, now: Instant) -> Option<Vec<String>> {
        let last = self.searched_at.get_or_insert(now);
        (now >= *last + POD_SEARCH_INTERVAL).then(|| {
            *last = now;
            self.by_name.keys().cloned().collect()
        })
    }
}
