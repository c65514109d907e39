//! Commands about a mesh on Kubernetes: pods are found by their labels, and asked through the API server.

mod api_server;
mod backup;
mod bug_report;
mod dashboard;
mod forwards;
mod from_istio;
mod live;
mod proxies;

use std::net::SocketAddr;
use std::path::Path;

use api_server::ApiServer;
use serde_json::{Value, json};
use telemetry::{Admin, Readiness, Registry, Shutdown};
use tokio::net::TcpListener;

const ADMIN: u16 = 15020;

/// The real admin server of a process, with these debug pages.
async fn admin(component: &str, pages: &[(&'static str, Value)]) -> SocketAddr {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let address = listener.local_addr().expect("an address");
    let mut admin = Admin::new(Registry::new(component), Readiness::new());
    for (path, page) in pages {
        let page = page.clone();
        admin = admin.route(path, move |_| std::future::ready(page.clone()));
    }
    tokio::spawn(admin.serve(listener, Shutdown::manual()));
    address
}

fn pod(namespace: &str, name: &str, labels: &Value, owner: &str) -> Value {
    json!({
        "metadata": {
            "name": name, "namespace": namespace, "labels": labels,
            "ownerReferences": [{"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": owner, "uid": "1", "controller": true}],
        },
        "spec": {"serviceAccountName": "bookinfo", "containers": []},
        "status": {"phase": "Running", "podIP": "10.1.0.7", "conditions": [{"type": "Ready", "status": "True"}]},
    })
}

async fn east() -> String {
    server_of_east().await.start().await
}

/// The cluster `east`: two agents, a gateway that does not listen, a DNS shim that cannot start, and a workload.
async fn server_of_east() -> ApiServer {
    let system = |name: &str, component: &str| {
        let labels = json!({"app.kubernetes.io/part-of": "isthmus", "app.kubernetes.io/name": component});
        pod("isthmus-system", name, &labels, component)
    };
    let mut dns = system("dns-1", "isthmus-dns");
    dns["status"] = json!({
        "phase": "Pending",
        "containerStatuses": [{
            "name": "dns", "image": "isthmus", "imageID": "", "ready": false, "restartCount": 0,
            "state": {"waiting": {"reason": "ImagePullBackOff", "message": "no such image"}},
        }],
    });
    let labels = json!({"isthmus.dev/meshed": "true", "pod-template-hash": "6b7f"});
    let web = pod("default", "web-6b7f-x2x", &labels, "web-6b7f");
    let namespace = |name: &str| json!({"metadata": {"name": name}});
    let agent = admin(
        "agent",
        &[
            ("/debug/mesh", json!({"mesh_id": "demo", "cluster": "east", "trust_domain": "east.demo"})),
            ("/debug/snapshot", json!({"revision": 9})),
            ("/debug/clients", json!({"clients": []})),
            ("/debug/imports", json!({"refused": [{"message": "its root was not accepted"}]})),
        ],
    )
    .await;
    let clients = json!({"clients": [{"node": "sidecar~default/web-6b7f-x2x", "acked_revision": 7, "kinds": {}}]});
    let second = admin("agent", &[("/debug/snapshot", json!({"revision": 7})), ("/debug/clients", clients)]).await;
    let sidecar = admin("sidecar", &[("/debug/view", json!({"age_ms": null, "view": {"revision": 7}}))]).await;
    ApiServer {
        objects: [
            (
                "/api/v1/pods",
                vec![
                    system("agent-1", "isthmus-agent"),
                    system("agent-2", "isthmus-agent"),
                    system("gateway-1", "isthmus-gateway"),
                    dns,
                    web,
                ],
            ),
            ("/api/v1/namespaces", vec![namespace("default"), namespace("isthmus-system")]),
        ]
        .into(),
        documents: [].into(),
        ports: [
            (("agent-1".to_owned(), ADMIN), agent),
            (("agent-2".to_owned(), ADMIN), second),
            (("web-6b7f-x2x".to_owned(), ADMIN), sidecar),
        ]
        .into(),
    }
}

/// Runs `hubctl` with a kubeconfig and a home of its own, and no fleets.
async fn hubctl(home: &Path, arguments: &[&str]) -> (Option<i32>, String, String) {
    hubctl_with(home, &[], arguments).await
}

/// Like `hubctl`, but with more environment variables.
async fn hubctl_with(home: &Path, variables: &[(&str, &str)], arguments: &[&str]) -> (Option<i32>, String, String) {
    let output = tokio::process::Command::new(env!("CARGO_BIN_EXE_hubctl"))
        .args(arguments)
        .env_clear()
        .envs(variables.iter().copied())
        .env("HOME", home)
        .env("KUBECONFIG", home.join("kubeconfig"))
        .env("ISTHMUS_FLEETS", home.join("fleets"))
        .output()
        .await
        .expect("hubctl runs");
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    (output.status.code(), text(&output.stdout), text(&output.stderr))
}

fn write_kubeconfig(home: &Path, server: &str) {
    let config = json!({
        "apiVersion": "v1", "kind": "Config",
        "clusters": [{"name": "east", "cluster": {"server": server}}],
        "users": [{"name": "admin", "user": {}}],
        "contexts": [{"name": "kind-east", "context": {"cluster": "east", "user": "admin"}}],
    });
    std::fs::write(home.join("kubeconfig"), config.to_string()).expect("written");
}

#[tokio::test(flavor = "multi_thread")]
async fn pods_of_a_context_are_a_cluster_of_the_mesh() {
    let home = tempfile::tempdir().expect("a directory");
    let home = home.path();
    write_kubeconfig(home, &east().await);

    let (code, stdout, stderr) = hubctl(home, &["--context", "kind-east", "proxy-status", "-o", "json"]).await;
    assert_eq!(code, Some(1), "the gateway is not connected: {stderr}");
    let rows: Value = serde_json::from_str(&stdout).expect("JSON");
    let seen: Vec<Value> =
        rows.as_array().expect("rows").iter().map(|row| json!([row["proxy"], row["connected"]])).collect();
    assert_eq!(json!(seen), json!([["gateway-1", false], ["dns-1", false], ["web-6b7f-x2x", true]]), "{stderr}");
    assert_eq!(rows[2]["cluster"], "east");
    assert_eq!((&rows[2]["acked"], &rows[2]["current"]), (&json!(7), &json!(7)));
    assert!(rows[2]["version"].is_string(), "{rows}");

    // The Deployment's name is enough, and so is what was recorded when the cluster was joined.
    let recorded = home.join(".config/isthmus");
    std::fs::create_dir_all(&recorded).expect("made");
    std::fs::write(recorded.join("clusters.json"), r#"{"east": "kind-east"}"#).expect("written");
    let (code, stdout, stderr) = hubctl(home, &["routes", "east/web", "-o", "json"]).await;
    assert_eq!(code, Some(0), "{stderr}");
    assert_eq!(serde_json::from_str::<Value>(&stdout).expect("JSON")["revision"], 7);
    let (code, _, stderr) = hubctl(home, &["routes", "east/reviews"]).await;
    assert_eq!(
        (code, stderr.as_str()),
        (Some(1), "error: there is no workload \"east/reviews\"\nhint: available workloads: east/web\n")
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn a_check_says_why_a_pod_does_not_answer() {
    let home = tempfile::tempdir().expect("a directory");
    write_kubeconfig(home.path(), &east().await);
    let (code, stdout, stderr) = hubctl(home.path(), &["--context", "kind-east", "check", "-o", "json"]).await;
    assert_eq!(code, Some(1), "{stderr}");
    let findings: Value = serde_json::from_str(&stdout).expect("JSON");
    let detail = |hop: &str| {
        let mut findings = findings.as_array().expect("findings").iter();
        findings.find(|finding| finding["hop"] == hop).map(|finding| finding["detail"].as_str().unwrap_or_default())
    };
    assert_eq!(["east: agent-1", "east: agent-2"].map(detail), [Some("ready"); 2]);
    assert_eq!(detail("east: facts of other clusters"), Some("its root was not accepted"));
    assert_eq!(detail("east: sidecar of web-6b7f-x2x"), Some("ready"));
    assert_eq!(detail("east: gateway-1"), Some("port 15020 of isthmus-system/gateway-1: connection refused"));
    let waits = "pod isthmus-system/dns-1 is not running: container dns is waiting: ImagePullBackOff no such image";
    assert_eq!(detail("east: dns-1"), Some(waits));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_check_fails_for_a_sidecar_that_its_agent_rejects_as_outdated() {
    let mut server = server_of_east().await;
    let agent = admin("agent", &[("/debug/clients", json!({"outdated": ["sidecar~shop/forgotten"]}))]).await;
    server.ports.insert(("agent-2".to_owned(), ADMIN), agent);
    let home = tempfile::tempdir().expect("a directory");
    write_kubeconfig(home.path(), &server.start().await);

    let (_, stdout, stderr) = hubctl(home.path(), &["--context", "kind-east", "check", "-o", "json"]).await;
    let findings: Vec<Value> = serde_json::from_str(&stdout).expect(&stderr);
    let versions = findings.iter().find(|finding| finding["hop"] == "clusters: versions").expect("a row");
    assert_eq!(versions["verdict"], "fail", "{versions}");
    assert!(versions["detail"].to_string().contains("not supported: east/sidecar~shop/forgotten;"), "{versions}");
}

#[tokio::test(flavor = "multi_thread")]
async fn what_is_not_there_is_named_with_a_hint() {
    let home = tempfile::tempdir().expect("a directory");
    let home = home.path();
    let (code, _, stderr) = hubctl(home, &["proxy-status"]).await;
    assert_eq!(code, Some(1));
    assert!(
        stderr.starts_with("error: no fleet is running, and no cluster was joined from this machine\nhint: "),
        "{stderr}"
    );
    write_kubeconfig(home, &ApiServer::default().start().await);
    let (code, _, stderr) = hubctl(home, &["--context", "kind-eats", "proxy-status"]).await;
    assert_eq!(code, Some(1));
    assert!(
        stderr.ends_with("the kubeconfig has no context \"kind-eats\"\nhint: available contexts: kind-east\n"),
        "{stderr}"
    );
    let (code, _, stderr) = hubctl(home, &["--context", "kind-east", "--fleet", "/x", "proxy-status"]).await;
    assert_eq!(code, Some(1));
    assert!(
        stderr.starts_with("error: --fleet and --context kind-east select different installations\nhint: "),
        "{stderr}"
    );
}
