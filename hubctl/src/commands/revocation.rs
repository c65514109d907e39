//! `hubctl trust revoke|unrevoke|revocations`. They write to the clusters themselves, so the hub can neither hold a
//! revocation back there nor invent one. Unlike other changes a revocation goes to as many clusters as can be reached.

mod confirm;
mod members;
mod outcome;
mod store;
mod subject;

use ::mesh::model::ClusterName;
use anyhow::{Context as _, Result};
use api::hub::LeaveClusterRequest;
use futures_util::future::join_all;
use hint::Hint;
use identity::revocation_list::{Entry, Subject};
use serde_json::json;

use crate::cli::{DataDirectories, RevocationTarget, Revoke};
use crate::context::Context;
use crate::output::{self, Table, note};
use confirm::Wanted;
use members::{Member, Members, in_time};
use outcome::{Outcome, State, report};

pub(super) async fn revoke(context: &Context, options: Revoke) -> Result<u8> {
    let RevocationTarget { subject, directories } = &options.target;
    let members = Members::find(context, &directories.data, subject).await?;
    let subject = subject::parse(subject, &members).await?;
    check(context, &options, &subject, &members).await?;
    note(&format!("revoking {subject}"));
    let revoked_at_ms = identity::now_ms();
    let entry = Entry { subject: subject.clone(), revoked_at_ms, reason: options.reason.unwrap_or_default() };
    let at_hub = async {
        if let Subject::Cluster(name) = &subject
            && options.evict
        {
            evict(context, name).await?;
        }
        // With --data the operator speaks for those clusters alone, and the hub that is known here may be another.
        anyhow::Ok(if directories.data.is_empty() { hub_members(context).await } else { Vec::new() })
    };
    let written = join_all(members.open.iter().map(|member| add(member, &entry)));
    let (mut outcomes, at_hub) = tokio::join!(written, Box::pin(at_hub));
    let is_relayed =
        options.evict || members.open.iter().zip(&outcomes).any(|(it, done)| announces(it, done, &subject));
    outcomes.extend(members.unreachable.into_iter().map(Outcome::from));
    for name in at_hub.iter().flatten().filter(|name| **name != subject.to_string()) {
        if outcomes.iter().all(|outcome| outcome.cluster != *name) {
            let state = if is_relayed { State::ThroughHub } else { State::NotReached };
            let detail = if is_relayed {
                ""
            } else {
                "add it to --context; when revoking a cluster, --evict reaches all members"
            };
            outcomes.push(Outcome { cluster: name.clone(), state, detail: detail.into() });
        }
    }
    let code = report(context.output, &subject, &outcomes)?;
    at_hub.map(|_| code).with_context(|| format!("--evict: {subject} was not removed from the hub"))
}

pub(super) async fn unrevoke(context: &Context, target: RevocationTarget) -> Result<u8> {
    let members = Members::find(context, &target.directories.data, &target.subject).await?;
    members.require_some()?;
    let subject = subject::parse(&target.subject, &members).await?;
    let removed = join_all(members.open.iter().map(|member| in_time(member.store.remove(&subject)))).await;
    if removed.iter().all(|removed| *removed == Ok(false)) {
        note(&format!(
            "{subject} was not revoked in these clusters; run `hubctl trust revocations` to list the revocations"
        ));
    }
    let confirmed = members.open.iter().zip(removed);
    let confirmed =
        confirmed.map(|(member, removed)| Outcome::of(member, removed.map(drop), &subject, Wanted::Trusted));
    let mut outcomes = join_all(confirmed).await;
    outcomes.extend(members.unreachable.into_iter().map(Outcome::from));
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

/// Before anything is written. A typo must not look like a cluster that was cut off.
async fn check(context: &Context, options: &Revoke, subject: &Subject, members: &Members) -> Result<()> {
    if !options.evict {
        members.require_some()?;
    }
    match subject {
        Subject::Workload(_) if options.evict => Err(Hint::error("--evict applies only to clusters", "omit --evict")),
        Subject::Workload(_) => Ok(()),
        // There the hub, or the context that cannot be opened, gives the error.
        Subject::Cluster(_) if members.open.is_empty() => Ok(()),
        Subject::Cluster(name) => {
            if subject::is_known(name, members).await || hub_members(context).await.contains(&name.to_string()) {
                return Ok(());
            }
            let hint = "run `hubctl clusters` to list the clusters; specify a workload as <cluster>/<workload>";
            Err(Hint::error(format!("there is no cluster {name}"), hint))
        }
    }
}

async fn add(member: &Member, entry: &Entry) -> Outcome {
    let stored = in_time(Box::pin(async {
        subject::check_room(&member.store.read().await?, &entry.subject)?;
        member.store.add(entry).await
    }));
    Outcome::of(member, stored.await, &entry.subject, Wanted::Revoked).await
}

/// Whether a member tells all others: the workload is its own, and its agents have the entry.
fn announces(member: &Member, outcome: &Outcome, subject: &Subject) -> bool {
    let Subject::Workload(id) = subject else { return false };
    outcome.state == State::InForce
        && member.processes().is_some_and(|it| it.trust_domain == id.trust_domain().as_str())
}

async fn hub_members(context: &Context) -> Vec<String> {
    let members =
        super::mesh::known_members(context.hub().map_err(|error| error.to_string())).await.unwrap_or_default();
    if members.is_empty() {
        note("the hub is unreachable or rejects your credential, so it is unknown whether the mesh has more clusters");
    }
    members
}

/// Both steps of leaving, without the pauses that let requests finish.
async fn evict(context: &Context, cluster: &ClusterName) -> Result<()> {
    let hub = context.hub()?;
    for remove in [false, true] {
        hub.leave_cluster(LeaveClusterRequest { cluster: cluster.to_string(), force: true, remove }).await?;
    }
    note(&format!("{cluster} is removed from the hub"));
    Ok(())
}
