//! From the hub's watch to accepted facts: a mirror of the hub, and the pure function that reads it.

mod addresses;
#[cfg(test)]
mod churn;
mod draining;
mod former;
mod history;
mod import;
mod importer;
mod last_read;
mod mirror;
pub(crate) mod pods;
pub(crate) mod stored;
mod unread;
mod unstored;
mod updates;
pub(crate) mod versions;
mod writer;

use std::collections::BTreeMap;

use hub_client::LastScope;
use mesh::model::ClusterName;
use serde::{Deserialize, Serialize};

use crate::imports::{AcceptedFacts, FactRefusal};
use addresses::{Addresses, UnusedAddresses};
use draining::DrainProgress;
use history::History;
pub(crate) use import::import;
pub(crate) use importer::Importer;
use last_read::LastRead;
pub(crate) use mirror::HubMirror;
pub(crate) use stored::load;
#[cfg(test)]
pub(crate) use stored::save;

/// A rejection, with the hub's revision of the rejected fact.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct RefusedFact {
    pub(crate) refusal: FactRefusal,
    pub(crate) revision: u64,
}

/// The accepted facts about other clusters.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct RemoteFacts {
    pub(crate) accepted: AcceptedFacts,
    pub(crate) hub_facts: HubFacts,
    pub(crate) history: History,
    pub(crate) unused_addresses: UnusedAddresses,
    pub(crate) own_scope: LastScope,
    /// Facts in the hub that were rejected.
    pub(crate) refused: Vec<RefusedFact>,
    /// Revision of the hub that this reflects.
    pub(crate) hub_revision: u64,
    pub(crate) last_read: LastRead,
}

impl RemoteFacts {
    /// Whether proxies get the same from both. The hub's revision also grows without news for this cluster.
    pub(crate) fn configures_like(&self, other: &Self) -> bool {
        self.accepted == other.accepted && self.hub_facts == other.hub_facts && self.own_scope == other.own_scope
    }

    /// The number of entries in the largest of their files.
    fn count(&self) -> usize {
        let exports = self.accepted.members.values().map(|member| member.exports.len());
        exports.sum::<usize>().max(self.hub_facts.addresses.len())
    }
}

/// Unsigned facts of the hub itself.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct HubFacts {
    /// Clusterset addresses; see [`addresses`].
    pub(crate) addresses: Addresses,
    /// Clusters whose lease ran out, and since when (Unix milliseconds).
    pub(crate) stale: BTreeMap<ClusterName, u64>,
    /// Clusters that drain or leave.
    #[serde(default)]
    pub(crate) draining: BTreeMap<ClusterName, DrainProgress>,
    /// Numbers of pods of other clusters' headless services; see [`pods`].
    #[serde(default)]
    pub(crate) pods: pods::PodNumbers,
    /// The ranges of global pod addresses.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) pod_ranges: pods::PodRanges,
}

impl HubFacts {
    /// Whether time alone can still change the share of a cluster.
    pub(crate) fn has_changing_share(&self, now_ms: u64) -> bool {
        self.draining.values().any(|drain| drain.is_changing(now_ms))
    }
}

#[cfg(test)]
pub(crate) mod tests {
    use std::sync::Arc;

    use api::hub::{Address, Key, Kind, Lease, Resource, WatchResponse};
    use prost::Message;

    use super::import::present_keys;
    use super::stored::imports_path;
    use super::*;
    use crate::imports::store;
    use crate::imports::tests::{Signer, policy};

    pub(crate) fn resource(kind: Kind, cluster: &str, name: &str, value: &impl Message) -> Resource {
        let key = Key { kind: kind.into(), cluster: cluster.into(), name: name.into() };
        Resource { key: Some(key), revision: 1, value: value.encode_to_vec() }
    }

    pub(crate) fn mirror(revision: u64, put: Vec<Resource>) -> HubMirror {
        let mut mirror = HubMirror::default();
        mirror.handle_message(WatchResponse { revision, snapshot: true, put, ..WatchResponse::default() });
        mirror
    }

    /// West's announcements, and the hub's own facts about it.
    pub(crate) fn good(west: &Signer) -> HubMirror {
        let address = Address { ipv4: "243.0.0.1".into(), ipv6: "fd49:5354:484d::1".into() };
        let lease = Lease { cluster: "west".into(), live: false, changed_at_ms: 77 };
        // The order in which they arrive must not matter.
        let put = vec![
            west.export(6),
            west.gateways(5, "127.2.0.2:15443"),
            resource(Kind::Address, "", "default/reviews", &address),
            resource(Kind::Lease, "west", "", &lease),
            west.bundle(1),
        ];
        mirror(10, put)
    }

    #[test]
    fn a_restored_cluster_stops_trusting_a_member_that_has_a_new_ca_since_the_backup() {
        let running = import(&RemoteFacts::default(), &policy(), &good(&Signer::new("west")), 0);
        let restored = RemoteFacts { accepted: running.accepted.clone(), ..RemoteFacts::default() };
        let rejoined = good(&Signer::new("west"));

        assert_eq!(present_keys(&import(&restored, &policy(), &rejoined, 0).accepted), []);
        assert_eq!(import(&running, &policy(), &rejoined, 0).accepted, running.accepted);
    }

    #[test]
    fn a_watch_is_mirrored_and_accepted() {
        let facts = import(&RemoteFacts::default(), &policy(), &good(&Signer::new("west")), 0);
        assert_eq!(facts.refused, []);
        let cluster: ClusterName = "west".parse().expect("valid");
        assert_eq!(facts.accepted.members[&cluster].offered_to(&policy().own).count(), 1);
        assert_eq!(facts.hub_facts.stale[&cluster], 77);
        assert_eq!(facts.hub_facts.addresses.values().next().expect("an address").len(), 2);
    }

    #[test]
    fn the_hub_can_neither_move_nor_reuse_an_address_nor_choose_one_of_a_network() {
        let address = |name: &str, ipv4: &str| {
            resource(Kind::Address, "", name, &Address { ipv4: ipv4.into(), ipv6: String::new() })
        };
        let facts =
            import(&RemoteFacts::default(), &policy(), &mirror(1, vec![address("default/reviews", "243.0.0.1")]), 0);
        let put = vec![
            address("default/reviews", "243.0.0.9"),
            address("default/copy", "243.0.0.1"),
            address("default/evil", "10.0.0.7"),
            address("default/web", "243.0.0.2"),
        ];
        let hub_facts = import(&facts, &policy(), &mirror(2, put), 0).hub_facts;
        let known: Vec<String> = hub_facts.addresses.iter().map(|(name, at)| format!("{name} {}", at[0])).collect();
        assert_eq!(known, ["default/copy 243.255.255.254", "default/reviews 243.0.0.1", "default/web 243.0.0.2"]);
    }

    #[test]
    fn a_hub_that_was_emptied_withdraws_but_makes_nothing_forgotten() {
        let west = Signer::new("west");
        let facts = import(&RemoteFacts::default(), &policy(), &good(&west), 0);
        let emptied = import(&facts, &policy(), &mirror(11, Vec::new()), 0);
        let cluster: ClusterName = "west".parse().expect("valid");
        assert!(!emptied.accepted.members[&cluster].bundle.present);
        assert_eq!(emptied.hub_facts.addresses, facts.hub_facts.addresses);

        let directory = tempfile::tempdir().expect("directory");
        std::fs::create_dir(directory.path().join("state")).expect("made");
        store::save(&imports_path(directory.path()), &emptied.accepted).expect("saved");
        let restarted = load(directory.path()).expect("loaded");
        let replay = mirror(12, vec![west.bundle(1), west.gateways(4, "127.6.6.6:1"), west.export(5)]);
        let reasons: Vec<_> =
            import(&restarted, &policy(), &replay, 0).refused.iter().map(|it| it.refusal.reason.as_str()).collect();
        assert_eq!(reasons, ["replayed", "replayed"]);
    }

    #[test]
    fn an_export_outside_a_scope_is_not_imported_whatever_the_hub_relays() {
        let west = Signer::new("west");
        let scope =
            mesh::model::Scope { may_export: "shop".parse().expect("valid"), ..mesh::model::Scope::unrestricted() };
        let record = api::hub::Cluster { scope: Some((&scope).into()), scope_set_at_ms: 9, ..Default::default() };
        let hub = mirror(1, vec![resource(Kind::Cluster, "west", "", &record), west.bundle(1), west.export(1)]);
        let facts = import(&RemoteFacts::default(), &policy(), &hub, 0);
        let without_record = import(&facts, &policy(), &mirror(2, vec![west.bundle(1), west.export(2)]), 0);
        for member in [facts, without_record].iter().map(|it| it.accepted.members.values().next().expect("west")) {
            assert_eq!((member.exports.len(), member.offered_to(&policy().own).count()), (1, 0));
        }
    }

    #[test]
    fn a_hub_that_swaps_a_bundle_changes_nothing() {
        let (west, attacker) = (Signer::new("west"), Signer::new("west"));
        let facts = import(&RemoteFacts::default(), &policy(), &good(&west), 0);
        let put = vec![attacker.bundle(9), attacker.gateways(9, "127.6.6.6:1"), attacker.export(9)];
        let swapped = import(&facts, &policy(), &mirror(11, put), 0);
        assert_eq!(swapped.accepted, facts.accepted);
        assert_eq!(swapped.refused.len(), 3);
    }

    #[test]
    fn deltas_and_resyncs_are_mirrored() {
        let west = Signer::new("west");
        let mut mirror = good(&west);
        let key = west.export(1).key;
        let delta = WatchResponse { revision: 11, deleted: key.into_iter().collect(), ..WatchResponse::default() };
        mirror.handle_message(delta);
        assert_eq!((mirror.revision, mirror.of_kind(Kind::Export).count(), mirror.resources.len()), (11, 0, 4));
        mirror.handle_message(WatchResponse {
            revision: 20,
            snapshot: true,
            put: vec![west.bundle(1)],
            ..Default::default()
        });
        assert_eq!(mirror.resources.len(), 1);
    }

    #[test]
    fn known_exports_are_not_copied() {
        let west = Signer::new("west");
        let mirror = mirror(10, [vec![west.bundle(1)], west.exports(5000)].concat());
        let facts = import(&RemoteFacts::default(), &policy(), &mirror, 0);
        let cluster: ClusterName = "west".parse().expect("valid");
        assert_eq!(facts.accepted.members[&cluster].offered_to(&policy().own).count(), 5000);
        let again = import(&facts, &policy(), &mirror, 0);
        assert!(Arc::ptr_eq(&again.accepted.members[&cluster], &facts.accepted.members[&cluster]));
        assert_eq!(again, facts);
    }
}
