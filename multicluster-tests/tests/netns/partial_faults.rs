//! One of two gateways is half broken while routine changes go on. Requests that begin three seconds after the fault succeed.

mod fault;

use std::time::Duration;

use multicluster_tests::routine::{self, Change, Clients, Routine};
use multicluster_tests::{Scenario, call_many, check_latency, eventually, step, with_netns_fleet};
use rand::RngExt;
use rand::seq::IndexedRandom;
use serde_json::Value;
use tokio::time::sleep;

use fault::{Effect, Fault, Hop};

const RECOVERY: Duration = Duration::from_secs(3);
const TEST_TIMEOUT: Duration = Duration::from_secs(60);

#[test]
fn a_healthy_path_takes_over_within_three_seconds() {
    let (mut random, rounds) = routine::seeded(4, "cargo netns partial_faults::a_healthy");
    with_netns_fleet(&routine::fleet(2), async move |scenario| {
        let mut routine = Routine::begin(scenario).await;
        let mut clients = Clients::start(scenario);
        for _ in 0..rounds {
            until_healthy(scenario).await;
            clients.check_progress().await;
            let fault = Fault {
                hop: *Hop::ALL.choose(&mut random).unwrap(),
                effect: *[Effect::Drop, Effect::Refuse, Effect::Delay].choose(&mut random).unwrap(),
                gateway: random.random_range(0..2),
                is_inbound: random.random(),
            };
            step(&format!("{fault:?}"));
            let injected = fault.inject(scenario).await;
            // Calls that the fault has caught may fail or hang, so new clients replace the old ones.
            let replace = async {
                sleep(RECOVERY).await;
                drop(clients);
                Clients::start(scenario)
            };
            let first = *[Change::Relabel, Change::SwitchSelector, Change::Weights].choose(&mut random).unwrap();
            ((), clients) = tokio::join!(routine.change(first, &mut random, None), replace);
            clients.check_progress().await;
            routine.change(*Change::ALL.choose(&mut random).unwrap(), &mut random, Some(&clients)).await;
            let (took, client) = clients.slowest();
            check_latency(&client, took, RECOVERY);
            injected.remove(scenario).await;
        }
        clients.finish().await;
    });
}

#[test]
fn a_gateway_with_heavy_loss_is_named_and_gets_no_requests_until_it_recovers() {
    with_netns_fleet(&routine::fleet(2), async |scenario| {
        Routine::begin(scenario).await;
        let _clients = Clients::start(scenario);
        for (hop, name) in [(Hop::TunnelsOfServer, "west/gateway-1"), (Hop::TunnelsOfClient, "east/gateway-1")] {
            until_healthy(scenario).await;
            step(name);
            let injected = Fault { hop, effect: Effect::Lose, gateway: 0, is_inbound: true }.inject(scenario).await;
            eventually("links names the gateway, and only UDP flows stay on it", TEST_TIMEOUT, async || {
                let notes = String::from_utf8(scenario.hubctl(&["links"]).await.stderr).unwrap();
                let is_named = notes.lines().any(|line| line.contains("heavy packet loss") && line.contains(name));
                let is_its_path = |path: &&Value| match hop {
                    Hop::TunnelsOfServer => path["remote_gateway"] == "gateway-1",
                    _ => path["path"].as_str().unwrap().starts_with("gateway-1/"),
                };
                let paths = paths_to_west(scenario).await;
                let flows: u64 = paths.iter().filter(is_its_path).map(|it| it["streams"].as_u64().unwrap()).sum();
                if is_named && flows <= 2 { Ok(()) } else { Err(format!("{flows} flows: {notes}")) }
            })
            .await;
            step("it is avoided");
            injected.remove(scenario).await;
        }
    });
}

#[test]
fn pooled_connections_leave_a_gateway_that_cannot_reach_unmeshed_pods() {
    let file = "
name: unmeshed-pods
hub: {nodes: 1}
clusters:
  - {name: east, gateways: 2, workloads: [{name: web}]}
  - name: west
    gateways: 2
    workloads: [{name: app, replicas: 3, mesh: false, ports: [{name: http, port: 9080, protocol: http}]}]
";
    let export = "
apiVersion: multicluster.x-k8s.io/v1alpha1
kind: ServiceExport
metadata: {name: app, annotations: {isthmus.dev/unmeshed: allow}}
";
    with_netns_fleet(file, async |scenario| {
        scenario.apply("west", export).await;
        let call = scenario.call_from("east/web", "http://app.default.svc.clusterset.local:9080/");
        let burst = async || {
            let failed = call_many(&call, 60, 20).await.into_iter().find(|it| it.status != 200 || it.took > RECOVERY);
            failed.map_or(Ok(()), |it| Err(format!("{it:?}")))
        };
        for (gateway, effect) in [Effect::Drop, Effect::Refuse].into_iter().enumerate() {
            until_healthy(scenario).await;
            eventually("the pools are full", TEST_TIMEOUT, burst).await;
            let injected = Fault { hop: Hop::Pods, effect, gateway, is_inbound: false }.inject(scenario).await;
            let _caught = tokio::join!(tokio::time::timeout(RECOVERY, burst()), sleep(RECOVERY));
            assert_eq!(burst().await, Ok(()), "{effect:?}");
            injected.remove(scenario).await;
        }
    });
}

async fn paths_to_west(scenario: &Scenario) -> Vec<Value> {
    let mut paths = Vec::new();
    for gateway in &scenario.fleet.cluster("east").unwrap().gateways {
        let shown = fleet::http::get_json((gateway.ip, 15020).into(), "/debug/paths", TEST_TIMEOUT).await.unwrap();
        let rows = shown["paths"].as_array().or(shown.as_array()).unwrap();
        paths.extend(rows.iter().filter(|row| row["cluster"] == "west").cloned());
    }
    paths
}

async fn until_healthy(scenario: &Scenario) {
    eventually("all paths are healthy", TEST_TIMEOUT, async || {
        let paths = paths_to_west(scenario).await;
        let is_healthy =
            |it: &&Value| it["usable"] == true && it["lossy"].is_null() && it["unreachable_services"].is_null();
        if paths.iter().filter(is_healthy).count() == 4 { Ok(()) } else { Err(format!("{paths:?}")) }
    })
    .await;
}
