//! Whether a client may appear to the application with the global address that it names (ADR 50).

use super::index;
use crate::model::{Import, PodNumber, Service, SpiffeId, View};

/// Whether the pod with this number has the identity `peer`, according to the local cluster's endpoints or the signed
/// export of the peer's own cluster. The view must contain the services at the number's address.
pub fn is_number_of(view: &View, number: PodNumber, peer: &SpiffeId) -> bool {
    let [address, _] = number.addresses();
    let lists_peer = |import: &Import| {
        import.pods.iter().any(|pod| pod.addresses.contains(&address) && pod.group.service_account == peer.account())
    };
    let is_remote_pod = |service: &Service| {
        let is_of_peer = |name| view.clusters.get(name).is_some_and(|it| it.trust_domain == *peer.trust_domain());
        service.imports.iter().any(|(cluster, import)| is_of_peer(cluster) && lists_peer(import))
    };
    let is_local_pod = |service: &Service| {
        service.endpoints.iter().any(|it| it.pod_number == Some(number) && it.identity.as_ref() == Some(peer))
    };

    let mut services = index::services_at(view, address).filter(|it| it.name.namespace() == peer.namespace());
    services.any(|service| is_remote_pod(service) || is_local_pod(service))
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::fixture::{Mesh, cluster, service};
    use crate::model::{GroupKey, ImportPod};

    #[test]
    fn a_number_counts_only_for_the_identity_that_its_own_cluster_gave_it() {
        let [local, remote, unknown] = [0x80_0001, 0x80_0801, 0x80_0802].map(|it| PodNumber::new(it).unwrap());
        let mut view = Mesh::east().local("db", 1).import("db", "west", 1).import("db", "north", 1).view();
        let db = Arc::make_mut(view.services.get_mut(&service("db")).unwrap());
        db.endpoints[0].pod_number = Some(local);
        let own = db.endpoints[0].identity.clone().unwrap();
        let group = Arc::new(GroupKey { service_account: "db".to_owned(), ..GroupKey::default() });
        let pod = ImportPod { name: "db-0".to_owned(), hostname: None, addresses: remote.addresses().into(), group };
        db.imports.get_mut(&cluster("west")).unwrap().pods.push(pod);

        let id = |path: &str| format!("spiffe://{path}").parse::<SpiffeId>().unwrap();
        assert!(is_number_of(&view, local, &own));
        assert!(is_number_of(&view, remote, &id("west.demo/ns/default/sa/db")));

        for (number, peer) in [
            (remote, own.clone()),
            (remote, id("north.demo/ns/default/sa/db")),
            (remote, id("west.demo/ns/other/sa/db")),
            (remote, id("west.demo/ns/default/sa/web")),
            (local, id("west.demo/ns/default/sa/db")),
            (local, id("east.demo/ns/default/sa/other")),
            (unknown, id("west.demo/ns/default/sa/db")),
        ] {
            assert!(!is_number_of(&view, number, &peer), "{number:?} {peer}");
        }
    }
}
