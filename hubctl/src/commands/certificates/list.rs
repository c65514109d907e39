//! `hubctl hub certificates`.

use std::time::{Duration, SystemTime};

use anyhow::Result;
use api::hub::{AgentCertificate, HubRoots, ListCertificatesRequest, NodeCertificate};
use hub_client::{Expiry, OperatorCredential};
use identity::{files, root_hash, unix_ms};
use serde::Serialize;

use super::progress::reported_roots;
use crate::commands::mesh::format_relative_time;
use crate::context::Context;
use crate::output::{self, Table, note};

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(in crate::commands) struct Row {
    kind: &'static str,
    name: String,
    expires_at_ms: Option<u64>,
    /// Hashes of the hub's roots that it trusts.
    trusts: Vec<String>,
    /// A problem that needs an operator's attention.
    problem: Option<String>,
}

/// Exit code 1 if there is a problem.
pub(super) async fn run(context: &Context) -> Result<u8> {
    crate::credential::maintain(&context.operator_file()?).await;
    let operator = context.read_operator()?;
    let rows = rows(&operator).await?;
    let mut table = Table::new(&["KIND", "NAME", "EXPIRES", "TRUSTS", "PROBLEM"]);
    for row in &rows {
        let expires = row.expires_at_ms.map(format_relative_time).unwrap_or_default();
        let trusts = row.trusts.iter().map(|hash| short(hash)).collect::<Vec<_>>().join(",");
        table.row([row.kind.to_owned(), short(&row.name), expires, trusts, row.problem.clone().unwrap_or_default()]);
    }
    output::print(context.output, &table, &rows)?;
    if rows.iter().any(|row| row.kind.ends_with("-root")) {
        note("a rotation is in progress; run `hubctl hub rotate-root` to resume it");
    }
    Ok(u8::from(rows.iter().any(|row| row.problem.is_some())))
}

/// The hub's roots, and the certificates of its nodes, of the agents and of the operator.
pub(in crate::commands) async fn rows(operator: &OperatorCredential) -> Result<Vec<Row>> {
    let request = ListCertificatesRequest { stale: true };
    let report = operator.client()?.list_certificates(request).await?;
    let roots = reported_roots(&report).max_by_key(|roots| roots.generation).cloned().unwrap_or_default();
    let mut rows = root_rows(&roots);
    rows.extend(report.nodes.iter().map(node_row));
    rows.extend(report.clusters.iter().map(agent_row));
    rows.push(operator_row(operator)?);
    Ok(rows)
}

fn root_rows(roots: &HubRoots) -> Vec<Row> {
    let rows = roots.roots.iter().enumerate().map(|(index, root)| {
        let (name, expires_at_ms) = (root_hash(root), identity::not_after(root).map(unix_ms));
        let kind = match index {
            0 => "root",
            _ if roots.former_issuers.contains(&name) => "previous-root",
            _ => "next-root",
        };
        Row { kind, name, expires_at_ms, trusts: Vec::new(), problem: ends_soon(expires_at_ms, "rotate-root") }
    });
    rows.collect()
}

fn node_row(node: &NodeCertificate) -> Row {
    let expires_at_ms = node.roots.is_some().then_some(node.expires_at_ms);
    let problem = match node.roots {
        None => Some(node.error.clone()),
        Some(_) if !node.renews => Some("not renewed: run `hubctl hub enable-renewal`".to_owned()),
        // A node that renews is limited only by its root.
        Some(_) => ends_soon(expires_at_ms, "rotate-root"),
    };
    let trusts = node.roots.iter().flat_map(|roots| &roots.roots).map(|root| root_hash(root)).collect();
    Row { kind: "node", name: node.id.to_string(), expires_at_ms, trusts, problem }
}

/// An agent's certificate lasts hours, so its near end is no problem.
fn agent_row(agent: &AgentCertificate) -> Row {
    let reports = !agent.stored_roots.is_empty();
    Row {
        kind: "agent",
        name: agent.cluster.clone(),
        expires_at_ms: reports.then_some(agent.expires_at_ms),
        trusts: agent.stored_roots.clone(),
        problem: (!reports).then(|| "not reporting: it is down or must be upgraded".to_owned()),
    }
}

fn operator_row(operator: &OperatorCredential) -> Result<Row> {
    let expires_at_ms = Some(unix_ms(operator.not_after()?));
    let trusts = files::certs_from_pem(&operator.hub_roots_pem)?.iter().map(|root| root_hash(root)).collect();
    let name = crate::credential::name_of(operator).map(String::from).unwrap_or_default();
    // A named credential may be short-lived on purpose.
    let problem = ends_soon(expires_at_ms, "reissue").filter(|_| name.is_empty());
    Ok(Row { kind: "operator", name, expires_at_ms, trusts, problem })
}

fn ends_soon(expires_at_ms: Option<u64>, command: &str) -> Option<String> {
    let expiry = Expiry::of(SystemTime::UNIX_EPOCH + Duration::from_millis(expires_at_ms?), SystemTime::now());
    (expiry >= Expiry::Near).then(|| format!("expires soon: run `hubctl hub {command}`"))
}

/// Eight digits of a hash; any other name whole.
fn short(name: &str) -> String {
    name.strip_prefix("sha256:").and_then(|digits| digits.get(..8)).unwrap_or(name).to_owned()
}
