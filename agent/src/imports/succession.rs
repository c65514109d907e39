//! How a bundle relates to the one that is known under its cluster's name, and to what an operator accepted.

use std::collections::BTreeSet;

use hub_client::{FIRST_BUNDLE_SERIAL, SignedBundle};
use identity::{TrustBundle, root_hash};
use mesh::CollectTree as _;

/// The roots that a bundle has, and those that stand behind it; as fingerprints.
pub(super) struct Lineage {
    pub(super) roots: BTreeSet<String>,
    /// Its signer, and the roots that handed over to that.
    pub(super) endorsers: BTreeSet<String>,
    is_first: bool,
}

impl Lineage {
    pub(super) fn of(bundle: &SignedBundle) -> Self {
        Self {
            roots: fingerprints(&bundle.trust),
            endorsers: bundle.endorsers().into_iter().collect_tree(),
            is_first: bundle.trust.serial() == FIRST_BUNDLE_SERIAL,
        }
    }

    /// Whether the root that an operator accepted stands behind it. That a root is merely in it proves nothing, and no
    /// cluster begins with two.
    pub(super) fn is_accepted_by(&self, fingerprint: Option<&String>) -> bool {
        fingerprint.is_some_and(|it| self.endorsers.contains(it)) && (!self.is_first || self.roots.len() == 1)
    }

    /// Whether it claims to be of a cluster that was made again. It may have nothing to do with roots that were `seen`,
    /// in effect or retired, or the hub could roll a cluster back, and a retired key could take it over.
    pub(super) fn begins_anew(&self, seen: &BTreeSet<String>, accepted: Option<&String>) -> bool {
        (self.is_first || self.is_accepted_by(accepted))
            && self.roots.is_disjoint(seen)
            && self.endorsers.is_disjoint(seen)
    }
}

pub(super) fn fingerprints(trust: &TrustBundle) -> BTreeSet<String> {
    trust.roots().iter().map(|root| root_hash(root)).collect_tree()
}
