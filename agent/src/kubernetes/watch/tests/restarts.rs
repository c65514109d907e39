//! A typo in a working policy, and then an agent that starts.

use std::path::Path;

use config::resolve::lost::Losses;

use super::*;
use crate::leadership::Leadership;

const POLICIES: &str = "/apis/security.istio.io/v1/authorizationpolicies";
const POLICY: &str = "AuthorizationPolicy shop/a";

fn policy(uid: &str, field: &str) -> Value {
    let spec =
        json!({"selector": {"matchLabels": {"app": "pay"}}, "rules": [{"to": [{"operation": {field: ["/a"]}}]}]});
    json!({"metadata": {"name": "a", "namespace": "shop", "uid": uid}, "spec": spec})
}

fn server() -> ApiServer {
    let server = ApiServer::default();
    server.set(DEFINITIONS, definition("authorizationpolicies", "security.istio.io", &["v1"]));
    server.set(POLICIES, policy("1", "paths"));
    server
}

/// The source of a sole agent, and what it has stored.
fn agent(server: &ApiServer, state: &Path) -> (Running, watch::Receiver<Arc<LastValid>>) {
    let path = state.join("last-valid.json");
    let (stored, record) = watch::channel(Arc::new(last_valid_files::load(&path)));
    let source = start_with(server.clone(), record.clone());
    telemetry::spawn(last_valid_files::keep(path, source.objects.clone(), Leadership::sole(), stored));
    (source, record)
}

#[tokio::test(start_paused = true)]
async fn the_last_valid_content_survives_restarts_even_if_no_agent_saw_the_typo() {
    let (server, state) = (server(), tempfile::tempdir().expect("a directory"));
    let (mut first, mut record) = agent(&server, state.path());
    let original = first.until_names(&[POLICY]).await.inventory.clone();
    record.changed().await.expect("stored");
    server.set(POLICIES, policy("1", "notPaths"));
    let valid = first.until("edited", |objects| objects.inventory != original).await.inventory.clone();
    record.wait_for(|it| it.recent.objects.len() == 1).await.expect("stored");
    drop(first);
    server.set(POLICIES, policy("1", "path"));
    for _ in 0..2 {
        let (mut next, _) = agent(&server, state.path());
        let objects = next.until("complete", |objects| objects.inventory.is_some()).await;
        assert_eq!(objects.inventory, valid);
        assert!(error(&objects, "authorizationpolicies/shop/a").is_some_and(|why| why.contains("operation.path")));
        tokio::time::sleep(Duration::from_secs(10)).await;
    }
    server.set(POLICIES, policy("2", "path"));
    let objects = agent(&server, state.path()).0.until_names(&[]).await;
    assert_eq!(objects.inventory.as_ref().expect("complete").lost, [], "another object of that name");
}

#[tokio::test(start_paused = true)]
async fn an_object_that_was_replaced_unseen_does_not_inherit_the_content() {
    let mut source = start_on(server());
    source.until_names(&[POLICY]).await;
    source.server.set(POLICIES, policy("2", "path"));
    source.until_names(&[]).await;
}

#[tokio::test(start_paused = true)]
async fn without_a_stored_content_only_the_selected_workloads_are_closed() {
    let server = server();
    let mut broken = policy("1", "path");
    broken["status"] = json!({"conditions": [{"type": "Programmed", "status": "True"}]});
    server.set(POLICIES, broken);
    for app in ["pay", "web"] {
        let metadata = json!({"name": app, "namespace": "shop", "labels": {"app": app, "isthmus.dev/meshed": "true"}});
        server.set("/api/v1/pods", json!({"metadata": metadata, "spec": {"containers": []}}));
    }
    let inventory = start_on(server).until_names(&[]).await.inventory.clone().expect("complete");
    let local = config::local::build(&inventory.to_inventory(), &"east.demo".parse().expect("a trust domain"));
    let guarded = &Losses::new(&inventory, &local).all[0].1.guarded;
    assert!(guarded.contains("shop/pay") && !guarded.contains("shop/web"), "{guarded:?}");
}

/// The keys of the substitutes in effect.
fn substitutes(objects: &Objects) -> Vec<String> {
    let all = objects.inventory.iter().flat_map(|inventory| inventory.all_manifests());
    all.filter(|it| config::is_substitute(it)).map(|it| it.key().to_string()).collect()
}

#[tokio::test(start_paused = true)]
async fn a_restriction_that_was_never_valid_has_a_substitute_until_it_is_fixed_or_deleted() {
    const TOKENS: &str = "/apis/security.istio.io/v1/requestauthentications";
    let server = server();
    server.set(DEFINITIONS, definition("requestauthentications", "security.istio.io", &["v1"]));
    server.set(POLICIES, policy("1", "path"));
    let mut source = start_on(server.clone());
    source.until("closed", |objects| substitutes(objects) == [POLICY]).await;

    server.set(TOKENS, json!({"metadata": {"name": "b", "namespace": "shop"}, "spec": {"jwtRules": 7}}));
    let both = source.until("closed", |objects| substitutes(objects).len() == 2).await;
    assert_eq!(both.status.iter().filter(|line| line.is_rejected).count(), 2);

    server.set(POLICIES, policy("1", "paths"));
    server.delete(TOKENS, "shop/b");
    source.until("open", |objects| substitutes(objects).is_empty() && manifests(objects) == [POLICY]).await;
}

#[tokio::test(start_paused = true)]
async fn the_last_valid_mesh_config_survives_a_restart() {
    const MAPS: &str = "/api/v1/configmaps";
    let mesh_config = |uid: &str, text: &str| json!({"metadata": {"name": "istio", "namespace": "istio-system", "uid": uid}, "data": {"mesh": text}});
    let server = ApiServer::default();
    let state = tempfile::tempdir().expect("a directory");
    server.set(MAPS, mesh_config("1", "rootNamespace: root"));
    let (mut first, mut record) = agent(&server, state.path());
    let valid = first.until_names(&["ConfigMap istio-system/istio"]).await.inventory.clone();
    record.changed().await.expect("stored");
    drop(first);

    server.set(MAPS, mesh_config("1", "a: ["));
    let (mut next, _) = agent(&server, state.path());
    let objects = next.until("complete", |objects| objects.inventory.is_some()).await;
    assert_eq!(objects.inventory, valid);
    assert!(error(&objects, "configmaps/istio-system/istio").is_some_and(|why| why.contains("not valid YAML")));

    server.set(MAPS, mesh_config("2", "a: ["));
    next.until("replaced", |objects| substitutes(objects) == ["ConfigMap istio-system/istio"]).await;
}
