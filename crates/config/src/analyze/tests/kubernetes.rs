//! The findings that only a Kubernetes cluster has.

use super::*;
use crate::analyze::{Kubernetes, codes};
use crate::finding::{Code, Finding};

const NAMESPACE: &str = "{apiVersion: v1, kind: Namespace, metadata: {name: default}}";

fn on_kubernetes(texts: &[&str]) -> ClusterManifests {
    ClusterManifests { kubernetes: Some(Kubernetes::default()), ..cluster("east", texts) }
}

fn service(name: &str, metadata: &str, spec: &str) -> String {
    format!("{{apiVersion: v1, kind: Service, metadata: {{name: {name}, {metadata}}}, spec: {{{spec}}}}}")
}

fn export(name: &str) -> String {
    format!("{{apiVersion: multicluster.x-k8s.io/v1beta1, kind: ServiceExport, metadata: {{name: {name}}}}}")
}

fn root_policy(spec: &str) -> String {
    format!(
        "{{apiVersion: isthmus.dev/v1alpha1, kind: ClusterTrafficPolicy, metadata: {{name: a, namespace: istio-system}}, \
         spec: {{{spec}}}}}"
    )
}

/// The findings of `east` with this code.
fn found(clusters: &[ClusterManifests], code: Code) -> Vec<Finding> {
    let all = analyze_mesh(clusters).remove(&ClusterName::new("east").unwrap()).unwrap();
    all.into_iter().filter(|it| it.code == code).collect()
}

#[test]
fn an_import_without_its_namespace_is_reported_if_it_needs_an_address() {
    let west = || cluster("west", &[SERVICES, &export("reviews")]);
    let headless = service("db", "", "clusterIP: None, ports: [{name: tcp, port: 5432}]");

    for (case, clusters, expected) in [
        ("no namespace", [on_kubernetes(&[]), west()], 1),
        ("the namespace", [on_kubernetes(&[NAMESPACE]), west()], 0),
        ("not on Kubernetes", [cluster("east", &[]), west()], 0),
        ("not exported", [on_kubernetes(&[]), cluster("west", &[SERVICES])], 0),
        ("not imported", [on_kubernetes(&[&root_policy("importFrom: [north]")]), west()], 0),
        ("headless", [on_kubernetes(&[]), cluster("west", &[&headless, &export("db")])], 0),
    ] {
        assert_eq!(found(&clusters, codes::IMPORT_WITHOUT_NAMESPACE).len(), expected, "{case}");
    }
}

#[test]
fn a_missing_namespace_is_reported_once() {
    let exporter = |name| cluster(name, &[SERVICES, &export("reviews"), &export("many")]);
    let found = found(&[on_kubernetes(&[]), exporter("west"), exporter("north")], codes::IMPORT_WITHOUT_NAMESPACE);

    let [finding] = &found[..] else { panic!("{found:#?}") };
    assert!(finding.message.contains("many.default.svc.clusterset.local and 1 more"), "{finding}");
    assert!(finding.hint.contains("`kubectl create namespace default`"), "{finding}");
}

#[test]
fn the_namespace_of_a_machines_export_is_needed_too() {
    for (mut east, expected) in [(on_kubernetes(&[]), 1), (on_kubernetes(&[NAMESPACE]), 0), (cluster("east", &[]), 0)] {
        east.check_imports([&"default/db".parse().unwrap()]);
        assert_eq!(found(&[east], codes::IMPORT_WITHOUT_NAMESPACE).len(), expected);
    }
}

#[test]
fn a_global_service_is_reported_if_it_is_headless() {
    let global = "labels: {isthmus.dev/global: 'true'}";
    let ports = "ports: [{name: tcp, port: 5432}]";
    let headless = format!("clusterIP: None, {ports}");
    let services = [service("db", global, &headless), service("local", "", &headless), service("web", global, ports)];
    let services = services.each_ref().map(String::as_str);

    let expected = r#"ISM0039 Service default/db metadata.labels["isthmus.dev/global"]"#;
    assert_eq!(lines(&[on_kubernetes(&services)], "east"), [expected.to_owned()].into());
    assert_eq!(lines(&[cluster("east", &services)], "east"), [].into());
}

#[test]
fn an_alias_into_the_mesh_is_reported_unless_its_zone_is_forwarded() {
    let alias = |name, target| service(name, "", &format!("type: ExternalName, externalName: {target}"));
    let objects = [
        root_policy("hostNames: [{name: db.example.com, service: default/db}]"),
        alias("by-host-name", "db.example.com."),
        alias("by-zone", "reviews.default.svc.clusterset.local"),
        alias("local", "reviews.default.svc.cluster.local"),
        alias("outside", "my-clusterset.local"),
    ];
    let east = cluster("east", &objects.each_ref().map(String::as_str));
    assert_eq!(Vec::from_iter(east.zones_of_aliases()), ["clusterset.local", "db.example.com"]);

    for (unforwarded, expected) in
        [(None, None), (Some("clusterset.local"), Some("by-zone")), (Some("db.example.com"), Some("by-host-name"))]
    {
        let kubernetes = Some(Kubernetes { unforwarded_zones: unforwarded.into_iter().map(str::to_owned).collect() });
        let found = found(&[ClusterManifests { kubernetes, ..east.clone() }], codes::ALIAS_NOT_FORWARDED);
        assert_eq!(Vec::from_iter(found.iter().map(|it| it.object.name.as_str())), Vec::from_iter(expected));
    }
}
