//! The objects of a cluster that concern the mesh, for analysis.

use anyhow::{Context as _, Result};
use config::analyze::{not_in_effect, rejected, substituted};
use config::resolve::secrets::{has_fallback, wanted};
use config::{Finding, Inventory, Unread, reference_of};
use federation_crds::descriptor::ApiOwner;
use federation_crds::{Kind, Manifest, ManifestKey, Rejected, parse_served};
use k8s_openapi::api::authorization::v1::{ResourceAttributes, SubjectAccessReview, SubjectAccessReviewSpec};
use k8s_openapi::api::core::v1::{ConfigMap, Pod};
use kube::api::{DynamicObject, ListParams, PostParams};
use kube::{Api, Client};
use mesh::model::SYSTEM_NAMESPACE;

use super::gateways::LiveGateways;
use super::pods;
use crate::kubernetes::client;
use crate::output::note;

/// The labels of Isthmus; Kubernetes copies those of a Service to its EndpointSlices, where they mean nothing.
const OWN_PREFIX: &str = "isthmus.dev/";

/// What the API server has.
pub(super) struct Objects {
    pub(super) inventory: Inventory,
    pub(super) findings: Vec<Finding>,
    pub(super) gateways: LiveGateways,
    /// Before Isthmus is installed, the agent has no permissions and no Gateway serves.
    has_agent: bool,
}

/// Every object that the agent of a cluster would read, except Secrets. One that it rejects is left out, and is a finding.
pub(super) async fn read_all(client: &Client) -> Result<Objects> {
    let mut manifests = Vec::new();
    let mut findings = Vec::new();
    let mut gateways = LiveGateways::default();
    for kind in Kind::ALL.iter().copied().filter(|kind| *kind != Kind::Secret) {
        // Only MeshConfig counts, and other ConfigMaps can be many and large.
        let selected = match kind {
            Kind::ConfigMap => ListParams::default().fields("metadata.name=istio"),
            _ => ListParams::default(),
        };
        let objects = list(client, kind, &selected).await?;
        if kind == Kind::ApiGateway {
            gateways.objects.clone_from(&objects);
        }
        manifests.extend(objects.into_iter().filter_map(|object| read(kind, object, &mut findings)));
    }
    let all = Api::<Pod>::all(client.clone()).list(&ListParams::default()).await.map_err(client::explain)?;
    let pods = pods::in_use(all.items.iter()).into_iter().map(pods::describe).collect();
    let maps = Api::<ConfigMap>::namespaced(client.clone(), SYSTEM_NAMESPACE);
    // Whoever may not read it analyzes the cluster as if it had the usual domain.
    let of_proxies = maps.get_opt(injection::PROXY_CONFIG_MAP).await;
    let has_agent = !matches!(of_proxies, Ok(None));
    let cluster_domain = of_proxies.ok().flatten().and_then(|map| map.data?.remove(injection::CLUSTER_DOMAIN_KEY));
    let inventory = Inventory { manifests, pods, cluster_domain, ..Inventory::default() };
    gateways.pods = all.items;
    Ok(Objects { inventory, findings, gateways: if has_agent { gateways } else { LiveGateways::default() }, has_agent })
}

/// Whether any ClusterTrafficPolicy lists `hostNames`.
pub(super) async fn has_host_names(client: &Client) -> Result<bool> {
    let policies = list(client, Kind::ClusterTrafficPolicy, &ListParams::default()).await?;
    Ok(policies.iter().any(|policy| !policy.data["spec"]["hostNames"].is_null()))
}

/// Adds the Secrets and ConfigMaps that the other objects name.
pub(super) async fn add_secrets(client: &Client, objects: &mut Objects) -> Result<()> {
    let Objects { inventory, findings, has_agent, .. } = objects;
    for key in wanted(inventory) {
        let api = Api::<DynamicObject>::namespaced_with(
            client.clone(),
            &key.namespace,
            &key.kind.descriptor().resource("v1"),
        );
        let found =
            api.get_opt(&key.name).await.map_err(client::explain).with_context(|| format!("{key} cannot be read"))?;
        if *has_agent && is_forbidden_to_agent(client, &key).await {
            // A missing object is reported as missing. Only for optional roots must the agent be able to tell.
            if found.is_some() || has_fallback(&key) {
                inventory.unread.insert(key, Unread::Forbidden);
            }
            continue;
        }
        inventory.manifests.extend(found.and_then(|object| read(key.kind, object, findings)));
    }
    Ok(())
}

/// A running agent keeps what it once read, so only the API server knows. False if the operator may not ask.
async fn is_forbidden_to_agent(client: &Client, key: &ManifestKey) -> bool {
    let resource = ResourceAttributes {
        verb: Some("get".to_owned()),
        resource: Some(key.kind.descriptor().plural.to_owned()),
        namespace: Some(key.namespace.clone()),
        name: Some(key.name.clone()),
        ..ResourceAttributes::default()
    };
    let groups =
        ["system:authenticated", "system:serviceaccounts", &format!("system:serviceaccounts:{SYSTEM_NAMESPACE}")];
    let spec = SubjectAccessReviewSpec {
        user: Some(format!("system:serviceaccount:{SYSTEM_NAMESPACE}:agent")),
        groups: Some(groups.map(str::to_owned).into()),
        resource_attributes: Some(resource),
        ..SubjectAccessReviewSpec::default()
    };
    let review = SubjectAccessReview { spec, ..SubjectAccessReview::default() };
    let reviewed = Api::all(client.clone()).create(&PostParams::default(), &review).await;
    reviewed.is_ok_and(|it| it.status.is_some_and(|status| !status.allowed))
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
    let name = reference_of(ManifestKey::of(kind, &object.metadata));
    let object = serde_json::to_value(object).ok()?;
    let condition = not_in_effect(&name, &object).filter(|_| kind.descriptor().is_configuration());
    let parsed = parse_served(kind, object.clone(), "the cluster");

    // A rejected MeshConfig is returned all the same, because the analysis of the other objects depends on it.
    let checked = parsed.clone().and_then(|manifest| config::mesh_config::validate(&manifest, "the cluster"));
    match &checked {
        Ok(()) => findings.extend(condition),
        // A newer Kubernetes has fields that this build does not know, and the agent skips them.
        Err(errors)
            if !kind.descriptor().is_configuration()
                && !is_of_gateway_api(kind)
                && errors.0.iter().all(|it| it.message == "unknown field") =>
        {
            note(&format!("warning: not analyzed: {errors}"));
        }
        Err(errors) => {
            findings.extend(errors.0.iter().map(rejected));
            findings.extend(Rejected::new(kind, object).as_ref().and_then(substituted));
        }
    }
    parsed.ok()
}
