//! SVIDs of the identities under which a gateway serves unmeshed pods.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use dial::Dialer;
use identity::bootstrap::Credential;
use identity::{Credentials, TrustBundles};
use mesh::model::SpiffeId;
use parking_lot::Mutex;
use tokio::sync::watch;
use tokio_util::sync::{CancellationToken, DropGuard};

use super::issue::Issuer;
use super::metrics::Metrics;

/// Requests the needed identities from the cluster's CA and renews them; clones share them. The CA decides which of
/// them it issues.
#[derive(Debug, Clone)]
pub struct UnmeshedIdentities(Arc<IdentityIssuer>);

#[derive(Debug)]
struct IdentityIssuer {
    credential: Credential,
    bundles: watch::Receiver<Arc<TrustBundles>>,
    metrics: Metrics,
    dialer: Dialer,
    shutdown: CancellationToken,
    identities: Mutex<BTreeMap<SpiffeId, IssuedIdentity>>,
}

#[derive(Debug)]
struct IssuedIdentity {
    credentials: Credentials,
    _until_dropped: DropGuard,
}

impl UnmeshedIdentities {
    pub(super) fn new(
        credential: Credential,
        bundles: watch::Receiver<Arc<TrustBundles>>,
        metrics: Metrics,
        dialer: Dialer,
        shutdown: CancellationToken,
    ) -> Self {
        Self(Arc::new(IdentityIssuer { credential, bundles, metrics, dialer, shutdown, identities: Mutex::default() }))
    }

    /// Requests SVIDs for new identities and drops those that are no longer needed, with their keys. Must be called
    /// inside a runtime.
    pub fn set_identities(&self, wanted: &BTreeSet<SpiffeId>) {
        let mut issuing = self.0.identities.lock();
        issuing.retain(|identity, _| wanted.contains(identity));
        for identity in wanted {
            issuing.entry(identity.clone()).or_insert_with(|| self.0.start_issuing(identity));
        }
    }

    /// The credentials of an identity that is followed; they have an SVID once the CA has issued one.
    pub fn credentials(&self, identity: &SpiffeId) -> Option<Credentials> {
        self.0.identities.lock().get(identity).map(|issuing| issuing.credentials.clone())
    }
}

impl IdentityIssuer {
    fn start_issuing(&self, identity: &SpiffeId) -> IssuedIdentity {
        let (svid_tx, svid) = watch::channel(None);
        let (bundles, metrics) = (self.bundles.clone(), self.metrics.clone());
        let issuer = Issuer::new(self.credential.clone(), bundles.clone(), svid_tx, metrics, self.dialer);
        let stop = self.shutdown.child_token();
        telemetry::spawn(issuer.for_unmeshed_identity(identity.clone()).run(stop.clone()));
        IssuedIdentity { credentials: Credentials::new(svid, bundles), _until_dropped: stop.drop_guard() }
    }
}
