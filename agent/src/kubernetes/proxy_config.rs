//! Keeps the ConfigMap `isthmus-proxy`, with which the proxies of a namespace start: in `isthmus-system`, and wherever pods
//! have sidecars or get them.
//!
//! It is never deleted: a pod that has a sidecar does not start without it, whatever became of the namespace's label.

mod meshed_pods;

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::fmt::Debug;
use std::future::ready;
use std::sync::Arc;
use std::time::Duration;

use futures_util::{FutureExt as _, Stream, StreamExt as _, TryStreamExt as _, stream};
use identity::bootstrap::CredentialFile;
use k8s_openapi::api::core::v1::{ConfigMap, Namespace, Pod};
use kube::api::{ObjectMeta, PartialObjectMeta, Patch, PatchParams};
use kube::runtime::controller::{self, Action, applier};
use kube::runtime::reflector::{ObjectRef, Store, reflector, store};
use kube::runtime::watcher::Event;
use kube::runtime::{WatchStreamExt as _, watcher};
use kube::{Api, Resource, ResourceExt as _};
use mesh::model::{ClusterName, SYSTEM_NAMESPACE};
use parking_lot::Mutex;
use serde::de::DeserializeOwned;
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
/// The delay after the API server has rejected a write, or has not answered.
const RETRY: Duration = Duration::from_secs(10);
/// The most writes in flight.
const WRITES_MAX: u16 = 4;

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

/// Writes the files wherever they are needed and differ, until shutdown. An event makes only its own namespace due.
pub(crate) async fn run(client: kube::Client, files: BTreeMap<String, String>, shutdown: CancellationToken) {
    let (namespaces, namespace_writer) = store();
    let (maps, map_writer) = store();
    let cluster = Arc::new(Cluster { client: client.clone(), files, namespaces, maps, pods: Mutex::default() });

    let namespace_events = watch(&client, watcher::Config::default()).modify(keep_only_labels);
    let of_namespaces = reflector(namespace_writer, namespace_events)
        .map_ok(|event| cluster.due_after(&event, |namespace| Some(namespace.name_any())));
    let map_events = watch(&client, watcher::Config::default().fields(&format!("metadata.name={NAME}")));
    let of_maps = reflector(map_writer, map_events).map_ok(|event| cluster.due_after(&event, ConfigMap::namespace));
    let of_pods = watch::<PartialObjectMeta<Pod>>(&client, watcher::Config::default().labels(MESHED))
        .map_ok(|event| cluster.pods.lock().handle_event(event));

    let queue = stream::select(of_namespaces, stream::select(of_maps, of_pods))
        .inspect_err(|error| tracing::warn!(error = error as &dyn std::error::Error, "a watch for {NAME} failed"))
        .flat_map(|due| stream::iter(due.unwrap_or_default()))
        .map(|namespace| Ok::<_, Infallible>(ObjectRef::new(&namespace)));
    let writes = applier(
        |namespace, cluster| Box::pin(reconcile(namespace, cluster)),
        |_, _, _| Action::requeue(RETRY),
        Arc::clone(&cluster),
        cluster.namespaces.clone(),
        queue,
        controller::Config::default().concurrency(WRITES_MAX),
    );

    shutdown.run_until_cancelled(writes.for_each(|_| ready(()))).await;
}

/// What the watches have seen.
struct Cluster {
    client: kube::Client,
    files: BTreeMap<String, String>,
    namespaces: Store<PartialObjectMeta<Namespace>>,
    maps: Store<ConfigMap>,
    pods: Mutex<MeshedPods>,
}

impl Cluster {
    /// The namespaces to look at after an event. A new list does not say what was deleted, so all are due after it.
    fn due_after<K>(&self, event: &Event<K>, namespace_of: impl Fn(&K) -> Option<String>) -> Vec<String> {
        match event {
            Event::Init | Event::InitApply(_) => Vec::new(),
            Event::InitDone => self.namespaces.state().iter().map(|namespace| namespace.name_any()).collect(),
            Event::Apply(object) | Event::Delete(object) => Vec::from_iter(namespace_of(object)),
        }
    }

    /// Whether the ConfigMap of a namespace is needed, and is missing or differs.
    fn is_outdated(&self, namespace: &PartialObjectMeta<Namespace>) -> bool {
        let name = namespace.name_any();
        let is_injected = |label: &str| namespace.labels().get(label).is_some_and(|value| value == "enabled");
        let has_sidecars = self.pods.lock().are_in(&name) || INJECTION_LABELS.into_iter().any(is_injected);
        let map = self.maps.get(&ObjectRef::new(NAME).within(&name));

        // Nothing can be created in a namespace that is being deleted.
        namespace.metadata.deletion_timestamp.is_none()
            && (name == SYSTEM_NAMESPACE || has_sidecars)
            && map.is_none_or(|map| map.data.as_ref() != Some(&self.files))
    }
}

async fn reconcile(namespace: Arc<PartialObjectMeta<Namespace>>, cluster: Arc<Cluster>) -> kube::Result<Action> {
    // Before their first list is complete, every ConfigMap would seem to be missing. That list makes all namespaces due.
    if cluster.maps.wait_until_ready().now_or_never().is_none() || !cluster.is_outdated(&namespace) {
        return Ok(Action::await_change());
    }

    let namespace = namespace.name_any();
    apply(&cluster.client, &namespace, &cluster.files).await.inspect_err(|error| {
        tracing::warn!(namespace, error = error as &dyn std::error::Error, "failed to write {NAME}");
    })?;
    tracing::info!(namespace, "wrote the proxy configuration");
    Ok(Action::await_change())
}

async fn apply(client: &kube::Client, namespace: &str, files: &BTreeMap<String, String>) -> kube::Result<()> {
    let labels = [("app.kubernetes.io/part-of", "isthmus"), ("app.kubernetes.io/managed-by", FIELD_MANAGER)];
    let labels = labels.map(|(key, value)| (key.to_owned(), value.to_owned()));
    let metadata = ObjectMeta { name: Some(NAME.to_owned()), labels: Some(labels.into()), ..ObjectMeta::default() };
    let map = ConfigMap { metadata, data: Some(files.clone()), ..ConfigMap::default() };
    let maps: Api<ConfigMap> = Api::namespaced(client.clone(), namespace);
    maps.patch(NAME, &PatchParams::apply(FIELD_MANAGER).force(), &Patch::Apply(&map)).await.map(drop)
}

fn watch<K>(client: &kube::Client, config: watcher::Config) -> impl Stream<Item = watcher::Result<Event<K>>> + use<K>
where
    K: Resource<DynamicType = ()> + Clone + DeserializeOwned + Debug + Send + 'static,
{
    watcher(Api::all(client.clone()), config).default_backoff()
}

fn keep_only_labels(namespace: &mut PartialObjectMeta<Namespace>) {
    namespace.metadata.managed_fields = None;
    namespace.metadata.annotations = None;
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
    async fn each_config_map_is_written_at_most_twice_however_many_there_are() {
        for count in [100, 1000] {
            let server = ApiServer::default();
            for index in 0..count {
                let labelled = json!({"metadata": {"labels": {"istio-injection": "enabled"}}});
                server.put(&format!("namespaces/team-{index}"), labelled);
            }
            let shutdown = CancellationToken::new();
            let _stop = shutdown.drop_guard_ref();
            telemetry::spawn(run(server.client(), files(), shutdown.clone()));
            server.wait_until(|server| server.names("configmaps").len() == count).await;

            // The events of all earlier writes come before this one.
            let first = format!("configmaps/team-0/{NAME}");
            server.put(&first, Value::Null);
            server.wait_until(|server| server.object(&first).is_some()).await;

            let writes = server.requests().iter().filter(|request| request.starts_with("PATCH ")).count();
            assert!((count..=2 * count).contains(&writes), "{writes} writes for {count} namespaces");
        }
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
