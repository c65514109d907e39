//! The cluster's CA and how far its rotation has come: the one value that certificates, facts and bundle follow from.
//! [`step`] moves it on, [`store`] keeps it (ADR 13).

pub(crate) mod step;
pub(crate) mod store;

use std::sync::Arc;
use std::time::SystemTime;

use hub_client::FIRST_BUNDLE_SERIAL;
use hub_client::ca_rotation::{Options, Phase};
use identity::{BundleError, ClusterCa, TrustBundle};
use tokio::sync::watch;

/// The authority as it is stored now.
pub(crate) type LiveAuthority = watch::Receiver<Arc<Authority>>;

/// **Invariant:** one serial never stands for two lists of roots.
#[derive(Debug, Clone)]
pub(crate) struct Authority {
    /// Issues certificates and signs facts.
    pub(crate) ca: Arc<ClusterCa>,
    /// Serial of the trust bundle. Each rotation phase has a new serial.
    pub(crate) serial: u64,
    pub(crate) rotation: Option<Rotation>,
}

/// A rotation that is under way.
#[derive(Debug, Clone)]
pub(crate) struct Rotation {
    pub(crate) phase: Phase,
    /// The root that goes, DER.
    pub(crate) old_root: Vec<u8>,
    pub(crate) old_expires_at: SystemTime,
    /// The CA that comes. After the first phase it is the authority's.
    pub(crate) new: Arc<ClusterCa>,
    pub(crate) options: Options,
    pub(crate) phase_began_at: SystemTime,
    /// When nobody was waited for any more in this phase.
    pub(crate) overlap_began_at: Option<SystemTime>,
}

impl Authority {
    /// A CA of which nothing else is known.
    pub(crate) fn new(ca: impl Into<Arc<ClusterCa>>) -> Self {
        Self { ca: ca.into(), serial: FIRST_BUNDLE_SERIAL, rotation: None }
    }

    /// The roots of the bundle, DER; the one that issues first.
    pub(crate) fn roots(&self) -> Vec<Vec<u8>> {
        let other = self.rotation.as_ref().and_then(|rotation| match rotation.phase {
            Phase::Announcing => Some(rotation.new.root_der().to_vec()),
            Phase::Reissuing | Phase::Draining => Some(rotation.old_root.clone()),
            Phase::Retiring => None,
        });
        [self.ca.root_der().to_vec()].into_iter().chain(other).collect()
    }

    pub(crate) fn roots_pem(&self) -> String {
        identity::files::certs_to_pem(&self.roots())
    }

    pub(crate) fn bundle(&self) -> Result<TrustBundle, BundleError> {
        TrustBundle::new(
            self.ca.trust_domain().clone(),
            self.serial,
            self.roots().into_iter().map(Into::into).collect(),
        )
    }

    /// Issues to proxies. Certificates from a rotation also hold for a cluster that was not waited for.
    pub(crate) fn workload_ca(&self) -> ClusterCa {
        self.ca.cross_certified(usize::from(self.phase().is_some_and(|phase| phase != Phase::Announcing)))
    }

    pub(crate) fn phase(&self) -> Option<Phase> {
        self.rotation.as_ref().map(|rotation| rotation.phase)
    }

    /// Whether the cluster had this root (DER) before the one that issues.
    pub(crate) fn has_replaced(&self, root: &[u8]) -> bool {
        self.ca.handovers().iter().any(|handover| handover.root == root)
    }
}

/// Runs the work, and restarts it whenever the authority changes.
pub(crate) async fn with_current<F: Future<Output = ()>>(mut live: LiveAuthority, work: impl Fn(&Authority) -> F) {
    loop {
        let current = Arc::clone(&live.borrow_and_update());
        tokio::select! {
            () = work(&current) => return,
            Ok(()) = live.changed() => {}
        }
    }
}

#[cfg(test)]
mod tests;
