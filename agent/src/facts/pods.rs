//! The numbers behind the addresses of other clusters' pods (ADR 50): the clusters' ranges of global numbers, and the numbers
//! that this cluster chooses itself. Both are kept on disk.

use std::collections::{BTreeMap, BTreeSet};

use api::trust::Export;
use imbl::OrdMap;
use mesh::CollectTree as _;
use mesh::model::{ClusterName, PodNumber, PodRange, ServiceName};

use super::mirror::HubMirror;
use crate::imports::AcceptedFacts;

/// Pods that are remembered; beyond, those that are gone are forgotten.
const MAX_REMEMBERED_PODS: usize = 65_536;

/// The numbers that this cluster has chosen, by [`key`]. A pod keeps its number as long as it is known.
pub(crate) type PodNumbers = OrdMap<String, PodNumber>;

/// The range of each cluster that has one, this cluster included.
pub(crate) type PodRanges = BTreeMap<ClusterName, PodRange>;

/// Identifies a pod.
pub(crate) fn key(cluster: &ClusterName, service: &ServiceName, pod: &str) -> String {
    format!("{cluster}/{service}/{pod}")
}

/// The service in a [`key`].
pub(crate) fn service_of(key: &str) -> Option<ServiceName> {
    let mut parts = key.split('/').skip(1);
    format!("{}/{}", parts.next()?, parts.next()?).parse().ok()
}

/// Returns the global number of a hostname in an export. `range` is the range of the exporting cluster.
pub(crate) fn global_number(range: Option<&PodRange>, export: &Export, hostname: &str) -> Option<PodNumber> {
    range?.number_at(*export.global_positions.get(hostname)?)
}

/// Returns the range of each member that has one. A member keeps its known range while the hub reports none, as after a
/// restore. No two members get the same range.
pub(super) fn follow_ranges<'a>(
    known: &PodRanges,
    members: impl Iterator<Item = &'a ClusterName>,
    mirror: &HubMirror,
) -> PodRanges {
    let mut confirmed = Vec::new();
    let mut new = Vec::new();
    let mut remembered = Vec::new();
    for cluster in members {
        let stated = mirror.member(cluster).and_then(|record| PodRange::new(record.pod_range?));
        match (stated, known.get(cluster)) {
            (Some(stated), Some(known)) if stated == *known => confirmed.push((cluster, stated)),
            (Some(stated), _) => new.push((cluster, stated)),
            (None, known) => remembered.extend(known.map(|known| (cluster, *known))),
        }
    }

    let mut taken = BTreeSet::new();
    let claims = [confirmed, new, remembered].concat().into_iter();
    claims.filter(|(_, range)| taken.insert(*range)).map(|(cluster, range)| (cluster.clone(), range)).collect_tree()
}

/// Whether [`assign_numbers`] can change anything for the exports of the `changed` services.
pub(super) fn need_numbers(numbers: &PodNumbers, accepted: &AcceptedFacts, changed: &BTreeSet<&ServiceName>) -> bool {
    changed.iter().any(|service| {
        accepted.members.iter().any(|(cluster, member)| {
            let Some(export) = member.exports.get(*service).map(|fact| &fact.value) else { return false };
            !export.global_positions.is_empty()
                || export.pods.iter().any(|pod| !numbers.contains_key(&key(cluster, service, &pod.name)))
        })
    })
}

/// Assigns a number to every pod of the accepted exports, outside the clusters' ranges. The search begins at the pod's
/// preferred number, so that a cluster which lost its state mostly assigns the same again.
pub(crate) fn assign_numbers(numbers: &PodNumbers, accepted: &AcceptedFacts, ranges: &PodRanges) -> PodNumbers {
    let mut present = BTreeMap::new();
    let mut global = BTreeSet::new();
    for (cluster, member) in &accepted.members {
        for (service, fact) in member.exports.iter().filter(|(_, fact)| fact.present) {
            for pod in &fact.value.pods {
                present.insert(key(cluster, service, &pod.name), PodNumber::preferred(cluster, service, &pod.name));
                global.extend(global_number(ranges.get(cluster), &fact.value, &pod.hostname));
            }
        }
    }

    let is_full = numbers.len() + present.len() > MAX_REMEMBERED_PODS;
    // A number that was chosen before a range was known can collide with a global address, which cannot change.
    let dropped =
        numbers.iter().filter(|(key, number)| global.contains(number) || (is_full && !present.contains_key(*key)));
    let mut numbers = dropped.fold(numbers.clone(), |kept, (key, _)| kept.without(key));

    let reserved: BTreeSet<PodRange> = ranges.values().copied().collect_tree();
    let mut taken: BTreeSet<PodNumber> = numbers.values().copied().collect_tree();
    for (key, preferred) in present {
        if numbers.contains_key(&key) {
            continue;
        }
        let mut unreserved = preferred.and_following().filter(|it| it.range().is_none_or(|it| !reserved.contains(&it)));
        numbers.extend(unreserved.find(|number| taken.insert(*number)).map(|number| (key, number)));
    }
    numbers
}

#[cfg(test)]
mod tests {
    use api::hub::{Cluster, Kind};

    use super::*;
    use crate::facts::tests::{mirror, resource};

    /// The ranges of `east` and `west` after the hub has stated these.
    fn followed(known: &[(&str, u32)], stated: &[(&str, u32)]) -> Vec<(String, u32)> {
        let known = known.iter().map(|(name, range)| (name.parse().unwrap(), PodRange::new(*range).unwrap())).collect();
        let record = |(name, range): &(&str, u32)| {
            resource(Kind::Cluster, name, "", &Cluster { pod_range: Some(*range), ..Cluster::default() })
        };
        let members: [ClusterName; 2] = ["east", "west"].map(|name| name.parse().unwrap());

        let ranges = follow_ranges(&known, members.iter(), &mirror(1, stated.iter().map(record).collect()));
        ranges.into_iter().map(|(name, range)| (name.to_string(), range.get())).collect()
    }

    #[test]
    fn a_range_outlasts_a_restore_and_has_one_owner() {
        let west = [("west".to_owned(), 7)];
        assert_eq!(followed(&[], &[("west", 7), ("north", 8), ("east", PodRange::COUNT)]), west);
        assert_eq!(followed(&[("west", 7), ("north", 8)], &[]), west);
        assert_eq!(followed(&[("west", 7)], &[("east", 7), ("west", 7)]), west);
        assert_eq!(followed(&[("east", 7)], &[("west", 7)]), west, "east has left");
    }
}
