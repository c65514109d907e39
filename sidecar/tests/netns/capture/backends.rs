//! The same capture with each backend.

use super::*;

pub(super) const BACKENDS: [&str; 3] = ["iptables-legacy", "iptables-nft", "nftables"];

fn rules(world: &World, host: TestHost) -> String {
    let list = "nft list ruleset; iptables-legacy-save; ip6tables-legacy-save";
    world.network.exec(host, &["sh", "-ec", list]).unwrap().to_lowercase()
}

#[test]
fn each_backend_captures_both_directions_and_replaces_the_others() {
    let world = World::new(MtlsMode::Strict);
    for backend in BACKENDS {
        for host in [TestHost::Client, TestHost::Server, TestHost::Client] {
            world.network.capture(host, "apply", &["--backend", backend, "--capture-udp"]);
        }
        let rules = rules(&world, TestHost::Client);
        assert_eq!(rules.contains("table inet isthmus"), backend == "nftables", "{rules}");
        assert_eq!(rules.contains("\n:isthmus"), backend == "iptables-legacy", "{rules}");
        for (service, server) in SERVICE.into_iter().zip(SERVER) {
            let seen = world.curl(TestHost::Client, &[&format!("http://{service}/")]).unwrap();
            assert!(seen.contains("URI=spiffe://east.demo/ns/default/sa/web"), "{backend}: {seen}");
            let plain_text = format!("http://{server}:7777/");
            assert!(world.curl(TestHost::Outside, &[&plain_text]).is_err(), "{backend}: STRICT applies");
            assert_eq!(world.curl(TestHost::Outside, &[&format!("http://{server}:15020/")]).unwrap(), "admin");
        }
        world.network.capture(TestHost::Server, "apply", &["--backend", backend, "--exclude-inbound-ports", "7777"]);
        assert!(world.curl(TestHost::Outside, &["http://10.77.0.2:7777/"]).is_ok(), "{backend}");
    }
    for backend in BACKENDS {
        world.network.capture(TestHost::Client, "apply", &["--backend", backend]);
        world.network.capture(TestHost::Client, "remove", &[]);
        assert!(!rules(&world, TestHost::Client).contains("isthmus"), "{backend}");
    }
}

#[test]
fn each_backend_keeps_client_addresses_with_tproxy() {
    let world = World::intercepting(InterceptionMode::Tproxy, MtlsMode::Permissive, UnknownHosts::Allow);
    for backend in BACKENDS {
        world.network.capture(TestHost::Server, "apply", &["--backend", backend, "--interception-mode", "TPROXY"]);
        for from in [TestHost::Client, TestHost::Outside] {
            for (server, network) in SERVER.into_iter().zip(["10.77.0.", "fd77::"]) {
                let seen = world.curl(from, &[&format!("telnet://{server}:7101")]).unwrap();
                assert_eq!(seen.trim_end(), format!("{network}{}", from.number()), "{backend}");
            }
        }
    }
}
