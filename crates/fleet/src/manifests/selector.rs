//! EndpointSlices for Services with a selector, which the EndpointSlice controller would write on Kubernetes. Pure.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, Ipv4Addr};

use federation_crds::{LOCALITY_ANNOTATION, MESHED_ANNOTATION, POD_LABELS_ANNOTATION, SERVICE_ACCOUNT_ANNOTATION};
use mesh::CollectTree as _;
use serde_json::{Value, json};

use super::store::{describe, namespace};
use crate::network::ipv6;
use crate::plan::{ClusterPlan, EDGE_NAMESPACE};

const SERVICE_NAME: &str = "kubernetes.io/service-name";
const MANAGED_BY: &str = "endpointslice.kubernetes.io/managed-by";
/// The value of [`MANAGED_BY`] on the slices that are generated here.
const MANAGER: &str = "fleet.isthmus.dev";

/// The generated slices that a cluster's objects imply.
#[derive(Debug, Default, PartialEq)]
pub struct SliceChanges {
    /// All that must exist.
    pub wanted: Vec<Value>,
    /// Those that exist and must be removed.
    pub obsolete: Vec<Value>,
    /// Services whose selector or target ports match no pod, as `Service/<namespace>/<name>`.
    pub unmatched: Vec<String>,
}

/// A pod of a workload, or an ingress or egress gateway.
struct Candidate<'a> {
    namespace: &'a str,
    name: &'a str,
    service_account: &'a str,
    labels: &'a BTreeMap<String, String>,
    locality: &'a str,
    ip: Ipv4Addr,
    is_meshed: bool,
    ports: Vec<(&'a str, u16)>,
}

/// One slice for each pod that a Service selects. A Service that has slices from the fleet file or from the user is left
/// alone.
pub fn selected_slices(cluster: &ClusterPlan, objects: &[Value]) -> SliceChanges {
    let of_kind = |kind: &'static str| objects.iter().filter(move |object| object["kind"] == kind);
    let (generated, written): (Vec<_>, Vec<_>) =
        of_kind("EndpointSlice").partition(|slice| slice["metadata"]["labels"][MANAGED_BY] == MANAGER);
    let served: BTreeSet<_> = written
        .iter()
        .map(|slice| (namespace(slice), slice["metadata"]["labels"][SERVICE_NAME].as_str()))
        .collect_tree();
    let (candidates, mut changes) = (candidates(cluster), SliceChanges::default());
    for service in of_kind("Service").filter(|service| service["spec"]["type"] != "ExternalName") {
        let Some(selector) = service["spec"]["selector"].as_object().filter(|labels| !labels.is_empty()) else {
            continue;
        };
        if served.contains(&(namespace(service), service["metadata"]["name"].as_str())) {
            continue;
        }
        let is_selected = |pod: &&Candidate<'_>| {
            pod.namespace == namespace(service)
                && selector.iter().all(|(key, value)| pod.labels.get(key).is_some_and(|own| value == own))
        };
        let before = changes.wanted.len();
        for pod in candidates.iter().filter(is_selected) {
            changes.wanted.extend(addresses(service, pod).filter_map(|address| slice(service, pod, address)));
        }
        changes.unmatched.extend((changes.wanted.len() == before).then(|| describe(service)));
    }
    let wanted: BTreeSet<String> = changes.wanted.iter().map(describe).collect_tree();
    changes.obsolete = generated.into_iter().filter(|slice| !wanted.contains(&describe(slice))).cloned().collect();
    changes
}

fn candidates(cluster: &ClusterPlan) -> Vec<Candidate<'_>> {
    let pods = cluster.pods.iter().map(|pod| Candidate {
        namespace: pod.namespace.as_str(),
        name: &pod.name,
        service_account: &pod.service_account,
        labels: &pod.labels,
        locality: &pod.locality,
        ip: pod.ip,
        is_meshed: pod.mesh,
        ports: pod.ports.iter().map(|port| (port.name.as_str(), port.number)).collect(),
    });
    let gateways = cluster.edges.iter().map(|edge| Candidate {
        namespace: EDGE_NAMESPACE,
        name: &edge.name,
        service_account: &edge.service_account,
        labels: &edge.labels,
        locality: "",
        ip: edge.ip,
        is_meshed: true,
        ports: edge.ports.iter().map(|port| (port.name.as_str(), port.target)).collect(),
    });
    pods.chain(gateways).collect()
}

/// Pods have an IPv6 address only in network namespaces.
fn addresses(service: &Value, pod: &Candidate<'_>) -> impl Iterator<Item = IpAddr> {
    let spec = &service["spec"];
    let has_ipv6 = spec["ipFamilies"].as_array().is_some_and(|families| families.contains(&json!("IPv6")))
        || spec["ipFamilyPolicy"].as_str().is_some_and(|policy| policy != "SingleStack");
    std::iter::once(pod.ip.into()).chain((has_ipv6 && !pod.ip.is_loopback()).then(|| ipv6(pod.ip).into()))
}

/// `None` if the Service has ports and the pod has none of their targets.
fn slice(service: &Value, pod: &Candidate<'_>, address: IpAddr) -> Option<Value> {
    let declared = service["spec"]["ports"].as_array().map_or(&[][..], Vec::as_slice);
    let ports: Vec<Value> = declared.iter().filter_map(|port| target_port(port, pod)).collect();
    if ports.is_empty() && !declared.is_empty() {
        return None;
    }
    let (name, family) = (service["metadata"]["name"].as_str()?, if address.is_ipv4() { "IPv4" } else { "IPv6" });
    let labels: Vec<String> = pod.labels.iter().map(|(key, value)| format!("{key}={value}")).collect();
    let mut annotations = json!({
        SERVICE_ACCOUNT_ANNOTATION: pod.service_account,
        MESHED_ANNOTATION: pod.is_meshed.to_string(),
        POD_LABELS_ANNOTATION: labels.join(","),
    });
    if !pod.locality.is_empty() {
        annotations[LOCALITY_ANNOTATION] = pod.locality.into();
    }
    Some(json!({
        "apiVersion": "discovery.k8s.io/v1",
        "kind": "EndpointSlice",
        "metadata": {
            // Names of Services and pods have no dots, so no two slices get the same name.
            "name": format!("{name}.{}.{}", pod.name, family.to_lowercase()),
            "namespace": pod.namespace,
            "labels": {SERVICE_NAME: name, MANAGED_BY: MANAGER},
            "annotations": annotations,
        },
        "addressType": family,
        "endpoints": [{
            "addresses": [address],
            "conditions": {"ready": true},
            "targetRef": {"kind": "Pod", "name": pod.name, "namespace": pod.namespace},
        }],
        "ports": ports,
    }))
}

/// The port of a slice for a port of a Service; `None` if the pod has no port with the target's name.
fn target_port(port: &Value, pod: &Candidate<'_>) -> Option<Value> {
    let number = match &port["targetPort"] {
        Value::String(name) => pod.ports.iter().find(|(own, _)| own == name)?.1.into(),
        target => target.as_u64().filter(|number| *number != 0).or(port["port"].as_u64())?,
    };
    let mut target = json!({"port": number});
    for field in ["name", "protocol", "appProtocol"].into_iter().filter(|field| !port[field].is_null()) {
        target[field] = port[field].clone();
    }
    Some(target)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::file::FleetFile;
    use crate::plan::Plan;

    fn cluster() -> ClusterPlan {
        let file = "name: f\nclusters: [{name: east, ingress: [{}], workloads: [\n\
                    {name: a, replicas: 2, labels: {app: a, tier: web}, ports: [{name: web, port: 8080, protocol: http}]},\n\
                    {name: b, labels: {app: b, tier: web}}, {name: c, namespace: other, labels: {app: a, tier: web}}]}]\n";
        Plan::new(&FleetFile::parse(file).unwrap_or_else(|error| panic!("{error}")), 0).clusters.remove(0)
    }

    fn service(namespace: &str, selector: Value, target: Value) -> Value {
        let spec = json!({"selector": selector, "ports": [{"name": "http", "port": 80, "targetPort": target}]});
        json!({"kind": "Service", "metadata": {"name": "s", "namespace": namespace}, "spec": spec})
    }

    #[test]
    fn a_service_gets_the_pods_of_its_namespace_that_have_all_its_labels_and_its_target_port() {
        for (service, expected) in [
            (service("default", json!({"tier": "web"}), json!(81)), "a-1:81 a-2:81 b-1:81"),
            (service("default", json!({"tier": "web"}), json!("web")), "a-1:8080 a-2:8080"),
            (service("default", json!({"tier": "web", "app": "b"}), Value::Null), "b-1:80"),
            (service("other", json!({"app": "a"}), Value::Null), "c-1:80"),
            (service("istio-system", json!({"istio": "ingressgateway"}), json!(8080)), "istio-ingressgateway:8080"),
            (service("default", json!({"app": "none"}), Value::Null), "Service/default/s"),
            (service("default", json!({}), Value::Null), ""),
        ] {
            let changes = selected_slices(&cluster(), std::slice::from_ref(&service));
            let shown = |slice: &Value| {
                format!(
                    "{}:{}",
                    slice["endpoints"][0]["targetRef"]["name"].as_str().unwrap(),
                    slice["ports"][0]["port"]
                )
            };
            let found: Vec<String> = changes.wanted.iter().map(shown).chain(changes.unmatched).collect();
            assert_eq!(found.join(" "), expected, "{service}");
        }
    }

    #[test]
    fn slices_are_removed_with_their_service_and_give_way_to_those_of_the_user() {
        let service = service("default", json!({"app": "b"}), Value::Null);
        let slice = selected_slices(&cluster(), std::slice::from_ref(&service)).wanted.remove(0);
        let written = json!({"kind": "EndpointSlice", "metadata": {"name": "own", "labels": {SERVICE_NAME: "s"}}});
        assert!(selected_slices(&cluster(), &[service.clone(), slice.clone()]).obsolete.is_empty());
        for objects in [vec![slice.clone()], vec![service, written, slice.clone()]] {
            let expected = SliceChanges { obsolete: vec![slice.clone()], ..SliceChanges::default() };
            assert_eq!(selected_slices(&cluster(), &objects), expected);
        }
    }
}
