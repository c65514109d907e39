//! Applies objects by server-side apply: a second time changes nothing, and what others set stays theirs.

use anyhow::{Context as _, Result};
use kube::Client;
use kube::api::{Api, DynamicObject, Patch, PatchParams};

use super::client::explain;
use super::object::Object;

/// The field manager of everything that `hubctl` applies.
pub(crate) const FIELD_MANAGER: &str = "hubctl";

/// The API of an object's kind, in its namespace.
pub(crate) fn api(client: &Client, object: &Object) -> Api<DynamicObject> {
    match &object.namespace {
        Some(namespace) => Api::namespaced_with(client.clone(), namespace, &object.resource),
        None => Api::all_with(client.clone(), &object.resource),
    }
}

/// Applies all objects in their order.
pub(crate) async fn apply(client: &Client, objects: &[Object]) -> Result<()> {
    let parameters = PatchParams::apply(FIELD_MANAGER).force();
    for object in objects {
        api(client, object)
            .patch(&object.name, &parameters, &Patch::Apply(&object.content))
            .await
            .map_err(explain)
            .with_context(|| format!("{} could not be applied", object.title()))?;
    }
    Ok(())
}

/// Leaves out the admission policy where Kubernetes is older than 1.30 and lacks the kind.
pub(crate) async fn only_served(client: &Client, mut objects: Vec<Object>) -> Result<Vec<Object>> {
    const GROUP: &str = "admissionregistration.k8s.io/v1";
    let served = client.list_api_group_resources(GROUP).await.map_err(explain)?.resources;
    objects.retain(|it| it.resource.api_version != GROUP || served.iter().any(|kind| kind.kind == it.resource.kind));
    Ok(objects)
}
