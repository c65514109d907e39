//! What holds on every ground, with the same thresholds. It uses only what `hubctl` can do with a fleet.

use std::time::Duration;

use fleet::load::{LoadProcess, RequestRecord, recovery, summarize};
use serde_json::Value;

use crate::{LOCAL_SERVICE, REVIEWS, Scenario, assert_only_in_flight_failed, baseline, eventually};

/// A request that takes longer was disturbed.
const SLOW: Duration = Duration::from_millis(500);
/// Load before a kill, so that pools are warm.
const WARMUP: Duration = Duration::from_secs(2);
/// Load while the process is unavailable. On Kubernetes it may be back sooner.
const OUTAGE: Duration = Duration::from_secs(3);
/// Load after its return.
const AFTERMATH: Duration = Duration::from_secs(1);

/// Starts requests from `east/web` to port 9080 of a host.
pub async fn load(scenario: &Scenario, host: &str, rate: u32) -> LoadProcess {
    scenario.fleet.start_load("east/web", &format!("http://{host}:9080/"), rate).await.expect("the load starts")
}

/// Kills a process under requests from `east/web` to [`REVIEWS`], and lets it return. East needs [`LOCAL_SERVICE`].
pub async fn kill_under_load(scenario: &Scenario, victim: &str, rate: u32) {
    let near = load(scenario, LOCAL_SERVICE, baseline::RATE).await;
    let running = load(scenario, REVIEWS, rate).await;
    tokio::time::sleep(WARMUP).await;
    let began = running.elapsed();
    scenario.ok(&["fleet", "kill", victim]).await;
    let kill = began..running.elapsed();
    tokio::time::sleep(OUTAGE).await;
    scenario.ok(&["fleet", "start", victim]).await;
    tokio::time::sleep(AFTERMATH).await;
    let records = running.stop().await.expect("the load reports");
    assert_thresholds(victim, &records, &kill, baseline::machine_delay(&near.stop().await.expect("the load reports")));
}

/// `machine` is the delay of the baseline load.
#[track_caller]
fn assert_thresholds(what: &str, records: &[RequestRecord], kill: &std::ops::Range<Duration>, machine: Duration) {
    let killed = kill.end;
    let judged = recovery(records, killed, SLOW);
    let summary = summarize(records);
    // A response that had begun is cut off when its path is known to be dead for good: that may be when the gateway is
    // back.
    let broken = |record: &&RequestRecord| record.is_failed() && record.due < killed;
    let before: Vec<_> = records.iter().filter(|record| record.due < killed).cloned().collect();
    assert_only_in_flight_failed(&before, kill, what);
    let longest =
        records.iter().filter(|record| !broken(record)).map(|record| record.latency).max().unwrap_or_default();
    println!("{what}: {} requests, {} failed, longest {longest:?}, {judged:?}", summary.requests, summary.failed);
    let allowed = judged.requests_in_2s / 100;
    assert!(
        judged.failed_in_2s <= allowed,
        "{what}: {} of {} failed: {:?}",
        judged.failed_in_2s,
        judged.requests_in_2s,
        summary.errors
    );
    assert_eq!(judged.failed_later, 0, "{what}: {:?}", summary.errors);
    crate::check_latency(&format!("{what}: the longest request"), longest, Duration::from_millis(2500) + machine);
}

/// `fleet call|exec|apply|delete|logs|status` and the commands that ask proxies. West exports `reviews` with the ports of
/// [`crate::SMALL`].
pub async fn commands_reach_the_fleet(scenario: &Scenario) {
    const WEB: &str = "spiffe://east.demo/ns/default/sa/web";
    let url = format!("http://{REVIEWS}:9080/");
    for (protocol, port) in [("http1", "9080/"), ("h2", "9091/"), ("grpc", "9090/isthmus.echo.v1.Echo/Unary")] {
        let url = format!("http://{REVIEWS}:{port}");
        let answer = scenario.ok(&["fleet", "call", "east/web", "--protocol", protocol, &url]).await;
        assert!(answer.contains(WEB) && answer.contains("west"), "{protocol}: {answer}");
    }
    let answer: Value = scenario.json(&["fleet", "exec", "east/web", "--", "curl", "-sS", &url]).await;
    assert_eq!([&answer["cluster"], &answer["client_identity"]], ["west", WEB]);
    let exit = scenario.hubctl(&["fleet", "exec", "east/web", "--", "sh", "-c", "exit 7"]).await;
    assert_eq!(exit.status.code(), Some(7));

    let teapot = scenario.scratch(&format!(
        "apiVersion: networking.istio.io/v1\nkind: VirtualService\nmetadata: {{name: teapot}}\n\
         spec: {{hosts: [{REVIEWS}], http: [{{directResponse: {{status: 418}}}}]}}"
    ));
    let applied = scenario.json(&["fleet", "apply", "east", "-f", &teapot, "-o", "json"]).await;
    assert_eq!([&applied[0]["object"], &applied[0]["action"]], ["VirtualService/default/teapot", "created"]);
    assert!(scenario.fails(&["fleet", "call", "east/web", &url]).await.contains("418"), "apply waits for the proxies");
    for (command, expected) in [
        ("routes east/web", "teapot"),
        (&format!("explain --from east/web --to {url}"), "teapot"),
        ("endpoints east/web", "reviews"),
        ("proxy-status", "web"),
        ("fleet status", "west/reviews-1/sidecar"),
        ("fleet logs east/web-1/sidecar", REVIEWS),
    ] {
        let printed = scenario.ok(&command.split(' ').collect::<Vec<_>>()).await;
        assert!(printed.contains(expected), "{command}: {printed}");
    }
    scenario.ok(&["fleet", "delete", "east", "-f", &teapot]).await;
    scenario.ok(&["fleet", "call", "east/web", &url]).await;
    live_commands_reach_the_fleet(scenario).await;
    scenario.ok(&["analyze", "--cluster", "east"]).await;
    scenario.ok(&["check"]).await;
}

/// `tap`, `log-level`, `stat` and `links`. West exports `reviews`.
pub async fn live_commands_reach_the_fleet(scenario: &Scenario) {
    let url = format!("http://{REVIEWS}:9080/tapped?token=secret");
    let tapped = tap_one(scenario, &["west/reviews", "--path", "/tapped"], async || {
        scenario.ok(&["fleet", "call", "east/web", &url]).await;
    })
    .await;
    assert_eq!(
        [&tapped["path"], &tapped["reporter"], &tapped["source"]["cluster"]],
        ["/tapped", "destination", "east"]
    );
    for process in ["east/web", "east/gateway", "east/agent", "east/dns"] {
        let level =
            async |change| scenario.json(&["log-level", process, change, "-o", "json"]).await["processes"][0].clone();
        assert_eq!(level("warn").await["level"], "warn", "{process}");
        let reset = level("--reset").await;
        assert_eq!(reset["level"], reset["initial"], "{process}");
    }
    for command in [&["stat", "edge", "--from", "east/web"][..], &["links", "east"]] {
        eventually("the agents have the traffic", Duration::from_secs(30), async || {
            let printed = scenario.ok(command).await;
            if printed.contains("default/reviews") { Ok(()) } else { Err(printed) }
        })
        .await;
    }
}

/// The first event of `hubctl tap` with these arguments. `send` is repeated, because the tap may not have started yet.
pub async fn tap_one(scenario: &Scenario, arguments: &[&str], send: impl AsyncFn()) -> Value {
    let arguments = [&["tap", "--count", "1", "--duration", "1m", "-o", "json"], arguments].concat();
    let sending = eventually::<()>("the tap shows an event", Duration::from_secs(60), async || {
        send().await;
        Err(format!("{arguments:?}"))
    });
    tokio::select! {
        item = scenario.json(&arguments) => item["event"].clone(),
        () = sending => Value::Null,
    }
}
