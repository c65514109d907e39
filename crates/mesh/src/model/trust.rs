//! Trust beyond the bundles of members: who is revoked, and which foreign trust domains are federated.

use std::collections::BTreeSet;

use serde::Serialize;

use super::names::{SpiffeId, TrustDomain};

/// Who is rejected although the certificate is valid.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct Revocations {
    /// Single identities.
    pub ids: BTreeSet<SpiffeId>,
    /// Whole clusters, by their trust domains.
    pub trust_domains: BTreeSet<TrustDomain>,
}

impl Revocations {
    /// Whether the identity or its trust domain is revoked.
    pub fn covers(&self, id: &SpiffeId) -> bool {
        self.ids.contains(id) || self.trust_domains.contains(id.trust_domain())
    }
}

/// The roots of a trust domain outside the mesh, such as one of SPIRE.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct FederatedBundle {
    /// Never that of a member or of the hub.
    pub trust_domain: TrustDomain,
    /// Root certificates, DER.
    #[serde(skip)]
    pub roots: Vec<Vec<u8>>,
}
