//! Gateways that change their addresses: clients learn the new ones from what their cluster announces.

use std::net::{Ipv4Addr, SocketAddr};
use std::path::Path;
use std::time::Duration;

use fleet::call::parse_url;
use fleet::http::get_json;
use fleet::load::summarize;
use fleet::plan::port;
use multicluster_tests::{
    BaselineLoad, LOCAL_SERVICE, LOCAL_WORKLOAD, REVIEWS, Scenario, check_latency, eventually, step,
};
use playground::load::{Load, RunningLoad, Via};
use rustix::process::Signal;

const FILE: &str = "
name: addresses
mesh: demo
hub: {nodes: 1}
clusters:
  - name: east
    gateways: 2
    workloads:
      - {name: web, labels: {app: web, version: v1}}
      - NEAR
  - name: west
    gateways: 2
    workloads:
      - {name: reviews, labels: {app: reviews, version: v1}, export: true, ports: [{name: http, port: 9080, protocol: http}]}
";

const SECOND: Duration = Duration::from_secs(1);
const UP: Duration = Duration::from_secs(30);

fn load(scenario: &Scenario) -> RunningLoad {
    let url = parse_url(&format!("http://{REVIEWS}:9080/")).unwrap();
    Load { via: Via::Proxy(scenario.proxy("east/web")), url, rate: 100, duration: None, timeout: 10 * SECOND }.start()
}

/// Replaces an address in a configuration.
fn readdress(file: &Path, from: SocketAddr, to: SocketAddr) {
    let text = std::fs::read_to_string(file).unwrap();
    let (from, to) = (from.to_string(), to.to_string());
    assert!(text.contains(&from), "{from} is not in {}", file.display());
    std::fs::write(file, text.replace(&from, &to)).unwrap();
}

/// Ends a process gracefully, and starts it again.
async fn restart(scenario: &Scenario, process: &str) {
    let record = scenario.fleet.signal(process, Signal::TERM).await.unwrap();
    eventually(&format!("{process} ends"), 15 * SECOND, async || {
        if record.is_alive() { Err("it drains".to_owned()) } else { Ok(()) }
    })
    .await;
    scenario.fleet.start(process, UP).await.unwrap();
}

/// The addresses to which both gateways of east have a usable path.
async fn usable(scenario: &Scenario) -> Vec<String> {
    let mut addresses = Vec::new();
    for gateway in &scenario.fleet.cluster("east").unwrap().gateways {
        let shown = get_json((gateway.ip, port::ADMIN).into(), "/debug/paths", 5 * SECOND).await.unwrap();
        let rows = shown["paths"].as_array().or(shown.as_array()).cloned().unwrap_or_default();
        let usable = rows.iter().filter(|row| row["usable"] == true);
        addresses.extend(usable.filter_map(|row| Some(row["address"].as_str()?.to_owned())));
    }
    addresses
}

/// An unused address of the same network.
fn neighbour(ip: Ipv4Addr) -> Ipv4Addr {
    let [a, b, c, _] = ip.octets();
    Ipv4Addr::new(a, b, c, 222)
}

/// First the gateway that remote gateways connect to, then the one that local sidecars use.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn requests_go_on_while_gateways_move_to_other_addresses() {
    let _alone = crate::MACHINE.lock().await;
    let scenario = Scenario::up(&FILE.replace("NEAR", LOCAL_WORKLOAD)).await;
    for (cluster, of, wire) in [("west", "quic", port::QUIC), ("east", "hbone", port::HBONE)] {
        step(&format!("{cluster}/gateway-1 changes its address for {of}"));
        let ip = scenario.fleet.cluster(cluster).unwrap().gateways[0].ip;
        let (old, new) = (SocketAddr::from((ip, wire)), SocketAddr::from((neighbour(ip), wire)));
        let (running, near) = (load(&scenario), BaselineLoad::start(scenario.proxy("east/web"), LOCAL_SERVICE));
        tokio::time::sleep(2 * SECOND).await;
        let process = format!("{cluster}/gateway-1");
        readdress(&scenario.fleet.layout.component(cluster, "gateway-1").join("gateway.yaml"), old, new);
        restart(&scenario, &process).await;
        let moved = running.elapsed();
        readdress(&scenario.fleet.layout.agent(cluster).join("agent.yaml"), old, new);
        restart(&scenario, &format!("{cluster}/agent")).await;
        let announced = running.elapsed();
        let used = eventually("the new address is used", UP, async || is_used(&scenario, of, old, new).await).await;
        let learnt = running.elapsed();
        tokio::time::sleep(2 * SECOND).await;
        let (summary, machine) = (summarize(&running.stop().await), near.stop().await);
        println!(
            "| {process} changes its {of} address | 0 fail, none waits longer than 2.5 s | {} of {} fail, longest {:.0} ms; {used} {:.1} s after its agent was told ({:.1} s after it moved) |",
            summary.failed,
            summary.requests,
            summary.longest_ms,
            learnt.saturating_sub(announced).as_secs_f64(),
            learnt.saturating_sub(moved).as_secs_f64(),
        );
        assert_eq!(summary.failed, 0, "{:?}\n{}", summary.errors, scenario.logs());
        let longest = Duration::from_secs_f64(summary.longest_ms / 1e3);
        check_latency("the longest request", longest, Duration::from_millis(2500) + machine);
    }
}

/// Whether the clients of a gateway have switched to its new address.
async fn is_used(scenario: &Scenario, of: &str, old: SocketAddr, new: SocketAddr) -> Result<&'static str, String> {
    if of == "quic" {
        let addresses = usable(scenario).await;
        let over = addresses.iter().filter(|it| **it == new.to_string()).count();
        let left = addresses.contains(&old.to_string());
        return if over == 2 && !left { Ok("all paths use it") } else { Err(format!("{addresses:?}")) };
    }
    let admin = SocketAddr::from((scenario.fleet.pod("east/web").expect("the pod").1.ip, port::ADMIN));
    let shown = get_json(admin, "/debug/pools", 5 * SECOND).await.map_err(|error| error.to_string())?;
    let text = shown.to_string();
    if text.contains(&new.to_string()) { Ok("the sidecar has connections there") } else { Err(text) }
}
