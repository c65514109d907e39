//! The hop from the gateways to the host follows the DestinationRule of the exporting cluster.

use std::net::{IpAddr, SocketAddr};

use multicluster_tests::{
    Certificates, ExternalServer, Scenario, eventually, require_tool, step, texts, with_netns_fleet,
};

use super::site::NameServer;
use super::{ALLOWED_HOSTS, FILE, HOST, HOST_NAMES, SOON, export};

const PORTS: &str = "{name: http, port: 80, targetPort: 8443}, {name: tcp, port: 81, targetPort: 8443}, \
                     {name: https, port: 443, targetPort: 8443}";

/// A rule that is private to its namespace, and leaves the port 443 to the client's own TLS.
fn rule(tls: &str) -> String {
    format!(
        "
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata: {{name: orders}}
spec:
  host: orders
  exportTo: [.]
  trafficPolicy:
    portLevelSettings:
      - {{port: {{number: 80}}, tls: &tls {{mode: SIMPLE, {tls}}}}}
      - {{port: {{number: 81}}, tls: *tls}}
"
    )
}

/// What a cluster has if its sidecars encrypt their own calls to the host.
const EGRESS: &str = "
apiVersion: networking.istio.io/v1
kind: ServiceEntry
metadata: {name: by-name}
spec: {hosts: [orders.db.example.test], resolution: DNS, ports: [{name: http, number: 80, protocol: HTTP}]}
---
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata: {name: by-name}
spec:
  host: orders.db.example.test
  trafficPolicy:
    portLevelSettings: [{port: {number: 80}, tls: {mode: SIMPLE, insecureSkipVerify: true}}]
";

/// Waits until a request gets the page of the server, which speaks only TLS, or until it fails.
async fn until_served(scenario: &Scenario, url: &str, expected: bool) {
    eventually(&format!("{url} is served: {expected}"), SOON, async || {
        let (page, error) = texts(&scenario.hubctl(&["fleet", "exec", "east/web", "--", "curl", "-ksSm5", url]).await);
        (page.contains("s_server") == expected).then_some(()).ok_or(page + &error)
    })
    .await;
}

async fn until_explained(scenario: &Scenario, url: &str, expected: &str) {
    eventually(&format!("explain says {expected:?}"), SOON, async || {
        let (report, error) = texts(&scenario.hubctl(&["explain", "--from", "east/web", "--to", url]).await);
        report.contains(expected).then_some(()).ok_or(report + &error)
    })
    .await;
}

#[test]
fn gateways_originate_tls_as_the_rule_says_or_not_at_all() {
    for tool in ["curl", "dnsmasq", "openssl"] {
        require_tool(tool);
    }
    with_netns_fleet(&FILE.replace("gateways: 2", "gateways: 1"), async |scenario| {
        let certificates = Certificates::new(&[&format!("db={HOST}")]);
        let [certificate, key] = ["db.crt", "db.key"].map(|name| certificates.file(name));
        let address = IpAddr::from(scenario.fleet.pod("west/primary").unwrap().1.ip);
        let enter = scenario.fleet.enter("west/primary-1").unwrap();
        // It serves one connection at a time, and closes it after its response.
        let serve = ["openssl", "s_server", "-www", "-accept", "8443", "-cert", &certificate, "-key", &key];
        let command = Vec::from_iter(enter.iter().map(String::as_str).chain(serve));
        let _server = ExternalServer::start(scenario, "primary", &command, SocketAddr::new(address, 8443)).await;
        let _name_server = NameServer::start(scenario, 5, &format!("{address} {HOST}\n")).await;

        scenario.apply("west", ALLOWED_HOSTS).await;
        scenario.apply("west", &export("orders", HOST).replace("{name: tcp-postgres, port: 5432}", PORTS)).await;
        scenario.apply("east", HOST_NAMES).await;
        let (own_tls, plain) = (format!("https://{HOST}/"), [80, 81].map(|port| format!("http://{HOST}:{port}/")));
        until_served(scenario, &own_tls, true).await;

        step("a rule in the caller's cluster alone fails the call");
        let (_, without_entry) = EGRESS.split_once("---").unwrap();
        for objects in [without_entry, EGRESS] {
            scenario.apply("east", objects).await;
            until_explained(scenario, &plain[0], "hint: apply the rule in that cluster too").await;
        }

        step("the same rule, for the host's own name, in both clusters");
        scenario.apply("west", EGRESS).await;
        until_served(scenario, &plain[0], true).await;
        until_explained(scenario, &plain[0], "presents the identity, and originates TLS").await;
        for cluster in ["east", "west"] {
            scenario.delete(cluster, EGRESS).await;
        }

        for (what, tls, is_served) in [
            ("the gateway originates TLS", "insecureSkipVerify: true", true),
            ("the system does not trust the server", "sni: orders.db.example.test", false),
            ("the rule is back", "insecureSkipVerify: true", true),
            ("a file of the gateway", "caCertificates: /etc/hostname", false),
        ] {
            step(what);
            scenario.apply("west", &rule(tls)).await;
            for url in &plain {
                until_served(scenario, url, is_served).await;
            }
            until_served(scenario, &own_tls, true).await;
        }

        let log = scenario.fleet.layout.log("west/gateway-1");
        eventually("the log has the reason", SOON, async || {
            let log = std::fs::read_to_string(&log).unwrap();
            log.contains("gateways cannot use for an exported host").then_some(()).ok_or(log)
        })
        .await;

        let (findings, _) = texts(&scenario.hubctl(&["analyze", "--all-clusters"]).await);
        assert!(findings.contains("other clusters cannot call default/orders:80"), "{findings}");
    });
}

#[test]
fn a_gateway_probes_the_host_of_an_idle_session() {
    require_tool("ss");
    super::with_orders(async |scenario, orders| {
        let _name_server = NameServer::start(scenario, 5, &super::record_of(&orders.primary)).await;
        let [client, _] = orders.clients().await;
        let _session = client.open().await;

        let mut sockets = String::new();
        for gateway in ["west/gateway-1", "west/gateway-2"] {
            let list = ["fleet", "exec", gateway, "--", "ss", "-Hton", "state", "established", "dport = 5432"];
            sockets += &scenario.ok(&list).await;
        }
        assert!(sockets.contains("timer:(keepalive"), "{sockets}");
    });
}
