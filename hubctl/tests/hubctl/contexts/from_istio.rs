//! `hubctl analyze --from-istio` with a cluster that has only Istio.

use serde_json::{Value, json};

use super::api_server::ApiServer;
use super::{hubctl, write_kubeconfig};

/// `bank` has an EnvoyFilter, which only an older version serves. `shop` has more pods than one response holds.
fn cluster() -> ApiServer {
    let version = |name: &str| json!({"groupVersion": format!("networking.istio.io/{name}"), "version": name});
    let group = json!({"name": "networking.istio.io", "versions": [version("v1"), version("v1alpha3")]});
    let kinds = ["envoyfilters", "envoyfilters/status"].map(|name| json!({"name": name, "kind": "EnvoyFilter"}));
    let named = |namespace: &str, name: &str| json!({"namespace": namespace, "name": name});
    let sidecar = json!({"containers": [{"name": "istio-proxy"}]});
    let pod = |number| json!({"metadata": named("shop", &format!("web-{number}")), "spec": sidecar});
    let documents = [
        ("/apis", json!({"groups": [group]})),
        ("/apis/networking.istio.io/v1", json!({"resources": []})),
        ("/apis/networking.istio.io/v1alpha3", json!({"resources": kinds})),
    ];
    let objects = [
        ("/api/v1/namespaces", Vec::new()),
        ("/api/v1/services", Vec::new()),
        ("/api/v1/pods", (0..501).map(pod).collect()),
        ("/api/v1/configmaps", vec![json!({"metadata": named("istio-system", "istio"), "data": {"mesh": "{}"}})]),
        ("/apis/networking.k8s.io/v1/ingresses", Vec::new()),
        ("/apis/networking.istio.io/v1alpha3/envoyfilters", vec![json!({"metadata": named("bank", "lua")})]),
    ];
    ApiServer { documents: documents.into(), objects: objects.into(), ..ApiServer::default() }
}

async fn analyze(server: &str, options: &[&str]) -> (Option<i32>, String, String) {
    let home = tempfile::tempdir().expect("a directory");
    write_kubeconfig(home.path(), server);
    hubctl(home.path(), &[&["analyze", "--from-istio", "--context", "kind-east"], options].concat()).await
}

#[tokio::test(flavor = "multi_thread")]
async fn each_namespace_gets_a_verdict() {
    let server = cluster().start().await;
    let (code, stdout, stderr) = analyze(&server, &[]).await;
    assert_eq!(code, Some(1), "{stderr}");
    let words = stdout.split_whitespace().collect::<Vec<_>>().join(" ");
    for expected in
        ["Error [ISM0030] (EnvoyFilter bank/lua)", "bank blocked 0 default 0 EnvoyFilter bank/lua", "shop can move 501"]
    {
        assert!(words.contains(expected), "{stdout}{stderr}");
    }

    let (code, stdout, stderr) = analyze(&server, &["-n", "shop", "-o", "json"]).await;
    assert_eq!(code, Some(0), "{stderr}");
    let shop = json!({
        "name": "shop", "verdict": "can-move", "proxies": 501, "revisions": ["default"], "blocked_by": [], "warnings": 0,
    });
    let report: Value = serde_json::from_str(&stdout).expect("JSON");
    assert_eq!(report, json!({"namespaces": [shop], "findings": [], "unlisted": []}));

    let (code, _, stderr) = analyze(&server, &["-n", "shpo"]).await;
    assert!(code == Some(1) && stderr.contains("has no namespace"), "{stderr}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_kind_that_cannot_be_listed_or_discovered_leaves_the_verdict_unknown() {
    for (server, resource) in [
        (cluster().start_allowing(|path| !path.ends_with("envoyfilters")).await, "envoyfilters.networking.istio.io"),
        (cluster().start_allowing(|path| !path.ends_with("v1alpha3")).await, "networking.istio.io"),
    ] {
        let (code, stdout, stderr) = analyze(&server, &["-n", "shop", "-o", "json"]).await;
        assert_eq!(code, Some(1), "{stderr}");
        let report: Value = serde_json::from_str(&stdout).expect("JSON");
        assert_eq!([&report["namespaces"][0]["verdict"], &report["unlisted"][0]["resource"]], ["unknown", resource]);
    }
}
