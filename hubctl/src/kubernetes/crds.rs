//! Which CRDs to install, and in which form.

use anyhow::{Context as _, Result};
use federation_crds::crds::{is_lenient, misfits};
use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use kube::api::{Api, ApiResource, DynamicObject, GroupVersionKind, ListParams};
use kube::runtime::{conditions, wait::await_condition};
use kube::{Client, ResourceExt as _};

use super::client::explain;
use super::manifests::{MANAGED_BY, all_crds, lenient_crd};
use super::object::Object;
use crate::output::note;

/// Maximum number of objects listed in a warning.
const NAMED: usize = 5;

/// The names of the CRDs that the cluster lacks.
pub(crate) async fn absent(client: &Client) -> Result<Vec<String>> {
    let api: Api<CustomResourceDefinition> = Api::all(client.clone());
    let mut absent = Vec::new();
    for crd in all_crds() {
        if api.get_metadata_opt(&crd.name_any()).await.map_err(explain)?.is_none() {
            absent.push(crd.name_any());
        }
    }
    Ok(absent)
}

/// The CRDs that the cluster lacks or that `hubctl` installed. CRDs installed by others are left unchanged, because
/// they may be newer.
pub(crate) async fn own(client: &Client) -> Result<Vec<Object>> {
    let api: Api<CustomResourceDefinition> = Api::all(client.clone());
    let mut own = Vec::new();
    for crd in all_crds() {
        match api.get_opt(&crd.name_any()).await.map_err(explain)? {
            None => own.push(Object::new(&crd)?),
            Some(installed) if installed.labels().get(MANAGED_BY.0).is_none_or(|it| it != MANAGED_BY.1) => {}
            Some(installed) if is_lenient(&installed) => own.push(Object::new(&sparing_stored(client, crd).await?)?),
            Some(_) => own.push(Object::new(&crd)?),
        }
    }
    Ok(own)
}

/// The strict CRD, unless a stored object does not fit it. The API server would drop a misspelt field, and a policy that
/// was rejected would come into force with another meaning.
async fn sparing_stored(client: &Client, strict: CustomResourceDefinition) -> Result<CustomResourceDefinition> {
    let name = strict.name_any();
    let (Some(lenient), Some(version)) = (lenient_crd(&name), strict.spec.versions.first()) else { return Ok(strict) };
    let kind = GroupVersionKind::gvk(&strict.spec.group, &version.name, &strict.spec.names.kind);
    let api = Api::<DynamicObject>::all_with(
        client.clone(),
        &ApiResource::from_gvk_with_plural(&kind, &strict.spec.names.plural),
    );
    let stored =
        api.list(&ListParams::default()).await.map_err(explain).with_context(|| format!("{name} cannot be listed"))?;
    let fields = misfits(&strict, stored.iter().map(|object| &object.data["spec"]));
    let describe = |(object, field): (&DynamicObject, Option<String>)| {
        Some(format!("\n  {}/{}: {}", object.namespace()?, object.name_any(), field?))
    };
    let named: String = stored.iter().zip(fields).filter_map(describe).take(NAMED).collect();
    if named.is_empty() {
        return Ok(strict);
    }
    note(&format!(
        "warning: the CRD {name} still stores unknown fields, because a strict schema would change stored \
         objects:{named}\nhint: fix or delete the objects that `hubctl analyze --all-clusters` rejects, then run \
         this command again"
    ));
    Ok(lenient)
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
