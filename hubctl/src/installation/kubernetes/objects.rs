//! The objects of a cluster that concern the mesh, for analysis.

use std::collections::BTreeSet;

use anyhow::{Context as _, Result};
use config::Inventory;
use federation_crds::{Kind, Manifest, parse_served};
use k8s_openapi::api::core::v1::Pod;
use kube::api::{DynamicObject, ListParams};
use kube::{Api, Client};
use serde_json::Value;

use super::pods;
use crate::kubernetes::client;
use crate::output::note;

/// The labels of Isthmus; Kubernetes copies those of a Service to its EndpointSlices, where they mean nothing.
const OWN_PREFIX: &str = "isthmus.dev/";

/// Every object that the agent of a cluster would read. One that it refuses is left out, and named.
pub(super) async fn inventory(client: &Client) -> Result<Inventory> {
    let mut manifests = Vec::new();
    for kind in Kind::ALL.iter().copied().filter(|kind| *kind != Kind::Secret) {
        // Only MeshConfig counts, and other ConfigMaps can be many and large.
        let selected = match kind {
            Kind::ConfigMap => ListParams::default().fields("metadata.name=istio"),
            _ => ListParams::default(),
        };
        manifests.extend(list(client, kind, &selected).await?);
    }
    for name in secret_names(&manifests) {
        let named = ListParams::default().fields(&format!("metadata.name={name}"));
        let secrets = list(client, Kind::Secret, &named).await?;
        manifests.extend(secrets);
    }
    let all = Api::<Pod>::all(client.clone()).list(&ListParams::default()).await.map_err(client::explain)?;
    let pods = pods::in_use(all.items.iter()).into_iter().map(pods::describe).collect();
    Ok(Inventory { manifests, pods, ..Inventory::default() })
}

/// The objects of a kind; none if the cluster does not know the kind.
async fn list(client: &Client, kind: Kind, selected: &ListParams) -> Result<Vec<Manifest>> {
    for version in kind.api_versions() {
        let resource = kind.descriptor().resource(version);
        match Api::<DynamicObject>::all_with(client.clone(), &resource).list(selected).await {
            Ok(found) => return Ok(found.items.into_iter().filter_map(|object| read(kind, object)).collect()),
            Err(kube::Error::Api(status)) if status.code == 404 => {}
            Err(error) => {
                return Err(client::explain(error)).with_context(|| format!("{kind} objects cannot be listed"));
            }
        }
    }
    Ok(Vec::new())
}

fn read(kind: Kind, mut object: DynamicObject) -> Option<Manifest> {
    object.metadata.managed_fields = None;
    if kind == Kind::EndpointSlice {
        object.metadata.labels.iter_mut().for_each(|labels| labels.retain(|key, _| !key.starts_with(OWN_PREFIX)));
    }
    let object = serde_json::to_value(object).ok()?;
    parse_served(kind, object, "the cluster").map_err(|errors| note(&format!("warning: not analyzed: {errors}"))).ok()
}

/// The Secrets that some object names, in whichever namespace.
fn secret_names(manifests: &[Manifest]) -> BTreeSet<String> {
    let mut names = BTreeSet::new();
    for manifest in manifests {
        let object = match manifest {
            Manifest::Gateway(gateway) => serde_json::to_value(&gateway.spec),
            Manifest::DestinationRule(rule) => serde_json::to_value(&rule.spec),
            _ => continue,
        };
        add_names(&object.unwrap_or_default(), &mut names);
    }
    // The roots for client certificates may stand in a Secret of their own.
    let roots: Vec<String> = names.iter().map(|name| format!("{name}-cacert")).collect();
    names.extend(roots);
    names
}

fn add_names(value: &Value, names: &mut BTreeSet<String>) {
    match value {
        Value::Array(values) => values.iter().for_each(|value| add_names(value, names)),
        Value::Object(members) => {
            for (key, value) in members {
                match key.as_str() {
                    "credentialName" | "caCertCredentialName" => names.extend(secret_name(value)),
                    "credentialNames" => names.extend(value.as_array().into_iter().flatten().filter_map(secret_name)),
                    _ => add_names(value, names),
                }
            }
        }
        _ => {}
    }
}

/// The name without Istio's prefix for its provider.
fn secret_name(value: &Value) -> Option<String> {
    let name = value.as_str()?;
    let name = name.strip_prefix("kubernetes://").unwrap_or(name);
    (!name.is_empty()).then(|| name.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn secrets_are_found_by_the_names_in_gateways_and_rules() {
        let text = "\
apiVersion: networking.istio.io/v1
kind: Gateway
metadata: {name: web}
spec: {servers: [{port: {number: 443, name: https, protocol: HTTPS}, hosts: ['*'], tls: {mode: SIMPLE, credentialName: kubernetes://shop}}]}
---
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata: {name: db}
spec: {host: db, trafficPolicy: {portLevelSettings: [{port: {number: 1}, tls: {mode: MUTUAL, credentialName: client}}]}}
";
        let manifests = federation_crds::parse_manifests(text, "test").unwrap_or_else(|errors| panic!("{errors}"));
        let names: Vec<String> = secret_names(&manifests).into_iter().collect();
        assert_eq!(names, ["client", "client-cacert", "shop", "shop-cacert"]);
    }
}
