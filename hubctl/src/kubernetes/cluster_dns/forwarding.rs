//! What the cluster's DNS forwards to the DNS shim.

use mesh::model::CLUSTERSET_ZONE;

/// The zones that are forwarded to the DNS shim, and the shim's address.
#[derive(Debug, Clone, Copy)]
pub(super) struct Forwarding<'a> {
    /// The cluster IP of the Service `dns`.
    pub(super) shim: &'a str,
    /// The `hostNames` of the cluster's ClusterTrafficPolicies. DNS servers forward only zones, so each name is
    /// forwarded as a zone.
    pub(super) host_names: &'a [String],
}

impl<'a> Forwarding<'a> {
    /// Forwards only `clusterset.local`.
    pub(super) fn to(shim: &'a str) -> Self {
        Self { shim, host_names: &[] }
    }

    /// Returns all forwarded zones: `clusterset.local`, followed by the host names.
    pub(super) fn zones(self) -> Vec<&'a str> {
        std::iter::once(CLUSTERSET_ZONE).chain(self.host_names.iter().map(String::as_str)).collect()
    }
}
