//! No client can exhaust a proxy or a link, and ordinary scale still works. The proxies run in cgroups, which needs root.
//!
//! `cargo netns overload:: --nocapture`

mod cgroup;
mod clients;

use std::net::SocketAddr;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use fleet::plan::{at, port};
use futures_util::future::join_all;
use multicluster_tests::application::{Dial, TEST_TIMEOUT};
use multicluster_tests::{Scenario, eventually, metric, require_netns, step};
use tokio_util::sync::CancellationToken;

use cgroup::Cgroup;
use clients::{Neighbour, Visitor, hold_http1_connections, leak_connections};

/// `shop` misbehaves or is visited, and `bank/web` is the client of another namespace.
const FLEET: &str = "
name: overload
mesh: demo
hub: {nodes: 1}
clusters:
  - name: east
    gateways: 1
    ingress: [{}]
    workloads:
      - {name: web, namespace: bank}
      - {name: leaky, namespace: shop}
      - {name: near, namespace: shop, ports: &ports [{name: http, port: 8080, protocol: http}, {name: tcp, port: 9000, protocol: tcp}]}
  - name: west
    gateways: 1
    workloads:
      - {name: far, namespace: shop, export: true, replicas: REPLICAS, ports: *ports}
";

const INGRESS: &str = "
apiVersion: networking.istio.io/v1
kind: Gateway
metadata: {name: public, namespace: shop}
spec:
  selector: {istio: ingressgateway}
  servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ['*']}]
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: public, namespace: shop}
spec:
  hosts: ['*']
  gateways: [public]
  http:
    - {match: [{authority: {prefix: near}}], route: [{destination: {host: near, port: {number: 8080}}}]}
    - {route: [{destination: {host: far.shop.svc.clusterset.local, port: {number: 8080}}}]}
";

const NEAR: &str = "near.shop.svc.cluster.local";
const FAR: &str = "far.shop.svc.clusterset.local";
const EDGE: &str = "east/istio-ingressgateway";
const PROXIES: [&str; 6] =
    [EDGE, "east/gateway-1", "west/gateway-1", "east/leaky-1/sidecar", "east/near-1/sidecar", "west/far-1/sidecar"];

async fn up(replicas: usize) -> (Scenario, SocketAddr) {
    require_netns();
    telemetry::raise_descriptor_limit();
    let scenario = Scenario::up(&FLEET.replace("REPLICAS", &replicas.to_string())).await;
    scenario.apply("east", INGRESS).await;
    let edge = (scenario.fleet.cluster("east").unwrap().edges[0].ip, 8080).into();
    (scenario, edge)
}

fn admin(scenario: &Scenario, process: &str) -> SocketAddr {
    SocketAddr::new(scenario.fleet.process(process).unwrap().address.ip(), port::ADMIN)
}

/// The sum of all series of a metric.
async fn total(admin: SocketAddr, name: &str) -> u64 {
    let (_, page) = fleet::http::get(admin, "/metrics", TEST_TIMEOUT).await.unwrap();
    let value = |line: &str| line.strip_prefix(name)?.rsplit(' ').next()?.parse::<u64>().ok();
    String::from_utf8_lossy(&page).lines().filter_map(value).sum()
}

/// Every kind of misbehavior at once, each from another source. The result keeps the flows open.
async fn misbehave(scenario: &Scenario, edge: SocketAddr) -> impl Sized {
    let visitor = |number: u8| Visitor::new(edge, [127, 9, number, 1]);
    let leaky = |host: &str| Dial::Service(scenario.proxy("east/leaky"), host.to_owned(), 9000);
    let mut sockets = visitor(1);
    let mut near = visitor(2);
    let mut far = visitor(3);
    let opened = tokio::join!(
        sockets.open_websockets("far", 17_000),
        near.start_downloads("near", "/bytes/262144", 3000),
        far.start_downloads("far", "/bytes/1000000000", 300),
        hold_http1_connections(edge, [127, 9, 4, 1], "GET /bytes/1000000000 HTTP/1.1\r\nhost: near\r\n\r\n", 300),
        hold_http1_connections(edge, [127, 9, 5, 1], "", 2000),
        leak_connections(leaky(FAR), 1000, false),
        leak_connections(leaky(NEAR), 100, true),
        leak_connections(leaky(FAR), 100, true),
    );
    println!("opened {} WebSockets, and {} and {} downloads", opened.0, opened.1, opened.2);
    assert!(opened.0 > 1000 && opened.1 > 100 && opened.2 > 10, "a source may use what is idle");
    (sockets, near, far, opened)
}

async fn check_limit(mebibytes: u64) {
    let (scenario, edge) = up(1).await;
    let mut cgroups = Vec::new();
    for proxy in PROXIES {
        cgroups.push(Cgroup::restart_in_new(&scenario, proxy, mebibytes << 20).await);
        assert_eq!(metric(admin(&scenario, proxy), "isthmus_memory_limit_bytes").await, mebibytes << 20);
    }
    let of_bank = |host: &str| Neighbour::workload(scenario.proxy("east/web"), host);
    let neighbours = [of_bank(NEAR), of_bank(FAR), Neighbour::visitor(edge, "near"), Neighbour::visitor(edge, "far")];
    for neighbour in &neighbours {
        eventually("the restarted proxies serve", TEST_TIMEOUT, async || neighbour.call().await).await;
    }
    let rounds = AtomicUsize::new(0);
    let stop = CancellationToken::new();
    let calling = async {
        while !stop.is_cancelled() {
            for called in join_all(neighbours.iter().map(Neighbour::call)).await {
                called.unwrap_or_else(|why| panic!("a well-behaved client failed: {why}\n{}", scenario.logs()));
            }
            rounds.fetch_add(1, Ordering::Relaxed);
        }
    };
    let misbehaving = async {
        step(&format!("everything at once, at {mebibytes} MiB"));
        let flows = Box::pin(misbehave(&scenario, edge)).await;
        let goal = rounds.load(Ordering::Relaxed) + 50;
        let is_reached = async || (rounds.load(Ordering::Relaxed) >= goal).then_some(()).ok_or_else(String::new);
        eventually("the well-behaved clients continue", TEST_TIMEOUT * 2, is_reached).await;
        stop.cancel();
        flows
    };
    let _flows = tokio::join!(calling, misbehaving);
    for (proxy, cgroup) in PROXIES.iter().zip(&cgroups) {
        assert!(scenario.fleet.record(proxy).unwrap().is_alive(), "{proxy} was killed");
        let ended = total(admin(&scenario, proxy), "isthmus_overload_total").await;
        println!("{proxy}: at most {} MiB; refused or shed {ended}", cgroup.peak() >> 20);
    }
    let log = std::fs::read_to_string(scenario.fleet.layout.log(EDGE)).unwrap();
    assert!(log.lines().any(|line| line.contains("over its share") && line.contains("127.9.")), "the log names nobody");
    assert!(log.contains(r#""flags":"UO""#));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn quick_no_misbehavior_kills_a_small_proxy_or_fails_another_client() {
    Box::pin(check_limit(256)).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_misbehavior_kills_a_proxy_with_the_default_limit_or_fails_another_client() {
    Box::pin(check_limit(1024)).await;
}

/// `ISTHMUS_FLOWS` sets the number of WebSockets. Each pod takes 12,500, which needs a limit of 20,000 open files.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn idle_websockets_of_many_clients_take_little_memory_and_few_streams() {
    const PER_CLIENT: usize = 100;
    let flows: usize = std::env::var("ISTHMUS_FLOWS").map_or(20_000, |flows| flows.parse().unwrap());
    let replicas = flows.div_ceil(12_500);
    let (scenario, edge) = up(replicas).await;
    let sidecars: Vec<_> = (1..=replicas).map(|number| format!("west/far-{number}/sidecar")).collect();
    let groups =
        [vec![EDGE], vec!["east/gateway-1"], vec!["west/gateway-1"], sidecars.iter().map(String::as_str).collect()];
    let memory = || groups.each_ref().map(|group| group.iter().map(|it| scenario.memory(it).resident).sum::<u64>());
    let mut first = Visitor::new(edge, [127, 8, 0, 1]);
    assert_eq!(first.open_websockets("far", 1).await, 1);
    let before = memory();
    let mut visitors = Vec::new();
    for number in 0..u16::try_from(flows / PER_CLIENT).unwrap() {
        let [high, low] = number.to_be_bytes();
        let mut visitor = Visitor::new(edge, [127, 10 + high, low, 1]);
        assert_eq!(visitor.open_websockets("far", PER_CLIENT).await, PER_CLIENT, "{}", scenario.logs());
        visitors.push(visitor);
    }
    for ((group, before), after) in groups.iter().zip(before).zip(memory()) {
        let each = after.saturating_sub(before) / flows as u64;
        println!("{}: {:.1} KiB for each of {flows} WebSockets", group[0], each as f64 / 1024.0);
        assert!(each < 24 << 10, "{group:?}");
    }
    let gateway = at(scenario.fleet.cluster("east").unwrap().gateways[0].ip, port::ADMIN);
    let is_few =
        async || Some(metric(gateway, "isthmus_flows_open").await).filter(|open| *open > 128).ok_or_else(String::new);
    let streams = eventually("the gateway reports its flows", Duration::from_secs(10), is_few).await;
    println!("{streams} streams between the gateways");
    assert!(streams < 200 + flows as u64 / 16);
    for visitor in &mut visitors {
        visitor.assert_websockets_echo().await;
    }
}
