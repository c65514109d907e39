//! Drains: each cluster lowers the share, and ends a drill, by a clock of its own.

use std::collections::BTreeMap;

use api::hub::{Drain, Resource};
use mesh::model::ClusterName;
use prost::Message;
use serde::{Deserialize, Serialize};

/// The progress of a drain in this cluster.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct DrainProgress {
    /// When this cluster first saw it, in Unix milliseconds of its own clock: the hub's may differ.
    pub(super) since_ms: u64,
    /// When the hub received the request; another time is another drain.
    #[serde(rename = "wished_at_ms")]
    requested_at_ms: u64,
    /// Duration of the drain, in milliseconds.
    #[serde(rename = "over_ms")]
    duration_ms: u64,
    /// The remaining share of the cluster, in percent. Older agents that share the store read it.
    share_percent: u32,
    /// Where the shares stood that this drain has taken over from an earlier one, so that it brings no traffic back.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    ceiling_percent: Option<u32>,
    /// The same for the cluster's own callers. Set only for an evacuation.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    own_ceiling_percent: Option<u32>,
    /// The length of a drill, in milliseconds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    for_ms: Option<u64>,
}

impl DrainProgress {
    /// Whether time alone can still change a share.
    pub(crate) fn is_changing(&self, now_ms: u64) -> bool {
        now_ms < self.since_ms.saturating_add(self.duration_ms.max(self.for_ms.unwrap_or(0)))
    }

    /// The share among the drained cluster's own callers, or among the others. `None` if the drain does not affect them.
    pub(crate) fn share(&self, is_own: bool, now_ms: u64) -> Option<u32> {
        let ceiling = if is_own { self.own_ceiling_percent? } else { self.ceiling_percent.unwrap_or(100) };
        let is_over = self.for_ms.is_some_and(|for_ms| now_ms >= self.since_ms.saturating_add(for_ms));
        (!is_over).then(|| ceiling.min(mesh::model::drain_share(self.since_ms, self.duration_ms, now_ms)))
    }
}

/// The current progress of a drain.
pub(super) fn draining(
    known: &BTreeMap<ClusterName, DrainProgress>,
    resource: &Resource,
    now_ms: u64,
) -> Option<(ClusterName, DrainProgress)> {
    let drain = Drain::decode(resource.value.as_slice()).ok()?;
    let cluster: ClusterName = drain.cluster.parse().ok()?;
    let before = known.get(&cluster);
    let share_before = |is_own| before.and_then(|it| it.share(is_own, now_ms));
    let same = before.filter(|it| it.requested_at_ms == drain.started_at_ms);
    let own_ceiling = same.map_or_else(|| share_before(true), |it| it.own_ceiling_percent);
    let mut progress = DrainProgress {
        since_ms: same.map_or(now_ms, |it| it.since_ms),
        requested_at_ms: drain.started_at_ms,
        duration_ms: if drain.leaving { 0 } else { drain.over_ms },
        share_percent: 100,
        ceiling_percent: same.map_or_else(|| share_before(false), |it| it.ceiling_percent),
        own_ceiling_percent: drain.all.then(|| own_ceiling.unwrap_or(100)),
        for_ms: drain.for_ms,
    };
    progress.share_percent = progress.share(false, now_ms).unwrap_or(100);
    Some((cluster, progress))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_drain_continues_from_when_it_was_first_seen() {
        let share = |known: &mut BTreeMap<ClusterName, DrainProgress>, started_at_ms, leaving, now_ms| {
            let drain = Drain { cluster: "west".into(), started_at_ms, over_ms: 10_000, leaving, ..Drain::default() };
            let resource = Resource { key: None, revision: 1, value: drain.encode_to_vec() };
            known.extend(draining(known, &resource, now_ms));
            known[&"west".parse::<ClusterName>().expect("valid")].share_percent
        };
        let known = &mut BTreeMap::new();
        let shares = [1_000_000, 1_004_000, 1_010_000].map(|now| share(known, 77, false, now));
        assert_eq!(shares, [100, 60, 0]);
        assert_eq!(share(known, 78, false, 1_011_000), 0, "another request brings no traffic back");
        assert_eq!(share(&mut BTreeMap::new(), 79, true, 1_011_000), 0, "a leaving cluster is drained at once");
    }

    #[test]
    fn an_evacuation_brings_no_traffic_back_and_a_stored_drill_ends_without_the_hub() {
        let resource = |drain: &Drain| Resource { key: None, revision: 1, value: drain.encode_to_vec() };
        let plain = Drain { cluster: "east".into(), started_at_ms: 1, over_ms: 10, ..Drain::default() };
        let (east, drained) = draining(&BTreeMap::new(), &resource(&plain), 0).unwrap();
        assert_eq!([true, false].map(|is_own| drained.share(is_own, 100)), [None, Some(0)]);
        let drill = Drain { started_at_ms: 2, all: true, for_ms: Some(50), ..plain };
        let (_, drill) = draining(&[(east, drained)].into(), &resource(&drill), 100).unwrap();
        let stored: DrainProgress = serde_json::from_value(serde_json::to_value(drill).unwrap()).unwrap();
        let shares = [105, 149, 150].map(|now| [true, false].map(|is_own| stored.share(is_own, now)));
        assert_eq!(shares, [[Some(50), Some(0)], [Some(0), Some(0)], [None, None]]);
    }
}
