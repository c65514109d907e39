//! Routes whose host names a listener narrows to the same host.

use super::Cluster;
use crate::finding::codes;

fn gateway(listener: &str) -> String {
    format!("Gateway infra/edge {{gatewayClassName: isthmus, listeners: [{{name: a, {listener}}}]}}")
}

/// A route to the Service of its own name. The route `a` counts as older than `b`.
fn route(kind: &str, name: &str, hosts: &str, matches: &str) -> String {
    format!(
        "{kind} infra/{name} {{hostnames: [{hosts}], rules: [{{backendRefs: [{{name: {name}, port: 80}}], {matches}}}]}}"
    )
}

#[test]
fn the_more_specific_host_name_comes_before_age_and_path() {
    for (narrow, wide) in [("www.shop.test", "'*.shop.test'"), ("'*.shop.test'", "'*.test'")] {
        let cluster = Cluster::with(&[
            &gateway(&format!("port: 80, protocol: HTTP, hostname: {narrow}")),
            &route("HTTPRoute", "a", wide, "matches: [{path: {value: /cart/items}}]"),
            &route("HTTPRoute", "b", narrow, "matches: [{path: {value: /cart}, method: GET}]"),
        ]);
        assert_eq!(cluster.answer("GET http://www.shop.test/cart/items"), "b");
        assert_eq!(cluster.answer("PUT http://www.shop.test/cart/items"), "a");
    }
}

#[test]
fn a_route_without_host_names_competes_by_its_matches() {
    for [of_site, of_admin] in [["www.shop.test", ""], ["", "'*.shop.test'"]] {
        let cluster = Cluster::with(&[
            &gateway("port: 80, protocol: HTTP, hostname: www.shop.test"),
            &route("HTTPRoute", "a", of_site, ""),
            &route("HTTPRoute", "b", of_admin, "matches: [{path: {value: /admin}}]"),
        ]);
        assert_eq!(cluster.answer("http://www.shop.test/admin"), "b");
    }
}

#[test]
fn the_oldest_of_the_most_specific_tls_routes_gets_the_connections() {
    let cluster = Cluster::with(&[
        &gateway("port: 443, protocol: TLS, hostname: www.shop.test, tls: {mode: Passthrough}"),
        &route("TLSRoute", "a", "'*.shop.test'", ""),
        &route("TLSRoute", "b", "www.shop.test", ""),
        &route("TLSRoute", "c", "www.shop.test", ""),
    ]);
    assert_eq!(cluster.connection(443, Some("www.shop.test"), false), "b");
    assert_eq!(cluster.with_finding(codes::ROUTE_OVERRIDDEN), ["a", "c"]);
}
