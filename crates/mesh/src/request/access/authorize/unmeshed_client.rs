//! How a server reads a call that an east-west gateway makes for a client without a sidecar (ADR 48).
//!
//! The gateway authenticates as itself, and names the client's pod in a *claim*. A claim can always restrict the call.
//! It grants access only at a port whose export identifies clients.

use crate::model::{Denial, Reason, SpiffeId, View, WorkloadPort};

/// What a server knows about the unmeshed client behind a gateway.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum UnmeshedClient {
    /// The gateway has named a pod with this identity, and the export does not identify clients.
    Claimed(SpiffeId),
    /// The gateway has named a pod with this identity, and the export identifies clients.
    Identified(SpiffeId),
    /// The export identifies clients, but the gateway has named no pod. The client may be any pod of that cluster.
    Unidentified,
}

impl UnmeshedClient {
    /// Validates a peer's claim and returns the claimed identity. Only an east-west gateway of a member can make a
    /// claim, only for its own trust domain, and never for `isthmus-system`.
    pub fn claimed_identity(view: &View, peer: &SpiffeId, namespace: &str, account: &str) -> Option<SpiffeId> {
        if !is_east_west_gateway(view, peer) || namespace == peer.namespace().as_str() {
            return None;
        }
        SpiffeId::new(peer.trust_domain().clone(), namespace.parse().ok()?, account).ok()
    }

    /// Determines what a server knows about the client behind `peer` at a port. Returns `None` if policies see only the
    /// peer.
    pub fn at_port(view: &View, peer: &SpiffeId, claimed: Option<&SpiffeId>, port: &WorkloadPort) -> Option<Self> {
        let is_believed = port.identifies_clients.as_ref().is_some_and(|clusters| {
            is_east_west_gateway(view, peer)
                && view.cluster_of(peer.trust_domain()).is_none_or(|remote| clusters.allows(&remote.name))
        });

        match (claimed.cloned(), is_believed) {
            (Some(identity), true) => Some(Self::Identified(identity)),
            (Some(identity), false) => Some(Self::Claimed(identity)),
            (None, true) => Some(Self::Unidentified),
            (None, false) => None,
        }
    }

    /// The identity that the gateway has named.
    pub fn identity(&self) -> Option<&SpiffeId> {
        match self {
            Self::Claimed(identity) | Self::Identified(identity) => Some(identity),
            Self::Unidentified => None,
        }
    }

    /// Applies revocations and the scope of the client's cluster, as to a peer with that identity. A claim that grants
    /// nothing is not checked against the scope, because the gateway could just as well omit it.
    pub fn check(&self, view: &View, reasons: &mut Vec<Reason>) -> Result<(), Denial> {
        let Some(identity) = self.identity() else { return Ok(()) };
        let scoped = view.cluster_of(identity.trust_domain()).filter(|_| matches!(self, Self::Identified(_)));

        let cause = if view.revocations.as_ref().is_some_and(|revoked| revoked.covers(identity)) {
            Reason::RevokedClient
        } else if let Some(cluster) = scoped.filter(|cluster| !cluster.may_call_as(identity)) {
            Reason::OutsideScope { cluster: cluster.name.clone(), list: "may-call-as" }
        } else {
            return Ok(());
        };

        reasons.extend([self.reason(), cause, Reason::Denied { denial: Denial::Policy }]);
        Err(Denial::Policy)
    }

    pub(super) fn reason(&self) -> Reason {
        match self {
            Self::Claimed(identity) => Reason::ClaimedClient { identity: identity.clone(), believed: false },
            Self::Identified(identity) => Reason::ClaimedClient { identity: identity.clone(), believed: true },
            Self::Unidentified => Reason::UnidentifiedClient { why: "its gateway has named no pod".to_owned() },
        }
    }
}

/// Whether the peer is an east-west gateway of a member. The CA of a federated trust domain can issue any name, so its
/// "gateways" do not count.
fn is_east_west_gateway(view: &View, peer: &SpiffeId) -> bool {
    peer.is_system("gateway") && !view.is_federated(peer)
}
