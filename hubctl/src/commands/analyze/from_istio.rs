//! `hubctl analyze --from-istio`: which namespaces can move to Isthmus.

use anyhow::Result;
use config::Severity;
use config::analyze::migration::{NamespaceReport, Report, Unlisted, Verdict, assess};
use hint::Hint;
use serde_json::json;

use super::snapshot;
use crate::context::Context;
use crate::kubernetes::client;
use crate::output::{self, Table, note};
use crate::{findings, manifests};

/// The most blockers in one row of the table.
const BLOCKERS_SHOWN: usize = 2;

/// Exit code 1 if a namespace is blocked, or if something could not be read.
pub(super) async fn run(context: &Context, only: Option<&str>) -> Result<u8> {
    let name = match context.options().named_contexts().as_slice() {
        [] => client::current_context()?,
        [name] => name.clone(),
        _ => return Err(Hint::error("--from-istio checks one cluster at a time", "pass one name to --context")),
    };
    note(&format!("reading the cluster of context {name}"));
    let snapshot = snapshot::read(&client::connect(&name).await?).await?;
    let report = assess(&snapshot, &manifests::unnamed_mesh()?, |namespace| only.is_none_or(|only| only == namespace));
    if let Some(only) = only.filter(|_| report.namespaces.is_empty() && snapshot.unlisted.is_empty()) {
        return Err(Hint::error(format!("the cluster has no namespace {only:?}"), "omit --namespace to list all"));
    }
    if context.output.is_document() {
        let findings: Vec<_> = report.findings.iter().map(|finding| findings::document(&name, finding)).collect();
        let document = json!({"namespaces": report.namespaces, "findings": findings, "unlisted": report.unlisted});
        output::document(context.output, &document)?;
    } else {
        output::text(&render(&report))?;
        if report.namespaces.iter().any(|namespace| namespace.verdict == Verdict::CanMove) {
            note("traffic between the two meshes is plaintext; docs/migrate/namespaces.md explains how to prepare");
        }
    }
    Ok(u8::from(!report.is_clear()))
}

/// The most important part comes last, where a terminal shows it.
fn render(report: &Report) -> String {
    let (blockers, warnings): (Vec<_>, Vec<_>) = report.findings.iter().partition(|it| it.severity == Severity::Error);
    let mut text: String = warnings.iter().chain(&blockers).map(|finding| format!("{finding}\n")).collect();
    for Unlisted { resource, message, hint } in &report.unlisted {
        text.push_str(&format!("Cannot read {resource}: {message}\n  hint: {hint}\n"));
    }
    if !text.is_empty() {
        text.push('\n');
    }
    let mut table = Table::new(&["NAMESPACE", "VERDICT", "PROXIES", "REVISIONS", "WARNINGS", "BLOCKED BY"]);
    report.namespaces.iter().for_each(|namespace| table.row(row(namespace)));
    text + &table.render()
}

fn row(NamespaceReport { name, verdict, proxies, revisions, blocked_by, warnings }: &NamespaceReport) -> [String; 6] {
    let verdict = match verdict {
        Verdict::CanMove => "can move",
        Verdict::Blocked => "blocked",
        Verdict::Unknown => "unknown",
        Verdict::NotInMesh => "not in mesh",
    };
    let mut blockers = Vec::from_iter(blocked_by.iter().take(BLOCKERS_SHOWN).cloned()).join(", ");
    if blocked_by.len() > BLOCKERS_SHOWN {
        blockers.push_str(&format!(" and {} more", blocked_by.len() - BLOCKERS_SHOWN));
    }
    let revisions = Vec::from_iter(revisions.iter().cloned()).join(",");
    [name.clone(), verdict.to_owned(), proxies.to_string(), revisions, warnings.to_string(), blockers]
}
