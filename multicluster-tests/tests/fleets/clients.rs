//! The mesh as `dig` and `curl` see it.

use fleet::call::Call;
use multicluster_tests::{REVIEWS, SMALL, Scenario, every_ground, require_tool};
use serde_json::Value;

const WEB: &str = "spiffe://east.demo/ns/default/sa/web";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn what_is_not_exported_is_unreachable_and_invisible() {
    require_tool("dig");
    let scenario = Scenario::up(SMALL).await;
    let name = "secret.default.svc.clusterset.local";
    let reply = Call::get(scenario.proxy("east/web"), &format!("http://{name}:9080/")).unwrap().send().await.unwrap();
    assert!(reply.status.unwrap().is_server_error(), "{reply:?}");
    assert_eq!(dig(&scenario, "east", name, "A").await.0, "NXDOMAIN");
    let services = scenario.ok(&["services", "-o", "json"]).await;
    assert!(!services.contains("secret"), "{services}");

    // The same names as the resolver of an application sees them.
    let (status, answers) = dig(&scenario, "east", REVIEWS, "A").await;
    assert_eq!(status, "NOERROR");
    assert!(answers.len() == 1 && answers[0].starts_with("243."), "{answers:?}");
    assert_eq!(dig(&scenario, "west", REVIEWS, "A").await.1, answers, "one name, one address, in every cluster");
    assert_eq!(dig(&scenario, "east", REVIEWS, "MX").await, ("NOERROR".into(), Vec::new()));

    // An export is withdrawn while everything runs: name and service are gone, without a restart.
    let export = scenario.fleet.layout.manifests("west").join("serviceexport.default.reviews.yaml");
    scenario.ok(&["fleet", "delete", "west", "-f", &export.display().to_string()]).await;
    let gone = async {
        while dig(&scenario, "east", REVIEWS, "A").await.0 != "NXDOMAIN" {
            tokio::time::sleep(std::time::Duration::from_millis(100)).await;
        }
    };
    tokio::time::timeout(std::time::Duration::from_secs(20), gone).await.expect("the name goes with the export");
}

/// Queries a cluster's shim with dig: the status and the short answers.
async fn dig(scenario: &Scenario, cluster: &str, name: &str, kind: &str) -> (String, Vec<String>) {
    let server = format!("@{}", scenario.fleet.cluster(cluster).unwrap().dns);
    let args = [&server, "-p", "15053", "+tries=1", "+time=5", name, kind];
    let output = tokio::process::Command::new("dig").args(args).output().await.expect("dig runs");
    let text = String::from_utf8_lossy(&output.stdout).into_owned();
    let status = text.split("status: ").nth(1).and_then(|rest| rest.split(',').next()).unwrap_or(&text).to_owned();
    let answer = text.split(";; ANSWER SECTION:\n").nth(1).unwrap_or_default();
    let answers = answer.lines().take_while(|line| !line.is_empty());
    (status, answers.filter_map(|line| line.split_whitespace().last()).map(str::to_owned).collect())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn curl_of_a_workload_reaches_the_mesh_by_http_and_socks() {
    require_tool("curl");
    let scenario = Scenario::up(SMALL).await;
    let url = format!("http://{REVIEWS}:9080/curl");
    for command in [vec!["curl", "-sS", &url], vec!["sh", "-c", "unset http_proxy HTTP_PROXY; curl -sS $0", &url]] {
        let printed = scenario.ok(&[&["fleet", "exec", "east/web", "--"], command.as_slice()].concat()).await;
        let answer: Value = serde_json::from_str(&printed).unwrap_or_else(|error| panic!("{error}: {printed}"));
        assert_eq!((&answer["cluster"], &answer["client_identity"]), (&"west".into(), &WEB.into()), "{answer}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_commands_of_hubctl_reach_the_fleet() {
    require_tool("curl");
    every_ground::commands_reach_the_fleet(&Scenario::up(SMALL).await).await;
}
