//! Transactions: compare on revision, then put and delete.

use std::sync::Arc;

use super::apply_context::{ApplyContext, CommandEffect};
use super::{addresses, former_members, membership, quotas, scopes, serials};
use crate::authorize::{Role, Verb, authorize};
use crate::command::{Command, Compare, Operation};
use crate::key::{Key, Kind};
use crate::quota::{ClusterQuota, Usage};
use crate::refusal::Refusal;
use crate::resource::{SignedFact, Statement, Value};

/// The parts of a transaction.
pub(super) struct Transaction<'a> {
    pub(super) id: &'a str,
    pub(super) role: &'a Role,
    pub(super) compares: &'a [Compare],
    pub(super) operations: &'a [Operation],
}

pub(super) fn apply(
    context: &mut ApplyContext<'_>,
    command: &Command,
    request: &Transaction<'_>,
) -> Result<CommandEffect, Refusal> {
    check_shape(request)?;
    let index = (command.actor.clone(), request.id.to_owned());
    if let Some(position) = context.state().request_index.get(&index) {
        // Both maps change together, see `ApplyContext::remember_request`.
        let revision = context.state().requests.get(position).map(|request| request.revision);
        return Ok(CommandEffect::Replayed(revision.unwrap_or_default()));
    }
    if let Role::Agent(cluster) = request.role {
        context.require_member(cluster)?;
    }
    let tolerated = match request.role {
        Role::Agent(cluster) if context.state().is_versioned() => context.state().usage(cluster),
        _ => Usage::default(),
    };
    request.compares.iter().try_for_each(|compare| check_compare(context, request.role, compare))?;
    request.operations.iter().try_for_each(|operation| apply_operation(context, request.role, operation))?;
    if let Role::Agent(cluster) = request.role {
        quotas::check(context.state(), cluster, context.state().usage(cluster), tolerated)?;
    }
    Ok(CommandEffect::Changed(describe(request.operations)))
}

fn check_shape(request: &Transaction<'_>) -> Result<(), Refusal> {
    let invalid = |why: &str| Err(Refusal::Invalid { why: why.to_owned() });
    if request.id.is_empty() || request.id.chars().count() > 64 {
        return invalid("request_id must have 1 to 64 characters");
    }
    if request.operations.is_empty() {
        return invalid("it has no operations");
    }
    if request.operations.len() + request.compares.len() > ClusterQuota::CURRENT.operations {
        return invalid("it has too many operations; hint: split it");
    }
    Ok(())
}

/// A compare reveals whether something exists, so it is limited to keys that the caller may write.
fn check_compare(context: &ApplyContext<'_>, role: &Role, compare: &Compare) -> Result<(), Refusal> {
    if let Role::Agent(own) = role
        && compare.key.cluster() != Some(own)
    {
        return Err(Refusal::Forbidden { key: compare.key.clone() });
    }
    let actual = context.state().resources.get(&compare.key).map_or(0, |resource| resource.revision);
    if actual == compare.revision {
        return Ok(());
    }
    Err(Refusal::Conflict { key: compare.key.clone(), expected: compare.revision, actual })
}

fn apply_operation(context: &mut ApplyContext<'_>, role: &Role, operation: &Operation) -> Result<(), Refusal> {
    match operation {
        Operation::Put { key, fact } => {
            authorize(role, Verb::Put, key)?;
            put(context, key, fact)
        }
        Operation::Delete { key } => {
            authorize(role, Verb::Delete, key)?;
            match key {
                Key::Cluster(cluster) => former_members::remove(context, cluster),
                _ => serials::withdraw(context, key),
            }
            Ok(())
        }
    }
}

fn put(context: &mut ApplyContext<'_>, key: &Key, fact: &SignedFact) -> Result<(), Refusal> {
    if fact.content.key() != *key {
        return Err(Refusal::Mismatch { key: key.clone() });
    }
    if fact.bytes.len() > ClusterQuota::CURRENT.value_bytes {
        let cluster = fact.content.cluster.clone();
        let (what, limit) = ("bytes per value".to_owned(), ClusterQuota::CURRENT.value_bytes as u64);
        return Err(Refusal::Quota { cluster, what, limit });
    }
    if key.kind() == Kind::Export
        && membership::drain_record(context, &fact.content.cluster).is_some_and(|known| known.leaving)
    {
        return Err(Refusal::Leaving { cluster: fact.content.cluster.clone() });
    }
    scopes::check_put(context.state(), key)?;
    check_trust_domain(context, key, fact)?;
    serials::accept(context, key, fact.content.serial)?;
    context.put(key.clone(), Value::Signed(Arc::new(fact.clone())));
    if let Statement::Export { service, .. } = &fact.content.statement {
        addresses::claim(context, service, &fact.content.cluster)?;
    }
    Ok(())
}

/// A member may change its roots, never the trust domain that they are for.
fn check_trust_domain(context: &ApplyContext<'_>, key: &Key, fact: &SignedFact) -> Result<(), Refusal> {
    let Statement::Bundle { trust_domain } = &fact.content.statement else { return Ok(()) };
    match context.state().cluster(&fact.content.cluster) {
        Some(record) if record.trust_domain == *trust_domain => Ok(()),
        _ => Err(Refusal::Mismatch { key: key.clone() }),
    }
}

/// A short line for the audit log: the first operations, and how many more.
pub(crate) fn describe(operations: &[Operation]) -> String {
    const SHOWN: usize = 4;
    let words = operations.iter().take(SHOWN).map(|operation| match operation {
        Operation::Put { key, .. } => format!("put {key}"),
        Operation::Delete { key } => format!("delete {key}"),
    });
    let mut text = words.collect::<Vec<_>>().join(", ");
    if operations.len() > SHOWN {
        text.push_str(&format!(" and {} more", operations.len() - SHOWN));
    }
    text
}
