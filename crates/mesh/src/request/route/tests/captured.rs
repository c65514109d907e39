//! Captured connections to an address: its owner decides.

use std::net::IpAddr;
use std::sync::Arc;

use super::language::view;
use super::table;
use super::test_request::{TestRequest, check};
use crate::fixture::{identity, service};
use crate::model::{AddressEntry, PlainPorts, Pod, Protocol};

const CONFIG: &str = "
    service reviews v1*2 v2? v3! ports=80 ip=10.96.0.1 vip=243.0.0.1 export
    import west reviews v1
    service db v1*2 ports=3306 headless
    vs reviews
    -> details";

#[test]
fn a_dialled_pod_is_the_only_target() {
    table(
        CONFIG,
        &[
            ("a pod", "tcp 10.1.0.2:1080", "reviews:80 v1-2"),
            ("a pod by its IPv6 address", "tcp [fd00::2]:1080", "reviews:80 v1-2"),
            ("its service's port is not the pod's there either", "tcp [fd00::2]:80", " v1-2"),
            ("rules are for those who dial the service", "GET 10.1.0.2:1080/", "reviews:80 v1-2"),
            ("a pod that is not ready", "tcp 10.1.0.3:1080", "reviews:80 v2-1"),
            ("a pod without a sidecar", "tcp 10.1.0.4:1080", "reviews:80 v3-1!"),
            ("the service's port is not the pod's", "tcp 10.1.0.2:80", " v1-2"),
            ("a pod of a headless service", "tcp 10.1.0.2:4306", "db:3306 v1-2"),
            ("an unknown address", "tcp 10.1.0.9:1080", "pass"),
        ],
    );
}

#[test]
fn datagrams_go_to_ports_of_udp_only() {
    let mut known = view(CONFIG);
    let mut db = (*known.services[&service("db")]).clone();
    db.ports[0].protocol = Protocol::Udp;
    known.services.insert(db.name.clone(), Arc::new(db));
    let cases = [
        ("by name", "udp db:3306", "db:3306 v1-1 v1-2"),
        ("by name, TCP", "tcp db:3306", "refuse unknown-port"),
        ("a pod", "udp 10.1.0.2:4306", "db:3306 v1-2"),
        ("that number of TCP is nobody's", "tcp 10.1.0.2:4306", " v1-2"),
        ("a port of TCP is nobody's for datagrams", "udp 10.1.0.2:1080", " v1-2"),
        ("nor by the service's address", "udp 10.96.0.1:80", "refuse unknown-port"),
        ("outside", "udp 192.0.2.1:53", "pass"),
    ];
    for (name, request, expected) in cases {
        assert_eq!(check(&known, request), expected, "{name}");
    }
    let passed = TestRequest::parse("udp 192.0.2.1:53").decide(&known).0;
    assert_eq!(passed.protocol, Protocol::Udp, "it is forwarded as datagrams");
}

#[test]
fn behind_the_name_of_a_headless_service_is_the_pod_that_was_dialled() {
    table(
        CONFIG,
        &[
            ("by name", "tcp db:3306", "db:3306 v1-1 v1-2"),
            ("by name, at a pod", "tcp db:3306 to=10.1.0.2", "db:3306 v1-2"),
            ("by name, at a pod's IPv6 address", "tcp db:3306 to=fd00::2", "db:3306 v1-2"),
            ("by name, elsewhere", "tcp db:3306 to=192.0.2.1", "db:3306 v1-1 v1-2"),
        ],
    );
}

#[test]
fn a_pod_authenticates_also_at_ports_of_no_service() {
    let entry = |address: &str, services: &[&str], account: Option<&str>| {
        let address: IpAddr = address.parse().unwrap();
        let identity = account.map(|account| identity("east.demo", account));
        let pod = Pod { name: "pod".into(), identity, plain_ports: PlainPorts::default() };
        let services = services.iter().map(|name| service(name)).collect();
        (address, Arc::new(AddressEntry { address, services, pod: Some(pod) }))
    };
    let mut known = view(CONFIG);
    known.addresses = vec![
        entry("10.1.0.2", &["reviews"], Some("reviews")),
        entry("10.1.0.7", &["missing", "reviews"], Some("missing")),
        entry("10.1.0.8", &[], None),
    ]
    .into();
    let cases = [
        ("a port of a service", "tcp 10.1.0.2:1080", "reviews:80 v1-2"),
        ("another port", "tcp 10.1.0.2:22", " pod"),
        ("its service is requested first", "tcp 10.1.0.7:1080", " pod; wants missing.default"),
        ("a pod without a sidecar", "tcp 10.1.0.8:22", "pass"),
        ("not by a name", "tcp www.example.org:22", "pass"),
    ];
    for (name, request, expected) in cases {
        assert_eq!(check(&known, request), expected, "{name}");
    }
    let mut reviews = crate::model::Service::clone(known.services.get(&service("reviews")).unwrap());
    let disabled =
        |endpoint: &crate::model::Endpoint| crate::model::Endpoint { plain_ports: [9090].into(), ..endpoint.clone() };
    reviews.endpoints = reviews.endpoints.iter().map(disabled).collect();
    known.services.insert(service("reviews"), Arc::new(reviews));
    // A clone starts with an empty index.
    let known = known.clone();
    assert_eq!(["9090", "22"].map(|port| check(&known, &format!("tcp 10.1.0.2:{port}"))), ["pass", " pod"], "DISABLE");
    let mut only = view(&format!("{CONFIG}\nsidecar unknown=refuse"));
    only.addresses = known.addresses;
    assert_eq!(check(&only, "tcp 10.1.0.2:22"), "refuse unknown-host", "REGISTRY_ONLY knows ports of services");
    assert_eq!(check(&only, "tcp 10.1.0.2:1080"), "reviews:80 v1-2");
}

/// A view in which the agent has reported a meshed pod of `default` at 10.1.0.2.
fn with_pod(config: &str, plain_ports: PlainPorts) -> crate::model::View {
    let (mut known, address) = (view(config), "10.1.0.2".parse().unwrap());
    let pod = Pod { name: "pod".into(), identity: Some(identity("east.demo", "pay")), plain_ports };
    known.addresses.insert(address, Arc::new(AddressEntry { address, services: [].into(), pod: Some(pod) }));
    known
}

#[test]
fn a_pod_of_no_service_gets_plain_text_only_where_it_disables_mtls() {
    for (by_default, expected) in [(false, ["pass", " pod"]), (true, [" pod", "pass"])] {
        let known = with_pod("", PlainPorts { by_default, exceptions: [9090].into() });
        assert_eq!(["9090", "22"].map(|port| check(&known, &format!("tcp 10.1.0.2:{port}"))), expected);
    }
}

#[test]
fn a_service_that_lists_a_pod_of_another_namespace_does_not_take_its_connections() {
    let mut known = view("service reviews v1*2 ports=80 headless\ndr reviews tls=disable");
    let mut listing = (*known.services[&service("reviews")]).clone();
    let foreign = "spiffe://east.demo/ns/bank/sa/pay".parse::<crate::model::SpiffeId>().unwrap();
    listing.endpoints.iter_mut().for_each(|endpoint| endpoint.identity = Some(foreign.clone()));
    known.services.insert(listing.name.clone(), Arc::new(listing));
    assert_eq!(check(&known, "tcp 10.1.0.2:1080"), " v1-2");
    assert!(!crate::request::has_address(&known, "10.1.0.2".parse().unwrap(), 1080), "the agent is asked");
}

#[test]
fn a_service_entry_of_a_third_namespace_does_not_take_the_address_of_a_meshed_pod() {
    let decide = |namespace: &str, address: &str| {
        let config = format!("client shop\nentry a.example none ports=22 net=10.0.0.0/8 in={namespace}");
        let known = with_pod(&config, PlainPorts::default());
        TestRequest::parse(&format!("tcp {address}:22")).decide(&known).0.service.is_some()
    };
    assert_eq!(["audit", "shop", "default"].map(|namespace| decide(namespace, "10.1.0.2")), [false, true, true]);
    assert!(decide("audit", "10.1.0.9"), "other addresses are the entry's");
}
