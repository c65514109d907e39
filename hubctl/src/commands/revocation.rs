//! `hubctl trust revoke|unrevoke|revocations`. They write to the clusters themselves, so the hub can neither hold a
//! revocation back there nor invent one. Unlike other changes a revocation goes to as many clusters as can be reached.
//! Only then is a revoked cluster evicted from the hub.

mod confirm;
mod eviction;
mod members;
mod outcome;
mod store;
mod subject;

use ::mesh::model::ClusterName;
use anyhow::Result;
use futures_util::future::join_all;
use hint::Hint;
use identity::revocation_list::{Entry, Subject};
use serde_json::json;

use crate::cli::{DataDirectories, RevocationTarget, Revoke};
use crate::context::Context;
use crate::output::{self, Table, note};
use confirm::Wanted;
use eviction::Hub;
use members::{Member, Members, in_time};
use outcome::{Outcome, State, report};
use subject::Acquaintance;

pub(super) async fn revoke(context: &Context, options: Revoke) -> Result<u8> {
    let RevocationTarget { subject, directories } = &options.target;
    let members = Members::find(context, &directories.data, subject).await?;
    let subject = subject::parse(subject, &members).await?;
    let hub = Hub::of(context, &members);
    let evicted = to_evict(&options, &subject)?;
    if evicted.is_none() {
        members.require_some()?;
    }
    if let Subject::Cluster(name) = &subject {
        Box::pin(check_name(name, &members, &hub)).await?;
    }

    note(&format!("revoking {subject}"));
    let reason = options.reason.clone().unwrap_or_default();
    let entry = Entry { subject: subject.clone(), revoked_at_ms: identity::now_ms(), reason };
    let stored = join_all(members.open.iter().map(|member| add(member, &entry))).await;

    // A cluster that is slow to confirm must not delay the eviction.
    let stored = members.open.iter().zip(stored);
    let confirmed = join_all(stored.map(|(member, stored)| Outcome::of(member, stored, &subject, Wanted::Revoked)));
    let eviction = async {
        match evicted {
            Some(cluster) => hub.evict(cluster).await.map(|()| true),
            None => Ok(false),
        }
    };
    let (mut outcomes, is_evicted) = tokio::join!(confirmed, Box::pin(eviction));

    let is_announced = members.open.iter().zip(&outcomes).any(|(it, done)| announces(it, done, &subject));
    let is_relayed = is_announced || matches!(is_evicted, Ok(true));
    outcomes.extend(members.unreachable.iter().map(Outcome::from));
    // With --data the operator speaks for those clusters alone.
    if directories.data.is_empty() {
        let mut others = hub_members(&hub).await;
        others.retain(|name| *name != subject.to_string() && outcomes.iter().all(|known| known.cluster != *name));
        let outcome = if is_relayed { Outcome::through_hub } else { Outcome::left_out };
        outcomes.extend(others.into_iter().map(outcome));
    }

    let code = report(context.output, &subject, &outcomes)?;
    is_evicted.map(|_| code)
}

pub(super) async fn unrevoke(context: &Context, target: RevocationTarget) -> Result<u8> {
    let members = Members::find(context, &target.directories.data, &target.subject).await?;
    members.require_some()?;
    let subject = subject::parse(&target.subject, &members).await?;
    let removed = join_all(members.open.iter().map(|member| in_time(member.store.remove(&subject)))).await;
    let was_revoked = removed.contains(&Ok(true));
    if removed.iter().all(|removed| *removed == Ok(false)) {
        note(&format!(
            "{subject} was not revoked in these clusters; run `hubctl trust revocations` to list the revocations"
        ));
    }
    let confirmed = members.open.iter().zip(removed);
    let confirmed =
        confirmed.map(|(member, removed)| Outcome::of(member, removed.map(drop), &subject, Wanted::Trusted));
    let mut outcomes = join_all(confirmed).await;
    outcomes.extend(members.unreachable.iter().map(Outcome::from));

    if let Subject::Cluster(name) = &subject
        && was_revoked
        && let Some(names) = Hub::of(context, &members).member_names().await
        && !names.contains(&name.to_string())
    {
        let hint = format!("join it again with `hubctl token create --cluster {name}`");
        note(&format!("{name} is not a member of the hub, so no calls cross yet\nhint: {hint}"));
    }
    report(context.output, &subject, &outcomes)
}

pub(super) async fn list(context: &Context, directories: DataDirectories) -> Result<u8> {
    let members = Members::find(context, &directories.data, "").await?;
    members.require_some()?;
    let mut problems: Vec<_> = members.unreachable.iter().map(|it| format!("{}: {}", it.name, it.why)).collect();
    let (mut table, mut rows) = (Table::new(&["CLUSTER", "REVOKED", "REASON"]), Vec::new());
    for Member { name, store, .. } in &members.open {
        let list =
            in_time(store.read()).await.inspect_err(|why| problems.push(format!("{name}: {why}"))).unwrap_or_default();
        problems.extend(list.damaged.iter().map(|entry| format!("{name}: the entry {entry} cannot be read")));
        for Entry { subject, revoked_at_ms, reason } in list.entries.into_values() {
            let subject = subject.to_string();
            rows.push(json!({"cluster": name, "subject": subject, "revoked_at_ms": revoked_at_ms, "reason": reason}));
            table.row([name.clone(), subject, reason]);
        }
    }
    output::print(context.output, &table, &rows)?;
    problems.iter().for_each(|problem| note(problem));
    Ok(u8::from(!problems.is_empty()))
}

/// The cluster that the revocation evicts, if any. Revoking a workload never affects its cluster's membership.
fn to_evict<'a>(options: &Revoke, subject: &'a Subject) -> Result<Option<&'a ClusterName>> {
    let only_for_clusters = |flag| Err(Hint::error(format!("{flag} applies only to clusters"), format!("omit {flag}")));

    match subject {
        Subject::Cluster(name) => Ok((!options.keep_member).then_some(name)),
        Subject::Workload(_) if options.evict => only_for_clusters("--evict"),
        Subject::Workload(_) if options.keep_member => only_for_clusters("--keep-member"),
        Subject::Workload(_) => Ok(None),
    }
}

/// Rejects an unknown name before anything is written. A typo must not look like a cluster that was cut off.
async fn check_name(name: &ClusterName, members: &Members, hub: &Hub) -> Result<()> {
    let is_known = match subject::acquaintance(name, members).await {
        Acquaintance::Known => true,
        Acquaintance::Uncertain => hub.knows(name).await.unwrap_or(true),
        Acquaintance::Unknown => hub.knows(name).await.unwrap_or(false),
    };
    if is_known {
        return Ok(());
    }

    let hint = "run `hubctl clusters` to list the clusters; specify a workload as <cluster>/<workload>";
    Err(Hint::error(format!("there is no cluster {name}"), hint))
}

async fn add(member: &Member, entry: &Entry) -> Result<(), String> {
    in_time(Box::pin(async {
        subject::check_room(&member.store.read().await?, &entry.subject)?;
        member.store.add(entry).await
    }))
    .await
}

/// Whether a member tells all others: the workload is its own, and its agents have the entry.
fn announces(member: &Member, outcome: &Outcome, subject: &Subject) -> bool {
    let Subject::Workload(id) = subject else { return false };
    outcome.state == State::InForce
        && member.processes().is_some_and(|it| it.trust_domain == id.trust_domain().as_str())
}

async fn hub_members(hub: &Hub) -> Vec<String> {
    hub.member_names().await.unwrap_or_else(|| {
        note("the hub is unreachable or rejects your credential, so it is unknown whether the mesh has more clusters");
        Vec::new()
    })
}
