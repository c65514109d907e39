//! Deletes what Isthmus put into a cluster, for `uninstall` and after a failed join.

use std::time::Duration;

use anyhow::{Context as _, Result};
use federation_crds::Kind;
use federation_crds::about::ClusterProperty;
use federation_crds::descriptor::StatusShape;
use hint::Hint;
use k8s_openapi::api::apps::v1::{Deployment, StatefulSet};
use k8s_openapi::api::autoscaling::v2::HorizontalPodAutoscaler;
use k8s_openapi::api::core::v1::{ConfigMap, Namespace, Pod, Service, ServiceAccount};
use k8s_openapi::api::discovery::v1::EndpointSlice;
use k8s_openapi::api::policy::v1::PodDisruptionBudget;
use k8s_openapi::api::rbac::v1::{Role, RoleBinding};
use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use k8s_openapi::jiff::Timestamp;
use kube::api::{Api, DeleteParams, DynamicObject, ListParams, Patch, PatchParams};
use kube::core::discovery::ApiResource;
use kube::runtime::conditions;
use kube::runtime::wait::await_condition;
use kube::{Client, Resource, ResourceExt as _};
use mesh::model::SYSTEM_NAMESPACE;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use super::client::explain;
use super::gateway_status::OwnStatus;
use super::manifests::{OF_GATEWAYS, PART_OF};
use super::wait;
use crate::output::note;

/// Label selector for the objects that the agent created.
const OF_AGENT: &str = "app.kubernetes.io/managed-by=isthmus-agent";
/// The end of a namespace waits for its pods, which drain.
const NAMESPACE_TIMEOUT: Duration = Duration::from_secs(180);

/// What the agent wrote or was granted outside of its namespace. The agent goes first, for it would write its objects again.
pub(crate) async fn remove_member(client: &Client) -> Result<()> {
    let ours = ListParams::default().labels(&format!("{}={}", PART_OF.0, PART_OF.1));
    delete_in_namespace::<Deployment>(client, &ours).await?;
    delete_in_namespace::<StatefulSet>(client, &ours).await?;
    for pod in namespaced::<Pod>(client).list(&ours).await.map_err(explain)? {
        wait::until_pod_is_gone(client, &pod.name_any()).await?;
    }
    let of_agent = ListParams::default().labels(OF_AGENT);
    delete_imports(client, &of_agent).await?;
    remove_gateway_status(client).await?;
    delete_gateways(client, &of_agent).await?;
    delete_everywhere::<EndpointSlice>(client, &of_agent).await?;
    delete_everywhere::<Service>(client, &of_agent).await?;
    delete_everywhere::<ConfigMap>(client, &of_agent).await?;
    let properties = Api::<ClusterProperty>::all(client.clone());
    deleted(properties.delete_collection(&DeleteParams::default(), &of_agent).await)?;
    delete_everywhere::<RoleBinding>(client, &ours).await?;
    delete_everywhere::<Role>(client, &ours).await
}

/// The kind of a CRD in a version that the cluster serves, with all its objects that match; `None` without the CRD.
pub(crate) async fn objects_of(
    client: &Client,
    crd: &str,
    which: &ListParams,
) -> Result<Option<(ApiResource, Vec<DynamicObject>)>> {
    let crds: Api<CustomResourceDefinition> = Api::all(client.clone());
    let Some(crd) = crds.get_opt(crd).await.map_err(explain)? else { return Ok(None) };
    let Some(version) = crd.spec.versions.iter().find(|version| version.served) else { return Ok(None) };
    let group = crd.spec.group.clone();
    let resource = ApiResource {
        api_version: format!("{group}/{}", version.name),
        version: version.name.clone(),
        kind: crd.spec.names.kind.clone(),
        plural: crd.spec.names.plural.clone(),
        group,
    };
    let objects = Api::<DynamicObject>::all_with(client.clone(), &resource).list(which).await.map_err(explain)?.items;
    Ok(Some((resource, objects)))
}

fn api_of(client: &Client, resource: &ApiResource, object: &DynamicObject) -> Api<DynamicObject> {
    match object.namespace() {
        Some(namespace) => Api::namespaced_with(client.clone(), &namespace, resource),
        None => Api::all_with(client.clone(), resource),
    }
}

async fn delete_imports(client: &Client, of_agent: &ListParams) -> Result<()> {
    let found = objects_of(client, "serviceimports.multicluster.x-k8s.io", of_agent).await?;
    let Some((resource, imports)) = found else { return Ok(()) };
    for import in imports {
        deleted(api_of(client, &resource, &import).delete(&import.name_any(), &DeleteParams::default()).await)?;
    }
    Ok(())
}

/// The objects of the Gateway API belong to users and stay, but must not say that they are in effect.
async fn remove_gateway_status(client: &Client) -> Result<()> {
    let mut all = Vec::new();
    for kind in Kind::ALL.iter().copied().filter(|kind| kind.descriptor().status == StatusShape::GatewayApi) {
        let found = objects_of(client, &kind.descriptor().definition_name(), &ListParams::default()).await?;
        all.extend(found.map(|(resource, objects)| (kind, resource, objects)));
    }
    let of_kind = |wanted: Kind| all.iter().find(|(kind, ..)| *kind == wanted).map_or(&[][..], |(.., objects)| objects);
    let own = OwnStatus::new(of_kind(Kind::GatewayClass), of_kind(Kind::ApiGateway));
    for (kind, resource, objects) in &all {
        for object in objects {
            let api = api_of(client, resource, object);
            let mut current = Some(object.clone());
            while let Some(patch) = current.take().and_then(|it| own.removal(*kind, &it, Timestamp::now())) {
                match api.patch_status(&object.name_any(), &PatchParams::default(), &Patch::Merge(patch)).await {
                    // Another controller has written its own entry meanwhile.
                    Err(kube::Error::Api(status)) if status.code == 409 => {
                        current = api.get_opt(&object.name_any()).await.map_err(explain)?;
                    }
                    outcome => deleted(outcome)?,
                }
            }
        }
    }
    Ok(())
}

/// The pods and Services of the Gateway API's Gateways, and the classes that the agent created. The Gateways stay.
async fn delete_gateways(client: &Client, of_agent: &ListParams) -> Result<()> {
    let deployed = ListParams::default().labels(&format!("{}={}", OF_GATEWAYS.0, OF_GATEWAYS.1));
    delete_everywhere::<Service>(client, &deployed).await?;
    delete_everywhere::<HorizontalPodAutoscaler>(client, &deployed).await?;
    delete_everywhere::<PodDisruptionBudget>(client, &deployed).await?;
    delete_everywhere::<Deployment>(client, &deployed).await?;
    delete_everywhere::<ServiceAccount>(client, &deployed).await?;
    let found = objects_of(client, "gatewayclasses.gateway.networking.k8s.io", of_agent).await?;
    let Some((resource, _)) = found else { return Ok(()) };
    let classes = Api::<DynamicObject>::all_with(client.clone(), &resource);
    deleted(classes.delete_collection(&DeleteParams::default(), of_agent).await)
}

/// ServiceExports belong to the user and stay, but must not say that they are in effect.
pub(crate) async fn mark_exports_withdrawn(client: &Client) -> Result<()> {
    let found = objects_of(client, "serviceexports.multicluster.x-k8s.io", &ListParams::default()).await?;
    let Some((resource, exports)) = found else { return Ok(()) };
    for export in exports {
        let Some(conditions) = withdrawn(&export.data["status"]["conditions"], Timestamp::now()) else { continue };
        let patch = Patch::Merge(json!({"status": {"conditions": conditions}}));
        deleted(
            api_of(client, &resource, &export).patch_status(&export.name_any(), &PatchParams::default(), &patch).await,
        )?;
    }
    Ok(())
}

/// The conditions with `Ready` false; `None` if it is not true.
fn withdrawn(conditions: &Value, now: Timestamp) -> Option<Vec<Value>> {
    let mut conditions = conditions.as_array()?.clone();
    let ready =
        conditions.iter_mut().find(|condition| condition["type"] == "Ready" && condition["status"] == "True")?;
    *ready = json!({"type": "Ready", "status": "False", "reason": "Pending", "lastTransitionTime": format!("{now:.0}"),
        "message": "Isthmus is not installed in this cluster"});
    Some(conditions)
}

pub(crate) async fn remove_namespace(client: &Client, name: &str) -> Result<()> {
    let namespaces: Api<Namespace> = Api::all(client.clone());
    let Some(namespace) = namespaces.get_opt(name).await.map_err(explain)? else {
        return Ok(());
    };
    deleted(namespaces.delete(name, &DeleteParams::default()).await)?;
    note(&format!("waiting for namespace {name} to be deleted"));
    let uid = namespace.uid().unwrap_or_default();
    let gone = await_condition(namespaces, name, conditions::is_deleted(&uid));
    match tokio::time::timeout(NAMESPACE_TIMEOUT, gone).await {
        Ok(gone) => gone.map(|_| ()).context("cannot watch the deletion of the namespace"),
        Err(_) => Err(Hint::error(
            format!("timed out waiting for namespace {name} to be deleted"),
            format!("run `kubectl get namespace {name} -o yaml` to see what blocks the deletion"),
        )),
    }
}

fn namespaced<K>(client: &Client) -> Api<K>
where
    K: Resource<Scope = k8s_openapi::NamespaceResourceScope, DynamicType = ()>,
{
    Api::namespaced(client.clone(), SYSTEM_NAMESPACE)
}

/// Deletes objects of a cluster-scoped kind. CRDs need [`super::crd_removal`] instead.
pub(crate) async fn delete_all<K>(client: &Client, which: &ListParams) -> Result<()>
where
    K: Resource<DynamicType = ()> + Clone + std::fmt::Debug + DeserializeOwned,
{
    let api: Api<K> = Api::all(client.clone());
    api.delete_collection(&DeleteParams::default(), which).await.map_err(explain)?;
    Ok(())
}

async fn delete_in_namespace<K>(client: &Client, which: &ListParams) -> Result<()>
where
    K: Resource<Scope = k8s_openapi::NamespaceResourceScope, DynamicType = ()>
        + Clone
        + std::fmt::Debug
        + DeserializeOwned,
{
    namespaced::<K>(client).delete_collection(&DeleteParams::default(), which).await.map_err(explain)?;
    Ok(())
}

/// In every namespace, one by one: the API server deletes no collection across them.
async fn delete_everywhere<K>(client: &Client, which: &ListParams) -> Result<()>
where
    K: Resource<Scope = k8s_openapi::NamespaceResourceScope, DynamicType = ()>
        + Clone
        + std::fmt::Debug
        + DeserializeOwned,
{
    let everywhere: Api<K> = Api::all(client.clone());
    for object in everywhere.list(which).await.map_err(explain)? {
        let namespace = object.namespace().unwrap_or_default();
        let api: Api<K> = Api::namespaced(client.clone(), &namespace);
        deleted(api.delete(&object.name_any(), &DeleteParams::default()).await)?;
    }
    Ok(())
}

/// What is gone already needs no deletion.
pub(crate) fn deleted<T>(outcome: Result<T, kube::Error>) -> Result<()> {
    match outcome {
        Err(kube::Error::Api(status)) if status.code == 404 => Ok(()),
        outcome => outcome.map(|_| ()).map_err(explain),
    }
}
