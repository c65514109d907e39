//! The pods and Services of the recordings, with the objects of one situation.

use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::sync::LazyLock;

use config::{Compiler, GATEWAY_ROLE_LABEL, Input, Inventory, LocalCluster, Substitute};
use federation_crds::{Manifest, Purpose, read_manifests};
use mesh::model::{SpiffeId, View};
use serde_json::{Value, json};

use super::files::{NETWORK, oracle, read};
use crate::views::{mesh_info, view};

pub(super) const INGRESS: &str = "ingress";

const INGRESS_SERVICE: &str = "
apiVersion: v1
kind: Service
metadata: {name: istio-ingressgateway, namespace: istio-system}
spec:
  clusterIP: 10.250.1.1
  selector: {istio: ingressgateway}
  ports: [{name: http, port: 80, targetPort: 8080}, {name: https, port: 443, targetPort: 8443}]";

/// What every situation has.
static BASE: LazyLock<Inventory> = LazyLock::new(|| {
    let ingress = json!({
        "name": INGRESS,
        "namespace": "istio-system",
        "serviceAccount": "istio-ingressgateway-service-account",
        "labels": {"istio": "ingressgateway", "app": "istio-ingressgateway", GATEWAY_ROLE_LABEL: "ingress"},
        "mesh": true,
    });
    let fleet: Value = read(&oracle().join("fleet.yaml"));
    let workloads = fleet["clusters"][0]["workloads"].as_array().unwrap().iter().zip(20..);
    let mut inventory = Inventory { pods: workloads.chain([(&ingress, 10)]).map(pod).collect(), ..Default::default() };
    add(&mut inventory, &std::fs::read_to_string(oracle().join("services.yaml")).unwrap());
    add(&mut inventory, INGRESS_SERVICE);
    inventory
});

pub(super) struct Cluster {
    local: LocalCluster,
    pub(super) pods: Vec<Pod>,
}

pub(super) struct Pod {
    pub(super) name: String,
    pub(super) address: IpAddr,
    pub(super) identity: SpiffeId,
    /// `None` without a proxy.
    pub(super) view: Option<View>,
}

impl Cluster {
    /// `previous` has another situation, and must reach the same result by its changes.
    pub(super) fn with(objects: &[Value], previous: &mut Option<Compiler>) -> Self {
        let mut inventory = BASE.clone();
        // Certificates are generated only for a fleet.
        for object in objects.iter().filter(|it| it["rejected"] != true && it["kind"] != "Secret") {
            add(&mut inventory, &manifest(object).to_string());
        }
        let mesh = mesh_info();
        let local = config::local::build(&inventory, &mesh.trust_domain);
        let input = Input { manifests: &inventory.manifests, local: &local, mesh: &mesh, imported: &BTreeMap::new() };
        let compiled = config::compile(&input);
        let input = (&input).into();
        let compiler = previous.get_or_insert_with(|| Compiler::new(&input));
        compiler.update(&input);
        assert_eq!(compiler.configured().to_compiled(), compiled);
        let pods = inventory.pods.iter().map(|(key, pod)| {
            let (namespace, name) = key.split_once('/').unwrap();
            let identity = format!("spiffe://{}/ns/{namespace}/sa/{}", mesh.trust_domain, pod.service_account);
            let view = pod.meshed.then(|| view(&local, &compiled, key));
            Pod { name: name.to_owned(), address: pod.addresses[0], identity: identity.parse().unwrap(), view }
        });
        Self { pods: pods.collect(), local }
    }

    /// The endpoints to which kube-proxy may send a connection.
    pub(super) fn behind(&self, to: SocketAddr) -> Vec<SocketAddr> {
        let Some(service) = self.local.services.values().find(|it| it.addresses.contains(&to.ip())) else {
            return vec![to];
        };
        service.endpoints.iter().filter_map(|it| Some((it.address, *it.ports.get(&to.port())?).into())).collect()
    }

    /// The address of a headless Service with one pod.
    pub(super) fn resolve(&self, host: &str) -> Option<IpAddr> {
        let host = mesh::model::Host::parse(host, &"default".parse().unwrap());
        let service = self.local.services.get(host.service()?).filter(|it| it.headless && it.endpoints.len() == 1)?;
        Some(service.endpoints[0].address)
    }
}

fn pod((workload, number): (&Value, u8)) -> (String, config::Pod) {
    let text = |field: &str| workload[field].as_str().unwrap_or_default().to_owned();
    let pod = config::Pod {
        service_account: text("serviceAccount"),
        labels: serde_json::from_value(workload["labels"].clone()).unwrap(),
        addresses: vec![format!("{NETWORK}{number}").parse().unwrap()],
        meshed: workload["mesh"] == true,
        has_sidecar: workload["mesh"] == true && workload["name"] != INGRESS,
        locality: text("locality"),
        ..config::Pod::default()
    };
    (format!("{}/{}", text("namespace"), text("name")), pod)
}

fn manifest(object: &Value) -> Value {
    let version = match object["kind"].as_str().unwrap() {
        "Service" | "ConfigMap" => "v1",
        "AuthorizationPolicy" | "PeerAuthentication" | "RequestAuthentication" => "security.istio.io/v1",
        _ => "networking.istio.io/v1",
    };
    let mut manifest = json!({"apiVersion": version, "metadata": {}});
    for (field, value) in object.as_object().unwrap() {
        let is_metadata = ["name", "namespace", "labels", "annotations"].contains(&field.as_str());
        let parent = if is_metadata { &mut manifest["metadata"] } else { &mut manifest };
        parent[field] = value.clone();
    }
    manifest
}

/// Adds objects, and the EndpointSlice of each Service.
fn add(inventory: &mut Inventory, text: &str) {
    let read = read_manifests(text, "recording", Purpose::Run);
    assert!(read.errors.is_empty(), "{:?}\n{text}", read.errors);

    // As the agent of a fleet reads its directory.
    let read = read.with_new_policies_admitted(|_| false);
    inventory.manifests.extend(read.rejected.iter().filter_map(Substitute::of).map(|it| it.manifest));
    for manifest in read.manifests {
        if let Manifest::Service(service) = &manifest {
            let slice = slice(&serde_json::to_value(service).unwrap(), inventory);
            add(inventory, &slice.to_string());
        }
        inventory.manifests.push(manifest);
    }
}

fn slice(service: &Value, inventory: &Inventory) -> Value {
    let name = &service["metadata"]["name"];
    let namespace = &service["metadata"]["namespace"];
    let is_selected = |(key, pod): &(&String, &config::Pod)| {
        let has = |(label, value): (&String, &Value)| pod.labels.get(label).map(String::as_str) == value.as_str();
        key.split('/').next() == namespace.as_str()
            && service["spec"]["selector"].as_object().is_some_and(|selector| selector.iter().all(has))
    };
    let endpoints = inventory.pods.iter().filter(is_selected).map(|(key, pod)| {
        let target = json!({"kind": "Pod", "namespace": namespace, "name": key.rsplit('/').next()});
        json!({"addresses": pod.addresses, "targetRef": target})
    });
    let ports = service["spec"]["ports"].as_array().into_iter().flatten();
    let ports = ports.map(|it| json!({"name": it["name"], "port": it.get("targetPort").unwrap_or(&it["port"])}));
    json!({
        "apiVersion": "discovery.k8s.io/v1",
        "kind": "EndpointSlice",
        "metadata": {"name": name, "namespace": namespace, "labels": {"kubernetes.io/service-name": name}},
        "addressType": "IPv4",
        "endpoints": Vec::from_iter(endpoints),
        "ports": Vec::from_iter(ports),
    })
}
