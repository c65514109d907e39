//! The services and workloads that differ between two sources.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use config::LocalService;

use mesh::model::{Endpoint, ServiceName, changed_keys, changed_shared_keys};

use super::sources::Sources;
use crate::facts::pods;

/// What has to be put into the snapshot again.
#[derive(Debug, Default)]
pub(super) struct Changes {
    pub(super) services: BTreeSet<ServiceName>,
    /// The services among those whose exports in other clusters may have changed.
    pub(super) imports: BTreeSet<ServiceName>,
    /// Changed workloads, as `<namespace>/<name>`, including deleted workloads.
    pub(super) workloads: BTreeSet<String>,
    /// The workloads that have another configuration.
    pub(super) reconfigured: BTreeSet<String>,
}

impl Changes {
    /// It leaves out what changes with the users' objects, which their compiler reports.
    pub(super) fn between(before: &Sources, after: &Sources) -> Self {
        let mut changes = Self::default();
        changes.add_local(before, after);
        changes.add_remote(before, after);
        changes.add_positions(before, after);
        if concerns_everything(before, after) {
            let nothing = Sources::new(after.mesh.clone(), Arc::default());
            changes.add_local(&nothing, after);
            changes.add_remote(&nothing, after);
        }

        let allocated = [
            changed_shared_keys(&before.addresses, &after.addresses),
            changed_shared_keys(&before.content.addresses, &after.content.addresses),
        ];
        changes.services.extend(allocated.into_iter().flatten().cloned());
        changes
    }

    fn add_local(&mut self, before: &Sources, after: &Sources) {
        let (old, new) = (&before.content.local, &after.content.local);
        for name in changed_shared_keys(&old.services, &new.services) {
            self.services.insert(name.clone());
            let [old, new] = [old, new].map(|it| it.services.get(name).map(memberships).unwrap_or_default());
            self.workloads.extend(changed_keys(&old, &new).iter().map(|pod| format!("{}/{pod}", name.namespace())));
        }
        let workloads = [
            changed_shared_keys(&old.workloads, &new.workloads),
            changed_shared_keys(&old.unmeshed_workloads, &new.unmeshed_workloads),
            changed_keys(&before.registrations, &after.registrations),
        ];
        self.workloads.extend(workloads.into_iter().flatten().cloned());
    }

    fn add_positions(&mut self, before: &Sources, after: &Sources) {
        for name in changed_shared_keys(&before.global_positions, &after.global_positions) {
            self.services.insert(name.clone());
            let endpoints = after.content.local.services.get(name).into_iter().flat_map(|it| &it.endpoints);
            self.workloads.extend(endpoints.map(|endpoint| format!("{}/{}", name.namespace(), endpoint.name)));
        }
    }

    fn add_remote(&mut self, before: &Sources, after: &Sources) {
        self.imports.extend(after.accepted.changed_exports(&before.accepted).into_iter().cloned());
        self.services.extend(self.imports.iter().cloned());

        let numbered = changed_shared_keys(&before.pods, &after.pods);
        self.services.extend(numbered.into_iter().filter_map(|key| pods::service_of(key)));
    }
}

fn concerns_everything(before: &Sources, after: &Sources) -> bool {
    let old = &before.content;
    let new = &after.content;
    before.mesh != after.mesh
        || before.scope != after.scope
        || before.pod_ranges != after.pod_ranges
        || before.revocations != after.revocations
        || before.trust.revoked != after.trust.revoked
        || old.local.network != new.local.network
        || old.inventory.lost != new.inventory.lost
        // What a lost object may have guarded is decided from all objects.
        || (!new.inventory.lost.is_empty() && old.inventory.manifests != new.inventory.manifests)
}

/// Returns, for each workload of a service, everything that determines its exported ports and its global address.
/// Readiness affects neither, and is left out.
fn memberships(service: &LocalService) -> BTreeMap<&str, Vec<impl PartialEq>> {
    let mut all: BTreeMap<&str, Vec<_>> = BTreeMap::new();
    for Endpoint { name, ports, identity, unmeshed_identity, .. } in &service.endpoints {
        let hostname = service.names.pods.get(name).map(|names| &names.hostname).filter(|_| service.headless);
        let membership = (&service.export, &service.ports, ports, identity, unmeshed_identity, hostname);
        all.entry(name).or_default().push(membership);
    }
    all
}
