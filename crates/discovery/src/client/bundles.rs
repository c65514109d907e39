//! Which roots the proxy trusts: those of its credential until the agent sends more, and those of the view.

use std::collections::BTreeMap;
use std::sync::Arc;

use identity::bootstrap::{BootstrapError, Credential};
use identity::{TrustBundle, TrustBundles};
use mesh::model::{TrustDomain, View};
use parking_lot::Mutex;

/// The roots that came with the credential, and the last good bundle of every trust domain.
#[derive(Debug)]
pub(super) struct TrustAnchors {
    own: TrustBundle,
    /// Kept so that a bad bundle does not replace a good one.
    last_good: Mutex<TrustBundles>,
}

impl TrustAnchors {
    pub(super) fn new(credential: &Credential) -> Result<Self, BootstrapError> {
        let own = credential.bundle()?;
        Ok(Self { own, last_good: Mutex::new(TrustBundles::default()) })
    }

    /// The local trust domain.
    pub(super) fn trust_domain(&self) -> &TrustDomain {
        self.own.trust_domain()
    }

    /// The bundles of a view.
    pub(super) fn bundles(&self, view: &View) -> TrustBundles {
        let own = view.mesh.iter().map(|mesh| (&mesh.trust_domain, mesh.bundle_serial, &mesh.roots));
        let others = view.clusters.values().map(|it| (&it.trust_domain, it.bundle_serial, &it.roots));
        let mut last_good = self.last_good.lock();
        let mut bundles = TrustBundles::default();
        bundles.insert(self.own.clone());
        for (trust_domain, serial, roots) in others.chain(own) {
            // Another member can never replace the local bundle: the local mesh comes last and wins.
            let roots = roots.iter().map(|der| der.clone().into()).collect();
            match TrustBundle::new(trust_domain.clone(), serial, roots) {
                Ok(bundle) => drop(bundles.insert(bundle)),
                Err(error) => {
                    tracing::error!(%trust_domain, serial, error = &error as &dyn std::error::Error, "invalid trust bundle; keeping the previous bundle");
                    if let Some(bundle) = last_good.get(trust_domain) {
                        bundles.insert(bundle.clone());
                    }
                }
            }
        }
        *last_good = bundles.clone();
        for federated in view.federated.values() {
            let roots = federated.roots.iter().map(|der| der.clone().into()).collect();
            match TrustBundle::new(federated.trust_domain.clone(), 0, roots) {
                Ok(bundle) => bundles.insert_federated(bundle),
                Err(error) => {
                    tracing::error!(error = &error as &dyn std::error::Error, "invalid federated trust bundle")
                }
            }
        }
        bundles.set_revocations(view.revocations.clone().unwrap_or_default());
        bundles
    }
}

/// Whether two views share all that bundles are made of, so that no root has to be parsed again.
pub(super) fn is_same_trust(one: &View, other: &View) -> bool {
    fn is_same<T>(one: &Option<Arc<T>>, other: &Option<Arc<T>>) -> bool {
        one.as_ref().map(Arc::as_ptr) == other.as_ref().map(Arc::as_ptr)
    }
    fn are_same<K, T>(one: &BTreeMap<K, Arc<T>>, other: &BTreeMap<K, Arc<T>>) -> bool {
        one.values().map(Arc::as_ptr).eq(other.values().map(Arc::as_ptr))
    }
    is_same(&one.mesh, &other.mesh)
        && is_same(&one.revocations, &other.revocations)
        && are_same(&one.clusters, &other.clusters)
        && are_same(&one.federated, &other.federated)
}
