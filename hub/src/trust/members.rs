//! The bundles of the members, each parsed once.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use hub_state::{Key, Kind, State};
use identity::{TrustBundle, TrustBundles};
use mesh::model::{ClusterName, TrustDomain};

use crate::signed_facts;

struct Parsed {
    revision: u64,
    /// `None` if the stored one does not parse.
    bundle: Option<Arc<TrustBundle>>,
}

/// What [`MemberBundles::update`] found.
#[derive(Default)]
pub(super) struct BundleChanges {
    pub(super) removed: Vec<Arc<TrustBundle>>,
    pub(super) added: Vec<Arc<TrustBundle>>,
}

/// The bundles as of the last update.
#[derive(Default)]
pub(super) struct MemberBundles(BTreeMap<ClusterName, Parsed>);

impl MemberBundles {
    /// The bundle that a cluster has in `state`, also if that is ahead of the last update.
    pub(super) fn get(&self, state: &State, cluster: &ClusterName) -> Option<Arc<TrustBundle>> {
        let resource = state.resources().get(&Key::Bundle(cluster.clone()))?;
        match self.0.get(cluster) {
            Some(parsed) if parsed.revision == resource.revision => parsed.bundle.clone(),
            _ => resource.value.signed().and_then(signed_facts::stored_bundle).map(Arc::new),
        }
    }

    /// Compares one revision for each member, and parses the bundles that changed.
    pub(super) fn update(&mut self, state: &State) -> BundleChanges {
        let mut changes = BundleChanges::default();
        let mut members = Vec::with_capacity(self.0.len());
        for (key, resource) in state.of_kind(Kind::Bundle) {
            let Key::Bundle(cluster) = key else { continue };
            members.push(cluster);
            if self.0.get(cluster).is_none_or(|parsed| parsed.revision != resource.revision) {
                let bundle = self.get(state, cluster);
                changes.added.extend(bundle.clone());
                let before = self.0.insert(cluster.clone(), Parsed { revision: resource.revision, bundle });
                changes.removed.extend(before.and_then(|before| before.bundle));
            }
        }
        if members.len() < self.0.len() {
            let members = BTreeSet::from_iter(members);
            let left = self.0.extract_if(.., |cluster, _| !members.contains(cluster));
            changes.removed.extend(left.filter_map(|(_, parsed)| parsed.bundle));
        }
        changes
    }
}

impl BundleChanges {
    pub(super) fn is_empty(&self) -> bool {
        self.removed.is_empty() && self.added.is_empty()
    }

    /// No member's bundle ever touches that of the hub.
    pub(super) fn apply(&self, bundles: &mut TrustBundles, hub: &TrustDomain) {
        for bundle in self.removed.iter().filter(|bundle| bundle.trust_domain() != hub) {
            bundles.remove(bundle.trust_domain());
        }
        for bundle in self.added.iter().filter(|bundle| bundle.trust_domain() != hub) {
            bundles.insert(TrustBundle::clone(bundle));
        }
    }
}
