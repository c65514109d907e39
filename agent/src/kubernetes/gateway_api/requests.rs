//! The requests to the API server: watches and writes.

use std::collections::BTreeMap;

use federation_crds::Kind;
use futures_util::StreamExt as _;
use futures_util::stream::BoxStream;
use k8s_openapi::api::apps::v1::Deployment;
use k8s_openapi::api::autoscaling::v2::HorizontalPodAutoscaler;
use k8s_openapi::api::core::v1::{ConfigMap, Service, ServiceAccount};
use k8s_openapi::api::policy::v1::PodDisruptionBudget;
use kube::api::{ApiResource, DeleteParams, DynamicObject, Patch, PatchParams, PostParams, Preconditions};
use kube::runtime::WatchStreamExt as _;
use kube::runtime::watcher::{self, Event, watcher};
use kube::{Api, Client};
use serde_json::{Value, json};

use super::deploy::{has_same_owner, taken};
use super::metadata::MANAGED_BY;
use super::mirror::{Collection, Part, Selection, Target, shortened};
use super::write::{Action, Write};

/// A resource version that no object has. Server-side apply ignores it if it creates the object, and fails otherwise.
const ONLY_IF_MISSING: &str = "1";

/// The events of a watch that begins again after a failure.
pub(super) type Events = BoxStream<'static, watcher::Result<Event<DynamicObject>>>;

/// The API server, with the version in which it serves each kind of the Gateway API.
#[derive(Clone)]
pub(super) struct Requests {
    pub(super) client: Client,
    pub(super) versions: BTreeMap<Kind, &'static str>,
}

/// Why a write failed.
#[derive(Debug, thiserror::Error)]
pub(super) enum WriteError {
    /// The object has changed or is gone, which its watch is about to report.
    #[error("the object has changed")]
    Outdated,
    /// The same write will fail again until somebody acts. The message is for a condition.
    #[error("{0}")]
    Rejected(String),
    #[error("the API server is unavailable")]
    Unavailable(#[source] Box<kube::Error>),
}

impl Requests {
    pub(super) fn watch(&self, selection: &Selection) -> Events {
        let Selection { collection, namespace } = selection;
        let all = watcher::Config::default();
        let (namespace, config) = match collection {
            Collection::Api(_) | Collection::Part(Part::Service) => ("", all),
            Collection::Part(_) => (namespace.as_str(), all.labels(&format!("{}={}", MANAGED_BY.0, MANAGED_BY.1))),
            Collection::Parameters(namespace, name) => {
                (namespace.as_str(), all.fields(&format!("metadata.name={name}")))
            }
        };
        watcher(self.api(collection, namespace), config).default_backoff().boxed()
    }

    /// Returns the object as it is afterwards; `None` after a deletion.
    pub(super) async fn write(&self, write: &Write) -> Result<Option<DynamicObject>, WriteError> {
        let Write { target, version, action } = write;
        let api = self.api(&target.collection, &target.namespace);
        let written = match action {
            Action::Create(object) => self.create(&api, target, object).await.map(Some),
            Action::Apply(object) => return apply(&api, write, object).await.map(Some),
            Action::Status(status) => set_status(&api, write, status).await.map(Some),
            Action::Delete => {
                let preconditions = Preconditions { resource_version: version.clone(), uid: None };
                api.delete(&target.name, &DeleteParams::background().preconditions(preconditions)).await.map(|_| None)
            }
        };
        written.map_err(|error| WriteError::of(target, error))
    }

    async fn create(&self, api: &Api<DynamicObject>, target: &Target, object: &Value) -> kube::Result<DynamicObject> {
        let object: DynamicObject = serde_json::from_value(object.clone()).map_err(kube::Error::SerdeError)?;
        let types = DynamicObject::new(&target.name, &self.resource(&target.collection)).types;
        api.create(&PostParams::default(), &DynamicObject { types, ..object }).await
    }

    fn api(&self, collection: &Collection, namespace: &str) -> Api<DynamicObject> {
        match namespace {
            "" => Api::all_with(self.client.clone(), &self.resource(collection)),
            _ => Api::namespaced_with(self.client.clone(), namespace, &self.resource(collection)),
        }
    }

    fn resource(&self, collection: &Collection) -> ApiResource {
        match collection {
            Collection::Api(kind) => kind.descriptor().resource(self.version(*kind)),
            Collection::Part(Part::ServiceAccount) => ApiResource::erase::<ServiceAccount>(&()),
            Collection::Part(Part::Deployment) => ApiResource::erase::<Deployment>(&()),
            Collection::Part(Part::Service) => ApiResource::erase::<Service>(&()),
            Collection::Part(Part::HorizontalPodAutoscaler) => ApiResource::erase::<HorizontalPodAutoscaler>(&()),
            Collection::Part(Part::PodDisruptionBudget) => ApiResource::erase::<PodDisruptionBudget>(&()),
            Collection::Parameters(..) => ApiResource::erase::<ConfigMap>(&()),
        }
    }

    pub(super) fn version(&self, kind: Kind) -> &'static str {
        self.versions.get(&kind).copied().unwrap_or(kind.api_versions()[0])
    }
}

/// The watches miss objects without the controller's label, so an object that seems to be missing is looked up first.
async fn apply(api: &Api<DynamicObject>, write: &Write, object: &Value) -> Result<DynamicObject, WriteError> {
    let Write { target, version, .. } = write;
    let failed = |error| WriteError::of(target, error);
    let mut version = match version {
        Some(version) => Some(version.clone()),
        None => match api.get_opt(&target.name).await.map_err(failed)? {
            Some(found) if has_same_owner(object, &json!(found)) => found.metadata.resource_version,
            Some(_) => return Err(WriteError::Rejected(taken(target))),
            None => None,
        },
    };
    // The API server has added defaults for a rolling update. An apply cannot remove them, and Recreate forbids them.
    if version.is_some() && object["spec"]["strategy"]["type"] == "Recreate" {
        let strategy = json!({"type": "Recreate", "rollingUpdate": null});
        let patch = Patch::Merge(json!({"metadata": {"resourceVersion": version}, "spec": {"strategy": strategy}}));
        version =
            api.patch(&target.name, &PatchParams::default(), &patch).await.map_err(failed)?.metadata.resource_version;
    }
    let mut object = object.clone();
    object["metadata"]["resourceVersion"] = json!(version.as_deref().unwrap_or(ONLY_IF_MISSING));
    api.patch(&target.name, &PatchParams::apply(MANAGED_BY.1).force(), &Patch::Apply(object)).await.map_err(failed)
}

async fn set_status(api: &Api<DynamicObject>, write: &Write, status: &Value) -> kube::Result<DynamicObject> {
    let mut patch = json!({"metadata": {"resourceVersion": write.version}, "status": status});
    let (name, parameters) = (&write.target.name, PatchParams::default());
    match api.patch_status(name, &parameters, &Patch::Merge(&patch)).await {
        // The experimental CRDs before v1.2 have another form of this field.
        Err(kube::Error::Api(error)) if error.code == 422 && !status["supportedFeatures"].is_null() => {
            patch["status"]["supportedFeatures"] = Value::Null;
            api.patch_status(name, &parameters, &Patch::Merge(&patch)).await
        }
        outcome => outcome,
    }
}

/// The message of the API server, if it denied a watch.
pub(super) fn denial(error: &watcher::Error) -> Option<&str> {
    match error {
        watcher::Error::InitialListFailed(kube::Error::Api(status)) if status.is_forbidden() => Some(&status.message),
        _ => None,
    }
}

impl WriteError {
    fn of(target: &Target, error: kube::Error) -> Self {
        match error {
            kube::Error::Api(status) if [404, 409].contains(&status.code) => Self::Outdated,
            kube::Error::Api(status) if is_rejection(status.code, &status.message) => Self::Rejected(format!(
                "the API server rejected {target}: {}; hint: check the Gateway's parameters, and the quotas and \
                 admission policies of its namespace",
                shortened(&status.message)
            )),
            error => Self::Unavailable(Box::new(error)),
        }
    }
}

/// The API server reports an unknown field and a broken webhook as internal errors, although both last until somebody acts.
fn is_rejection(code: u16, message: &str) -> bool {
    match code {
        400 | 403 | 413 | 422 => true,
        500 => ["failed to create typed patch object", "failed calling webhook"].iter().any(|it| message.contains(it)),
        _ => false,
    }
}
