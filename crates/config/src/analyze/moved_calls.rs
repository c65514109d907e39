//! AuthorizationPolicies that would deny the calls of another cluster once they move here.

use std::collections::BTreeMap;

use mesh::model::{ClusterMode, ClusterName, ClusterTraffic, Endpoint, SYSTEM_NAMESPACE, ServiceName};
use mesh::request::{ClusterAccess, Move};

use super::findings::Findings;
use crate::compile::configured::Configured;
use crate::finding::codes;
use crate::resolve::addresses::own_workload_key;
use crate::resolve::input::Input;
use crate::resolve::local::LocalCluster;

/// The service account of the east-west gateways.
const GATEWAY_ACCOUNT: &str = "gateway";

const HINT: &str = "allow these callers from every cluster, with a principal such as */ns/<namespace>/sa/<name> or with \
    serviceAccounts; to keep the calls in their cluster, use a ClusterTrafficPolicy with mode local-only";

/// The Services that a cluster has itself, and also exports or imports.
pub(super) struct SharedServices {
    cluster: ClusterName,
    pub(super) access: ClusterAccess,
    /// The clusters that calls can go to, for each Service whose calls can leave this cluster.
    destinations: BTreeMap<ServiceName, Vec<ClusterName>>,
}

impl SharedServices {
    pub(super) fn of(input: &Input<'_>, configured: &Configured) -> Self {
        let mut access = with_callers(input);
        let mut destinations = BTreeMap::new();

        for (name, service) in input.local.services.iter() {
            let imported = input.imported.get(name);
            if service.export.is_none() && imported.is_none() {
                continue;
            }
            let policy_of = |endpoint: &Endpoint| {
                let key = own_workload_key(name.namespace(), endpoint)?;
                Some(configured.workload(&key).map(|it| it.inbound.clone()).unwrap_or_default())
            };
            access.add_service(name, &service.ports, &service.endpoints, policy_of);

            // The callers of a headless Service choose its pods themselves.
            let rules = configured.services.get(name).and_then(|it| it.clusters.as_deref());
            let exporters = imported.iter().filter(|_| !service.headless).flat_map(|it| &it.groups);
            let exporters =
                exporters.map(|group| &group.cluster).filter(|it| rules.is_none_or(|rules| uses(rules, it)));
            destinations.insert(name.clone(), exporters.cloned().collect());
        }
        Self { cluster: input.mesh.cluster.clone(), access, destinations }
    }

    /// Reports the policies of this cluster that deny callers from the cluster `home`, although `home` allows them.
    pub(super) fn report_denied_calls(&self, home: &Self, found: &mut Findings) {
        for (service, _) in home.destinations.iter().filter(|(_, clusters)| clusters.contains(&self.cluster)) {
            let service = &service.to_string();
            let moved = Move { service, callers: &home.access, from: &home.access, to: &self.access };

            for (policy, callers) in moved.effects().denied {
                let message = format!(
                    "denies calls to {service} that {} allows, once they move from there to {}; the callers are {callers}",
                    home.cluster, self.cluster
                );
                found.add(policy, codes::MOVED_CALLS_DENIED, "", message, HINT);
            }
        }
    }
}

/// Whether a ClusterTrafficPolicy lets calls go to another cluster.
fn uses(rules: &ClusterTraffic, cluster: &ClusterName) -> bool {
    rules.mode != ClusterMode::LocalOnly && rules.import_from.as_ref().is_none_or(|from| from.contains(cluster))
}

fn with_callers(input: &Input<'_>) -> ClusterAccess {
    let LocalCluster { pods, workloads, .. } = input.local;
    let gateway = pods.iter().find(|(key, pod)| {
        crate::object::namespace_of_key(key) == SYSTEM_NAMESPACE && pod.service_account == GATEWAY_ACCOUNT
    });
    let gateway_address = gateway.and_then(|(_, pod)| pod.addresses.first().copied());

    let mut access = ClusterAccess::new(input.mesh.trust_domain.clone(), gateway_address);
    for (key, workload) in workloads.iter() {
        let address = pods.get(key).and_then(|pod| pod.addresses.first().copied());
        access.add_caller(workload.namespace.as_str(), &workload.service_account, address);
    }
    access
}
