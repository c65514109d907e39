//! The virtual addresses of the pods of headless exports (ADR 50).
//!
//! A pod's addresses are derived from a number. A *global* number comes from the range that the hub has given the pod's
//! cluster, so it is the same everywhere. Any other number is chosen by each importer.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

use ipnet::{IpNet, Ipv4Net, Ipv6Net};
use serde::{Deserialize, Serialize};

use super::names::{ClusterName, ServiceName};

/// The address of number 0 in each family.
const BASE_V4: Ipv4Addr = Ipv4Addr::new(242, 0, 0, 0);
const BASE_V6: Ipv6Addr = Ipv6Addr::new(0xfd49, 0x5354, 0x484d, 0, 0, 1, 0, 0);
const NUMBER_MAX: u32 = (1 << 24) - 1;
/// The first global number. The numbers from here on are divided into the ranges of clusters.
const FIRST_GLOBAL: u32 = 1 << 23;

/// The networks that contain all global addresses.
pub const GLOBAL_POD_NETWORKS: [IpNet; 2] = [
    IpNet::V4(Ipv4Net::new_assert(Ipv4Addr::new(242, 128, 0, 0), 9)),
    IpNet::V6(Ipv6Net::new_assert(Ipv6Addr::new(0xfd49, 0x5354, 0x484d, 0, 0, 1, 0x80, 0), 105)),
];

/// The number from which a pod's virtual addresses are derived.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct PodNumber(u32);

impl PodNumber {
    /// Validates a pod number. Returns `None` for 0, and for a number that is too large to have an address.
    pub fn new(number: u32) -> Option<Self> {
        (1..=NUMBER_MAX).contains(&number).then_some(Self(number))
    }

    /// Returns the number behind a virtual address of either IP family, or `None` for any other address.
    pub fn of_address(address: IpAddr) -> Option<Self> {
        match address.to_canonical() {
            IpAddr::V4(address) => Self::new(address.to_bits().checked_sub(BASE_V4.to_bits())?),
            IpAddr::V6(address) => Self::new(address.to_bits().checked_sub(BASE_V6.to_bits())?.try_into().ok()?),
        }
    }

    /// Returns the number that every cluster tries first for a pod that has no global number.
    pub fn preferred(cluster: &ClusterName, service: &ServiceName, pod: &str) -> Self {
        Self(position_of(&format!("{cluster}/{service}/{pod}"), NUMBER_MAX) + 1)
    }

    /// Iterates over all numbers, beginning with this one and wrapping around.
    pub fn and_following(self) -> impl Iterator<Item = Self> {
        (self.0..=NUMBER_MAX).chain(1..self.0).map(Self)
    }

    /// Returns the number as an integer, for protocol messages.
    pub fn get(self) -> u32 {
        self.0
    }

    /// Returns the number's offset in the upper half, from which global numbers come, or `None` in the lower half.
    pub fn global_offset(self) -> Option<u32> {
        self.0.checked_sub(FIRST_GLOBAL)
    }

    /// Returns the range that contains the number, whether or not the range is assigned to a cluster. `None` if the
    /// number is below all ranges.
    pub fn range(self) -> Option<PodRange> {
        Some(PodRange(self.global_offset()? / PodRange::SIZE))
    }

    /// Returns the pod's virtual addresses: IPv4 in 242.0.0.0/8, and IPv6 in fd49:5354:484d:0:0:1::/96.
    pub fn addresses(self) -> [IpAddr; 2] {
        [(BASE_V4 | Ipv4Addr::from(self.0)).into(), (BASE_V6 | Ipv6Addr::from(u128::from(self.0))).into()]
    }
}

/// The range of global pod numbers that the hub assigns to one cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct PodRange(u32);

impl PodRange {
    /// How many clusters can have a range.
    pub const COUNT: u32 = 4096;
    /// How many numbers a range contains.
    const SIZE: u32 = FIRST_GLOBAL / Self::COUNT;

    /// Returns the range with this index, or `None` if there is no such range.
    pub fn new(range: u32) -> Option<Self> {
        (range < Self::COUNT).then_some(Self(range))
    }

    /// Iterates over all ranges in a cluster's order of preference. The order is derived from the cluster's name, so a
    /// cluster that joins again, or whose hub was restored, nearly always gets the same range.
    pub fn candidates(cluster: &ClusterName) -> impl Iterator<Item = Self> {
        rotated(cluster.as_str(), Self::COUNT).map(Self)
    }

    /// Iterates over all usable positions within a range, in a pod's order of preference.
    pub fn positions(service: &ServiceName, hostname: &str) -> impl Iterator<Item = u32> + use<> {
        rotated(&format!("{service}/{hostname}"), Self::SIZE).filter(|position| is_usable(*position))
    }

    /// Returns the range's index, for protocol messages.
    pub fn get(self) -> u32 {
        self.0
    }

    /// Returns the number at a position in the range, or `None` if the position is not usable. No position leads
    /// outside the range, so a cluster cannot claim another cluster's address.
    pub fn number_at(self, position: u32) -> Option<PodNumber> {
        let is_valid = self.0 < Self::COUNT && position < Self::SIZE && is_usable(position);
        is_valid.then(|| PodNumber(FIRST_GLOBAL + self.0 * Self::SIZE + position))
    }
}

/// Whether a position may be given to a pod. Some programs reject IPv4 addresses that end in 0 or 255.
fn is_usable(position: u32) -> bool {
    !matches!(position % 256, 0 | 255)
}

/// Iterates over the numbers below `count`, beginning at the hash of `key` and wrapping around.
fn rotated(key: &str, count: u32) -> impl Iterator<Item = u32> + use<> {
    let first = position_of(key, count);
    (first..count).chain(0..first)
}

/// Hashes `key` with FNV-1a to a number below `count`. The hash must not change, because released addresses depend on
/// it.
fn position_of(key: &str, count: u32) -> u32 {
    let step = |hash: u64, byte: u8| (hash ^ u64::from(byte)).wrapping_mul(0x0000_0100_0000_01b3);
    let hash = key.bytes().fold(0xcbf2_9ce4_8422_2325_u64, step);
    u32::try_from(hash % u64::from(count)).unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_number_gives_one_address_of_each_family_and_back() {
        let number = PodNumber::new(0x01_02_03).unwrap();
        assert_eq!(number.addresses().map(|it| it.to_string()), ["242.1.2.3", "fd49:5354:484d::1:1:203"]);
        assert_eq!(number.addresses().map(PodNumber::of_address), [Some(number); 2]);

        for other in ["242.0.0.0", "243.0.0.1", "10.0.0.1", "fd49:5354:484d::1", "fd49:5354:484d::2:0:1", "fe80::1"] {
            assert_eq!(PodNumber::of_address(other.parse().unwrap()), None, "{other}");
        }
    }

    #[test]
    fn no_position_leads_outside_its_range() {
        for range in [0, 7, PodRange::COUNT - 1].map(PodRange) {
            let numbers =
                Vec::from_iter((0..3 * PodRange::SIZE).chain([u32::MAX]).filter_map(|it| range.number_at(it)));
            assert_eq!(numbers.len(), PodRange::positions(&"shop/db".parse().unwrap(), "db-0").count());
            assert_eq!(numbers.len(), 2032);

            for number in numbers {
                assert_eq!(number.range(), Some(range));
                assert!(number.addresses().iter().zip(GLOBAL_POD_NETWORKS).all(|(it, network)| network.contains(it)));
            }
        }
    }
}
