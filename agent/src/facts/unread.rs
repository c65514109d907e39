//! Which resources of the hub an import has to read. Pure.
//!
//! **Guarantee:** reading only these gives the same facts as reading all. After a change of one export, they are that export,
//! the rejected exports, and each member's bundle and gateways.

use std::collections::{BTreeMap, BTreeSet};

use api::hub::{Key, Kind};
use mesh::CollectTree as _;
use mesh::model::{ClusterName, ServiceName};

use super::RemoteFacts;
use super::mirror::{HubMirror, Index, index};
use crate::imports::{AcceptedFacts, AcceptedMember, FactKind};

/// Keys of resources, in the order of the mirror.
pub(super) type Keys = BTreeMap<Index, Key>;

/// The resources of single services that have to be read.
pub(super) struct UnreadServices {
    pub(super) exports: Keys,
    pub(super) addresses: BTreeSet<ServiceName>,
    /// Whether nothing is known to have been read before.
    pub(super) is_everything: bool,
}

/// The bundles and gateways that the hub has, or that are in effect.
pub(super) fn members(accepted: &AcceptedFacts, mirror: &HubMirror) -> Keys {
    let in_hub = mirror.of_kind(Kind::Bundle).chain(mirror.of_kind(Kind::Gateways)).map(|(key, _)| key.clone());
    indexed(in_hub.chain(accepted.members.iter().flat_map(|(cluster, member)| member_keys(cluster, member))))
}

/// `next` is `previous` with the members of the mirror.
pub(super) fn services(previous: &RemoteFacts, next: &RemoteFacts, mirror: &HubMirror) -> UnreadServices {
    // A fact that is awaited after a restore of the hub counts as unread until the wait ends.
    let is_waiting = [previous, next].iter().any(|facts| !facts.history.awaited.is_empty());
    let last_read = previous.last_read.mirror.as_ref().filter(|_| !is_waiting);
    let is_everything = last_read.is_none();

    let nothing = HubMirror::default();
    let changed = Vec::from_iter(mirror.changed_since(last_read.unwrap_or(&nothing)));
    let of_kind = |kind: Kind| changed.iter().filter(move |key| key.kind() == kind);

    let mut exports = Vec::from_iter(of_kind(Kind::Export).map(|key| (*key).clone()));
    let rejected = previous.refused.iter().map(|it| &it.refusal).filter(|it| it.kind == FactKind::Export);
    let rejected = rejected.map(|it| key(Kind::Export, &it.cluster, it.name.clone()));
    exports.extend(rejected.filter(|key| mirror.resources.contains_key(&index(key))));
    for (cluster, member) in &next.accepted.members {
        let has_same_bundle = previous.accepted.members.get(cluster).is_some_and(|it| it.bundle == member.bundle);
        if is_everything || !has_same_bundle {
            exports.extend(mirror.of_cluster(Kind::Export, cluster, "").map(|(key, _)| key.clone()));
            exports.extend(export_keys(cluster, member));
        }
    }

    let mut addresses: BTreeSet<_> = of_kind(Kind::Address).filter_map(|key| key.name.parse().ok()).collect_tree();
    if is_everything {
        addresses.extend(previous.hub_facts.addresses.keys().cloned());
    }
    UnreadServices { exports: indexed(exports.into_iter()), addresses, is_everything }
}

/// The keys of a member's bundle and gateways, as far as they are in effect.
pub(super) fn member_keys(cluster: &ClusterName, member: &AcceptedMember) -> impl Iterator<Item = Key> {
    let bundle = member.bundle.present.then_some(Kind::Bundle);
    let gateways = member.gateways.as_ref().filter(|it| it.present).map(|_| Kind::Gateways);
    bundle.into_iter().chain(gateways).map(|kind| key(kind, cluster.as_str(), String::new()))
}

/// The keys of a member's exports that are in effect.
pub(super) fn export_keys(cluster: &ClusterName, member: &AcceptedMember) -> impl Iterator<Item = Key> {
    let present = member.exports.iter().filter(|(_, fact)| fact.present);
    present.map(|(name, _)| key(Kind::Export, cluster.as_str(), name.to_string()))
}

fn key(kind: Kind, cluster: &str, name: String) -> Key {
    Key { kind: kind.into(), cluster: cluster.to_owned(), name }
}

fn indexed(keys: impl Iterator<Item = Key>) -> Keys {
    keys.map(|key| (index(&key), key)).collect_tree()
}

#[cfg(test)]
mod tests {
    use std::sync::LazyLock;

    use api::hub::{Address, Cluster, Resource, WatchResponse};
    use api::trust::{Export, Pod};
    use proptest::prelude::*;

    use super::*;
    use crate::facts::import;
    use crate::facts::last_read::LastRead;
    use crate::facts::tests::resource;
    use crate::imports::tests::{Signer, policy};

    const HOUR_MS: u64 = 3_600_000;

    /// Several versions of each resource. Some are signed by a CA that has taken a member's name.
    static RESOURCES: LazyLock<Vec<Resource>> = LazyLock::new(|| {
        let mut all = Vec::new();
        for (signer, cluster) in ["west", "west", "north"].map(|name| (Signer::new(name), name)) {
            all.extend([signer.bundle(1), signer.bundle(2), signer.gateways(1, "a:1"), signer.gateways(2, "b:1")]);
            all.extend([3, 4].map(|range| {
                resource(Kind::Cluster, cluster, "", &Cluster { pod_range: Some(range), ..Cluster::default() })
            }));
            for (name, serial) in [("a", 1), ("a", 2), ("a", 3), ("b", 1), ("b", 2)] {
                let group = api::trust::Group { service_account: "a".into(), meshed: true, ..Default::default() };
                let export = Export {
                    cluster: cluster.to_owned(),
                    namespace: "default".to_owned(),
                    name: name.to_owned(),
                    serial,
                    groups: vec![group],
                    pods: (1..serial).map(|pod| Pod { name: format!("pod-{pod}"), ..Pod::default() }).collect(),
                    ..Export::default()
                };
                let payload = prost::Message::encode_to_vec(&export);
                let signed = crate::exports::signed_exports::sign(signer.ca(), FactKind::Export, payload).unwrap();
                all.push(resource(Kind::Export, cluster, &format!("default/{name}"), &signed));
            }
        }
        for (name, ipv4) in [("default/a", "243.0.0.1"), ("default/b", "243.0.0.1"), ("default/b", "243.0.0.2")] {
            all.push(resource(Kind::Address, "", name, &Address { ipv4: ipv4.to_owned(), ipv6: String::new() }));
        }
        all
    });

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(64))]

        #[test]
        fn reading_what_changed_gives_the_same_as_reading_everything(
            steps in prop::collection::vec((any::<prop::sample::Index>(), 0..4, 0..40, 0..8_u64), 1..60),
        ) {
            let mut mirror = HubMirror { history_id: vec![1], ..HubMirror::default() };
            let mut facts = RemoteFacts::default();
            let mut now_ms = 0;
            for (chosen, deletes_at_zero, restores_at_zero, hours) in steps {
                let chosen = chosen.get(&RESOURCES).clone();
                let history_id = vec![mirror.history_id[0] + u8::from(restores_at_zero == 0)];
                let mut message = WatchResponse { revision: mirror.revision + 1, history_id, ..Default::default() };
                match deletes_at_zero {
                    0 => message.deleted.extend(chosen.key),
                    _ => message.put.push(chosen),
                }
                mirror.handle_message(message);
                now_ms += hours * HOUR_MS;

                let forgetful = RemoteFacts { last_read: LastRead::default(), ..facts.clone() };
                facts = import(&facts, &policy(), &mirror, now_ms);
                prop_assert_eq!(&facts, &import(&forgetful, &policy(), &mirror, now_ms));
            }
        }
    }
}
