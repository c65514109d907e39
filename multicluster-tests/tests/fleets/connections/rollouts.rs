//! Connections between clusters while their gateways restart.

use std::collections::BTreeSet;
use std::process::Stdio;
use std::time::Duration;

use fleet::forward::Forward;
use futures_util::{SinkExt, StreamExt};
use multicluster_tests::application::{Dial, TEST_TIMEOUT, read_head, replace_application, set_readiness};
use multicluster_tests::{Association, LongFlow, Scenario, check_latency, eventually, require_postgresql, step};
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream, UdpSocket};
use tokio::process::Command;
use tokio::runtime::Handle;
use tokio::time::{Instant, timeout};
use tokio_util::sync::CancellationToken;

const FAR: &str = "far.default.svc.clusterset.local";

const APPLICATIONS: &str = concat!("
name: rollouts
hub: {nodes: 1}
clusters:
  - name: east
    gateways: 2
    spliceWith: [west]
    ingress: [{}]
    workloads: [{name: web}]
  - name: west
    gateways: 2
    spliceWith: [east]
    workloads:
      - name: far
        export: true
        replicas: 2
        ports: [{name: tcp, port: 9000, protocol: tcp}, {name: http, port: 9080, protocol: http}, {name: grpc, port: 9090, protocol: grpc}]
      - {name: syslog, export: true, ports: [{name: udp, port: 9514, protocol: udp}]}
      - name: db
        export: true
        ports: [{name: tcp, port: 5432, protocol: tcp}]
        command: [sh, ", env!("CARGO_MANIFEST_DIR"), "/scripts/postgres.sh, <database>, '{host}', '{port}']
");

const INGRESS: &str = "
apiVersion: networking.istio.io/v1
kind: Gateway
metadata: {name: in}
spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ['*']}]}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: in}
spec:
  hosts: ['*']
  gateways: [in]
  http: [{route: [{destination: {host: far.default.svc.clusterset.local, port: {number: 9080}}}]}]
";

const ONE_SERVER: &str = "
name: moves
hub: {nodes: 1}
clusters:
  - {name: east, gateways: 2, workloads: [{name: web}]}
  - {name: west, gateways: 2, workloads: [{name: far, export: true, ports: [{name: tcp, port: 9000, protocol: tcp}]}]}
";

const DENY_ALL: &str =
    "{apiVersion: security.istio.io/v1, kind: AuthorizationPolicy, metadata: {name: nobody}, spec: {}}";

async fn forward(scenario: &Scenario, host: &str, port: u16) -> Forward {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    Forward::start(listener, scenario.proxy("east/web"), (host.to_owned(), port), |error| eprintln!("forward: {error}"))
        .unwrap()
}

fn postgres_client(database: &Forward, line: &[&str]) -> Command {
    let mut client = Command::new(line[0]);
    client.args(&line[1..]).env("PGHOST", "127.0.0.1").env("PGPORT", database.local.port().to_string());
    client.env("PGUSER", "test").env("PGDATABASE", "postgres").stdout(Stdio::piped()).kill_on_drop(true);
    client
}

async fn until_query_returns(database: &Forward, query: &str, is_expected: impl Fn(&str) -> bool) -> String {
    eventually(query, TEST_TIMEOUT, async || {
        let output = postgres_client(database, &["psql", "-XAtc", query]).output().await.unwrap();
        let text = String::from_utf8_lossy(&output.stdout).trim().to_owned();
        if output.status.success() && is_expected(&text) { Ok(text) } else { Err(format!("{output:?}")) }
    })
    .await
}

/// Uploads random bytes to an echo server, and compares each with the download.
async fn transfer(mut stream: TcpStream, done: &CancellationToken) {
    let (mut reader, mut writer) = stream.split();
    let mut random = StdRng::seed_from_u64(0);
    let mut sent = vec![0_u8; 1 << 20];
    let mut echoed = sent.clone();
    while !done.is_cancelled() {
        random.fill(&mut sent[..]);
        tokio::try_join!(writer.write_all(&sent), reader.read_exact(&mut echoed)).unwrap();
        assert!(echoed == sent, "the download differs from the upload");
    }
}

async fn chat(stream: TcpStream, done: &CancellationToken) {
    let mut socket = tokio_tungstenite::client_async(format!("ws://{FAR}/"), stream).await.unwrap().0;
    let mut ticks = tokio::time::interval(Duration::from_millis(20));
    while !done.is_cancelled() {
        ticks.tick().await;
        socket.send("x".into()).await.unwrap();
        assert!(socket.next().await.unwrap().unwrap().is_text());
    }
}

/// The server must see one source port, which shows that the flow was not opened again.
async fn send_datagrams(client: Association, server: UdpSocket, done: &CancellationToken) {
    let mut sources = BTreeSet::new();
    let mut arrivals = Vec::new();
    let mut ticks = tokio::time::interval(Duration::from_millis(20));
    let mut datagram = [0; 16];
    loop {
        tokio::select! {
            _ = ticks.tick() => client.send("syslog.default.svc.clusterset.local", 9514, b"line").await,
            received = server.recv_from(&mut datagram) => {
                sources.insert(received.unwrap().1);
                arrivals.push(Instant::now());
                if done.is_cancelled() {
                    break;
                }
            }
        }
    }
    assert_eq!(sources.len(), 1, "{sources:?}");
    let longest = arrivals.windows(2).map(|pair| pair[1] - pair[0]).max().unwrap();
    check_latency("the longest gap between datagrams", longest, Duration::from_secs(1));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_application_notices_a_restart_of_every_gateway() {
    Box::pin(restart_every_gateway(APPLICATIONS)).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_application_notices_restarts_on_a_reverse_path() {
    Box::pin(restart_every_gateway(&APPLICATIONS.replace("spliceWith: [east]", "outboundOnly: true"))).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_application_notices_restarts_on_a_relayed_path() {
    let sites = APPLICATIONS.replace("spliceWith:", "outboundOnly: true\n    relays: [north]\n    spliceWith:");
    Box::pin(restart_every_gateway(&format!("{sites}  - {{name: north, gateways: 2, relayFor: ['*']}}\n"))).await;
}

async fn restart_every_gateway(file: &str) {
    require_postgresql();
    let data = tempfile::tempdir().unwrap();
    let wal = tempfile::tempdir().unwrap();
    let scenario = Scenario::up(&file.replace("<database>", data.path().to_str().unwrap())).await;
    scenario.apply("east", INGRESS).await;

    step("open");
    let database = forward(&scenario, "db.default.svc.clusterset.local", 5432).await;
    until_query_returns(&database, "select 1", |_| true).await;
    assert!(postgres_client(&database, &["pgbench", "--initialize"]).output().await.unwrap().status.success());
    let _pgbench =
        postgres_client(&database, &["pgbench", "-n", "--client=4", "--rate=40", "--time=600"]).spawn().unwrap();
    let _replica = postgres_client(&database, &["pg_receivewal", "--no-loop", "--synchronous", "-D"])
        .arg(wal.path())
        .spawn()
        .unwrap();
    let sessions = "select pid from pg_stat_activity where application_name in ('pgbench', 'pg_receivewal') order by 1";
    until_query_returns(&database, "select count(*) > 0 from pgbench_history", |it| it == "t").await;
    let first_sessions = until_query_returns(&database, sessions, |it| it.lines().count() == 5).await;
    let grpc_port = forward(&scenario, FAR, 9090).await;
    let grpc = LongFlow::grpc(&Handle::current(), grpc_port.local, FAR);
    let ingress = Dial::Address((scenario.fleet.cluster("east").unwrap().edges[0].ip, 8080).into());
    scenario.ok(&["fleet", "kill", "west/syslog-1/app"]).await;
    let syslog = scenario.fleet.pod("west/syslog-1").unwrap().1;
    let syslog = UdpSocket::bind((syslog.ip, syslog.ports[0].app)).await.unwrap();

    let done = CancellationToken::new();
    let restart = async {
        scenario.roll_gateways().await;
        for relay in scenario.fleet.gateway_names().iter().filter(|name| name.starts_with("north/")) {
            scenario.drain_gateways(&[relay]).await;
            scenario.fleet.start_again(&[relay]).await.unwrap();
        }
        for both_sides in [["east/gateway-1", "west/gateway-1"], ["east/gateway-2", "west/gateway-2"]] {
            scenario.drain_gateways(&both_sides).await;
            scenario.fleet.start_again(&both_sides).await.unwrap();
        }
        done.cancel();
    };
    let all = async {
        tokio::join!(
            transfer(Dial::service(&scenario, FAR, 9000).connect().await, &done),
            chat(Dial::service(&scenario, FAR, 9080).connect().await, &done),
            chat(ingress.connect().await, &done),
            send_datagrams(Association::new(scenario.proxy("east/web")).await, syslog, &done),
            restart,
        )
    };
    timeout(3 * TEST_TIMEOUT, Box::pin(all)).await.expect("nothing hangs");

    let ended = Instant::now();
    eventually("gRPC goes on", TEST_TIMEOUT, async || grpc.first_after(ended).ok_or(format!("{:?}", grpc.ended())))
        .await;
    let position = until_query_returns(&database, "select pg_current_wal_lsn()", |_| true).await;
    until_query_returns(&database, &format!("select flush_lsn > '{position}' from pg_stat_replication"), |it| {
        it == "t"
    })
    .await;
    assert_eq!(until_query_returns(&database, sessions, |_| true).await, first_sessions);
    assert_eq!(scenario.moves("failed").await, 0);
    for (process, field) in [("east/web-1/sidecar", r#""moves":"#), ("west/gateway-2", r#""moved":true"#)] {
        let log = || std::fs::read_to_string(scenario.fleet.layout.log(process)).unwrap();
        eventually(field, TEST_TIMEOUT, async || log().contains(field).then_some(()).ok_or_else(String::new)).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_connection_moves_with_a_paused_reader_and_an_unready_pod_and_still_follows_policies() {
    let scenario = Scenario::up(ONE_SERVER).await;
    let [listener] = replace_application(&scenario, "west/far-1").await;
    let connect = async || (Dial::service(&scenario, FAR, 9000).connect().await, listener.accept().await.unwrap().0);
    let assert_reset =
        async |stream: &mut TcpStream| timeout(TEST_TIMEOUT, stream.read(&mut [0])).await.unwrap().unwrap_err();

    step("nobody reads, and the pod is not ready");
    let (mut client, mut server) = connect().await;
    let sent = Vec::from_iter(0..=250).repeat(100_000);
    let mut received = vec![0; sent.len()];
    let read_afterwards = async {
        set_readiness(&scenario, "west/far-1", Some(false)).await;
        scenario.roll_gateways().await;
        client.read_exact(&mut received).await
    };
    tokio::try_join!(server.write_all(&sent), read_afterwards).unwrap();
    assert!(received == sent);
    assert!(scenario.moves("moved").await >= 2);

    step("a policy denies the moved connection");
    set_readiness(&scenario, "west/far-1", Some(true)).await;
    scenario.apply("west", DENY_ALL).await;
    let applied = Instant::now();
    assert_reset(&mut client).await;
    check_latency("the reset", applied.elapsed(), Duration::from_secs(5));
    scenario.delete("west", DENY_ALL).await;

    step("the server's sidecar restarts while a connection is parked");
    let (mut client, _server) = connect().await;
    let west = ["west/gateway-1", "west/gateway-2"];
    scenario.drain_gateways(&west).await;
    scenario.ok(&["fleet", "kill", "west/far-1/sidecar"]).await;
    scenario.fleet.start_again(&["west/far-1/sidecar", west[0], west[1]]).await.unwrap();
    assert_reset(&mut client).await;
    assert!(scenario.moves("parked").await >= 1 && scenario.moves("failed").await >= 1);

    step("the client is revoked after a move");
    let (mut client, mut server) = connect().await;
    scenario.roll_gateways().await;
    scenario.ok(&["trust", "revoke", "east/web"]).await;
    let revoked = Instant::now();
    assert_reset(&mut client).await;
    assert_reset(&mut server).await;
    check_latency("the reset", revoked.elapsed(), Duration::from_secs(5));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_request_that_awaits_its_response_outlasts_the_only_remote_gateway() {
    let scenario = Scenario::up(&ONE_SERVER.replace("gateways: 2", "gateways: 1").replace("tcp", "http")).await;
    let [listener] = replace_application(&scenario, "west/far-1").await;
    let mut client = Dial::service(&scenario, FAR, 9000).connect().await;
    client.write_all(format!("GET / HTTP/1.1\r\nhost: {FAR}:9000\r\n\r\n").as_bytes()).await.unwrap();
    let mut server = listener.accept().await.unwrap().0;
    read_head(&mut server).await.unwrap();
    // A repeated request would be refused.
    drop(listener);
    scenario.drain_gateways(&["west/gateway-1"]).await;
    server.write_all(b"HTTP/1.1 204 No Content\r\n\r\n").await.unwrap();
    scenario.fleet.start_again(&["west/gateway-1"]).await.unwrap();
    let head = timeout(TEST_TIMEOUT, read_head(&mut client)).await.unwrap().unwrap();
    assert!(head.starts_with("HTTP/1.1 204"), "{head}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_only_gateways_accept_connections_while_they_wait_for_an_old_one() {
    let settings = "gateways: 1, config: {gateway: {drain_seconds: 600}}";
    let scenario = Scenario::up(&ONE_SERVER.replace("gateways: 2", settings)).await;
    scenario.set_tunnels("{sharing: false}").await;
    let connect = async || {
        let mut stream = Dial::service(&scenario, FAR, 9000).connect().await;
        stream.write_u8(7).await.unwrap();
        assert_eq!(stream.read_u8().await.unwrap(), 7);
        stream
    };
    let old = connect().await;
    let gateways = ["east/gateway-1", "west/gateway-1"];
    let drains = |name| std::fs::read_to_string(scenario.fleet.layout.log(name)).unwrap().matches("SIGTERM").count();
    let before = gateways.map(drains);
    let meanwhile = async {
        let are_stopping =
            async || (gateways.map(drains) == before.map(|it| it + 1)).then_some(()).ok_or_else(String::new);
        eventually("the gateways get the signal", TEST_TIMEOUT, are_stopping).await;
        let new = connect().await;
        drop(old);
        new
    };
    let (_, mut new) = tokio::join!(scenario.drain_gateways(&gateways), meanwhile);
    scenario.fleet.start_again(&gateways).await.unwrap();
    new.write_u8(8).await.unwrap();
    assert_eq!(timeout(TEST_TIMEOUT, new.read_u8()).await.unwrap().unwrap(), 8);
}
