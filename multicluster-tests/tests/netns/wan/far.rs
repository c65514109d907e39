//! Clusters that are far apart: responses are sent as fast as the link allows, and packet loss decides whether requests
//! share inner connections.

use std::time::Duration;

use multicluster_tests::{REVIEWS, Scenario, check_latency, eventually, step, texts, with_netns_fleet};

use crate::wan::gateways::paths;
use crate::wan::traffic::wan;
use crate::wan::{run_exclusively, say_seed, secs};

const FILE: &str = "
name: far-wan
mesh: demo
hub: {nodes: 1}
clusters:
  - name: east
    gateways: 1
    workloads: [{name: web}]
  - name: west
    gateways: 1
    workloads:
      - {name: reviews, replicas: 3, export: true, ports: [{name: http, port: 9080, protocol: http}, {name: tcp, port: 9000, protocol: tcp}]}
wan:
  - {between: [east, west], delay: 120ms}
";
const ROUND_TRIP: Duration = Duration::from_millis(240);

fn on_far_wan(test: impl AsyncFnOnce(&Scenario) + Send) {
    run_exclusively(|| {
        with_netns_fleet(FILE, async |scenario| {
            say_seed(scenario);
            until_clean(scenario, true).await;
            test(scenario).await;
        });
    });
}

/// Waits until new flows can use three QUIC connections. If `is_clean`, all three must be clean; otherwise at least one
/// must not be.
async fn until_clean(scenario: &Scenario, is_clean: bool) {
    eventually(&format!("the path is clean: {is_clean}"), secs(60), async || {
        let rows = paths(scenario).await;
        let connections =
            rows.iter().filter(|row| row["transport"] == "quic").flat_map(|row| row["connections"].as_array());
        let usable =
            Vec::from_iter(connections.flatten().filter(|it| it["usable"] == true && it["transport"] == "quic"));

        let is_settled = usable.len() == 3 && usable.iter().all(|it| it["clean"] == true) == is_clean;
        if is_settled { Ok(()) } else { Err(format!("{rows:?}")) }
    })
    .await;
}

async fn inner_connections(scenario: &Scenario) -> u64 {
    paths(scenario).await.iter().map(|row| row["streams"].as_u64().unwrap()).sum()
}

/// Sends `count` requests in a row, and returns the time that each took.
async fn curl(scenario: &Scenario, url: &str, count: usize) -> Vec<Duration> {
    let curl = ["fleet", "exec", "east/web", "--", "curl", "-fsS", "-w", "%{time_total}\\n"];
    let printed = scenario.ok(&[&curl[..], &["-o", "/dev/null", url].repeat(count)].concat()).await;
    printed.lines().map(|line| Duration::from_secs_f64(line.parse().unwrap())).collect()
}

/// Keeps 40 small requests in flight for a few seconds.
async fn many_requests(scenario: &Scenario) {
    let url = format!("http://{REVIEWS}:9080/");
    let output = scenario.hubctl(&["fleet", "exec", "east/web", "--", "h2load", "--h1", "-c40", "-n600", &url]).await;
    let (printed, _) = texts(&output);
    assert!(printed.contains("600 succeeded"), "{printed}");
}

#[test]
fn a_repeated_megabyte_takes_little_more_than_a_round_trip_on_every_connection() {
    on_far_wan(async |scenario| {
        step("all pods get a connection");
        curl(scenario, &format!("http://{REVIEWS}:9080/"), 12).await;

        step("responses of 1 MB");
        let taken = curl(scenario, &format!("http://{REVIEWS}:9080/bytes/1000000"), 15).await;
        println!("{taken:.0?}");
        for took in &taken[3..] {
            check_latency("a response of 1 MB", *took, ROUND_TRIP.mul_f64(1.6));
        }
    });
}

#[test]
fn requests_share_a_connection_to_each_pod_until_packets_are_lost() {
    on_far_wan(async |scenario| {
        curl(scenario, &format!("http://{REVIEWS}:9080/"), 12).await;
        many_requests(scenario).await;
        let shared = inner_connections(scenario).await;
        assert!(shared <= 6, "{shared} inner connections");

        step("2 % loss");
        wan(scenario, "loss=2%");
        many_requests(scenario).await;
        until_clean(scenario, false).await;
        many_requests(scenario).await;
        let spread = inner_connections(scenario).await;
        assert!(spread >= 20, "{spread} inner connections");
    });
}

#[test]
fn tcp_connections_share_whether_they_stay_or_not() {
    on_far_wan(async |scenario| {
        let python =
            async |script: &str| scenario.ok(&["fleet", "exec", "east/web", "--", "python3", "-c", script]).await;
        let echo = format!(
            "import socket, concurrent.futures as f
def echo(_):
    s = socket.create_connection(('{REVIEWS}', 9000)); s.sendall(b'x\\n'); assert s.recv(64); return s
pool = f.ThreadPoolExecutor(40)"
        );

        step("40 connections that are open together");
        python(&format!("{echo}\nopen = list(pool.map(echo, range(40)))")).await;
        let shared = inner_connections(scenario).await;
        assert!(shared <= 6, "{shared} inner connections");

        step("40 at a time that end at once, for longer than an unused inner connection stays");
        python(&format!("{echo}\nlist(pool.map(lambda n: echo(n).close(), range(2000)))")).await;
        let shared = inner_connections(scenario).await;
        assert!(shared <= 6, "{shared} inner connections");
    });
}

#[test]
fn tcp_connections_in_a_row_take_turns_on_one_connection_to_each_pod() {
    on_far_wan(async |scenario| {
        let script = format!(
            "for _ in $(seq 20); do exec 3<>/dev/tcp/{REVIEWS}/9000; echo echoed >&3; head -n 1 <&3; exec 3>&-; done"
        );
        let printed = scenario.ok(&["fleet", "exec", "east/web", "--", "bash", "-c", &script]).await;

        assert_eq!(printed.matches("echoed").count(), 20, "{printed}");
        assert_eq!(inner_connections(scenario).await, 3, "one for each pod");
    });
}
