//! The two transitions of a lease.

use mesh::model::ClusterName;

use super::apply_context::{ApplyContext, CommandEffect};
use crate::key::Key;
use crate::lease::LeaseRecord;
use crate::refusal::Refusal;
use crate::resource::Value;
use crate::state::State;

pub(super) fn expire(
    context: &mut ApplyContext<'_>,
    cluster: &ClusterName,
    epoch: u64,
    now_ms: u64,
) -> Result<CommandEffect, Refusal> {
    let lease = find(context.state(), cluster)?;
    if !lease.live || lease.epoch != epoch {
        return Ok(CommandEffect::Replayed(context.revision() - 1));
    }
    set(context, cluster, LeaseRecord { live: false, changed_at_ms: now_ms, epoch: epoch + 1 });
    Ok(CommandEffect::Changed(format!("expire lease of cluster {cluster}")))
}

pub(super) fn revive(
    context: &mut ApplyContext<'_>,
    cluster: &ClusterName,
    now_ms: u64,
) -> Result<CommandEffect, Refusal> {
    let lease = find(context.state(), cluster)?;
    if lease.live {
        return Ok(CommandEffect::Replayed(context.revision() - 1));
    }
    set(context, cluster, LeaseRecord { live: true, changed_at_ms: now_ms, epoch: lease.epoch + 1 });
    Ok(CommandEffect::Changed(format!("revive lease of cluster {cluster}")))
}

impl State {
    /// Whether a cluster is a member whose lease has not run out.
    pub fn is_live(&self, cluster: &ClusterName) -> bool {
        find(self, cluster).is_ok_and(|lease| lease.live)
    }
}

fn find(state: &State, cluster: &ClusterName) -> Result<LeaseRecord, Refusal> {
    match state.resources.get(&Key::Lease(cluster.clone())).map(|resource| &resource.value) {
        Some(Value::Lease(lease)) => Ok(lease.clone()),
        _ => Err(Refusal::NotMember { cluster: cluster.clone() }),
    }
}

fn set(context: &mut ApplyContext<'_>, cluster: &ClusterName, lease: LeaseRecord) {
    context.put(Key::Lease(cluster.clone()), Value::Lease(lease));
}
