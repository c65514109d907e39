//! What the cluster's operators add to the trust between members, and take from it. Pure.

use std::collections::BTreeMap;

use identity::revocation_list::{RevocationList, Subject};
use mesh::CollectTree as _;
use mesh::model::{FederatedBundle, Revocations, SpiffeId, TrustDomain};

use crate::imports::{AcceptedFacts, AcceptedMember};

/// The cluster's own decisions; the hub has no part in them.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct PeerTrust {
    /// The peers that this cluster has revoked.
    pub revoked: RevocationList,
    /// The foreign trust domains, also those without roots: no new member may claim any of them.
    pub federated: BTreeMap<TrustDomain, FederatedBundle>,
}

impl PeerTrust {
    /// The peers that proxies reject: who is revoked here, and what other members revoked of their own.
    pub(crate) fn revocations(&self, accepted: &AcceptedFacts) -> Revocations {
        let mut all = Revocations { ids: self.revoked.ids().cloned().collect_tree(), ..Revocations::default() };
        for (name, member) in &accepted.members {
            if self.revoked.contains(&Subject::Cluster(name.clone())) {
                all.trust_domains.insert(member.trust.trust_domain().clone());
            } else {
                all.ids.extend(announced(member));
            }
        }
        all
    }

    /// The facts as if revoked clusters had left, which proxies of every release understand.
    pub(crate) fn without_revoked(&self, accepted: &AcceptedFacts) -> AcceptedFacts {
        let mut trusted = accepted.clone();
        trusted.members.retain(|name, _| !self.revoked.contains(&Subject::Cluster(name.clone())));
        trusted
    }
}

/// A withdrawn fact counts too: withdrawals are not signed, so the hub could otherwise undo a revocation.
fn announced(member: &AcceptedMember) -> impl Iterator<Item = SpiffeId> {
    let ids = member.gateways.iter().flat_map(|fact| &fact.value.revoked_ids);
    ids.filter_map(|id| id.parse::<SpiffeId>().ok()).filter(|id| id.trust_domain() == member.trust.trust_domain())
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::imports::tests::{Signer, policy};
    use crate::imports::{accept, withdraw};

    const OF_WEST: &str = "spiffe://west.demo/ns/default/sa/web";

    fn announcing(west: &Signer, ids: &[&str]) -> AcceptedFacts {
        let mut accepted = AcceptedFacts::default();
        for fact in [west.bundle(1), west.gateways(5, "127.0.0.1:1")] {
            accept(&mut accepted, &policy(), &fact).unwrap();
        }
        let member = Arc::make_mut(accepted.members.values_mut().next().unwrap());
        member.gateways.as_mut().unwrap().value.revoked_ids = ids.iter().map(ToString::to_string).collect();
        accepted
    }

    fn revoked(accepted: &AcceptedFacts) -> Vec<String> {
        PeerTrust::default().revocations(accepted).ids.iter().map(ToString::to_string).collect()
    }

    #[test]
    fn a_cluster_revokes_only_its_own_identities_elsewhere() {
        let accepted = announcing(&Signer::new("west"), &["spiffe://east.demo/ns/default/sa/web", "*", OF_WEST]);
        assert_eq!(revoked(&accepted), [OF_WEST]);
    }

    #[test]
    fn the_hub_undoes_no_revocation_by_withdrawal_or_replay() {
        let west = Signer::new("west");
        let (mut accepted, older) = (announcing(&west, &[OF_WEST]), west.gateways(4, "127.0.0.1:1"));
        withdraw(&mut accepted, older.key.as_ref().unwrap());
        withdraw(&mut accepted, west.bundle(1).key.as_ref().unwrap());
        accept(&mut accepted, &policy(), &older).unwrap_err();
        assert_eq!(revoked(&accepted), [OF_WEST]);
    }
}
