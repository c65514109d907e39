//! From the hub's watch to accepted facts: a mirror of the hub, and the pure function that reads it.

mod draining;
mod importer;
pub(crate) mod pods;

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::path::{Path, PathBuf};

use api::hub::{Address, Key, Kind, Lease, Resource, WatchResponse};
use mesh::model::{ClusterName, ServiceName};
use prost::Message;
use serde::{Deserialize, Serialize};

use crate::imports::{AcceptancePolicy, AcceptedFacts, FactRefusal, accept, store, withdraw};
use crate::state::{self, StateError};
pub(crate) use draining::now_ms;
use draining::{DrainProgress, draining};
pub(crate) use importer::Importer;

/// The hub's state, at a revision.
#[derive(Debug, Clone, Default)]
pub(crate) struct HubMirror {
    /// As of this revision; 0 before the first message.
    pub(crate) revision: u64,
    /// By kind, cluster and name: bundles come before what depends on them.
    pub(crate) resources: BTreeMap<(i32, String, String), Resource>,
}

impl HubMirror {
    /// Applies a message of the watch.
    pub(crate) fn handle_message(&mut self, message: WatchResponse) {
        if message.snapshot {
            self.resources.clear();
        }
        for key in &message.deleted {
            self.resources.remove(&index(key));
        }
        for resource in message.put {
            if let Some(key) = &resource.key {
                self.resources.insert(index(key), resource);
            }
        }
        self.revision = message.revision;
    }

    /// The resources of one kind.
    pub(crate) fn of_kind(&self, kind: Kind) -> impl Iterator<Item = (&Key, &Resource)> {
        let first = (i32::from(kind), String::new(), String::new());
        let of_kind = self.resources.range(first..).take_while(move |((other, ..), _)| *other == i32::from(kind));
        of_kind.filter_map(|(_, resource)| Some((resource.key.as_ref()?, resource)))
    }
}

fn index(key: &Key) -> (i32, String, String) {
    (key.kind, key.cluster.clone(), key.name.clone())
}

/// A refusal and the hub's revision of what was refused.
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
    /// Facts in the hub that were refused.
    pub(crate) refused: Vec<RefusedFact>,
    /// Revision of the hub that this reflects.
    pub(crate) hub_revision: u64,
}

impl RemoteFacts {
    /// Whether proxies get the same from both. The hub's revision also grows without news for this cluster.
    pub(crate) fn configures_like(&self, other: &Self) -> bool {
        self.accepted == other.accepted && self.hub_facts == other.hub_facts
    }
}

/// Unsigned facts of the hub itself.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct HubFacts {
    /// Clusterset addresses; never forgotten, since they never change.
    pub(crate) addresses: BTreeMap<ServiceName, Vec<IpAddr>>,
    /// Clusters whose lease ran out, and since when (Unix milliseconds).
    pub(crate) stale: BTreeMap<ClusterName, u64>,
    /// Clusters that drain or leave.
    #[serde(default)]
    pub(crate) draining: BTreeMap<ClusterName, DrainProgress>,
    /// Numbers of pods of other clusters' headless services; see [`pods`].
    #[serde(default)]
    pub(crate) pods: pods::PodNumbers,
}

/// Reads the mirror: accepts facts on top of those accepted before. `now_ms` is the local clock, in Unix milliseconds.
pub(crate) fn import(
    previous: &RemoteFacts,
    policy: &AcceptancePolicy,
    mirror: &HubMirror,
    now_ms: u64,
) -> RemoteFacts {
    let mut facts = RemoteFacts { refused: Vec::new(), hub_revision: mirror.revision, ..previous.clone() };
    for resource in mirror.resources.values() {
        if let Err(refusal) = accept(&mut facts.accepted, policy, resource) {
            facts.refused.push(RefusedFact { refusal, revision: resource.revision });
        }
    }
    for key in present_keys(&facts.accepted) {
        if !mirror.resources.contains_key(&index(&key)) {
            withdraw(&mut facts.accepted, &key);
        }
    }
    facts.hub_facts.add_addresses(mirror);
    facts.hub_facts.pods = pods::assign_numbers(&facts.hub_facts.pods, &facts.accepted);
    facts.hub_facts.stale = mirror.of_kind(Kind::Lease).filter_map(|(_, resource)| stale(resource)).collect();
    facts.hub_facts.draining = drains(&previous.hub_facts, mirror, now_ms);
    facts
}

fn drains(previous: &HubFacts, mirror: &HubMirror, now_ms: u64) -> BTreeMap<ClusterName, DrainProgress> {
    let drains = mirror.of_kind(Kind::Drain);
    drains.filter_map(|(_, resource)| draining(&previous.draining, resource, now_ms)).collect()
}

impl HubFacts {
    /// Addresses are unsigned, and they decide where clients connect: a known one never changes, and a new one must be
    /// in the range that no network uses and belong to no other service. So the hub cannot redirect a name, or the
    /// address of another service, to a destination of its choice.
    fn add_addresses(&mut self, mirror: &HubMirror) {
        let mut taken: BTreeSet<IpAddr> = self.addresses.values().flatten().copied().collect();
        for (key, resource) in mirror.of_kind(Kind::Address) {
            let Ok(name) = key.name.parse::<ServiceName>() else { continue };
            let Ok(address) = Address::decode(resource.value.as_slice()) else { continue };
            let texts = [address.ipv4, address.ipv6];
            let addresses: Vec<IpAddr> =
                texts.iter().filter_map(|text| text.parse().ok()).filter(is_clusterset_address).collect();
            if addresses.is_empty() || self.addresses.contains_key(&name) {
                continue;
            }
            if addresses.iter().any(|address| taken.contains(address)) {
                tracing::debug!(service = %name, "the hub gave it the address of another service");
                continue;
            }
            taken.extend(&addresses);
            self.addresses.insert(name, addresses);
        }
    }
}

/// In 243.0.0.0/8 (class E) or fd49:5354:484d::/96, from which the hub allocates.
fn is_clusterset_address(address: &IpAddr) -> bool {
    match address {
        IpAddr::V4(address) => address.octets()[0] == 243,
        IpAddr::V6(address) => address.segments()[..6] == [0xfd49, 0x5354, 0x484d, 0, 0, 0],
    }
}

fn stale(resource: &Resource) -> Option<(ClusterName, u64)> {
    let lease = Lease::decode(resource.value.as_slice()).ok()?;
    if lease.live { None } else { Some((lease.cluster.parse().ok()?, lease.changed_at_ms.max(1))) }
}

fn present_keys(accepted: &AcceptedFacts) -> Vec<Key> {
    let mut keys = Vec::new();
    for (cluster, member) in &accepted.members {
        let key = |kind: Kind, name: String| Key { kind: kind.into(), cluster: cluster.to_string(), name };
        keys.extend(member.bundle.present.then(|| key(Kind::Bundle, String::new())));
        keys.extend(member.gateways.iter().filter(|it| it.present).map(|_| key(Kind::Gateways, String::new())));
        let exports = member.exports.iter().filter(|(_, fact)| fact.present);
        keys.extend(exports.map(|(name, _)| key(Kind::Export, name.to_string())));
    }
    keys
}

fn imports_path(data_dir: &Path) -> PathBuf {
    data_dir.join("state/imports.json")
}

fn hub_facts_path(data_dir: &Path) -> PathBuf {
    data_dir.join("state/hub.json")
}

/// The facts that were accepted when the agent last ran.
pub(crate) fn load(data_dir: &Path) -> Result<RemoteFacts, StateError> {
    let accepted = store::load(&imports_path(data_dir))?;
    let hub_facts = state::read(&hub_facts_path(data_dir))?.unwrap_or_default();
    Ok(RemoteFacts { accepted, hub_facts, ..RemoteFacts::default() })
}

#[cfg(test)]
pub(crate) mod tests {
    use std::sync::Arc;

    use super::*;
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
        assert_eq!(known, ["default/reviews 243.0.0.1", "default/web 243.0.0.2"]);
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
