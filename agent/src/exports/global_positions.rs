//! Assigns each pod that needs a global address a position in the cluster's range of addresses (ADR 50). Pure.
//!
//! The signed exports are the only record of the positions, so all agents of the cluster agree on them.

use std::collections::{BTreeMap, BTreeSet};

use api::trust::{Export, Pod};
use mesh::CollectTree as _;
use mesh::model::{EXPORTED_PODS_MAX, Namespace, PodRange, ServiceName};

use super::GlobalPositions;

/// The value that is recorded for a hostname that could not be given a position.
pub(super) const NO_POSITION: u32 = 0;
/// Maximum number of positions for one namespace, so that it can take only about half of a range.
pub(super) const PER_NAMESPACE_MAX: usize = 1024;

/// The positions that are in use.
#[derive(Default)]
pub(super) struct Positions {
    taken: BTreeSet<u32>,
    counts: BTreeMap<Namespace, usize>,
}

impl Positions {
    pub(super) fn of(signed: &GlobalPositions) -> Self {
        let mut positions = Self::default();
        for (name, of_export) in signed {
            of_export.values().for_each(|position| positions.take(name, *position));
        }
        positions
    }

    /// Assigns positions to the `pods` of an export, and returns them by hostname. A hostname keeps the position that
    /// it has in the `previous` version, even while its pod is gone, unless the export has no room for it.
    pub(super) fn assign(
        &mut self,
        service: &ServiceName,
        pods: &[Pod],
        previous: Option<&Export>,
    ) -> BTreeMap<String, u32> {
        let known = previous.iter().flat_map(|it| &it.global_positions).filter(|(_, at)| **at != NO_POSITION);
        let mut known: BTreeMap<&String, u32> = known.map(|(hostname, at)| (hostname, *at)).collect_tree();
        let hostnames: BTreeSet<&String> =
            pods.iter().map(|it| &it.hostname).filter(|it| !it.is_empty()).collect_tree();

        let mut assigned = BTreeMap::new();
        for hostname in hostnames {
            let position = known.remove(hostname).unwrap_or_else(|| self.take_free(service, hostname));
            assigned.insert(hostname.clone(), position);
        }

        let room = EXPORTED_PODS_MAX.saturating_sub(assigned.len());
        assigned.extend(known.into_iter().take(room).map(|(hostname, position)| (hostname.clone(), position)));
        assigned
    }

    fn take_free(&mut self, service: &ServiceName, hostname: &str) -> u32 {
        if self.counts.get(service.namespace()).is_some_and(|count| *count >= PER_NAMESPACE_MAX) {
            return NO_POSITION;
        }

        let position =
            PodRange::positions(service, hostname).find(|it| !self.taken.contains(it)).unwrap_or(NO_POSITION);
        self.take(service, position);
        position
    }

    fn take(&mut self, service: &ServiceName, position: u32) {
        if position != NO_POSITION && self.taken.insert(position) {
            *self.counts.entry(service.namespace().clone()).or_default() += 1;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Signs the export of a service with the pods of these ordinals, and returns its positions.
    fn publish(
        signed: &mut GlobalPositions,
        service: &str,
        ordinals: impl IntoIterator<Item = usize>,
    ) -> BTreeMap<String, u32> {
        let name: ServiceName = service.parse().unwrap();
        let pod = |ordinal| Pod { name: format!("db-{ordinal}"), hostname: format!("db-{ordinal}"), group: 0 };
        let pods = Vec::from_iter(ordinals.into_iter().map(pod));

        let previous = signed.get(&name).map(|it| Export { global_positions: it.clone(), ..Export::default() });
        let global_positions = Positions::of(signed).assign(&name, &pods, previous.as_ref());
        signed.insert(name, global_positions.clone());
        global_positions
    }

    #[test]
    fn a_hostname_keeps_its_position_while_its_pod_is_gone_and_others_fill_the_range() {
        let mut signed = GlobalPositions::new();
        let first = publish(&mut signed, "shop/db", 0..3);
        assert_eq!(publish(&mut signed, "shop/db", []), first);

        for service in 0..9 {
            publish(&mut signed, &format!("team-{service}/db"), 0..256);
        }
        let all = Vec::from_iter(signed.values().flat_map(|it| it.values()).filter(|it| **it != NO_POSITION));
        assert_eq!((all.len(), BTreeSet::from_iter(all).len()), (2032, 2032));

        let grown = publish(&mut signed, "shop/db", 0..4);
        assert_eq!(grown, first.into_iter().chain([("db-3".to_owned(), NO_POSITION)]).collect());

        signed.remove(&"team-0/db".parse::<ServiceName>().unwrap());
        assert_ne!(publish(&mut signed, "shop/db", 0..4)["db-3"], NO_POSITION);
    }

    #[test]
    fn one_namespace_cannot_take_the_whole_range() {
        let mut signed = GlobalPositions::new();
        for round in 0..40 {
            let churned = publish(&mut signed, &format!("noisy/db-{}", round % 10), round * 200..round * 200 + 200);
            assert!(churned.len() <= EXPORTED_PODS_MAX);
        }

        assert!(publish(&mut signed, "shop/db", 0..256).values().all(|position| *position != NO_POSITION));
    }
}
