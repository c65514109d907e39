//! Applies objects by server-side apply: a second time changes nothing, and what others set stays theirs.

use anyhow::{Context as _, Result};
use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use kube::api::{Api, DynamicObject, Patch, PatchParams};
use kube::runtime::{conditions, wait::await_condition};
use kube::{Client, ResourceExt as _};

use super::client::explain;
use super::manifests::MANAGED_BY;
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

/// Those CRDs that the cluster lacks.
pub(crate) async fn absent_crds(
    client: &Client,
    crds: Vec<CustomResourceDefinition>,
) -> Result<Vec<CustomResourceDefinition>> {
    let api: Api<CustomResourceDefinition> = Api::all(client.clone());
    let mut absent = Vec::new();
    for crd in crds {
        if api.get_opt(&crd.name_any()).await.map_err(explain)?.is_none() {
            absent.push(crd);
        }
    }
    Ok(absent)
}

/// Those CRDs that the cluster lacks, and those that `hubctl` installed. Those of others stay as they are: they may be
/// newer.
pub(crate) async fn own_crds(client: &Client, crds: Vec<CustomResourceDefinition>) -> Result<Vec<Object>> {
    let api: Api<CustomResourceDefinition> = Api::all(client.clone());
    let mut own = Vec::new();
    for crd in crds {
        let installed = api.get_metadata_opt(&crd.name_any()).await.map_err(explain)?;
        if installed.is_none_or(|crd| crd.labels().get(MANAGED_BY.0).is_some_and(|it| it == MANAGED_BY.1)) {
            own.push(Object::new(&crd)?);
        }
    }
    Ok(own)
}

/// Waits until the API server serves CRDs.
pub(crate) async fn until_served(client: &Client, crds: &[Object]) -> Result<()> {
    let api: Api<CustomResourceDefinition> = Api::all(client.clone());
    for Object { name, .. } in crds {
        await_condition(api.clone(), name, conditions::is_crd_established())
            .await
            .with_context(|| format!("the CRD {name} is not served"))?;
    }
    Ok(())
}
