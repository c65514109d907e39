//! A member drains, comes back, or leaves.
//!
//! Leaving has two steps, so that nobody uses what is no longer there: first the exports are withdrawn and the tokens
//! void; once every cluster had time to see that, the rest is removed: record, bundle, gateways, lease.

use std::collections::BTreeSet;

use mesh::model::{ClusterName, ServiceName};

use super::apply_context::{ApplyContext, CommandEffect};
use super::former_members;
use crate::audit::departure_text;
use crate::authorize::Role;
use crate::command::{Leave, LeaveStep};
use crate::drain::{DrainOptions, DrainRecord};
use crate::key::{Key, Kind};
use crate::key_range;
use crate::refusal::Refusal;
use crate::requests::DrainRequest;
use crate::resource::{Resources, Value};
use crate::state::State;

/// The longest drain, a week.
const OVER_MAX_MS: u64 = 7 * 24 * 3600 * 1000;

pub(super) fn drain(
    context: &mut ApplyContext<'_>,
    (role, cluster): (&Role, &ClusterName),
    over_ms: u64,
    options: DrainOptions,
    now_ms: u64,
) -> Result<CommandEffect, Refusal> {
    authorize_for_cluster(role, cluster)?;
    context.require_member(cluster)?;
    let invalid = |why: String| Err(Refusal::Invalid { why });
    if over_ms.max(options.for_ms.unwrap_or_default()) > OVER_MAX_MS {
        return invalid("a drain takes at most a week".to_owned());
    }
    match context.state().current_drain(cluster, now_ms) {
        Some((known, _)) if known.leaving => return Err(Refusal::Leaving { cluster: cluster.clone() }),
        // A retry must not restart the drain.
        Some((known, before)) if known.over_ms == over_ms && before == options => {
            return Ok(CommandEffect::Replayed(context.revision() - 1));
        }
        Some((_, before)) if (before.all && !options.all) || (before.for_ms.is_none() && options.for_ms.is_some()) => {
            return invalid(format!(
                "{cluster} is drained already, and this would bring traffic back to it; hint: run `hubctl undrain {cluster}` first"
            ));
        }
        _ => {}
    }
    if options.all && !has_undrained_partner(context.state(), cluster, now_ms) {
        return invalid(format!(
            "{cluster} is the last cluster that is not drained; hint: undrain another cluster first"
        ));
    }
    let record = DrainRecord { started_at_ms: now_ms, over_ms, leaving: false };
    if options == DrainOptions::default() {
        set(context, cluster, record);
    } else {
        context.put(Key::Drain(cluster.clone()), Value::DrainWithOptions(record, options));
    }
    let who = if options.all { ", all callers" } else { "" };
    let time = options.for_ms.map(|ms| format!(", for {} s", ms / 1000)).unwrap_or_default();
    Ok(CommandEffect::Changed(format!("drain cluster {cluster} over {} s{who}{time}", over_ms / 1000)))
}

fn has_undrained_partner(state: &State, cluster: &ClusterName, now_ms: u64) -> bool {
    let mut members = state.of_kind(Kind::Cluster).filter_map(|(key, _)| key.cluster());
    members.any(|other| other != cluster && state.current_drain(other, now_ms).is_none())
}

/// Agents end a drill by their own clocks. Agents that have seen it late need this.
pub(super) fn end_drill(context: &mut ApplyContext<'_>, cluster: &ClusterName, now_ms: u64) -> CommandEffect {
    if !context.state().ended_drills(now_ms).contains(cluster) {
        return CommandEffect::Replayed(context.revision() - 1);
    }
    context.delete(Key::Drain(cluster.clone()));
    CommandEffect::Changed(format!("end the drill of cluster {cluster}"))
}

impl State {
    /// The clusters whose drains are drills that are over.
    pub fn ended_drills(&self, now_ms: u64) -> Vec<ClusterName> {
        let drained = self.of_kind(Kind::Drain).filter_map(|(key, _)| key.cluster());
        drained.filter(|cluster| self.current_drain(cluster, now_ms).is_none()).cloned().collect()
    }

    /// The ramp to store for a request. One that repeats a drain whose ramp is over keeps that ramp, and so changes nothing.
    pub fn drain_ramp_ms(&self, request: &DrainRequest, now_ms: u64) -> u64 {
        let repeated = self.current_drain(&request.cluster, now_ms).filter(|(_, options)| *options == request.options);
        let ended = repeated.filter(|(known, _)| now_ms >= known.started_at_ms.saturating_add(known.over_ms));
        ended.map_or(request.over_ms, |(known, _)| known.over_ms)
    }

    fn current_drain(&self, cluster: &ClusterName, now_ms: u64) -> Option<(&DrainRecord, DrainOptions)> {
        let drain = self.resources.get(&Key::Drain(cluster.clone()))?.value.drain();
        drain.filter(|(record, options)| !options.is_over(record, now_ms))
    }
}

pub(super) fn undrain(
    context: &mut ApplyContext<'_>,
    role: &Role,
    cluster: &ClusterName,
) -> Result<CommandEffect, Refusal> {
    authorize_for_cluster(role, cluster)?;
    context.require_member(cluster)?;
    match drain_record(context, cluster) {
        None => return Ok(CommandEffect::Replayed(context.revision() - 1)),
        Some(known) if known.leaving => return Err(Refusal::Leaving { cluster: cluster.clone() }),
        Some(_) => context.delete(Key::Drain(cluster.clone())),
    }
    Ok(CommandEffect::Changed(format!("undrain cluster {cluster}")))
}

pub(super) fn leave(context: &mut ApplyContext<'_>, leave: &Leave, now_ms: u64) -> Result<CommandEffect, Refusal> {
    let cluster = &leave.cluster;
    authorize_for_cluster(&leave.role, cluster)?;
    context.require_member(cluster)?;
    match leave.step {
        LeaveStep::Withdraw => withdraw(context, leave, now_ms),
        LeaveStep::Remove if drain_record(context, cluster).is_some_and(|known| known.leaving) => {
            former_members::remove(context, cluster);
            Ok(CommandEffect::Changed(departure_text(cluster)))
        }
        LeaveStep::Remove => Err(Refusal::Invalid { why: "its exports must be withdrawn first".to_owned() }),
    }
}

fn withdraw(context: &mut ApplyContext<'_>, leave: &Leave, now_ms: u64) -> Result<CommandEffect, Refusal> {
    let cluster = &leave.cluster;
    if drain_record(context, cluster).is_some_and(|known| known.leaving) {
        return Ok(CommandEffect::Replayed(context.revision() - 1));
    }
    if !leave.force {
        let alone = exported_by_nobody_else(&context.state().resources, cluster);
        if !alone.is_empty() {
            return Err(last_exporter(cluster, alone.iter()));
        }
    }
    let exports = key_range::exports_of(&context.state().resources, cluster);
    for key in exports.map(|(key, _)| key.clone()).collect::<Vec<_>>() {
        context.delete(key);
    }
    let tokens = context.state().tokens.iter().filter(|(_, token)| token.cluster == *cluster);
    for id in tokens.map(|(id, _)| id.clone()).collect::<Vec<_>>() {
        context.delete_token(&id);
    }
    set(context, cluster, DrainRecord { started_at_ms: now_ms, over_ms: 0, leaving: true });
    let forced = if leave.force { ", forced" } else { "" };
    Ok(CommandEffect::Changed(format!("cluster {cluster} leaves: exports withdrawn, tokens void{forced}")))
}

/// The rejection of a removal with which these services would disappear.
pub(super) fn last_exporter<'a>(
    cluster: &ClusterName,
    lost: impl ExactSizeIterator<Item = &'a ServiceName>,
) -> Refusal {
    let count = lost.len() as u64;
    let services = lost.take(4).map(ToString::to_string).collect::<Vec<_>>().join(", ");
    Refusal::LastExporter { cluster: cluster.clone(), services, count }
}

/// Services that only this cluster exports.
fn exported_by_nobody_else(resources: &Resources, cluster: &ClusterName) -> BTreeSet<ServiceName> {
    let (mut own, mut others) = (BTreeSet::new(), BTreeSet::new());
    for key in resources.keys() {
        let Key::Export(exporter, service) = key else { continue };
        if exporter == cluster {
            own.insert(service.clone())
        } else {
            others.insert(service.clone())
        };
    }
    own.difference(&others).cloned().collect()
}

/// Allows operators, and a cluster for itself.
pub(super) fn authorize_for_cluster(role: &Role, cluster: &ClusterName) -> Result<(), Refusal> {
    match role {
        Role::Operator => Ok(()),
        Role::Agent(own) if own == cluster => Ok(()),
        _ => Err(Refusal::Forbidden { key: Key::Cluster(cluster.clone()) }),
    }
}

/// The drain of a member, if there is one.
pub(super) fn drain_record<'a>(context: &'a ApplyContext<'_>, cluster: &ClusterName) -> Option<&'a DrainRecord> {
    Some(context.state().resources.get(&Key::Drain(cluster.clone()))?.value.drain()?.0)
}

fn set(context: &mut ApplyContext<'_>, cluster: &ClusterName, record: DrainRecord) {
    context.put(Key::Drain(cluster.clone()), Value::Drain(record));
}
