//! What a client sees on its sockets and in DNS while a cluster is lost.

use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use multicluster_tests::application::{TEST_TIMEOUT, read_head};
use multicluster_tests::{NamespaceRuntime, Scenario, eventually, require_tool, step, texts, with_netns_fleet};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::time::{sleep, timeout};

use super::{BETWEEN_CLUSTERS, SERVICE, export_peers, pod_name};

const FILE: &str = "
name: lost
hub: {nodes: 1}
clusters:
  - name: east
    gateways: 2
    workloads:
      - {name: web}
      - &db {name: db, ports: [{name: http, port: 9080, protocol: http}, {name: tcp, port: 9000, protocol: tcp}]}
  - {name: west, workloads: [*db]}
  - {name: north, workloads: [*db]}
";
/// Time limit for a result that must come at once. It is less than the two gateways together would wait for a path to a
/// cluster that is not lost.
const AT_ONCE: Duration = Duration::from_millis(1500);
const POSTGRES_SSL_REQUEST: &[u8] = b"\0\0\0\x08\x04\xd2\x16\x2f";
const HTTP2_PREFACE: &[u8] = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0";

/// The client `east/web`, with the address that it has resolved for the pod in `west`.
struct Client<'a> {
    scenario: &'a Scenario,
    runtime: NamespaceRuntime,
    west: IpAddr,
}

impl<'a> Client<'a> {
    async fn start(scenario: &'a Scenario) -> Self {
        require_tool("dig");
        export_peers(scenario, &[("http", 9080), ("tcp", 9000)]).await;
        wait_for_addresses(scenario, SERVICE, 3).await;

        let west = wait_for_addresses(scenario, &pod_name("west"), 1).await[0];
        Self { scenario, runtime: NamespaceRuntime::of(&scenario.fleet, "east/web-1"), west }
    }

    /// Connects to the pod in `west`, and sends these bytes.
    async fn send(&self, port: u16, bytes: &[u8]) -> TcpStream {
        let connecting = self.runtime.handle().spawn(TcpStream::connect(SocketAddr::new(self.west, port)));
        let mut stream = connecting.await.unwrap().unwrap();
        let _may_be_reset = stream.write_all(bytes).await;
        stream
    }

    async fn get(&self, host: &str) -> TcpStream {
        self.send(9080, format!("HEAD / HTTP/1.1\r\nhost: {host}:9080\r\n\r\n").as_bytes()).await
    }

    /// Waits until the pod in `west` answers a request, and returns that request's connection.
    async fn served(&self) -> TcpStream {
        eventually("the pod in west answers", TEST_TIMEOUT, async || {
            let mut stream = self.get(&pod_name("west")).await;
            let head = read_head(&mut stream).await.map_err(|error| error.to_string())?;
            if head.starts_with("HTTP/1.1 200") { Ok(stream) } else { Err(head) }
        })
        .await
    }

    async fn assert_west_is_reported_lost(&self) {
        wait_for_addresses(self.scenario, SERVICE, 2).await;
        wait_for_addresses(self.scenario, &pod_name("west"), 0).await;
        let explained = self.scenario.ok(&["explain", "--from", "east/web", "--name", SERVICE]).await;
        assert!(explained.contains("no gateway reaches their cluster: west"), "{explained}");

        assert!(ends_within(self.send(9000, b"hello").await, AT_ONCE).await, "a TCP connection is reset");
        assert!(ends_within(self.get(&pod_name("west")).await, AT_ONCE).await, "a request for the pod gets no status");
        assert!(ends_within(self.send(9080, HTTP2_PREFACE).await, AT_ONCE).await, "nor does HTTP/2 get its handshake");

        let head = timeout(AT_ONCE, read_head(&mut self.get(SERVICE).await)).await.unwrap().unwrap();
        assert!(head.starts_with("HTTP/1.1 200"), "another pod serves a request for the service: {head}");
    }
}

async fn wait_for_addresses(scenario: &Scenario, name: &str, count: usize) -> Vec<IpAddr> {
    eventually(&format!("{name} has {count} addresses"), TEST_TIMEOUT, async || {
        let (printed, _) = texts(&scenario.hubctl(&["fleet", "exec", "east/web", "--", "dig", "+short", name]).await);
        let addresses: Vec<IpAddr> =
            printed.lines().map(|line| line.parse()).collect::<Result<_, _>>().map_err(|_| printed.clone())?;
        if addresses.len() == count { Ok(addresses) } else { Err(printed) }
    })
    .await
}

/// Returns whether a connection ends within `time`, without delivering another byte.
async fn ends_within(mut stream: TcpStream, time: Duration) -> bool {
    timeout(time, stream.read_u8()).await.is_ok_and(|read| read.is_err())
}

/// Sends a byte to the echo server, and reads until that byte comes back.
async fn assert_echoes(stream: &mut TcpStream) {
    stream.write_u8(0xff).await.unwrap();
    while timeout(TEST_TIMEOUT, stream.read_u8()).await.unwrap().unwrap() != 0xff {}
}

#[test]
fn a_short_outage_is_waited_out_and_a_dead_pod_gives_network_errors_until_it_returns() {
    with_netns_fleet(FILE, async |scenario| {
        let client = Client::start(scenario).await;
        client.served().await;
        let mut flow = client.send(9000, b"").await;
        assert_echoes(&mut flow).await;

        step("an outage of four seconds");
        scenario.partition("west/fabric", &BETWEEN_CLUSTERS).await;
        sleep(Duration::from_secs(3)).await;
        let mut waiting = client.get(&pod_name("west")).await;
        sleep(Duration::from_secs(1)).await;
        scenario.remove_partition("west/fabric").await;
        assert!(read_head(&mut waiting).await.unwrap().starts_with("HTTP/1.1 200"));
        assert_echoes(&mut flow).await;

        step("west dies");
        let idle = client.served().await;
        scenario.partition("west/fabric", &BETWEEN_CLUSTERS).await;
        let soon = Duration::from_secs(30);
        assert_eq!(tokio::join!(ends_within(flow, soon), ends_within(idle, soon)), (true, true));
        client.assert_west_is_reported_lost().await;

        step("libpq gets silence instead of a reset, and its server once that is back");
        let mut postgres = client.send(9000, POSTGRES_SSL_REQUEST).await;
        assert!(timeout(Duration::from_secs(12), postgres.read_u8()).await.is_err());
        scenario.remove_partition("west/fabric").await;
        let mut echoed = [0; 8];
        timeout(TEST_TIMEOUT, postgres.read_exact(&mut echoed)).await.unwrap().unwrap();
        assert_eq!(echoed, POSTGRES_SSL_REQUEST);

        wait_for_addresses(scenario, SERVICE, 3).await;
        client.served().await;
        assert!(client.send(9080, HTTP2_PREFACE).await.read_u8().await.is_ok());
    });
}

#[test]
fn a_frozen_gateway_hides_no_loss_and_http2_clients_resolve_again_after_it() {
    with_netns_fleet(FILE, async |scenario| {
        let client = Client::start(scenario).await;
        client.served().await;
        let east = wait_for_addresses(scenario, &pod_name("east"), 1).await[0];
        let stream = client.runtime.handle().spawn(TcpStream::connect(SocketAddr::new(east, 9080))).await.unwrap();
        let (mut sender, connection) = h2::client::handshake(stream.unwrap()).await.unwrap();
        let connection = tokio::spawn(connection);
        let request = http::Request::head(format!("http://{SERVICE}:9080/")).body(()).unwrap();
        assert_eq!(sender.send_request(request, true).unwrap().0.await.unwrap().status(), 200);

        step("a gateway of east freezes, and west dies");
        scenario.ok(&["fleet", "kill", "east/gateway-2", "--signal", "STOP"]).await;
        scenario.partition("west/fabric", &BETWEEN_CLUSTERS).await;
        wait_for_addresses(scenario, SERVICE, 2).await;
        // The first flow waits for the frozen gateway twice.
        assert!(ends_within(client.send(9000, b"hello").await, Duration::from_secs(6)).await);
        client.assert_west_is_reported_lost().await;
        assert!(!connection.is_finished(), "connections to other pods stay open");

        step("west returns");
        scenario.remove_partition("west/fabric").await;
        timeout(TEST_TIMEOUT, connection).await.expect("GOAWAY").unwrap().unwrap();
        let resolved = scenario.ok(&["fleet", "exec", "east/web", "--", "dig", "+short", SERVICE]).await;
        assert_eq!(resolved.lines().count(), 3, "{resolved}");
        scenario.ok(&["fleet", "kill", "east/gateway-2", "--signal", "CONT"]).await;
    });
}

#[test]
fn a_loss_needs_no_hub_and_is_more_than_one_broken_gateway_or_agent() {
    with_netns_fleet(FILE, async |scenario| {
        let client = Client::start(scenario).await;
        client.served().await;

        step("west has no agent, and one gateway of east has no tunnels");
        scenario.ok(&["fleet", "kill", "west/agent"]).await;
        scenario.partition("east/gateway-1", &["meta l4proto { tcp, udp } th dport 15443"]).await;
        let log = scenario.fleet.layout.log("east/gateway-1");
        eventually("that gateway takes west for dead", TEST_TIMEOUT, async || {
            let text = std::fs::read_to_string(&log).unwrap();
            text.lines().any(|line| line.contains("west") && line.contains("dead")).then_some(()).ok_or(text)
        })
        .await;
        for _ in 0..15 {
            assert!(read_head(&mut client.get(&pod_name("west")).await).await.unwrap().starts_with("HTTP/1.1 200"));
            let resolved = scenario.ok(&["fleet", "exec", "east/web", "--", "dig", "+short", SERVICE]).await;
            assert_eq!(resolved.lines().count(), 3, "{resolved}");
            sleep(Duration::from_secs(1)).await;
        }

        step("west is lost together with the hub");
        scenario.ok(&["fleet", "start", "west/agent"]).await;
        scenario.ok(&["fleet", "kill", "hub-1"]).await;
        scenario.partition("west/fabric", &BETWEEN_CLUSTERS).await;
        client.assert_west_is_reported_lost().await;
    });
}
