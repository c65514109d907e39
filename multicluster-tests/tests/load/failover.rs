//! The effect on clients when components of the mesh die under load: no avoidable failure.

use std::ops::Range;
use std::time::Duration;

use fleet::call::parse_url;
use fleet::load::summarize;
use multicluster_tests::every_ground::kill_under_load;
use multicluster_tests::{LOCAL_WORKLOAD, REVIEWS, Scenario, assert_only_in_flight_failed, check_latency};
use playground::load::{Load, RunningLoad, Via};
use rand::rngs::StdRng;
use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};
use rustix::process::Signal;

/// Two gateways a side, three voters, and the service in both clusters where `reviews_in_east` is set.
fn file(reviews_in_east: bool) -> String {
    let reviews = |replicas| {
        format!(
            "{{name: reviews, serviceAccount: reviews, labels: {{app: reviews, version: v1}}, export: true, replicas: {replicas}, ports: [{{name: http, port: 9080, protocol: http}}]}}"
        )
    };
    let east = if reviews_in_east { format!("      - {}\n", reviews(1)) } else { String::new() };
    format!(
        "name: failover\nmesh: demo\nhub: {{nodes: 3}}\nclusters:\n  - name: east\n    gateways: 2\n    workloads:\n      - {{name: web, serviceAccount: web, labels: {{app: web, version: v1}}}}\n      - {LOCAL_WORKLOAD}\n{east}  - name: west\n    gateways: 2\n    workloads:\n      - {}\n",
        reviews(2)
    )
}

const RATE: u32 = 200;
const UP: Duration = Duration::from_secs(30);

fn load(scenario: &Scenario) -> RunningLoad {
    let url = parse_url(&format!("http://{REVIEWS}:9080/")).unwrap();
    Load {
        via: Via::Proxy(scenario.proxy("east/web")),
        url,
        rate: RATE,
        duration: None,
        timeout: Duration::from_secs(10),
    }
    .start()
}

/// Lets the load run for this many seconds.
async fn run_for(running: &RunningLoad, seconds: u64) {
    let until = running.elapsed() + Duration::from_secs(seconds);
    while running.elapsed() < until {
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_killed_gateway_or_hub_costs_next_to_nothing() {
    let _alone = crate::MACHINE.lock().await;
    let scenario = Scenario::up(&file(false)).await;
    let running = load(&scenario);
    run_for(&running, 2).await;
    let hub_killed = running.elapsed();
    for node in 1..=3 {
        scenario.fleet.signal(&format!("hub-{node}"), Signal::KILL).await.unwrap();
    }
    run_for(&running, 4).await;
    let records = running.stop().await;
    let summary = summarize(records.iter().filter(|record| record.due >= hub_killed));
    assert_eq!(summary.failed, 0, "the hub is not on the data path: {:?}", summary.errors);

    for gateway in ["east/gateway-1", "west/gateway-2"] {
        kill_under_load(&scenario, gateway, RATE).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn local_endpoints_come_first_and_requests_go_away_and_back_without_loss() {
    let _alone = crate::MACHINE.lock().await;
    let scenario = Scenario::up(&file(true)).await;
    let answer = scenario.get("9080/").await;
    assert_eq!(answer["cluster"], "east", "local first");
    let running = load(&scenario);
    run_for(&running, 1).await;
    let killed = running.elapsed();
    scenario.fleet.signal("east/reviews-1/sidecar", Signal::KILL).await.unwrap();
    let kill = killed..running.elapsed();
    run_for(&running, 3).await;
    let away = running.elapsed();
    run_for(&running, 1).await;
    scenario.fleet.start("east/reviews-1/sidecar", UP).await.unwrap();
    // The endpoint is tried again within seconds, up to 12 s, and must then be healthy for 5 s.
    run_for(&running, 20).await;
    let back = running.elapsed();
    run_for(&running, 2).await;
    let records = running.stop().await;
    assert_only_in_flight_failed(&records, &kill, &scenario.logs());
    let clusters = |from: Duration, to: Duration| -> Vec<String> {
        let during = records.iter().filter(|record| record.due >= from && record.due < to);
        let mut clusters: Vec<_> = during.map(|record| record.cluster.clone()).collect();
        clusters.sort();
        clusters.dedup();
        clusters
    };
    assert_eq!(
        clusters(away, away + Duration::from_secs(1)),
        ["west"],
        "all requests were served by the other cluster"
    );
    assert_eq!(clusters(back, back + Duration::from_secs(2)), ["east"], "and returned");
}

/// Two clusters export the service, and the client's cluster does not have it.
const TWO_EXPORTERS: &str = "
name: failover
mesh: demo
hub: {nodes: 1}
clusters:
  - name: east
    gateways: 2
    workloads:
      - {name: web, serviceAccount: web}
  - name: west
    gateways: 2
    workloads:
      - {name: reviews, serviceAccount: reviews, export: true, ports: [{name: http, port: 9080, protocol: http}]}
  - name: north
    workloads:
      - {name: reviews, serviceAccount: reviews, export: true, ports: [{name: http, port: 9080, protocol: http}]}
";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn requests_do_not_wait_for_a_cluster_without_gateways_and_return_with_them() {
    /// By this time after the kill, the gateways in `east` have ejected all their paths to `west`.
    const DETECTION: Duration = Duration::from_secs(4);
    const GATEWAYS: [&str; 2] = ["west/gateway-1", "west/gateway-2"];

    let _alone = crate::MACHINE.lock().await;
    let scenario = Scenario::up(TWO_EXPORTERS).await;
    let running = load(&scenario);
    run_for(&running, 3).await;

    let killed = running.elapsed();
    for gateway in GATEWAYS {
        scenario.fleet.signal(gateway, Signal::KILL).await.unwrap();
    }
    // Long enough for several backoffs to end, and for the cluster to count as lost.
    run_for(&running, 14).await;

    let restarted = running.elapsed();
    for gateway in GATEWAYS {
        scenario.fleet.start(gateway, UP).await.unwrap();
    }
    run_for(&running, 12).await;
    let records = running.stop().await;

    let summary = summarize(&records);
    assert_eq!(summary.failed, 0, "{:?}", summary.errors);

    let served_by_west = |period: Range<Duration>| {
        records.iter().filter(|record| period.contains(&record.due) && record.cluster == "west").count()
    };
    assert!(served_by_west(Duration::ZERO..killed) > 0, "west was not in use before the kill");
    assert!(served_by_west(restarted..Duration::MAX) > 0, "no request returned to west");

    let longest_wait = |period: Range<Duration>| {
        records.iter().filter(|record| period.contains(&record.due)).map(|record| record.latency).max().unwrap()
    };
    let detected = killed + DETECTION;
    check_latency("until the failure is detected", longest_wait(killed..detected), Duration::from_secs(5));
    // A request that goes to `west` waits a second at each gateway.
    check_latency("afterwards", longest_wait(detected..restarted), Duration::from_secs(1));
}

/// Kills one process after the other under load, chosen by a seed. `ISTHMUS_KILL_ROUNDS=20` for the long loop,
/// `ISTHMUS_SEED=…` to repeat one.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn whatever_is_killed_traffic_goes_on() {
    let _alone = crate::MACHINE.lock().await;
    let number = |name: &str| std::env::var(name).ok().and_then(|value| value.parse::<u64>().ok());
    let seed = number("ISTHMUS_SEED").unwrap_or_else(|| rand::rng().random());
    let rounds = number("ISTHMUS_KILL_ROUNDS").unwrap_or(3);
    println!(
        "REPRODUCE WITH: ISTHMUS_SEED={seed} ISTHMUS_KILL_ROUNDS={rounds} cargo test --workspace --test load whatever"
    );
    let mut random = StdRng::seed_from_u64(seed);
    let scenario = Scenario::up(&file(false)).await;
    let kinds: [&[&str]; 5] = [
        &["east/gateway-1", "east/gateway-2", "west/gateway-1", "west/gateway-2"],
        &["hub-1", "hub-2", "hub-3"],
        &["east/agent", "west/agent"],
        &["west/reviews-1/sidecar", "west/reviews-2/sidecar"],
        &["east/dns", "west/dns"],
    ];
    for round in 1..=rounds {
        for kind in kinds {
            let victim = kind.choose(&mut random).expect("a victim");
            println!("round {round}");
            kill_under_load(&scenario, victim, RATE).await;
        }
    }
}
