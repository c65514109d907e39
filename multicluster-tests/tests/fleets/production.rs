//! `hubctl check --production`.

use multicluster_tests::{Machine, Scenario};
use serde_json::Value;

const FLEET: &str =
    "{name: production, mesh: demo, hub: {nodes: 1}, clusters: [{name: east, gateways: 2}, {name: west, gateways: 1}]}";

fn policy(namespace: &str, mode: &str) -> String {
    format!(
        "apiVersion: security.istio.io/v1\nkind: PeerAuthentication\nmetadata: {{name: default, namespace: {namespace}}}\n\
         spec: {{mtls: {{mode: {mode}}}}}\n"
    )
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn each_row_follows_its_setting() {
    let scenario = Scenario::up(FLEET).await;
    let admin = scenario.test_file("admin.json").display().to_string();
    scenario.ok(&["credential", "create", "admin", "--role=admin", "--out", &admin]).await;
    let expect = async |rows: &[(&str, &str)]| {
        let output = scenario.hubctl(&["--operator", &admin, "check", "--production", "-o", "json"]).await;
        assert_eq!(output.status.code(), Some(1));
        let found: Vec<Value> = serde_json::from_slice(&output.stdout).unwrap();
        for (item, verdict) in rows {
            let row = found.iter().find(|row| row["hop"] == format!("production: {item}")).unwrap();
            assert_eq!(row["verdict"], *verdict, "{row}");
        }
    };
    scenario.ok(&["check"]).await;
    let _laptop = Machine::join(&scenario, "laptop", &[]).await;
    scenario.apply("east", &policy("istio-system", "STRICT")).await;
    scenario.apply("west", &policy("default", "STRICT")).await;
    expect(&[("hub nodes", "fail"), ("credentials", "fail"), ("scopes", "warn"), ("memory limits of east", "warn")])
        .await;
    expect(&[("gateways of east", "ok"), ("gateways of west", "fail"), ("acceptance of east", "fail")]).await;
    expect(&[("mutual TLS of east", "ok"), ("mutual TLS of west", "fail")]).await;

    scenario.apply("east", &policy("default", "PERMISSIVE")).await;
    scenario.set_tunnels("{socket_buffer_bytes: 212992}").await;
    scenario.ok(&["cluster", "scope", "laptop", "--may-import=default"]).await;
    scenario.ok(&["credential", "revoke", "operator"]).await;
    expect(&[
        ("credentials", "ok"),
        ("scopes", "ok"),
        ("mutual TLS of east", "warn"),
        ("socket buffers of east", "ok"),
        ("packet merging of east", "warn"),
        ("build of east", "warn"),
    ])
    .await;
}
