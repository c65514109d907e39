//! The requests to the API server: which conditions objects have, and new ones.

use std::collections::BTreeMap;

use federation_crds::descriptor::StatusShape;
use federation_crds::{Kind, ManifestKey};
use futures_util::StreamExt;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Condition;
use kube::api::{Api, ApiResource, DynamicObject, ListParams, Patch, PatchParams};
use kube::runtime::events::{Event, EventType, Recorder, Reporter};
use kube::{Client, Resource};
use serde_json::json;

use super::conditions::{StatusEvent, beside_others};
use super::plan::StatusChange;
use super::warnings::Warning;
use crate::kubernetes::imports::FIELD_MANAGER;

/// Writes at a time.
const CONCURRENT_WRITES: usize = 8;
/// Objects of one answer.
const PAGE: u32 = 500;
/// Bytes of an event's note, a limit of the API.
const MAX_NOTE: usize = 1024;

/// The conditions of objects.
pub(crate) type Conditions = BTreeMap<ManifestKey, Vec<Condition>>;

/// Reads and writes the status of objects. Begin with [`Self::list`]: it finds out which kinds there are.
pub(crate) struct Writer {
    client: Client,
    recorder: Recorder,
    /// The kinds that the cluster has, each in a version that it serves.
    served: BTreeMap<Kind, ApiResource>,
}

impl Writer {
    pub(crate) fn new(client: Client) -> Self {
        let instance = std::env::var("POD_NAME").ok();
        let recorder = Recorder::new(client.clone(), Reporter { controller: FIELD_MANAGER.to_owned(), instance });
        Self { client, recorder, served: BTreeMap::new() }
    }

    /// Whether the cluster had a kind when objects were listed last.
    pub(crate) fn serves(&self, kind: Kind) -> bool {
        self.served.contains_key(&kind)
    }

    /// The conditions of all objects that have a status of the agent.
    pub(crate) async fn list(&mut self) -> Result<Conditions, kube::Error> {
        self.served = served(&self.client).await?;
        let mut conditions = BTreeMap::new();
        for (kind, resource) in &self.served {
            let api = Api::<DynamicObject>::all_with(self.client.clone(), resource);
            let mut page = ListParams::default().limit(PAGE);
            loop {
                let list = api.list(&page).await?;
                conditions.extend(list.items.iter().filter_map(|object| Some((key(*kind, object)?, of(object)))));
                match list.metadata.continue_.filter(|token| !token.is_empty()) {
                    Some(token) => page = page.continue_token(&token),
                    None => break,
                }
            }
        }
        Ok(conditions)
    }

    /// Writes new conditions, some at a time, and returns those that the objects have then.
    pub(crate) async fn write_all(
        &self,
        changes: Vec<StatusChange>,
    ) -> Vec<(ManifestKey, Result<Vec<Condition>, kube::Error>)> {
        let writes = changes.into_iter().map(|change| async move {
            let written = self.write(&change).await;
            (change.key, written)
        });
        futures_util::stream::iter(writes).buffer_unordered(CONCURRENT_WRITES).collect().await
    }

    async fn write(&self, change: &StatusChange) -> Result<Vec<Condition>, kube::Error> {
        let key = &change.key;
        let Some(resource) = self.served.get(&key.kind) else { return Ok(Vec::new()) };
        let api = Api::<DynamicObject>::namespaced_with(self.client.clone(), &key.namespace, resource);
        let mut status = json!({"conditions": change.conditions});
        // The MCS API has it in the conditions only.
        if let Some(generation) = change.generation.filter(|_| key.kind.descriptor().status == StatusShape::Programmed)
        {
            status["observedGeneration"] = generation.into();
        }
        let fields = json!({
            "apiVersion": resource.api_version,
            "kind": resource.kind,
            "metadata": {"namespace": key.namespace, "name": key.name},
            "status": status,
        });
        // Without force: where another control plane writes the status, it stays that one's.
        let mut written = api.patch_status(&key.name, &PatchParams::apply(FIELD_MANAGER), &Patch::Apply(fields)).await;
        if matches!(&written, Err(kube::Error::Api(refusal)) if refusal.code == 409) {
            let object = api.get(&key.name).await?;
            if let Some(conditions) = beside_others(&object.data["status"]["conditions"], &change.conditions) {
                status["conditions"] = conditions;
                let patch =
                    json!({"metadata": {"resourceVersion": object.metadata.resource_version}, "status": status});
                written = api.patch_status(&key.name, &PatchParams::default(), &Patch::Merge(patch)).await;
            }
        }
        match written {
            Ok(object) => {
                self.record(&object.object_ref(resource), &change.events).await;
                Ok(change.conditions.clone())
            }
            // It was deleted meanwhile.
            Err(kube::Error::Api(status)) if status.is_not_found() => Ok(change.conditions.clone()),
            Err(error) => Err(error),
        }
    }

    /// Records a warning. The object is read for its UID, by which `kubectl describe` finds events.
    pub(crate) async fn warn(&self, Warning { key, reason, note }: &Warning) {
        let resource = key.kind.descriptor().resource(key.kind.api_versions()[0]);
        let api = Api::<DynamicObject>::namespaced_with(self.client.clone(), &key.namespace, &resource);
        let named = |_| DynamicObject::new(&key.name, &resource).within(&key.namespace);
        let object = api.get(&key.name).await.unwrap_or_else(named);
        let event = StatusEvent { warning: true, reason: (*reason).to_owned(), note: note.clone() };
        self.record(&object.object_ref(&resource), &[event]).await;
    }

    /// Records events. One that is lost is no reason to write the status again.
    async fn record(&self, object: &k8s_openapi::api::core::v1::ObjectReference, events: &[StatusEvent]) {
        for event in events {
            let mut note = event.note.clone();
            note.truncate(note.floor_char_boundary(MAX_NOTE));
            let event = Event {
                type_: if event.warning { EventType::Warning } else { EventType::Normal },
                reason: event.reason.clone(),
                note: Some(note),
                action: "Configure".to_owned(),
                secondary: None,
            };
            if let Err(error) = self.recorder.publish(&event, object).await {
                tracing::debug!(error = &error as &dyn std::error::Error, "failed to record an event");
            }
        }
    }
}

/// The kinds with a status that the cluster has. Each group's versions are asked from the newest on.
async fn served(client: &Client) -> Result<BTreeMap<Kind, ApiResource>, kube::Error> {
    let mut lists: BTreeMap<&str, Vec<String>> = BTreeMap::new();
    let mut served = BTreeMap::new();
    for kind in Kind::of_configuration() {
        for version in kind.api_versions() {
            if !lists.contains_key(version) {
                let kinds = match client.list_api_group_resources(version).await {
                    Ok(list) => list.resources.into_iter().map(|resource| resource.kind).collect(),
                    Err(kube::Error::Api(status)) if status.is_not_found() => Vec::new(),
                    Err(error) => return Err(error),
                };
                lists.insert(version, kinds);
            }
            if lists.get(version).is_some_and(|kinds| kinds.iter().any(|served| served == kind.as_str())) {
                served.insert(kind, kind.descriptor().resource(version));
                break;
            }
        }
    }
    Ok(served)
}

fn key(kind: Kind, object: &DynamicObject) -> Option<ManifestKey> {
    let (namespace, name) = (object.metadata.namespace.clone()?, object.metadata.name.clone()?);
    Some(ManifestKey { kind, namespace, name })
}

fn of(object: &DynamicObject) -> Vec<Condition> {
    serde_json::from_value(object.data["status"]["conditions"].clone()).unwrap_or_default()
}
