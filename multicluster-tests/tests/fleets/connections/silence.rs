//! Open connections while a proxy on their path is stopped.

use std::time::Duration;

use multicluster_tests::{Scenario, step};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::timeout;

use multicluster_tests::application::{Dial, TEST_TIMEOUT, replace_application, set_readiness};

const FLEET: &str = "
name: silence
mesh: demo
hub: {nodes: 1}
clusters:
  - name: east
    gateways: 1
    workloads:
      - {name: web}
      - {name: near, ports: [{name: tcp, port: 9000, protocol: tcp}]}
  - name: west
    gateways: 1
    workloads:
      - {name: far, export: true, ports: [{name: tcp, port: 9000, protocol: tcp}]}
";

const KEEP_ALIVE: &str = "
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata: {name: far}
spec:
  host: far.default.svc.clusterset.local
  trafficPolicy: {connectionPool: {tcp: {tcpKeepalive: {time: 2s, interval: 1s, probes: 3}}}}
";

/// Both ends of a connection.
struct Session([TcpStream; 2]);

impl Session {
    async fn open(scenario: &Scenario, host: &str, server: &TcpListener) -> Self {
        let client = Dial::service(scenario, host, 9000).connect().await;
        let mut session = Self([client, server.accept().await.unwrap().0]);
        session.assert_open().await;
        session
    }

    async fn assert_open(&mut self) {
        for (from, to) in [(0, 1), (1, 0)] {
            self.0[from].write_u8(7).await.unwrap();
            assert_eq!(timeout(TEST_TIMEOUT, self.0[to].read_u8()).await.unwrap().unwrap(), 7);
        }
    }

    /// Waits for the reset at the client (0) or the server (1), well before the default limits of silence.
    async fn assert_reset_at(&mut self, end: usize) {
        let error = timeout(Duration::from_secs(40), self.0[end].read_u8()).await.unwrap().unwrap_err();
        assert_eq!(error.kind(), std::io::ErrorKind::ConnectionReset);
    }
}

async fn signal(scenario: &Scenario, processes: &[&str], signal: &str) {
    for process in processes {
        scenario.ok(&["fleet", "kill", process, "--signal", signal]).await;
    }
}

const FAR: &str = "far.default.svc.clusterset.local";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn connections_survive_a_pause_unless_their_endpoint_is_removed() {
    let scenario = Scenario::up(FLEET).await;
    let [near] = replace_application(&scenario, "east/near-1").await;
    let [far] = replace_application(&scenario, "west/far-1").await;
    let mut local = Session::open(&scenario, "near", &near).await;
    let mut remote = Session::open(&scenario, FAR, &far).await;
    for paused in [&["east/near-1/sidecar", "east/gateway-1"][..], &["east/web-1/sidecar"]] {
        step(&format!("a pause of {paused:?}"));
        signal(&scenario, paused, "STOP").await;
        tokio::time::sleep(Duration::from_secs(12)).await;
        signal(&scenario, paused, "CONT").await;
        local.assert_open().await;
        remote.assert_open().await;
    }
    step("an endpoint that is removed keeps its connections while it answers");
    set_readiness(&scenario, "east/near-1", None).await;
    local.assert_open().await;
    signal(&scenario, &["east/near-1/sidecar"], "STOP").await;
    local.assert_reset_at(0).await;
    signal(&scenario, &["east/near-1/sidecar"], "CONT").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_cut_link_ends_flows_after_the_time_that_is_configured() {
    let scenario = Scenario::up(FLEET).await;
    let [far] = replace_application(&scenario, "west/far-1").await;
    step("tcpKeepalive of a service");
    let mut earlier = Session::open(&scenario, FAR, &far).await;
    scenario.apply("east", KEEP_ALIVE).await;
    let mut impatient = Session::open(&scenario, FAR, &far).await;
    signal(&scenario, &["west/gateway-1"], "STOP").await;
    impatient.assert_reset_at(0).await;
    impatient.assert_reset_at(1).await;
    earlier.assert_reset_at(0).await;
    signal(&scenario, &["west/gateway-1"], "CONT").await;

    step("the setting of gateways");
    scenario.delete("east", KEEP_ALIVE).await;
    scenario.set_tunnels("{idle_timeout_seconds: 5}").await;
    let mut session = Session::open(&scenario, FAR, &far).await;
    signal(&scenario, &["west/gateway-1"], "STOP").await;
    session.assert_reset_at(0).await;
    signal(&scenario, &["west/gateway-1"], "CONT").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_request_without_retries_outlasts_a_pause_of_a_remote_sidecar() {
    let scenario = Scenario::up(multicluster_tests::SMALL).await;
    let host = multicluster_tests::REVIEWS;
    let rule = format!("{{retries: {{attempts: 0}}, route: [{{destination: {{host: {host}}}}}]}}");
    let header = "apiVersion: networking.istio.io/v1\nkind: VirtualService\nmetadata: {name: once}";
    scenario.apply("east", &format!("{header}\nspec: {{hosts: [{host}], http: [{rule}]}}\n")).await;
    let url = format!("http://{host}:9080/");
    assert_eq!(scenario.get_from("east/web", &url, &[]).await.status, 200);
    signal(&scenario, &["west/reviews-1/sidecar"], "STOP").await;
    let pause = async {
        tokio::time::sleep(Duration::from_secs(3)).await;
        signal(&scenario, &["west/reviews-1/sidecar"], "CONT").await;
    };
    assert_eq!(tokio::join!(scenario.get_from("east/web", &url, &[]), pause).0.status, 200);
}
