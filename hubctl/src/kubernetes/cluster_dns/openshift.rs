//! The object `default` of OpenShift's DNS operator.

use anyhow::Result;
use hint::Hint;
use kube::Client;
use kube::api::{Api, ApiResource, DynamicObject, GroupVersionKind, Patch, PatchParams};
use serde_json::{Value, json};

use super::forwarding::Forwarding;
use crate::kubernetes::client::explain;

const OBJECT: &str = "default";
/// The name of our entry in `spec.servers`.
const SERVER: &str = "isthmus";

fn api(client: &Client) -> Api<DynamicObject> {
    let kind = GroupVersionKind::gvk("operator.openshift.io", "v1", "DNS");
    Api::all_with(client.clone(), &ApiResource::from_gvk_with_plural(&kind, "dnses"))
}

async fn read(client: &Client) -> Result<Option<DynamicObject>> {
    match api(client).get(OBJECT).await {
        Err(kube::Error::Api(status)) if status.code == 404 => Ok(None),
        found => found.map(Some).map_err(explain),
    }
}

pub(super) async fn is_used(client: &Client) -> Result<bool> {
    Ok(read(client).await?.is_some())
}

/// The zones of all entries in `spec.servers`.
pub(super) async fn zones(client: &Client) -> Result<Vec<String>> {
    let Some(object) = read(client).await? else { return Ok(Vec::new()) };
    let servers = object.data["spec"]["servers"].as_array().into_iter().flatten();
    let zones = servers.flat_map(|server| server["zones"].as_array().into_iter().flatten());
    Ok(zones.filter_map(Value::as_str).map(str::to_owned).collect())
}

/// Points the zones at the shim, or with `None` removes our entry. Returns whether anything changed.
pub(super) async fn set(client: &Client, forwarding: Option<Forwarding<'_>>) -> Result<bool> {
    let Some(object) = read(client).await? else { return Ok(false) };
    let before = object.data["spec"]["servers"].as_array().cloned().unwrap_or_default();
    let servers = edited(&before, forwarding)?;
    if servers == before {
        return Ok(false);
    }
    let patch =
        json!({"metadata": {"resourceVersion": object.metadata.resource_version}, "spec": {"servers": servers}});
    api(client).patch(OBJECT, &PatchParams::default(), &Patch::Merge(patch)).await.map(|_| true).map_err(explain)
}

fn edited(servers: &[Value], forwarding: Option<Forwarding<'_>>) -> Result<Vec<Value>> {
    let mut servers: Vec<Value> = servers.iter().filter(|server| server["name"] != SERVER).cloned().collect();
    let Some(forwarding) = forwarding else { return Ok(servers) };

    let shim = forwarding.shim;
    for zone in forwarding.zones() {
        let has_zone = |server: &&Value| server["zones"].as_array().is_some_and(|zones| zones.contains(&json!(zone)));
        if let Some(other) = servers.iter().find(has_zone) {
            let what = format!("the server {} of dns.operator/default already has {zone}", other["name"]);
            return Err(Hint::error(
                what,
                format!("remove that entry if nothing else needs it, or point it at {shim}"),
            ));
        }
    }

    // Over TCP for the same reason as in a Corefile.
    let forward = json!({"upstreams": [shim], "protocolStrategy": "TCP"});
    servers.push(json!({"name": SERVER, "zones": forwarding.zones(), "forwardPlugin": forward}));
    Ok(servers)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_zone_is_added_beside_others_and_removed_again() {
        let others = [json!({"name": "corp", "zones": ["corp.example"]})];
        let added =
            edited(&edited(&others, Some(Forwarding::to("10.0.0.1"))).unwrap(), Some(Forwarding::to("10.0.0.2")))
                .unwrap();
        assert_eq!((added.len(), &added[1]["forwardPlugin"]["upstreams"]), (2, &json!(["10.0.0.2"])));
        assert_eq!(edited(&added, None).unwrap(), others);
        assert!(
            edited(&[json!({"name": "lighthouse", "zones": ["clusterset.local"]})], Some(Forwarding::to("10.0.0.1")))
                .is_err()
        );
    }

    #[test]
    fn host_names_are_zones_of_the_same_server() {
        let forwarding = Some(Forwarding { shim: "10.0.0.1", host_names: &["db.example.com".to_owned()] });
        assert_eq!(edited(&[], forwarding).unwrap()[0]["zones"], json!(["clusterset.local", "db.example.com"]));
        assert!(edited(&[json!({"name": "corp", "zones": ["db.example.com"]})], forwarding).is_err());
    }
}
