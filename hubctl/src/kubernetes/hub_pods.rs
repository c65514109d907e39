//! The pods and volume claims of the hub.

use std::fmt::Debug;
use std::time::Duration;

use anyhow::Result;
use hint::Hint;
use k8s_openapi::NamespaceResourceScope;
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Pod, Secret, Service};
use kube::api::{Api, DeleteParams, Patch, PatchParams};
use kube::{Client, Resource, ResourceExt as _};
use serde::de::DeserializeOwned;
use tokio::time::Instant;

use super::client::explain;
use super::manifests::{HUB_NAMESPACE, HUB_PODS_MAX, hub_claim_name, hub_pod_name, hub_secret_name};
use crate::output::note;

const INTERVAL: Duration = Duration::from_millis(500);

/// The objects of one kind in the hub's namespace.
pub(crate) fn api<K: Resource<Scope = NamespaceResourceScope, DynamicType = ()>>(client: &Client) -> Api<K> {
    Api::namespaced(client.clone(), HUB_NAMESPACE)
}

/// How many pods the StatefulSet is to have; `None` without one.
pub(crate) async fn replicas(client: &Client) -> Result<Option<u64>> {
    let set = api::<StatefulSet>(client).get_opt("hub").await.map_err(explain)?;
    Ok(set.map(|set| set.spec.replicas.unwrap_or(1).unsigned_abs().into()))
}

/// Scales the hub's StatefulSet to zero, which terminates all its pods.
pub(crate) async fn scale_to_zero(client: &Client) -> Result<()> {
    let none = Patch::Merge(serde_json::json!({"spec": {"replicas": 0}}));
    api::<StatefulSet>(client).patch_scale("hub", &PatchParams::default(), &none).await.map(drop).map_err(explain)
}

/// Deletes a pod with its volume claim. If the StatefulSet has the pod, it recreates both.
pub(crate) async fn discard(client: &Client, pod: u64, deadline: Instant) -> Result<()> {
    let (claims, pods) = (api::<PersistentVolumeClaim>(client), api::<Pod>(client));
    // The claim first: no new pod starts with one that is being deleted.
    let claim = begin_deletion(&claims, &hub_claim_name(pod)).await?;
    if claim.is_some() {
        note(&format!("deleting the pod {} and its volume claim", hub_pod_name(pod)));
    }
    until_gone(&pods, begin_deletion(&pods, &hub_pod_name(pod)).await?, deadline).await?;
    until_gone(&claims, claim, deadline).await
}

/// Deletes everything of a pod that the StatefulSet has no longer.
pub(crate) async fn delete(client: &Client, pod: u64, deadline: Instant) -> Result<()> {
    begin_deletion(&api::<Service>(client), &hub_pod_name(pod)).await?;
    begin_deletion(&api::<Secret>(client), &hub_secret_name(pod)).await?;
    discard(client, pod, deadline).await
}

/// Deletes a StatefulSet whose nodes are no longer members. The first pod's Service is kept, so that its load balancer
/// keeps its address.
pub(crate) async fn delete_former(client: &Client, deadline: Instant) -> Result<()> {
    let Some(pods) = replicas(client).await? else { return Ok(()) };
    let sets = api::<StatefulSet>(client);
    until_gone(&sets, begin_deletion(&sets, "hub").await?, deadline).await?;

    for pod in 2..=pods {
        delete(client, pod, deadline).await?;
    }
    Ok(())
}

/// Waits for the end of the pods of a StatefulSet that was scaled to zero.
pub(crate) async fn until_all_gone(client: &Client, deadline: Instant) -> Result<()> {
    let pods = api::<Pod>(client);
    for name in (1..=HUB_PODS_MAX).map(hub_pod_name) {
        until_gone(&pods, pods.get_opt(&name).await.map_err(explain)?, deadline).await?;
    }
    Ok(())
}

/// Returns the object if it may still be there.
pub(crate) async fn begin_deletion<K>(api: &Api<K>, name: &str) -> Result<Option<K>>
where
    K: Clone + Debug + DeserializeOwned,
{
    match api.delete(name, &DeleteParams::default()).await {
        Err(kube::Error::Api(status)) if status.code == 404 => Ok(None),
        deleted => Ok(deleted.map_err(explain)?.left()),
    }
}

/// Waits until an object is gone, or another has its name.
pub(crate) async fn until_gone<K>(api: &Api<K>, object: Option<K>, deadline: Instant) -> Result<()>
where
    K: Resource + Clone + Debug + DeserializeOwned,
{
    let Some((name, Some(uid))) = object.map(|object| (object.name_any(), object.uid())) else { return Ok(()) };
    while api.get_opt(&name).await.map_err(explain)?.and_then(|found| found.uid()).as_ref() == Some(&uid) {
        if Instant::now() >= deadline {
            let hint = "if the pod's machine is lost, delete the node with `kubectl delete node`; then run the command \
                 again";
            return Err(Hint::error(format!("timed out waiting for {name} in {HUB_NAMESPACE} to be deleted"), hint));
        }
        tokio::time::sleep(INTERVAL).await;
    }
    Ok(())
}
