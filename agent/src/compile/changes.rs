//! The services and workloads that differ between two sources.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use config::LocalCluster;
use config::incremental::{affects_configuration, changes_owners_of_backends};
use mesh::model::{Endpoint, ServiceName, changed_keys, changed_shared_keys};

use super::sources::Sources;

/// What has to be compiled again.
#[derive(Debug, Default)]
pub(super) struct Changes {
    pub(super) services: BTreeSet<ServiceName>,
    /// Changed workloads, as `<namespace>/<name>`, including deleted workloads.
    pub(super) workloads: BTreeSet<String>,
    /// Whether any route came, went or changed.
    pub(super) has_routes: bool,
}

impl Changes {
    /// `None` if configuration other than routes changed, or a service, an export or a cluster came or went.
    pub(super) fn between(before: &Sources, after: &Sources) -> Option<Self> {
        let (old, new) = (&before.content.inventory, &after.content.inventory);
        if before.mesh != after.mesh || !old.is_configured_like_except_routes(new) {
            return None;
        }
        if before.revocations != after.revocations || before.trust.revoked != after.trust.revoked {
            return None;
        }
        let mut changes = Self { has_routes: old.manifests != new.manifests, ..Self::default() };
        changes.add_local(before, after)?;
        changes.add_remote(before, after)?;
        let addresses = [
            changed_keys(&before.addresses, &after.addresses),
            changed_keys(&before.content.addresses, &after.content.addresses),
        ];
        changes.services.extend(addresses.into_iter().flatten().cloned());
        Some(changes)
    }

    fn add_local(&mut self, before: &Sources, after: &Sources) -> Option<()> {
        let (old, new) = (&before.content.local, &after.content.local);
        if changes_owners_of_backends(&after.content.inventory, old, new) {
            return None;
        }
        for name in changed_shared_keys(&old.services, &new.services) {
            let (old, new) = (&old.services.get(name)?.endpoints, &new.services.get(name)?.endpoints);
            if affects_configuration(&after.content.inventory.manifests, name, old, new) {
                return None;
            }
            self.services.insert(name.clone());
            let (old, new) = (memberships(old), memberships(new));
            self.workloads.extend(changed_keys(&old, &new).iter().map(|pod| format!("{}/{pod}", name.namespace())));
        }
        let workloads = [
            changed_shared_keys(&old.workloads, &new.workloads),
            changed_shared_keys(&old.unmeshed_workloads, &new.unmeshed_workloads),
            changed_keys(&before.registrations, &after.registrations),
        ];
        self.workloads.extend(workloads.into_iter().flatten().cloned());
        let pods = changed_shared_keys(&old.pods, &new.pods).into_iter();
        self.workloads.extend(pods.filter(|key| proxy_of(old, key) != proxy_of(new, key)).cloned());
        Some(())
    }

    fn add_remote(&mut self, before: &Sources, after: &Sources) -> Option<()> {
        let (old, new, own) = (&before.accepted.members, &after.accepted.members, &after.mesh.cluster);
        if !old.keys().eq(new.keys()) {
            return None;
        }
        for (old, new) in old.values().zip(new.values()).filter(|(old, new)| !Arc::ptr_eq(old, new)) {
            if !old.offered_to(own).map(as_configured).eq(new.offered_to(own).map(as_configured)) {
                return None;
            }
            self.services.extend(changed_keys(&old.exports, &new.exports).into_iter().cloned());
        }
        if before.pods != after.pods {
            let exports = new.values().flat_map(|member| member.offered_to(own));
            self.services.extend(exports.filter(|(_, export)| !export.pods.is_empty()).map(|(name, _)| name.clone()));
        }
        Some(())
    }
}

/// The endpoints of each workload. Policies that target the service and its export apply to it, ready or not.
fn memberships(endpoints: &[Endpoint]) -> BTreeMap<&str, Vec<Endpoint>> {
    let mut all: BTreeMap<&str, Vec<Endpoint>> = BTreeMap::new();
    for endpoint in endpoints {
        all.entry(&endpoint.name).or_default().push(Endpoint { ready: true, ..endpoint.clone() });
    }
    all
}

/// What of an export the compiled configuration depends on.
fn as_configured<'a>((name, export): (&'a ServiceName, &'a api::trust::Export)) -> (&'a ServiceName, u64, &'a str) {
    (name, export.created_at, &export.traffic_distribution)
}

/// What a workload's configuration takes from its pod directly: whether it has a sidecar, and the settings of its proxy.
fn proxy_of<'a>(local: &'a LocalCluster, key: &str) -> (bool, Option<&'a str>) {
    local.pods.get(key).map_or((false, None), |pod| (pod.has_sidecar, pod.proxy_config.as_deref()))
}
