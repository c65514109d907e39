//! `stubDomains` in the ConfigMap `kube-system/kube-dns`, which kube-dns and NodeLocal DNSCache read.

use std::collections::BTreeMap;

use anyhow::Result;
use hint::Hint;
use k8s_openapi::api::apps::v1::{DaemonSet, Deployment};
use k8s_openapi::api::core::v1::ConfigMap;
use kube::api::{Api, PostParams};
use kube::{Client, ResourceExt as _};

use super::forwarding::Forwarding;
use crate::kubernetes::client::explain;

const NAMESPACE: &str = "kube-system";
const NAME: &str = "kube-dns";
const KEY: &str = "stubDomains";
/// The annotation that lists the zones whose entries Isthmus owns, separated by commas. It is needed because JSON has
/// no comments to mark them with.
const OWNED: &str = "isthmus.dev/stub-domain";

/// Whether something in the cluster reads the ConfigMap.
pub(super) async fn is_used(client: &Client) -> Result<bool> {
    let kube_dns = Api::<Deployment>::namespaced(client.clone(), NAMESPACE).get_metadata_opt(NAME).await;
    let cache = Api::<DaemonSet>::namespaced(client.clone(), NAMESPACE).get_metadata_opt("node-local-dns").await;
    Ok(kube_dns.map_err(explain)?.is_some() || cache.map_err(explain)?.is_some())
}

/// The zones that have an entry.
pub(super) async fn zones(client: &Client) -> Result<Vec<String>> {
    let map = Api::<ConfigMap>::namespaced(client.clone(), NAMESPACE).get_opt(NAME).await.map_err(explain)?;
    Ok(entries(&map.unwrap_or_default())?.into_keys().collect())
}

/// Points the zones at the shim, or with `None` removes our entries. Returns whether anything changed.
pub(super) async fn set(client: &Client, forwarding: Option<Forwarding<'_>>) -> Result<bool> {
    let api = Api::<ConfigMap>::namespaced(client.clone(), NAMESPACE);
    let present = api.get_opt(NAME).await.map_err(explain)?;
    let before = present.clone().unwrap_or_default();
    let mut after = edited(before.clone(), forwarding)?;
    if after == before {
        return Ok(false);
    }
    after.metadata.name = Some(NAME.to_owned());
    let written = match present {
        Some(_) => api.replace(NAME, &PostParams::default(), &after).await,
        None => api.create(&PostParams::default(), &after).await,
    };
    written.map(|_| true).map_err(explain)
}

fn field() -> String {
    format!("{KEY} of the ConfigMap {NAMESPACE}/{NAME}")
}

/// The name servers of each zone.
fn entries(map: &ConfigMap) -> Result<BTreeMap<String, Vec<String>>> {
    let text = map.data.as_ref().and_then(|data| data.get(KEY)).filter(|text| !text.trim().is_empty());
    let zones = text.map(|text| serde_json::from_str(text)).transpose();
    let invalid =
        |error| Hint::error(format!("{} is invalid: {error}", field()), "it must be JSON from zones to addresses");
    Ok(zones.map_err(invalid)?.unwrap_or_default())
}

fn edited(mut map: ConfigMap, forwarding: Option<Forwarding<'_>>) -> Result<ConfigMap> {
    let ours = map.annotations().get(OWNED).cloned();
    if forwarding.is_none() && ours.is_none() {
        return Ok(map);
    }

    let mut zones = entries(&map)?;
    for zone in ours.iter().flat_map(|ours| ours.split(',')) {
        zones.remove(zone);
    }

    if let Some(forwarding @ Forwarding { shim, .. }) = forwarding {
        for zone in forwarding.zones() {
            if zones.insert(zone.to_owned(), vec![shim.to_owned()]).is_some_and(|servers| servers != [shim]) {
                let hint = format!("remove that entry if nothing else needs it, or point it at {shim}");
                return Err(Hint::error(format!("{} already has {zone}", field()), hint));
            }
        }
        map.annotations_mut().insert(OWNED.to_owned(), forwarding.zones().join(","));
    } else {
        map.annotations_mut().remove(OWNED);
    }
    let data = map.data.get_or_insert_default();
    data.remove(KEY);
    if !zones.is_empty() {
        data.insert(KEY.to_owned(), serde_json::to_string(&zones)?);
    }
    Ok(map)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn with(text: &str) -> ConfigMap {
        ConfigMap { data: Some([(KEY.to_owned(), text.to_owned())].into()), ..ConfigMap::default() }
    }

    #[test]
    fn the_zone_is_added_beside_others_and_removed_again() {
        let others = with(r#"{"corp.example":["192.0.2.1"]}"#);
        let added =
            edited(edited(others.clone(), Some(Forwarding::to("10.0.0.1"))).unwrap(), Some(Forwarding::to("10.0.0.2")))
                .unwrap();
        assert_eq!(added.data, with(r#"{"clusterset.local":["10.0.0.2"],"corp.example":["192.0.2.1"]}"#).data);
        assert_eq!(edited(added, None).unwrap().data, others.data);
    }

    #[test]
    fn what_others_wrote_is_neither_replaced_nor_removed() {
        for text in [r#"{"clusterset.local": ["192.0.2.1"]}"#, "{broken"] {
            assert!(edited(with(text), Some(Forwarding::to("10.0.0.1"))).is_err(), "{text}");
            assert_eq!(edited(with(text), None).unwrap(), with(text));
        }
    }

    #[test]
    fn host_names_come_and_go_with_the_policies() {
        let forwarding = Some(Forwarding { shim: "10.0.0.1", host_names: &["db.example.com".to_owned()] });
        let added = edited(with("{}"), forwarding).unwrap();
        assert_eq!(added.data, with(r#"{"clusterset.local":["10.0.0.1"],"db.example.com":["10.0.0.1"]}"#).data);

        let removed = edited(added, Some(Forwarding::to("10.0.0.1"))).unwrap();
        assert_eq!(removed.data, with(r#"{"clusterset.local":["10.0.0.1"]}"#).data);
        assert!(edited(with(r#"{"db.example.com":["192.0.2.1"]}"#), forwarding).is_err());
    }
}
