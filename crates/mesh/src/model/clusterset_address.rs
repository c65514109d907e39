//! Addresses that exist only in the mesh. No network has a server at them.

use std::collections::VecDeque;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::sync::Arc;

use imbl::OrdMap;
use ipnet::{Ipv4Net, Ipv6Net};

use super::difference::changed_shared_keys;
use super::names::ServiceName;
use super::services::Service;

/// 242.0.0.0/8 for the pods of other clusters, and 243.0.0.0/8 for services.
const RANGE_V4: Ipv4Net = Ipv4Net::new_assert(Ipv4Addr::new(242, 0, 0, 0), 7);
/// One /96 for services and one for the pods of other clusters.
const RANGE_V6: Ipv6Net = Ipv6Net::new_assert(Ipv6Addr::new(0xfd49, 0x5354, 0x484d, 0, 0, 0, 0, 0), 95);
/// How many withdrawn addresses a proxy remembers.
const REMEMBERED_MAX: usize = 1024;

/// Whether an address is in the ranges from which the hub and the agents allocate.
pub fn is_in_clusterset_range(address: IpAddr) -> bool {
    match address.to_canonical() {
        IpAddr::V4(address) => RANGE_V4.contains(&address),
        IpAddr::V6(address) => RANGE_V6.contains(&address),
    }
}

/// The clusterset addresses that services have lost, newest first. On Kubernetes they are cluster IPs, which no range
/// identifies, and applications keep using an address that they have resolved.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct WithdrawnAddresses(Arc<VecDeque<IpAddr>>);

impl WithdrawnAddresses {
    /// Adds the addresses that the services `before` had and the services `after` lack.
    pub fn note(&mut self, before: &OrdMap<ServiceName, Arc<Service>>, after: &OrdMap<ServiceName, Arc<Service>>) {
        for name in changed_shared_keys(before, after) {
            let [had, has] = [before, after].map(|all| all.get(name).map_or(&[][..], |it| &it.clusterset_addresses));
            for address in had.iter().filter(|address| !has.contains(address)) {
                let known = Arc::make_mut(&mut self.0);
                known.retain(|other| other != address);
                known.push_front(*address);
                known.truncate(REMEMBERED_MAX);
            }
        }
    }

    pub(crate) fn contains(&self, address: IpAddr) -> bool {
        self.0.contains(&address)
    }
}
