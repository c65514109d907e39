//! `hubctl cluster backup`, and the files that `join-cluster --from-backup` rejects.

use std::io::Write as _;
use std::path::Path;

use flate2::Compression;
use flate2::write::DeflateEncoder;
use identity::{ClusterCa, files};
use k8s_openapi::ByteString;
use mesh::model::TrustDomain;
use serde_json::{Value, json};

use super::api_server::ApiServer;
use super::{hubctl, write_kubeconfig};

fn secret(name: &str, data: &Value) -> Value {
    json!({"metadata": {"name": name, "namespace": "isthmus-system"}, "data": data})
}

/// Serves the member `east`, with these settings or as Helm installs it.
async fn serve_member(home: &Path, settings: Option<Value>) {
    let new_ca = |name: &str| ClusterCa::load_or_create(&home.join(name), &TrustDomain::new(name).unwrap()).unwrap();
    let [ca, hub] = ["east.demo", "hub.demo"].map(new_ca);
    let pem = |ca: &ClusterCa| files::certs_to_pem([ca.root_der()]);
    let membership = json!({
        "mesh_id": "demo", "cluster": "east", "trust_domain": "east.demo", "hub_trust_domain": "hub.demo",
        "hub_roots_pem": pem(&hub), "hub_addresses": ["hub:1"],
    });
    let mut deflated = DeflateEncoder::new(Vec::new(), Compression::fast());
    deflated.write_all(membership.to_string().as_bytes()).unwrap();

    let mut secrets = vec![
        secret("ca", &json!({"ca.crt": ByteString(pem(&ca).into()), "ca.key": ByteString(ca.to_private_pem().into())})),
        secret("agent-state-data-hub", &json!({"content.deflate": ByteString(deflated.finish().unwrap())})),
    ];
    secrets.extend(["agent-state-accepted", "join", "proxy", "registry"].map(|name| secret(name, &json!({}))));

    let mut server = ApiServer::default();
    server.objects.insert("/api/v1/secrets", secrets);
    server.objects.insert("/apis/rbac.authorization.k8s.io/v1/rolebindings", Vec::new());
    server.documents.insert("/api/v1/namespaces/kube-system", json!({"metadata": {"uid": "1"}}));
    if let Some(settings) = settings {
        let record = json!({"cluster": "east", "image": "image", "gateways": {}, "profile": {}, "settings": settings});
        let map = json!({"metadata": {}, "data": {"member.json": record.to_string()}});
        server.documents.insert("/api/v1/namespaces/isthmus-system/configmaps/installation", map);
    }
    write_kubeconfig(home, &server.start().await);
}

async fn back_up(home: &Path) -> (Option<i32>, String, String) {
    let file = home.join("east.backup").display().to_string();
    hubctl(home, &["cluster", "backup", &file, "--context", "kind-east", "-o", "json"]).await
}

/// Returns the error of a join that uses the backup with a hub that has a different root.
async fn join_error(home: &Path) -> String {
    let file = format!("--from-backup={}", home.join("east.backup").display());
    let line =
        ["join-cluster", "east", "--context=kind-east", "--hub=hub:1", "--token=a.b", "--ca-hash=sha256:aa", &file];
    let (code, _, error) = hubctl(home, &line).await;
    assert!(code == Some(1) && error.contains("--from-backup: ") && error.contains("\nhint: "), "{error}");
    error
}

#[tokio::test(flavor = "multi_thread")]
async fn a_backup_has_the_secrets_that_the_settings_name_and_fits_only_its_mesh() {
    let home = tempfile::tempdir().unwrap();
    serve_member(home.path(), Some(json!({"imagePullSecrets": ["registry"], "hubProxySecret": "proxy"}))).await;

    let (code, printed, error) = back_up(home.path()).await;
    assert_eq!(code, Some(0), "{error}");
    let printed: Value = serde_json::from_str(&printed).unwrap();
    assert_eq!(printed["secrets"], json!(["agent-state-accepted", "ca", "proxy", "registry"]));

    assert!(join_error(home.path()).await.contains("whose hub had another root"));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_backup_without_settings_is_not_restored_with_the_defaults() {
    let home = tempfile::tempdir().unwrap();
    serve_member(home.path(), None).await;

    let (code, _, warning) = back_up(home.path()).await;
    assert!(code == Some(0) && warning.contains("keep its Helm values"), "{warning}");
    assert!(join_error(home.path()).await.contains("--helm-values"));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_cluster_that_is_no_member_does_not_replace_a_backup() {
    let home = tempfile::tempdir().unwrap();
    let empty = ApiServer { objects: [("/api/v1/secrets", Vec::new())].into(), ..ApiServer::default() };
    write_kubeconfig(home.path(), &empty.start().await);
    std::fs::write(home.path().join("east.backup"), "earlier").unwrap();

    let (code, _, error) = back_up(home.path()).await;
    assert!(code == Some(1) && error.contains("not a member"), "{error}");
    assert_eq!(std::fs::read_to_string(home.path().join("east.backup")).unwrap(), "earlier");
}
