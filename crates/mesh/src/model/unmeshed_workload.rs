//! How the gateways of a cluster serve its unmeshed pods to remote clusters.

use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;

use crate::model::{UnmeshedWorkload, View};

/// Whether a gateway may dial an address that is given as a pod's. Users of a namespace write EndpointSlices, which
/// must not expose what only the gateway's own host reaches: its admin listener, or a cloud's metadata. Loopback
/// addresses are accepted only where gateways have such addresses, too.
pub fn may_dial_as_pod(view: &View, address: IpAddr) -> bool {
    may_gateways_dial(view.gateways.values().map(|gateway| gateway.hbone_address.ip()), address)
}

/// Whether gateways with these addresses may dial `address` as a pod's. This is the rule of [`may_dial_as_pod`], for a
/// caller that has no view.
pub fn may_gateways_dial(gateways: impl Iterator<Item = IpAddr>, address: IpAddr) -> bool {
    let address = address.to_canonical();
    let mut gateways = gateways.map(|gateway| gateway.to_canonical());
    let nobody = match address {
        IpAddr::V4(ip) => ip.is_link_local() || ip.is_unspecified() || ip.is_broadcast() || ip.is_multicast(),
        IpAddr::V6(ip) => ip.is_unicast_link_local() || ip.is_unspecified() || ip.is_multicast(),
    };
    !nobody && gateways.all(|gateway| gateway != address && (gateway.is_loopback() || !address.is_loopback()))
}

impl UnmeshedWorkload {
    /// Maps each port of the pod to the socket address to dial. `address` is one of the pod's addresses.
    pub fn ports_at(&self, address: IpAddr) -> BTreeMap<u16, SocketAddr> {
        let address = |number| (number, SocketAddr::new(address, number));
        self.workload.ports.iter().map(|port| address(port.number)).collect()
    }

    /// The view that the pod's sidecar would have: all that decisions on inbound connections need.
    pub fn view(&self, whole: &View) -> View {
        View {
            revision: whole.revision,
            mesh: whole.mesh.clone(),
            clusters: whole.clusters.clone(),
            revocations: whole.revocations.clone(),
            workload: Some(Arc::new(self.workload.clone())),
            ..View::default()
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::Mesh;
    use crate::model::LocalGateway;

    #[test]
    fn gateways_dial_pods_and_nothing_of_their_own_host() {
        let loopback = Mesh::east().view();
        let mut real = loopback.clone();
        let gateway = real.gateways["gateway-1"].as_ref();
        let gateway = LocalGateway { hbone_address: "10.0.0.2:15008".parse().unwrap(), ..gateway.clone() };
        real.gateways.insert("gateway-1".into(), Arc::new(gateway));
        for (address, on_loopback, on_network) in [
            ("10.0.0.20", true, true),
            ("fd00::20", true, true),
            ("127.0.1.20", true, false),
            ("::ffff:127.0.0.1", true, false),
            ("::1", true, false),
            ("127.0.0.2", false, false),
            ("10.0.0.2", true, false),
            ("::ffff:10.0.0.2", true, false),
            ("169.254.169.254", false, false),
            ("fe80::1", false, false),
            ("0.0.0.0", false, false),
            ("::", false, false),
            ("224.0.0.1", false, false),
            ("255.255.255.255", false, false),
        ] {
            let found = [&loopback, &real].map(|view| may_dial_as_pod(view, address.parse().unwrap()));
            assert_eq!(found, [on_loopback, on_network], "{address}");
        }
    }
}
