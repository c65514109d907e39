use federation_crds::parse_manifests;
use mesh::model::MeshInfo;

use super::*;
use crate::{Input, Inventory, compile, local};

const SUBSETS: &str =
    "{apiVersion: networking.istio.io/v1, kind: DestinationRule, metadata: {name: app}, spec: {host: app,
  subsets: [{name: old, labels: {hash: a}}, {name: new, labels: {hash: b}},
    {name: away, labels: {topology.istio.io/cluster: north}}]}}";
const EXPORT: &str = "{apiVersion: multicluster.x-k8s.io/v1alpha1, kind: ServiceExport, metadata: {name: app}}";
const SPLIT: &str =
    "route: [{destination: {host: app, subset: old}, weight: 90}, {destination: {host: app, subset: new}, weight: 10}]";
const TO_NEW: &str = "route: [{destination: {host: app, subset: new}}]";

/// A Service with one pod for each letter, which is its label `hash`.
fn service(name: &str, selector: &str, pods: &str) -> String {
    let ports = "ports: [{name: http, port: 80}, {name: tcp, port: 90}]";
    let mut text = format!(
        "{{apiVersion: v1, kind: Service, metadata: {{name: {name}}}, spec: {{selector: {{{selector}}}, {ports}}}}}"
    );
    for pod in pods.chars() {
        text.push_str(&format!(
            "\n---\n{{apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, addressType: IPv4, {ports},
              metadata: {{name: {name}-{pod}, labels: {{kubernetes.io/service-name: {name}}},
                annotations: {{isthmus.dev/pod-labels: 'app=app,hash={pod}'}}}},
              endpoints: [{{addresses: [127.1.1.{}], targetRef: {{kind: Pod, name: pod-{pod}}}}}]}}",
            u32::from(pod)
        ));
    }
    text
}

fn virtual_service(rules: &str) -> String {
    format!(
        "{{apiVersion: networking.istio.io/v1, kind: VirtualService, metadata: {{name: app}}, spec: {{hosts: [app], {rules}}}}}"
    )
}

fn routing(objects: &[&str]) -> ExportedRouting {
    let text = format!("{}\n---\n{}", service("app", "app: app", "ab"), objects.join("\n---\n"));
    let manifests = parse_manifests(&text, "test.yaml").unwrap_or_else(|errors| panic!("{errors}"));
    let mesh = MeshInfo {
        mesh_id: "demo".parse().unwrap(),
        cluster: "west".parse().unwrap(),
        trust_domain: "west.demo".parse().unwrap(),
        roots: Vec::new(),
        bundle_serial: 1,
        evacuation: None,
        host_names: Default::default(),
        holder_epoch: mesh::model::HolderEpoch::Untracked,
    };
    let local = local::build(&Inventory::from_manifests(manifests.clone()), &mesh.trust_domain);
    let mut compiled = compile(&Input { manifests: &manifests, local: &local, mesh: &mesh, imported: &[].into() });
    let name = "default/app".parse().unwrap();
    let config = compiled.services.remove(&name).unwrap_or_default();
    exported_routing(&mesh.cluster, &|name| local.services.get(name), &name, &config)
}

/// Ports, then the labels and the weight of each split, then the findings.
fn summary(objects: &[&str]) -> String {
    let routing = routing(objects);
    let mut words = Vec::new();
    for route in &routing.routes {
        words.extend(route.ports.iter().map(|port| format!("{port}:")));
        words.extend(
            route.splits.iter().map(|it| format!("{}={}", String::from_iter(it.labels.values().cloned()), it.weight)),
        );
    }
    words.extend(routing.findings.iter().map(|it| format!("{} {}", it.code, it.path)));
    words.join(" ")
}

#[test]
fn the_rule_for_all_requests_is_exported_and_the_others_are_reported() {
    for (rules, expected) in [
        ("http: [{SPLIT}]", "80: a=90 b=10"),
        ("http: [{TO_NEW}], tcp: [{SPLIT}]", "80: b=100 90: a=90 b=10"),
        ("tls: [{match: [{sniHosts: [app.default.svc.cluster.local]}], SPLIT}]", "90: a=90 b=10"),
        ("http: [{match: [{uri: {prefix: /}}], SPLIT}, {TO_NEW}]", "80: a=90 b=10"),
        ("http: [{match: [{port: 81}], TO_NEW}, {match: [{port: 80}], SPLIT}]", "80: a=90 b=10"),
        ("http: [{match: [{uri: {prefix: /a}}], SPLIT}, {match: [{uri: {exact: /b}}], SPLIT}]", "80: a=90 b=10"),
        ("http: [{match: [{headers: {a: {exact: b}}}], TO_NEW}, {SPLIT}]", "80: a=90 b=10 ISM0023 spec.http[0]"),
        ("http: [{match: [{sourceLabels: {a: b}}], TO_NEW}]", "ISM0023 spec.http[0]"),
        ("http: [{timeout: 1s, SPLIT}]", "80: a=90 b=10 ISM0023 spec.http[0]"),
        ("exportTo: ['.'], http: [{SPLIT}]", "ISM0023 spec.http[0]"),
        (
            "http: [{route: [{destination: {host: app, subset: typo}, weight: 9}, {destination: {host: app, subset: new}}]}]",
            "80: b=0 =9 ISM0024 spec.http[0]",
        ),
        (
            "tcp: [{route: [{destination: {host: app, subset: away}, weight: 9}, {destination: {host: app, subset: new}}]}]",
            "90: b=0 =1 ISM0024 spec.tcp[0]",
        ),
        ("gateways: [front], http: [{SPLIT}]", ""),
        ("http: [{route: [{destination: {host: app}}]}]", ""),
        ("http: [{route: [{destination: {host: app, subset: away}}]}]", ""),
        ("http: [{route: [{destination: {host: app, subset: typo}}]}]", "ISM0024 spec.http[0]"),
    ] {
        let route = virtual_service(&rules.replace("SPLIT", SPLIT).replace("TO_NEW", TO_NEW));
        let route = route.replace("[app]", "[app.default.svc.cluster.local]");
        assert_eq!(summary(&[EXPORT, SUBSETS, &route]), expected, "{rules}");
    }
}

#[test]
fn another_namespace_sets_no_weights() {
    let route = virtual_service(&format!("http: [{{{TO_NEW}}}]")).replace("{name: app}", "{name: x, namespace: other}");
    let route = route.replace("app", "app.default.svc.cluster.local");
    assert_eq!(routing(&[EXPORT, SUBSETS, &route]).routes, []);
}

#[test]
fn another_service_counts_if_its_pods_are_exported() {
    let route = "{apiVersion: gateway.networking.k8s.io/v1, kind: HTTPRoute, metadata: {name: app}, spec: {
      parentRefs: [{group: '', kind: Service, name: app, port: 80}],
      rules: [{backendRefs: [{name: stable, port: 80, weight: 3}, {name: canary, port: 80, weight: 1}]}]}}";
    let stable = service("stable", "app: app, hash: a", "a");
    for (selector, pods, expected) in [
        ("app: app, hash: b", "b", "80: a=3 b=1"),
        ("app: app, hash: c", "", "80: a=3 c=1"),
        ("", "", "80: a=3 =1"),
        ("", "b", "80: a=3 b=1"),
        ("app: other", "c", "80: a=3 =1 ISM0024 spec.rules[0]"),
    ] {
        assert_eq!(summary(&[EXPORT, route, &stable, &service("canary", selector, pods)]), expected, "{selector}");
    }
}

#[test]
fn hashing_lists_pods_unless_the_export_opts_out() {
    assert!(!routing(&[EXPORT, SUBSETS]).lists_pods);
    let hashing = SUBSETS
        .replace("host: app,", "host: app, trafficPolicy: {loadBalancer: {consistentHash: {httpHeaderName: user}}},");
    let exported = routing(&[EXPORT, &hashing]);
    assert!(exported.lists_pods);
    assert_eq!(exported.routes[0].hash_key, Some(HashKey::Header("user".into())));
    let opted_out = EXPORT.replace("name: app", "name: app, annotations: {isthmus.dev/export-routing: 'false'}");
    let route = virtual_service(&format!("http: [{{{SPLIT}}}]"));
    assert_eq!(routing(&[&opted_out, &hashing, &route]), ExportedRouting::default());
}
