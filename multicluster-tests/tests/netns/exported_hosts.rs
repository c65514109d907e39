//! A managed database that only `west` reaches, exported by its host name, with real PostgreSQL and dnsmasq.
//!
//! `cargo netns exported_hosts::`, as root.

mod last_hop;
mod psql;
mod site;

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use admin_api::agent::{Condition, GetExports};
use fleet::plan::{at, port};
use multicluster_tests::{
    Certificates, Machine, Scenario, check_latency, eventually, require_postgresql, require_tool, step, texts,
    with_netns_fleet,
};
use psql::Client;
use site::{Database, NameServer, record_of};

/// The fleet of these tests. `primary` and `standby` only provide addresses in the network of `west`. The agent of
/// `west` uses that cluster's DNS shim as its name server.
const FILE: &str = "
name: hosts
mesh: demo
hub: {nodes: 1}
clusters:
  - name: east
    workloads:
      - {name: web}
      - {name: other}
      - {name: plain, mesh: false, command: &idle [sleep, '100000']}
  - name: west
    gateways: 2
    config: {dns: {forward: ['127.0.0.1:5300']}}
    workloads:
      - {name: primary, kind: Host, mesh: false, command: *idle}
      - {name: standby, kind: Host, mesh: false, command: *idle}
      - {name: local}
      - {name: reviews, mesh: false, ports: [{name: http, port: 5432, protocol: http}]}
";

const HOST: &str = "orders.db.example.test";
const CLUSTERSET_NAME: &str = "orders.default.svc.clusterset.local";
const SOON: Duration = Duration::from_secs(30);

/// The exit code of `pg_isready` for a server that it cannot reach.
const NO_RESPONSE: i32 = 2;

const REVIEWS: &str = "
apiVersion: multicluster.x-k8s.io/v1beta1
kind: ServiceExport
metadata: {name: reviews}
";

const ALLOWED_HOSTS: &str = "
apiVersion: v1
kind: ConfigMap
metadata: {name: istio, namespace: istio-system}
data:
  mesh: |
    isthmus:
      unmeshedServers: allow
      externalHosts:
        - namespace: default
          hosts: [orders.db.example.test, pod.example.test, loopback.example.test, missing.example.test]
        - namespace: bank
          hosts: [unlisted.example.test]
";

const UNMESHED_CLIENTS: &str = "
apiVersion: isthmus.dev/v1alpha1
kind: ClusterTrafficPolicy
metadata: {name: unmeshed}
spec: {unmeshedClients: allow}
";

const HOST_NAMES: &str = "
apiVersion: isthmus.dev/v1alpha1
kind: ClusterTrafficPolicy
metadata: {name: host-names, namespace: istio-system}
spec: {hostNames: [{name: orders.db.example.test, service: default/orders}]}
";

const ONLY_WEB: &str = "
apiVersion: security.istio.io/v1
kind: AuthorizationPolicy
metadata: {name: only-web}
spec:
  selector: {matchLabels: {app: orders}}
  rules: [{from: [{source: {principals: [east.demo/ns/default/sa/web]}}]}]
";

/// Returns the manifests of an `ExternalName` Service for `host`, and of its export.
fn export(service: &str, host: &str) -> String {
    format!(
        "
apiVersion: v1
kind: Service
metadata: {{name: {service}, labels: {{app: {service}}}}}
spec: {{type: ExternalName, externalName: {host}, ports: [{{name: tcp-postgres, port: 5432}}]}}
---
apiVersion: multicluster.x-k8s.io/v1beta1
kind: ServiceExport
metadata:
  name: {service}
  annotations: {{isthmus.dev/external: allow, isthmus.dev/unmeshed-service-account: {service}}}
"
    )
}

/// The two servers of the database, which `west` exports as `orders`.
struct Orders<'a> {
    scenario: &'a Scenario,
    certificates: Certificates,
    primary: Database,
    standby: Database,
}

impl<'a> Orders<'a> {
    async fn start(scenario: &'a Scenario) -> Self {
        let certificates = Certificates::new(&[&format!("db={HOST},DNS:{CLUSTERSET_NAME}")]);
        let primary = Database::start(scenario, "primary", &certificates).await;
        let standby = Database::start(scenario, "standby", &certificates).await;

        scenario.apply("west", ALLOWED_HOSTS).await;
        scenario.apply("west", &export("orders", HOST)).await;
        scenario.apply("east", UNMESHED_CLIENTS).await;
        // Apply the policy in both clusters, as a repository that configures all clusters alike would.
        for cluster in ["east", "west"] {
            scenario.apply(cluster, HOST_NAMES).await;
        }

        Self { scenario, certificates, primary, standby }
    }

    fn client(&'a self, pod: &'a str) -> Client<'a> {
        Client { scenario: self.scenario, certificates: &self.certificates, pod, host: HOST }
    }

    /// Returns a client with a sidecar and a client without one, once both reach the primary.
    async fn clients(&'a self) -> [Client<'a>; 2] {
        let clients = ["east/web-1", "east/plain-1"].map(|pod| self.client(pod));
        for client in clients {
            client.until_reaches(&self.primary).await;
        }
        clients
    }
}

fn with_orders(test: impl AsyncFnOnce(&Scenario, &Orders<'_>) + Send) {
    require_postgresql();
    require_tool("curl");
    require_tool("dnsmasq");
    with_netns_fleet(FILE, async |scenario| test(scenario, &Orders::start(scenario).await).await);
}

/// Waits until an export of `west` has a condition, given as `<type>=<status> <reason>`.
async fn until_condition(scenario: &Scenario, service: &str, expected: &str) -> Condition {
    let agent = at(scenario.fleet.plan().cluster("west").unwrap().agent, port::ADMIN);
    eventually(&format!("{service} has {expected}"), SOON, async || {
        let exports = fleet::http::get_document(agent, &GetExports, SOON).await.map_err(|error| error.to_string())?;
        let own = exports.exports.into_iter().filter(|export| export.service == format!("default/{service}"));
        let conditions = Vec::from_iter(own.flat_map(|export| export.conditions));

        let is_expected = |it: &&Condition| format!("{}={} {}", it.kind, it.status, it.reason) == expected;
        conditions.iter().find(is_expected).cloned().ok_or(format!("{conditions:?}"))
    })
    .await
}

#[test]
fn clients_verify_the_real_name_with_and_without_a_sidecar() {
    with_orders(async |scenario, orders| {
        let _name_server = NameServer::start(scenario, 5, &record_of(&orders.primary)).await;
        for client in orders.clients().await {
            Client { host: CLUSTERSET_NAME, ..client }.until_reaches(&orders.primary).await;

            let address = orders.primary.address.to_string();
            let direct = ["fleet", "exec", client.pod, "--", "pg_isready", "--timeout=2", "--host", &address];
            assert_eq!(scenario.hubctl(&direct).await.status.code(), Some(NO_RESPONSE), "{}", client.pod);
        }

        step("the exporting cluster resolves the name to the host itself");
        let found = scenario.ok(&["fleet", "exec", "west/local", "--", "getent", "ahostsv4", HOST]).await;
        assert!(found.starts_with(&format!("{} ", orders.primary.address)), "{found}");
        orders.client("west/local-1").until_reaches(&orders.primary).await;

        step("an HTTP request for a host name goes to its service");
        scenario.apply("west", REVIEWS).await;
        scenario.apply("east", &HOST_NAMES.replace("host-names", "http").replace("orders", "reviews")).await;
        eventually("the request succeeds", SOON, async || {
            let curl = ["fleet", "exec", "east/web", "--", "curl", "-sS", "http://reviews.db.example.test:5432/"];
            let (response, error) = texts(&scenario.hubctl(&curl).await);
            response.contains("spiffe://east.demo/ns/default/sa/web").then_some(()).ok_or(response + &error)
        })
        .await;

        step("another namespace cannot set a name");
        scenario.delete("east", HOST_NAMES).await;
        scenario.apply("east", &HOST_NAMES.replace("istio-system", "default")).await;
        let lookup = scenario.hubctl(&["fleet", "exec", "east/plain", "--", "getent", "ahostsv4", HOST]).await;
        assert!(!lookup.status.success(), "{lookup:?}");
    });
}

#[test]
fn new_connections_follow_the_record_and_open_sessions_stay() {
    with_orders(async |scenario, orders| {
        let name_server = NameServer::start(scenario, 5, &record_of(&orders.primary)).await;
        let clients = orders.clients().await;
        until_condition(scenario, "orders", "Ready=True Exported").await;
        let mut sessions = [clients[0].open().await, clients[1].open().await];

        step("a failover, with a TTL of 5 seconds; the old primary stays up");
        name_server.point_at(&orders.standby).await;
        let changed = Instant::now();
        tokio::join!(clients[0].until_reaches(&orders.standby), clients[1].until_reaches(&orders.standby));
        let took = changed.elapsed();
        check_latency("new connections reach the second server", took, Duration::from_secs(7));

        // Wait for both gateways, because each receives the new address separately.
        scenario.wait_until_acknowledged("west").await;
        for client in clients.iter().cycle().take(20) {
            assert_eq!(client.connect().await, Ok(orders.standby.address));
        }

        step("the agent restarts, and knows nothing of the earlier address");
        scenario.ok(&["fleet", "kill", "west/agent"]).await;
        scenario.ok(&["fleet", "start", "west/agent"]).await;
        until_condition(scenario, "orders", "Resolved=True Resolved").await;

        step("dnsmasq stops");
        drop(name_server);
        let stale = until_condition(scenario, "orders", "Resolved=False StaleAnswer").await;
        assert!(stale.message.contains(HOST), "{stale:?}");
        until_condition(scenario, "orders", "Ready=True Exported").await;
        for client in clients {
            assert_eq!(client.connect().await, Ok(orders.standby.address));
        }

        step("dnsmasq returns");
        let _name_server = NameServer::start(scenario, 5, &record_of(&orders.standby)).await;
        until_condition(scenario, "orders", "Resolved=True Resolved").await;
        for session in &mut sessions {
            assert_eq!(session.server().await, Some(orders.primary.address));
        }
    });
}

#[test]
fn answers_that_rotate_every_second_break_no_session() {
    with_orders(async |scenario, orders| {
        let name_server = NameServer::start(scenario, 1, &record_of(&orders.primary)).await;
        let clients = orders.clients().await;

        let mut sessions = Vec::new();
        let mut seconds = tokio::time::interval(Duration::from_secs(1));
        for (second, database) in [&orders.standby, &orders.primary].into_iter().cycle().take(60).enumerate() {
            seconds.tick().await;
            name_server.point_at(database).await;

            let mut session = clients[second / 2 % 2].open().await;
            sessions.push((session.server().await.expect("the session is open"), session));
        }

        for (server, session) in &mut sessions {
            assert_eq!(session.server().await, Some(*server));
        }
        let servers = BTreeSet::from_iter(sessions.iter().map(|(server, _)| *server));
        assert_eq!(servers, [orders.primary.address, orders.standby.address].into());
    });
}

#[test]
fn a_host_with_two_addresses_survives_the_loss_of_one() {
    with_orders(async |scenario, orders| {
        let records = record_of(&orders.primary) + &record_of(&orders.standby);
        let _name_server = NameServer::start(scenario, 5, &records).await;
        let web = orders.client("east/web-1");
        eventually("a first connection", SOON, async || web.connect().await).await;

        for (lost, left) in [("west/primary-1", &orders.standby), ("west/standby-1", &orders.primary)] {
            scenario.partition(lost, &["iifname \"eth0\""]).await;
            web.until_reaches(left).await;
            scenario.remove_partition(lost).await;
        }
    });
}

#[test]
fn an_address_that_is_dead_fails_no_connection() {
    with_orders(async |scenario, orders| {
        scenario.partition("west/primary-1", &["iifname \"eth0\""]).await;
        let name_server = NameServer::start(scenario, 1, &record_of(&orders.standby)).await;
        orders.client("east/web-1").until_reaches(&orders.standby).await;
        drop(name_server);
        until_condition(scenario, "orders", "Resolved=False StaleAnswer").await;

        let records = record_of(&orders.primary) + &record_of(&orders.standby);
        let _name_server = NameServer::start(scenario, 1, &records).await;
        until_condition(scenario, "orders", "Resolved=True Resolved").await;
        scenario.wait_until_acknowledged("west").await;

        // A gateway prefers the dead address for a new client if the other one has a stream.
        for pod in ["east/other-1", "east/plain-1", "east/web-1"].iter().cycle().take(9) {
            let began = Instant::now();
            assert_eq!(orders.client(pod).connect().await, Ok(orders.standby.address));
            check_latency(&format!("a connection of {pod}"), began.elapsed(), Duration::from_secs(4));
        }
    });
}

#[test]
fn a_policy_admits_one_service_account() {
    with_orders(async |scenario, orders| {
        let name_server = NameServer::start(scenario, 1, &record_of(&orders.primary)).await;
        let [web, plain] = orders.clients().await;
        let other = orders.client("east/other-1");
        let mut admitted = web.open().await;
        let mut denied = other.open().await;

        step("the policy also applies to sessions with an address that the host no longer has");
        name_server.point_at(&orders.standby).await;
        web.until_reaches(&orders.standby).await;
        scenario.apply("west", ONLY_WEB).await;
        eventually("the session of another account ends", SOON, async || {
            denied.server().await.map_or(Ok(()), |server| Err(format!("{server} still answers")))
        })
        .await;
        assert_eq!(admitted.server().await, Some(orders.primary.address));

        step("PostgreSQL sees no connection of another account");
        let connections = || orders.primary.connections() + orders.standby.connections();
        let before = connections();
        for client in [other, plain] {
            assert!(client.connect().await.is_err(), "{}", client.pod);
        }
        assert_eq!(web.connect().await, Ok(orders.standby.address));
        assert_eq!(connections(), before + 1);
    });
}

#[test]
fn unlisted_hosts_and_addresses_inside_the_cluster_get_no_connection() {
    with_orders(async |scenario, orders| {
        let database = orders.primary.address;
        let pod = scenario.fleet.pod("west/reviews").unwrap().1.ip;
        let records = format!(
            "{database} {HOST} unlisted.example.test\n{pod} pod.example.test\n127.0.0.1 loopback.example.test\n"
        );
        let _name_server = NameServer::start(scenario, 1, &records).await;
        let [web, _] = orders.clients().await;
        let before = orders.primary.connections();

        for (service, reason) in [
            ("unlisted", "Failed"),
            ("pod", "AddressNotAllowed"),
            ("loopback", "AddressNotAllowed"),
            ("missing", "HostNotResolved"),
        ] {
            step(service);
            scenario.apply("west", &export(service, &format!("{service}.example.test"))).await;
            until_condition(scenario, service, &format!("Ready=False {reason}")).await;

            let host = format!("{service}.default.svc.clusterset.local");
            assert!(Client { host: &host, ..web }.connect().await.is_err(), "{service}");
        }
        until_condition(scenario, "unlisted", "Valid=False HostNotAllowed").await;
        assert_eq!(orders.primary.connections(), before);

        step("a ServiceEntry cannot give an allowed host another address");
        let entry = format!(
            "apiVersion: networking.istio.io/v1\nkind: ServiceEntry\nmetadata: {{name: other-address}}\n\
             spec: {{hosts: [missing.example.test], addresses: [{database}], ports: [{{number: 5432, name: tcp, protocol: TCP}}]}}"
        );
        scenario.apply("west", &entry).await;
        scenario.ok(&["fleet", "kill", "west/agent"]).await;
        scenario.ok(&["fleet", "start", "west/agent"]).await;
        until_condition(scenario, "missing", "Ready=False HostNotResolved").await;

        step("the operator withdraws the permission");
        web.until_reaches(&orders.primary).await;
        let mut session = web.open().await;
        scenario.delete("west", ALLOWED_HOSTS).await;
        eventually("the session ends", SOON, async || {
            session.server().await.map_or(Ok(()), |server| Err(format!("{server} still answers")))
        })
        .await;
    });
}

#[test]
fn check_reports_the_blocked_hop_from_a_gateway_to_the_host() {
    with_orders(async |scenario, orders| {
        let _name_server = NameServer::start(scenario, 5, &record_of(&orders.primary)).await;
        orders.clients().await;
        scenario.wait_until_acknowledged("west").await;
        let hop = |gateway| format!("west: {gateway} -> host of default/orders at {}:5432", orders.primary.address);
        let passed = scenario.ok(&["check"]).await;
        assert!(passed.contains(&hop("gateway-1")) && passed.contains(&hop("gateway-2")), "{passed}");

        scenario.partition("west/gateway-2", &["tcp dport 5432"]).await;
        let (table, errors) = texts(&scenario.hubctl(&["check"]).await);
        println!("{table}");
        assert!(errors.contains(&format!("first: {}", hop("gateway-2"))), "{table}{errors}");
        assert!(table.contains("NetworkPolicy"), "{table}");
    });
}

#[test]
fn a_machine_exports_a_host_by_its_name() {
    with_orders(async |scenario, orders| {
        let name_server = NameServer::start(scenario, 1, &record_of(&orders.primary)).await;
        scenario.delete("west", &export("orders", HOST)).await;
        // The machine shares the name server of `west`, which no longer exports the host.
        scenario.delete("west", HOST_NAMES).await;
        let machine = Machine::join_with_resolver_of(scenario, "vm", "west/primary-1").await;

        let server = format!("{HOST}:5432");
        let exported =
            machine.hubctl(&["export", "orders.default:5432", "--local", &server, "--to-all"]).await.unwrap();
        assert!(exported.contains(&format!("{server} is exported as {CLUSTERSET_NAME}:5432")), "{exported}");
        let [web, plain] = orders.clients().await;
        assert!(machine.until_status_shows(&format!("at {server}")).await);

        step("a failover");
        let mut session = web.open().await;
        name_server.point_at(&orders.standby).await;
        web.until_reaches(&orders.standby).await;
        assert_eq!(session.server().await, Some(orders.primary.address));

        step("the machine's policies select the host by the same label as a local server");
        std::fs::write(machine.directory.join("manifests/policy.yaml"), ONLY_WEB).unwrap();
        eventually("the policy applies", SOON, async || plain.connect().await.err().ok_or_else(String::new)).await;
        assert_eq!(web.connect().await, Ok(orders.standby.address));

        step("a name without an address");
        let local = ["export", "typo.default:5432", "--local", "missing.example.test:5432", "--to-all"];
        let warned = machine.hubctl(&local).await.unwrap();
        assert!(warned.contains("warning: missing.example.test has no address in DNS"), "{warned}");
    });
}
