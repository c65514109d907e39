//! What a backend of the Gateway API may lead to (ADR 31).

use std::collections::BTreeSet;
use std::net::IpAddr;

use serde::{Deserialize, Serialize};

use super::names::{Namespace, ServiceName};

/// A gateway lends its identity to the routes of all teams, so a backend reaches only the pods of its own namespace and
/// of those that agreed.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct BackendScope {
    /// For `kind: Hostname`: the host in the one namespace whose ServiceEntries may define it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub entry: Option<ServiceName>,
    /// The other namespaces that have endpoints of the backend, and that the route may reach.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub granted: BTreeSet<Namespace>,
}

/// Whether an address means the gateway's machine or its link, where a cloud has its metadata service.
pub fn is_node_local(address: IpAddr) -> bool {
    match address.to_canonical() {
        IpAddr::V4(address) => address.is_link_local() || address.is_unspecified(),
        IpAddr::V6(address) => address.is_unicast_link_local() || address.is_unspecified(),
    }
}
