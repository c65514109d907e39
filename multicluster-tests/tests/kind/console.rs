//! The console when it cannot read everything: a user has few permissions, or a cluster's API server is gone.

use std::time::Duration;

use fleet::kind::KindOptions;
use http_body_util::BodyExt as _;
use hyper::body::Incoming;
use multicluster_tests::console::Console;
use multicluster_tests::{KindScenario, eventually, step};
use serde_json::Value;

use crate::support::{FROM_WEST, SMALL, curl};

const TIMEOUT: Duration = Duration::from_secs(180);
const DASHBOARD: &str = "dashboard --no-browser --port 0";

/// The permissions that docs/observability/live-traffic.md lists for `stat`, `top` and `links`.
const VIEWER: &str = "
apiVersion: v1
kind: ServiceAccount
metadata: {name: viewer, namespace: default}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: list-pods}
rules: [{apiGroups: [''], resources: [pods, namespaces], verbs: [list]}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: forward-ports}
rules: [{apiGroups: [''], resources: [pods/portforward], verbs: [get, create]}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: viewer}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: list-pods}
subjects: [{kind: ServiceAccount, name: viewer, namespace: default}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: viewer, namespace: isthmus-system}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: forward-ports}
subjects: [{kind: ServiceAccount, name: viewer, namespace: default}]
";

#[tokio::test]
async fn the_console_says_what_it_cannot_read_and_shows_the_rest() {
    let scenario = &KindScenario::up(SMALL, KindOptions::default()).await;
    scenario.until(&curl("web", "reviews"), FROM_WEST).await;

    with_restricted_permissions(scenario).await;
    without_an_api_server(scenario).await;
}

async fn with_restricted_permissions(scenario: &KindScenario) {
    step("a user who may only see live traffic");
    let console = console_of_viewer(scenario).await;

    for (path, list, field, expected) in [
        ("/api/traffic?window=900", "edges", "service", "default/reviews"),
        ("/api/links?window=900", "links", "to", "west"),
        ("/api/services", "services", "service", "default/reviews"),
    ] {
        until(&console, path, |it| column(it, "problems", "cluster").is_empty() && has(it, list, field, expected))
            .await;
    }

    let mesh = console.document("/api/mesh").await;
    assert_eq!(mesh["hubAvailable"], false, "{mesh}");
    assert_eq!(column(&mesh, "clusters", "cluster"), ["east", "west"], "{mesh}");
    assert_eq!(column(&mesh, "clusters", "state"), ["unknown", "unknown"], "{mesh}");

    // What the user may not read is reported as missing, and does not look like a clean result.
    for path in ["/api/findings", "/api/hub"] {
        let document = console.document(path).await;
        assert!(["east", "west"].iter().all(|name| has(&document, "problems", "cluster", name)), "{path}: {document}");
    }

    step("an open tap starts when the user gets its permission");
    let mut stream = console.get("/api/tap?cluster=west&namespace=default").await.into_body();
    read_until(&mut stream, "cannot tap default/reviews").await;
    scenario.sh("west create rolebinding viewer --clusterrole forward-ports --serviceaccount default:viewer").await;
    read_until(&mut stream, r#""problems":[]"#).await;
    scenario.sh(&curl("web", "reviews")).await;
    read_until(&mut stream, r#""type":"event""#).await;
}

/// A console with the service account `viewer` in both clusters, and without the hub's credential.
async fn console_of_viewer(scenario: &KindScenario) -> Console {
    for cluster in ["east", "west"] {
        scenario.kubectl_apply(cluster, VIEWER).await;
    }

    let kubeconfig = r#"mkdir -p "$XDG_CONFIG_HOME/viewer"
        copy=$XDG_CONFIG_HOME/viewer/kubeconfig
        cp "$KUBECONFIG" "$copy"
        for cluster in east west; do
          token=$($cluster create token viewer --duration 1h)
          kubectl --kubeconfig "$copy" config set-credentials "viewer-$cluster" --token "$token"
          kubectl --kubeconfig "$copy" config set-context "kind-$cluster" --user "viewer-$cluster"
        done"#;
    scenario.sh(kubeconfig).await;

    let environment =
        r#"export XDG_CONFIG_HOME="$XDG_CONFIG_HOME/viewer"; export KUBECONFIG="$XDG_CONFIG_HOME/kubeconfig""#;
    Console::start(scenario.shell(&format!("{environment}; exec hubctl --context kind-east,kind-west {DASHBOARD}")))
        .await
}

async fn without_an_api_server(scenario: &KindScenario) {
    let start = async || Console::start(scenario.shell(&format!("exec hubctl {DASHBOARD}"))).await;
    let is_whole = |mesh: &Value| {
        column(mesh, "problems", "cluster").is_empty() && column(mesh, "clusters", "state") == ["live", "live"]
    };
    let earlier = start().await;
    until(&earlier, "/api/mesh", is_whole).await;

    step("the API server of west goes");
    let west = scenario.cluster("west");
    let stop = "mv /etc/kubernetes/manifests/kube-apiserver.yaml /root/; pkill -KILL -x kube-apiserver";
    west.on_node(stop).await.expect("it is stopped");
    until(&earlier, "/api/mesh", |mesh| has(mesh, "problems", "cluster", "west")).await;
    scenario.until(&curl("web", "reviews"), FROM_WEST).await;

    for console in [&earlier, &start().await] {
        // The cluster still serves, so it must not look lost. Its lease at the hub may have expired.
        let mesh = until(console, "/api/mesh", |mesh| mesh["clusters"][1]["connected"] == false).await;
        assert!(matches!(column(&mesh, "clusters", "state")[..], ["live", "live" | "stale"]), "{mesh}");

        for (path, list, field, expected) in [
            ("/api/traffic?window=900", "edges", "service", "default/reviews"),
            ("/api/links?window=900", "links", "state", "up"),
            ("/api/services", "services", "service", "default/reviews"),
        ] {
            let is_partial = |it: &Value| column(it, "problems", "cluster") == ["west"];
            until(console, path, |it| is_partial(it) && has(it, list, field, expected)).await;
        }
    }

    step("it returns");
    west.on_node("mv /root/kube-apiserver.yaml /etc/kubernetes/manifests/").await.expect("it is started");
    until(&earlier, "/api/mesh", is_whole).await;
}

/// Waits until a document meets a condition, and returns it.
async fn until(console: &Console, path: &str, is_met: impl Fn(&Value) -> bool) -> Value {
    eventually(path, TIMEOUT, async || {
        let document = console.document(path).await;
        if is_met(&document) { Ok(document) } else { Err(document.to_string()) }
    })
    .await
}

/// Reads server-sent events until they contain a text.
async fn read_until(stream: &mut Incoming, expected: &str) {
    let mut text = String::new();
    let read = async {
        while !text.contains(expected) {
            let frame = stream.frame().await.expect("the stream stays open").expect("a frame");
            text.push_str(&String::from_utf8_lossy(&frame.into_data().expect("data")));
        }
    };

    let outcome = tokio::time::timeout(TIMEOUT, read).await;
    assert!(outcome.is_ok(), "no event contains {expected:?}: {text}");
}

/// One field of each row of a list.
fn column<'a>(document: &'a Value, list: &str, field: &str) -> Vec<&'a str> {
    document[list].as_array().into_iter().flatten().filter_map(|row| row[field].as_str()).collect()
}

fn has(document: &Value, list: &str, field: &str, expected: &str) -> bool {
    column(document, list, field).contains(&expected)
}
