//! Names and addresses that a new Service could have.
//!
//! Kubernetes continues to create Services while the agents are unavailable. A name or address that is missing from the
//! standby copy is therefore known to be outside the mesh only if no new Service is likely to have it.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use ipnet::IpNet;

use crate::client::resource_name::ResourceName;

/// Addresses that differ within this many leading bits are taken to come from different Service ranges.
const IPV4_RANGE_PREFIX: u8 = 16;
const IPV6_RANGE_PREFIX: u8 = 64;

/// The namespaces and address ranges of the known Services.
#[derive(Debug, Clone, Default)]
pub(super) struct Reserved {
    namespaces: BTreeSet<String>,
    /// For each range, the smallest network that contains its known addresses. The configured Service CIDR is not known,
    /// but it contains this network.
    networks: BTreeMap<IpNet, IpNet>,
}

impl Reserved {
    pub(super) fn add(&mut self, service: &api::discovery::Service) {
        self.namespaces.insert(service.namespace.clone());
        let addresses = service.cluster_addresses.iter().chain(&service.clusterset_addresses);
        for address in addresses.filter_map(|address| address.parse::<IpAddr>().ok()) {
            let network = self.networks.entry(range_of(address)).or_insert_with(|| address.into());
            while let Some(wider) = network.supernet().filter(|_| !network.contains(&address)) {
                *network = wider;
            }
        }
    }

    pub(super) fn contains(&self, resource: &ResourceName) -> bool {
        match resource {
            // A host without a dot is looked up in the client's namespace, but this one is the machine itself (RFC 6761).
            ResourceName::Service(name) if name.name() == "localhost" => false,
            ResourceName::Service(name) => self.namespaces.contains(name.namespace().as_str()),
            ResourceName::Address(address) => {
                self.networks.get(&range_of(*address)).is_some_and(|network| network.contains(address))
            }
        }
    }
}

fn range_of(address: IpAddr) -> IpNet {
    let prefix = if address.is_ipv4() { IPV4_RANGE_PREFIX } else { IPV6_RANGE_PREFIX };
    IpNet::new(address, prefix).map_or(address.into(), |range| range.trunc())
}
