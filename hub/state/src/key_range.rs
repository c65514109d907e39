//! Parts of a map of keys, found without a scan.

use std::collections::BTreeMap;
use std::ops::Bound;

use mesh::model::{ClusterName, ServiceName};

use crate::key::{Key, Kind};

/// The entries of one kind.
pub(crate) fn of_kind<V>(map: &BTreeMap<Key, V>, kind: Kind) -> impl Iterator<Item = (&Key, &V)> {
    starting_at(map, first_key(kind)).take_while(move |(key, _)| key.kind() == kind)
}

/// The exports of one cluster.
pub(crate) fn exports_of<'a, V>(
    map: &'a BTreeMap<Key, V>,
    cluster: &'a ClusterName,
) -> impl Iterator<Item = (&'a Key, &'a V)> {
    let first = first_service().map(|service| Key::Export(cluster.clone(), service));
    starting_at(map, first).take_while(move |(key, _)| matches!(key, Key::Export(exporter, _) if exporter == cluster))
}

/// Everything of one cluster, exports last.
pub(crate) fn of_cluster<'a, V>(
    map: &'a BTreeMap<Key, V>,
    cluster: &'a ClusterName,
) -> impl Iterator<Item = (&'a Key, &'a V)> {
    member_keys(cluster).into_iter().filter_map(|key| map.get_key_value(&key)).chain(exports_of(map, cluster))
}

/// The keys that describe a member itself.
pub(crate) fn member_keys(cluster: &ClusterName) -> [Key; 5] {
    [Key::Cluster, Key::Bundle, Key::Gateways, Key::Lease, Key::Drain].map(|key| key(cluster.clone()))
}

fn starting_at<V>(map: &BTreeMap<Key, V>, first: Option<Key>) -> impl Iterator<Item = (&Key, &V)> {
    map.range((first.map_or(Bound::Unbounded, Bound::Included), Bound::Unbounded))
}

/// No valid name sorts before `0`.
fn first_key(kind: Kind) -> Option<Key> {
    let cluster = ClusterName::new("0").ok()?;
    Some(match kind {
        Kind::Cluster => Key::Cluster(cluster),
        Kind::Bundle => Key::Bundle(cluster),
        Kind::Gateways => Key::Gateways(cluster),
        Kind::Export => Key::Export(cluster, first_service()?),
        Kind::Address => Key::Address(first_service()?),
        Kind::Lease => Key::Lease(cluster),
        Kind::Drain => Key::Drain(cluster),
    })
}

fn first_service() -> Option<ServiceName> {
    "0/0".parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ranges_begin_at_the_lowest_valid_name() {
        assert_eq!(first_key(Kind::Export).unwrap().to_string(), "export/0/0/0");
        for lower in '\0'..'0' {
            assert!(ClusterName::new(format!("{lower}a")).is_err());
            assert!(ServiceName::new("0".parse().unwrap(), format!("{lower}a")).is_err());
        }
    }
}
