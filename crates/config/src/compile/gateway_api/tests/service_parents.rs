use super::*;
use crate::finding::codes;

const WEB: &str = "Service shop/web {clusterIP: 10.0.0.1, ports: [{name: http, port: 80}, {name: http-alt, port: 8080}, {name: tcp, port: 5432}]}";
const OTHER: &str = "Service shop/other {clusterIP: 10.0.0.2, ports: [{name: http, port: 80}]}";

/// A route whose parent is `shop/web`. `parent` and `rule` are further fields.
fn route(object: &str, parent: &str, rule: &str, backend: &str) -> String {
    let parent = format!("{{group: '', kind: Service, name: web, namespace: shop, {parent}}}");
    format!(
        "{object} {{parentRefs: [{parent}], rules: [{{{rule} backendRefs: [{{name: {backend}, namespace: shop, port: 80}}]}}]}}"
    )
}

/// Where a client in a namespace is sent for `<host>:<port>[/<path>]`, which is a connection if it has no path.
fn call(cluster: &Cluster, namespace: &str, target: &str, dialled: Option<&str>) -> String {
    let mut view = cluster.view();
    Arc::make_mut(view.workload.as_mut().unwrap()).namespace = namespace.parse().unwrap();
    let (authority, path_and_query) = target.split_at(target.find('/').unwrap_or(target.len()));
    let (host, port) = authority.split_once(':').unwrap();
    let host = Host::parse(host, &"shop".parse().unwrap());
    let headers = Default::default();
    let http = HttpRequest { method: "GET", scheme: "http", authority, path_and_query, headers: &headers };
    let mut request = RouteRequest::to(&host, port.parse().unwrap());
    request.http = (!path_and_query.is_empty()).then_some(&http);
    request.connection.destination_ip = dialled.map(|address| address.parse().unwrap());
    describe(&mesh::request::route(&view, &request), &http)
}

#[test]
fn routes_of_a_port_merge_and_other_ports_keep_the_default() {
    let cluster = Cluster::with(&[
        WEB,
        &route("HTTPRoute shop/one", "port: 80", "matches: [{path: {value: /v1}}],", "a"),
        &route("HTTPRoute shop/two", "sectionName: http", "matches: [{path: {value: /v1/new}}],", "b"),
    ]);
    let targets = ["web:80/v1/old", "web:80/v1/new", "web:80/", "web:8080/v1", "web:5432"];
    assert_eq!(targets.map(|it| call(&cluster, "bank", it, None)), ["a", "b", "404", "web", "web"]);
    assert_eq!([cluster.route("one"), cluster.route("two")], ["", ""]);
}

#[test]
fn a_consumers_route_replaces_the_producers_only_in_its_namespace() {
    let consumer = route("HTTPRoute bank/own", "", "matches: [{path: {value: /own}}],", "b");
    let cluster = Cluster::with(&[WEB, &route("HTTPRoute shop/all", "", "", "a"), &consumer]);
    let calls = [("bank", "web:80/own"), ("bank", "web:80/"), ("shop", "web:80/own"), ("infra", "web:80/own")];
    assert_eq!(calls.map(|(from, to)| call(&cluster, from, to, None)), ["b", "404", "a", "a"]);
}

#[test]
fn a_route_wins_over_a_virtual_service_and_findings_say_so() {
    let service = "VirtualService shop/old {hosts: [web], http: [{route: [{destination: {host: c}}]}]}";
    let cluster = Cluster::with(&[WEB, service, &route("HTTPRoute shop/new", "port: 80", "", "a")]);
    assert_eq!(["web:80/", "web:8080/"].map(|it| call(&cluster, "shop", it, None)), ["a", "c"]);
    assert_eq!(cluster.with_finding(codes::ROUTE_OVERRIDDEN), ["new", "old"]);
    let cluster = Cluster::with(&[WEB, service, &route("HTTPRoute bank/new", "", "", "a")]);
    assert_eq!(cluster.with_finding(codes::ROUTE_OVERRIDDEN), ["new"]);
}

#[test]
fn the_dialled_address_wins_over_the_host_only_where_routes_are_attached() {
    let calls = [("other:80/", "10.0.0.1"), ("web:80/", "10.0.0.2"), ("web:80/", "192.0.2.1")];
    let answers = |cluster: Cluster| calls.map(|(to, dialled)| call(&cluster, "shop", to, Some(dialled)));
    assert_eq!(answers(Cluster::with(&[WEB, OTHER, &route("HTTPRoute shop/r", "", "", "a")])), ["a", "other", "a"]);
    assert_eq!(answers(Cluster::with(&[WEB, OTHER])), ["other", "web", "web"]);
}

#[test]
fn the_most_specific_kind_takes_a_port() {
    let cluster = Cluster::with(&[
        WEB,
        &route("HTTPRoute shop/a-http", "port: 80", "", "a"),
        &route("GRPCRoute shop/grpc", "port: 80", "", "b"),
        &route("TCPRoute shop/a-tcp", "", "", "c"),
    ]);
    assert_eq!(["web:80/", "web:8080/", "web:5432"].map(|it| call(&cluster, "shop", it, None)), ["b", "c", "c"]);
    assert_eq!(["a-http", "grpc", "a-tcp"].map(|it| cluster.route(it)), ["Accepted=Conflicted", "", ""]);
    assert_eq!(cluster.with_finding(codes::ROUTE_OVERRIDDEN), ["a-tcp"]);
}

#[test]
fn an_import_is_a_parent_without_a_local_service() {
    let parent = "{group: multicluster.x-k8s.io, kind: ServiceImport, name: far}";
    let route =
        format!("HTTPRoute shop/r {{parentRefs: [{parent}], rules: [{{backendRefs: [{{name: a, port: 80}}]}}]}}");
    let cluster = Cluster::with(&[&route]);
    let attached = &cluster.compiled.services[&"shop/far".parse().unwrap()].attached;
    assert!(matches!(&attached[..], [it] if it.clusterset && it.consumer.is_none() && it.ports == [80].into()));
}

#[test]
fn a_parent_that_cannot_have_the_route_is_a_condition() {
    let headless = "Service shop/web {clusterIP: None, ports: [{name: http, port: 80}]}";
    let cases = [
        (OTHER, "HTTPRoute", "", "Accepted=NoMatchingParent"),
        (WEB, "HTTPRoute", "port: 81", "Accepted=NoMatchingParent"),
        (WEB, "HTTPRoute", "port: 80, sectionName: tcp", "Accepted=NoMatchingParent"),
        (WEB, "HTTPRoute", "port: 5432", "Accepted=UnsupportedValue"),
        (WEB, "TLSRoute", "", "Accepted=UnsupportedValue"),
        (headless, "HTTPRoute", "", "Accepted=UnsupportedValue"),
    ];
    for (service, kind, parent, expected) in cases {
        let cluster = Cluster::with(&[service, &route(&format!("{kind} shop/r"), parent, "", "a")]);
        assert_eq!(cluster.route("r"), expected, "{kind} {parent}");
        assert!(cluster.compiled.services.values().all(|config| config.attached.is_empty()));
    }
}

#[test]
fn a_rule_without_backends_is_reported() {
    let cluster =
        Cluster::with(&[WEB, "HTTPRoute shop/r {parentRefs: [{group: '', kind: Service, name: web}], rules: [{}]}"]);
    assert_eq!(call(&cluster, "shop", "web:80/", None), "500");
    assert_eq!(cluster.with_finding(codes::NOT_ACCEPTED), ["r"]);
}

#[test]
fn consumers_cannot_take_the_room_of_the_producer() {
    let value = "x".repeat(4000);
    let matches = vec![format!("{{headers: [{{name: a, value: {value}}}]}}"); 60].join(", ");
    let large = |object: &str| route(&format!("HTTPRoute {object}"), "", &format!("matches: [{matches}],"), "a");
    let mut objects: Vec<String> = (0..5).map(|index| large(&format!("n{index}/r{index}"))).collect();
    objects.extend([large("shop/own"), WEB.to_owned()]);
    let cluster = Cluster::with(&objects.iter().map(String::as_str).collect::<Vec<_>>());
    assert_eq!(["r0", "r4", "own"].map(|it| cluster.route(it)), ["", "Accepted=TooManyRules", ""]);
}

#[test]
fn a_mistake_in_a_route_does_not_open_the_path_that_it_blocks() {
    let large = vec![format!("{{headers: [{{name: a, value: {}}}]}}", "x".repeat(4000)); 63].join(", ");
    let open = format!("{{matches: [{large}], backendRefs: [{{name: b, port: 80}}]}}");
    let admin = "{path: {value: /admin}}";
    for (spec, others) in [
        (format!("hostnames: ['web:80'], rules: [{{matches: [{admin}]}}]"), "a"),
        (format!("rules: [{{matches: [{admin}]}}, {open}, {open}]"), "a"),
        (format!("rules: [{{matches: [{admin}, {large}]}}, {open}]"), "500"),
    ] {
        let block = format!("HTTPRoute shop/r {{parentRefs: [{{group: '', kind: Service, name: web}}], {spec}}}");
        let cluster = Cluster::with(&[WEB, &route("HTTPRoute shop/all", "", "", "a"), &block]);
        assert_eq!(["web:80/admin", "web:80/"].map(|it| call(&cluster, "bank", it, None)), ["500", others]);
        assert!(cluster.compiled.findings.iter().any(|it| it.object.name == "r"));
    }
}

#[test]
fn a_virtual_service_that_a_service_has_no_room_for_does_not_open_it() {
    let block = format!("{{directResponse: {{status: 403, body: {{string: {}}}}}}}", "x".repeat(200_000));
    let delegates = ["{delegate: {name: block}}"; 10].join(", ");
    let cluster = Cluster::with(&[
        WEB,
        &format!("VirtualService shop/root {{hosts: [web], http: [{delegates}]}}"),
        &format!("VirtualService shop/block {{http: [{block}]}}"),
    ]);
    assert_eq!(cluster.with_finding(codes::TOO_LARGE), ["block"]);
    assert_eq!(call(&cluster, "bank", "web:80/", None), "500");
}
