//! Keeps the ConfigMap `isthmus-proxy`, with which the proxies of a namespace start: in `isthmus-system`, and wherever pods
//! have sidecars or get them.
//!
//! It is never deleted: a pod that has a sidecar does not start without it, whatever became of the namespace's label.

mod meshed_pods;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use backoff::Backoff;
use futures_util::FutureExt as _;
use identity::bootstrap::CredentialFile;
use k8s_openapi::api::core::v1::{ConfigMap, Namespace, Pod};
use kube::api::{ObjectMeta, PartialObjectMeta, Patch, PatchParams};
use kube::runtime::reflector::{Store, reflector, store};
use kube::runtime::{WatchStreamExt as _, watcher};
use kube::{Api, ResourceExt as _};
use mesh::CollectTree as _;
use mesh::model::{ClusterName, SYSTEM_NAMESPACE};
use tokio::time::Instant;
use tokio_stream::{Stream, StreamExt as _};
use tokio_util::sync::CancellationToken;

use crate::trust::authority::Authority;
use meshed_pods::MeshedPods;

/// Name of the ConfigMap that holds the proxy configuration.
pub(crate) const NAME: &str = "isthmus-proxy";
/// Owner of the fields that the agent applies.
const FIELD_MANAGER: &str = "isthmus-agent";
/// The labels of namespaces whose pods get sidecars.
const INJECTION_LABELS: [&str; 2] = ["istio-injection", "isthmus.dev/injection"];
/// The label of pods that have one.
const MESHED: &str = "isthmus.dev/meshed=true";
/// Delays after the API server rejected a write or did not answer.
const BACKOFF: Backoff = Backoff::new(Duration::from_secs(1), Duration::from_secs(60));

/// The files of the ConfigMap.
pub(crate) fn proxy_files(cluster: &ClusterName, authority: &Authority) -> BTreeMap<String, String> {
    let credential = CredentialFile {
        workload: None,
        secret: None,
        token_file: Some("/var/run/secrets/isthmus/token".into()),
        cluster: cluster.clone(),
        trust_domain: authority.ca.trust_domain().clone(),
        roots_pem: authority.roots_pem(),
        ca_addresses: vec![format!("agent.{SYSTEM_NAMESPACE}.svc:15012")],
        discovery_addresses: vec![format!("agent.{SYSTEM_NAMESPACE}.svc:15010")],
    };
    // It is texts and lists of texts, which always serialise.
    let credential = serde_json::to_string_pretty(&credential).unwrap_or_default();
    let mut files = BTreeMap::from([
        ("credential.json".to_owned(), credential + "\n"),
        ("sidecar.yaml".to_owned(), injection::SIDECAR_CONFIG.to_owned()),
        (injection::GATEWAY_CONFIG_KEY.to_owned(), injection::GATEWAY_CONFIG.to_owned()),
    ]);
    files.extend(super::cluster_domain::detected().map(|domain| (injection::CLUSTER_DOMAIN_KEY.to_owned(), domain)));
    files
}

/// Writes the files wherever they are needed and differ, until shutdown.
pub(crate) async fn run(client: kube::Client, files: BTreeMap<String, String>, shutdown: CancellationToken) {
    let (namespaces, namespace_changes) = follow_namespaces(client.clone());
    let (mut pods, meshed) = (MeshedPods::default(), watcher::Config::default().labels(MESHED));
    let pod_events = watcher(Api::<PartialObjectMeta<Pod>>::all(client.clone()), meshed).default_backoff();
    let mut pod_events = std::pin::pin!(pod_events);
    let (maps, map_writer) = store::<ConfigMap>();
    let named = watcher::Config::default().fields(&format!("metadata.name={NAME}"));
    let map_changes = watcher(Api::all(client.clone()), named).default_backoff();
    let map_changes = reflector(map_writer, map_changes).map(|event| event.map(drop));
    let mut changes = std::pin::pin!(namespace_changes.merge(map_changes));
    let mut failures = BTreeMap::new();
    loop {
        // Before the first list is complete, every ConfigMap would seem to be missing.
        if maps.wait_until_ready().now_or_never().is_some() {
            let outdated = outdated(&namespaces.state(), &pods, &maps.state(), &files);
            write(&client, &outdated, &files, &mut failures).await;
        }
        let retry = failures.values().map(|failure: &Failure| failure.not_before).min();
        let change = tokio::select! {
            () = shutdown.cancelled() => return,
            () = sleep_until(retry) => continue,
            change = changes.next() => change,
            change = next_namespaces(&mut pods, &mut pod_events) => change,
        };
        match change {
            None => return,
            Some(Ok(())) => {}
            Some(Err(error)) => tracing::warn!(error = &error as &dyn std::error::Error, "a watch for {NAME} failed"),
        }
    }
}

/// Applies events until other namespaces may have meshed pods, or the watch fails. `None` if it has ended.
async fn next_namespaces(
    pods: &mut MeshedPods,
    events: &mut (impl Stream<Item = watcher::Result<watcher::Event<PartialObjectMeta<Pod>>>> + Unpin),
) -> Option<watcher::Result<()>> {
    loop {
        let is_news = events.next().await?.map(|event| pods.handle_event(event));
        if !matches!(is_news, Ok(false)) {
            return Some(is_news.map(drop));
        }
    }
}

/// A namespace whose ConfigMap could not be written. It holds up no other.
struct Failure {
    backoff: Backoff,
    not_before: Instant,
}

async fn write(
    client: &kube::Client,
    outdated: &BTreeSet<String>,
    files: &BTreeMap<String, String>,
    failures: &mut BTreeMap<String, Failure>,
) {
    failures.retain(|namespace, _| outdated.contains(namespace));
    for namespace in outdated {
        if failures.get(namespace).is_some_and(|failure| failure.not_before > Instant::now()) {
            continue;
        }
        match apply(client, namespace, files).await {
            Ok(()) => {
                tracing::info!(namespace, "wrote the proxy configuration");
                failures.remove(namespace);
            }
            Err(error) => {
                tracing::warn!(namespace, error = &error as &dyn std::error::Error, "failed to write {NAME}");
                let new = || Failure { backoff: BACKOFF, not_before: Instant::now() };
                let failure = failures.entry(namespace.clone()).or_insert_with(new);
                failure.not_before = Instant::now() + failure.backoff.next_delay(&mut rand::rng());
            }
        }
    }
}

async fn apply(client: &kube::Client, namespace: &str, files: &BTreeMap<String, String>) -> kube::Result<()> {
    let labels = [("app.kubernetes.io/part-of", "isthmus"), ("app.kubernetes.io/managed-by", FIELD_MANAGER)];
    let labels = labels.map(|(key, value)| (key.to_owned(), value.to_owned()));
    let metadata = ObjectMeta { name: Some(NAME.to_owned()), labels: Some(labels.into()), ..ObjectMeta::default() };
    let map = ConfigMap { metadata, data: Some(files.clone()), ..ConfigMap::default() };
    let maps: Api<ConfigMap> = Api::namespaced(client.clone(), namespace);
    maps.patch(NAME, &PatchParams::apply(FIELD_MANAGER).force(), &Patch::Apply(&map)).await.map(drop)
}

async fn sleep_until(time: Option<Instant>) {
    match time {
        Some(time) => tokio::time::sleep_until(time).await,
        None => std::future::pending().await,
    }
}

/// The namespaces whose ConfigMap is missing or differs.
fn outdated(
    namespaces: &[Arc<PartialObjectMeta<Namespace>>],
    meshed_pods: &MeshedPods,
    maps: &[Arc<ConfigMap>],
    files: &BTreeMap<String, String>,
) -> BTreeSet<String> {
    let is_needed = |namespace: &PartialObjectMeta<Namespace>| {
        let is_injected = |label: &str| namespace.labels().get(label).is_some_and(|value| value == "enabled");
        let name = namespace.name_any();
        // Nothing can be created in one that is being deleted.
        namespace.metadata.deletion_timestamp.is_none()
            && (name == SYSTEM_NAMESPACE || meshed_pods.are_in(&name) || INJECTION_LABELS.into_iter().any(is_injected))
    };
    let current = maps.iter().filter(|map| map.data.as_ref() == Some(files)).filter_map(|map| map.namespace());
    let current: BTreeSet<String> = current.collect_tree();
    let needed = namespaces.iter().filter(|namespace| is_needed(namespace)).map(|namespace| namespace.name_any());
    needed.filter(|name| !current.contains(name)).collect_tree()
}

/// Follows the metadata of namespaces: what there is, and when it changes.
fn follow_namespaces(
    client: kube::Client,
) -> (Store<PartialObjectMeta<Namespace>>, impl Stream<Item = Result<(), watcher::Error>>) {
    let (objects, writer) = store();
    // Labels are all that is read.
    let reduce = |object: &mut PartialObjectMeta<Namespace>| {
        object.metadata.managed_fields = None;
        object.metadata.annotations = None;
    };
    let changes = watcher(Api::all(client), watcher::Config::default()).default_backoff().modify(reduce);
    (objects, reflector(writer, changes).map(|event| event.map(drop)))
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::kubernetes::testing::ApiServer;

    fn files() -> BTreeMap<String, String> {
        let directory = tempfile::tempdir().expect("a directory");
        let ca = identity::ClusterCa::create(directory.path(), &"east.demo".parse().expect("valid")).expect("a CA");
        proxy_files(&"east".parse().expect("valid"), &Authority::new(ca))
    }

    #[test]
    fn a_proxy_of_any_pod_can_start_with_the_files() {
        let files = files();
        let credential: CredentialFile = serde_json::from_str(&files["credential.json"]).expect("a credential");
        assert_eq!((credential.workload, credential.secret), (None, None));
        assert_eq!(credential.ca_addresses, ["agent.isthmus-system.svc:15012"]);
        let domain = credential.trust_domain;
        identity::TrustBundle::from_pem(domain, 0, &credential.roots_pem).expect("the roots of the cluster");
    }

    #[tokio::test]
    async fn the_config_map_is_wherever_sidecars_are_or_will_be_and_stays_there() {
        let server = ApiServer::default();
        let namespace = |name: &str, labels: Value| {
            server.put(&format!("namespaces/{name}"), json!({"metadata": {"labels": labels}}));
        };
        namespace("isthmus-system", json!({}));
        namespace("shop", json!({"istio-injection": "enabled"}));
        namespace("ours", json!({"isthmus.dev/injection": "enabled"}));
        namespace("off", json!({"istio-injection": "disabled"}));
        namespace("single", json!({}));
        server.put("pods/off/web-0", json!({"metadata": {"labels": {"app": "web"}}}));
        server.put("pods/single/web-0", json!({"metadata": {"labels": {"isthmus.dev/meshed": "true"}}}));
        let (files, shutdown) = (files(), CancellationToken::new());
        let running = telemetry::spawn(run(server.client(), files.clone(), shutdown.clone()));

        let map = |namespace: &str| format!("configmaps/{namespace}/{NAME}");
        let is_current = |server: &ApiServer, namespace: &str| {
            server.object(&map(namespace)).is_some_and(|map| map["data"] == json!(files))
        };
        let everywhere = ["isthmus-system", "shop", "ours", "single"];
        server.wait_until(|server| everywhere.iter().all(|namespace| is_current(server, namespace))).await;
        assert_eq!(server.object(&map("off")), None);

        // Somebody edits one, deletes another, and labels a namespace.
        server.put(&map("shop"), json!({"data": {}}));
        server.put(&map("ours"), Value::Null);
        namespace("off", json!({"istio-injection": "enabled"}));
        server.wait_until(|server| ["shop", "ours", "off"].iter().all(|name| is_current(server, name))).await;
        // A pod that is there may start again.
        namespace("off", json!({}));
        namespace("new", json!({"istio-injection": "enabled"}));
        server.wait_until(|server| is_current(server, "new")).await;
        assert!(is_current(&server, "off"));
        shutdown.cancel();
        running.await.expect("it ends");
    }
}
