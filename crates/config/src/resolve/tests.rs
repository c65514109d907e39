//! References between namespaces. `isolation` has the properties that hold for any objects.

mod calls;
mod isolation;
mod lost;
mod scoping;
mod separate_roots;

use std::collections::BTreeMap;
use std::sync::Arc;

use federation_crds::parse_manifests;
use mesh::model::{ClusterName, MeshInfo, TrustDomain};

use super::secrets::{may_want_others, wanted};
use crate::resolve::local;
use crate::{Compiled, Input, Inventory, Pod, SharedInventory, compile};

fn mesh() -> MeshInfo {
    let cluster = ClusterName::new("east").unwrap();
    let mesh_id = "demo".parse().unwrap();
    let trust_domain = TrustDomain::of_cluster(&cluster, &mesh_id);
    MeshInfo {
        mesh_id,
        cluster,
        trust_domain,
        roots: Vec::new(),
        bundle_serial: 1,
        evacuation: None,
        host_names: Default::default(),
        holder_epoch: mesh::model::HolderEpoch::Untracked,
    }
}

/// A meshed pod with labels as `key=value`.
fn pod(key: &str, labels: &[&str], has_sidecar: bool) -> (String, Pod) {
    let labels = labels.iter().filter_map(|it| it.split_once('=')).map(|(key, value)| (key.into(), value.into()));
    (key.to_owned(), Pod { labels: Arc::new(labels.collect()), meshed: true, has_sidecar, ..Pod::default() })
}

/// An object in YAML's flow style. `rest` follows the metadata.
fn object(kind: &str, key: &str, rest: &str) -> String {
    let (namespace, name) = key.split_once('/').unwrap();
    let known = federation_crds::Kind::ALL.iter().find(|known| known.to_string() == kind).unwrap();
    let version = known.api_versions()[0];
    let kind = known.as_str();
    format!(
        "---\n{{apiVersion: {version}, kind: {kind}, metadata: {{name: {name}, namespace: '{namespace}'}}, {rest}}}\n"
    )
}

fn inventory(objects: &[String], pods: &[(String, Pod)]) -> Inventory {
    let manifests = parse_manifests(&objects.concat(), "test.yaml").unwrap_or_else(|errors| panic!("{errors}"));
    Inventory { manifests, pods: pods.iter().cloned().collect(), ..Inventory::default() }
}

fn compiled(inventory: &Inventory) -> Compiled {
    let mesh = mesh();
    let local = local::build(inventory, &mesh.trust_domain);
    compile(&Input { manifests: &inventory.manifests, local: &local, mesh: &mesh, imported: &BTreeMap::new() })
}

fn gateway(key: &str, selector: &str, tls: &str) -> String {
    let server = format!("{{port: {{number: 443, name: a, protocol: HTTPS}}, hosts: [a.io], tls: {{{tls}}}}}");
    object("Gateway", key, &format!("spec: {{selector: {{{selector}}}, servers: [{server}]}}"))
}

fn rule(key: &str, selector: &str, credential: &str) -> String {
    let policy = format!("trafficPolicy: {{tls: {{mode: SIMPLE, credentialName: {credential}}}}}");
    object(
        "DestinationRule",
        key,
        &format!("spec: {{host: a.io, workloadSelector: {{matchLabels: {{{selector}}}}}, {policy}}}"),
    )
}

const SIMPLE: &str = "mode: SIMPLE, credentialName: 'kubernetes://tls'";

#[test]
fn a_gateway_of_another_namespace_gives_listeners_to_gateways_and_nothing_to_sidecars() {
    let pods = [pod("edge/gw", &["app=a", "istio=ingress"], false), pod("bank/pay", &["app=a"], true)];
    let found = compiled(&inventory(&[gateway("shop/web", "app: a", SIMPLE)], &pods));
    assert_eq!(found.workloads.keys().collect::<Vec<_>>(), ["edge/gw"]);
}

#[test]
fn a_gateway_of_another_namespace_does_not_switch_off_a_sidecar_object() {
    let sidecar = object("Sidecar", "bank/all", "spec: {outboundTrafficPolicy: {mode: REGISTRY_ONLY}}");
    for (namespace, applies) in [("shop", true), ("bank", false), ("istio-system", false)] {
        let objects = [sidecar.clone(), gateway(&format!("{namespace}/web"), "app: pay", SIMPLE)];
        // Without Kubernetes it is not known which proxy the pod has.
        let found = compiled(&inventory(&objects, &[pod("bank/pay", &["app=pay"], false)]));
        assert_eq!(found.workloads["bank/pay"].outbound.origin.is_some(), applies, "{namespace}");
    }
}

#[test]
fn a_policy_that_cannot_reach_the_pods_of_its_gateway_says_so() {
    let target =
        "spec: {targetRefs: [{group: networking.istio.io, kind: Gateway, name: web}], action: DENY, rules: [{}]}";
    let objects =
        [gateway("shop/web", "istio: ingressgateway", SIMPLE), object("AuthorizationPolicy", "shop/deny", target)];
    let found = compiled(&inventory(&objects, &[pod("istio-system/gw", &["istio=ingressgateway"], false)]));
    let finding = found.findings.iter().find(|finding| finding.code.0 == "ISM0008").unwrap();
    assert!(finding.hint.contains("namespace istio-system"), "{finding}");
}

#[test]
fn only_objects_and_gateway_pods_change_which_secrets_are_wanted() {
    let objects = [gateway("shop/web", "app: a", SIMPLE)];
    let before = SharedInventory::from(inventory(&objects, &[]));
    let with_pod = |has_sidecar| before.followed_by(inventory(&objects, &[pod("edge/gw", &["app=a"], has_sidecar)]));
    assert!(!may_want_others(&before, &with_pod(true)));
    assert!(may_want_others(&before, &with_pod(false)) && may_want_others(&with_pod(false), &before));
    assert!(may_want_others(&before, &SharedInventory::default()));
}

#[test]
fn secrets_are_wanted_where_their_readers_are() {
    let pods =
        [pod("edge/gw", &["app=a"], false), pod("bank/pay", &["app=a"], true), pod("other/gw", &["app=b"], false)];
    let mutual = "mode: MUTUAL, credentialName: tls, caCertCredentialName: roots";
    let objects = [gateway("shop/web", "app: a", mutual), rule("shop/db", "", "client")];
    let wanted = wanted(&inventory(&objects, &pods));
    let names = wanted.iter().map(|key| format!("{}/{}", key.namespace, key.name));
    assert_eq!(
        names.collect::<Vec<_>>(),
        ["edge/roots", "edge/tls", "edge/tls-cacert", "istio-system/client", "shop/client"]
    );
}

#[test]
fn no_object_names_the_secrets_of_the_ca() {
    let objects = ["ca", "cacerts"].map(|name| rule(&format!("isthmus-system/{name}"), "", name));
    assert!(!wanted(&inventory(&objects, &[])).iter().any(|key| key.namespace == "isthmus-system"));
}

#[test]
fn a_rule_gives_a_secret_to_no_sidecar_of_another_namespace() {
    let secret = object("Secret", "istio-system/client", "stringData: {note: a}");
    let pods = [pod("istio-system/tool", &["app=a"], true), pod("shop/web", &["app=a"], true)];
    let found = compiled(&inventory(&[secret, rule("shop/db", "app: a", "client")], &pods));
    assert_eq!(found.secrets.keys().count(), 0);
}

#[test]
fn costly_patterns_are_rejected_at_admission_and_have_no_effect_if_stored() {
    let costly = format!("(?i){}", r"[\s\S]{0}".repeat(9));
    let routes =
        |rule: &str| format!("spec: {{hosts: [a.example], http: [{{{rule}, route: [{{destination: {{host: a}}}}]}}]}}");
    let many: Vec<_> = (0..12).map(|number| format!("{{uri: {{regex: '{number}.{{4000}}'}}}}")).collect();
    let cases = [
        (
            "VirtualService",
            routes("match: [{headers: {a: {regex: 'COSTLY'}}}]"),
            r#"http[0].match[0].headers["a"].regex"#,
        ),
        (
            "VirtualService",
            routes("rewrite: {uriRegexRewrite: {match: 'COSTLY', rewrite: a}}"),
            "uriRegexRewrite.match",
        ),
        ("VirtualService", routes("corsPolicy: {allowOrigins: [{regex: 'COSTLY'}]}"), "allowOrigins[0].regex"),
        ("VirtualService", routes(&format!("match: [{}]", many.join(", "))), "match[11].uri.regex"),
        (
            "RateLimitPolicy",
            "spec: {limits: [{requests: 1, per: 1s, match: [{uri: {regex: 'COSTLY'}}]}]}".into(),
            "uri.regex",
        ),
        (
            "Telemetry",
            r#"spec: {accessLogging: [{filter: {expression: 'request.path.matches(r"COSTLY")'}}]}"#.into(),
            "filter.expression",
        ),
    ];
    for (kind, spec, field) in cases {
        let text = object(kind, "shop/a", &spec.replace("COSTLY", &costly));
        let error = parse_manifests(&text, "a.yaml").unwrap_err().to_string();
        assert!(error.contains(field) && error.contains("too costly to compile") && error.contains("hint:"), "{error}");

        let manifests = federation_crds::read_manifests(&text, "a.yaml", federation_crds::Purpose::Run).manifests;
        let found = compiled(&Inventory { manifests, ..inventory(&[], &[pod("shop/a", &[], true)]) });
        let is_reported =
            |it: &crate::Finding| it.path.ends_with(field) && it.message.contains("too costly to compile");
        assert!(found.findings.iter().any(is_reported), "{:?}", found.findings);
        assert!(!format!("{:?}", (found.entries, found.workloads)).contains("(?i)"), "{spec}");
    }
}

#[test]
fn patterns_that_are_slow_to_match_are_rejected_at_admission() {
    let error = |rules: Vec<String>| {
        let rules: Vec<_> = rules.iter().map(|it| format!("{{{it}, route: [{{destination: {{host: a}}}}]}}")).collect();
        let spec = format!("spec: {{hosts: [a.example], http: [{}]}}", rules.join(", "));
        parse_manifests(&object("VirtualService", "shop/a", &spec), "a.yaml").err().map(|error| error.to_string())
    };
    let header = |regex: String| format!("match: [{{headers: {{x: {{regex: '{regex}'}}}}}}]");
    let rewrite = |regex: String| format!("rewrite: {{uriRegexRewrite: {{match: '{regex}', rewrite: a}}}}");
    let cases = [
        (vec![header(format!("[ab]*a{}c", "[ab]{1000}".repeat(15)))], r#"http[0].match[0].headers["x"].regex"#),
        ((0..10).map(|number| header(format!("[ab]*a[ab]{{450}}c{number}"))).collect(), "http[4].match[0]"),
        (vec![rewrite("(a?)".repeat(240) + "(?:[a-z]{1,1000}){1,2}")], "uriRegexRewrite.match"),
    ];
    for (rules, field) in cases {
        let error = error(rules).unwrap();
        assert!(error.contains(field) && error.contains("too costly to match") && error.contains("hint:"), "{error}");
    }
    assert_eq!(error((0..500).map(|number| header(format!("/api/{number}/[^/]+/items/[^/]+"))).collect()), None);
}

#[test]
fn a_costly_pattern_leaves_all_limits_of_its_policy_in_effect() {
    let costly = format!("(?i){}", r"[\s\S]{0}".repeat(9));
    let limits = format!(
        "{{name: a, requests: 1, per: 1s, match: [{{uri: {{regex: '{costly}'}}}}]}}, {{name: b, requests: 1, per: 1s}}"
    );
    let text = object("RateLimitPolicy", "shop/a", &format!("spec: {{limits: [{limits}]}}"));
    let manifests = federation_crds::read_manifests(&text, "a.yaml", federation_crds::Purpose::Run).manifests;
    let found = compiled(&Inventory { manifests, ..inventory(&[], &[pod("shop/a", &[], true)]) });
    let config = format!("{:?}", found.workloads);
    assert!(config.contains("spec.limits[1]") && config.contains("spec.limits[0]"), "{config}");
}
