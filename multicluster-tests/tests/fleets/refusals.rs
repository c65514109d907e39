//! What an agent cannot read, or cannot publish, is named and takes nothing else with it.

use std::time::Duration;

use fleet::plan::{at, port};
use multicluster_tests::{SMALL, Scenario, call_once, eventually, step};
use rustix::process::Signal;
use serde_json::{Value, json};

const TEST_TIMEOUT: Duration = Duration::from_secs(60);
const SERVER: &str = "west/reviews-1/sidecar";
const POLICY: &str = "apiVersion: security.istio.io/v1\nkind: AuthorizationPolicy\nmetadata: {name: no-admin}\n\
                      spec: {action: DENY, rules: [{to: [{operation: {ports: ['9080'], paths: [/admin]}}]}]}\n";

fn service(name: &str) -> String {
    format!("---\napiVersion: v1\nkind: Service\nmetadata: {{name: {name}}}\nspec: {{ports: [{{port: 80}}]}}\n")
}

fn exported(name: &str, spec: &Value) -> String {
    let head = "apiVersion: multicluster.x-k8s.io/v1beta1\nkind: ServiceExport";
    format!("{}---\n{head}\nmetadata: {{name: {name}}}\nspec: {spec}\n", service(name))
}

/// Past `hubctl fleet apply`, which validates.
fn write_manifest(scenario: &Scenario, text: &str) {
    identity::files::write_private(&scenario.fleet.layout.manifests("west").join("own.yaml"), text.as_bytes()).unwrap();
}

async fn agent_shows(scenario: &Scenario, cluster: &str, path: &str, wanted: &str) {
    let admin = at(scenario.fleet.cluster(cluster).unwrap().agent, port::ADMIN);
    eventually(wanted, TEST_TIMEOUT, async || {
        let (_, body) = fleet::http::get(admin, path, TEST_TIMEOUT).await.map_err(|error| error.to_string())?;
        let text = String::from_utf8_lossy(&body).into_owned();
        if text.contains(wanted) { Ok(()) } else { Err(text) }
    })
    .await;
}

/// Waits until `/` has the status; `/admin` is never served.
async fn answers(scenario: &Scenario, status: u16) {
    eventually("the statuses of / and /admin", TEST_TIMEOUT, async || {
        let found =
            [call_once(&scenario.call("9080/")).await.status, call_once(&scenario.call("9080/admin")).await.status];
        assert_ne!(found[1], 200);
        if found == [status, 403] { Ok(()) } else { Err(format!("{found:?}")) }
    })
    .await;
}

async fn restart(scenario: &Scenario, process: &str, meanwhile: impl FnOnce()) {
    scenario.fleet.signal(process, Signal::KILL).await.unwrap();
    meanwhile();
    scenario.fleet.start(process, TEST_TIMEOUT).await.unwrap();
    for proxy in ["sidecar~default/reviews-1", "gateway~"] {
        agent_shows(scenario, "west", "/debug/clients", proxy).await;
    }
    scenario.wait_until_acknowledged("west").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_policy_that_cannot_be_read_any_more_lets_nobody_in() {
    let scenario = &Scenario::up(SMALL).await;
    let (layout, text) = (&scenario.fleet.layout, format!("{POLICY}{}", service("beside")));
    let record = layout.agent("west").join("state/manifests.json");
    write_manifest(scenario, &text);
    scenario.wait_until_acknowledged("west").await;
    answers(scenario, 200).await;

    step("the agent comes back to a text that only another release reads");
    restart(scenario, "west/agent", || {
        write_manifest(scenario, &text.replace("paths", "globs"));
        std::fs::write(&record, std::fs::read_to_string(&record).unwrap().replace("paths", "globs")).unwrap();
    })
    .await;
    answers(scenario, 200).await;
    agent_shows(scenario, "west", "/debug/snapshot", "default/beside").await;
    agent_shows(scenario, "west", "/metrics", "isthmus_agent_lost_objects 1").await;
    let checked = scenario.hubctl(&["check"]).await;
    let printed = String::from_utf8_lossy(&checked.stdout);
    println!("{printed}");
    assert!(!checked.status.success() && printed.contains("AuthorizationPolicy default/no-admin"));

    step("a proxy without a cache denies everything until the file is mended");
    restart(scenario, SERVER, || std::fs::remove_dir_all(layout.pod("west", "reviews-1").join("cache")).unwrap()).await;
    answers(scenario, 403).await;
    write_manifest(scenario, &text);
    answers(scenario, 200).await;
    agent_shows(scenario, "west", "/metrics", "isthmus_agent_lost_objects 0").await;

    step("the record is damaged, and so are the files of the policy and of the exported Service");
    restart(scenario, "west/agent", || {
        write_manifest(scenario, "{");
        std::fs::write(layout.manifests("west").join("service.default.reviews.yaml"), "{").unwrap();
        std::fs::write(&record, "{").unwrap();
    })
    .await;
    agent_shows(scenario, "west", "/metrics", "isthmus_agent_lost_objects 2").await;
    scenario.apply("west", &exported("later", &json!({}))).await;
    agent_shows(scenario, "east", "/debug/imports", "default/later").await;
    answers(scenario, 200).await;
}

/// The message of `Ready`, once that has the status.
async fn ready(scenario: &Scenario, service: &str, status: &str) -> String {
    eventually(&format!("Ready of {service} is {status}"), TEST_TIMEOUT, async || {
        let rows = scenario.json(&["exports", "-o", "json"]).await;
        let row = rows.as_array().unwrap().iter().find(|row| row["service"] == service).ok_or("not listed")?;
        let ready = &row["conditions"][1];
        if ready["status"] == status { Ok(ready["message"].to_string()) } else { Err(row.to_string()) }
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn refused_exports_say_why_hold_up_no_other_and_pass_when_the_quota_is_raised() {
    let scenario = &Scenario::up(SMALL).await;
    let large = exported("a-large", &json!({"exportedAnnotations": {"note": "x".repeat(70_000)}}));
    assert!(scenario.apply_refused("west", &large).await.contains("at most 16384"));
    scenario.ok(&["quota", "set", "west", "--exports", "2"]).await;
    write_manifest(scenario, &[large, exported("b-fits", &json!({})), exported("c-over", &json!({}))].concat());
    agent_shows(scenario, "east", "/debug/imports", "default/b-fits").await;
    for (service, why) in [("default/a-large", "spec.exportedAnnotations"), ("default/c-over", "the hub rejected")] {
        let message = ready(scenario, service, "False").await;
        println!("{service}: {message}");
        assert!(message.contains(why));
    }
    agent_shows(scenario, "west", "/metrics", "isthmus_agent_refused_exports 2").await;
    scenario.ok(&["quota", "set", "west", "--exports", "3"]).await;
    ready(scenario, "default/c-over", "True").await;
    agent_shows(scenario, "east", "/debug/imports", "default/c-over").await;

    let quotas = scenario.json(&["quota", "list", "-o", "json"]).await;
    let west = quotas.as_array().unwrap().iter().find(|row| row["cluster"] == "west").unwrap();
    assert_eq!(
        [&west["used"]["exports"], &west["limit"]["exports"], &west["custom"]],
        [&json!(3), &json!(3), &json!(true)]
    );
    assert_eq!(scenario.json(&["quota", "reset", "west", "-o", "json"]).await[0]["custom"], false);
    let audit = scenario.json(&["audit", "--cluster", "west", "--action", "quota", "-o", "json"]).await;
    assert_eq!(audit.as_array().unwrap().len(), 3, "{audit}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn one_namespace_cannot_use_up_the_quota_of_its_cluster() {
    let scenario = &Scenario::up(SMALL).await;
    scenario.ok(&["quota", "set", "west", "--exports", "10"]).await;
    let in_namespace = |namespace: &str, name: &str| {
        exported(name, &json!({})).replace(&format!("name: {name}"), &format!("namespace: {namespace}, name: {name}"))
    };
    let greedy: String = (10..30).map(|index| in_namespace("greedy", &format!("s{index}"))).collect();
    write_manifest(scenario, &greedy);
    let message = ready(scenario, "greedy/s29", "False").await;
    assert!(message.contains("namespace greedy would exceed its share") && message.contains("hint: "), "{message}");
    write_manifest(scenario, &(greedy + &in_namespace("shop", "web")));
    agent_shows(scenario, "east", "/debug/imports", "shop/web").await;
}
