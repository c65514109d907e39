//! The operation of a running mesh through `hubctl`, and the secrets that must never leak.

use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::time::Duration;

use multicluster_tests::{REVIEWS, SMALL, Scenario, eventually};
use rustix::process::Signal;
use serde_json::Value;

fn files_below(directory: &Path) -> Vec<PathBuf> {
    let entries = std::fs::read_dir(directory).into_iter().flatten().filter_map(Result::ok);
    entries
        .flat_map(|entry| {
            let path = entry.path();
            if path.is_dir() { files_below(&path) } else { vec![path] }
        })
        .collect()
}

fn text(path: &Path) -> String {
    String::from_utf8_lossy(&std::fs::read(path).unwrap_or_default()).into_owned()
}

/// Whether `hubctl check` succeeds, and its rows.
async fn check(scenario: &Scenario) -> (bool, Vec<Value>) {
    let output = scenario.hubctl(&["check", "-o", "json"]).await;
    (output.status.success(), serde_json::from_slice(&output.stdout).unwrap())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn keys_are_private_and_no_log_holds_a_secret() {
    let scenario = Scenario::up(SMALL).await;
    scenario.get("9080/").await;
    let token = scenario.json(&["token", "create", "--cluster", "north", "-o", "json"]).await;
    let token = token["token"].as_str().expect("a token").to_owned();
    let mut secrets = vec![token.split_once('.').expect("<id>.<secret>").1.to_owned(), "PRIVATE KEY".to_owned()];
    let mut keys = 0;
    for path in files_below(scenario.path()) {
        let content = text(&path);
        let name = path.file_name().unwrap().to_string_lossy().into_owned();
        if name == "credential.json" {
            let credential: Value = serde_json::from_str(&content).unwrap();
            secrets.push(credential["secret"].as_str().expect("a secret").to_owned());
        }
        if content.contains("PRIVATE KEY") || name == "credential.json" {
            keys += 1;
            let mode = std::fs::metadata(&path).unwrap().permissions().mode() & 0o777;
            assert_eq!(mode, 0o600, "{} is {mode:o}", path.display());
        }
    }
    assert!(keys >= 8, "only {keys} files with keys were found: the test looks in the wrong place");
    for log in files_below(&scenario.path().join("logs")) {
        let content = text(&log);
        for secret in &secrets {
            assert!(!content.contains(secret.as_str()), "{} holds a secret", log.display());
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn operators_see_the_mesh_and_why_a_request_goes_where_it_goes() {
    let scenario = Scenario::up(SMALL).await;
    scenario.get("9080/").await;
    let rows = |value: &Value| value.as_array().expect("a list").len();
    assert_eq!(rows(&scenario.json(&["clusters", "-o", "json"]).await), 2);
    assert_eq!(rows(&scenario.json(&["exports", "-o", "json"]).await), 1);
    assert_eq!(rows(&scenario.json(&["gateways", "-o", "json"]).await), 2);
    assert!(scenario.ok(&["services"]).await.contains("reviews"));
    let why = scenario.ok(&["explain", "--from", "east/web", "--to", &format!("{REVIEWS}:9080")]).await;
    for part in ["west", "spiffe://west.demo/ns/default/sa/reviews", "this cluster has no ready endpoint"] {
        assert!(why.contains(part), "{part} is missing: {why}");
    }
    scenario.ok(&["check"]).await;
    for command in [&["proxy-status"][..], &["drain"], &["undrain"], &["cluster", "leave"]] {
        let refused = scenario.fails(&[command, &["noth"]].concat()).await;
        assert!(refused.contains("hint: available clusters: east, west"), "{command:?}: {refused}");
    }
    let short = scenario.hubctl(&["fleet", "call", "east/web", "http://reviews:9080/"]).await;
    assert!(String::from_utf8_lossy(&short.stdout).contains(&format!("use {REVIEWS}")), "{short:?}");
    for (host, hinted) in [("reviews", true), (REVIEWS, false), ("secret", false)] {
        let failed =
            scenario.hubctl(&["fleet", "exec", "east/web", "--", "false", &format!("http://{host}:9080")]).await;
        assert_eq!(String::from_utf8_lossy(&failed.stderr).contains(&format!("use {REVIEWS}")), hinted, "{host}");
    }

    // Probes and explanations need no hub.
    scenario.fleet.signal("hub-1", Signal::KILL).await.unwrap();
    scenario.ok(&["explain", "--from", "east/web", "--to", &format!("{REVIEWS}:9080")]).await;
    let (succeeded, rows) = check(&scenario).await;
    let failed: Vec<&str> =
        rows.iter().filter(|row| row["verdict"] == "fail").filter_map(|row| row["hop"].as_str()).collect();
    assert!(!succeeded && failed.len() == 2 && failed.iter().all(|hop| hop.contains("hub")), "{rows:#?}");

    // A hop that fails is named.
    scenario.fleet.signal("west/gateway-1", Signal::KILL).await.unwrap();
    let output = scenario.hubctl(&["check"]).await;
    let printed = String::from_utf8_lossy(&output.stdout);
    assert!(!output.status.success() && printed.contains("west: gateway-1"), "{printed}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_token_joins_one_cluster_once() {
    let scenario = Scenario::up(SMALL).await;
    let create = |cluster: &'static str| {
        let scenario = &scenario;
        async move { scenario.json(&["token", "create", "--cluster", cluster, "-o", "json"]).await }
    };
    let token = create("north").await;
    let field = |token: &Value, name: &str| token[name].as_str().unwrap_or_default().to_owned();
    let hub = scenario.fleet.plan().hub_join().join(",");
    let directory = tempfile::tempdir().unwrap();
    let join = |cluster: &'static str, token: String, hash: String, data: &'static str| {
        let (scenario, hub) = (&scenario, &hub);
        let data = directory.path().join(data).display().to_string();
        async move {
            let args = ["join-cluster", cluster, "--hub", hub, "--token", &token, "--ca-hash", &hash, "--data", &data];
            scenario.hubctl(&args).await
        }
    };
    let (secret, hash) = (field(&token, "token"), field(&token, "caHash"));
    let wrong = format!("sha256:{}", "0".repeat(64));
    let refused = [
        ("another hub's hash", join("north", secret.clone(), wrong, "a").await),
        ("another cluster", join("south", secret.clone(), hash.clone(), "b").await),
        ("a changed secret", join("north", format!("{secret}x"), hash.clone(), "c").await),
    ];
    for (what, output) in refused {
        let stderr = String::from_utf8_lossy(&output.stderr).into_owned();
        assert!(!output.status.success(), "{what} joined");
        assert!(stderr.contains("hint:") && !stderr.contains(&secret), "{what}: {stderr}");
    }
    let joined = join("north", secret.clone(), hash.clone(), "d").await;
    assert!(joined.status.success(), "{}", String::from_utf8_lossy(&joined.stderr));
    let again = join("north", secret.clone(), hash.clone(), "d").await;
    assert!(again.status.success(), "the same cluster's retry is no second use");
    let thief = join("north", secret, hash.clone(), "e").await;
    assert!(!thief.status.success(), "a token worked twice");
    let checked = scenario.json(&["check", "-o", "json"]).await.to_string();
    assert!(checked.contains("north: state") && checked.contains("not in the fleet file"), "{checked}");

    let revoked = create("south").await;
    scenario.ok(&["token", "revoke", &field(&revoked, "id")]).await;
    assert!(!join("south", field(&revoked, "token"), hash, "f").await.status.success(), "a revoked token worked");
    assert!(!scenario.ok(&["token", "list", "-o", "json"]).await.contains(&field(&revoked, "token")));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn manifests_are_taken_whole_or_not_at_all() {
    let scenario = Scenario::up(SMALL).await;
    let directory = tempfile::tempdir().unwrap();
    let write = |name: &str, text: &str| {
        let path = directory.path().join(name);
        std::fs::write(&path, text).unwrap();
        path.display().to_string()
    };
    let good = "apiVersion: v1\nkind: Service\nmetadata: {name: good, namespace: default}\nspec: {ports: [{name: http, port: 80}]}\n";
    let cases = [
        (
            "unknown-kind",
            "apiVersion: networking.istio.io/v1\nkind: VirtualService\nmetadata: {name: x}\n",
            "VirtualService",
        ),
        ("unknown-field", "apiVersion: v1\nkind: Service\nmetadata: {name: x}\nspec: {prots: []}\n", "spec.prots"),
        ("wrong-type", "apiVersion: v1\nkind: Service\nmetadata: {name: x}\nspec: {ports: [{port: eighty}]}\n", "port"),
        ("bad-port", "apiVersion: v1\nkind: Service\nmetadata: {name: x}\nspec: {ports: [{port: 70000}]}\n", "port"),
        ("not-yaml", "{{{", "not-yaml"),
    ];
    let manifests = scenario.fleet.layout.manifests("west");
    let before = files_below(&manifests).len();
    for (name, bad, field) in cases {
        let path = write(&format!("{name}.yaml"), &format!("{good}---\n{bad}"));
        let printed = scenario.fails(&["fleet", "apply", "west", "-f", &path]).await;
        assert!(printed.contains(field), "{name} does not name {field}: {printed}");
        assert_eq!(files_below(&manifests).len(), before, "{name} was half applied");
    }

    // A good one is live without a restart: the secret is exported from now on, and then no longer.
    let export = "apiVersion: multicluster.x-k8s.io/v1alpha1\nkind: ServiceExport\nmetadata: {name: secret, namespace: default}\n";
    let export = write("export.yaml", export);
    scenario.ok(&["fleet", "apply", "west", "-f", &export]).await;
    let url = "http://secret.default.svc.clusterset.local:9080/";
    wait_for_status(&scenario, url, 200).await;
    scenario.ok(&["fleet", "delete", "west", "-f", &export]).await;
    wait_for_status(&scenario, url, 503).await;
}

/// Stops west, deletes these parts of its agent's data, joins it with a new token and starts it.
async fn rebuild_west(scenario: &Scenario, lost: &[&str]) {
    const PROCESSES: [&str; 3] = ["west/agent", "west/gateway-1", "west/reviews-1/sidecar"];
    for process in PROCESSES {
        scenario.fleet.signal(process, Signal::KILL).await.unwrap();
    }
    let data = scenario.fleet.layout.agent("west");
    std::fs::remove_file(data.join("hub.json")).unwrap();
    lost.iter().for_each(|directory| std::fs::remove_dir_all(data.join(directory)).unwrap());
    let mut create = vec!["token", "create", "--cluster", "west"];
    create.extend(lost.contains(&"ca").then_some("--reuse-name"));
    let line = scenario.ok(&create).await;
    let line = line.replace("./agent", &data.display().to_string());
    scenario.ok(&line.split_whitespace().skip(1).collect::<Vec<_>>()).await;
    for file in files_below(&scenario.fleet.layout.cluster("west")) {
        if file.ends_with("credential.json") {
            let mut credential: Value = serde_json::from_str(&text(&file)).unwrap();
            credential["roots_pem"] = text(&data.join("ca/ca.crt")).into();
            std::fs::write(&file, credential.to_string()).unwrap();
        } else if file.parent().is_some_and(|directory| directory.ends_with("cache")) {
            let _ = std::fs::remove_file(&file);
        }
    }
    for process in PROCESSES {
        scenario.fleet.start(process, Duration::from_secs(60)).await.unwrap();
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_lost_cluster_joins_again_with_its_ca_and_with_a_new_one_that_is_accepted() {
    let scenario = Scenario::up(SMALL).await;
    let url = format!("http://{REVIEWS}:9080/");
    let [east, west] = ["east", "west"].map(|name| scenario.fleet.layout.agent(name).display().to_string());
    let check = async || String::from_utf8_lossy(&scenario.hubctl(&["check", "-o", "json"]).await.stdout).into_owned();
    scenario.get("9080/").await;

    rebuild_west(&scenario, &["state"]).await;
    wait_for_status(&scenario, &url, 200).await;
    assert_eq!(check().await.matches("none rejected").count(), 4, "imports and exports of both clusters");

    scenario.ok(&["cluster", "leave", "west", "--force"]).await;
    rebuild_west(&scenario, &["state", "ca"]).await;
    let fingerprint = scenario.ok(&["trust", "fingerprint", "--data", &west]).await;
    let fingerprint = fingerprint.trim();
    eventually("east refuses the new CA", Duration::from_secs(60), async || {
        let found = check().await;
        if found.contains(fingerprint) { Ok(()) } else { Err(found) }
    })
    .await;
    for (fingerprint, data, why) in [("sha256:12", &east, "--fingerprint"), (fingerprint, &west, "west itself")] {
        let error = scenario.fails(&["trust", "accept", "west", "--fingerprint", fingerprint, "--data", data]).await;
        assert!(error.contains(why) && error.contains("hint: "), "{error}");
    }
    scenario.ok(&["trust", "accept", "west", "--fingerprint", fingerprint, "--data", &east]).await;
    wait_for_status(&scenario, &url, 200).await;
}

/// Calls until the response has this status.
async fn wait_for_status(scenario: &Scenario, url: &str, status: u16) {
    let reached = async {
        loop {
            let call = fleet::call::Call::get(scenario.proxy("east/web"), url).unwrap();
            if call.send().await.is_ok_and(|reply| reply.status.is_some_and(|seen| seen == status)) {
                return;
            }
        }
    };
    tokio::time::timeout(Duration::from_secs(20), reached)
        .await
        .unwrap_or_else(|_| panic!("{url} never answered {status}\n{}", scenario.logs()));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn down_leaves_nothing_behind_even_after_a_crash() {
    let scenario = Scenario::up(SMALL).await;
    let instance = scenario.fleet.state.instance.clone();
    assert!(!fleet::process::processes_of_instance(&instance).is_empty());
    scenario.fleet.signal("east/agent", Signal::KILL).await.unwrap();
    scenario.fleet.signal("west/gateway-1", Signal::STOP).await.unwrap();
    scenario.ok(&["fleet", "down"]).await;
    let left = fleet::process::processes_of_instance(&instance);
    assert!(left.is_empty(), "{left:?}");
    assert!(!scenario.path().exists());
    let claims = fleet::block::claims(&scenario.fleet.state.registry);
    assert!(claims.iter().all(|claim| claim.instance != instance), "the address block is still claimed");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn commands_need_only_the_addresses_of_processes() {
    use fleet::plan::{ClusterPlan, at, port};
    use serde_json::json;

    let scenario = Scenario::up(SMALL).await;
    let cluster = |plan: &ClusterPlan| {
        let gateway = &plan.gateways[0];
        let mut proxies = vec![
            json!({"role": "gateway", "workload": gateway.name, "admin": at(gateway.ip, port::ADMIN)}),
            json!({"role": "dns", "workload": "dns", "admin": at(plan.dns, port::ADMIN), "listen": plan.resolver()}),
        ];
        for pod in &plan.pods {
            proxies.push(json!({"role": "sidecar", "workload": pod.name, "admin": pod.admin(), "listen": pod.proxy()}));
        }
        let manifests = scenario.fleet.layout.manifests(plan.name.as_str());
        json!({"name": plan.name, "agent": at(plan.agent, port::ADMIN), "manifests": manifests, "proxies": proxies})
    };
    let clusters = &scenario.fleet.plan().clusters;
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, json!({"clusters": clusters.iter().map(cluster).collect::<Vec<_>>()}).to_string()).unwrap();
    let web = format!("east/{}", clusters[0].pods[0].name);
    for (line, expected) in [
        ("check".to_owned(), "HTTP 200"),
        ("proxy-status".to_owned(), "gateway-1"),
        (format!("explain --from {web} --to {REVIEWS}:9080"), "west/reviews-"),
        (format!("endpoints {web}"), "default/reviews"),
        (format!("routes {web}"), "routes"),
        (format!("policies {web}"), "policies"),
        ("version".to_owned(), "sidecar"),
        ("analyze --cluster west".to_owned(), "["),
    ] {
        let mut hubctl = tokio::process::Command::new(multicluster_tests::binaries().join("hubctl"));
        hubctl.arg("--operator").arg(scenario.fleet.layout.operator()).arg("--installation").arg(file.path());
        let output = hubctl.args(line.split(' ')).args(["-o", "json"]).output().await.unwrap();
        assert!(
            output.status.success() && String::from_utf8_lossy(&output.stdout).contains(expected),
            "{line}: {output:?}"
        );
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn what_reads_istios_logs_and_metrics_reads_ours() {
    const KEYS: &str = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: istio, namespace: istio-system}\n\
                        data: {mesh: 'isthmus: {accessLogKeys: istio}'}\n";
    let (scenario, within) = (Scenario::up(SMALL).await, Duration::from_secs(30));
    scenario.apply("east", KEYS).await;
    scenario.get("9080/").await;
    let line = multicluster_tests::eventually("a line with Istio's keys", within, async || {
        let logs = scenario.ok(&["fleet", "logs", "east/web-1/sidecar"]).await;
        let line = logs.lines().find(|line| line.contains("start_time"));
        line.and_then(|line| serde_json::from_str::<Value>(&line[line.find('{')?..]).ok()).ok_or(logs)
    })
    .await;
    assert!(line["response_code"] == 200 && line["protocol"] == "HTTP/1.1" && line["response_flags"] == "-", "{line}");

    scenario.ok(&["fleet", "call", "east/web", &format!("{REVIEWS}:9090"), "--protocol", "grpc"]).await;
    for workload in ["east/web", "west/reviews"] {
        let admin = scenario.fleet.pod(workload).unwrap().1.admin();
        let (_, metrics) = fleet::http::get(admin, "/stats/prometheus", within).await.unwrap();
        let metrics = String::from_utf8_lossy(&metrics);
        for name in ["istio_build{", "istio_request_messages_total{", "istio_response_messages_total{"] {
            let values =
                metrics.lines().filter(|line| line.starts_with(name)).filter_map(|line| line.rsplit(' ').next());
            assert_eq!(values.collect::<Vec<_>>(), ["1"], "{name} of {workload}");
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn each_row_of_a_check_tests_the_hop_that_it_names() {
    const FLEET: &str = "
name: check
mesh: demo
hub: {nodes: 3}
clusters:
  - name: east
    workloads:
      - {name: web}
      - {name: reviews, ports: &ports [{name: http, port: 9080, protocol: http}, {name: tcp, port: 9000, protocol: tcp}]}
  - name: west
    workloads:
      - {name: reviews, export: true, ports: *ports}
";
    let scenario = Scenario::up(FLEET).await;
    // East's own pod could then answer for the clusterset name.
    let with_local_pods = "{apiVersion: v1, kind: ConfigMap, metadata: {name: istio, namespace: istio-system}, \
        data: {mesh: 'isthmus: {clustersetEndpoints: all}'}}";
    scenario.apply("east", with_local_pods).await;

    let assert_requests = async |case: &str, verdict: &str| {
        let (succeeded, rows) = check(&scenario).await;
        let requests = rows.iter().filter(|row| row["hop"].as_str().unwrap().contains(&format!("-> {REVIEWS}")));
        assert_eq!(requests.map(|row| &row["verdict"]).collect::<Vec<_>>(), [verdict; 2], "{case}: {rows:#?}");
        assert_eq!(succeeded, verdict != "fail", "{case}: {rows:#?}");
    };
    assert_requests("healthy", "ok").await;

    let deny = "apiVersion: security.istio.io/v1\nkind: AuthorizationPolicy\nmetadata: {name: nothing}\nspec: {}\n";
    scenario.apply("west", deny).await;
    assert_requests("west denies the probes", "warn").await;
    scenario.delete("west", deny).await;

    scenario.fleet.signal("hub-3", Signal::KILL).await.unwrap();
    let direct = format!(
        "apiVersion: networking.istio.io/v1\nkind: VirtualService\nmetadata: {{name: direct}}\n\
         spec: {{hosts: [{REVIEWS}], http: [{{directResponse: {{status: 200}}}}]}}"
    );
    scenario.apply("east", &direct).await;
    eventually("two of three hub nodes have a leader", Duration::from_secs(60), async || {
        scenario.hubctl(&["clusters"]).await.status.success().then_some(()).ok_or_else(String::new)
    })
    .await;
    assert_requests("one hub node is dead", "ok").await;

    scenario.fleet.signal("west/reviews-1/sidecar", Signal::STOP).await.unwrap();
    assert_requests("only a local pod and a route could answer", "fail").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_command_that_changes_something_says_which_mesh_it_acts_on() {
    let scenario = Scenario::up(SMALL).await;
    let home = tempfile::tempdir().unwrap();
    // A registry with this fleet alone, so that it is the default although other tests run fleets too.
    let registry = home.path().join("fleets");
    identity::files::create_private_dir(&registry).unwrap();
    for claim in std::fs::read_dir(&scenario.fleet.state.registry).unwrap().flatten() {
        if text(&claim.path()).contains(&scenario.fleet.state.instance) {
            std::fs::copy(claim.path(), registry.join(claim.file_name())).unwrap();
        }
    }
    let stderr = async |line: &str| {
        let mut hubctl = tokio::process::Command::new(multicluster_tests::binaries().join("hubctl"));
        hubctl.env_clear().env("HOME", home.path()).env(fleet::block::ENV_REGISTRY, &registry);
        let output = hubctl.args(line.split(' ')).output().await.unwrap();
        assert!(output.status.success(), "{line}: {output:?}");
        String::from_utf8(output.stderr).unwrap()
    };
    let acting = format!("acting on mesh demo (fleet small in {})\n", scenario.path().display());
    for line in ["token create --cluster a", "quota reset west", "trust revoke west/secret", "fleet kill east/dns"] {
        let printed = stderr(line).await;
        assert!(printed.starts_with(&acting) && !printed.contains("--context"), "{line}: {printed}");
    }
    assert_eq!(stderr("token list").await, "");

    let installed = home.path().join(".config/isthmus/kind-hub");
    std::fs::create_dir_all(&installed).unwrap();
    std::fs::copy(scenario.fleet.layout.operator(), installed.join("operator.json")).unwrap();
    let record = r#"{"context": "kind-hub", "clusterUid": "1", "meshId": "demo", "image": "i", "serviceType": "node-port", "voters": [{"api": "hub:7443", "join": "hub:7444"}]}"#;
    std::fs::write(installed.join("installation.json"), record).unwrap();
    // The fleet and the installation have one root, so they are one mesh.
    for line in ["token create --cluster b", "token create --cluster c --context kind-hub"] {
        let printed = stderr(line).await;
        assert!(printed.starts_with("acting on mesh demo (") && !printed.contains("warning"), "{line}: {printed}");
    }
    let printed = stderr(&format!("token create --cluster d --fleet {}", scenario.path().display())).await;
    assert!(printed.starts_with(&acting) && !printed.contains("warning"), "{printed}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_printed_credential_works_through_a_pipe() {
    let scenario = Scenario::up(SMALL).await;
    let line = r#""$0" credential create ci --role admin --out - | "$0" --operator /dev/stdin drain west"#;
    let mut shell = tokio::process::Command::new("sh");
    shell.args(["-c", line]).arg(multicluster_tests::binaries().join("hubctl")).env("ISTHMUS_FLEET", scenario.path());
    let output = shell.current_dir(scenario.path()).output().await.unwrap();
    assert!(output.status.success() && !scenario.path().join("-").exists(), "{output:?}");
}
