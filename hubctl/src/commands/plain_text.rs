//! `hubctl plain-text`: who would be rejected if workloads became STRICT.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::time::Duration;

use admin_api::sidecar::{GetPlainText, PlainTextClient, PlainTextReport};
use anyhow::{Context as _, Result};
use futures_util::{StreamExt as _, stream};
use serde::Serialize;

use super::proxy::ADMIN_TIMEOUT;
use crate::cli::PlainText;
use crate::context::Context;
use crate::installation::Listener;
use crate::output::{self, Table, note};

/// Number of sidecars queried concurrently.
const CONCURRENCY: usize = 16;

/// A client, with the field names of `-o json`.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
struct Client {
    address: IpAddr,
    port: u16,
    open: u64,
    connections: u64,
    idle_seconds: u64,
}

impl From<PlainTextClient> for Client {
    fn from(PlainTextClient { address, port, open, connections, idle_seconds }: PlainTextClient) -> Self {
        Self { address, port, open, connections, idle_seconds }
    }
}

#[derive(Debug, Serialize)]
struct Row {
    cluster: String,
    server: String,
    /// The pod that currently has the client's address.
    client: Option<String>,
    #[serde(flatten)]
    seen: Client,
}

/// Exit code 1 if there is such a client, or a sidecar does not say.
pub(super) async fn run(context: &Context, options: PlainText) -> Result<u8> {
    let installation = context.installation().await?;
    options.cluster.as_deref().map(|name| installation.cluster(name)).transpose()?;
    let mut silent = usize::from(installation.warn_of_unreadable(options.cluster.as_deref()));
    let (mut rows, mut observed) = (Vec::new(), Vec::new());
    for cluster in
        installation.clusters.iter().filter(|it| options.cluster.as_ref().is_none_or(|only| it.name == *only))
    {
        let names: BTreeMap<IpAddr, String> = installation.names_of_addresses(cluster).await?;
        let pods =
            cluster.meshed().filter(|(pod, _)| options.namespace.as_ref().is_none_or(|only| pod.namespace == *only));
        let asked =
            pods.map(|(pod, sidecar)| async { (format!("{}/{}", pod.namespace, pod.name), ask(&sidecar.admin).await) });
        for (server, report) in stream::iter(asked).buffered(CONCURRENCY).collect::<Vec<_>>().await {
            let Ok(report) = report.inspect_err(|error| note(&format!("error: {}: {server}: {error:#}", cluster.name)))
            else {
                silent += 1;
                continue;
            };
            observed.push(report.observed_seconds);
            for seen in
                report.clients.into_iter().filter(|seen| options.since.is_none_or(|since| seen.idle_seconds <= since))
            {
                let client = names.get(&seen.address).cloned();
                rows.push(Row { cluster: cluster.name.clone(), server: server.clone(), client, seen: seen.into() });
            }
        }
    }
    output::print(context.output, &table(&rows), &rows)?;
    match observed.iter().min() {
        None => note("error: no sidecar was queried\nhint: check that the namespace has pods with a sidecar"),
        Some(least) if options.since.is_none_or(|since| *least < since) => {
            note(&format!("the most recently started sidecar has data only for the last {}", duration(*least)));
        }
        Some(_) => {}
    }
    if !rows.is_empty() {
        note(
            "STRICT would reject these clients\nhint: give them a sidecar, or keep the port PERMISSIVE with \
             portLevelMtls",
        );
    }
    Ok(u8::from(!rows.is_empty() || silent > 0 || observed.is_empty()))
}

async fn ask(admin: &Listener) -> Result<PlainTextReport> {
    let answer = admin.get_document(&GetPlainText, ADMIN_TIMEOUT).await.map_err(anyhow::Error::msg);
    answer.context("its sidecar does not answer")
}

fn table(rows: &[Row]) -> Table {
    let mut table = Table::new(&["CLUSTER", "SERVER", "PORT", "CLIENT", "ADDRESS", "CONNECTIONS", "LAST"]);
    for Row { cluster, server, client, seen } in rows {
        table.row([
            cluster.clone(),
            server.clone(),
            seen.port.to_string(),
            client.clone().unwrap_or_default(),
            seen.address.to_string(),
            seen.connections.to_string(),
            if seen.open > 0 { format!("{} open", seen.open) } else { format!("{} ago", duration(seen.idle_seconds)) },
        ]);
    }
    table
}

fn duration(seconds: u64) -> impl std::fmt::Display {
    humantime::format_duration(Duration::from_secs(seconds))
}
