//! Resolves the references between the objects of a cluster, each to its outcome or to the reason why it has none.
//!
//! [`local`] comes first: it joins Services, EndpointSlices and pods by the rules of [`addresses`] and [`scoping`]. The
//! other references are resolved against its result, which the caller keeps and passes in the [`Input`].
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
pub(crate) mod gateway_api;
pub(crate) mod gateway_names;
pub(crate) mod gateway_ports;
pub(crate) mod gateways;
pub(crate) mod hosts;
pub(crate) mod input;
pub mod local;
pub mod lost;
pub(crate) mod owners;
pub(crate) mod policies;
pub(crate) mod routes;
pub(crate) mod scoping;
pub mod secrets;

use std::collections::BTreeMap;

use federation_crds::{CostlyPattern, Kind, Manifest, costly_pattern};
use mesh::model::{Labels, MeshInfo, ServiceName};

use crate::finding::{Finding, codes};
use crate::mesh_config::MeshConfig;
use crate::object::{self, has_labels, namespace_of_key};
use calls::Calls;
use gateway_api::GatewayApi;
use gateway_ports::GatewayPorts;
use gateways::{Gateways, Proxy};
use hosts::Hosts;
use input::{ImportedService, Input};
use local::LocalCluster;
use owners::Owners;
use policies::Policies;
use scoping::Scoping;
use secrets::Secrets;

/// The objects of a cluster and what their references lead to.
pub(crate) struct Resolved<'a> {
    /// The objects that configure the mesh.
    pub(crate) manifests: Vec<&'a Manifest>,
    /// The services, endpoints and workloads of the cluster.
    pub(crate) local: &'a LocalCluster,
    /// The local mesh, cluster and trust domain.
    pub(crate) mesh: &'a MeshInfo,
    /// Services that remote clusters export to this one.
    pub(crate) imported: &'a BTreeMap<ServiceName, ImportedService>,
    pub(crate) mesh_config: MeshConfig,
    pub(crate) scoping: Scoping,
    pub(crate) hosts: Hosts<'a>,
    pub(crate) gateways: Gateways<'a>,
    pub(crate) gateway_api: GatewayApi<'a>,
    pub(crate) gateway_ports: GatewayPorts<'a>,
    pub(crate) owners: Owners<'a>,
    pub(crate) policies: Policies<'a>,
    pub(crate) secrets: Secrets<'a>,
    /// What is wrong with MeshConfig and with the targets of policies, and which objects are ignored.
    pub(crate) findings: Vec<Finding>,
}

impl<'a> Resolved<'a> {
    /// Resolves everything. It never fails, and does not depend on the order of the manifests.
    pub(crate) fn new(input: &Input<'a>) -> Self {
        let Input { manifests, local, mesh, imported } = *input;
        let mut findings = Vec::new();
        let mut mesh_config = MeshConfig::read(manifests, &mut findings);
        let root = &mesh_config.root_namespace.clone();
        let scoping = Scoping::new(manifests, &mesh_config);
        let (ignored, manifests): (Vec<&Manifest>, Vec<_>) = manifests.iter().partition(|it| scoping.ignores(it));
        findings.extend(ignored.into_iter().map(not_discovered));
        findings.extend(manifests.iter().copied().filter_map(too_costly));
        let proxies = local.workloads.iter().map(|(key, workload)| Proxy::new(key, &workload.labels, &local.pods));
        let gateway_api = GatewayApi::resolve(&manifests, &mesh_config, local.cluster_domain.as_deref());
        let gateways = Gateways::resolve(&manifests, &gateway_api, proxies, root);
        let policies = Policies::resolve(&manifests, local, &gateways, root, &mut findings);
        let hosts = Hosts::new(&manifests, local, imported, &scoping);
        calls::resolve_collectors(&mut mesh_config, Calls { hosts: &hosts, local, root }, &mut findings);
        let secrets = Secrets::resolve(&manifests, &gateways, root, &local.unread);
        Self {
            gateway_ports: GatewayPorts::new(&manifests, local),
            owners: Owners::new(local),
            manifests,
            local,
            mesh,
            imported,
            mesh_config,
            scoping,
            hosts,
            gateways,
            gateway_api,
            policies,
            secrets,
            findings,
        }
    }

    /// Resolves the hosts that proxies call for themselves.
    pub(crate) fn calls(&self) -> Calls<'_> {
        Calls { hosts: &self.hosts, local: self.local, root: &self.mesh_config.root_namespace }
    }

    /// Whether a namespace has the last word about a pod (`<namespace>/<name>`).
    pub(crate) fn owns_pod(&self, namespace: &str, pod: &str) -> bool {
        [namespace_of_key(pod), &self.mesh_config.root_namespace].contains(&namespace)
    }

    /// Whether clients of a service prefer the nearest locality. A local Service decides that for its cluster.
    pub(crate) fn nearest_first(&self, name: &ServiceName) -> bool {
        match self.local.services.get(name) {
            Some(local) => local.traffic_distribution.is_some(),
            None => self.imported.get(name).is_some_and(|imported| imported.nearest_first),
        }
    }

    /// The workloads that may read the Secret `key` for a DestinationRule of `namespace`. A rule without a selector gives
    /// it only to gateways, as in Istio. A selector reaches only the rule's own namespace.
    pub(crate) fn readers_for_rule(&self, key: &str, namespace: &str, selector: &Labels) -> Vec<&str> {
        let home = namespace_of_key(key);
        let near = self.local.workloads.iter().filter(|(_, workload)| workload.namespace.as_str() == home);
        let readers = near.filter(|(pod, workload)| match selector.is_empty() {
            true => self.gateways.is_gateway(pod),
            false => home == namespace && has_labels(&workload.labels, selector),
        });
        readers.map(|(pod, _)| pod.as_str()).collect()
    }
}

/// Such an object is stored only if it bypassed admission. The compiler reports those of the other kinds.
fn too_costly(manifest: &Manifest) -> Option<Finding> {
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

fn not_discovered(manifest: &Manifest) -> Finding {
    let message =
        format!("the object is ignored: no discoverySelector in MeshConfig matches namespace {}", manifest.namespace());
    let finding = object::finding(&object::reference_of(manifest.key()), "", codes::NOT_DISCOVERED, message);
    finding.hint("label the namespace so that a selector matches it")
}

#[cfg(test)]
mod tests;
