use super::*;
use crate::finding::codes;

const DNS: &str = "Service infra/dns {ports: [{name: dns, port: 53, protocol: UDP}]}";

fn gateway(listeners: &str) -> String {
    format!("Gateway infra/edge {{gatewayClassName: isthmus, listeners: [{listeners}]}}")
}

fn to(backend: &str) -> String {
    format!("rules: [{{backendRefs: [{{name: {backend}, port: {}}}]}}]", if backend == "dns" { 53 } else { 80 })
}

#[test]
fn the_sni_selects_the_listener_and_then_the_most_specific_route() {
    let cluster = Cluster::with(&[
        &gateway(
            "{name: any, port: 443, protocol: TLS, tls: {mode: Passthrough}}, \
             {name: db, port: 443, protocol: TLS, hostname: '*.db.test', tls: {certificateRefs: [{name: tls}]}}",
        ),
        &format!("Secret infra/tls {KEY_PAIR}"),
        &format!(
            "TLSRoute infra/wide {{parentRefs: [{{name: edge, sectionName: any}}], hostnames: ['*.test'], {}}}",
            to("a")
        ),
        &format!("TLSRoute infra/narrow {{hostnames: [x.test, x.db.test], {}}}", to("b")),
        &format!("TLSRoute infra/broken {{hostnames: [gone.test], {}}}", to("gone")),
    ]);
    let names = [Some("y.test"), Some("X.test"), Some("x.db.test"), Some("y.db.test"), Some("gone.test"), None];
    assert_eq!(names.map(|sni| cluster.connection(443, sni, false)), ["a", "b", "b", "closed", "closed", "closed"]);
    assert_eq!(cluster.route("broken"), "ResolvedRefs=BackendNotFound");
}

#[test]
fn tcp_and_udp_share_a_number_and_the_oldest_route_gets_the_traffic() {
    let cluster = Cluster::with(&[
        &gateway("{name: tcp, port: 53, protocol: TCP}, {name: udp, port: 53, protocol: UDP}"),
        DNS,
        &format!("TCPRoute infra/first {{{}}}", to("a")),
        &format!("TCPRoute infra/second {{{}}}", to("b")),
        &format!("UDPRoute infra/queries {{{}}}", to("dns")),
    ]);
    assert_eq!([false, true].map(|udp| cluster.connection(53, None, udp)), ["a", "dns"]);
    assert_eq!(cluster.listeners(), ["", ""]);
    assert_eq!(cluster.gateway().listeners[0].attached_routes, 2);
    assert_eq!(cluster.with_finding(codes::ROUTE_OVERRIDDEN), ["second"]);
    assert_eq!(Vec::from_iter(cluster.gateway().ports.values()), ["tcp", "udp"]);
}

#[test]
fn mistakes_in_a_route_close_its_connections() {
    let filter = "rules: [{backendRefs: [{name: a, port: 80, filters: [{type: CORS}]}]}]";
    let cases = [
        ("UDP", to("a"), "ResolvedRefs=UnsupportedProtocol"),
        ("TCP", to("dns"), "ResolvedRefs=UnsupportedProtocol"),
        ("TCP", filter.to_owned(), "PartiallyInvalid=UnsupportedValue"),
        ("TCP", "rules: []".to_owned(), "Accepted=UnsupportedValue"),
        ("TCP", "rules: [{backendRefs: [{name: a, port: 80, weight: 0}]}]".to_owned(), ""),
        (
            "TCP",
            "rules: [{backendRefs: [{name: a, namespace: shop, port: 80}]}]".to_owned(),
            "ResolvedRefs=RefNotPermitted",
        ),
    ];
    for (protocol, rules, expected) in cases {
        let gateway = gateway(&format!("{{name: l, port: 9, protocol: {protocol}}}"));
        let cluster = Cluster::with(&[&gateway, DNS, &format!("{protocol}Route infra/r {{{rules}}}")]);
        assert_eq!(
            [cluster.route("r"), cluster.connection(9, None, protocol == "UDP")],
            [expected, "closed"],
            "{rules}"
        );
    }
}

#[test]
fn listeners_that_cannot_be_told_apart_conflict() {
    let conflict = "Accepted=ProtocolConflict Conflicted=ProtocolConflict Programmed=ProtocolConflict";
    for (one, other) in [("TCP", "TCP"), ("UDP", "UDP"), ("TCP", "HTTP"), ("HTTP", "TLS, tls: {mode: Passthrough}")] {
        let listeners = format!("{{name: a, port: 9, protocol: {one}}}, {{name: b, port: 9, protocol: {other}}}");
        assert_eq!(Cluster::with(&[&gateway(&listeners)]).listeners(), [conflict; 2], "{one} {other}");
    }
}
