//! The workloads from which a cluster's probes are sent.

use std::collections::BTreeMap;

use crate::commands::mesh::reachability::{Observations, revoked_by};
use crate::installation::{Cluster, Listener, Sidecar};

/// The first usable pod of each namespace of a cluster.
pub(super) struct Callers<'a> {
    pub(super) cluster: &'a Cluster,
    by_namespace: BTreeMap<&'a str, Caller<'a>>,
    /// The namespace of the first usable pod of all.
    first_namespace: Option<&'a str>,
}

pub(super) struct Caller<'a> {
    pub(super) workload: &'a str,
    /// Its listeners keep their connections.
    pub(super) sidecar: Sidecar,
}

impl<'a> Callers<'a> {
    pub(super) fn of(cluster: &'a Cluster, observations: &Observations) -> Self {
        let mut callers = Self { cluster, by_namespace: BTreeMap::new(), first_namespace: None };

        for (pod, sidecar) in cluster.meshed() {
            let identity = cluster.identity(&pod.namespace, &pod.service_account);
            let can_call = !sidecar.is_starting && !matches!(sidecar.outbound, Listener::Absent(_));
            if !can_call || !revoked_by(&identity, observations).is_empty() {
                continue;
            }

            callers.first_namespace.get_or_insert(&pod.namespace);
            callers.by_namespace.entry(&pod.namespace).or_insert_with(|| {
                let admin = sidecar.admin.keeping_connections();
                let outbound = sidecar.outbound.keeping_connections();
                Caller { workload: &pod.workload, sidecar: Sidecar { admin, outbound, is_starting: false } }
            });
        }
        callers
    }

    /// Policies and Sidecar resources are most likely to allow a client of the service's own namespace.
    pub(super) fn for_namespace(&self, namespace: &str) -> Option<&Caller<'a>> {
        self.by_namespace.get(namespace).or_else(|| self.by_namespace.get(self.first_namespace?))
    }
}
