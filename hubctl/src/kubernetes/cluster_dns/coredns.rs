//! CoreDNS that reads the ConfigMap `kube-system/coredns`, and perhaps `coredns-custom`.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::{Context as _, Result};
use hint::Hint;
use k8s_openapi::api::core::v1::{ConfigMap, Pod};
use kube::api::{Api, ListParams, Patch, PatchParams};
use kube::{Client, ResourceExt as _};
use mesh::model::CLUSTERSET_ZONE;
use probe::dns::{self, DnsAnswer};
use serde_json::json;

use super::corefile::{self, CorefileError};
use super::forwarding::Forwarding;
use crate::kubernetes::apply::FIELD_MANAGER;
use crate::kubernetes::client::explain;

const NAMESPACE: &str = "kube-system";
const CONFIG_MAP: &str = "coredns";
const COREFILE: &str = "Corefile";
/// Where providers that overwrite the Corefile let their users add to it.
const CUSTOM_CONFIG_MAP: &str = "coredns-custom";
const CUSTOM_KEY: &str = "isthmus.server";
/// The pods of CoreDNS, as every distribution labels them.
const PODS: &str = "k8s-app=kube-dns";
const QUERY_TIMEOUT: Duration = Duration::from_secs(3);
/// Others may write the ConfigMap in the same moment.
const ATTEMPTS: usize = 5;

/// The Corefile, if the cluster has one there.
pub(super) async fn corefile(client: &Client) -> Result<Option<String>> {
    Ok(read(client).await?.as_ref().map(corefile_of).map(str::to_owned))
}

/// The Corefile, followed by the files with server blocks that it imports.
pub(super) async fn with_imports(client: &Client, corefile: String) -> Result<Vec<String>> {
    let custom = if corefile::imports_servers(&corefile) { read_custom(client).await? } else { BTreeMap::new() };
    let imported = custom.into_iter().filter(|(key, _)| key.ends_with(".server")).map(|(_, text)| text);
    Ok(std::iter::once(corefile).chain(imported).collect())
}

/// Points the zones at the shim.
pub(super) async fn forward(client: &Client, forwarding: Forwarding<'_>) -> Result<()> {
    let shim = forwarding.shim;
    for _ in 0..ATTEMPTS {
        let config_map = read(client).await?.context("the ConfigMap coredns in kube-system was deleted")?;
        let text = corefile_of(&config_map);
        if corefile::imports_servers(text) {
            let mut imported = read_custom(client).await?;
            imported.remove(CUSTOM_KEY);
            corefile::check_import(text, &imported, forwarding).map_err(|error| explain_corefile(error, shim))?;
            write_custom(client, Some(&corefile::server_block(forwarding))).await?;
            return hasten(client).await;
        }
        let edited = corefile::with_zone(text, forwarding).map_err(|error| explain_corefile(error, shim))?;
        if edited == text || write(client, &config_map, &edited).await? {
            return hasten(client).await;
        }
    }
    Err(Hint::error("another client keeps changing the ConfigMap coredns", "run this command again"))
}

/// Lets the nodes look at the pods of CoreDNS, and so at their configuration, which they do once a minute otherwise.
async fn hasten(client: &Client) -> Result<()> {
    annotate_pods(client, Some(humantime::format_rfc3339_seconds(std::time::SystemTime::now()).to_string())).await
}

/// `None` removes the annotation.
async fn annotate_pods(client: &Client, now: Option<String>) -> Result<()> {
    let pods: Api<Pod> = Api::namespaced(client.clone(), NAMESPACE);
    let patch = json!({"metadata": {"annotations": {"isthmus.dev/corefile-changed": now}}});
    for pod in pods.list(&ListParams::default().labels(PODS)).await.map_err(explain)? {
        // A pod that has just ended needs no haste.
        let _ = pods.patch(&pod.name_any(), &PatchParams::default(), &Patch::Merge(&patch)).await;
    }
    Ok(())
}

/// Returns a message for each CoreDNS pod that does not yet answer for the zone or for one of the `host_names`.
pub(super) async fn pods_without_zone(client: &Client, host_names: &[String]) -> Result<Vec<String>> {
    let pods: Api<Pod> = Api::namespaced(client.clone(), NAMESPACE);
    let mut without = Vec::new();
    for pod in pods.list(&ListParams::default().labels(PODS)).await.map_err(explain)? {
        let name = pod.name_any();
        for zone in (Forwarding { shim: "", host_names }).zones() {
            without.push(match tokio::time::timeout(QUERY_TIMEOUT, query(&pods, &name, zone)).await {
                Ok(Ok(answer)) if is_from_shim(zone, &answer) => continue,
                Ok(Ok(_)) => format!("{name} does not serve {zone}"),
                Ok(Err(error)) => format!("{name}: {error:#}"),
                Err(_) => format!("{name} does not answer"),
            });
            break;
        }
    }
    Ok(without)
}

/// Returns true if the answer for `zone` came from the DNS shim. Other name servers can resolve a host name too, but
/// only the shim makes it an alias of a clusterset name.
fn is_from_shim(zone: &str, answer: &DnsAnswer) -> bool {
    match zone {
        CLUSTERSET_ZONE => answer.code == 0,
        _ => answer.aliases.iter().any(|alias| alias.trim_end_matches('.').ends_with(CLUSTERSET_ZONE)),
    }
}

async fn query(pods: &Api<Pod>, pod: &str, name: &str) -> Result<DnsAnswer> {
    let mut forwarded = pods.portforward(pod, &[53]).await.map_err(explain)?;
    let stream = forwarded.take_stream(53).context("the port is not forwarded")?;
    dns::query_over(stream, name, dns::RecordType::A).await
}

/// Removes the Isthmus block from the Corefile. Returns whether there was one.
pub(super) async fn restore(client: &Client) -> Result<bool> {
    let restored = remove_zone(client).await?;
    if restored {
        annotate_pods(client, None).await?;
    }
    Ok(restored)
}

async fn remove_zone(client: &Client) -> Result<bool> {
    for _ in 0..ATTEMPTS {
        let Some(config_map) = read(client).await? else { return Ok(false) };
        let text = corefile_of(&config_map);
        if corefile::imports_servers(text) {
            return write_custom(client, None).await;
        }
        let edited = corefile::without_zone(text).context("the ConfigMap coredns in kube-system was not changed")?;
        if edited == text {
            return Ok(false);
        }
        if write(client, &config_map, &edited).await? {
            return Ok(true);
        }
    }
    Err(Hint::error("another client keeps changing the ConfigMap coredns", "run this command again"))
}

fn api(client: &Client) -> Api<ConfigMap> {
    Api::namespaced(client.clone(), NAMESPACE)
}

async fn read(client: &Client) -> Result<Option<ConfigMap>> {
    let config_map = api(client).get_opt(CONFIG_MAP).await.map_err(explain)?;
    Ok(config_map.filter(|config_map| config_map.data.as_ref().is_some_and(|data| data.contains_key(COREFILE))))
}

fn corefile_of(config_map: &ConfigMap) -> &str {
    config_map.data.as_ref().and_then(|data| data.get(COREFILE)).map_or("", String::as_str)
}

/// False if the ConfigMap has changed since it was read.
async fn write(client: &Client, read: &ConfigMap, corefile: &str) -> Result<bool> {
    let patch = json!({
        "metadata": {"resourceVersion": read.metadata.resource_version},
        "data": {COREFILE: corefile},
    });
    match api(client).patch(CONFIG_MAP, &PatchParams::default(), &Patch::Merge(patch)).await {
        Err(kube::Error::Api(status)) if status.code == 409 => Ok(false),
        patched => patched.map_err(explain).map(|_| true),
    }
}

/// Returns the data of the ConfigMap `coredns-custom`, which is empty if the ConfigMap does not exist.
async fn read_custom(client: &Client) -> Result<BTreeMap<String, String>> {
    let config_map = api(client).get_opt(CUSTOM_CONFIG_MAP).await.map_err(explain)?;
    Ok(config_map.and_then(|found| found.data).unwrap_or_default())
}

/// Writes our key of the providers' ConfigMap, or removes it.
async fn write_custom(client: &Client, block: Option<&str>) -> Result<bool> {
    if read_custom(client).await?.get(CUSTOM_KEY).map(String::as_str) == block {
        return Ok(false);
    }
    // A field that its manager no longer applies is removed.
    let data = block.map(|block| json!({CUSTOM_KEY: block}));
    let object = json!({
        "apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": CUSTOM_CONFIG_MAP}, "data": data,
    });
    let parameters = PatchParams::apply(FIELD_MANAGER).force();
    api(client).patch(CUSTOM_CONFIG_MAP, &parameters, &Patch::Apply(object)).await.map_err(explain)?;
    Ok(true)
}

fn explain_corefile(error: CorefileError, shim: &str) -> anyhow::Error {
    Hint::error(error.to_string(), error.hint(shim))
}
