//! `hubctl proxy-status`: every proxy, and whether it is in sync with its agent.

use admin_api::agent::{Clients, GetClients, GetSnapshot};
use admin_api::proxy::GetView;
use anyhow::Result;
use serde::Serialize;

use super::proxy::ADMIN_TIMEOUT;
use crate::context::Context;
use crate::installation::{Cluster, Listener};
use crate::output::{self, Table, note};

/// One proxy.
#[derive(Debug, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
struct ProxyRow {
    cluster: String,
    proxy: String,
    /// As in `hubctl explain`: sidecar, gateway, ingress, dns.
    role: String,
    connected: bool,
    /// The revision that it has acknowledged; the lowest of all kinds.
    acked: Option<u64>,
    /// The current revision of the agent that the proxy is connected to.
    current: Option<u64>,
    /// Milliseconds since its last contact with the agent; absent while it is connected.
    age_ms: Option<u64>,
    version: Option<String>,
    /// Why it rejected configuration.
    refused: Vec<String>,
}

/// Exit code 1 if a proxy is not connected or rejects configuration, or if a cluster cannot be read.
pub(super) async fn run(context: &Context, only: Option<&str>) -> Result<u8> {
    let installation = context.installation().await?;
    only.map(|name| installation.cluster(name)).transpose()?;
    let mut rows = Vec::new();
    for cluster in installation.clusters.iter().filter(|cluster| only.is_none_or(|only| cluster.name == only)) {
        rows.extend(cluster_rows(cluster).await);
    }
    let mut table = Table::new(&["CLUSTER", "PROXY", "ROLE", "STATE", "ACKED", "CURRENT", "AGE", "VERSION", "REFUSED"]);
    for row in &rows {
        let number = |number: Option<u64>| number.map(|it| it.to_string()).unwrap_or_default();
        table.row([
            row.cluster.clone(),
            row.proxy.clone(),
            row.role.clone(),
            row.state().to_owned(),
            number(row.acked),
            number(row.current),
            row.age_ms.map(|ms| format!("{} s", ms / 1000)).unwrap_or_default(),
            row.version.clone().unwrap_or_default(),
            row.refused.join("; "),
        ]);
    }
    output::print(context.output, &table, &rows)?;
    let wrong = rows.iter().filter(|row| !row.connected || !row.refused.is_empty()).count();
    if wrong > 0 {
        note(&format!("error: {wrong} of {} proxies are not connected, or reject their configuration", rows.len()));
        let logs = installation.agent_logs();
        note(&format!("hint: a disconnected proxy continues with its last configuration; see {logs}"));
    }
    Ok(u8::from(installation.warn_of_unreadable(only) || wrong > 0))
}

impl ProxyRow {
    fn state(&self) -> &'static str {
        match (self.connected, self.acked == self.current) {
            (false, _) => "not connected",
            (true, true) => "synced",
            (true, false) => "behind",
        }
    }
}

async fn cluster_rows(cluster: &Cluster) -> Vec<ProxyRow> {
    let mut agents = Vec::new();
    for agent in &cluster.agents {
        let clients = agent.admin.get_document(&GetClients, ADMIN_TIMEOUT).await.unwrap_or_default();
        let snapshot = agent.admin.get_document(&GetSnapshot, ADMIN_TIMEOUT).await.unwrap_or_default();
        agents.push((clients, snapshot.revision));
    }
    let mut rows = Vec::new();
    for proxy in proxies(cluster) {
        let metrics = proxy.admin.get("/metrics", ADMIN_TIMEOUT).await.map(|(_, body)| body).unwrap_or_default();
        let version = version(&String::from_utf8_lossy(&metrics));
        let age_ms = match proxy.role {
            "sidecar" => proxy.admin.get_document(&GetView, ADMIN_TIMEOUT).await.unwrap_or_default().age_ms.flatten(),
            _ => None,
        };
        // An agent lists a proxy that moved to another until it notices that the connection is gone.
        let reported = agents.iter().map(|(clients, current)| row(clients, &proxy.node, *current));
        let Some(row) = reported.max_by_key(|row| (row.connected, row.acked, row.current)) else { continue };
        rows.push(ProxyRow {
            cluster: cluster.name.clone(),
            proxy: proxy.name.to_owned(),
            role: proxy.role.to_owned(),
            version,
            age_ms,
            ..row
        });
    }
    rows
}

/// The state of a proxy, as reported by the agent.
fn row(clients: &Clients, node: &str, current: Option<u64>) -> ProxyRow {
    let found = clients.find(node);
    let kinds = found.into_iter().flat_map(|client| client.kinds.iter());
    let refused = kinds.filter_map(|(kind, progress)| Some(format!("{kind}: {}", progress.refused.as_ref()?)));
    ProxyRow {
        cluster: String::new(),
        proxy: String::new(),
        role: String::new(),
        connected: found.is_some(),
        acked: found.and_then(|client| client.acked_revision),
        current,
        age_ms: None,
        version: None,
        refused: refused.collect(),
    }
}

/// One proxy of a cluster.
pub(super) struct Proxy<'a> {
    pub(super) name: &'a str,
    /// The proxy's node name, as the agent knows it.
    pub(super) node: String,
    pub(super) role: &'static str,
    pub(super) admin: &'a Listener,
}

/// The east-west gateways, the edge, DNS and the sidecars, in this order.
pub(super) fn proxies(cluster: &Cluster) -> Vec<Proxy<'_>> {
    let gateways = cluster.gateways.iter().map(|process| (process, "gateway"));
    let edges = cluster.edges.iter().map(|edge| (&edge.process, edge.role));
    let processes = gateways.chain(edges).chain(cluster.dns.iter().map(|process| (process, "dns")));
    let own = processes.map(|(process, role)| Proxy {
        name: &process.name,
        node: process.node.clone(),
        role,
        admin: &process.admin,
    });
    let sidecars = cluster.meshed().map(|(pod, sidecar)| Proxy {
        name: &pod.name,
        node: format!("sidecar~{}/{}", pod.namespace, pod.name),
        role: "sidecar",
        admin: &sidecar.admin,
    });
    own.chain(sidecars).collect()
}

/// From the metric that every component has.
pub(super) fn version(metrics: &str) -> Option<String> {
    let line = metrics.lines().find(|line| line.starts_with("isthmus_build_info{"))?;
    Some(line.split_once("version=\"")?.1.split_once('"')?.0.to_owned())
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use super::*;

    #[test]
    fn a_proxy_is_synced_behind_or_not_connected() {
        let clients = from_value(json!({"clients": [
            {"node": "sidecar~default/web-1", "acked_revision": 7, "kinds": {"service": {"refused": null}}},
            {"node": "gateway~isthmus-system/gateway-1", "acked_revision": 6,
             "kinds": {"service": {"refused": "ports: 0 is no port"}, "mesh": {"refused": null}}},
        ]}))
        .unwrap();
        let status_of = |node: &str| {
            let row = row(&clients, node, Some(7));
            (row.state(), row.acked, row.refused.join("; "))
        };
        assert_eq!(status_of("sidecar~default/web-1"), ("synced", Some(7), String::new()));
        assert_eq!(
            status_of("gateway~isthmus-system/gateway-1"),
            ("behind", Some(6), "service: ports: 0 is no port".into())
        );
        assert_eq!(status_of("dns~isthmus-system/dns"), ("not connected", None, String::new()));
    }

    #[test]
    fn the_version_is_in_the_metrics() {
        let metrics = "# HELP x\nisthmus_build_info{component=\"sidecar\",version=\"0.6.0\"} 1\n";
        assert_eq!(version(metrics).as_deref(), Some("0.6.0"));
        assert_eq!(version(""), None);
    }
}
