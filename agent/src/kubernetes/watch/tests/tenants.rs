//! No object of a namespace keeps the source from becoming complete, or makes it use more than its share.

use super::*;

const RULES: &str = "/apis/networking.istio.io/v1/destinationrules";

/// A server with one DestinationRule that names these Secrets.
fn with_rule<S: AsRef<str>>(names: impl IntoIterator<Item = S>) -> ApiServer {
    let server = ApiServer::default();
    server.set(DEFINITIONS, definition("destinationrules", "networking.istio.io", &["v1"]));
    server.set(RULES, rule(names));
    server
}

fn rule<S: AsRef<str>>(names: impl IntoIterator<Item = S>) -> Value {
    let subset = |(index, name): (usize, S)| {
        let tls = json!({"mode": "MUTUAL", "credentialName": name.as_ref()});
        json!({"name": format!("s{index}"), "trafficPolicy": {"tls": tls}})
    };
    let subsets: Vec<_> = names.into_iter().enumerate().map(subset).collect();
    json!({"metadata": {"name": "db", "namespace": "shop"}, "spec": {"host": "db.example.com", "subsets": subsets}})
}

fn secret(name: &str, content: &str) -> Value {
    json!({"metadata": {"name": name, "namespace": "shop", "labels": {"content": content}}, "data": {"cert": "b25l"}})
}

fn has_secret(objects: &Objects, content: &str) -> bool {
    let mut all = objects.inventory.iter().flat_map(|inventory| inventory.all_manifests());
    all.any(|it| it.metadata().labels.as_ref().is_some_and(|labels| labels["content"] == content))
}

fn secret_requests(server: &ApiServer) -> usize {
    server.requests().iter().filter(|request| request.contains("/secrets")).count()
}

#[tokio::test(start_paused = true)]
async fn a_name_that_no_secret_can_have_is_never_sent_to_the_server() {
    let names = ["db-client,db-ca", "../configmaps/a", "a?watch=true", "a b", "a=b", "é", &"a".repeat(254)];
    let mut source = start_on(with_rule(names));
    source.until_names(&["DestinationRule shop/db"]).await;
    assert_eq!(secret_requests(&source.server), 0);
}

#[tokio::test(start_paused = true)]
async fn many_names_take_one_watch_for_each_namespace_and_follow_the_server() {
    let names = || (0..500).map(|index| format!("db-{index}"));
    let server = with_rule(names());
    server.set(SECRETS, secret("db-7", "first"));
    server.set(SECRETS, secret("unnamed", "other"));
    let mut source = start_on(server);
    source.until_names(&["Secret shop/db-7", "DestinationRule shop/db"]).await;
    source.server.set(SECRETS, secret("db-7", "second"));
    source.until("changed", |objects| has_secret(objects, "second")).await;
    // The rule's namespace and the root namespace: a list and a watch each, and the two versions.
    assert_eq!((source.server.watches(SECRETS), secret_requests(&source.server)), (2, 6));

    source.server.set(RULES, rule(names().chain(["unnamed".to_owned()])));
    source.server.delete(SECRETS, "shop/db-7");
    source.until_names(&["Secret shop/unnamed", "DestinationRule shop/db"]).await;
    source.server.delete(RULES, "shop/db");
    source.until_names(&[]).await;
    tokio::time::sleep(Duration::from_secs(1)).await;
    assert_eq!(source.server.watches(SECRETS), 0);
}

#[tokio::test(start_paused = true)]
async fn a_single_granted_secret_is_followed_among_many_forbidden_names() {
    let server = with_rule((0..1000).map(|index| format!("db-{index}")));
    server.set(SECRETS, secret("db-999", "first"));
    server.forbid(SECRETS, true);
    server.grant("db-999");
    let mut source = start_on(server);
    source.until("read", |objects| has_secret(objects, "first")).await;
    let (began, before) = (Instant::now(), secret_requests(&source.server));
    source.server.set(SECRETS, secret("db-999", "second"));
    let changed = source.until("changed", |objects| has_secret(objects, "second")).await;
    assert!(began.elapsed() < Duration::from_secs(6) && secret_requests(&source.server) - before < 300);
    assert!(changed.lost_since.is_none() && error(&changed, "secrets/shop/db-0").is_some());
}

#[tokio::test(start_paused = true)]
async fn a_secret_of_the_mesh_itself_is_never_read() {
    for is_forbidden in [false, true] {
        let server = with_rule(["own"]);
        let labels = json!({"app.kubernetes.io/part-of": "isthmus"});
        server.set(SECRETS, json!({"metadata": {"name": "own", "namespace": "shop", "labels": labels}}));
        server.forbid(SECRETS, is_forbidden);
        server.grant("own");
        let first = start_on(server).until("complete", |objects| objects.inventory.is_some()).await;
        assert_eq!(manifests(&first), ["DestinationRule shop/db"]);
    }
}

#[tokio::test(start_paused = true)]
async fn a_secret_that_cannot_be_read_delays_the_start_only_briefly() {
    let server = with_rule(["db"]);
    server.set(SECRETS, secret("db", "first"));
    server.fail(SECRETS, true);
    let (began, mut source) = (Instant::now(), start_on(server));
    let first = source.until_names(&["DestinationRule shop/db"]).await;
    assert!(began.elapsed() < Duration::from_secs(20), "{:?}", began.elapsed());
    let lost = |objects: &Objects| objects.inventory.as_ref().expect("complete").lost.len();
    assert_eq!(lost(&first), 2, "proxies keep the one that they have, from either namespace");
    source.server.fail(SECRETS, false);
    source.until("read", |objects| has_secret(objects, "first") && lost(objects) == 0).await;
}

#[tokio::test(start_paused = true)]
async fn managed_fields_that_no_parser_reads_hide_no_object() {
    let deep = (0..200).fold(json!({}), |inner, _| json!({"f:a": inner}));
    let poisoned = |name: &str, entry: &Value| {
        let mut service = service(name);
        service["metadata"]["managedFields"] = json!([entry]);
        service
    };
    for entry in [json!({"fieldsV1": deep}), json!({"time": "9999-12-31T23:59:59Z"})] {
        let server = ApiServer::default();
        server.set(SERVICES, poisoned("listed", &entry));
        let mut source = start_on(server);
        source.until_names(&["Service shop/listed"]).await;
        source.server.set(SERVICES, poisoned("watched", &entry));
        source.until_names(&["Service shop/listed", "Service shop/watched"]).await;
    }
}
