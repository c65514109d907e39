use std::collections::BTreeMap;
use std::time::Duration;

use http::{HeaderMap, HeaderName, HeaderValue};

use super::*;
use crate::fixture::identity;
use crate::model::{ObjectRef, Origin, Pattern};
use crate::request::{Claims, ConnectionFacts};

fn limit(requests: u32, per: Duration, burst: u32) -> RateLimit {
    let object = ObjectRef { kind: "RateLimitPolicy".into(), namespace: "default".into(), name: "x".into() };
    let origin = Origin { object: Arc::new(object), path: "spec.limits[0]".into(), name: None };
    RateLimit { origin, matches: Vec::new(), descriptors: Vec::new(), requests, per, burst, shared: None }
}

/// A request to `/api?user=ann` of web with a token, from 1.1.1.1 behind 2.2.2.2.
fn with_access_request<T>(ask: impl FnOnce(&AccessRequest<'_>) -> T) -> T {
    let header = (HeaderName::from_static("x-plan"), HeaderValue::from_static("gold"));
    let headers: HeaderMap = [header].into_iter().collect();
    let http = HttpRequest {
        method: "GET",
        scheme: "http",
        authority: "Shop.example:80",
        path_and_query: "/api?user=ann",
        headers: &headers,
    };
    let claims: Claims = serde_json::from_str(r#"{"all":{"sub":"bob","org":{"roles":["a","b"]}}}"#).unwrap();
    let web = identity("east.demo", "web");
    let connection = ConnectionFacts {
        source_ip: "2.2.2.2".parse().ok(),
        remote_ip: "1.1.1.1".parse().ok(),
        ..ConnectionFacts::default()
    };
    ask(&AccessRequest {
        peer: Some(&web),
        port: 9080,
        http: Some(&http),
        claims: Some(&claims),
        connection,
        ..AccessRequest::default()
    })
}

#[test]
fn every_combination_of_values_has_a_key_of_its_own() {
    let cases = [
        (vec![], ""),
        (vec![Descriptor::Path], "4:/api"),
        (vec![Descriptor::Method, Descriptor::Host], "3:GET\u{1f}12:shop.example"),
        (vec![Descriptor::Header("x-plan".into())], "4:gold"),
        (vec![Descriptor::Header("x-none".into())], "0:"),
        (vec![Descriptor::QueryParameter("user".into())], "3:ann"),
        (vec![Descriptor::Identity], "36:spiffe://east.demo/ns/default/sa/web"),
        (vec![Descriptor::Claim("sub".into())], "3:bob"),
        (vec![Descriptor::Claim("org.roles".into())], "3:a,b"),
        (vec![Descriptor::RemoteIp], "7:1.1.1.1"),
    ];
    for (descriptors, expected) in cases {
        let policy = InboundPolicy {
            rate_limits: vec![Arc::new(RateLimit { descriptors, ..limit(1, Duration::from_secs(1), 1) })],
            ..InboundPolicy::default()
        };
        let key = with_access_request(|request| applicable_rate_limits(&policy.rate_limits, request)[0].key.clone());
        assert_eq!(key, expected);
    }
}

#[test]
fn a_limit_is_about_the_requests_that_it_matches() {
    let condition = HttpMatch::default;
    let exact = |text: &str| Some(StringMatch::Exact(text.into()));
    let cases = [
        ("everything", vec![], true),
        ("the path", vec![HttpMatch { uri: exact("/api"), ..condition() }], true),
        ("another path", vec![HttpMatch { uri: exact("/"), ..condition() }], false),
        ("a pattern", vec![HttpMatch { uri: Pattern::new("/a.i").ok().map(StringMatch::Regex), ..condition() }], true),
        ("the method", vec![HttpMatch { method: exact("POST"), ..condition() }], false),
        ("one of several", vec![HttpMatch { method: exact("POST"), ..condition() }, condition()], true),
        ("the port", vec![HttpMatch { port: Some(1), ..condition() }], false),
        (
            "a header",
            vec![HttpMatch { headers: BTreeMap::from([("x-plan".into(), StringMatch::Present)]), ..condition() }],
            true,
        ),
        (
            "a header that must not be",
            vec![HttpMatch {
                without_headers: BTreeMap::from([("x-plan".into(), StringMatch::Present)]),
                ..condition()
            }],
            false,
        ),
        (
            "a parameter",
            vec![HttpMatch {
                query_params: BTreeMap::from([("user".into(), StringMatch::Exact("ann".into()))]),
                ..condition()
            }],
            true,
        ),
    ];
    for (name, matches, expected) in cases {
        let limits_of = vec![Arc::new(RateLimit { matches, ..limit(1, Duration::from_secs(1), 1) })];
        let policy = InboundPolicy { rate_limits: limits_of, ..InboundPolicy::default() };
        assert_eq!(
            with_access_request(|request| applicable_rate_limits(&policy.rate_limits, request).len()),
            usize::from(expected),
            "{name}"
        );
    }
}

#[test]
fn encoding_or_repeating_a_value_evades_no_limit() {
    let is_ann = BTreeMap::from([("user".to_owned(), StringMatch::Exact("ann".into()))]);
    let limited = |condition, descriptor| {
        Arc::new(RateLimit {
            matches: vec![condition],
            descriptors: vec![descriptor],
            ..limit(1, Duration::from_secs(1), 1)
        })
    };
    let by_query = limited(
        HttpMatch { query_params: is_ann.clone(), ..HttpMatch::default() },
        Descriptor::QueryParameter("user".into()),
    );
    let by_header = limited(HttpMatch { headers: is_ann, ..HttpMatch::default() }, Descriptor::Header("user".into()));
    let policy = InboundPolicy { rate_limits: vec![by_query, by_header], ..InboundPolicy::default() };
    let keys = |path_and_query, fields: &[&'static str]| -> Vec<String> {
        let headers =
            &fields.iter().map(|it| (HeaderName::from_static("user"), HeaderValue::from_static(it))).collect();
        let http = HttpRequest { method: "GET", scheme: "http", authority: "a", path_and_query, headers };
        let request = AccessRequest { http: Some(&http), ..AccessRequest::default() };
        applicable_rate_limits(&policy.rate_limits, &request).into_iter().map(|applied| applied.key).collect()
    };
    assert_eq!(keys("/?%75ser=%61nn", &[]), ["3:ann"]);
    assert_eq!(keys("/?user=x&user=ann", &[]), ["1:x", "3:ann"]);
    assert_eq!(keys("/", &["ann", "x"]), ["3:ann", "1:x"]);
    assert_eq!(keys("/", &["ann", "ann"]), ["3:ann"]);
}

#[test]
fn the_host_header_of_an_http2_request_is_its_authority() {
    let descriptors = vec![Descriptor::Header("host".into())];
    let rate_limits = vec![Arc::new(RateLimit { descriptors, ..limit(1, Duration::from_secs(1), 1) })];
    let policy = InboundPolicy { rate_limits, ..InboundPolicy::default() };
    let headers = &http::HeaderMap::new();
    let http = HttpRequest { method: "GET", scheme: "http", authority: "shop", path_and_query: "/", headers };
    let request = AccessRequest { http: Some(&http), ..AccessRequest::default() };
    assert_eq!(applicable_rate_limits(&policy.rate_limits, &request)[0].key, "4:shop");
}

#[test]
fn a_limit_of_both_the_gateway_and_the_route_counts_once() {
    let route = RouteLimits { rates: vec![Arc::new(limit(1, Duration::from_secs(1), 1))], body: None };
    with_access_request(|request| {
        let once = with_route_limits(&[], Some(&route), request);
        assert_eq!(once.len(), 1);
        assert_eq!(with_route_limits(&once, Some(&route), request), once);
    });
}
