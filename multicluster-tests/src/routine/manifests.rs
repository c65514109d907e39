//! The fleet, and the manifests of a state. Each cluster has one file, so that a change is atomic, as an update of an
//! EndpointSlice is on Kubernetes.

use crate::Scenario;
use fleet::manifests::{MESHED, POD_LABELS, SERVICE_ACCOUNT};
use serde_json::{Value, json};

use super::model::{Cluster, Mesh, PODS, Phase, SERVING};

const PROTOCOLS: [&str; 4] = ["http", "grpc", "tcp", "udp"];

/// The port of a protocol at `solo`, at `multi` or at a `pod`. They differ, so that no Service keeps another's port open.
pub(super) fn port(owner: &str, protocol: &str) -> u16 {
    let index = |all: &[&str], wanted: &str| u16::try_from(all.iter().position(|it| *it == wanted).unwrap()).unwrap();
    7000 + 1000 * index(&["solo", "multi", "pod"], owner) + index(&PROTOCOLS, protocol)
}

/// The fleet file, with so many gateways in `east` and `west`. With several, their busy flows use lanes.
pub fn fleet(gateways: u8) -> String {
    let ports = PROTOCOLS.map(|name| json!({"name": name, "port": port("pod", name), "protocol": name}));
    let app =
        json!({"name": "app", "serviceAccount": "app", "labels": {"app": "app"}, "replicas": PODS, "ports": ports});
    let web = json!({"name": "web", "serviceAccount": "web"});
    let clusters = [("east", json!([web])), ("west", json!([web, app])), ("north", json!([app]))];
    let mut clusters = clusters.map(|(name, workloads)| json!({"name": name, "gateways": 1, "workloads": workloads}));
    if gateways > 1 {
        for (cluster, other) in clusters.iter_mut().zip(["west", "east"]) {
            cluster["gateways"] = gateways.into();
            cluster["spliceWith"] = json!([other]);
        }
    }
    json!({"name": "routine", "mesh": "demo", "hub": {"nodes": 1}, "clusters": clusters}).to_string()
}

/// Removes the Service that the fleet gives to the pods.
pub(super) fn remove_generated(scenario: &Scenario) {
    for cluster in SERVING {
        let generated = fleet::manifests::generate(scenario.fleet.cluster(cluster).unwrap());
        fleet::manifests::delete(&scenario.fleet.layout.manifests(cluster), &generated).unwrap();
    }
}

/// Returns whether the cluster's manifests have changed.
pub(super) fn write(scenario: &Scenario, name: &str, mesh: &Mesh) -> bool {
    let mut objects = traffic_rules(mesh);
    if let Some((_, cluster)) = SERVING.iter().zip(&mesh.clusters).find(|(serving, _)| **serving == name) {
        let principals = ["*/sa/web".to_owned(), format!("*/sa/other-{}", mesh.policy)];
        let allow = json!({"selector": {"matchLabels": {"app": "app"}}, "rules": [{"from": [{"source": {"principals": principals}}]}]});
        objects.push(object("security.istio.io/v1", "AuthorizationPolicy", "app", allow));
        for service in ["multi", "solo"].into_iter().filter(|service| *service == "multi" || name == "west") {
            objects.push(object("v1", "Service", service, json!({"ports": ports(service)})));
            objects.extend(slices(scenario, name, cluster, service));
            let export = object("multicluster.x-k8s.io/v1alpha1", "ServiceExport", service, json!({}));
            objects.extend((service == "solo" || cluster.is_exported).then_some(export));
        }
        // With its last export, a cluster stops trusting its clients, and closes their tunnels at once.
        objects.push(object("v1", "Service", "kept", json!({"ports": [{"name": "http", "port": 80}]})));
        objects.push(object("multicluster.x-k8s.io/v1alpha1", "ServiceExport", "kept", json!({})));
    }
    let text: String = objects.iter().map(|object| format!("---\n{object}\n")).collect();
    fleet::manifests::read_all(name, &text).expect("the manifests are valid");
    let path = scenario.fleet.layout.manifests(name).join("routine.yaml");
    let is_changed = std::fs::read_to_string(&path).ok().as_ref() != Some(&text);
    std::fs::write(path.with_extension("new"), text).unwrap();
    std::fs::rename(path.with_extension("new"), path).unwrap();
    is_changed
}

/// Outlier detection may eject every pod, so a failure that is blamed on the wrong side costs requests.
fn traffic_rules(mesh: &Mesh) -> Vec<Value> {
    let host = |service: &str| format!("{service}.default.svc.cluster.local");
    let subsets = [0, 1].map(|index| json!({"name": format!("s{index}"), "labels": {"version": mesh.subsets[index]}}));
    let policy = json!({"outlierDetection": {"consecutive5xxErrors": 5, "maxEjectionPercent": 100}});
    let rules = ["solo", "multi"].map(|service| {
        let spec = json!({"host": host(service), "trafficPolicy": policy, "subsets": subsets});
        object("networking.istio.io/v1", "DestinationRule", service, spec)
    });
    let routes = mesh.weight.map(|first| {
        let to = |(subset, weight)| json!({"destination": {"host": host("multi"), "subset": subset}, "weight": weight});
        let route = [("s0", first), ("s1", 100 - first)].map(to);
        let spec = json!({"hosts": [host("multi")], "http": [{"route": route}], "tcp": [{"route": route}]});
        object("networking.istio.io/v1", "VirtualService", "multi", spec)
    });
    rules.into_iter().chain(routes).collect()
}

fn slices(scenario: &Scenario, name: &str, cluster: &Cluster, service: &str) -> Vec<Value> {
    let selected = (1..).zip(&cluster.pods).filter(|(_, pod)| cluster.selects(pod));
    let slices = selected.map(|(number, pod)| {
        let (plan, is_ready) = (scenario.fleet.pod(&format!("{name}/app-{number}")).unwrap().1, pod.phase == Phase::Ready);
        json!({
            "apiVersion": "discovery.k8s.io/v1",
            "kind": "EndpointSlice",
            "metadata": {
                "name": format!("{service}-{number}"),
                "labels": {"kubernetes.io/service-name": service},
                "annotations": {SERVICE_ACCOUNT: "app", MESHED: "true", POD_LABELS: format!("app=app,version={}", pod.version)},
            },
            "addressType": "IPv4",
            "endpoints": [{
                "addresses": [plan.ip],
                "conditions": {"ready": is_ready, "serving": true, "terminating": !is_ready},
                "targetRef": {"kind": "Pod", "name": plan.name},
            }],
            "ports": ports("pod"),
        })
    });
    slices.collect()
}

fn ports(owner: &str) -> [Value; 4] {
    PROTOCOLS.map(
        |name| json!({"name": name, "port": port(owner, name), "protocol": if name == "udp" { "UDP" } else { "TCP" }}),
    )
}

fn object(api_version: &str, kind: &str, name: &str, spec: Value) -> Value {
    json!({"apiVersion": api_version, "kind": kind, "metadata": {"name": name}, "spec": spec})
}
