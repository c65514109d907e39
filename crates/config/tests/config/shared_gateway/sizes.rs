//! No team can make a resource larger than a proxy accepts. [`Cluster`] checks the size of the gateway's own.

use super::cluster::Cluster;
use super::objects::*;

fn list(count: usize, item: impl Fn(usize) -> String) -> String {
    Vec::from_iter((0..count).map(item)).join(", ")
}

fn hosts(count: usize) -> String {
    list(count, |number| format!("h{number}.site.test"))
}

/// A rule of a VirtualService with about 64 kB.
fn large_rule() -> String {
    let headers = list(16, |number| format!("h{number}: {}", "x".repeat(4000)));
    format!("{{headers: {{request: {{set: {{{headers}}}}}}}, route: [{{destination: {{host: blog}}}}]}}")
}

/// The objects of `blog` are older than the route of `shop`, which must work all the same.
fn with_shop(of_blog: &[String]) -> Cluster {
    let cluster = Cluster::with(&[of_blog, &[public(FROM_ALL), shop_route()]].concat());
    assert_eq!(cluster.get("https://shop.site.test:8443/"), SHOP);
    cluster
}

#[test]
fn the_tls_of_backends_counts_for_a_route() {
    let backends = list(16, |_| "{name: blog, port: 80}".to_owned());
    let matches = list(64, |number| format!("{{path: {{value: /{number}}}}}"));
    let names = list(5, |number| format!("{{type: URI, uri: 'spiffe://blog/{number}{}'}}", "a".repeat(230)));
    let cluster = with_shop(&[
        route("blog/large", "public", &hosts(8), &format!("{{matches: [{matches}], backendRefs: [{backends}]}}")),
        format!(
            "BackendTLSPolicy blog/tls targetRefs: [{{group: '', kind: Service, name: blog}}], \
             validation: {{hostname: a.test, wellKnownCACertificates: System, subjectAltNames: [{names}]}}"
        ),
    ]);
    assert_eq!(cluster.problems_of("large"), ["TooManyRules"]);
}

#[test]
fn the_gateways_of_one_pod_share_its_limit() {
    let headers = list(16, |number| format!("{{name: h{number}, value: {}}}", "x".repeat(4000)));
    let filters = format!("[{{type: RequestHeaderModifier, requestHeaderModifier: {{set: [{headers}]}}}}]");
    let rule = format!("{{matches: [{}], filters: {filters}}}", list(60, |it| format!("{{path: {{value: /{it}}}}}")));
    let pair = |name: &str| {
        let listener = format!("{HTTP}, hostname: {name}.test, {FROM_ALL}");
        [gateway(name, "public", &[&listener]), route(&format!("blog/{name}"), name, "", &rule)]
    };
    let names = ["a", "b", "c", "d", "e"];
    let cluster = with_shop(&names.map(pair).concat());
    assert_eq!(names.map(|name| cluster.problems_of(name)).concat(), ["TooManyRules"; 2]);
}

#[test]
fn a_virtual_service_counts_once_for_each_host() {
    let cluster = with_shop(&[
        istio_gateway("blog/own", "8080 HTTP", "'*'", ""),
        format!("VirtualService blog/large gateways: [own], hosts: [{}], http: [{}]", hosts(300), large_rule()),
        virtual_service("blog/small", "own", "blog.site.test"),
    ]);
    assert_eq!(cluster.with_finding("ISM0020"), ["blog/large"]);
    assert_eq!(cluster.get("http://blog.site.test:8080/"), BLOG);
}

#[test]
fn a_large_delegate_does_not_take_the_other_rules_of_its_parent_away() {
    let rules = "{match: [{uri: {prefix: /blog}}], delegate: {name: large, namespace: blog}}, {route: [{destination: {host: shop}}]}";
    let cluster = with_shop(&[
        istio_gateway("edge/old", "80 HTTP", "'*'", ""),
        format!("VirtualService shop/root gateways: [edge/old], hosts: [{}], http: [{rules}]", hosts(300)),
        format!("VirtualService blog/large http: [{}]", large_rule()),
    ]);
    assert_eq!(cluster.with_finding("ISM0020"), ["blog/large"]);
    assert_eq!(cluster.get("http://h1.site.test:8080/"), SHOP);
}

#[test]
fn the_rules_of_other_namespaces_cannot_fill_a_service() {
    let host = "shop.shop.svc.cluster.local";
    let names = list(256, |number| format!("'spiffe://a/{number}{}'", "x".repeat(240)));
    let cluster = with_shop(&[
        format!("VirtualService blog/a hosts: [{host}], http: [{}]", list(200, |_| "{delegate: {name: large}}".into())),
        format!("VirtualService blog/large http: [{}]", large_rule()),
        format!(
            "DestinationRule blog/b host: {host}, trafficPolicy: {{tls: {{mode: SIMPLE, subjectAltNames: [{names}]}}}}, \
             subsets: [{}]",
            list(100, |number| format!("{{name: s{number}, labels: {{a: b}}}}"))
        ),
    ]);
    assert!(cluster.compiled.services.values().all(|it| serde_json::to_vec(it).unwrap().len() < 1 << 20));
    assert_eq!(cluster.with_finding("ISM0020"), ["blog/b", "blog/large"]);
}
