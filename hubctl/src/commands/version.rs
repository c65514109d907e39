//! `hubctl version`: which versions are running, for example during an upgrade.

use std::collections::BTreeMap;

use anyhow::Result;
use serde_json::json;

use super::proxy::ADMIN_TIMEOUT;
use super::proxy_status::{proxies, version};
use crate::context::Context;
use crate::installation::Cluster;
use crate::output::{self, Table, note};

const OWN: &str = env!("CARGO_PKG_VERSION");

/// A mesh that cannot be asked is no failure: the own version is still an answer.
pub(super) async fn run(context: &Context, client_only: bool) -> Result<u8> {
    let found = if client_only { Ok(None) } else { context.readable_clusters().await.map(Some) };
    let installation = found.inspect_err(|error| note(&format!("warning: {error:#}"))).unwrap_or_default();
    installation.iter().for_each(|installation| _ = installation.warn_of_unreadable(None));

    let mut table = Table::new(&["COMPONENT", "VERSION", "CLUSTER", "PROCESSES"]);
    table.row(["hubctl", OWN, "", ""].map(str::to_owned));
    let mut components = Vec::new();
    for cluster in installation.iter().flat_map(|installation| &installation.clusters) {
        for ((role, version), count) in count_versions(cluster).await {
            components
                .push(json!({"component": role, "version": version, "cluster": cluster.name, "processes": count}));
            let version = version.unwrap_or_else(|| "no answer".to_owned());
            table.row([role.to_owned(), version, cluster.name.clone(), count.to_string()]);
        }
    }
    output::print(context.output, &table, &json!({"hubctl": OWN, "components": components}))?;
    Ok(0)
}

async fn count_versions(cluster: &Cluster) -> BTreeMap<(&'static str, Option<String>), usize> {
    let proxies = proxies(cluster).into_iter().map(|proxy| (proxy.role, proxy.admin));
    let mut counts = BTreeMap::new();
    for (role, admin) in proxies.chain(cluster.agents.iter().map(|agent| ("agent", &agent.admin))) {
        let metrics = admin.get("/metrics", ADMIN_TIMEOUT).await.map(|(_, body)| body).unwrap_or_default();
        *counts.entry((role, version(&String::from_utf8_lossy(&metrics)))).or_default() += 1;
    }
    counts
}
