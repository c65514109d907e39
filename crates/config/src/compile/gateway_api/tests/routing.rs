//! Where requests go.

use mesh::model::{HttpRule, RetryCondition};

use super::*;

#[track_caller]
fn check(objects: &[&str], cases: &[(&str, &str)]) {
    let cluster = Cluster::with(objects);
    let answers: Vec<_> = cases.iter().map(|(request, _)| (*request, cluster.answer(request))).collect();
    assert_eq!(answers, cases.iter().map(|(request, answer)| (*request, (*answer).to_owned())).collect::<Vec<_>>());
}

/// A route of `shop` with one rule.
fn route(name: &str, matches: &str, backend: &str) -> String {
    format!("HTTPRoute shop/{name} {{rules: [{{matches: [{matches}], backendRefs: [{{name: {backend}, port: 80}}]}}]}}")
}

fn only_rule(rule: &str) -> Arc<HttpRule> {
    let cluster = Cluster::with(&[PLAIN, &format!("HTTPRoute shop/r {{rules: [{rule}]}}")]);
    assert_eq!(cluster.route("r"), "");
    let config = cluster.compiled.workloads[POD].gateway.as_ref().unwrap();
    Arc::clone(&config.listeners[0].servers[0].routes[0].routes.http[0])
}

#[test]
fn a_path_is_normalized_like_those_of_requests() {
    let with = |kind, path| route("r", &format!("{{path: {{type: {kind}, value: '{path}'}}}}"), "a");
    for kind in ["Exact", "PathPrefix"] {
        check(&[PLAIN, &with(kind, "/%7Euser")], &[("http://x/~user", "a")]);
        for path in ["//", "/a//b", "/a/../b", "/a/.", "/a%2fb"] {
            assert_eq!(Cluster::with(&[PLAIN, &with(kind, path)]).route("r"), "Accepted=UnsupportedValue", "{path}");
        }
    }
}

#[test]
fn a_prefix_is_whole_segments() {
    let cases = [("http://x/v2", "a"), ("http://x/v2/", "a"), ("http://x/v2/b?c", "a"), ("http://x/v2example", "404")];
    for prefix in ["/v2", "/v2/"] {
        check(&[PLAIN, &route("r", &format!("{{path: {{value: {prefix}}}}}"), "a")], &cases);
    }
}

#[test]
fn the_most_specific_match_of_all_routes_wins() {
    let ordered = [
        "{path: {type: Exact, value: /a/b}}",
        "{path: {value: /a/b}}",
        "{path: {value: /a}, method: GET}",
        "{path: {value: /a}, headers: [{name: One, value: '1'}, {name: two, value: '2'}]}",
        "{path: {value: /a}, headers: [{name: one, value: '1'}], queryParams: [{name: q, value: '1'}]}",
        "{path: {value: /a}, headers: [{name: one, type: RegularExpression, value: '[0-9]'}]}",
        "{}",
        "{path: {type: RegularExpression, value: '/a/.*'}}",
    ];
    for pair in ordered.windows(2) {
        // Otherwise the first name would win.
        check(&[PLAIN, &route("z", pair[0], "a"), &route("a", pair[1], "b")], &[("http://x/a/b?q=1 one=1 two=2", "a")]);
    }
    check(&[PLAIN, &route("z", "{}", "a"), &route("a", "{}", "b")], &[("http://x/", "b")]);
}

#[test]
fn no_header_name_is_special() {
    let matches = "{headers: [{name: method, value: one}, {name: Method, value: ignored}]}";
    check(&[PLAIN, &route("r", matches, "a")], &[("http://x/", "404"), ("http://x/ method=one", "a")]);
}

#[test]
fn a_less_specific_host_gets_what_a_more_specific_one_leaves() {
    let solver = "HTTPRoute infra/solver {hostnames: [a.test], rules: [{matches: [{path: {type: Exact, value: /.well-known/acme-challenge/t}}], backendRefs: [{name: a, port: 80}]}]}";
    let redirect =
        "HTTPRoute shop/tls {rules: [{filters: [{type: RequestRedirect, requestRedirect: {scheme: https}}]}]}";
    let wildcard = "HTTPRoute shop/w {hostnames: ['*.test'], rules: [{matches: [{path: {value: /w}}], backendRefs: [{name: b, port: 80}]}]}";
    let cases = [
        ("http://A.test:80/.well-known/acme-challenge/t", "a"),
        ("http://a.test/w", "b"),
        ("http://a.test:8080/cart?x", "302 https://a.test/cart?x"),
        ("http://test/w", "302 https://test/w"),
    ];
    check(&[PLAIN, solver, redirect, wildcard], &cases);
}

#[test]
fn a_listener_keeps_its_host_from_the_routes_of_other_listeners() {
    let gateway = "Gateway infra/edge {gatewayClassName: isthmus, listeners: [{name: any, port: 80, protocol: HTTP}, {name: own, port: 80, protocol: HTTP, hostname: '*.a.test'}]}";
    let route = "HTTPRoute infra/r {parentRefs: [{name: edge, sectionName: any}], hostnames: [x.a.test, b.test], rules: [{backendRefs: [{name: a, port: 80}]}]}";
    check(&[gateway, route], &[("http://b.test/", "a"), ("http://x.a.test/", "404")]);
}

#[test]
fn rewrites_and_redirects_join_segments_and_ignore_the_port_of_the_host() {
    let prefix = |to: &str| format!("path: {{type: ReplacePrefixMatch, replacePrefixMatch: '{to}'}}");
    let full = "path: {type: ReplaceFullPath, replaceFullPath: /one}";
    let cases = [
        ("urlRewrite", prefix("/"), "/strip/three?q", "a /three?q"),
        ("urlRewrite", prefix(""), "/strip", "a /"),
        ("urlRewrite", prefix("/x/"), "/strip/three", "a /x/three"),
        ("urlRewrite", prefix("/x"), "/strip/", "a /x/"),
        ("urlRewrite", format!("hostname: b.test, {full}"), "/strip/three?q", "a b.test /one?q"),
        ("requestRedirect", full.replace("/one", "'/login?next=home'"), "/strip?q", "302 http://x/login?next=home"),
        ("requestRedirect", full.replace("/one", "'/app#top'"), "/strip", "302 http://x/app#top"),
        ("requestRedirect", full.replace("/one", "'/login?a b'"), "/strip", "500"),
        ("requestRedirect", prefix("/"), "/strip/three", "302 http://x/three"),
        (
            "requestRedirect",
            format!("statusCode: 308, port: 8443, scheme: https, {full}"),
            "/strip",
            "308 https://x:8443/one",
        ),
        ("requestRedirect", "port: 80, hostname: b.test".to_owned(), "/strip", "302 http://b.test/strip"),
        ("requestRedirect", "port: 80".to_owned(), "/strip", "302 http://x/strip"),
    ];
    for (field, settings, path, expected) in cases {
        let (kind, backends) =
            if field == "urlRewrite" { ("URLRewrite", "{name: a, port: 80}") } else { ("RequestRedirect", "") };
        let filter = format!("{{type: {kind}, {field}: {{{settings}}}}}");
        let rule =
            format!("{{matches: [{{path: {{value: /strip}}}}], filters: [{filter}], backendRefs: [{backends}]}}");
        check(
            &[PLAIN, &format!("HTTPRoute shop/r {{rules: [{rule}]}}")],
            &[(&format!("http://x:8080{path}"), expected)],
        );
    }
}

#[test]
fn an_invalid_backend_keeps_its_share_and_a_weight_of_zero_gets_none() {
    let import = "{group: multicluster.x-k8s.io, kind: ServiceImport, name: far, port: 80, weight: 2}";
    let backends =
        format!("{{name: a, port: 80}}, {{name: b, port: 80, weight: 0}}, {{name: gone, port: 80}}, {import}");
    let cluster = Cluster::with(&[PLAIN, &format!("HTTPRoute shop/r {{rules: [{{backendRefs: [{backends}]}}]}}")]);
    let mut counts: BTreeMap<String, u32> = BTreeMap::new();
    (0..400).for_each(|entropy| *counts.entry(cluster.answer_with("http://x/", entropy)).or_default() += 1);
    let hundreds: Vec<_> = counts.iter().map(|(answer, count)| (answer.as_str(), (count + 50) / 100)).collect();
    assert_eq!(hundreds, [("500", 1), ("a", 1), ("far", 2)]);
    assert_eq!(cluster.route("r"), "ResolvedRefs=BackendNotFound");
    for rules in ["[]", "[{}]", "[{backendRefs: [{name: a, port: 80, weight: 0}]}]"] {
        check(&[PLAIN, &format!("HTTPRoute shop/r {{rules: {rules}}}")], &[("http://x/", "500")]);
    }
}

#[test]
fn a_rule_that_cannot_be_applied_answers_500_and_no_other_rule_gets_its_requests() {
    let header = |name: &str| {
        format!(
            "filters: [{{type: RequestHeaderModifier, requestHeaderModifier: {{set: [{{name: {name}, value: a}}]}}}}]"
        )
    };
    let cases = [
        (
            "filters: [{type: ExternalAuth, externalAuth: {protocol: HTTP}}]".to_owned(),
            "PartiallyInvalid=UnsupportedValue",
        ),
        (
            "filters: [{type: ExtensionRef, extensionRef: {group: a, kind: B, name: c}}]".to_owned(),
            "ResolvedRefs=InvalidKind",
        ),
        ("filters: [{type: URLRewrite}]".to_owned(), "PartiallyInvalid=UnsupportedValue"),
        ("filters: [{type: URLRewrite, urlRewrite: {}, cors: {}}]".to_owned(), "PartiallyInvalid=UnsupportedValue"),
        ("filters: [{type: RequestRedirect, requestRedirect: {}}]".to_owned(), "PartiallyInvalid=IncompatibleFilters"),
        ("timeouts: {request: soon}".to_owned(), "PartiallyInvalid=UnsupportedValue"),
        (header("X-Isthmus-Client"), "PartiallyInvalid=UnsupportedValue"),
        (header("Content-Length"), "PartiallyInvalid=UnsupportedValue"),
        (header("x-forwarded-client-cert"), "PartiallyInvalid=UnsupportedValue"),
    ];
    for (field, conditions) in cases {
        let backend = "backendRefs: [{name: a, port: 80}]";
        let route = format!(
            "HTTPRoute shop/r {{rules: [{{matches: [{{path: {{value: /admin}}}}], {field}, {backend}}}, {{{backend}}}]}}"
        );
        let cluster = Cluster::with(&[PLAIN, &route]);
        let seen = [cluster.answer("http://x/admin"), cluster.answer("http://x/"), cluster.route("r")];
        assert_eq!(seen, ["500", "a", conditions], "{field}");
        assert!(matches!(&cluster.compiled.findings[..], [finding] if !finding.hint.is_empty()), "{field}");
    }
}

#[test]
fn grpc_methods_match_by_service_and_method() {
    let rule = |method: &str, backend: &str| {
        format!("{{matches: [{{method: {method}}}], backendRefs: [{{name: {backend}, port: 80}}]}}")
    };
    let rules = [
        rule("{method: Get}", "c"),
        rule("{service: shop.Cart}", "b"),
        rule("{service: shop.Cart, method: Get}", "a"),
        rule(r"{type: RegularExpression, service: '^bank\..*$', method: 'Pay|Fund'}", "b"),
    ];
    let cases = [
        ("shop.Cart/Get", "a"),
        ("shop.Cart/Put", "b"),
        ("shop.Carts/Get", "c"),
        ("a.B/ReGet", "404"),
        ("bank.A/Fund", "b"),
    ];
    let cluster = Cluster::with(&[PLAIN, &format!("GRPCRoute shop/r {{rules: [{}]}}", rules.join(", "))]);
    assert_eq!(
        cases.map(|(call, _)| cluster.answer(&format!("POST http://x/{call}"))),
        cases.map(|(_, backend)| backend)
    );
}

#[test]
fn values_of_headers_are_text_and_origins_have_wildcards() {
    let modifier = "{type: ResponseHeaderModifier, responseHeaderModifier: {set: [{name: A, value: '%REQ(cookie)%'}, {name: a, value: b}]}}";
    let rule = only_rule(&format!(
        "{{filters: [{modifier}, {{type: CORS, cors: {{allowOrigins: ['https://*.a.test:443']}}}}]}}"
    ));
    assert_eq!(rule.headers.response.set, [("a".to_owned(), "%%REQ(cookie)%%".to_owned())].into());
    let allows = |origin| rule.cors.as_ref().unwrap().allow_origins[0].matches(origin);
    assert!(allows("https://x.y.a.test"));
    assert!(
        !["https://a.test", "http://x.a.test", "https://x.a.test.b", "https://x.a-test", "*"].into_iter().any(allows)
    );
}

#[test]
fn a_backend_timeout_is_retried_only_with_retry() {
    assert_eq!(only_rule("{timeouts: {request: 0s}}").retry, None);
    for (retry, is_retried) in [("", false), (", retry: {codes: [503], attempts: 3, backoff: 1s}", true)] {
        let rule = only_rule(&format!("{{timeouts: {{request: 1m30s, backendRequest: 500ms}}{retry}}}"));
        let policy = rule.retry.as_ref().unwrap();
        assert_eq!([rule.timeout, policy.per_try_timeout].map(|it| it.unwrap().as_millis()), [90_000, 500]);
        assert_eq!((policy.configured, policy.on.contains(&RetryCondition::Reset)), (true, is_retried));
        assert!(policy.per_try_covers_body);
        assert_eq!(policy.required_backoff(0.0).map(|it| it.as_millis()), is_retried.then_some(1000));
    }
}

#[test]
fn istio_keeps_the_requests_of_a_shared_port_that_no_route_takes() {
    let gateway = "IstioGateway infra/old {selector: {app: edge}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ['*']}]}";
    let old =
        "VirtualService infra/old {hosts: [a.test], gateways: [old], http: [{route: [{destination: {host: b}}]}]}";
    let cases = [("http://a.test/new", "a"), ("http://a.test/", "b"), ("http://b.test/", "404")];
    check(&[PLAIN, gateway, old, &route("r", "{path: {value: /new}}", "a")], &cases);
}

#[test]
fn a_proxy_that_does_not_know_these_servers_runs_none_of_their_rules() {
    let cluster = Cluster::with(&[PLAIN, &route("r", "{path: {type: Exact, value: /}}", "a")]);
    let document = serde_json::to_string(&cluster.compiled.workloads[POD]).unwrap();
    let (config, _) = read_document::<WorkloadConfig>(document.replace("isolated-http", "unknown").as_bytes()).unwrap();
    assert_eq!(config.gateway.unwrap().listeners[0].servers, []);
}

#[test]
fn a_mistake_in_session_persistence_closes_the_rule_and_names_the_field() {
    for (settings, field) in [
        ("sesionName: a", "sesionName"),
        ("type: Url", "type"),
        ("sessionName: 'a; Domain=b'", "sessionName"),
        ("type: Header, sessionName: Content-Length", "sessionName"),
        ("type: Header, cookieConfig: {}", "cookieConfig"),
        ("cookieConfig: {lifetimeType: Permanent}", "cookieConfig"),
        ("cookie: {name: 'a; Domain=b'}", "cookie.name"),
        ("cookie: {path: '/;Domain=b'}", "cookie.path"),
        ("cookie: {path: cart}", "cookie.path"),
        ("cookie: {name: __Host-a, path: /cart}", "cookie.path"),
        ("cookie: {lifetimeType: Permanent}", "cookie"),
        ("cookie: {}, sessionName: a", "sessionName"),
        ("header: {name: a}", "header"),
        ("type: Header, cookie: {}", "cookie"),
        ("type: Header, header: {name: Cookie}", "header.name"),
        ("absoluteTimeout: soon", "absoluteTimeout"),
    ] {
        let rule = format!("backendRefs: [{{name: a, port: 80}}], sessionPersistence: {{{settings}}}");
        let cluster = Cluster::with(&[PLAIN, &format!("HTTPRoute shop/r {{rules: [{{{rule}}}]}}")]);
        assert_eq!(cluster.answer("http://x/"), "500", "{settings}");
        let paths: Vec<_> = cluster.compiled.findings.iter().map(|finding| finding.path.as_str()).collect();
        assert_eq!(paths, [format!("spec.rules[0].sessionPersistence.{field}")]);
    }
}

#[test]
fn session_persistence_is_read_in_the_spellings_of_v1_6_and_v1_7() {
    use mesh::model::SessionCarrier::{Header, PermanentCookie, SessionCookie};
    for (settings, carrier, path) in [
        ("sessionName: a", SessionCookie, None),
        ("cookie: {name: a}", SessionCookie, Some("/")),
        ("absoluteTimeout: 1h, cookie: {name: a, path: /b, lifetimeType: Permanent}", PermanentCookie, Some("/b")),
        ("type: Header, sessionName: A", Header, None),
        ("type: Header, header: {name: A}", Header, None),
    ] {
        let rule = only_rule(&format!("{{sessionPersistence: {{{settings}}}}}"));
        let sessions = rule.sessions.as_ref().expect(settings);
        assert_eq!((sessions.name.as_str(), sessions.carrier, sessions.cookie_path.as_deref()), ("a", carrier, path));
    }
}
