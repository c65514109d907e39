//! Scraping and the console on Kubernetes. These are steps of the test in `everyday`, whose clusters they use.

use std::process::Stdio;
use std::time::Duration;

use multicluster_tests::{KindScenario, REVIEWS, eventually, step};
use serde_json::Value;
use tokio::io::{AsyncBufReadExt as _, BufReader};

const TEST_TIMEOUT: Duration = Duration::from_secs(90);

/// Scrapes as Prometheus does: from a pod without a sidecar, at the port and path of each pod's annotations.
pub(crate) async fn annotations_lead_to_metrics_under_strict_mtls(scenario: &KindScenario) {
    step("scraping");
    let merged = ["\necho_requests_total ", "\nisthmus_metrics_merge_failures_total 0\n", "component=\"sidecar\""];
    for (pods, expected) in [
        ("-n strict -l app=probed", &merged[..]),
        ("-n default -l isthmus.dev/meshed=true", &["component=\"sidecar\""]),
        ("-n isthmus-system", &["isthmus_build_info"]),
        ("-n isthmus-hub", &["component=\"hub\""]),
    ] {
        let list = scenario.sh(&format!("east get pods {pods} -o json")).await;
        let list: Value = serde_json::from_str(&list).expect("JSON");
        let items = list["items"].as_array().filter(|items| !items.is_empty()).expect("pods");
        for pod in items {
            let annotations = &pod["metadata"]["annotations"];
            assert_eq!(annotations["prometheus.io/scrape"], "true", "{}", pod["metadata"]["name"]);
            let [address, port, path] =
                [&pod["status"]["podIP"], &annotations["prometheus.io/port"], &annotations["prometheus.io/path"]]
                    .map(|value| value.as_str().expect("text"));
            let scrape = format!("east exec deploy/unmeshed -- curl -sS --fail -m 20 http://{address}:{port}{path}");
            let text = scenario.sh(&scrape).await;
            assert!(expected.iter().all(|part| text.contains(part)), "{}: {text}", pod["metadata"]["name"]);
        }
    }
}

/// Their images cannot be pulled on every machine, so the API server only validates them.
pub(crate) async fn the_add_ons_are_valid(scenario: &KindScenario) {
    step("add-ons");
    scenario.sh("east apply --dry-run=server --validate=strict --warnings-as-errors -f deploy/addons").await;
}

/// `stat`, `tap` and the console with contexts and no fleet, so that hubctl knows only the API servers.
pub(crate) async fn the_console_needs_only_the_api_servers(scenario: &KindScenario) {
    step("live traffic and the console");
    let call = format!("east exec deploy/web -- curl -sS --fail -m 10 http://{REVIEWS}:9080/watched >/dev/null");
    scenario.until(&format!("{call}; hubctl stat edge --from east/web"), "default/reviews").await;
    let tap = "hubctl tap west/reviews --path /watched --count 1 --duration 1m -o json";
    assert!(while_calling(scenario, &call, tap).await.contains("\"/watched\""));

    let mut dashboard = scenario.shell("exec hubctl dashboard --no-browser --port 0");
    let mut dashboard = dashboard.stdout(Stdio::piped()).kill_on_drop(true).spawn().expect("hubctl runs");
    let mut lines = BufReader::new(dashboard.stdout.take().expect("a pipe")).lines();
    let line = tokio::time::timeout(TEST_TIMEOUT, lines.next_line()).await.expect("a line in time");
    let line = line.expect("text").expect("the console's address");
    let url = line.split_whitespace().find(|word| word.starts_with("http://127.0.0.1:")).expect("a URL");
    let (origin, token) = url.split_once("/?token=").expect("a token");
    let get = |path: &str| format!("curl -sSN -m 60 --noproxy '*' -H 'Authorization: Bearer {token}' '{origin}{path}'");

    for (path, list, field, expected) in [
        ("/api/mesh", "clusters", "/cluster", "west"),
        ("/api/links?window=300", "links", "/to", "west"),
        ("/api/traffic?window=300", "edges", "/service", "default/reviews"),
        ("/api/services", "services", "/service", "default/reviews"),
        ("/api/pods", "pods", "/workload", "reviews"),
    ] {
        eventually(path, TEST_TIMEOUT, async || {
            let text = scenario.try_sh(&get(path)).await?;
            let document: Value = serde_json::from_str(&text).map_err(|error| format!("{error}: {text}"))?;
            let mut values = document[list].as_array().into_iter().flatten().filter_map(|row| row.pointer(field));
            let is_complete = document["problems"].as_array().is_some_and(Vec::is_empty);
            if is_complete && values.any(|value| value == expected) { Ok(()) } else { Err(text) }
        })
        .await;
    }
    let events = get("/api/tap?cluster=west&namespace=default&workload=reviews");
    while_calling(scenario, &call, &format!("grep -m 1 /watched < <(exec {events} 2>/dev/null)")).await;
}

/// The output of a script. `call` is repeated meanwhile, because a tap may not have started yet.
async fn while_calling(scenario: &KindScenario, call: &str, script: &str) -> String {
    let calling = async {
        loop {
            scenario.sh(call).await;
        }
    };
    tokio::select! {
        output = scenario.sh(script) => output,
        never = calling => never,
    }
}
