//! What differs between two snapshots. It is found once, so that a stream which it does not concern does nothing.

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};

use imbl::OrdMap;
use mesh::model::changed_shared_keys;
use parking_lot::Mutex;

use super::snapshot::Snapshot;
use crate::kind::Kind;

/// With more changed names than these a stream is quicker to go through its own.
const NAMES_MAX: usize = 64;

/// The names of the resources that came, went or changed.
#[derive(Debug)]
pub struct Changes {
    names: BTreeMap<Kind, Vec<String>>,
    /// Workloads whose owner is another.
    owners: Vec<String>,
    /// Whether anything else differs that decides who gets what.
    is_visibility_changed: bool,
}

impl Changes {
    /// Compares two snapshots.
    pub fn between(before: &Snapshot, after: &Snapshot) -> Self {
        let (none, owned) = (OrdMap::new(), |keys: Vec<&String>| keys.into_iter().cloned().collect());
        let of_kind = |kind| {
            let [old, new] = [before, after].map(|snapshot| snapshot.resources.get(&kind).unwrap_or(&none));
            (kind, owned(changed_shared_keys(old, new)))
        };
        let Snapshot {
            revision: _,
            resources: _,
            shared_limits: _,
            owners,
            shared_services,
            secret_readers,
            entry_readers,
            held,
        } = after;
        Self {
            names: Kind::ALL.map(of_kind).into(),
            owners: owned(changed_shared_keys(&before.owners, owners)),
            is_visibility_changed: (shared_services, secret_readers, entry_readers, held)
                != (&before.shared_services, &before.secret_readers, &before.entry_readers, &before.held),
        }
    }

    /// Whether the client of a workload may see other resources than before.
    pub(super) fn affects_visibility_for(&self, workload: &String) -> bool {
        self.is_visibility_changed || self.owners.binary_search(workload).is_ok()
    }

    /// Whether a resource of a kind may have changed that `is_wanted`.
    pub(super) fn may_have(&self, kind: Kind, is_wanted: impl Fn(&String) -> bool) -> bool {
        self.names.get(&kind).is_some_and(|names| names.len() > NAMES_MAX || names.iter().any(is_wanted))
    }
}

/// The changes that led to the newest snapshot. Clones share them.
#[derive(Debug, Clone, Default)]
pub(super) struct LatestChanges(Arc<Mutex<Option<FromToAndChanges>>>);

type FromToAndChanges = ([Weak<Snapshot>; 2], Arc<Changes>);

impl LatestChanges {
    /// `None` for a stream that comes from another snapshot than the first one that asked.
    pub(super) fn between(&self, before: &Arc<Snapshot>, after: &Arc<Snapshot>) -> Option<Arc<Changes>> {
        let mut latest = self.0.lock();
        // The weak references keep the addresses from being used for other snapshots.
        latest.take_if(|([_, to], _)| to.as_ptr() != Arc::as_ptr(after));
        let ([from, _], changes) = latest
            .get_or_insert_with(|| ([before, after].map(Arc::downgrade), Arc::new(Changes::between(before, after))));
        (from.as_ptr() == Arc::as_ptr(before)).then(|| Arc::clone(changes))
    }
}
