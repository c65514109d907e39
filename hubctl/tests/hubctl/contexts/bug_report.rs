//! `hubctl bug-report` on a cluster that has a marker in every field that can hold a secret. The fleet test
//! `secret_markers` looks for markers in the logs and pages that the report copies.

use std::collections::BTreeMap;
use std::io::Read as _;
use std::path::Path;

use serde_json::{Value, json};

use super::api_server::ApiServer;
use super::{ADMIN, admin, hubctl, write_kubeconfig};

/// Valid base64, so that it can be the data of a Secret.
const MARKER: &str = "sesame00";

fn metadata(namespace: &str, name: &str) -> Value {
    let annotations = json!({"kubectl.kubernetes.io/last-applied-configuration": MARKER, "vendor.example/key": MARKER});
    let labels = json!({"app.kubernetes.io/part-of": "isthmus"});
    json!({"name": name, "namespace": namespace, "labels": labels, "annotations": annotations})
}

fn pod(namespace: &str, name: &str, container_name: &str) -> Value {
    let request = json!({"httpGet": {"port": 80, "path": MARKER, "httpHeaders": [{"name": "key", "value": MARKER}]}});
    let container = |name: &str| {
        json!({
            "name": name, "image": "isthmus:1", "command": [MARKER], "args": [MARKER],
            "env": [{"name": "HTTPS_PROXY", "value": format!("http://mesh:{MARKER}@proxy:3128")}],
            "readinessProbe": request, "lifecycle": {"preStop": {"exec": {"command": [MARKER]}}},
        })
    };
    let volume = json!({"name": "vault", "csi": {"driver": "vault", "volumeAttributes": {"token": MARKER}}});

    json!({
        "metadata": metadata(namespace, name),
        "spec": {"initContainers": [container("vault")], "containers": [container(container_name)], "volumes": [volume]},
    })
}

fn config_maps() -> Vec<Value> {
    let annotated = json!({"annotations": {"key": MARKER}});
    let record = json!({
        "cluster": "east",
        "profile": {
            "meshConfig": {"extensionProviders": [{"opentelemetry": {"http": {"headers": [{"value": MARKER}]}}}]},
            "agent": annotated,
            "edgeGateways": [{"name": "ingress", "pods": annotated, "serviceAnnotations": {"key": MARKER}}],
        },
        "settings": {"hubProxy": format!("http://mesh:{MARKER}@proxy:3128"), "pods": annotated, "gatewayService": annotated},
    });
    let config_map = |name, data: Value| json!({"metadata": metadata("isthmus-system", name), "data": data});

    vec![
        config_map("installation", json!({"member.json": record.to_string()})),
        config_map("agent", json!({"agent.yaml": format!("svid_ttl_seconds: 600\na_later_key: {MARKER}")})),
        config_map("dns", json!({"dns.yaml": format!("forward: [{MARKER}")})),
        config_map("grafana", json!({"grafana.ini": MARKER, "datasources.yaml": format!("name: {MARKER}")})),
    ]
}

async fn cluster() -> ApiServer {
    let agent = pod("isthmus-system", "agent-1", "isthmus-agent");
    let own = metadata("isthmus-system", "agent");
    let workload = json!({"metadata": own, "spec": {"selector": {}, "template": agent}});
    let route = json!({"metadata": metadata("shop", "pay"), "spec": {"http": [{"headers": {"key": MARKER}}]}});
    let definition = json!({
        "metadata": {"name": "virtualservices.networking.istio.io"},
        "spec": {
            "group": "networking.istio.io", "scope": "Namespaced",
            "names": {"kind": "VirtualService", "plural": "virtualservices"},
            "versions": [{"name": "v1", "served": true, "storage": true}],
        },
    });
    let version = json!({
        "major": "1", "minor": "35", "gitVersion": "v1.35.0", "gitCommit": "", "gitTreeState": "", "buildDate": "",
        "goVersion": "", "compiler": "", "platform": "",
    });

    let objects = [
        (
            "/api/v1/pods",
            vec![agent, pod("isthmus-system", "grafana", "grafana"), pod("shop", "pay", "isthmus-sidecar")],
        ),
        ("/apis/apps/v1/deployments", vec![workload.clone()]),
        ("/apis/apps/v1/statefulsets", vec![workload.clone()]),
        ("/apis/apps/v1/daemonsets", vec![workload]),
        ("/api/v1/configmaps", config_maps()),
        ("/api/v1/secrets", vec![json!({"metadata": own, "data": {"ca.key": MARKER}})]),
        ("/api/v1/services", vec![json!({"metadata": own})]),
        ("/api/v1/persistentvolumeclaims", vec![json!({"metadata": own})]),
        ("/api/v1/nodes", vec![json!({"metadata": own})]),
        ("/api/v1/events", vec![json!({"metadata": own, "involvedObject": {}, "message": "cannot pull the image"})]),
        ("/apis/networking.istio.io/v1/virtualservices", vec![route]),
    ];
    let documents = [
        ("/version", version),
        ("/apis/apiextensions.k8s.io/v1/customresourcedefinitions/virtualservices.networking.istio.io", definition),
        ("/api/v1/namespaces/isthmus-system/pods/agent-1/log", json!("the agent is serving")),
        ("/api/v1/namespaces/isthmus-system/pods/grafana/log", json!(MARKER)),
    ];
    let pages = [("/debug/source", json!({"leader": true})), ("/debug/view", json!(MARKER))];
    let ports = [(("agent-1".to_owned(), ADMIN), admin("agent", &pages).await)];
    ApiServer { objects: objects.into(), documents: documents.into(), ports: ports.into() }
}

fn files_in(archive: &Path) -> BTreeMap<String, String> {
    let file = std::fs::File::open(archive).expect("the archive");
    let mut archive = tar::Archive::new(flate2::read::GzDecoder::new(file));

    let mut files = BTreeMap::new();
    for entry in archive.entries().expect("entries") {
        let mut entry = entry.expect("an entry");
        let mut text = String::new();
        entry.read_to_string(&mut text).expect("text");
        files.insert(entry.path().expect("a path").display().to_string(), text);
    }
    files
}

#[tokio::test(flavor = "multi_thread")]
async fn no_secret_marker_reaches_a_bug_report() {
    let home = tempfile::tempdir().expect("a directory");
    write_kubeconfig(home.path(), &cluster().await.start().await);
    let archive = home.path().join("report.tar.gz");

    let file = format!("--file={}", archive.display());
    let (code, _, stderr) = hubctl(home.path(), &["bug-report", "--context=kind-east", "--sidecars=shop", &file]).await;
    assert_eq!(code, Some(0), "{stderr}");

    let files = files_in(&archive);
    for (name, text) in &files {
        assert!(!text.contains(MARKER) && !name.contains("vault"), "{name}: {text}");
    }
    for (name, expected) in [
        ("pods.json", "HTTPS_PROXY"),
        ("deployments.json", "isthmus:1"),
        ("statefulsets.json", "isthmus:1"),
        ("daemonsets.json", "isthmus:1"),
        ("configmaps.json", "extensionProviders"),
        ("configmaps.json", "\"svid_ttl_seconds\": 600"),
        ("secrets.json", "ca.key"),
        ("services.json", "vendor.example/key"),
        ("volume-claims.json", "vendor.example/key"),
        ("nodes.json", "vendor.example/key"),
        ("events.json", "cannot pull the image"),
        ("objects/virtualservices.networking.istio.io.json", "\"pay\""),
        ("sidecars/pods.json", "\"pay\""),
        ("logs/agent-1.isthmus-agent.log", "the agent is serving"),
        ("pages/agent-1/debug-source", "\"leader\":true"),
    ] {
        let text = &files[&format!("isthmus/{name}")];
        assert!(text.contains(expected), "{name} lacks {expected}: {text}");
    }
}
