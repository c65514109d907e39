use mesh::model::{AbortStatus, ClientTls};

use super::*;

const LOGIN: &str = "protocol: HTTP, backendRef: {name: b, port: 80}";
const BACKEND: &str = "backendRefs: [{name: a, port: 80}]";
const MIRROR: &str = "{type: RequestMirror, requestMirror: {backendRef: {name: c, port: 80}}}";

fn filter(settings: &str) -> String {
    format!("{{type: ExternalAuth, externalAuth: {{{settings}}}}}")
}

/// A route with this rule for `/admin`, and an open rule for all other paths.
fn with_rule(rule: &str, others: &[&str]) -> Cluster {
    let route =
        format!("HTTPRoute shop/r {{rules: [{{matches: [{{path: {{value: /admin}}}}], {rule}}}, {{{BACKEND}}}]}}");
    Cluster::with(&[&[PLAIN, &route], others].concat())
}

fn with_login(settings: &str, others: &[&str]) -> Cluster {
    with_rule(&format!("filters: [{}, {MIRROR}], {BACKEND}", filter(settings)), others)
}

fn decide(view: &View) -> RouteDecision {
    let host = Host::External("x".to_owned());
    let headers = Default::default();
    let http =
        HttpRequest { method: "GET", scheme: "http", authority: "x", path_and_query: "/admin", headers: &headers };
    let request =
        RouteRequest { http: Some(&http), entry_point: EntryPoint::Gateway(80), ..RouteRequest::to(&host, 80) };
    mesh::request::route(view, &request)
}

fn decide_check(view: &View) -> RouteDecision {
    let auth = decide(view).rule.unwrap().external_auth.clone().unwrap();
    mesh::request::route_check(view, &auth.backend, &RouteRequest::to(&auth.backend.host, 80))
}

#[track_caller]
fn assert_closed(cluster: &Cluster, conditions: &str) {
    assert_eq!(
        [cluster.answer("http://x/admin"), cluster.answer("http://x/"), cluster.route("r")],
        ["500", "a", conditions]
    );
    assert_eq!(decide(&cluster.view()).mirrors, []);
    assert!(!cluster.compiled.findings.is_empty());
}

#[test]
fn an_authorizer_that_cannot_be_resolved_closes_the_rule() {
    for (backend, conditions) in [
        ("name: gone, port: 80", "ResolvedRefs=BackendNotFound"),
        ("name: b, port: 81", "ResolvedRefs=BackendNotFound"),
        ("name: b, namespace: infra, port: 80", "ResolvedRefs=RefNotPermitted"),
        ("name: b, kind: Pod, port: 80", "ResolvedRefs=InvalidKind"),
        ("name: b, namespce: infra, port: 80", "PartiallyInvalid=UnsupportedValue"),
    ] {
        let settings = format!("protocol: GRPC, backendRef: {{{backend}}}");
        assert_closed(&with_login(&settings, &[]), conditions);
        let redirect = format!("filters: [{}, {{type: RequestRedirect, requestRedirect: {{}}}}]", filter(&settings));
        assert_closed(&with_rule(&redirect, &[]), conditions);
    }
}

#[test]
fn a_mistake_in_the_settings_closes_the_rule_and_names_the_field() {
    let many = format!("http: {{allowedHeaders: [{}]}}", ["a"; 65].join(", "));
    for (settings, field) in [
        ("failOpen: true", "failOpen"),
        ("grpc: {}", "grpc"),
        ("http: {path: '/a?b='}", "http.path"),
        ("http: {allowedHeaders: ['a b']}", "http.allowedHeaders[0]"),
        (many.as_str(), "http.allowedHeaders"),
        ("http: {allowedResponseHeaders: [X-Forwarded-Client-Cert]}", "http.allowedResponseHeaders"),
        ("forwardBody: {maxSize: 65536}", "forwardBody.maxSize"),
    ] {
        let cluster = with_login(&format!("{LOGIN}, {settings}"), &[]);
        assert_closed(&cluster, "PartiallyInvalid=UnsupportedValue");
        assert_eq!(cluster.compiled.findings[0].path, format!("spec.rules[0].filters[0].externalAuth.{field}"));
    }
}

#[test]
fn the_filter_is_never_skipped_where_it_is_not_supported() {
    let login = filter(LOGIN);
    let of_backend = format!("backendRefs: [{{name: a, port: 80, filters: [{login}]}}]");
    assert_closed(&with_rule(&of_backend, &[]), "PartiallyInvalid=UnsupportedValue");
    assert_closed(
        &with_rule(&format!("filters: [{login}, {login}], {BACKEND}"), &[]),
        "PartiallyInvalid=IncompatibleFilters",
    );
    let rules = format!("rules: [{{filters: [{login}], {BACKEND}}}]");
    let of_mesh = format!("HTTPRoute shop/r {{parentRefs: [{{group: '', kind: Service, name: a}}], {rules}}}");
    for route in [of_mesh, format!("GRPCRoute shop/r {{{rules}}}")] {
        assert_eq!(Cluster::with(&[PLAIN, &route]).route("r"), "PartiallyInvalid=UnsupportedValue", "{route}");
    }
}

#[test]
fn a_proxy_that_does_not_understand_the_filter_answers_500() {
    let mut view = with_login(LOGIN, &[]).view();
    assert_eq!(decide(&view).fault.abort, None);
    let document = serde_json::to_string(&view.workload.as_ref().unwrap().config).unwrap();
    for newer in [r#""unknown_filter":{"#, r#""external_auth":{"unknown_field":1,"#] {
        let (config, unknown) = read_document(document.replace(r#""external_auth":{"#, newer).as_bytes()).unwrap();
        assert_eq!(unknown.len(), 1);
        Arc::make_mut(view.workload.as_mut().unwrap()).config = Arc::new(config);
        let decision = decide(&view);
        assert_eq!(decision.fault.abort, Some(AbortStatus::Http(500)));
        assert_eq!(decision.mirrors, []);
    }
}

#[test]
fn a_granted_authorizer_is_reached_whatever_routes_its_host_has() {
    let grant = "ReferenceGrant infra/g {from: [{group: gateway.networking.k8s.io, kind: HTTPRoute, namespace: shop}], \
                 to: [{group: '', kind: Service}]}";
    let detour = "VirtualService infra/v {hosts: [b], http: [{directResponse: {status: 200}}]}";
    let cluster = with_login(&LOGIN.replace("name: b", "name: b, namespace: infra"), &[grant, detour]);
    assert_eq!(cluster.route("r"), "");
    let decision = decide_check(&cluster.view());
    assert_eq!(decision.service, Some("infra/b".parse().unwrap()));
    assert_eq!(decision.rule, None);
    assert!(decision.backend_scope.is_some(), "its endpoints are limited like those of any backend");
}

#[test]
fn a_backend_tls_policy_applies_to_the_authorizer() {
    let policy = "BackendTLSPolicy shop/p {targetRefs: [{group: '', kind: Service, name: b}], \
                  validation: {hostname: login.test, wellKnownCACertificates: System}}";
    let cluster = with_login(LOGIN, &[policy]);
    assert_eq!(cluster.route("p"), "");
    let decision = decide_check(&cluster.view());
    assert!(matches!(&decision.policy.tls, ClientTls::Originate(tls) if tls.sni.as_deref() == Some("login.test")));
    assert_closed(&with_login(LOGIN, &[&policy.replace("System", "Typo")]), "");
}

#[test]
fn the_content_type_of_grpc_avoids_no_login() {
    let calls = "GRPCRoute shop/g {rules: [{backendRefs: [{name: c, port: 80}]}, \
                 {matches: [{method: {service: shop.Cart}}], backendRefs: [{name: c, port: 80}]}]}";
    let answers = |path: &str, settings: &str| {
        let rule = format!("matches: [{{path: {{value: {path}}}}}], filters: [{}], {BACKEND}", filter(settings));
        let cluster = Cluster::with(&[PLAIN, &format!("HTTPRoute shop/r {{rules: [{{{rule}}}]}}"), calls]);
        ["admin", "other", "shop.Cart/Get"]
            .map(|it| cluster.answer(&format!("http://x/{it} content-type=application/grpc")) == "c")
    };
    for settings in [LOGIN, "protocol: HTTP, backendRef: {name: gone, port: 80}", "protocol: typo"] {
        assert_eq!(answers("/", settings), [false, false, true], "{settings}");
        assert_eq!(answers("/admin", settings), [false, true, true], "{settings}");
    }
}
