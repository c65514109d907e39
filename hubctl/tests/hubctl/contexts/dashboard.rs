//! `hubctl dashboard` through the API server.

use std::process::Stdio;
use std::time::Duration;

use tokio::io::{AsyncBufReadExt as _, BufReader};
use tokio::process::{Child, Command};

use super::*;

/// Starts the command, and returns the address that it prints.
async fn dashboard(home: &Path, addon: &str) -> (Child, String) {
    let mut command = Command::new(env!("CARGO_BIN_EXE_hubctl"));
    command.args(["--context", "kind-east", "dashboard", addon, "--no-browser", "--port", "0"]).env_clear();
    command.env("HOME", home).env("KUBECONFIG", home.join("kubeconfig")).env("ISTHMUS_FLEETS", home.join("fleets"));
    let mut child = command.stdout(Stdio::piped()).kill_on_drop(true).spawn().expect("hubctl runs");
    let line = BufReader::new(child.stdout.take().expect("a pipe")).lines().next_line().await;
    (child, line.expect("text").expect("an address"))
}

#[tokio::test(flavor = "multi_thread")]
async fn an_addon_is_forwarded_and_a_missing_kiali_is_replaced_by_the_console() {
    let grafana = admin("grafana", &[("/debug/name", json!("grafana"))]).await;
    let pods = vec![pod("istio-system", "grafana-1", &json!({"app": "grafana"}), "grafana")];
    let server = ApiServer {
        objects: [("/api/v1/pods", pods), ("/api/v1/namespaces", Vec::new())].into(),
        ports: [(("grafana-1".to_owned(), 3000), grafana)].into(),
        ..ApiServer::default()
    };
    let home = tempfile::tempdir().expect("a directory");
    let home = home.path();
    write_kubeconfig(home, &server.start().await);

    let (_running, url) = dashboard(home, "grafana").await;
    let address = url.replace("http://localhost", "127.0.0.1").parse().expect("an address");
    let page = probe::http::get_json(address, "/debug/name", Duration::from_secs(30)).await;
    assert_eq!(page.expect("a page"), "grafana");

    let (_running, url) = dashboard(home, "kiali").await;
    assert!(url.contains("/?token="), "{url}");
    let (code, _, stderr) = hubctl(home, &["--context", "kind-east", "dashboard", "jaeger"]).await;
    assert_eq!(code, Some(1));
    assert!(stderr.contains("hint: run `kubectl apply -f deploy/addons/jaeger.yaml`, or name"), "{stderr}");
}

#[tokio::test(flavor = "multi_thread")]
async fn live_views_continue_without_a_cluster_that_cannot_be_read() {
    let home = tempfile::tempdir().expect("a directory");
    write_kubeconfig(home.path(), &east().await);
    let (code, stdout, stderr) = hubctl(home.path(), &["--context", "gone,kind-east", "stat", "-o", "json"]).await;
    let summary: Value = serde_json::from_str(&stdout).expect(&stderr);
    let clusters: Vec<_> = summary["problems"].as_array().expect("problems").iter().map(|it| &it["cluster"]).collect();
    assert_eq!(code, Some(1));
    assert!(clusters.contains(&&json!("gone")) && clusters.contains(&&json!("east")), "{summary}");
}
