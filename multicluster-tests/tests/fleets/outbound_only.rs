//! Clusters and machines whose gateways accept no connections. `netns/wan/outbound_only.rs` adds a firewall.

use std::time::Duration;

use multicluster_tests::application::{Dial, TEST_TIMEOUT};
use multicluster_tests::{Machine, REVIEWS, SMALL, Scenario, check_latency, eventually, step};
use rustix::process::{Pid, Signal, kill_process};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::time::timeout;

/// `north` relays between `east` and `west`, and does not agree to relay for `south`.
const SITES: &str = "
name: sites
mesh: demo
hub: {nodes: 1}
clusters:
  - {name: north, relayFor: [east, west], workloads: [{name: web}]}
  - {name: east, outboundOnly: true, relays: [north], workloads: [{name: web}]}
  - {name: south, outboundOnly: true, relays: [north], workloads: [{name: web}]}
  - name: west
    outboundOnly: true
    relays: [north]
    workloads: [{name: reviews, export: true, ports: [{name: http, port: 9080, protocol: http}, {name: tcp, port: 9000, protocol: tcp}]}]
";

const ONLY_EAST: &str =
    "{apiVersion: security.istio.io/v1, kind: AuthorizationPolicy, metadata: {name: only-east, namespace: default},
  spec: {rules: [{from: [{source: {principals: [east.demo/ns/default/sa/web]}}]}]}}";

async fn echo(stream: &mut TcpStream) -> Result<(), String> {
    stream.write_u64(7).await.map_err(|error| error.to_string())?;
    assert_eq!(timeout(TEST_TIMEOUT, stream.read_u64()).await.unwrap().map_err(|error| error.to_string())?, 7);
    Ok(())
}

async fn until_status(scenario: &Scenario, from: &str, url: &str, status: u16) {
    eventually(&format!("{from} gets {status}"), TEST_TIMEOUT, async || {
        let outcome = scenario.get_from(from, url, &[]).await;
        (outcome.status == status).then_some(()).ok_or(outcome.body)
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn sites_call_each_other_through_a_relay_that_agrees() {
    let scenario = Scenario::up(SITES).await;
    let url = &format!("http://{REVIEWS}:9080/");
    until_status(&scenario, "east/web", url, 200).await;
    until_status(&scenario, "north/web", url, 200).await;
    let refused = scenario.get_from("south/web", url, &[]).await;
    assert!(refused.status == 503 && refused.body.contains("no common relay"), "{refused:?}");
    check_latency("a call without a relay", refused.took, Duration::from_secs(1));

    step("the tools say who has dialled");
    let checked = String::from_utf8(scenario.hubctl(&["check"]).await.stdout).unwrap();
    let links = scenario.ok(&["links"]).await;
    let has_row = |table: &str, parts: &[&str]| table.lines().any(|row| parts.iter().all(|part| row.contains(part)));
    assert!(has_row(&checked, &["ok", "north/gateway-1 -> west", "dialled by west"]), "{checked}");
    assert!(has_row(&checked, &["ok", "east/gateway-1 -> west", "via north"]), "{checked}");
    assert!(has_row(&checked, &["FAIL", "south/gateway-1 -> west", "no common relay"]), "{checked}");
    assert!(has_row(&links, &["east", "west", "both, via north"]), "{links}");
    assert!(has_row(&links.to_lowercase(), &["south", "west", "down"]), "{links}");
    assert!(!(scenario.ok(&["services"]).await + &scenario.ok(&["exports"]).await).contains("relay-request"));

    step("the server sees the client's identity, and a connection outlives the rotation of two CAs");
    scenario.apply("west", ONLY_EAST).await;
    assert_eq!(scenario.get_from("north/web", url, &[]).await.status, 403);
    let mut stream = Dial::service(&scenario, REVIEWS, 9000).connect().await;
    echo(&mut stream).await.unwrap();
    for cluster in ["west", "north"] {
        let data = scenario.fleet.layout.agent(cluster);
        scenario.ok(&["trust", "rotate", "--data", data.to_str().unwrap(), "--overlap=3s", "--timeout=2m"]).await;
    }
    scenario.ok(&["cluster", "leave", "south"]).await;
    echo(&mut stream).await.unwrap();

    step("a revocation ends it");
    scenario.ok(&["trust", "revoke", "east/web"]).await;
    timeout(TEST_TIMEOUT, stream.read(&mut [0])).await.unwrap().unwrap_err();
    scenario.ok(&["cluster", "leave", "west", "--force"]).await;
    // Its request for a relay is the last one, and is no service.
    scenario.ok(&["cluster", "leave", "east"]).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_machine_changes_one_service_at_a_time_and_outlives_crashes() {
    let scenario = Scenario::up(SMALL).await;
    let mut machine = Machine::join(&scenario, "vm", &[]).await;
    let local = scenario.unused_address(1, 9000);
    let server = scenario.application("west/secret-1").to_string();
    machine.hubctl(&["import", "reviews.default:9000", "--local", &local.to_string()]).await.unwrap();
    let connect = async || {
        let mut stream = TcpStream::connect(local).await.map_err(|error| error.to_string())?;
        echo(&mut stream).await.map(|()| stream)
    };
    let mut stream = eventually("the import works", TEST_TIMEOUT, connect).await;
    machine.hubctl(&["export", "app.default:80", "--local", &server, "--protocol=http", "--to=east"]).await.unwrap();
    let url = "http://app.default.svc.clusterset.local/";
    until_status(&scenario, "east/web", url, 200).await;
    assert_ne!(scenario.get_from("west/secret", url, &[]).await.status, 200);

    step("mistakes are named, and change nothing");
    for (command, expected) in [
        (&["import", "other.default:1", "--local", &server][..], "cannot listen"),
        (&["remove", "typo.default:1"], "neither exported nor imported"),
        (&["join", "other"], "has joined as vm"),
        (&["join", "vm", "--hub-address", "nowhere"], "--hub-address: invalid address"),
        (&["run"], "running already"),
    ] {
        let error = machine.hubctl(command).await.unwrap_err();
        assert!(error.contains(expected) && error.contains("hint:"), "{error}");
    }
    let repeated = machine.hubctl(&["join", "vm", "--hub", "127.0.0.1:1"]).await.unwrap();
    assert!(repeated.contains("warning: --hub has no effect without --token\nhint: "), "{repeated}");

    let policy = machine.directory.join("manifests/policy.yaml");
    std::fs::write(&policy, ONLY_EAST.replace("rules", "ruls")).unwrap();
    eventually("the typo shows", TEST_TIMEOUT, async || {
        machine.hubctl(&["status"]).await.err().filter(|it| it.contains("policy.yaml")).ok_or_else(String::new)
    })
    .await;
    let export = async |to| machine.hubctl(&["export", "app.default:80", to]).await;
    assert!(export("--to-all").await.unwrap_err().contains("nothing was changed"));
    let until_status_shows = async |text: &str| {
        eventually(text, TEST_TIMEOUT, async || {
            let status = machine.hubctl(&["status"]).await;
            status.as_ref().is_err_and(|it| it.contains(text)).then_some(()).ok_or(format!("{status:?}"))
        })
        .await;
    };
    std::fs::write(&policy, ONLY_EAST.replace("namespace: default", "namespace: defualt")).unwrap();
    until_status_shows("applies to no export").await;
    std::fs::write(&policy, ONLY_EAST.replace("{rules", "{selector: {matchLabels: {app: ap}}, rules")).unwrap();
    until_status_shows("default/only-east applies to no export").await;
    export("--to=eats").await.unwrap();
    until_status_shows("eats is not known").await;
    export("--to=east").await.unwrap();
    until_status_shows(&format!("at {server} (http, to east)")).await;
    std::fs::rename(&policy, policy.with_extension("yaml.txt")).unwrap();
    until_status_shows("policy.yaml.txt is ignored").await;
    std::fs::remove_file(policy.with_extension("yaml.txt")).unwrap();
    std::fs::write(&policy, ONLY_EAST.replace("sa/web", "sa/other")).unwrap();
    until_status(&scenario, "east/web", url, 403).await;
    std::fs::write(&policy, ONLY_EAST).unwrap();
    echo(&mut stream).await.unwrap();

    step("its processes are killed, then its supervisor");
    for pid in &machine.pids()[1..] {
        kill_process(Pid::from_raw(*pid).unwrap(), Signal::KILL).unwrap();
    }
    until_status(&scenario, "east/web", url, 200).await;
    machine.kill();
    eventually("its processes end", TEST_TIMEOUT, async || {
        TcpStream::connect(local).await.err().ok_or_else(String::new)
    })
    .await;
    machine.start(&["run"]);
    eventually("all works", TEST_TIMEOUT, async || machine.hubctl(&["status"]).await).await;
    eventually("the import works", TEST_TIMEOUT, connect).await;

    step("it leaves");
    machine.hubctl(&["leave"]).await.unwrap();
    assert!(scenario.cluster_row("vm").await.is_null() && machine.pids().len() == 1);
    assert!(
        policy.exists() && std::fs::read_dir(&machine.directory).unwrap().count() == 1,
        "only the user's file stays"
    );
}
