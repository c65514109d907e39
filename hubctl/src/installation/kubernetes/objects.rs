//! The objects of a cluster that concern the mesh, for analysis.

use anyhow::{Context as _, Result};
use config::analyze::{not_in_effect, rejected};
use config::{Finding, Inventory, reference_of};
use federation_crds::descriptor::ApiOwner;
use federation_crds::{Kind, Manifest, parse_served};
use k8s_openapi::api::core::v1::{ConfigMap, Pod};
use kube::api::{DynamicObject, ListParams};
use kube::{Api, Client};

use super::pods;
use crate::kubernetes::client;
use crate::output::note;

/// The labels of Isthmus; Kubernetes copies those of a Service to its EndpointSlices, where they mean nothing.
const OWN_PREFIX: &str = "isthmus.dev/";

/// Every object that the agent of a cluster would read. One that it rejects is left out, and is a finding.
pub(super) async fn inventory(client: &Client) -> Result<(Inventory, Vec<Finding>)> {
    let (mut manifests, mut findings) = (Vec::new(), Vec::new());
    for kind in Kind::ALL.iter().copied().filter(|kind| *kind != Kind::Secret) {
        // Only MeshConfig counts, and other ConfigMaps can be many and large.
        let selected = match kind {
            Kind::ConfigMap => ListParams::default().fields("metadata.name=istio"),
            _ => ListParams::default(),
        };
        let objects = list(client, kind, &selected).await?;
        manifests.extend(objects.into_iter().filter_map(|object| read(kind, object, &mut findings)));
    }
    let all = Api::<Pod>::all(client.clone()).list(&ListParams::default()).await.map_err(client::explain)?;
    let pods = pods::in_use(all.items.iter()).into_iter().map(pods::describe).collect();
    let maps = Api::<ConfigMap>::namespaced(client.clone(), mesh::model::SYSTEM_NAMESPACE);
    // Whoever may not read it analyzes the cluster as if it had the usual domain.
    let of_proxies = maps.get_opt(injection::PROXY_CONFIG_MAP).await.ok().flatten();
    let cluster_domain = of_proxies.and_then(|map| map.data?.remove(injection::CLUSTER_DOMAIN_KEY));
    let mut inventory = Inventory { manifests, pods, cluster_domain, ..Inventory::default() };
    for key in config::resolve::secrets::wanted(&inventory) {
        let api = Api::<DynamicObject>::namespaced_with(
            client.clone(),
            &key.namespace,
            &key.kind.descriptor().resource("v1"),
        );
        let found =
            api.get_opt(&key.name).await.map_err(client::explain).with_context(|| format!("{key} cannot be read"))?;
        inventory.manifests.extend(found.and_then(|object| read(key.kind, object, &mut findings)));
    }
    Ok((inventory, findings))
}

/// The objects of a kind; none if the cluster does not know the kind.
async fn list(client: &Client, kind: Kind, selected: &ListParams) -> Result<Vec<DynamicObject>> {
    for version in kind.api_versions() {
        let resource = kind.descriptor().resource(version);
        match Api::<DynamicObject>::all_with(client.clone(), &resource).list(selected).await {
            Ok(found) => return Ok(found.items),
            Err(kube::Error::Api(status)) if status.code == 404 => {}
            // Roles that were written before Isthmus read these kinds do not allow them.
            Err(kube::Error::Api(status))
                if status.code == 403
                    && (matches!(kind, Kind::Telemetry | Kind::ResponsePolicy) || is_of_gateway_api(kind)) => {}
            Err(error) => {
                return Err(client::explain(error)).with_context(|| format!("{kind} objects cannot be listed"));
            }
        }
    }
    Ok(Vec::new())
}

fn is_of_gateway_api(kind: Kind) -> bool {
    kind.descriptor().api.owner == ApiOwner::GatewayApi
}

fn read(kind: Kind, mut object: DynamicObject, findings: &mut Vec<Finding>) -> Option<Manifest> {
    object.metadata.managed_fields = None;
    if kind == Kind::EndpointSlice {
        object.metadata.labels.iter_mut().for_each(|labels| labels.retain(|key, _| !key.starts_with(OWN_PREFIX)));
    }
    let name = reference_of(federation_crds::ManifestKey::of(kind, &object.metadata));
    let object = serde_json::to_value(object).ok()?;
    let condition = not_in_effect(&name, &object).filter(|_| kind.descriptor().is_configuration());
    let parsed = parse_served(kind, object, "the cluster");
    match &parsed {
        Ok(_) => findings.extend(condition),
        // A newer Kubernetes has fields that this build does not know, and the agent skips them.
        Err(errors)
            if !kind.descriptor().is_configuration()
                && !is_of_gateway_api(kind)
                && errors.0.iter().all(|it| it.message == "unknown field") =>
        {
            note(&format!("warning: not analyzed: {errors}"));
        }
        Err(errors) => findings.extend(errors.0.iter().map(rejected)),
    }
    parsed.ok()
}
