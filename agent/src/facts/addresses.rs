//! The clusterset addresses that this cluster uses. Pure.
//!
//! Addresses are unsigned, and they decide where clients connect: a known one never changes, and a new one must be in the
//! range that no network uses and belong to no other service. So the hub cannot redirect a name, or the address of another
//! service, to a destination of its choice.

use std::collections::BTreeSet;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

use api::hub::Address;
use imbl::{OrdMap, OrdSet};
use mesh::model::{ServiceName, changed_shared_keys};
use prost::Message;
use serde::{Deserialize, Serialize};

use super::mirror::HubMirror;
use crate::imports::AcceptedFacts;

/// Longer than clients keep answers of DNS, and shorter than the day after which the hub may hand an address out again.
const FORGET_AFTER_MS: u64 = 12 * 3_600_000;
/// 243.0.0.0/8 (class E) and fd49:5354:484d::/96, from which the hub allocates.
const IPV4_RANGE: Ipv4Addr = Ipv4Addr::new(243, 0, 0, 0);
const IPV6_RANGE: Ipv6Addr = Ipv6Addr::new(0xfd49, 0x5354, 0x484d, 0, 0, 0, 0, 0);

/// The addresses of each service.
pub(crate) type Addresses = OrdMap<ServiceName, Vec<IpAddr>>;

/// The content of `state/unused-addresses.json`.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct UnusedAddresses {
    /// Since when a service is neither imported nor shown by the hub, in Unix milliseconds.
    since_ms: OrdMap<ServiceName, u64>,
}

impl UnusedAddresses {
    /// Notes for each of `services` whether its address is used.
    pub(super) fn update(
        &mut self,
        known: &Addresses,
        services: &BTreeSet<ServiceName>,
        accepted: &AcceptedFacts,
        mirror: &HubMirror,
        now_ms: u64,
    ) {
        for name in services {
            let is_imported = || accepted.members.values().any(|it| it.exports.get(name).is_some_and(|it| it.present));
            if known.contains_key(name) && mirror.address(&name.to_string()).is_none() && !is_imported() {
                self.since_ms.entry(name.clone()).or_insert(now_ms);
            } else {
                self.since_ms.remove(name);
            }
        }
    }

    /// Removes the addresses that have been unused for long.
    pub(super) fn expire(&mut self, known: &mut Addresses, now_ms: u64) {
        let unused = self.since_ms.clone();
        for (name, _) in unused.iter().filter(|(_, since_ms)| now_ms.saturating_sub(**since_ms) >= FORGET_AFTER_MS) {
            self.since_ms.remove(name);
            known.remove(name);
        }
    }
}

/// The addresses of all services as a set, so that a new one is not compared with each.
#[derive(Debug, Clone, Default)]
pub(super) struct TakenAddresses {
    /// What the set was made from.
    known: Addresses,
    set: OrdSet<IpAddr>,
}

impl TakenAddresses {
    /// Continues with other addresses.
    fn follow(&mut self, known: &Addresses) {
        let before = std::mem::replace(&mut self.known, known.clone());
        let changed = changed_shared_keys(&before, known);

        for address in changed.iter().filter_map(|name| before.get(*name)).flatten() {
            self.set.remove(address);
        }
        self.set.extend(changed.iter().filter_map(|name| known.get(*name)).flatten().copied());
    }
}

/// Adds the addresses of those `services` that have none.
pub(super) fn add_new(
    known: &mut Addresses,
    taken: &mut TakenAddresses,
    services: &BTreeSet<ServiceName>,
    mirror: &HubMirror,
) {
    taken.follow(known);

    let mut spares = (1..0xff_ffff).rev().map(numbered);
    for name in services {
        let resource = mirror.address(&name.to_string()).filter(|_| !known.contains_key(name));
        let Some(address) = resource.and_then(|it| Address::decode(it.value.as_slice()).ok()) else { continue };
        let texts = [address.ipv4, address.ipv6];
        let offered: Vec<IpAddr> = texts.iter().filter_map(|text| text.parse().ok()).filter(is_in_range).collect();
        if offered.is_empty() {
            continue;
        }

        // A restored hub hands out again what it allocated after the backup. An address never leaves the cluster, so one
        // from the far end of the range serves as well.
        let mut candidates = std::iter::once(offered).chain(&mut spares);
        let Some(free) = candidates.find(|it| !it.iter().any(|address| taken.set.contains(address))) else { continue };
        taken.set.extend(free.iter().copied());
        known.insert(name.clone(), free);
    }
    taken.known = known.clone();
}

fn numbered(number: u32) -> Vec<IpAddr> {
    vec![(IPV4_RANGE | Ipv4Addr::from(number)).into(), (IPV6_RANGE | Ipv6Addr::from(u128::from(number))).into()]
}

fn is_in_range(address: &IpAddr) -> bool {
    match address {
        IpAddr::V4(address) => address.octets()[0] == IPV4_RANGE.octets()[0],
        IpAddr::V6(address) => address.segments()[..6] == IPV6_RANGE.segments()[..6],
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::facts::tests::{good, mirror};
    use crate::facts::{RemoteFacts, import};
    use crate::imports::tests::{Signer, policy};

    #[test]
    fn an_address_is_forgotten_half_a_day_after_its_last_export() {
        let west = Signer::new("west");
        let mut facts = import(&RemoteFacts::default(), &policy(), &good(&west), 0);
        let mut known_at = |resources, now_ms| {
            facts = import(&facts, &policy(), &mirror(11, resources), now_ms);
            facts.hub_facts.addresses.len()
        };
        for now_ms in [0, FORGET_AFTER_MS] {
            assert_eq!(
                known_at(vec![west.bundle(1), west.export(6)], now_ms),
                1,
                "withholding the address is not enough"
            );
        }
        let later = [FORGET_AFTER_MS, 2 * FORGET_AFTER_MS - 1, 2 * FORGET_AFTER_MS];
        assert_eq!(later.map(|now_ms| known_at(Vec::new(), now_ms)), [1, 1, 0]);
    }
}
