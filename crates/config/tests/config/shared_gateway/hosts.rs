//! Which listener, server and route gets a host.

use super::cluster::Cluster;
use super::objects::*;

const SIMPLE: &str = "tls: {mode: SIMPLE, credentialName: site}";

fn partners() -> String {
    let listener = format!("{HTTPS}, hostname: partners.site.test, {FROM_ALL}");
    format!("{}, {VERIFY_CLIENTS}", gateway("partners", "public", &[&listener]))
}

#[test]
fn a_listener_that_cannot_serve_keeps_its_host_closed() {
    let mistakes = [
        ("name: roots", "name: deleted"),
        ("name: site", "name: deleted"),
        ("validation: {", "validation: {mode: Strict, "),
        ("from: All", "from: Al"),
        ("tls: {certificateRefs", "tls: {mode: Passthrough, certificateRefs"),
        ("listeners:", "infrastructure: {parametersRef: {group: a.test, kind: B, name: c}}, listeners:"),
        (
            "listeners: [",
            "listeners: [{name: twin, port: 443, protocol: TLS, hostname: partners.site.test, tls: {mode: Passthrough}}, ",
        ),
    ];
    for (right, wrong) in mistakes {
        let cluster = Cluster::with(&[
            istio_gateway("blog/own", "443 HTTPS", "partners.site.test", SIMPLE),
            public(FROM_ALL),
            partners().replace(right, wrong),
            route("blog/all", "public", "'*.site.test'", &to("blog")),
        ]);
        assert_eq!(cluster.get("https://partners.site.test:8443/"), "no handshake", "{wrong}");
        assert_eq!(cluster.get("https://blog.site.test:8443/"), BLOG, "{wrong}");
    }
}

#[test]
fn an_istio_server_that_loses_one_host_keeps_its_others_closed() {
    let cluster = Cluster::with(&[
        istio_gateway("edge/all", "443 HTTPS", "'*.site.test', a.test", SIMPLE),
        istio_gateway("edge/partners", "443 HTTPS", "partners.site.test, a.test", &SIMPLE.replace("SIMPLE", "MUTUAL")),
        virtual_service("blog/all", "edge/all", "'*'"),
    ]);
    assert_eq!(cluster.get("https://partners.site.test:8443/"), "no handshake");
    assert_eq!(cluster.get("https://a.test:8443/"), BLOG);
}

#[test]
fn a_team_adds_its_own_host_below_a_wildcard_but_takes_no_other() {
    for allowed in [FROM_ALL, FROM_SHOP] {
        let cluster = Cluster::with(&[
            public(allowed),
            shop_route(),
            istio_gateway("blog/own", "443 HTTPS", "blog.site.test, shop.site.test", SIMPLE),
            virtual_service("blog/own", "own", "'*'"),
        ]);
        assert_eq!(cluster.get("https://shop.site.test:8443/"), SHOP);
        assert_eq!(cluster.get("https://blog.site.test:8443/"), BLOG);
        assert_eq!(cluster.with_finding("IST0145"), ["blog/own"]);
    }
}

#[test]
fn a_newer_route_does_not_take_the_tls_host_of_a_team() {
    let cluster = Cluster::with(&[
        public(FROM_ALL),
        istio_gateway("blog/own", "443 HTTPS", "shop.site.test", SIMPLE),
        virtual_service("blog/own", "own", "'*'"),
        shop_route(),
    ]);
    assert_eq!(cluster.get("https://shop.site.test:8443/"), BLOG);
    assert_eq!(cluster.with_finding("ISM0019"), ["shop/web"]);
}

#[test]
fn a_team_cannot_waive_the_client_certificate_of_a_wildcard() {
    let cluster = Cluster::with(&[
        istio_gateway("blog/own", "443 HTTPS", "blog.site.test", SIMPLE),
        format!("{}, {VERIFY_CLIENTS}", public(FROM_ALL)),
    ]);
    assert_eq!(cluster.get("https://blog.site.test:8443/"), "no handshake");
}

#[test]
fn both_kinds_of_routes_share_a_host() {
    let grpc = route("blog/feed", "public", "shop.site.test", &to("blog")).replace("HTTPRoute", "GRPCRoute");
    let admin = route("shop/admin", "public", "shop.site.test", "{matches: [{path: {value: /admin}}]}");
    for [older, newer] in [[grpc.clone(), shop_route()], [shop_route(), grpc]] {
        let cluster = Cluster::with(&[&public(FROM_ALL), &older, &newer, &admin]);
        for (request, expected) in [
            ("www.site.test:8443/", SHOP),
            ("shop.site.test:8443/", SHOP),
            ("shop.site.test:8443/blog.Feed/Get content-type=application/grpc", BLOG),
            ("shop.site.test:8443/blog.Feed/Get content-type=application/grpc+proto", BLOG),
            ("shop.site.test:8443/blog.Feed/Get content-type=application/grpc-web+proto", SHOP),
            ("shop.site.test:8443/admin content-type=application/grpc", "500"),
        ] {
            assert_eq!(cluster.get(&format!("https://{request}")), expected, "{request}");
        }
        assert_eq!([cluster.problems_of("feed"), cluster.problems_of("web")], [[""; 0]; 2]);
        assert_eq!(cluster.with_finding("ISM0019"), [""; 0]);
    }
}

#[test]
fn a_route_that_another_one_hides_is_reported() {
    let blog = |host, rule| route("blog/late", "public", host, rule);
    let istio = istio_gateway("edge/old", "80 HTTP", "'*'", "");
    let cases = [
        (vec![blog("shop.site.test", "{}")], true),
        (vec![blog("shop.site.test", "{matches: [{path: {type: RegularExpression, value: /a.*}}]}")], true),
        (vec![partners(), blog("partners.site.test", "{}")], true),
        (vec![istio.clone(), virtual_service("blog/late", "edge/old", "shop.site.test")], true),
        (vec![istio, virtual_service("blog/late", "edge/old", "blog.site.test")], false),
        (vec![blog("shop.site.test", "{matches: [{path: {value: /blog}}]}")], false),
        (vec![blog("shop.site.test", "{matches: [{method: POST}]}")], false),
        (vec![partners(), blog("'*.site.test'", "{}")], false),
    ];
    for (objects, is_hidden) in cases {
        let cluster = Cluster::with(&[vec![public(FROM_ALL), shop_route()], objects.clone()].concat());
        assert_eq!(cluster.with_finding("ISM0019"), Vec::from_iter(is_hidden.then_some("blog/late")), "{objects:?}");
    }
}

#[test]
fn a_mesh_route_that_another_one_hides_is_reported() {
    let parent = "parentRefs: [{group: '', kind: Service, name: shop}]";
    let routes = ["early", "late"].map(|name| format!("HTTPRoute shop/{name} {parent}, rules: [{}]", to("shop")));
    assert_eq!(Cluster::with(&routes).with_finding("ISM0019"), ["shop/late"]);
}
