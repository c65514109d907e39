//! Lists what the migration check needs. The API server names the kinds, so those of a newer Istio are read too.

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::{Context as _, Result};
use config::analyze::migration::{REVISION_LABEL, Snapshot, Unlisted, is_mesh_group, reduced};
use k8s_openapi::api::core::v1::{ConfigMap, Namespace, Pod, Service};
use k8s_openapi::api::networking::v1::Ingress;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{APIGroup, ListMeta};
use kube::api::{ApiResource, DynamicObject, GroupVersionKind, ListParams};
use kube::core::Request;
use kube::{Client, Resource as _};
use serde::Deserialize;
use serde_json::{Map, Value};

use crate::kubernetes::client::explain;

/// Objects in one response, as for `kubectl`.
const PAGE_SIZE: u32 = 500;
/// The time for one response. An API server gives up after a minute.
const TIMEOUT: Duration = Duration::from_secs(70);

/// The objects stay untyped, so that a malformed one does not hide the others.
#[derive(Deserialize)]
struct Page {
    metadata: ListMeta,
    items: Vec<Map<String, Value>>,
}

/// Fails only if the API server does not name its groups. Every later failure is part of the snapshot.
pub(super) async fn read(client: &Client) -> Result<Snapshot> {
    let groups = in_time(client.list_api_groups()).await.map_err(explain).context("cannot list the cluster's APIs")?;
    let mut snapshot = Snapshot::default();
    let mut resources = vec![
        ApiResource::erase::<Namespace>(&()),
        ApiResource::erase::<Service>(&()),
        ApiResource::erase::<Pod>(&()),
        ApiResource::erase::<Ingress>(&()),
    ];
    for group in groups.groups.iter().filter(|group| is_mesh_group(&group.name)) {
        match resources_of(client, group).await {
            Ok(found) => resources.extend(found),
            Err(error) => snapshot.unlisted.push(unlisted(&group.name, error)),
        }
    }
    let all = || ListParams::default().limit(PAGE_SIZE);
    let mesh_configs = [all().labels(REVISION_LABEL), all().fields("metadata.name=istio")];
    let mesh_configs = mesh_configs.map(|selection| (ApiResource::erase::<ConfigMap>(&()), selection));
    for (resource, selection) in resources.into_iter().map(|resource| (resource, all())).chain(mesh_configs) {
        if let Err(error) = list(client, &resource, selection, &mut snapshot.objects).await {
            let name = format!("{}.{}", resource.plural, resource.group);
            snapshot.unlisted.push(unlisted(name.trim_end_matches('.'), error));
        }
    }
    snapshot.unlisted.dedup_by(|one, other| one.resource == other.resource);
    Ok(snapshot)
}

/// Each kind of a group once. All versions count: EnvoyFilter is missing from the preferred one.
async fn resources_of(client: &Client, group: &APIGroup) -> kube::Result<Vec<ApiResource>> {
    let mut resources = Vec::new();
    let mut seen = BTreeSet::new();
    for version in &group.versions {
        for served in in_time(client.list_api_group_resources(&version.group_version)).await?.resources {
            let is_subresource = served.name.contains('/');
            if !is_subresource && seen.insert(served.name.clone()) {
                let kind = GroupVersionKind::gvk(&group.name, &version.version, &served.kind);
                resources.push(ApiResource::from_gvk_with_plural(&kind, &served.name));
            }
        }
    }
    Ok(resources)
}

async fn list(
    client: &Client,
    resource: &ApiResource,
    mut selection: ListParams,
    objects: &mut Vec<Value>,
) -> kube::Result<()> {
    let requests = Request::new(DynamicObject::url_path(resource, None));
    loop {
        let request = requests.list(&selection).map_err(kube::Error::BuildRequest)?;
        let page: Page = in_time(client.request(request)).await?;
        for mut object in page.items {
            object.insert("apiVersion".to_owned(), resource.api_version.clone().into());
            object.insert("kind".to_owned(), resource.kind.clone().into());
            objects.push(reduced(Value::Object(object)));
        }
        selection.continue_token = page.metadata.continue_.filter(|token| !token.is_empty());
        if selection.continue_token.is_none() {
            return Ok(());
        }
    }
}

async fn in_time<T>(request: impl Future<Output = kube::Result<T>>) -> kube::Result<T> {
    tokio::time::timeout(TIMEOUT, request).await.map_err(|elapsed| kube::Error::Service(elapsed.into()))?
}

fn unlisted(resource: &str, error: kube::Error) -> Unlisted {
    let hint = match &error {
        kube::Error::Api(status) if status.code == 403 => {
            format!("use an account that may list {resource} in all namespaces")
        }
        _ => "check the API server, and run the command again".to_owned(),
    };
    let message = match error {
        kube::Error::Api(status) => status.message,
        other => other.to_string(),
    };
    Unlisted { resource: resource.to_owned(), message, hint }
}
