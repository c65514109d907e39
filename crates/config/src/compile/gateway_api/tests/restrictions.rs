//! A request that needs a login or has a limit never reaches a catch-all because of a mistake.

use proptest::prelude::*;
use serde_json::{Value, json};

use super::*;

const CATCH_ALL: &str = "HTTPRoute infra/all {hostnames: [x.test], rules: [{backendRefs: [{name: c, port: 80}]}]}";
const OTHER_TEAM: &str = "HTTPRoute infra/blog {hostnames: [x.test], rules: [{matches: [{path: {value: /blog}}], backendRefs: [{name: b, port: 80}]}]}";
const LIMIT: &str = "RateLimitPolicy shop/slow {targetRefs: [{group: gateway.networking.k8s.io, kind: HTTPRoute, name: r}], \
    limits: [{requests: 1, per: 1s}]}";
const ADMIN: &str = "http://x.test/admin/users?v=1 tenant=a";

/// A login for `/admin`, and an open rule for `/reports`.
fn spec() -> Value {
    let backends = json!([{"name": "a", "port": 80}]);
    let login = json!({"protocol": "HTTP", "backendRef": {"name": "b", "port": 80}});
    let matches = |path| {
        json!([{
            "path": {"type": "PathPrefix", "value": path},
            "method": "GET",
            "headers": [{"type": "RegularExpression", "name": "tenant", "value": "a|b"}],
            "queryParams": [{"type": "Exact", "name": "v", "value": "1"}],
        }])
    };
    let filters = json!([{"type": "ExternalAuth", "externalAuth": login}]);
    json!({"hostnames": ["x.test", "y.test"], "rules": [
        {"matches": matches("/admin"), "filters": filters, "backendRefs": backends, "timeouts": {"request": "1s"}},
        {"matches": matches("/reports"), "filters": [], "backendRefs": backends, "timeouts": {"request": "1s"}},
    ]})
}

fn with(spec: &Value, others: &[&str]) -> Cluster {
    Cluster::with(&[&[PLAIN, CATCH_ALL, OTHER_TEAM, &format!("HTTPRoute shop/r {spec}")], others].concat())
}

fn changed(pointer: &str, value: Value) -> Value {
    let mut spec = spec();
    *spec.pointer_mut(pointer).expect(pointer) = value;
    spec
}

fn expression(source: &str) -> Value {
    json!({"type": "RegularExpression", "value": source})
}

/// Each is a field of the route, with an invalid value.
fn mistakes() -> Vec<(String, Value)> {
    let paths = ["admin", "/admin//", "/admin/./users", "/admin?x", "/ad min", "/x/../admin", ""];
    let expressions = ["/admin/(?!public).*", "(", "/x|/admin(", "/admins?/(", "/x(|/admin.*", "(?i)/ADMIN/("];
    let mut of_rule = vec![
        ("matches/0/path/type", json!("Prefix")),
        ("matches/0/method", json!("get")),
        ("matches/0/headers/0/type", json!("Regex")),
        ("matches/0/headers/0/name", json!("tenant:")),
        ("matches/0/headers/0/value", json!("(a|b")),
        ("matches/0/queryParams/0/type", json!("exact")),
        ("backendRefs/0/port", json!(81)),
        ("timeouts/request", json!("soon")),
    ];
    of_rule.extend(paths.map(|path| ("matches/0/path/value", json!(path))));
    of_rule.extend(expressions.map(|source| ("matches/0/path", expression(source))));
    let of_rules = [0, 1]
        .into_iter()
        .flat_map(|rule| of_rule.iter().map(move |(field, value)| (format!("/rules/{rule}/{field}"), value.clone())));
    let others = [
        ("/hostnames/0", "x.test:80"),
        ("/hostnames/0", "https://x.test/"),
        ("/hostnames/0", "x..test"),
        ("/hostnames/0", "x,test"),
        ("/hostnames/1", "y*.test"),
        ("/hostnames/1", "192.0.2.1"),
        ("/rules/0/filters/0/type", "ExternalAuht"),
        ("/rules/0/filters/0/externalAuth/protocol", "HTPP"),
        ("/rules/0/filters/0/externalAuth/backendRef/name", "gone"),
    ];
    of_rules.chain(others.map(|(field, value)| (field.to_owned(), json!(value)))).collect()
}

/// Whether the request gets 500, or reaches its backend through a rule with the login.
fn is_protected(cluster: &Cluster) -> bool {
    let gateway = cluster.compiled.workloads[POD].gateway.as_ref().unwrap();
    let mut rules = gateway.servers().flat_map(|it| &it.routes).flat_map(|it| &it.routes.http);
    match cluster.answer(ADMIN).as_str() {
        "a" => rules.any(|rule| rule.external_auth.is_some()),
        answer => answer == "500",
    }
}

#[test]
fn no_single_mistake_opens_a_login_or_stays_silent() {
    assert_eq!(with(&spec(), &[]).answer(ADMIN), "a");
    for (field, value) in mistakes() {
        let cluster = with(&changed(&field, value.clone()), &[]);
        assert!(is_protected(&cluster), "{field}: {value}");
        assert!(!cluster.route("r").is_empty() && !cluster.compiled.findings.is_empty(), "{field}: {value}");
        assert_eq!(cluster.answer("http://x.test/blog?v=1 tenant=a"), "b", "{field}: {value}");
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    #[test]
    fn a_denied_request_stays_denied(
        own in prop::sample::subsequence(mistakes(), 0..4),
        (field, value) in prop::sample::select(mistakes()),
        is_limited in any::<bool>(),
    ) {
        let mut spec = spec();
        for (field, value) in own {
            *spec.pointer_mut(&field).unwrap() = value;
        }
        let unrelated = format!("HTTPRoute infra/team {}", changed(&field, value)).replace("admin", "team");
        let others = Vec::from_iter([unrelated.as_str()].into_iter().chain(is_limited.then_some(LIMIT)));
        prop_assert!(is_protected(&with(&spec, &others)));
    }
}

#[test]
fn a_mistake_closes_only_what_its_rule_restricts() {
    let answers = |rule: usize, source, others| {
        let cluster = with(&changed(&format!("/rules/{rule}/matches/0/path"), expression(source)), others);
        assert_eq!(cluster.route("r"), "PartiallyInvalid=UnsupportedValue");
        ["x.test/admin/a", "y.test/reports/a", "x.test/"].map(|it| cluster.answer(&format!("http://{it}?v=1 tenant=a")))
    };
    assert_eq!(answers(0, "/admin/(?!a|b).*", &[][..]), ["500", "a", "c"]);
    assert_eq!(answers(1, "/reports/(?!draft).*", &[]), ["a", "404", "c"]);
    assert_eq!(answers(1, "/reports/(?!draft).*", &[LIMIT]), ["a", "500", "c"]);
}

#[test]
fn a_route_that_finds_no_room_keeps_its_login_closed() {
    let headers = Vec::from_iter((0..16).map(|it| json!({"name": format!("h{it}"), "value": "x".repeat(4000)})));
    let mut spec = changed(
        "/rules/1/filters",
        json!([{"type": "RequestHeaderModifier", "requestHeaderModifier": {"set": headers}}]),
    );
    spec["rules"][1]["matches"] = (0..40).map(|it| json!({"path": {"value": format!("/{it}")}})).collect();
    let cluster = with(&spec, &[]);
    assert_eq!([cluster.route("r"), cluster.answer(ADMIN)], ["Accepted=TooManyRules", "500"]);
}

#[test]
fn a_login_for_a_listener_that_does_not_exist_is_closed() {
    let mut spec = spec();
    spec["parentRefs"] = json!([{"name": "edge", "namespace": "infra", "sectionName": "htpp"}]);
    let cluster = with(&spec, &[]);
    assert_eq!([cluster.answer(ADMIN), cluster.answer("http://x.test/")], ["500", "c"]);
}

#[test]
fn an_open_rule_of_the_same_route_does_not_take_the_requests_of_an_invalid_one() {
    for (kind, blocked, open, paths) in [
        ("HTTPRoute", "path: {value: '/v1.0/admin//'}", "path: {value: /v1.0}", ["v1.0/admin", "v1.0/list"]),
        (
            "GRPCRoute",
            "method: {type: exact, service: pkg.Shop, method: Admin}",
            "method: {service: pkg.Shop}",
            ["pkg.Shop/Admin", "pkg.Shop/List"],
        ),
    ] {
        let rules =
            format!("{{matches: [{{{open}}}], backendRefs: [{{name: a, port: 80}}]}}, {{matches: [{{{blocked}}}]}}");
        let cluster = Cluster::with(&[PLAIN, &format!("{kind} shop/r {{rules: [{rules}]}}")]);
        let answers = paths.map(|path| cluster.answer(&format!("POST http://x/{path} content-type=application/grpc")));
        assert_eq!(answers, ["500", "a"], "{kind}");
    }
}

#[test]
fn an_invalid_listener_does_not_pass_a_login_to_a_wider_one() {
    let mut spec = spec();
    spec["parentRefs"] = json!([{"name": "edge", "namespace": "infra", "sectionName": "own"}]);
    let catch_all = "HTTPRoute infra/all {rules: [{backendRefs: [{name: c, port: 80}]}]}";
    for listener in ["HTPP, hostname: x.test", "HTTPS, hostname: x.test", "HTTP, hostname: 'x.test:80'"] {
        let own = format!(
            "listeners: [{{name: own, port: 80, protocol: {listener}, allowedRoutes: {{namespaces: {{from: All}}}}}}, "
        );
        let cluster =
            Cluster::with(&[&PLAIN.replace("listeners: [", &own), catch_all, &format!("HTTPRoute shop/r {spec}")]);
        assert_eq!(
            [cluster.answer(ADMIN), cluster.answer(&ADMIN.replace("x.test", "y.test"))],
            ["500", "c"],
            "{listener}"
        );
    }
}

const OWN_CATCH_ALL: &str =
    "HTTPRoute shop/all {hostnames: [x.test, z.test], rules: [{backendRefs: [{name: c, port: 80}]}]}";
const ISTIO_GATEWAY: &str = "IstioGateway infra/old {selector: {app: edge}, servers: [{port: {number: 80, name: a, protocol: HTTP}, hosts: ['*']}]}";

#[test]
fn a_host_name_beyond_repair_closes_the_login_only_where_its_namespace_is_reachable() {
    let others = "HTTPRoute infra/all {rules: [{backendRefs: [{name: b, port: 80}]}]}";
    for host in ["x!test", "192.0.2.1", "x.tést"] {
        let route = format!("HTTPRoute shop/r {}", changed("/hostnames", json!([host])));
        let cluster = Cluster::with(&[PLAIN, OWN_CATCH_ALL, others, &route]);
        let answers = [ADMIN, "http://x.test/", &ADMIN.replace("x.test", "w.test")].map(|it| cluster.answer(it));
        assert_eq!(answers, ["500", "c", "b"], "{host}");
    }
}

#[test]
fn without_room_for_closed_matches_only_the_namespaces_services_at_the_host_fail() {
    let mut spec = changed("/hostnames", json!(["x.test:80"]));
    let large = (0..40).map(|it| json!({"headers": [{"name": format!("h{it}"), "value": "x".repeat(4000)}]}));
    spec["rules"][0]["matches"].as_array_mut().unwrap().extend(large);
    let cluster = Cluster::with(&[PLAIN, OWN_CATCH_ALL, OTHER_TEAM, &format!("HTTPRoute shop/r {spec}")]);
    assert_eq!([ADMIN, "http://x.test/blog", "http://z.test/"].map(|it| cluster.answer(it)), ["500", "b", "c"]);
    assert_eq!(cluster.with_finding(crate::finding::codes::TOO_LARGE), ["all"]);
}

#[test]
fn a_block_that_the_pod_has_no_room_for_stays_closed() {
    let routes = |name: &str, hosts: &str, rule: &str| {
        format!("VirtualService {name} {{gateways: [infra/old], hosts: {hosts}, http: [{{{rule}}}]}}")
    };
    let hosts = format!("{:?}", Vec::from_iter((0..60).map(|it| format!("h{it}.test"))));
    let block = format!("directResponse: {{status: 403, body: {{string: {}}}}}", "x".repeat(200_000));
    let cluster = Cluster::with(&[
        ISTIO_GATEWAY,
        &routes("shop/a", &hosts, &format!("match: [{{uri: {{prefix: /admin}}}}], {block}")),
        &routes("infra/b", "[h1.test]", "match: [{uri: {prefix: /blog}}], route: [{destination: {host: b}}]"),
        &routes("shop/c", "[h1.test, z.test]", "route: [{destination: {host: c}}]"),
    ]);
    let requests = ["http://h1.test/admin", "http://h1.test/blog", "http://z.test/"];
    assert_eq!(requests.map(|it| cluster.answer(it)), ["500", "b", "c"]);
    assert_eq!(cluster.with_finding(crate::finding::codes::TOO_LARGE), ["a", "c"]);
}

#[test]
fn a_costly_expression_in_a_stored_virtual_service_opens_nothing() {
    let costly = |path: &str| format!("match: [{{uri: {{regex: '/{path}/(?i){}'}}}}]", r"[\s\S]{0}".repeat(9));
    let block = "directResponse: {status: 403}";
    let rules = format!(
        "{{{}, route: [{{destination: {{host: a}}}}]}}, {{{}, {block}}}, {{match: [{{uri: {{prefix: /keys}}}}], {block}}}",
        costly("reports"),
        costly("admin")
    );
    let routes =
        |name, rules| format!("VirtualService {name} {{gateways: [infra/old], hosts: [x.test], http: [{rules}]}}");
    let cluster = Cluster::with(&[ISTIO_GATEWAY, &routes("shop/b", "{route: [{destination: {host: c}}]}")]);
    let cluster = cluster.and_stored(&routes("shop/a", &rules));
    let answers = ["admin/", "keys", "reports/", ""].map(|path| cluster.answer(&format!("http://x.test/{path}")));
    assert_eq!(answers, ["500", "500", "500", "c"]);
}

#[test]
fn a_costly_match_without_a_literal_path_keeps_its_requests_from_later_rules() {
    let costly = format!("{{regex: '(?i).*admin{}'}}", r"[\s\S]{0}".repeat(9));
    let to = |host| format!("route: [{{destination: {{host: {host}}}}}]");
    for condition in [format!("uri: {costly}"), format!("headers: {{role: {costly}}}")] {
        let earlier = format!("{{match: [{{uri: {{prefix: /blog}}}}], {}}}", to("b"));
        let rules = format!("{earlier}, {{match: [{{{condition}}}], {}}}, {{{}}}", to("a"), to("c"));
        let routes = format!("VirtualService shop/a {{gateways: [infra/old], hosts: [x.test], http: [{rules}]}}");
        let catch_all = format!("VirtualService infra/a {{gateways: [old], hosts: [x.test], http: [{{{}}}]}}", to("c"));
        let cluster = Cluster::with(&[ISTIO_GATEWAY, &catch_all]).and_stored(&routes);
        let answers = ["http://x.test/admin role=admin", "http://x.test/blog"].map(|it| cluster.answer(it));
        assert_eq!(answers, ["500", "b"], "{condition}");
    }
}
