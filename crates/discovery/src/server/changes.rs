//! What differs between two snapshots. It is found once, so that a stream which it does not concern does nothing.

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};

use imbl::OrdMap;
use imbl::ordset::DiffItem;
use mesh::model::changed_shared_keys;
use parking_lot::Mutex;

use super::snapshot::Snapshot;
use crate::kind::Kind;

/// With more changed names than these a stream is quicker to go through its own.
pub(super) const NAMES_MAX: usize = 64;

/// The names of the resources that came, went or changed. A service also changes when gateways begin or cease to see it.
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

        let mut names: BTreeMap<Kind, Vec<String>> = Kind::ALL.map(of_kind).into();
        let shared = before.shared_services.diff(shared_services).map(|item| match item {
            DiffItem::Add(name) | DiffItem::Remove(name) => name.clone(),
        });
        names.entry(Kind::Service).or_default().extend(shared);

        Self {
            names,
            owners: owned(changed_shared_keys(&before.owners, owners)),
            is_visibility_changed: (secret_readers, entry_readers, held)
                != (&before.secret_readers, &before.entry_readers, &before.held),
        }
    }

    /// Whether the client of a workload may see other resources than before.
    pub(super) fn affects_visibility_for(&self, workload: &String) -> bool {
        self.is_visibility_changed || self.owners.binary_search(workload).is_ok()
    }

    /// The changed names of a kind; `None` if there are too many for a stream to look at each.
    pub(super) fn names(&self, kind: Kind) -> Option<&[String]> {
        Some(self.names.get(&kind).map_or(&[][..], Vec::as_slice)).filter(|names| names.len() <= NAMES_MAX)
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
