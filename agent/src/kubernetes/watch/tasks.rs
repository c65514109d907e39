//! Starts and stops the tasks that follow the API server.

use std::collections::BTreeMap;
use std::future::{Ready, ready};

use config::mesh_config::ROOT_NAMESPACE;
use federation_crds::{Kind, ManifestKey};
use k8s_openapi::api::core::v1::{ConfigMap, Node, Pod, Secret};
use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use kube::core::{DynamicObject, PartialObjectMeta};
use kube::runtime::watcher::Config;
use kube::{Api, Client, ResourceExt as _};
use mesh::CollectTree as _;
use tokio::sync::{mpsc, watch};
use tokio::task::JoinHandle;
use tokio_util::task::AbortOnDropHandle;

use super::follow::{self, Reports, follow};
use super::observed::{Change, Content};
use super::pods::PodRecord;
use super::read::{self, Read};
use super::secrets::{self, Names};
use super::target::Watch;

/// Leaves out what the agent itself writes for the imports of other clusters.
const NOT_OURS: &str = "app.kubernetes.io/managed-by!=isthmus-agent";

pub(super) struct Tasks {
    client: Client,
    changes: mpsc::Sender<(u64, Change)>,
    running: BTreeMap<Watch, Task>,
    by_id: BTreeMap<u64, Watch>,
    /// The Secrets of a namespace share a task, and so do its ConfigMaps.
    secrets: BTreeMap<(Kind, String), (watch::Sender<Names>, AbortOnDropHandle<()>)>,
    /// How many were ever started.
    started: u64,
}

struct Task {
    id: u64,
    /// The version in which it reads the objects.
    version: &'static str,
    _handle: Option<AbortOnDropHandle<()>>,
}

impl Tasks {
    pub(super) fn new(client: Client, changes: mpsc::Sender<(u64, Change)>) -> Self {
        Self { client, changes, running: BTreeMap::new(), by_id: BTreeMap::new(), secrets: BTreeMap::new(), started: 0 }
    }

    /// Starts what is missing and stops what is not wanted; returns the watches that ended.
    pub(super) fn reconcile(&mut self, wanted: &BTreeMap<Watch, &'static str>) -> Vec<Watch> {
        let ended: Vec<_> =
            self.running.extract_if(.., |watch, _| !wanted.contains_key(watch)).map(|(watch, _)| watch).collect();
        let before = self.started;
        for (watch, version) in wanted {
            // The objects of another version replace the present ones when they are listed.
            if self.running.get(watch).is_none_or(|task| task.version != *version) {
                self.started += 1;
                let reports = Reports { task: self.started, changes: self.changes.clone() };
                let handle = start(watch, version, &self.client, reports).map(AbortOnDropHandle::new);
                self.running.insert(watch.clone(), Task { id: self.started, version, _handle: handle });
            }
        }
        if self.started != before || !ended.is_empty() {
            self.by_id = self.running.iter().map(|(watch, task)| (task.id, watch.clone())).collect_tree();
            self.reconcile_secrets();
        }
        ended
    }

    pub(super) fn watch_of(&self, task: u64) -> Option<&Watch> {
        self.by_id.get(&task)
    }

    fn reconcile_secrets(&mut self) {
        let mut wanted: BTreeMap<(Kind, String), Names> = BTreeMap::new();
        for (watch, task) in &self.running {
            if let Watch::Secret(ManifestKey { kind, namespace, name }) = watch {
                wanted.entry((*kind, namespace.clone())).or_default().insert(name.clone(), task.id);
            }
        }
        self.secrets.retain(|place, _| wanted.contains_key(place));
        for (place, names) in wanted {
            if let Some((sender, _)) = self.secrets.get(&place) {
                sender.send_if_modified(|known| std::mem::replace(known, names) != *known);
                continue;
            }
            let (sender, names) = watch::channel(names);
            let (client, namespace, changes) = (self.client.clone(), place.1.clone(), self.changes.clone());
            let task = match place.0 {
                Kind::Secret => telemetry::spawn(secrets::follow::<Secret>(client, namespace, names, changes)),
                _ => telemetry::spawn(secrets::follow::<ConfigMap>(client, namespace, names, changes)),
            };
            self.secrets.insert(place, (sender, AbortOnDropHandle::new(task)));
        }
    }
}

/// Starts the task of a watch, if it has one of its own.
fn start(watch: &Watch, version: &str, client: &Client, reports: Reports) -> Option<JoinHandle<()>> {
    let (config, not_ours) = (Config::default(), Config::default().labels(NOT_OURS));
    let owned = client.clone();
    Some(match watch {
        Watch::Definitions => {
            let read = move |definition: PartialObjectMeta<CustomResourceDefinition>| {
                let client = owned.clone();
                async move { follow::definition(&client, &definition.name_any()).await }
            };
            telemetry::spawn(follow(Api::all(client.clone()), config, reports, read))
        }
        Watch::Nodes => {
            let read = |node: PartialObjectMeta<Node>| Ok(Some(read::node(&node)));
            telemetry::spawn(follow(Api::all(owned), config, reports, at_once(read)))
        }
        Watch::Pods => {
            let read = |pod: Pod| Ok(PodRecord::read(pod).map(Content::Pod));
            telemetry::spawn(follow::follow_with(follow::POD_BACKOFF, Api::all(owned), config, reports, at_once(read)))
        }
        Watch::Manifests(Kind::Service) => {
            telemetry::spawn(follow(Api::all(owned), not_ours, reports, at_once(read::service)))
        }
        Watch::Manifests(Kind::EndpointSlice) => {
            telemetry::spawn(follow(Api::all(owned), not_ours, reports, at_once(read::endpoint_slice)))
        }
        Watch::Manifests(Kind::ConfigMap) => {
            let config = config.fields("metadata.name=istio");
            telemetry::spawn(follow(Api::namespaced(owned, ROOT_NAMESPACE), config, reports, at_once(read::config_map)))
        }
        Watch::Manifests(Kind::Namespace) => {
            telemetry::spawn(follow(Api::all(owned), config, reports, at_once(read::namespace)))
        }
        Watch::Manifests(kind) => {
            let (kind, resource) = (*kind, kind.descriptor().resource(version));
            let read = at_once(move |object: DynamicObject| read::custom(kind, object));
            telemetry::spawn(follow(Api::all_with(owned, &resource), config, reports, read))
        }
        Watch::Secret(_) => return None,
    })
}

/// A reader that needs nothing but the object.
fn at_once<K>(read: impl Fn(K) -> Read) -> impl Fn(K) -> Ready<Result<Read, kube::Error>> {
    move |object| ready(Ok(read(object)))
}
