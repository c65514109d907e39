//! `hubctl version`: which versions are running, for example during an upgrade.

use std::collections::BTreeMap;

use anyhow::Result;
use serde::Serialize;
use serde_json::json;

use super::mesh::known_members;
use super::mesh::summaries::{self, Summaries};
use super::proxy::ADMIN_TIMEOUT;
use super::proxy_status::{proxies, version};
use super::scope::enforcement::some_of;
use crate::context::Context;
use crate::installation::Cluster;
use crate::output::{self, Table, note};

const OWN: &str = env!("CARGO_PKG_VERSION");

/// The processes of one cluster that run a component in one version.
#[derive(Debug, Serialize)]
struct Row {
    component: String,
    /// `None` if it is not known.
    version: Option<String>,
    cluster: String,
    processes: u64,
    source: Source,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
enum Source {
    /// `hubctl` has asked the processes.
    Processes,
    /// The member has told the hub, or has no recent summary.
    Summary,
}

/// A mesh that cannot be asked is no failure: the own version is still an answer.
pub(super) async fn run(context: &Context, client_only: bool) -> Result<u8> {
    let mut rows = Vec::new();
    if !client_only {
        let (queried, reported) = tokio::join!(Box::pin(of_clusters(context)), Box::pin(of_members(context)));
        let is_known = |row: &Row| {
            queried.iter().any(|it| it.cluster == row.cluster && (it.version.is_some() || row.version.is_none()))
        };
        let reported = Vec::from_iter(reported.into_iter().filter(|row| !is_known(row)));
        rows.extend(queried.into_iter().chain(reported));
    }

    let mut table = Table::new(&["COMPONENT", "VERSION", "CLUSTER", "PROCESSES"]);
    table.row(["hubctl", OWN, "", ""].map(str::to_owned));
    cells(&rows).into_iter().for_each(|cells| table.row(cells));
    output::print(context.output, &table, &json!({"hubctl": OWN, "components": rows}))?;
    Ok(0)
}

async fn of_clusters(context: &Context) -> Vec<Row> {
    let found = context.readable_clusters().await.inspect_err(|error| note(&format!("warning: {error:#}")));
    let Ok(installation) = found else { return Vec::new() };
    installation.warn_of_unreadable(None);

    let mut rows = Vec::new();
    for cluster in &installation.clusters {
        rows.extend(count_versions(cluster).await.into_iter().map(|((role, version), processes)| Row {
            component: role.to_owned(),
            version,
            cluster: cluster.name.clone(),
            processes,
            source: Source::Processes,
        }));
    }
    rows
}

async fn count_versions(cluster: &Cluster) -> BTreeMap<(&'static str, Option<String>), u64> {
    let proxies = proxies(cluster).into_iter().map(|proxy| (proxy.role, proxy.admin));
    let mut counts = BTreeMap::new();
    for (role, admin) in proxies.chain(cluster.agents.iter().map(|agent| ("agent", &agent.admin))) {
        let metrics = admin.get("/metrics", ADMIN_TIMEOUT).await.map(|(_, body)| body).unwrap_or_default();
        *counts.entry((role, version(&String::from_utf8_lossy(&metrics)))).or_default() += 1;
    }
    counts
}

/// What the hub knows, if this machine has a credential for it.
async fn of_members(context: &Context) -> Vec<Row> {
    let Some(client) = context.read_operator().ok().and_then(|it| it.client().ok()) else { return Vec::new() };
    let (members, summaries) = tokio::join!(known_members(Ok(client.clone())), summaries::read_from(client));
    if members.is_none() && summaries.as_ref().ok().is_none_or(Summaries::is_empty) {
        note("warning: the hub did not list its members, so some may be missing\nhint: run `hubctl hub status`");
        return Vec::new();
    }

    let summaries = summaries::or_warn(summaries);
    let members = members.unwrap_or_else(|| summaries.keys().cloned().collect());
    members.iter().flat_map(|member| of_summary(member, &summaries)).collect()
}

fn of_summary(member: &str, summaries: &Summaries) -> Vec<Row> {
    let row = |component: &str, version, processes| Row {
        component: component.to_owned(),
        version,
        cluster: member.to_owned(),
        processes,
        source: Source::Summary,
    };
    let Some(summary) = summaries.get(member) else { return vec![row("agent", None, 0)] };
    summary.versions.iter().map(|it| row(&it.component, Some(it.version.clone()), it.processes.into())).collect()
}

/// The rows of the table. Members that report the same version share a row, because a mesh can have thousands.
fn cells(rows: &[Row]) -> Vec<[String; 4]> {
    let mut cells = Vec::new();
    let mut alike: BTreeMap<_, Vec<&Row>> = BTreeMap::new();
    for row in rows {
        match row.source {
            Source::Processes => {
                let version = row.version.clone().unwrap_or_else(|| "no answer".to_owned());
                cells.push([row.component.clone(), version, row.cluster.clone(), row.processes.to_string()]);
            }
            Source::Summary => alike.entry((&row.component, &row.version)).or_default().push(row),
        }
    }

    for ((component, version), rows) in alike {
        let clusters = some_of(&Vec::from_iter(rows.iter().map(|row| row.cluster.clone())));
        let processes: u64 = rows.iter().map(|row| row.processes).sum();
        cells.push(match version {
            Some(version) => [component.clone(), format!("{version} (reported)"), clusters, processes.to_string()],
            None => [component.clone(), "unknown".to_owned(), clusters, String::new()],
        });
    }
    cells
}

#[cfg(test)]
mod tests {
    use super::super::mesh::summaries::{Processes, Summary};
    use super::*;

    #[test]
    fn a_thousand_sites_fit_in_a_few_rows_that_name_those_without_a_summary() {
        let agent = Processes { component: "agent".to_owned(), version: "0.7.0".to_owned(), processes: 1 };
        let summary = Summary { versions: vec![agent], ..Summary::default() };
        let names = Vec::from_iter((0..1000).map(|number| format!("s{number}")));
        let summaries = Summaries::from_iter(names[2..].iter().map(|name| (name.clone(), summary.clone())));

        let rows = Vec::from_iter(names.iter().flat_map(|name| of_summary(name, &summaries)));
        let upgraded = "s2, s3, s4, s5, s6, s7, s8, s9, s10, s11 and 988 more";
        assert_eq!(cells(&rows), [["agent", "unknown", "s0, s1", ""], ["agent", "0.7.0 (reported)", upgraded, "998"]]);
    }
}
