//! Points the cluster's own DNS at the shim for the names of all clusters, and back.

use std::time::Duration;

use anyhow::{Context as _, Result};
use fleet::dns::{self, DnsAnswer};
use hint::Hint;
use k8s_openapi::api::core::v1::{ConfigMap, Pod, Service};
use kube::api::{Api, ListParams, Patch, PatchParams};
use kube::{Client, ResourceExt as _};
use mesh::model::{CLUSTERSET_ZONE, SYSTEM_NAMESPACE};
use serde_json::json;
use tokio::time::Instant;

use super::apply::FIELD_MANAGER;
use super::client::explain;
use super::corefile::{self, CorefileError};
use crate::output::note;

const NAMESPACE: &str = "kube-system";
const CONFIG_MAP: &str = "coredns";
const COREFILE: &str = "Corefile";
/// Where providers that overwrite the Corefile let their users add to it.
const CUSTOM_CONFIG_MAP: &str = "coredns-custom";
const CUSTOM_KEY: &str = "isthmus.server";
/// The pods of CoreDNS, as every distribution labels them.
const PODS: &str = "k8s-app=kube-dns";
/// Interval between polls of the cluster's DNS pods.
const INTERVAL: Duration = Duration::from_secs(2);
const QUERY_TIMEOUT: Duration = Duration::from_secs(3);
/// Others may write the ConfigMap in the same moment.
const ATTEMPTS: usize = 5;

/// Where the cluster's DNS sends queries for the zone of all clusters.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum ZoneState {
    /// Queries for the zone go to the DNS shim.
    Shim,
    /// Queries for the zone are not forwarded, or go to a previous shim address.
    Elsewhere,
    /// There is no CoreDNS whose configuration could tell.
    Unknown,
}

/// Points the zone at the Service `dns`.
pub(crate) async fn point_at_shim(client: &Client) -> Result<()> {
    let shim = shim_address(client).await?;
    for _ in 0..ATTEMPTS {
        let Some(config_map) = read(client).await? else {
            let hint = format!(
                "configure the cluster's DNS to forward {CLUSTERSET_ZONE} to {shim}, then run this command \
                     again with --no-dns"
            );
            return Err(Hint::error("the cluster has no ConfigMap coredns in kube-system", hint));
        };
        let text = corefile_of(&config_map);
        if corefile::imports_servers(text) {
            write_custom(client, Some(&corefile::server_block(&shim))).await?;
            return hasten(client).await;
        }
        let edited = corefile::with_zone(text, &shim).map_err(|error| explain_corefile(error, &shim))?;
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

/// Waits until every pod of CoreDNS answers for the zone, as the shim does.
pub(crate) async fn until_loaded(client: &Client, deadline: Instant) -> Result<()> {
    let pods: Api<Pod> = Api::namespaced(client.clone(), NAMESPACE);
    let mut interval = tokio::time::interval(INTERVAL);
    let mut said = false;
    loop {
        interval.tick().await;
        let mut waits_for = Vec::new();
        for pod in pods.list(&ListParams::default().labels(PODS)).await.map_err(explain)? {
            let name = pod.name_any();
            match tokio::time::timeout(QUERY_TIMEOUT, query(&pods, &name)).await {
                Ok(Ok(answer)) if answer.code == 0 => {}
                Ok(Ok(_)) => waits_for.push(format!("{name} does not serve {CLUSTERSET_ZONE}")),
                Ok(Err(error)) => waits_for.push(format!("{name}: {error:#}")),
                Err(_) => waits_for.push(format!("{name} does not answer")),
            }
        }
        if waits_for.is_empty() {
            return Ok(());
        }
        if Instant::now() >= deadline {
            let hint = "reload its configuration with `kubectl -n kube-system rollout restart deployment coredns`";
            return Err(Hint::error(
                format!("timed out waiting for the cluster's DNS: {}", waits_for.join("; ")),
                hint,
            ));
        }
        if !said {
            note(&format!("waiting for the cluster's DNS to reload its configuration and forward {CLUSTERSET_ZONE}"));
            said = true;
        }
    }
}

async fn query(pods: &Api<Pod>, name: &str) -> Result<DnsAnswer> {
    let mut forwarded = pods.portforward(name, &[53]).await.map_err(explain)?;
    let stream = forwarded.take_stream(53).context("the port is not forwarded")?;
    dns::query_over(stream, CLUSTERSET_ZONE, dns::RecordType::A).await
}

/// Removes the Isthmus block from the Corefile. Returns whether there was one.
pub(crate) async fn restore(client: &Client) -> Result<bool> {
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

/// Where queries go now.
pub(crate) async fn state(client: &Client) -> Result<ZoneState> {
    let Some(config_map) = read(client).await? else { return Ok(ZoneState::Unknown) };
    let block = corefile::server_block(&shim_address(client).await?);
    let text = match corefile::imports_servers(corefile_of(&config_map)) {
        false => corefile_of(&config_map).to_owned(),
        true => {
            let custom = api(client).get_opt(CUSTOM_CONFIG_MAP).await.map_err(explain)?;
            custom.and_then(|custom| custom.data?.remove(CUSTOM_KEY)).unwrap_or_default()
        }
    };
    Ok(if text.contains(&block) { ZoneState::Shim } else { ZoneState::Elsewhere })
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

/// CoreDNS forwards to addresses, not to names.
async fn shim_address(client: &Client) -> Result<String> {
    let services: Api<Service> = Api::namespaced(client.clone(), SYSTEM_NAMESPACE);
    let service = services.get("dns").await.map_err(explain)?;
    service.spec.and_then(|spec| spec.cluster_ip).context("the Service dns has no address")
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

/// Writes our key of the providers' ConfigMap, or removes it.
async fn write_custom(client: &Client, block: Option<&str>) -> Result<bool> {
    let api = api(client);
    let before = api.get_opt(CUSTOM_CONFIG_MAP).await.map_err(explain)?.and_then(|found| found.data);
    let before = before.as_ref().and_then(|data| data.get(CUSTOM_KEY)).map(String::as_str);
    if before == block {
        return Ok(false);
    }
    // A field that its manager no longer applies is removed.
    let data = block.map(|block| json!({CUSTOM_KEY: block}));
    let object = json!({
        "apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": CUSTOM_CONFIG_MAP}, "data": data,
    });
    let parameters = PatchParams::apply(FIELD_MANAGER).force();
    api.patch(CUSTOM_CONFIG_MAP, &parameters, &Patch::Apply(object)).await.map_err(explain)?;
    Ok(true)
}

fn explain_corefile(error: CorefileError, shim: &str) -> anyhow::Error {
    let hint = match error {
        CorefileError::ZoneTaken { .. } => {
            format!("remove that block if nothing else needs it, or make it forward to {shim} and use --no-dns")
        }
        CorefileError::Unterminated => {
            "remove the remaining Isthmus lines with `kubectl -n kube-system edit configmap coredns`".to_owned()
        }
    };
    Hint::error(error.to_string(), hint)
}
