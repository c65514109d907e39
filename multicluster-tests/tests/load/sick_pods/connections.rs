//! Pods that accept a connection, and then close it or stay silent.

use std::collections::BTreeSet;
use std::time::Duration;

use multicluster_tests::application::{Dial, TEST_TIMEOUT, replace_application};
use multicluster_tests::{Scenario, call_once, eventually};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::sync::watch;
use tokio::task::JoinSet;

const FLEET: &str = "
name: sick
hub: {nodes: 1}
clusters:
  - {name: east, workloads: [{name: web}]}
  - name: west
    workloads:
      - {name: web}
      - {name: db, replicas: 4, export: true, ports: [{name: main, port: 9080, protocol: PROTOCOL}]}
";
const HOST: &str = "db.default.svc.clusterset.local";

/// Fills a pool, and returns how many connections were closed without an answer.
async fn failures(dial: &Dial, connections: usize) -> usize {
    let mut pool = Vec::new();
    for _ in 0..connections {
        let mut stream = dial.connect().await;
        if stream.write_u8(0).await.is_ok() && stream.read_u8().await.is_ok() {
            pool.push(stream);
        }
    }
    connections - pool.len()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_database_that_closes_each_connection_attracts_none() {
    let _machine = crate::MACHINE.lock().await;
    let scenario = Scenario::up(&FLEET.replace("PROTOCOL", "tcp")).await;
    for pod in 1..=4 {
        let [listener] = replace_application(&scenario, &format!("west/db-{pod}")).await;
        tokio::spawn(async move {
            loop {
                let (mut reader, mut writer) = listener.accept().await.unwrap().0.into_split();
                if pod > 1 {
                    tokio::spawn(async move { tokio::io::copy(&mut reader, &mut writer).await });
                }
            }
        });
    }
    let mut unexpected = Vec::new();
    for is_sharing in [true, false] {
        scenario.set_tunnels(&format!("{{sharing: {is_sharing}}}")).await;
        // Beyond 128 flows, those on a long link share connections too.
        for (balancer, connections, expected) in [("ROUND_ROBIN", 100, 20..=30), ("LEAST_REQUEST", 250, 1..=40)] {
            let spec = format!("{{host: {HOST}, trafficPolicy: {{loadBalancer: {{simple: {balancer}}}}}}}");
            let rule = format!(
                "{{apiVersion: networking.istio.io/v1, kind: DestinationRule, metadata: {{name: a}}, spec: {spec}}}"
            );
            for cluster in ["west", "east"] {
                scenario.apply(cluster, &rule).await;
                let dial = Dial::Service(scenario.proxy(&format!("{cluster}/web")), HOST.to_owned(), 9080);
                let answers = async || (failures(&dial, 1).await == 0).then_some(()).ok_or_else(String::new);
                eventually("the service answers", TEST_TIMEOUT, answers).await;
                let failed = failures(&dial, connections).await;
                let line = format!("from {cluster}, {balancer}, sharing {is_sharing}: {failed} of {connections}");
                println!("{line}");
                unexpected.extend((!expected.contains(&failed)).then_some(line));
            }
        }
    }
    assert!(unexpected.is_empty(), "{unexpected:#?}");
}

/// Replaces the applications with servers that answer one byte and then close the connection, as php-fpm does. The
/// first pod waits for `delay` before it answers.
async fn serve_and_close(scenario: &Scenario, delay: watch::Receiver<Duration>) {
    for pod in 1..=4 {
        let [listener] = replace_application(scenario, &format!("west/db-{pod}")).await;
        let delay = delay.clone();
        tokio::spawn(async move {
            loop {
                let (mut stream, _) = listener.accept().await.unwrap();
                let delay = if pod == 1 { *delay.borrow() } else { Duration::from_millis(20) };
                tokio::spawn(async move {
                    stream.read_u8().await?;
                    tokio::time::sleep(delay).await;
                    stream.write_u8(pod).await
                });
            }
        });
    }
}

/// Opens 400 connections, 40 a second. Returns how many of the first 200, and how many of the second 200, got no answer
/// from a healthy pod.
async fn at_first_pod(dial: &Dial) -> [usize; 2] {
    let mut halves = [JoinSet::new(), JoinSet::new()];
    let mut ticks = tokio::time::interval(Duration::from_millis(25));
    for number in 0..400 {
        ticks.tick().await;
        let dial = dial.clone();
        halves[number / 200].spawn(tokio::time::timeout(Duration::from_secs(4), async move {
            let mut stream = dial.connect().await;
            let mut answer = Vec::new();
            stream.write_u8(0).await.unwrap();
            stream.read_to_end(&mut answer).await.unwrap();
            answer[0]
        }));
    }

    let [first, second] = halves.map(JoinSet::join_all);
    [first.await, second.await].map(|pods| pods.iter().filter(|pod| !matches!(pod, Ok(2..))).count())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_hung_or_slow_pod_attracts_nothing_where_servers_close_first() {
    let _machine = crate::MACHINE.lock().await;
    let scenario = Scenario::up(&FLEET.replace("PROTOCOL", "tcp")).await;
    let delay = watch::Sender::new(Duration::ZERO);
    serve_and_close(&scenario, delay.subscribe()).await;

    let mut unexpected = Vec::new();
    for (seconds, is_sharing) in [(600, true), (600, false), (2, false), (2, true)] {
        scenario.set_tunnels(&format!("{{sharing: {is_sharing}}}")).await;
        delay.send_replace(Duration::from_secs(seconds));
        for cluster in ["west", "east"] {
            let dial = Dial::Service(scenario.proxy(&format!("{cluster}/web")), HOST.to_owned(), 9080);
            let [first, second] = at_first_pod(&dial).await;
            let line =
                format!("from {cluster}, sharing {is_sharing}, a pod that takes {seconds} s: {first} + {second}");
            println!("{line}");
            // The other pods look worse than a slow pod until it has closed connections too, so the first half may be
            // uneven. In total, the slow pod must get less than its quarter of the connections.
            unexpected.extend((first + second >= 100 || second > 30).then_some(line));
        }
    }
    assert!(unexpected.is_empty(), "{unexpected:#?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_frozen_sidecar_hides_no_other_pod_from_a_new_caller() {
    let _machine = crate::MACHINE.lock().await;
    let scenario = Scenario::up(&FLEET.replace("PROTOCOL", "http")).await;
    scenario.ok(&["fleet", "kill", "west/db-1/sidecar", "--signal", "STOP"]).await;
    let call = scenario.call_from("east/web", &format!("http://{HOST}:9080/"));
    // The gateway picks the pods in a random order.
    for _ in 0..5 {
        scenario.ok(&["fleet", "kill", "east/web-1/sidecar"]).await;
        scenario.ok(&["fleet", "start", "east/web-1/sidecar"]).await;
        let mut reached = BTreeSet::new();
        eventually("all other pods answer before a dial times out", Duration::from_secs(8), async || {
            let body = call_once(&call).await.body;
            reached.extend(["db-2", "db-3", "db-4"].into_iter().filter(|pod| body.contains(pod)));
            (reached.len() == 3).then_some(()).ok_or_else(|| format!("{reached:?}"))
        })
        .await;
    }
    scenario.ok(&["fleet", "kill", "west/db-1/sidecar", "--signal", "CONT"]).await;
}
