//! MeshConfig's defaults of `exportTo` and its `discoverySelectors`, and objects that capture foreign hosts.

use mesh::model::Visibility;

use super::*;
use crate::analyze::{ClusterManifests, analyze_mesh};

fn mesh_config(mesh: &str) -> String {
    object("ConfigMap", "istio-system/istio", &format!("data: {{mesh: '{mesh}'}}"))
}

/// A Service `web` of a namespace with a route, a rule and a ServiceEntry; `export_to` is added to their specs.
fn team(namespace: &str, export_to: &str) -> String {
    let of = |kind, rest: &str| object(kind, &format!("{namespace}/web"), &format!("spec: {{{rest}, {export_to}}}"));
    [
        object("Service", &format!("{namespace}/web"), "spec: {ports: [{name: http, port: 80}]}"),
        object("ServiceExport", &format!("{namespace}/web"), "spec: {}"),
        of("VirtualService", "hosts: [web], http: [{route: [{destination: {host: web}}]}]"),
        of("DestinationRule", "host: web, subsets: [{name: a, labels: {a: b}}]"),
        of(
            "ServiceEntry",
            &format!("hosts: [{namespace}.example], ports: [{{number: 80, name: http, protocol: HTTP}}]"),
        ),
    ]
    .concat()
}

/// Who sees the Service, route, rule and ServiceEntry of [`team`].
fn seen(found: &Compiled, namespace: &str) -> [String; 4] {
    let config = &found.services[&format!("{namespace}/web").parse().unwrap()];
    let entry = found.entries.values().find(|entry| entry.name.namespace().as_str() == namespace);
    let entry = entry.and_then(|entry| Some(&entry.config.entry.as_ref()?.visible_to));
    let (route, rule) = (config.routes.first(), config.destinations.first());
    [Some(&config.visible_to), route.map(|it| &it.visible_to), rule.map(|it| &it.visible_to), entry].map(
        |it| match it {
            None => "absent".to_owned(),
            Some(Visibility::Everywhere) => "*".to_owned(),
            Some(Visibility::Namespaces(some)) => some.iter().map(ToString::to_string).collect::<Vec<_>>().join(","),
        },
    )
}

#[test]
fn service_entry_visibility_limits_export_to() {
    let policies = "policies: [\
        {visibility: PUBLIC, matchingRules: [{namespaceSelector: {matchLabels: {trusted: always}}}]}, \
        {visibility: NONE, matchingRules: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: lab}}}]}]";
    let trusted = "---\n{apiVersion: v1, kind: Namespace, metadata: {name: bank, labels: {trusted: always}}}\n";
    for (settings, export_to, expected) in [
        ("applyToSidecars: true, defaultVisibility: NAMESPACE", "'*'", ["*", "", "shop"]),
        ("applyToSidecars: true, defaultVisibility: NAMESPACE", "edge", ["edge", "", ""]),
        ("applyToSidecars: true", "'*'", ["*", "", "*"]),
        ("applyToSidecars: true, defaultVisibility: MISSPELT", "'*'", ["", "", ""]),
        ("defaultVisibility: NAMESPACE", "'*'", ["*", "*", "*"]),
    ] {
        let names = ["bank", "lab", "shop"];
        let teams = names.map(|name| team(name, &format!("exportTo: [{export_to}]"))).concat();
        let mesh = mesh_config(&format!("serviceEntryVisibility: {{{settings}, {policies}}}"));
        let found = compiled(&inventory(&[mesh, trusted.to_owned(), teams], &[]));
        assert_eq!(names.map(|name| seen(&found, name)[3].clone()), expected, "{settings}");
    }
}

#[test]
fn the_defaults_of_export_to_apply_to_objects_without_their_own() {
    let defaults = r#"{defaultServiceExportTo: [".", edge], defaultVirtualServiceExportTo: ["."], defaultDestinationRuleExportTo: [edge]}"#;
    let found = compiled(&inventory(&[mesh_config(defaults), team("shop", ""), team("bank", "exportTo: ['*']")], &[]));
    assert_eq!(seen(&found, "shop"), ["edge,shop", "shop", "edge,shop", "edge,shop"]);
    assert_eq!(seen(&found, "bank"), ["bank,edge", "*", "*", "*"]);
    assert_eq!(found.findings, []);
}

#[test]
fn a_mistake_in_the_scoping_settings_is_reported_and_hides_nothing() {
    let mistakes = [
        ("{defaultServiceExportTo: [Shop]}", "data.mesh.defaultServiceExportTo[0]"),
        ("{defaultServiceExportTo: shop}", "data.mesh.defaultServiceExportTo"),
        ("{discoverySelectors: [{matchLabel: {a: b}}]}", "data.mesh.discoverySelectors"),
        ("{discoverySelectors: [{matchExpressions: [{key: a, operator: in}]}]}", "data.mesh.discoverySelectors"),
    ];
    for (mesh, path) in mistakes {
        let found = compiled(&inventory(&[mesh_config(mesh), team("shop", "")], &[]));
        assert_eq!(seen(&found, "shop"), ["*"; 4], "{mesh}");
        assert!(matches!(&found.findings[..], [only] if only.path.starts_with(path)), "{mesh}: {:?}", found.findings);
    }
}

#[test]
fn a_namespace_that_no_selector_matches_offers_nothing_and_keeps_its_policies() {
    let selectors = "{discoverySelectors: [{matchLabels: {mesh: a}}, \
                     {matchExpressions: [{key: kubernetes.io/metadata.name, operator: In, values: [named]}]}]}";
    let objects = [
        mesh_config(selectors),
        "---\n{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {mesh: a}}}\n".to_owned(),
        ["shop", "named", "bank", "istio-system"].map(|namespace| team(namespace, "")).concat(),
        object("AuthorizationPolicy", "bank/nothing", "spec: {}"),
    ];
    let inventory = inventory(&objects, &[pod("bank/pay", &[], true)]);
    let found = compiled(&inventory);
    for selected in ["shop", "named", "istio-system"] {
        assert_eq!(seen(&found, selected), ["*"; 4], "{selected}");
    }
    assert_eq!(seen(&found, "bank"), ["", "absent", "absent", "absent"]);
    assert_eq!(found.workloads["bank/pay"].inbound.authorization.len(), 1);
    assert_eq!(found.findings.iter().filter(|it| it.code.0 == "ISM0010" && it.object.namespace == "bank").count(), 4);
    let local = local::build(&inventory, &mesh().trust_domain);
    assert_eq!(local.services.values().filter(|service| service.export.is_some()).count(), 3);
    assert_eq!(local.invalid_exports.keys().map(ToString::to_string).collect::<Vec<_>>(), ["bank/web"]);
}

#[test]
fn analysis_reports_an_object_that_captures_a_host_of_another_namespace() {
    let route = |namespace: &str, host: &str, rest: &str| {
        let spec = format!("spec: {{hosts: ['{host}'], http: [{{directResponse: {{status: 200}}}}], {rest}}}");
        object("VirtualService", &format!("{namespace}/z"), &spec)
    };
    let entry = |host: &str, rest: &str| {
        let spec = format!("spec: {{hosts: ['{host}'], ports: [{{number: 80, name: http, protocol: HTTP}}], {rest}}}");
        object("ServiceEntry", "shop/z", &spec)
    };
    let cases = [
        (route("shop", "web.bank.svc.cluster.local", ""), true),
        (route("shop", "web.bank", ""), true),
        (route("shop", "web.bank.svc.clusterset.local", "exportTo: [edge]"), true),
        (route("shop", "*.svc.cluster.local", ""), true),
        (route("shop", "bank.example", ""), true),
        (route("shop", "*.example", ""), true),
        (route("shop", "web.bank.svc.cluster.local", "exportTo: [.]"), false),
        (route("shop", "web.bank.svc.cluster.local", "gateways: [front]"), false),
        (route("istio-system", "web.bank.svc.cluster.local", ""), false),
        (route("bank", "web", ""), false),
        (entry("web.bank.svc.cluster.local", ""), true),
        (entry("bank.example", ""), true),
        (entry("other.example", "addresses: [240.241.0.0/16]"), true),
        (entry("bank.example", "exportTo: [.]"), false),
        (entry("other.example", ""), false),
    ];
    for (text, is_reported) in cases {
        let cluster = ClusterManifests::new(mesh(), inventory(&[team("bank", ""), text.clone()], &[]).manifests);
        let findings = analyze_mesh(&[cluster]).into_values().flatten();
        let reported: Vec<_> =
            findings.filter(|finding| finding.code.0 == "ISM0009").map(|it| it.object.name).collect();
        assert_eq!(reported, Vec::from_iter(is_reported.then_some("z")), "{text}");
    }
}
