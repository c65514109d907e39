//! The Kubernetes source: everything that the mesh reads from the API server, followed by watches.
//!
//! Invariants:
//! * Lost contact deletes nothing: what was last seen stays in force until a complete list says otherwise.
//! * Nothing is handed over until every kind was listed once.
//! * Of Secrets, only those are read that the configuration names.
//!
//! [`observed`] is the pure state, [`follow`] feeds it, and [`objects`] is the result.

mod definitions;
mod follow;
mod gateways;
mod lost;
mod objects;
mod observed;
mod pace;
mod pods;
mod read;
mod target;

use std::collections::BTreeMap;
use std::future::{Ready, ready};
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use config::Inventory;
use config::mesh_config::ROOT_NAMESPACE;
use config::resolve::secrets::{self, WantedSecrets};
use federation_crds::Kind;
use k8s_openapi::api::core::v1::{Node, Pod};
use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use kube::core::{DynamicObject, PartialObjectMeta};
use kube::runtime::watcher::Config;
use kube::{Api, Client, ResourceExt as _};
use tokio::sync::{mpsc, watch};
use tokio::task::JoinHandle;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;
use tokio_util::task::AbortOnDropHandle;

use crate::metrics::Metrics;
use follow::{Reports, follow};
use observed::{Change, Content, Observed};
use pace::Pace;
use pods::PodRecord;
use read::Read;
use target::Watch;

pub(crate) use objects::Objects;

/// Leaves out what the agent itself writes for the imports of other clusters.
const NOT_OURS: &str = "app.kubernetes.io/managed-by!=isthmus-agent";
/// Leaves out the Secrets of the mesh itself: no Gateway may serve them.
const NOT_OF_THE_MESH: &str = "app.kubernetes.io/part-of!=isthmus";
/// Changes that wait to be taken over. Tasks wait while they are more.
const PENDING_CHANGES: usize = 256;
/// How often the metric of the age is renewed while the contact is lost.
const AGE_INTERVAL: Duration = Duration::from_secs(1);

/// Follows the API server until shutdown, and publishes what changed. `away_since` tells of a failure that watches
/// do not notice.
pub(crate) async fn run(
    client: Client,
    objects: watch::Sender<Arc<Objects>>,
    mut away_since: watch::Receiver<Option<SystemTime>>,
    metrics: Metrics,
    shutdown: CancellationToken,
) {
    let (changes_tx, mut changes) = mpsc::channel(PENDING_CHANGES);
    let mut tasks = Tasks { client, changes: changes_tx, running: BTreeMap::new(), started: 0 };
    let mut observed = Observed::default();
    let mut source = Source::default();
    let mut pace = Pace::default();
    let mut age = tokio::time::interval(AGE_INTERVAL);
    tasks.reconcile(&source.wanted(&observed));
    loop {
        tokio::select! {
            () = shutdown.cancelled() => return,
            Some((task, change)) = changes.recv() => {
                // What an aborted task had reported is out of date.
                let Some(watch) = tasks.watch_of(task) else { continue };
                let failure = failure(&change);
                if matches!(change, Change::Lost(_)) {
                    metrics.source_failed();
                }
                if observed.handle(watch, change, SystemTime::now()) {
                    pace.handle_change(Instant::now());
                    // Only news: while the server is away, watches fail again and again.
                    if let Some(error) = failure {
                        tracing::error!(%watch, error, "an update from the API server is refused or missing; what was last seen stays");
                    }
                }
            }
            () = pace.due() => {
                pace.handle_update(Instant::now());
                source.update(&mut observed);
                let wanted = source.wanted(&observed);
                for watch in tasks.reconcile(&wanted) {
                    observed.remove(&watch);
                    pace.handle_change(Instant::now());
                }
                source.complete |= observed.is_complete(wanted.keys());
                let next = Objects {
                    inventory: source.complete.then(|| Arc::clone(&source.inventory)),
                    lost_since: observed.lost_since().into_iter().chain(*away_since.borrow()).min(),
                    ..objects::objects(&observed, &objects.borrow().gateways)
                };
                objects.send_replace(Arc::new(next));
            }
            Ok(()) = away_since.changed() => pace.handle_change(Instant::now()),
            _ = age.tick() => metrics.source_age(objects.borrow().lost_since),
        }
    }
}

/// Why a change leaves the previous objects in force.
fn failure(change: &Change) -> Option<String> {
    match change {
        Change::Lost(loss) => Some(loss.error.clone()),
        Change::Set(_, Err(error)) => Some(error.clone()),
        _ => None,
    }
}

/// What follows from the objects in force.
#[derive(Debug, Default)]
struct Source {
    /// The revision of [`Observed`] that the rest belongs to.
    revision: u64,
    inventory: Arc<Inventory>,
    /// The Secrets that the inventory names.
    secrets: WantedSecrets,
    /// Whether everything was known once.
    complete: bool,
}

impl Source {
    fn update(&mut self, observed: &mut Observed) {
        if self.revision == observed.revision() {
            return;
        }
        self.revision = observed.revision();
        let inventory = objects::inventory(observed, &self.inventory);
        self.secrets = secrets::wanted(&inventory);
        // Readers compile only if it is another one.
        if inventory != *self.inventory {
            self.inventory = Arc::new(inventory);
        }
    }

    /// The watches that the agent needs, each with the version in which its objects are read.
    fn wanted(&self, observed: &Observed) -> BTreeMap<Watch, &'static str> {
        let built_in = [Kind::Service, Kind::EndpointSlice, Kind::ConfigMap, Kind::Namespace].map(Watch::Manifests);
        let built_in = [Watch::Definitions, Watch::Nodes, Watch::Pods].into_iter().chain(built_in);
        let custom = observed.contents(&Watch::Definitions).filter_map(|(_, content)| match content {
            Content::Definition(kind, version) => Some((Watch::Manifests(*kind), *version)),
            _ => None,
        });
        let secrets = self.secrets.iter().flat_map(|(namespace, names)| {
            names.iter().map(|name| Watch::Secret { namespace: namespace.clone(), name: name.clone() })
        });
        built_in.chain(secrets).map(|watch| (watch, "v1")).chain(custom).collect()
    }
}

/// The tasks that follow the API server.
struct Tasks {
    client: Client,
    changes: mpsc::Sender<(u64, Change)>,
    running: BTreeMap<Watch, Task>,
    /// How many were ever started.
    started: u64,
}

struct Task {
    id: u64,
    /// The version in which it reads the objects.
    version: &'static str,
    _handle: AbortOnDropHandle<()>,
}

impl Tasks {
    /// Starts what is missing and stops what is not wanted; returns the watches that ended.
    fn reconcile(&mut self, wanted: &BTreeMap<Watch, &'static str>) -> Vec<Watch> {
        let ended =
            self.running.extract_if(.., |watch, _| !wanted.contains_key(watch)).map(|(watch, _)| watch).collect();
        for (watch, version) in wanted {
            // The objects of another version replace the present ones when they are listed.
            if self.running.get(watch).is_none_or(|task| task.version != *version) {
                self.started += 1;
                let reports = Reports { task: self.started, changes: self.changes.clone() };
                let handle = AbortOnDropHandle::new(start(watch, version, &self.client, reports));
                self.running.insert(watch.clone(), Task { id: self.started, version, _handle: handle });
            }
        }
        ended
    }

    fn watch_of(&self, task: u64) -> Option<&Watch> {
        self.running.iter().find(|(_, running)| running.id == task).map(|(watch, _)| watch)
    }
}

/// Starts the task of a watch.
fn start(watch: &Watch, version: &str, client: &Client, reports: Reports) -> JoinHandle<()> {
    let (config, not_ours) = (Config::default(), Config::default().labels(NOT_OURS));
    let owned = client.clone();
    match watch {
        Watch::Definitions => {
            let read = move |definition: PartialObjectMeta<CustomResourceDefinition>| {
                let client = owned.clone();
                async move { follow::definition(&client, &definition.name_any()).await }
            };
            tokio::spawn(follow(Api::all(client.clone()), config, reports, read))
        }
        Watch::Nodes => {
            let read = |node: PartialObjectMeta<Node>| Ok(Some(read::node(&node)));
            tokio::spawn(follow(Api::all(owned), config, reports, at_once(read)))
        }
        Watch::Pods => {
            let read = |pod: Pod| Ok(PodRecord::read(pod).map(Content::Pod));
            tokio::spawn(follow(Api::all(owned), config, reports, at_once(read)))
        }
        Watch::Manifests(Kind::Service) => {
            tokio::spawn(follow(Api::all(owned), not_ours, reports, at_once(read::service)))
        }
        Watch::Manifests(Kind::EndpointSlice) => {
            tokio::spawn(follow(Api::all(owned), not_ours, reports, at_once(read::endpoint_slice)))
        }
        Watch::Manifests(Kind::ConfigMap) => {
            let config = config.fields("metadata.name=istio");
            tokio::spawn(follow(Api::namespaced(owned, ROOT_NAMESPACE), config, reports, at_once(read::config_map)))
        }
        Watch::Manifests(Kind::Namespace) => {
            tokio::spawn(follow(Api::all(owned), config, reports, at_once(read::namespace)))
        }
        Watch::Manifests(kind) => {
            let (kind, resource) = (*kind, kind.descriptor().resource(version));
            let read = at_once(move |object: DynamicObject| read::custom(kind, object));
            tokio::spawn(follow(Api::all_with(owned, &resource), config, reports, read))
        }
        Watch::Secret { namespace, name } => {
            let config = config.fields(&format!("metadata.name={name}")).labels(NOT_OF_THE_MESH);
            tokio::spawn(follow(Api::namespaced(owned, namespace), config, reports, at_once(read::secret)))
        }
    }
}

/// A reader that needs nothing but the object.
fn at_once<K>(read: impl Fn(K) -> Read) -> impl Fn(K) -> Ready<Result<Read, kube::Error>> {
    move |object| ready(Ok(read(object)))
}

#[cfg(test)]
mod tests;
