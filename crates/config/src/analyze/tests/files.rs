//! Charts and dumps that are analyzed without a cluster.

use federation_crds::{Purpose, read_manifests};

use super::cluster;
use crate::Severity;
use crate::analyze::{ClusterManifests, analyze_mesh, check_key_pairs};

const CART: &str = "Service shop/cart spec: {selector: {app: cart}, ports: [{name: http, port: 80}]}";
const DEPLOYMENT: &str = "Deployment shop/cart spec: {template: {metadata: {labels: {app: cart, version: v1}}}}";
const INGRESS: &str = "Service istio-system/in spec: {selector: {istio: in}, ports: [{port: 443, targetPort: 8443}]}";
const GATEWAY: &str = "Gateway shop/a spec: {selector: {istio: in}, servers: [{hosts: [a.example], \
    port: {number: 443, name: https, protocol: HTTPS}, tls: {mode: SIMPLE, credentialName: shop}}]}";
const SUBSET: &str = "DestinationRule shop/cart spec: {host: cart, subsets: [{name: V1, labels: {version: v1}}], \
    trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}}";
const POLICY: &str = "AuthorizationPolicy shop/p spec: {selector: {matchLabels: {app: cart, version: v1}}}";
const ROUTE: &str = "route: [{destination: {host: cart}}]";

/// Each object is `<kind> <namespace>/<name> <the other fields>`.
fn read(objects: &[&str]) -> federation_crds::Reading {
    let mut text = String::new();
    for object in objects {
        let [kind, namespace, name, rest] = object.splitn(4, [' ', '/']).collect::<Vec<_>>()[..] else {
            panic!("{object}")
        };
        let known = federation_crds::Kind::ALL.iter().find(|known| known.as_str() == kind);
        let version = known.map_or(if kind == "Pod" { "v1" } else { "apps/v1" }, |known| known.api_versions()[0]);
        text += &format!(
            "---\napiVersion: {version}\nkind: {kind}\nmetadata:\n  name: {name}\n  namespace: {namespace}\n{rest}\n"
        );
    }
    let read = read_manifests(&text, "test.yaml", Purpose::Analyze);
    assert_eq!(read.errors, []);
    read
}

fn files(objects: &[&str]) -> ClusterManifests {
    let read = read(objects);
    ClusterManifests::of_files(cluster("east", &[]).mesh, read.manifests, &read.others)
}

/// The codes of the findings, without remarks on what the files leave out.
fn codes(cluster: ClusterManifests) -> Vec<&'static str> {
    let found = analyze_mesh(&[cluster]).into_values().flatten();
    found.filter(|it| (it.code.0, it.severity) != ("IST0101", Severity::Info)).map(|it| it.code.0).collect()
}

#[track_caller]
fn check(objects: &[&str], expected: &[&str]) {
    assert_eq!(codes(files(objects)), expected);
}

#[test]
fn what_files_leave_out_is_unknown() {
    let slice = "EndpointSlice shop/x   labels: {kubernetes.io/service-name: cart, isthmus.dev/global: 'true'}\n\
        addressType: IPv4\nports: [{name: http, port: 80}]\nendpoints: [{addresses: [10.0.0.1]}]";
    check(&[CART, slice, INGRESS, GATEWAY, SUBSET, POLICY], &[]);
    check(&[CART, DEPLOYMENT, GATEWAY, SUBSET, POLICY], &[]);
    check(&[POLICY, "AuthorizationPolicy shop/c spec: {action: CUSTOM, provider: {name: opa}, rules: [{}]}"], &[]);
}

#[test]
fn a_template_has_the_canonical_labels_that_its_pods_will_get() {
    let policy = POLICY.replace("app:", "service.istio.io/canonical-name:");
    check(&[CART, DEPLOYMENT, &policy], &[]);
    check(&[CART, DEPLOYMENT, &policy.replace("cart", "crat")], &["IST0127"]);
}

#[test]
fn what_files_contradict_is_found() {
    check(&[CART, &POLICY.replace("cart", "crat")], &["IST0127"]);
    check(&[CART, &DEPLOYMENT.replace("v1", "v2"), SUBSET, POLICY], &["IST0127", "ISM0006"]);
    check(&[CART, INGRESS, &GATEWAY.replace("istio: in", "istio: ni")], &["IST0101"]);
    check(&[INGRESS, GATEWAY, "Secret istio-system/other   uid: dumped"], &["IST0101"]);
    let pod = "Pod shop/cart-1   labels: {app: cart, version: v1}\nstatus: {phase: Running}";
    // For the host, and for the subset that inherits its policy.
    check(&[CART, pod, SUBSET], &["IST0113"; 2]);
    check(&[CART, &format!("{pod}\nspec: {{initContainers: [{{name: istio-proxy}}]}}"), SUBSET, POLICY], &[]);
}

#[test]
fn the_pods_of_a_chart_count_on_top_of_a_cluster() {
    let chart = read(&[CART, DEPLOYMENT, POLICY]);
    let mut east = ClusterManifests::new(cluster("east", &[]).mesh, chart.manifests);
    assert_eq!(codes(east.clone()), ["IST0127"]);
    east.add_pods(&chart.others);
    assert!(codes(east).is_empty());
}

#[test]
fn mistakes_at_gateways_are_found() {
    let second = GATEWAY.replace("shop/a", "shop/b").replace("a.example", "b.example");
    check(&[GATEWAY, &second], &["IST0138", "IST0138"]);
    let second = second.replace("Name: shop", "Name: other");
    let routes = format!(
        "VirtualService shop/in spec: {{hosts: [a.example, b.example], gateways: [a, ./b], http: [{{{ROUTE}}}]}}"
    );
    let with = |more: &[&str], expected| check(&[&[CART, INGRESS, GATEWAY, &second], more].concat(), expected);
    with(&[&routes], &[]);
    with(&[&routes.replace(", b.example", "")], &["IST0132"]);
    let canary =
        "VirtualService shop/c spec: {hosts: [cart], http: [{route: [{destination: {host: cart, subset: V1}}]}]}";
    with(&[&routes, SUBSET, canary], &["IST0140"]);
    let claims =
        routes.replace("route:", "match: [{gateways: [a], headers: {'@request.auth.claims.sub': {exact: a}}}], route:");
    with(&[&claims], &["IST0149"]);
    let tokens = "RequestAuthentication istio-system/t spec: {jwtRules: [{issuer: 'https://a.example'}]}";
    with(&[&claims, tokens], &[]);
    with(&[&claims, &tokens.replace("spec: {", "spec: {selector: {matchLabels: {app: in}}, ")], &[]);
}

#[test]
fn key_pairs_are_checked_where_they_are_presented() {
    let rule = SUBSET.replace("ISTIO_MUTUAL", "MUTUAL, credentialName: shop");
    let cluster = files(&[INGRESS, GATEWAY, &rule, "Secret istio-system/shop ", "Secret other/shop "]);
    let mut found = Vec::new();
    check_key_pairs(&cluster, |_| Err("expired".to_owned()), &mut found);
    let paths: Vec<&str> = found.iter().map(|it| it.path.as_str()).collect();
    assert_eq!(paths, ["spec.trafficPolicy.tls.credentialName", "spec.servers[0].tls.credentialName"]);
    assert_eq!((found[0].code.0, found[0].message.as_str()), ("IST0161", "Secret istio-system/shop: expired"));
}

#[test]
fn rules_of_connections_can_be_unreachable() {
    let cases: [(&str, &str, &str, &[&str]); 5] = [
        ("tcp", "", "{port: 80}", &["IST0130"]),
        ("tcp", "{port: 80}", "", &[]),
        ("tcp", "{port: 80}", "{port: 80}, {port: 81}", &["IST0131"]),
        ("tls", "{sniHosts: [a.example]}", "{sniHosts: [a.example], port: 80}", &["IST0130"]),
        ("tls", "{sniHosts: ['*.example']}", "{sniHosts: [a.example]}", &[]),
    ];
    for (list, first, second, expected) in cases {
        let rules = format!("[{{match: [{first}], {ROUTE}}}, {{match: [{second}], {ROUTE}}}]");
        check(&[CART, &format!("VirtualService shop/v spec: {{hosts: ['*.example'], {list}: {rules}}}")], expected);
    }
}

#[test]
fn protocols_of_ports_are_checked_where_users_write_them() {
    check(&["Service kube-system/dns spec: {ports: [{name: metrics, port: 9153}]}"], &[]);
    let http =
        "ServiceEntry a/e spec: {hosts: [a.example], exportTo: [.], ports: [{name: p, number: 1, protocol: HTTP}]}";
    let tcp = http.replace("a/e", "b/e").replace("HTTP", "TLS");
    check(&[http, &tcp], &[]);
    check(&[http, &tcp.replace("[.]", "[a]")], &["IST0177", "IST0177"]);
}

#[test]
fn an_empty_export_to_hides_nothing() {
    let service = CART.replace("spec:", "  annotations: {networking.istio.io/exportTo: ''}\nspec:");
    check(&[&service, SUBSET], &[]);
}
