//! Resolves the references between the objects of a cluster, each to its outcome or to the reason why it has none.
//!
//! [`local`] comes first: it joins Services, EndpointSlices and pods by the rules of [`addresses`] and [`scoping`]. The
//! other references are resolved against its result, on request, and the [`Store`] records what each request reads.
//!
//! **Invariant:** the rules about what may cross a namespace are here and nowhere else. The compiler, the analyzer, the
//! agent's Secret watch and `hubctl` read the result.
//!
//! | reference | module | may cross namespaces |
//! |---|---|---|
//! | Gateway to pods | [`gateways`] | to pods that are not sidecars; it adds listeners and nothing else |
//! | Gateway's port to pod's port | [`gateway_ports`] | never |
//! | the Gateway API | [`gateway_api`] | never to pods; otherwise as `allowedRoutes` and ReferenceGrants say |
//! | policy to pods | [`policies`] | only from the root namespace |
//! | policy to route | [`policies`] | never |
//! | route to parent | [`routes`] | where the Gateway's hosts allow it |
//! | backend to host | [`hosts`] | where `exportTo` allows it |
//! | a proxy's own call to its destination | [`calls`] | only to the namespace that it names, and the root namespace |
//! | object to Secret | [`secrets`] | only to a Gateway of the Gateway API that a ReferenceGrant names |
//! | namespace to object | [`scoping`] | as `exportTo`, its defaults and `discoverySelectors` say |
//! | lost object to what it configured | [`lost`] | on Kubernetes only from the root namespace |
//! | address to pod | [`addresses`] | the endpoint gets the pod's identity, and the pod gets nothing |
//! | backend's endpoint to namespace | [`owners`] | at a Gateway of the Gateway API, only with a ReferenceGrant |

pub mod addresses;
pub(crate) mod calls;
pub mod client_pods;
pub(crate) mod gateway_api;
pub(crate) mod gateway_labels;
pub(crate) mod gateway_names;
pub(crate) mod gateway_ports;
pub(crate) mod gateways;
pub(crate) mod host_index;
pub(crate) mod host_names;
pub(crate) mod hosts;
pub(crate) mod input;
pub mod local;
pub mod lost;
pub(crate) mod owners;
pub(crate) mod policies;
pub(crate) mod policy_index;
pub(crate) mod routes;
pub(crate) mod scoping;
pub mod secrets;
mod service_outline;
pub(crate) mod stage;
pub(crate) mod store;

use std::hash::Hash;
use std::ops::Deref;
use std::sync::Arc;

use federation_crds::{CostlyPattern, Kind, Manifest, ManifestKey, costly_pattern};
use mesh::model::{Labels, ServiceName};

use crate::finding::{Finding, codes};
use crate::object::{self, has_labels, namespace_of_key};
use calls::Calls;
use gateway_ports::GatewayPorts;
use gateways::Gateways;
use hosts::Hosts;
use owners::Owners;
use secrets::Secrets;
use stage::Stage;
use store::Store;

/// The objects of a cluster and what their references lead to.
pub(crate) struct Resolved<'a> {
    store: &'a Store,
    pub(crate) hosts: Hosts<'a>,
    pub(crate) gateway_ports: GatewayPorts<'a>,
    pub(crate) owners: Owners<'a>,
    pub(crate) secrets: Secrets<'a>,
}

impl Deref for Resolved<'_> {
    type Target = Store;

    fn deref(&self) -> &Store {
        self.store
    }
}

impl<'a> Resolved<'a> {
    pub(crate) fn new(store: &'a Store) -> Self {
        Self {
            store,
            hosts: Hosts { store },
            gateway_ports: GatewayPorts { store },
            owners: Owners { store },
            secrets: Secrets { store },
        }
    }

    /// The shared result of a function for a key. The function can add findings to its last argument.
    pub(crate) fn memo<K, V, F>(&self, stage: Stage, key: &K, function: F) -> Arc<V>
    where
        K: Hash + Clone + Send + Sync + 'static,
        V: PartialEq + Send + Sync + 'static,
        F: Fn(&Resolved<'_>, &K, &mut Vec<Finding>) -> V + Send + Sync + 'static,
    {
        self.store.memo(stage, key, move |store, key| {
            let mut findings = Vec::new();
            let value = function(&Resolved::new(store), key, &mut findings);
            store.report(findings);
            value
        })
    }

    /// Resolves the hosts that proxies call for themselves.
    pub(crate) fn calls(&self) -> Calls<'_> {
        Calls { hosts: &self.hosts, store: self.store, root: &self.mesh_config.root_namespace }
    }

    /// Whether a namespace has the last word about a pod (`<namespace>/<name>`).
    pub(crate) fn owns_pod(&self, namespace: &str, pod: &str) -> bool {
        [namespace_of_key(pod), &self.mesh_config.root_namespace].contains(&namespace)
    }

    /// Whether clients of a service prefer the nearest locality. A local Service decides that for its cluster.
    pub(crate) fn nearest_first(&self, name: &ServiceName) -> bool {
        match self.services().get(name) {
            Some(local) => local.nearest_first,
            None => self.imported().get(name).is_some_and(|imported| imported.nearest_first),
        }
    }

    /// The workloads that may read the Secret `key` for a DestinationRule of `namespace`. A rule without a selector gives
    /// it only to gateways, as in Istio. A selector reaches only the rule's own namespace.
    pub(crate) fn readers_for_rule(&self, key: &str, namespace: &str, selector: &Labels) -> Vec<String> {
        let home = namespace_of_key(key);
        if selector.is_empty() {
            return Gateways::of(self)
                .gateway_pods
                .iter()
                .filter(|pod| namespace_of_key(pod) == home)
                .cloned()
                .collect();
        }
        let readers = self.workloads_in(home).filter(|(_, it)| home == namespace && has_labels(&it.labels, selector));
        readers.map(|(pod, _)| pod.clone()).collect()
    }
}

/// Such an object is stored only if it bypassed admission. The compiler reports those of the other kinds.
pub(crate) fn too_costly(manifest: &Manifest) -> Option<Finding> {
    let CostlyPattern { path, message } =
        (!matches!(manifest.kind(), Kind::Telemetry | Kind::HttpRoute | Kind::GrpcRoute))
            .then(|| costly_pattern(manifest))??;
    let message = match manifest.kind() {
        Kind::RateLimitPolicy => format!("{message}, so the limit applies without its expressions"),
        _ => format!("{message}, so the rule cannot use its expressions"),
    };
    let finding = object::finding(&object::reference_of(manifest.key()), path, codes::COSTLY_PATTERN, message);
    Some(finding.hint(CostlyPattern::HINT))
}

pub(crate) fn not_discovered(key: &ManifestKey) -> Finding {
    let message =
        format!("the object is ignored: no discoverySelector in MeshConfig matches namespace {}", key.namespace);
    let finding = object::finding(&object::reference_of(key.clone()), "", codes::NOT_DISCOVERED, message);
    finding.hint("label the namespace so that a selector matches it")
}

#[cfg(test)]
mod tests;
