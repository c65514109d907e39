//! A chart or a dump is an excerpt of a cluster: what it leaves out is unknown, not absent.

use std::collections::BTreeSet;

use federation_crds::{
    EndpointSlice, Kind, MESHED_ANNOTATION, Manifest, POD_LABELS_ANNOTATION, SERVICE_NAME_LABEL, Service,
};
use k8s_openapi::api::core::v1::{ObjectReference, ServicePort};
use k8s_openapi::api::discovery::v1::{Endpoint, EndpointPort};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;
use mesh::CollectTree as _;
use mesh::model::Labels;
use serde_json::Value;

use super::pods::{DescribedPod, described};
use crate::finding::codes;
use crate::finding::{Finding, Severity};
use crate::inventory::{Configuration, Inventory, Pod};
use crate::object::namespace;

/// An endpoint needs an address, and analysis does not look at it (RFC 5737).
const ANY_ADDRESS: &str = "192.0.2.1";

/// What is not known of a cluster. By default everything is.
#[derive(Debug, Clone, Default)]
pub struct Gaps {
    /// Whole kinds and namespaces may be missing.
    pub(super) excerpt: bool,
    /// Pods that may have more labels than the known ones, by `<namespace>/<pod>`.
    pub(super) partly_known: BTreeSet<String>,
}

impl Gaps {
    /// Whether a pod (`<namespace>/<pod>`) with the labels `known` has the wanted ones, or may have them.
    pub(super) fn may_have(&self, pod: &str, known: &Labels, wanted: &Labels) -> bool {
        wanted
            .iter()
            .all(|(key, value)| known.get(key).map_or_else(|| self.partly_known.contains(pod), |own| own == value))
    }

    /// Turns errors about missing Secrets and providers into remarks unless the cluster's Secrets or MeshConfig were dumped:
    /// people rightly keep them out of dumps and charts.
    pub(super) fn excuse(&self, manifests: &Configuration, findings: &mut [Finding]) {
        let secrets = manifests.iter().any(|it| it.kind() == Kind::Secret && it.metadata().uid.is_some());
        let mesh_config = manifests.iter().any(|it| it.kind() == Kind::ConfigMap && it.key().name == "istio");
        for finding in findings.iter_mut().filter(|it| self.excerpt && it.code == codes::REFERENCED_RESOURCE_NOT_FOUND)
        {
            let of_secret = finding.path.to_ascii_lowercase().contains("credentialname")
                || (finding.path.contains("certificateRefs[") && finding.message.ends_with("not found"));
            if (of_secret && !secrets) || (finding.path == "spec.provider.name" && !mesh_config) {
                finding.severity = Severity::Info;
                finding.hint = "it may exist in the cluster: add it to the files, or analyze with --cluster".to_owned();
            }
        }
    }
}

/// The cluster that files describe. A Service gets the pods that it selects as endpoints; if there is none, its selector
/// stands for them. Slices with the annotations of a directory of manifests are taken at their word.
pub(super) fn inventory(mut manifests: Vec<Manifest>, others: &[Value]) -> (Inventory, Gaps) {
    let annotated: BTreeSet<_> =
        manifests.iter().filter_map(as_slice).filter(|slice| describes_pods(slice)).map(service_of).collect_tree();
    let mut gaps = Gaps { excerpt: annotated.is_empty(), ..Gaps::default() };
    let known = described(others);
    let mut slices = Vec::new();
    let mut assumed = Vec::new();
    for manifest in &manifests {
        let Manifest::Service(service) = manifest else { continue };
        let key = manifest.key();
        let selector =
            service.spec.as_ref().and_then(|spec| spec.selector.as_ref()).filter(|labels| !labels.is_empty());
        let Some(selector) = selector.filter(|_| !annotated.contains(&(key.namespace.clone(), key.name.clone())))
        else {
            continue;
        };
        let before = slices.len();
        for (name, pod) in known.get(&key.namespace).into_iter().flatten() {
            if selector.iter().all(|(key, value)| pod.pod.labels.get(key) == Some(value)) {
                slices.push(slice_of(service, name, pod));
            }
        }
        if slices.len() == before {
            let name = format!("{}-*", key.name);
            slices.push(slice_of(service, &name, &DescribedPod::default()));
            assumed.push((
                format!("{}/{name}", key.namespace),
                Pod { labels: selector.clone().into(), meshed: true, ..Pod::default() },
            ));
        }
    }
    // The slices of Kubernetes say neither which labels their endpoints have nor whether they have sidecars.
    manifests.retain(|manifest| !gaps.excerpt || manifest.kind() != Kind::EndpointSlice);
    let mut inventory = Inventory::from_manifests(manifests);
    inventory.manifests.extend(slices);
    gaps.partly_known = assumed.iter().map(|(key, _)| key.clone()).collect_tree();
    inventory.pods.extend(assumed);
    for (namespace, pods) in known {
        inventory.pods.extend(pods.into_iter().map(|(name, pod)| (format!("{namespace}/{name}"), pod.pod)));
    }
    (inventory, gaps)
}

fn as_slice(manifest: &Manifest) -> Option<&EndpointSlice> {
    let Manifest::EndpointSlice(slice) = manifest else { return None };
    Some(slice)
}

fn describes_pods(slice: &EndpointSlice) -> bool {
    slice.metadata.annotations.iter().flatten().any(|(key, _)| key == MESHED_ANNOTATION || key == POD_LABELS_ANNOTATION)
}

/// Namespace and name of a slice's Service.
fn service_of(slice: &EndpointSlice) -> (String, String) {
    let name = slice.metadata.labels.as_ref().and_then(|labels| labels.get(SERVICE_NAME_LABEL));
    (namespace(&slice.metadata).to_owned(), name.cloned().unwrap_or_default())
}

/// The slice that Kubernetes would make for one pod of a Service.
fn slice_of(service: &Service, name: &str, pod: &DescribedPod) -> Manifest {
    let port = |port: &ServicePort| {
        let target = match &port.target_port {
            Some(IntOrString::Int(number)) => Some(*number),
            Some(IntOrString::String(name)) => pod.ports.get(name).copied(),
            None => None,
        };
        EndpointPort {
            name: port.name.clone(),
            port: target.or(Some(port.port)),
            protocol: port.protocol.clone(),
            app_protocol: port.app_protocol.clone(),
        }
    };
    let service_name = service.metadata.name.clone().unwrap_or_default();
    let target = ObjectReference { kind: Some("Pod".to_owned()), name: Some(name.to_owned()), ..Default::default() };
    Manifest::EndpointSlice(std::sync::Arc::new(EndpointSlice {
        metadata: ObjectMeta {
            name: Some(format!("{service_name}.{name}")),
            namespace: service.metadata.namespace.clone(),
            labels: Some([(SERVICE_NAME_LABEL.to_owned(), service_name)].into()),
            ..ObjectMeta::default()
        },
        address_type: "IPv4".to_owned(),
        endpoints: Some(vec![Endpoint {
            addresses: vec![ANY_ADDRESS.to_owned()],
            target_ref: Some(target),
            ..Endpoint::default()
        }]),
        ports: Some(service.spec.iter().flat_map(|spec| spec.ports.iter().flatten()).map(port).collect()),
    }))
}
