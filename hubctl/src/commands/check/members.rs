//! Copies of members, whether scopes are enforced, and what has come back after a restore.

use std::future::ready;

use admin_api::agent::GetMembership;
use api::hub::Cluster as Record;
use mesh::model::ScopeRecord;

use super::probe::{Check, PROBE_TIMEOUT, Verdict};
use crate::commands::hub::decisions::{self, Report};
use crate::commands::mesh::Leases;
use crate::commands::mesh::standing::copies_problem;
use crate::commands::scope::enforcement::{self, Scopes};
use crate::context::Context;
use crate::installation::{Cluster, Import};

/// None if the hub does not answer, which has its own row.
pub(super) async fn records(context: &Context) -> Vec<Record> {
    let Ok(hub) = context.hub() else { return Vec::new() };
    crate::commands::mesh::records(&hub.with_deadline(PROBE_TIMEOUT)).await.unwrap_or_default()
}

/// Only a hub that was restored has these rows.
pub(super) async fn restore_checks(context: &Context) -> Vec<Check> {
    let Ok(hub) = context.hub() else { return Vec::new() };
    let recovery = hub.with_deadline(PROBE_TIMEOUT).recovery().await.unwrap_or_default();

    let Report { settled, open } = decisions::report(&recovery, identity::now_ms());
    let rows = [settled.map(|it| (Verdict::Ok, it)), open.map(|it| (Verdict::Warn, hint::one_line(&it)))];
    rows.into_iter().flatten().map(|row| Check::judged("hub: restore".to_owned(), ready(row))).collect()
}

/// Only a mesh with copies or scopes has these rows.
pub(super) async fn checks(
    records: &[Record],
    scopes: &Scopes<'_>,
    clusters: &[Cluster],
    leases: Option<&Leases>,
) -> Vec<Check> {
    let row = |hop: String, verdict: Verdict, seen: String| Check::judged(hop, ready((verdict, seen)));
    let mut checks = Vec::new();
    for record in records {
        let problem = copies_problem(&record.name, &Vec::from_iter(record.copies().map(ToString::to_string)));
        checks.extend(problem.map(|it| row(format!("{}: copies", record.name), Verdict::Warn, it)));
    }
    let asked = clusters.iter().map(|it| it.agent.get_document(&GetMembership, PROBE_TIMEOUT));
    for (cluster, answer) in clusters.iter().zip(futures_util::future::join_all(asked).await) {
        let problem = answer.ok().and_then(|it| it.problem(&cluster.name));
        checks.extend(problem.map(|it| row(format!("{}: instance", cluster.name), Verdict::Fail, it)));
    }
    let restored = records.iter().filter(|it| it.scope_set_at_ms == ScopeRecord::RESTORED_MS);
    let restored = enforcement::some_of(&Vec::from_iter(restored.map(|it| it.name.clone())));
    if !restored.is_empty() {
        let seen = format!(
            "the rights of {restored} come from a restore by 0.6.0, and may have been narrowed since its backup; hint: run `hubctl cluster \
             scope` for each, with all four lists or --unrestricted"
        );
        checks.push(row("clusters: restored scopes".to_owned(), Verdict::Warn, seen));
    }
    let peers = scopes.enforcers(records);
    if !peers.is_empty() {
        let mut gaps = enforcement::gaps(peers, clusters).await;
        if let Some(leases) = leases {
            gaps.judge_by_leases(leases);
        }
        let mut found = Vec::from_iter(gaps.doubts().into_iter().map(|it| (Verdict::Warn, it)));
        if found.is_empty() {
            found.push((Verdict::Ok, "enforced by all connected proxies".to_owned()));
        }
        checks.extend(found.into_iter().map(|(verdict, seen)| row("clusters: scopes".to_owned(), verdict, seen)));
    }
    checks
}

/// An import that a scope forbids is not meant to work.
pub(super) fn is_in_scope(scopes: &Scopes<'_>, import: &Import) -> bool {
    let scope = |name: &str| scopes.get(name);
    let service = format!("{}/{}", import.namespace, import.name);
    scope(&import.from).is_none_or(|it| it.peers.covers(&import.to) && it.may_export.covers(&service))
        && scope(&import.to).is_none_or(|it| it.peers.covers(&import.from) && it.may_import.covers(&service))
}
