//! The whole source against an API server in memory, with paused time.

mod api_server;
mod gateway_api;
mod restarts;
mod tenants;

use std::time::Duration;

use serde_json::{Value, json};
use telemetry::Registry;
use tokio_util::sync::CancellationToken;

use super::*;
use api_server::ApiServer;

const DEFINITIONS: &str = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
const SERVICES: &str = "/api/v1/services";
const SECRETS: &str = "/api/v1/secrets";
const GATEWAYS: &str = "/apis/networking.istio.io/v1/gateways";

/// A source that runs until it is dropped.
struct Running {
    server: ApiServer,
    objects: watch::Receiver<Arc<Objects>>,
    hurry: Arc<Notify>,
    registry: Registry,
    _stop: tokio_util::sync::DropGuard,
}

fn start_on(server: ApiServer) -> Running {
    start_with(server, watch::channel(Arc::default()).1)
}

fn start_with(server: ApiServer, last_valid: watch::Receiver<Arc<LastValid>>) -> Running {
    let (objects_tx, objects) = watch::channel(Arc::default());
    let shutdown = CancellationToken::new();
    let registry = Registry::new("agent");
    let metrics = Metrics::register(&registry);
    let hurry = Arc::new(Notify::new());
    let signals = Signals { away_since: watch::channel(None).1, last_valid, hurry: Arc::clone(&hurry) };
    let follow = run(server.client(), objects_tx, signals, metrics);
    telemetry::spawn(shutdown.clone().run_until_cancelled_owned(follow));
    Running { server, objects, hurry, registry, _stop: shutdown.drop_guard() }
}

impl Running {
    /// Waits until the objects are as they should be.
    async fn until(&mut self, what: &str, done: impl Fn(&Objects) -> bool) -> Arc<Objects> {
        let found =
            tokio::time::timeout(Duration::from_secs(600), self.objects.wait_for(|objects| done(objects))).await;
        let found = found.map(|found| found.map(|objects| Arc::clone(&objects)));
        match found {
            Ok(found) => found.expect("the source runs"),
            Err(_) => {
                let objects = self.objects.borrow();
                panic!("not {what}: {:?}, {:#?}", manifests(&objects), objects.status);
            }
        }
    }

    async fn until_names(&mut self, names: &[&str]) -> Arc<Objects> {
        self.until(&format!("{names:?}"), |objects| objects.inventory.is_some() && manifests(objects) == names).await
    }
}

fn manifests(objects: &Objects) -> Vec<String> {
    objects
        .inventory
        .iter()
        .flat_map(|inventory| inventory.all_manifests())
        .filter(|object| !config::is_substitute(object))
        .map(|object| object.key().to_string())
        .collect()
}

fn error<'a>(objects: &'a Objects, file: &str) -> Option<&'a str> {
    objects.status.iter().find(|line| line.file == file)?.error.as_deref()
}

fn service(name: &str) -> Value {
    json!({"metadata": {"name": name, "namespace": "shop"}, "spec": {"clusterIP": "10.96.0.7", "ports": [{"port": 80}]}})
}

fn definition(plural: &str, group: &str, versions: &[&str]) -> Value {
    let versions = versions.iter().map(|name| json!({"name": name, "served": true, "storage": false}));
    json!({
        "metadata": {"name": format!("{plural}.{group}")},
        "spec": {
            "group": group, "scope": "Namespaced", "names": {"kind": "Any", "plural": plural},
            "versions": versions.collect::<Vec<_>>(),
        },
        "status": {"conditions": [{"type": "Established", "status": "True"}]},
    })
}

fn gateway(credential: &str) -> Value {
    let server = json!({
        "port": {"number": 443, "name": "https", "protocol": "HTTPS"}, "hosts": ["a.io"],
        "tls": {"mode": "SIMPLE", "credentialName": credential},
    });
    json!({
        "apiVersion": "networking.istio.io/v1", "kind": "Gateway",
        "metadata": {"name": "web", "namespace": "shop"},
        "spec": {"selector": {"app": "edge"}, "servers": [server]},
    })
}

#[tokio::test(start_paused = true)]
async fn the_newest_objects_do_not_wait_for_the_pace() {
    let mut source = start_on(ApiServer::default());
    source.until_names(&[]).await;
    let newest = Newest { objects: source.objects.clone(), hurry: Arc::clone(&source.hurry) };
    let began = Instant::now();

    source.server.set(SERVICES, service("web"));
    let inventory = newest.inventory().await.expect("an inventory");
    assert_eq!(inventory.all_manifests().count(), 1);
    assert_eq!(newest.inventory().await, Some(inventory), "it also answers without a change");
    assert_eq!(began.elapsed(), Duration::from_millis(20));
}

#[tokio::test(start_paused = true)]
async fn objects_come_once_all_are_listed_and_follow_the_server() {
    let server = ApiServer::default();
    server.set(SERVICES, service("web"));
    server.forbid("/api/v1/nodes", true);
    let mut source = start_on(server);
    let partial = source.until("listed", |objects| objects.status.iter().any(|line| line.objects == 1)).await;
    let partial = match error(&partial, "nodes") {
        Some(_) => partial,
        None => {
            source.until("refused", |objects| error(objects, "nodes").is_some_and(|why| why.contains("hint: "))).await
        }
    };
    assert!(partial.refused.is_empty(), "a kind is no object");
    assert!(partial.inventory.is_none() && partial.lost_since.is_some(), "{partial:#?}");

    source.server.forbid("/api/v1/nodes", false);
    let first = source.until_names(&["Service shop/web"]).await;
    assert_eq!((error(&first, "nodes"), first.lost_since), (None, None));
    source.server.set(SERVICES, service("db"));
    source.until_names(&["Service shop/db", "Service shop/web"]).await;
    source.server.delete(SERVICES, "shop/web");
    source.until_names(&["Service shop/db"]).await;
}

#[tokio::test(start_paused = true)]
async fn while_the_server_is_away_everything_stays_in_force() {
    let server = ApiServer::default();
    server.set(SERVICES, service("web"));
    server.set(SERVICES, service("db"));
    let mut source = start_on(server);
    let before = source.until_names(&["Service shop/db", "Service shop/web"]).await;
    source.server.away(true);
    let lost = source.until("lost", |objects| objects.lost_since.is_some()).await;
    assert!(Arc::ptr_eq(lost.inventory.as_ref().expect("some"), before.inventory.as_ref().expect("some")));
    tokio::time::sleep(Duration::from_secs(3600)).await;
    assert_eq!(manifests(&source.objects.borrow()).len(), 2);
    assert!(!source.registry.encode().contains("isthmus_agent_source_failures_total 0"));

    source.server.delete(SERVICES, "shop/web");
    source.server.away(false);
    source.until_names(&["Service shop/db"]).await;
    source.until("in contact", |objects| objects.lost_since.is_none()).await;
}

#[tokio::test(start_paused = true)]
async fn a_watch_that_is_too_old_begins_again_with_a_list() {
    let server = ApiServer::default();
    server.set(SERVICES, service("web"));
    let mut source = start_on(server);
    source.until_names(&["Service shop/web"]).await;
    source.server.delete(SERVICES, "shop/web");
    source.server.compact();
    source.server.set(SERVICES, service("db"));
    source.until_names(&["Service shop/db"]).await;
}

#[tokio::test(start_paused = true)]
async fn a_kind_is_read_once_its_crd_is_there_in_the_version_that_the_server_prefers() {
    let mut source = start_on(ApiServer::default());
    source.until_names(&[]).await;
    source.server.set(GATEWAYS, gateway("tls"));
    source.server.set(DEFINITIONS, definition("things", "example.com", &["v1"]));
    source.server.set(DEFINITIONS, definition("gateways", "networking.istio.io", &["v1beta1", "v1"]));
    source.until_names(&["Gateway shop/web"]).await;
    let requests = source.server.requests();
    assert!(!requests.iter().any(|request| request.starts_with(&format!("{DEFINITIONS}/things"))), "{requests:#?}");
    assert!(!requests.iter().any(|request| request.contains("istio.io/v1beta1")), "{requests:#?}");
    source.server.delete(DEFINITIONS, "gateways.networking.istio.io");
    source.until_names(&[]).await;
}

#[tokio::test(start_paused = true)]
async fn a_role_from_before_the_telemetry_kind_does_not_stop_the_agent() {
    const TELEMETRIES: &str = "/apis/telemetry.istio.io/v1/telemetries";
    let server = ApiServer::default();
    server.set(SERVICES, service("web"));
    server.set(DEFINITIONS, definition("telemetries", "telemetry.istio.io", &["v1alpha1", "v1"]));
    let metadata = json!({"name": "logs", "namespace": "shop"});
    let telemetry =
        json!({"apiVersion": "telemetry.istio.io/v1", "kind": "Telemetry", "metadata": metadata, "spec": {}});
    server.set(TELEMETRIES, telemetry);
    server.forbid(TELEMETRIES, true);
    let mut source = start_on(server);
    assert_eq!(source.until_names(&["Service shop/web"]).await.lost_since, None);
    source.server.forbid(TELEMETRIES, false);
    source.until_names(&["Service shop/web", "Telemetry shop/logs"]).await;
}

#[tokio::test(start_paused = true)]
async fn a_refused_object_keeps_its_previous_content_and_is_shown() {
    let server = ApiServer::default();
    server.set(DEFINITIONS, definition("gateways", "networking.istio.io", &["v1"]));
    server.set(GATEWAYS, gateway("tls"));
    let mut source = start_on(server);
    let before = source.until_names(&["Gateway shop/web"]).await;
    let mut bad = gateway("tls");
    bad["spec"]["servers"][0]["port"]["number"] = json!(0);
    source.server.set(GATEWAYS, bad);
    let refused = source.until("refused", |objects| error(objects, "gateways/shop/web").is_some()).await;
    let why = error(&refused, "gateways/shop/web").expect("an error");
    assert!(why.contains("Gateway shop/web: spec.servers[0].port.number") && why.contains("hint: "), "{why}");
    assert!(Arc::ptr_eq(refused.inventory.as_ref().expect("some"), before.inventory.as_ref().expect("some")));
    source.server.set(GATEWAYS, gateway("tls"));
    source.until("mended", |objects| error(objects, "gateways/shop/web").is_none()).await;
}

#[tokio::test(start_paused = true)]
async fn secrets_are_read_only_if_the_configuration_names_them() {
    let server = ApiServer::default();
    for name in ["tls", "other"] {
        server.set(SECRETS, json!({"metadata": {"name": name, "namespace": "ingress"}, "data": {"cert": "b25l"}}));
    }
    let pod = json!({"metadata": {"name": "edge-1", "namespace": "ingress", "labels": {"app": "edge", "isthmus.dev/meshed": "true"}}, "spec": {"containers": []}});
    server.set("/api/v1/pods", pod);
    server.set(DEFINITIONS, definition("gateways", "networking.istio.io", &["v1"]));
    server.set(GATEWAYS, gateway("tls"));
    let mut source = start_on(server);
    // The first inventory has it already: no handshake fails because the agent started again.
    let first = source.until("complete", |objects| objects.inventory.is_some()).await;
    assert_eq!(manifests(&first), ["Secret ingress/tls", "Gateway shop/web"]);

    source.server.forbid(SECRETS, true);
    source.server.set(GATEWAYS, gateway("other"));
    let denied = source
        .until("denied", |objects| error(objects, "secrets/ingress/other").is_some_and(|why| why.contains("forbidden")))
        .await;
    assert_eq!((manifests(&denied), denied.lost_since), (vec!["Gateway shop/web".to_owned()], None));
}

#[tokio::test(start_paused = true)]
async fn a_burst_is_one_update() {
    let mut source = start_on(ApiServer::default());
    source.until_names(&[]).await;
    tokio::time::sleep(Duration::from_secs(1)).await;
    source.objects.mark_unchanged();
    let before = Instant::now();
    (0..100).for_each(|index| source.server.set(SERVICES, service(&format!("web-{index}"))));
    source.objects.changed().await.expect("the source runs");
    assert!(before.elapsed() <= Duration::from_millis(50), "{:?}", before.elapsed());
    assert_eq!(manifests(&source.objects.borrow_and_update()).len(), 100);
    assert!(
        tokio::time::timeout(Duration::from_secs(60), source.objects.changed()).await.is_err(),
        "nothing else changed"
    );
}

#[tokio::test(start_paused = true)]
async fn a_refused_object_is_lost_if_an_earlier_agent_had_it_in_force() {
    const POLICIES: &str = "/apis/security.istio.io/v1/authorizationpolicies";
    let policy = |action: &str, programmed: &str, message: &str| {
        let status = json!({"conditions": [{"type": "Programmed", "status": programmed, "message": message}]});
        json!({"metadata": {"name": "a", "namespace": "shop"}, "spec": {"action": action, "rules": [{}]}, "status": status})
    };
    let start_with = |policy| {
        let server = ApiServer::default();
        server.set(DEFINITIONS, definition("authorizationpolicies", "security.istio.io", &["v1"]));
        server.set(POLICIES, policy);
        start_on(server)
    };
    let lost = |objects: &Objects| objects.inventory.as_ref().expect("complete").lost.len();
    assert_eq!(lost(&*start_with(policy("BLOCK", "False", "no")).until_names(&[]).await), 0, "it never was in force");

    let upgraded = start_with(policy("BLOCK", "True", "")).until_names(&[]).await;
    assert_eq!(lost(&upgraded), 1);
    let written = error(&upgraded, "authorizationpolicies/shop/a").expect("it is named");
    let mut next = start_with(policy("BLOCK", "False", written));
    assert_eq!(lost(&*next.until_names(&[]).await), 1, "the condition tells the next agent");
    next.server.set(POLICIES, policy("DENY", "False", written));
    assert_eq!(lost(&*next.until_names(&["AuthorizationPolicy shop/a"]).await), 0);
}
