//! EndpointSlices as the controllers of Kubernetes write them, with the pods behind them.

use std::sync::Arc;

use mesh::model::{Endpoint, NODE_LABEL};

use super::*;
use crate::inventory::Pod;

const SERVICE: &str = "
apiVersion: v1
kind: Service
metadata: {name: reviews, namespace: shop}
spec:
  clusterIP: 10.101.3.7
  clusterIPs: [10.101.3.7, 'fd00:10:101::7']
  selector: {app: reviews}
  ports: [{name: http, port: 80, targetPort: http, protocol: TCP}, {name: grpc, port: 81, targetPort: grpc, protocol: TCP}]
";

const READY: &str = "{ready: true, serving: true, terminating: false}";
const NOT_READY: &str = "{ready: false, serving: false, terminating: false}";
const TERMINATING: &str = "{ready: false, serving: true, terminating: true}";

/// A slice of `reviews`; endpoints are `(pod, address, conditions)`.
fn slice(suffix: &str, ports: &str, endpoints: &[(&str, &str, &str)]) -> String {
    let family = if endpoints.iter().any(|(_, address, _)| address.contains(':')) { "IPv6" } else { "IPv4" };
    let mut text = format!(
        "---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata:
  annotations: {{endpoints.kubernetes.io/last-change-trigger-time: '2026-12-18T10:00:00Z'}}
  creationTimestamp: '2026-12-18T09:00:00Z'
  generateName: reviews-
  generation: 4
  labels:
    endpointslice.kubernetes.io/managed-by: endpointslice-controller.k8s.io
    kubernetes.io/service-name: reviews
  name: reviews-{suffix}
  namespace: shop
  ownerReferences:
  - {{apiVersion: v1, blockOwnerDeletion: true, controller: true, kind: Service, name: reviews, uid: 1f3c}}
  resourceVersion: '4711'
  uid: 9a8b
addressType: {family}
ports: {ports}
endpoints:
"
    );
    for (pod, address, conditions) in endpoints {
        text += &format!(
            "- {{addresses: ['{address}'], conditions: {conditions}, nodeName: east-worker, zone: a, \
             targetRef: {{kind: Pod, name: {pod}, namespace: shop, uid: 77aa}}}}\n"
        );
    }
    text
}

const HTTP: &str = "[{name: http, port: 9080, protocol: TCP}]";
const GRPC: &str = "[{name: grpc, port: 9090, protocol: TCP}]";

fn pod(account: &str, version: &str, meshed: bool) -> Pod {
    let labels = [("app", "reviews"), ("version", version)].map(|(key, value)| (key.to_owned(), value.to_owned()));
    Pod { service_account: account.into(), labels: Arc::new(labels.into()), meshed, ..Pod::default() }
}

/// The cluster with these objects and pods, whatever the order of the objects.
fn cluster(text: &str, pods: &[(&str, Pod)]) -> LocalCluster {
    let manifests = federation_crds::parse_manifests(text, "test.yaml").unwrap_or_else(|errors| panic!("{errors}"));
    let pods = pods.iter().map(|(name, pod)| (format!("shop/{name}"), pod.clone())).collect();
    let mut inventory = Inventory { manifests, pods, ..Inventory::default() };
    let trust_domain = TrustDomain::new("east.demo").unwrap();
    let local = build(&inventory, &trust_domain);
    inventory.manifests.reverse();
    assert_eq!(build(&inventory, &trust_domain), local, "the order matters");
    local
}

fn endpoints<'a>(local: &'a LocalCluster, service: &str) -> &'a [Endpoint] {
    &local.services[&service.parse::<ServiceName>().unwrap()].endpoints
}

/// Name, readiness and service ports of the endpoints.
fn offered(local: &LocalCluster) -> Vec<(&str, bool, Vec<u16>)> {
    let offered = |it: &'_ Endpoint| (it.ready, it.ports.keys().copied().collect());
    endpoints(local, "shop/reviews").iter().map(|it| (it.name.as_str(), offered(it).0, offered(it).1)).collect()
}

#[test]
fn one_slice_has_pods_of_several_accounts_and_versions() {
    let text = SERVICE.to_owned()
        + &slice(
            "x2x4q",
            HTTP,
            &[("v1-a", "10.1.0.5", READY), ("v2-b", "10.1.0.6", READY), ("old", "10.1.0.7", READY)],
        );
    let pods = [("v1-a", pod("one", "v1", true)), ("v2-b", pod("two", "v2", true)), ("old", pod("three", "v0", false))];
    let local = cluster(&text, &pods);
    assert_eq!(local.problems, Vec::<String>::new());
    let seen: Vec<_> = endpoints(&local, "shop/reviews")
        .iter()
        .map(|it| (it.identity.as_ref().map(ToString::to_string), it.labels["version"].as_str(), it.locality.as_str()))
        .collect();
    let identity = |account: &str| Some(format!("spiffe://east.demo/ns/shop/sa/{account}"));
    assert_eq!(seen, [(None, "v0", "a"), (identity("one"), "v1", "a"), (identity("two"), "v2", "a")]);
    let accounts: Vec<_> = local.workloads.values().map(|workload| workload.service_account.as_str()).collect();
    assert_eq!(accounts, ["one", "two"]);
}

#[test]
fn an_endpoint_has_the_ports_that_it_is_ready_for() {
    let with = |http, grpc| {
        let slices =
            slice("aaaaa", HTTP, &[("a", "10.1.0.5", http)]) + &slice("bbbbb", GRPC, &[("a", "10.1.0.5", grpc)]);
        cluster(&(SERVICE.to_owned() + &slices), &[("a", pod("one", "v1", true))])
    };
    let cases = [
        (READY, READY, true, vec![80, 81]),
        (READY, NOT_READY, true, vec![80]),
        (NOT_READY, READY, true, vec![81]),
        (NOT_READY, NOT_READY, false, vec![80, 81]),
        ("{}", "{}", true, vec![80, 81]),
    ];
    for (http, grpc, ready, ports) in cases {
        let local = with(http, grpc);
        assert_eq!(offered(&local), [("a", ready, ports)], "http {http}, grpc {grpc}");
        let workload = local.workloads["shop/a"].ports.iter().map(|port| port.number).collect::<Vec<_>>();
        assert_eq!(workload, [9080, 9090], "the sidecar serves both: http {http}, grpc {grpc}");
    }
}

#[test]
fn a_dual_stack_pod_is_one_endpoint_with_both_addresses() {
    let slices = slice("v6", HTTP, &[("a", "fd00:10:1::5", READY)]) + &slice("v4", HTTP, &[("a", "10.1.0.5", READY)]);
    let local = cluster(&(SERVICE.to_owned() + &slices), &[("a", pod("one", "v1", true))]);
    let [endpoint] = endpoints(&local, "shop/reviews") else { panic!("{:?}", local.services) };
    let addresses: Vec<String> = endpoint.addresses().map(|address| address.to_string()).collect();
    assert_eq!((addresses, endpoint.ports.len()), (vec!["10.1.0.5".to_owned(), "fd00:10:1::5".to_owned()], 1));
}

#[test]
fn terminating_pods_serve_only_where_nobody_is_ready() {
    let pods = [("a", pod("one", "v1", true)), ("b", pod("one", "v1", true))];
    let with = |a, b| {
        let endpoints = [("a", "10.1.0.5", a), ("b", "10.1.0.6", b)];
        let local = cluster(&(SERVICE.to_owned() + &slice("x2x4q", HTTP, &endpoints)), &pods);
        endpoints_ready(&local)
    };
    assert_eq!(with(TERMINATING, READY), [false, true]);
    assert_eq!(with(TERMINATING, NOT_READY), [true, false]);
    assert_eq!(with("{ready: false, serving: false, terminating: true}", NOT_READY), [false, false]);
}

fn endpoints_ready(local: &LocalCluster) -> Vec<bool> {
    endpoints(local, "shop/reviews").iter().map(|endpoint| endpoint.ready).collect()
}

#[test]
fn a_bare_address_is_nobodys_pod() {
    // `db-0` would be the name of this endpoint if its index decided, and there is a pod of that name.
    let text = "
apiVersion: v1
kind: Service
metadata: {name: db, namespace: shop}
spec: {ports: [{port: 5432}]}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: db, namespace: shop, labels: {kubernetes.io/service-name: db}}
addressType: IPv4
ports: [{port: 5432}]
endpoints: [{addresses: [192.0.2.9]}, {addresses: [192.0.2.8], conditions: {ready: true}}]
---
apiVersion: multicluster.x-k8s.io/v1beta1
kind: ServiceExport
metadata: {name: db, namespace: shop, annotations: {isthmus.dev/unmeshed: allow}}
";
    let local = cluster(text, &[("db-0", pod("postgres", "v1", true))]);
    assert_eq!(local.problems, Vec::<String>::new());
    let seen: Vec<_> = endpoints(&local, "shop/db")
        .iter()
        .map(|it| (it.name.as_str(), it.identity.is_some(), it.unmeshed_identity.as_ref().map(|id| id.account())))
        .collect();
    assert_eq!(seen, [("192.0.2.8", false, Some("default")), ("192.0.2.9", false, Some("default"))]);
    assert!(local.workloads["shop/db-0"].ports.is_empty(), "the pod does not serve it");
    assert_eq!(local.unmeshed_workloads.keys().collect::<Vec<_>>(), ["shop/192.0.2.8", "shop/192.0.2.9"]);
}

#[test]
fn pods_that_serve_nothing_are_workloads_and_an_endpoint_waits_for_its_pod() {
    let text = SERVICE.to_owned() + &slice("x2x4q", HTTP, &[("new", "10.1.0.9", READY)]);
    let local = cluster(&text, &[("job", pod("batch", "v1", true)), ("plain", pod("batch", "v1", false))]);
    assert_eq!(local.workloads.keys().collect::<Vec<_>>(), ["shop/job"]);
    assert_eq!(endpoints(&local, "shop/reviews"), [], "it is not known yet whether the pod needs mTLS");
}

/// A Service `watched` without a selector, and a hand-written slice with this endpoint.
fn watched(namespace: &str, labels: &str, endpoint: &str) -> String {
    format!(
        "apiVersion: v1\nkind: Service\nmetadata: {{name: watched, namespace: {namespace}}}\nspec: {{ports: [{{port: 80}}]}}\n\
         ---\napiVersion: discovery.k8s.io/v1\nkind: EndpointSlice\nmetadata: {{name: watched, namespace: {namespace}, \
         labels: {{kubernetes.io/service-name: watched, {labels}}}}}\naddressType: IPv4\nports: [{{port: 9080}}]\n\
         endpoints: [{{addresses: [10.1.0.5], {endpoint}}}]\n"
    )
}

#[test]
fn the_pod_that_has_an_address_decides_the_identity_of_its_endpoint() {
    let at = |address: &str, pod| Pod { addresses: vec![address.parse().unwrap()], ..pod };
    let pods = [("pay", at("10.1.0.5", pod("pay", "v1", true))), ("plain", at("10.1.0.6", pod("plain", "v1", false)))];
    let controller = "endpointslice.kubernetes.io/managed-by: endpointslice-controller.k8s.io";
    let cases = [
        ("shop", "", "", Some("pay")),
        ("shop", "", "targetRef: {kind: Pod, name: gone}", Some("pay")),
        ("shop", "", "targetRef: {kind: Pod, name: plain}", Some("pay")),
        ("audit", "", "", Some("shop/pay")),
        ("audit", "", "targetRef: {kind: Pod, name: pay, namespace: shop}", Some("shop/pay")),
        // The address was reused, and Kubernetes has not updated its slice yet.
        ("shop", controller, "targetRef: {kind: Pod, name: gone}", None),
        ("shop", controller, "targetRef: {kind: Pod, name: plain}", None),
    ];
    for (namespace, labels, endpoint, expected) in cases {
        let local = cluster(&watched(namespace, labels, endpoint), &pods);
        let found = endpoints(&local, &format!("{namespace}/watched"));
        let found: Vec<_> =
            found.iter().map(|it| (it.name.as_str(), it.identity.as_ref().map(|id| id.to_string()))).collect();
        let identity = Some("spiffe://east.demo/ns/shop/sa/pay".to_owned());
        assert_eq!(found, Vec::from_iter(expected.map(|name| (name, identity))), "{namespace} {labels} {endpoint}");
        let has_port = !local.workloads["shop/pay"].ports.is_empty();
        assert_eq!(has_port, expected == Some("pay"), "only its own namespace gives a pod ports");
    }
}

#[test]
fn a_workload_entry_with_the_address_of_a_pod_has_the_identity_of_the_pod() {
    let text = "
apiVersion: v1
kind: Service
metadata: {name: watched, namespace: audit}
spec: {selector: {app: vm}, ports: [{port: 80}]}
---
apiVersion: networking.istio.io/v1
kind: WorkloadEntry
metadata: {name: vm, namespace: audit}
spec: {address: 10.1.0.5, labels: {app: vm}}
";
    let pay = Pod { addresses: vec!["10.1.0.5".parse().unwrap()], ..pod("pay", "v1", true) };
    let local = cluster(text, &[("pay", pay)]);
    let [endpoint] = endpoints(&local, "audit/watched") else { panic!("{:?}", local.services) };
    assert_eq!(endpoint.identity.as_ref().map(|id| id.account()), Some("pay"));
}

#[test]
fn objects_derived_from_an_import_are_no_services_of_the_cluster() {
    let derived = "
apiVersion: v1
kind: Service
metadata:
  name: derived-4f2a
  namespace: shop
  ownerReferences: [{apiVersion: multicluster.x-k8s.io/v1beta1, kind: ServiceImport, name: reviews, uid: 1f3c}]
spec: {clusterIP: 10.101.9.9, ports: [{name: http, port: 80}]}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata:
  name: derived-4f2a-west
  namespace: shop
  labels: {kubernetes.io/service-name: derived-4f2a, multicluster.kubernetes.io/source-cluster: west}
  ownerReferences: [{apiVersion: multicluster.x-k8s.io/v1beta1, kind: ServiceImport, name: reviews, uid: 1f3c}]
addressType: IPv4
ports: [{name: http, port: 20001}]
endpoints: [{addresses: [10.1.0.2]}]
";
    let local = cluster(derived, &[]);
    assert_eq!((local.services.len(), local.problems), (0, Vec::new()));
}

#[test]
fn the_gateways_in_a_failover_slice_are_no_pods_of_the_service() {
    let failover = "
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata:
  name: reviews.isthmus-failover-ipv4-0
  namespace: shop
  labels: {kubernetes.io/service-name: reviews}
  ownerReferences: [{apiVersion: multicluster.x-k8s.io/v1beta1, kind: ServiceImport, name: reviews, uid: 1f3c}]
addressType: IPv4
ports: [{name: http, port: 20001}]
endpoints: [{addresses: [10.1.0.2], nodeName: one, targetRef: {kind: Pod, namespace: isthmus-system, name: gateway-0}}]
";
    let local = cluster(&format!("{SERVICE}{failover}"), &[]);
    assert_eq!((endpoints(&local, "shop/reviews").len(), local.problems.len()), (0, 0));
}

#[test]
fn workloads_and_the_endpoints_of_a_node_local_service_know_their_node() {
    let pods = [("v1-a", Pod { node: Some("east-worker".into()), ..pod("one", "v1", true) })];
    for (policy, expected) in [("Local", Some("east-worker")), ("Cluster", None)] {
        let slice = slice("x2x4q", HTTP, &[("v1-a", "10.1.0.5", READY)]);
        let local = cluster(&format!("{SERVICE}  internalTrafficPolicy: {policy}\n{slice}"), &pods);
        assert_eq!(endpoints(&local, "shop/reviews")[0].labels.get(NODE_LABEL).map(String::as_str), expected);
        assert_eq!(local.workloads["shop/v1-a"].labels[NODE_LABEL], "east-worker");
    }
}

#[test]
fn the_first_slice_by_name_names_the_port_of_a_workload() {
    let pods = [("reviews-1", "10.1.0.1", READY)];
    let text = SERVICE.to_owned() + &slice("b", &GRPC.replace("9090", "9080"), &pods) + &slice("a", HTTP, &pods);
    let local = cluster(&text, &[("reviews-1", pod("reviews", "v1", true))]);
    assert_eq!(local.workloads["shop/reviews-1"].ports[0].name, "http");
}

#[test]
fn a_changed_slice_is_built_from_the_objects_of_its_service_alone() {
    let version = |conditions| {
        let objects = |name: &str, address, conditions| {
            (SERVICE.to_owned() + &slice("a", HTTP, &[("reviews-1", address, conditions)])).replace("reviews", name)
        };
        let text = format!("{}---{}", objects("reviews", "10.1.0.1", conditions), objects("web", "10.1.0.2", READY));
        let manifests = federation_crds::parse_manifests(&text, "test.yaml").unwrap();
        SharedInventory::from(Inventory { manifests, ..Inventory::default() })
    };
    let before = version(READY);
    let after = version(NOT_READY);
    let addresses = PodAddresses::default();
    let part = Touched::between([(&before, &addresses), (&after, &addresses)]).unwrap().part_of(&after);
    let keys: Vec<String> = part.manifests.iter().map(|manifest| manifest.key().to_string()).collect();
    assert_eq!(keys, ["Service shop/reviews", "EndpointSlice shop/reviews-a"]);
}
