//! The address that an application sees for its clients.

use super::*;

/// The client addresses of an HTTP request and of an opaque connection.
fn seen(world: &World, from: TestHost, server: &str) -> [String; 2] {
    [format!("http://{server}:7100/"), format!("telnet://{server}:7101")]
        .map(|url| world.curl(from, &[&url]).unwrap().trim_end().to_owned())
}

#[test]
fn an_application_never_takes_a_client_for_its_own_pod() {
    let world = World::new(MtlsMode::Permissive);
    for from in [TestHost::Client, TestHost::Outside] {
        assert_eq!(seen(&world, from, SERVER[0]), ["127.0.0.6"; 2], "{from:?}");
        assert_eq!(seen(&world, from, SERVER[1]), ["::6"; 2], "{from:?}");
    }
    let addresses = world.network.exec(TestHost::Server, &["ip", "address"]).unwrap();
    assert!(!addresses.contains(" ::6/"), "PostgreSQL's samehost would match it: {addresses}");
}

/// The capture of an earlier version adds no route either.
#[test]
fn ipv6_works_without_the_route_of_the_capture() {
    let world = World::new(MtlsMode::Permissive);
    world.network.capture(TestHost::Server, "remove", &[]);
    assert_eq!(seen(&world, TestHost::Client, SERVER[1]), ["fd77::2"; 2]);
}

fn with_tproxy() -> World {
    let world = World::intercepting(InterceptionMode::Tproxy, MtlsMode::Permissive, UnknownHosts::Allow);
    let annotations = world.network.file("annotations", "sidecar.istio.io/interceptionMode=\"TPROXY\"\n");
    world.network.capture(TestHost::Server, "apply", &["--annotations", &annotations]);
    world
}

/// Clients take turns, so a pooled connection of one is idle when the other sends its request.
#[test]
fn with_tproxy_an_application_sees_the_address_of_each_client() {
    let world = with_tproxy();
    for from in [TestHost::Client, TestHost::Outside, TestHost::Client] {
        assert_eq!(seen(&world, from, SERVER[0]), [format!("10.77.0.{}", from.number()).as_str(); 2]);
        assert_eq!(seen(&world, from, SERVER[1]), [format!("fd77::{}", from.number()).as_str(); 2]);
    }
    world.network.capture(TestHost::Server, "apply", &["--interception-mode", "TPROXY", "--capture-udp"]);
    assert_eq!(seen(&world, TestHost::Outside, SERVER[0]), ["10.77.0.3"; 2]);
    assert!(world.curl(TestHost::Server, &["http://10.77.0.3:8080/"]).is_ok(), "its own calls still leave the pod");
    world.network.capture(TestHost::Server, "remove", &[]);
    for family in ["-4", "-6"] {
        let routes = world.network.exec(TestHost::Server, &["ip", family, "route", "show", "table", "all"]).unwrap();
        assert!(!routes.contains("1338") && !routes.contains("local ::6 "), "{routes}");
    }
}

#[test]
fn with_tproxy_the_sidecar_may_choose_the_source_port_that_its_client_has() {
    let world = with_tproxy();
    let one_port = "echo 40000 40000 > /proc/sys/net/ipv4/ip_local_port_range";
    world.network.exec(TestHost::Server, &["sh", "-c", one_port]).unwrap();
    let seen = world.curl(TestHost::Outside, &["--local-port", "40000", "http://10.77.0.2:7100/"]);
    assert_eq!(seen.unwrap(), "10.77.0.3");
}
