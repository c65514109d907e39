//! Unmeshed pods that gateways serve: those of exports that allow it.

use std::collections::BTreeSet;

use mesh::model::{SpiffeId, TrustDomain};

use super::cluster::{LocalCluster, Unmeshed};

/// Removes unmeshed pods and identities that no export allows: slices add them for all unmeshed pods.
pub(super) fn retain_allowed(local: &mut LocalCluster, trust_domain: &TrustDomain) {
    let mut allowed = BTreeSet::new();
    for name in &local.services.keys().cloned().collect::<Vec<_>>() {
        let service = &mut local.services[name];
        let unmeshed = service.export.as_ref().map(|export| &export.unmeshed);
        let Some(Unmeshed::Allow(account)) = unmeshed else {
            service.endpoints.iter_mut().for_each(|endpoint| endpoint.unmeshed_identity = None);
            continue;
        };
        let named = account.as_ref().map(|account| {
            SpiffeId::new(trust_domain.clone(), name.namespace().clone(), account.as_str())
                .map_err(|error| local.problems.push(format!("ServiceExport {name}: {account:?}: {error}")))
                .ok()
        });
        for endpoint in service.endpoints.iter_mut().filter(|endpoint| endpoint.identity.is_none()) {
            if let Some(named) = &named {
                endpoint.unmeshed_identity.clone_from(named);
            }
            if endpoint.unmeshed_identity.is_some() {
                let key = format!("{}/{}", name.namespace(), endpoint.name);
                // For a pod with both IP families, the same address that others connect to.
                if let Some(workload) = local.unmeshed_workloads.get_mut(&key) {
                    workload.address = endpoint.address;
                }
                allowed.insert(key);
            }
        }
    }
    let all = std::mem::take(&mut local.unmeshed_workloads);
    local.unmeshed_workloads = all.into_iter().filter(|(key, _)| allowed.contains(key)).collect();
}
