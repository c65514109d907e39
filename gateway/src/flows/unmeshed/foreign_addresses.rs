//! The client addresses that belong to no pod, such as a node's on an overlay network. Their connections are not held. Pure.
//!
//! One hold proves too little, because a pod can end before its address is listed. An address is foreign once it also
//! connects again while no pod is starting.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::time::Duration;

use mesh::model::{ClientLookup, Unidentified};
use tokio::time::Instant;

/// How long an address is remembered after it was last unknown.
const MEMORY: Duration = Duration::from_hours(1);
/// The most addresses that are remembered: as many as a cluster can have nodes, in two IP families.
const ADDRESSES_MAX: usize = 10_000;

#[derive(Default)]
pub(super) struct ForeignAddresses(BTreeMap<IpAddr, Memory>);

struct Memory {
    evidence: Evidence,
    expires_at: Instant,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Evidence {
    /// It was still unknown at the end of a hold.
    OneHold,
    /// A later connection came from it, and no pod could explain that.
    Confirmed,
}

impl ForeignAddresses {
    /// Takes the first answer for a new connection, and returns whether it is not worth waiting for another.
    pub(super) fn handle_new_connection(&mut self, address: IpAddr, lookup: &ClientLookup, now: Instant) -> bool {
        let Some(memory) = self.0.get_mut(&address).filter(|it| now < it.expires_at) else { return false };

        match lookup {
            Err(Unidentified::UnknownAddress) => {
                *memory = Memory { evidence: Evidence::Confirmed, expires_at: now + MEMORY };
                true
            }
            Err(Unidentified::StartingPods | Unidentified::StalePods | Unidentified::NoAgent) => {
                memory.evidence == Evidence::Confirmed
            }
            _ => {
                self.0.remove(&address);
                false
            }
        }
    }

    /// Takes the last answer for a connection that was held.
    pub(super) fn handle_end_of_hold(&mut self, address: IpAddr, lookup: &ClientLookup, now: Instant) {
        if *lookup != Err(Unidentified::UnknownAddress) {
            return;
        }

        if self.0.len() >= ADDRESSES_MAX {
            self.0.retain(|_, it| now < it.expires_at);
        }
        if self.0.len() < ADDRESSES_MAX && self.0.get(&address).is_none_or(|it| it.expires_at <= now) {
            self.0.insert(address, Memory { evidence: Evidence::OneHold, expires_at: now + MEMORY });
        }
    }
}

#[cfg(test)]
mod tests {
    use Unidentified::{MeshedPod, StalePods, StartingPods, UnknownAddress};

    use super::*;

    const ADDRESS: IpAddr = IpAddr::V4(std::net::Ipv4Addr::new(10, 1, 0, 0));

    #[test]
    fn an_address_is_foreign_once_no_pod_can_explain_its_second_connection() {
        // The last answer of a hold, the first answers of later connections, and whether the last of those is foreign.
        let cases: [(_, &[_], _); 7] = [
            (UnknownAddress, &[UnknownAddress], true),
            (StartingPods, &[UnknownAddress], false),
            (StalePods, &[UnknownAddress], false),
            (UnknownAddress, &[StartingPods], false),
            (UnknownAddress, &[UnknownAddress, StartingPods], true),
            (UnknownAddress, &[UnknownAddress, StalePods], true),
            (UnknownAddress, &[UnknownAddress, MeshedPod, UnknownAddress], false),
        ];
        for (held, later, expected) in cases {
            let (mut addresses, now) = (ForeignAddresses::default(), Instant::now());
            addresses.handle_end_of_hold(ADDRESS, &Err(held), now);

            let verdicts =
                Vec::from_iter(later.iter().map(|why| addresses.handle_new_connection(ADDRESS, &Err(*why), now)));
            assert_eq!(verdicts.last(), Some(&expected), "{held:?} {later:?}");
            assert!(!addresses.handle_new_connection(ADDRESS, &Err(UnknownAddress), now + MEMORY));
        }
    }
}
