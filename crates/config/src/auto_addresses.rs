//! Automatic addresses of hosts and Services without addresses: stable and unique.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

/// The ranges of automatic addresses: a /16 of class E, which few networks use, and a part of 2001:2::/48 (RFC 5180).
#[derive(Debug, Clone, Copy)]
pub(crate) enum AddressRange {
    /// Istio's ranges, for the hosts of ServiceEntries.
    Entries,
    /// For Services of a source in which no API server allocates cluster IPs.
    Services,
}

impl AddressRange {
    pub(crate) fn contains(self, address: IpAddr) -> bool {
        let slot = match address {
            IpAddr::V4(address) => address.to_ipv6_mapped().segments()[7],
            IpAddr::V6(address) => address.segments()[7],
        };
        addresses(self, slot).contains(&address)
    }
}

/// The last usable slot of a /16; the first and the last address are not used.
const MAX_SLOT: u16 = u16::MAX - 1;

/// Allocates an address of each family for every host. The search for a free slot starts at the host's hash, and hosts are
/// processed by name, so the order of the manifests does not matter and addresses are stable unless hashes collide.
pub(crate) fn allocate(
    range: AddressRange,
    hosts: &BTreeSet<&str>,
    taken: &BTreeSet<IpAddr>,
) -> BTreeMap<String, [IpAddr; 2]> {
    let mut used: BTreeSet<u16> = BTreeSet::new();
    let mut found = BTreeMap::new();
    for host in hosts {
        let mut slot = first_slot(host);
        let mut tries = 0;
        while used.contains(&slot) || addresses(range, slot).iter().any(|address| taken.contains(address)) {
            slot = next_slot(slot);
            tries += 1;
            // All slots are in use; requests reach such a host only by its name.
            if tries >= u32::from(MAX_SLOT) {
                return found;
            }
        }
        used.insert(slot);
        found.insert((*host).to_owned(), addresses(range, slot));
    }
    found
}

/// The addresses that decide whether a host can come or go without changing what [`allocate`] gives the others.
pub(crate) struct FirstChoice {
    /// The host gets these if nobody has them.
    pub(crate) own: [IpAddr; 2],
    /// Whoever has found the host's addresses in use has tried these next.
    pub(crate) following: [IpAddr; 2],
}

impl FirstChoice {
    pub(crate) fn of(range: AddressRange, host: &str) -> Self {
        let slot = first_slot(host);
        Self { own: addresses(range, slot), following: addresses(range, next_slot(slot)) }
    }
}

fn next_slot(slot: u16) -> u16 {
    if slot >= MAX_SLOT { 1 } else { slot + 1 }
}

fn addresses(range: AddressRange, slot: u16) -> [IpAddr; 2] {
    let [high, low] = slot.to_be_bytes();
    let (v4, v6) = match range {
        AddressRange::Entries => (240, 0xf0f0),
        AddressRange::Services => (241, 0xf1f1),
    };
    [Ipv4Addr::new(240, v4, high, low).into(), Ipv6Addr::new(0x2001, 2, 0, 0, 0, 0, v6, slot).into()]
}

/// FNV-1a, folded to 1 to [`MAX_SLOT`].
fn first_slot(host: &str) -> u16 {
    let hash = host
        .bytes()
        .fold(0xcbf2_9ce4_8422_2325_u64, |hash, byte| (hash ^ u64::from(byte)).wrapping_mul(0x0000_0100_0000_01b3));
    u16::try_from(hash % u64::from(MAX_SLOT)).unwrap_or(0) + 1
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_host_has_addresses_of_its_own() {
        let hosts: Vec<String> = (0..3000).map(|number| format!("host-{number}.example.com")).collect();
        let hosts: BTreeSet<&str> = hosts.iter().map(String::as_str).collect();
        let found = allocate(AddressRange::Entries, &hosts, &BTreeSet::new());
        let unique: BTreeSet<_> = found.values().flatten().collect();
        assert_eq!((found.len(), unique.len()), (3000, 6000));
        assert!(unique.iter().all(|address| match address {
            IpAddr::V4(address) => address.octets()[..2] == [240, 240],
            IpAddr::V6(address) => address.segments()[..3] == [0x2001, 2, 0],
        }));
    }

    #[test]
    fn an_address_in_use_is_not_allocated() {
        let hosts = BTreeSet::from(["a.example.com"]);
        let free = allocate(AddressRange::Entries, &hosts, &BTreeSet::new())["a.example.com"];
        let other = allocate(AddressRange::Entries, &hosts, &BTreeSet::from([free[0]]))["a.example.com"];
        assert_ne!(free, other);
    }
}
