//! `hubctl check`: one real probe per hop, from both ends, and the name of the hop that fails.
//!
//! A row is `ok` only if its probe passed the hop that it names. A hop that cannot be tested is a warning.

mod callers;
mod claims;
mod exported_hosts;
mod gateways;
mod hops;
mod hub;
mod join_entries;
mod judge;
mod members;
mod paths;
mod probe;
mod production;
mod requests;
mod source;
mod states;
mod summary;
mod unmeshed_clients;
mod versions;

use anyhow::Result;

use self::probe::{Finding, Verdict, run_all};
#[cfg(fleets)]
pub(super) use self::source::storage_problem;
use crate::context::Context;
use crate::installation::Cluster;
use crate::output::{self, Table, note};

pub(super) async fn run(context: &Context, is_production: bool) -> Result<u8> {
    if !context.has_installation() {
        context.operator().map(drop).or_else(|_| context.require_clusters())?;
        note("members are judged by their summaries; to probe clusters, select them with --context or --installation");
    }

    let installation = context.readable_clusters().await?;
    let mut findings = run_all(hops::checks(context, &installation).await).await;
    if is_production {
        findings.extend(Box::pin(production::findings(context, &installation)).await);
    }
    let mut table = Table::new(&["", "HOP", "SEEN"]);
    for finding in summary::rows(&findings) {
        let mark = match finding.verdict {
            Verdict::Ok => "ok",
            Verdict::Warn | Verdict::NotForwarded => "warn",
            Verdict::Fail => "FAIL",
        };
        table.row([mark.to_owned(), finding.hop, finding.detail]);
    }
    output::print(context.output, &table, &findings)?;
    if findings.iter().any(|finding| finding.verdict == Verdict::NotForwarded) {
        note(
            "warning: some hops were not tested, because a port-forward through the API server failed\nhint: check \
             again, and make sure that `kubectl port-forward` works",
        );
    }
    let untested = installation.clusters.iter().find(|cluster| is_untested(cluster, &findings));
    if let Some(cluster) = untested {
        note(&format!("error: {} was not checked: no port-forward reached its agents or gateways", cluster.name));
    }
    let failed: Vec<_> = findings.iter().filter(|finding| finding.verdict == Verdict::Fail).collect();
    match failed.first() {
        None => Ok(u8::from(untested.is_some())),
        Some(first) => {
            note(&format!("error: {} of {} hops fail; first: {}", failed.len(), findings.len(), first.hop));
            note(
                "hint: hops are listed from the innermost to the outermost; fix the first failing hop and check \
                 again",
            );
            Ok(1)
        }
    }
}

/// A check that has learned nothing about a cluster must not pass.
fn is_untested(cluster: &Cluster, findings: &[Finding]) -> bool {
    let mut hops = cluster.agents.iter().chain(&cluster.gateways).map(|it| format!("{}: {}", cluster.name, it.name));
    !cluster.agents.is_empty()
        && hops.all(|hop| findings.iter().any(|it| it.hop == hop && it.verdict == Verdict::NotForwarded))
}
