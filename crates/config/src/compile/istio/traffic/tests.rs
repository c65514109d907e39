//! Compilation of traffic manifests.

mod cluster_domain;
mod clusters;
mod destination_rules;
mod effect;
mod entries;
mod examples;
mod order;
mod routes;
mod sidecars;

use std::collections::BTreeMap;

use federation_crds::{Manifest, parse_manifests};
use mesh::model::{ClusterName, HostRoutes, HttpAction, HttpRule, MeshInfo, ServiceName, TrustDomain};

use crate::compile::compile;
use crate::compile::compiled::Compiled;
use crate::resolve::input::Input;
use crate::resolve::local;

/// Two services, each with a pod of version v1 and one of version v2.
const SERVICES: &str = r#"
apiVersion: v1
kind: Service
metadata: {name: reviews}
spec: {clusterIP: 10.0.0.1, selector: {app: reviews}, ports: [{name: http, port: 9080}]}
---
apiVersion: v1
kind: Service
metadata: {name: ratings}
spec: {clusterIP: 10.0.0.2, ports: [{name: http, port: 9080}]}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata:
  name: reviews-1
  labels: {kubernetes.io/service-name: reviews}
  annotations: {isthmus.dev/service-account: reviews, isthmus.dev/meshed: "true", isthmus.dev/pod-labels: "app=reviews,version=v1"}
addressType: IPv4
endpoints: [{addresses: [127.1.1.1], targetRef: {kind: Pod, name: reviews-v1-0}}]
ports: [{name: http, port: 9080}]
---
"#;

fn manifests(text: &str) -> Vec<Manifest> {
    parse_manifests(&format!("{SERVICES}{text}"), "test.yaml").unwrap_or_else(|errors| panic!("{errors}"))
}

fn mesh_info() -> MeshInfo {
    MeshInfo {
        mesh_id: "demo".parse().unwrap(),
        cluster: ClusterName::new("east").unwrap(),
        trust_domain: TrustDomain::new("east.demo").unwrap(),
        roots: Vec::new(),
        bundle_serial: 1,
        evacuation: None,
        host_names: Default::default(),
        holder_epoch: mesh::model::HolderEpoch::Untracked,
    }
}

fn compiled_from(manifests: &[Manifest]) -> Compiled {
    let mesh = mesh_info();
    let local = local::build(&crate::Inventory::from_manifests(manifests.to_vec()), &mesh.trust_domain);
    let imported =
        BTreeMap::from([(name("shop/cart"), crate::ImportedService { ports: [80].into(), ..Default::default() })]);
    compile(&Input { manifests, local: &local, mesh: &mesh, imported: &imported })
}

fn compiled(text: &str) -> Compiled {
    compiled_from(&manifests(text))
}

fn name(text: &str) -> ServiceName {
    text.parse().unwrap()
}

/// The routes of the service `default/<name>`; there must be one object.
fn routes(compiled: &Compiled, service: &str) -> HostRoutes {
    let routes = &compiled.services[&name(service)].routes;
    assert_eq!(routes.len(), 1, "{routes:?}");
    HostRoutes::clone(&routes[0])
}

/// Subset → weight of a rule.
fn weights(rule: &HttpRule) -> Vec<(&str, u32)> {
    let HttpAction::Route(destinations) = &rule.action else { panic!("{rule:?}") };
    destinations.iter().map(|it| (it.destination.subset.as_deref().unwrap_or(""), it.weight)).collect()
}

/// Codes and paths of the findings.
fn found(compiled: &Compiled) -> Vec<(&str, &str)> {
    compiled.findings.iter().map(|finding| (finding.code.0, finding.path.as_str())).collect()
}

#[test]
fn only_hosts_of_the_largest_namespace_fail_if_a_wildcard_has_too_many_copies() {
    let object = |kind: &str, namespace: &str, spec: String| {
        format!(
            "---\n{{apiVersion: networking.istio.io/v1, kind: {kind}, metadata: {{name: a, namespace: {namespace}}}, spec: {spec}}}\n"
        )
    };
    let entry = |namespace: &str, count: usize| {
        let hosts = Vec::from_iter((0..count).map(|number| format!("h{number}.{namespace}.test")));
        object(
            "ServiceEntry",
            namespace,
            format!("{{hosts: {hosts:?}, ports: [{{number: 80, name: a, protocol: HTTP}}]}}"),
        )
    };
    let rule = format!("{{directResponse: {{status: 403, body: {{string: {}}}}}}}", "x".repeat(200_000));
    let routes = object("VirtualService", "ops", format!("{{hosts: ['*.test'], http: [{rule}]}}"));
    let subsets = Vec::from_iter((0..1500).map(|it| format!("{{name: s{it}, labels: {{a: {}}}}}", "x".repeat(60))));
    let rules = object("DestinationRule", "ops", format!("{{host: '*.test', subsets: [{}]}}", subsets.join(", ")));
    let compiled = compiled(&[entry("big", 250), entry("small", 3), routes, rules].concat());
    let failing = Vec::from_iter(compiled.entries.values().filter(|it| it.config.destinations[0].subsets.is_empty()));
    assert!(!failing.is_empty() && found(&compiled).contains(&("ISM0020", "spec.host")));
    for entry in failing {
        assert_eq!(entry.name.namespace().as_str(), "big");
        assert!(matches!(entry.config.destinations[0].policy.any.tls, mesh::model::ClientTls::Originate(_)));
    }
    let routed = |namespace: &str| {
        compiled
            .entries
            .values()
            .filter(|it| {
                it.name.namespace().as_str() == namespace && it.config.routes[0].http[0].origin.path == "spec.http[0]"
            })
            .count()
    };
    assert!(routed("small") == 3 && (1..170).contains(&routed("big")), "{}", routed("big"));
    assert!(found(&compiled).contains(&("ISM0020", "spec.hosts")));
}
