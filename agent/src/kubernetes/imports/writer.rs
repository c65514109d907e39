//! The requests to the API server: watches on what imports consist of, and writes.

use federation_crds::{Kind, ServiceImport};
use futures_util::stream::{BoxStream, select_all};
use futures_util::{Stream, StreamExt};
use k8s_openapi::api::core::v1::{Namespace, Service};
use k8s_openapi::api::discovery::v1::EndpointSlice;
use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use kube::Client;
use kube::api::{Api, ApiResource, DeleteParams, DynamicObject, PartialObjectMeta, Patch, PatchParams, Preconditions};
use kube::runtime::WatchStreamExt;
use kube::runtime::watcher::{self, Event, watcher};

use super::diff::{Change, is_in_force};
use super::objects::{FIELD_MANAGER, MANAGED_BY, Part, PartKey};

/// Writes at a time.
const CONCURRENT_WRITES: usize = 16;

/// How the API server names the kinds.
#[derive(Debug, Clone)]
pub(crate) struct Resources {
    import: ApiResource,
    service: ApiResource,
    slice: ApiResource,
    /// Whether ServiceImports have `status.endpointSliceObjects`. With an older CRD the whole status would be rejected.
    pub(crate) reports_slices: bool,
}

impl Resources {
    /// Asks the API server. `None` if it serves no ServiceImports in a version that the agent knows.
    pub(crate) async fn discover(client: &Client) -> Result<Option<Self>, kube::Error> {
        let Some(import) = served_import(client).await? else { return Ok(None) };
        let reports_slices = reports_slices(client, &import).await?;
        let (service, slice) = (ApiResource::erase::<Service>(&()), ApiResource::erase::<EndpointSlice>(&()));
        Ok(Some(Self { import, service, slice, reports_slices }))
    }

    /// `apiVersion` of ServiceImports.
    pub(crate) fn import_version(&self) -> String {
        self.import.api_version.clone()
    }

    fn of(&self, part: Part) -> &ApiResource {
        match part {
            Part::Import | Part::ImportStatus => &self.import,
            Part::Service => &self.service,
            Part::EndpointSlice => &self.slice,
        }
    }
}

/// The newest served version of ServiceImports among those that the agent knows.
async fn served_import(client: &Client) -> Result<Option<ApiResource>, kube::Error> {
    for version in Kind::ServiceImport.api_versions() {
        let served = match client.list_api_group_resources(version).await {
            Ok(list) => list.resources.iter().any(|resource| resource.kind == Kind::ServiceImport.as_str()),
            Err(kube::Error::Api(status)) if status.is_not_found() => false,
            Err(error) => return Err(error),
        };
        if let Some((_, short)) = version.split_once('/').filter(|_| served) {
            let newest = ApiResource::erase::<ServiceImport>(&());
            return Ok(Some(ApiResource { api_version: (*version).to_owned(), version: short.to_owned(), ..newest }));
        }
    }
    Ok(None)
}

async fn reports_slices(client: &Client, import: &ApiResource) -> Result<bool, kube::Error> {
    let definitions = Api::<CustomResourceDefinition>::all(client.clone());
    let Some(crd) = definitions.get_opt(&format!("{}.{}", import.plural, import.group)).await? else {
        return Ok(false);
    };
    let version = crd.spec.versions.into_iter().find(|version| version.name == import.version);
    let status =
        version.and_then(|version| version.schema?.open_api_v3_schema?.properties?.remove("status")?.properties);
    Ok(status.is_some_and(|fields| fields.contains_key("endpointSliceObjects")))
}

/// An event of one of the watches.
pub(crate) enum WatchEvent {
    /// An event for a ServiceImport, a derived Service or an EndpointSlice.
    Object(Part, Event<DynamicObject>),
    /// An event for a namespace.
    Namespace(Event<PartialObjectMeta<Namespace>>),
}

/// Watches all that imports consist of. The streams never end: a lost watch continues, or begins again with a list.
pub(crate) fn watches(client: &Client, resources: &Resources) -> impl Stream<Item = WatchEvent> + use<> {
    let ours = watcher::Config::default().labels(&format!("{MANAGED_BY}={FIELD_MANAGER}"));
    let objects =
        [(Part::Import, watcher::Config::default()), (Part::Service, ours.clone()), (Part::EndpointSlice, ours)];
    let mut streams: Vec<BoxStream<'static, WatchEvent>> = Vec::new();
    for (part, config) in objects {
        let api = Api::<DynamicObject>::all_with(client.clone(), resources.of(part));
        streams.push(events(watcher(api, config)).map(move |event| WatchEvent::Object(part, event)).boxed());
    }
    let namespaces = Api::<PartialObjectMeta<Namespace>>::all(client.clone());
    streams.push(events(watcher(namespaces, watcher::Config::default())).map(WatchEvent::Namespace).boxed());
    select_all(streams)
}

/// The events of a watch that is repeated when it fails.
fn events<K: Send + 'static>(
    watch: impl Stream<Item = watcher::Result<Event<K>>> + Send + 'static,
) -> impl Stream<Item = Event<K>> + Send {
    watch.default_backoff().filter_map(|event| async {
        event.inspect_err(|error| tracing::warn!(error = error as &dyn std::error::Error, "a watch failed")).ok()
    })
}

/// Why something was not written.
#[derive(Debug, thiserror::Error)]
pub(crate) enum WriteError {
    /// The request failed.
    #[error("the API server rejected the object")]
    Request(#[from] kube::Error),
    /// Somebody else has an object with the name.
    #[error("an object with this name already exists and is not managed by the agent; hint: rename or delete it")]
    Taken,
    /// Somebody, perhaps an admission webhook, changes what the agent writes.
    #[error(
        "the API server modifies the object that the agent writes; hint: look for an admission webhook or another \
         controller, or delete the object if it was edited by hand"
    )]
    Changed,
}

/// Writes objects.
pub(crate) struct Writer {
    client: Client,
    resources: Resources,
}

/// What became of a change; the object as it is now, `None` if it is gone.
pub(crate) type Outcome = (PartKey, Change, Result<Option<DynamicObject>, WriteError>);

impl Writer {
    pub(crate) fn new(client: Client, resources: Resources) -> Self {
        Self { client, resources }
    }

    /// Executes changes, some at a time. No two are about the same object but its status.
    pub(crate) fn write_all(&self, changes: Vec<(PartKey, Change)>) -> impl Stream<Item = Outcome> + Unpin + '_ {
        let writes = changes.into_iter().map(move |(key, change)| async move {
            let outcome = self.write(&key, &change).await;
            (key, change, outcome)
        });
        futures_util::stream::iter(writes).buffer_unordered(CONCURRENT_WRITES).boxed()
    }

    async fn write(&self, key: &PartKey, change: &Change) -> Result<Option<DynamicObject>, WriteError> {
        let resource = self.resources.of(key.part);
        let api = Api::<DynamicObject>::namespaced_with(self.client.clone(), &key.namespace, resource);
        match change {
            Change::Apply { fields, new } => {
                if *new && is_taken(&api, &key.name).await? {
                    return Err(WriteError::Taken);
                }
                let (params, patch) = (PatchParams::apply(FIELD_MANAGER).force(), Patch::Apply(fields));
                let written = match key.part {
                    Part::ImportStatus => api.patch_status(&key.name, &params, &patch).await?,
                    _ => api.patch(&key.name, &params, &patch).await?,
                };
                let object = serde_json::to_value(&written).unwrap_or_default();
                if is_in_force(key.part, fields, &object) { Ok(Some(written)) } else { Err(WriteError::Changed) }
            }
            Change::Delete { uid } => {
                let preconditions = Preconditions { uid: Some(uid.clone()), ..Preconditions::default() };
                api.delete_opt(&key.name, &DeleteParams::background().preconditions(preconditions)).await?;
                Ok(None)
            }
        }
    }
}

/// Whether an object of this name exists that the agent did not make.
async fn is_taken(api: &Api<DynamicObject>, name: &str) -> Result<bool, kube::Error> {
    let known = api.get_metadata_opt(name).await?;
    let labels = known.map(|known| known.metadata.labels.unwrap_or_default());
    Ok(labels.is_some_and(|labels| labels.get(MANAGED_BY).is_none_or(|manager| manager != FIELD_MANAGER)))
}
