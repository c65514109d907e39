//! Setting and enforcing the limits of a member.

use mesh::model::ClusterName;

use super::apply_context::{ApplyContext, CommandEffect};
use crate::quota::{ClusterQuota, QuotaOverrides, Usage};
use crate::record::{Record, RecordKey};
use crate::refusal::Refusal;
use crate::state::State;

impl State {
    /// The limits of a cluster.
    pub fn quota(&self, cluster: &ClusterName) -> ClusterQuota {
        let (overrides, default) = (self.quota_overrides(cluster), ClusterQuota::CURRENT);
        let size = |limit: u64| usize::try_from(limit).unwrap_or(usize::MAX);
        ClusterQuota {
            exports: overrides.exports.map_or(default.exports, size),
            total_bytes: overrides.bytes.map_or(default.total_bytes, size),
            addresses: overrides.addresses.map_or(default.addresses, size),
            ..default
        }
    }

    /// The limits of a cluster that are not the defaults.
    pub(crate) fn quota_overrides(&self, cluster: &ClusterName) -> QuotaOverrides {
        match self.records.get(&RecordKey::Quota(cluster.clone())) {
            Some(Record::Quota { overrides, .. }) => *overrides,
            _ => QuotaOverrides::default(),
        }
    }
}

pub(super) fn set(
    context: &mut ApplyContext<'_>,
    cluster: &ClusterName,
    new: QuotaOverrides,
    reset: bool,
) -> Result<CommandEffect, Refusal> {
    // A listed cluster finds its quota when it joins.
    if !context.state().is_awaited(cluster) {
        context.require_member(cluster)?;
    }

    let before = context.state().quota_overrides(cluster);
    let kept = if reset { QuotaOverrides::default() } else { before };
    let overrides = QuotaOverrides {
        exports: new.exports.or(kept.exports),
        bytes: new.bytes.or(kept.bytes),
        addresses: new.addresses.or(kept.addresses),
    };
    if overrides == before {
        return Ok(CommandEffect::Replayed(context.revision() - 1));
    }
    context.put_record(Record::Quota { cluster: cluster.clone(), overrides });
    let ClusterQuota { exports, total_bytes, addresses, .. } = context.state().quota(cluster);
    Ok(CommandEffect::Changed(format!(
        "set quota of cluster {cluster} to {exports} exports, {total_bytes} bytes, {addresses} addresses"
    )))
}

/// Rejects usage that exceeds both the limit and `tolerated`, so that a cluster above its quota can shrink.
pub(super) fn check(state: &State, cluster: &ClusterName, usage: Usage, tolerated: Usage) -> Result<(), Refusal> {
    let quota = state.quota(cluster);
    let within = |what: &str, used: usize, limit: usize, tolerated: usize| match used <= limit.max(tolerated) {
        true => Ok(()),
        false => Err(Refusal::Quota { cluster: cluster.clone(), what: what.to_owned(), limit: limit as u64 }),
    };
    within("exports", usage.exports, quota.exports, tolerated.exports)?;
    within("bytes", usage.bytes, quota.total_bytes, tolerated.bytes)?;
    within("addresses", usage.addresses, quota.addresses, tolerated.addresses)
}
