//! Drains of other clusters: each cluster lowers the share by a clock of its own.

use std::collections::BTreeMap;
use std::time::{SystemTime, UNIX_EPOCH};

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
    /// The remaining share of the cluster, in percent.
    pub(crate) share_percent: u32,
}

/// The current progress of another cluster's drain.
pub(super) fn draining(
    known: &BTreeMap<ClusterName, DrainProgress>,
    resource: &Resource,
    now_ms: u64,
) -> Option<(ClusterName, DrainProgress)> {
    let drain = Drain::decode(resource.value.as_slice()).ok()?;
    let cluster: ClusterName = drain.cluster.parse().ok()?;
    let same = known.get(&cluster).filter(|known| known.requested_at_ms == drain.started_at_ms);
    let since_ms = same.map_or(now_ms, |known| known.since_ms);
    let over_ms = if drain.leaving { 0 } else { drain.over_ms };
    let share_percent = mesh::model::drain_share(since_ms, over_ms, now_ms);
    Some((
        cluster,
        DrainProgress { since_ms, requested_at_ms: drain.started_at_ms, duration_ms: over_ms, share_percent },
    ))
}

/// The local clock, in Unix milliseconds.
pub(crate) fn now_ms() -> u64 {
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    u64::try_from(since.as_millis()).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_drain_continues_from_when_it_was_first_seen() {
        let share = |known: &mut BTreeMap<ClusterName, DrainProgress>, started_at_ms, leaving, now_ms| {
            let drain = Drain { cluster: "west".into(), started_at_ms, over_ms: 10_000, leaving };
            let resource = Resource { key: None, revision: 1, value: drain.encode_to_vec() };
            known.extend(draining(known, &resource, now_ms));
            known[&"west".parse::<ClusterName>().expect("valid")].share_percent
        };
        let known = &mut BTreeMap::new();
        let shares = [1_000_000, 1_004_000, 1_010_000].map(|now| share(known, 77, false, now));
        assert_eq!(shares, [100, 60, 0]);
        assert_eq!(share(known, 78, false, 1_011_000), 100, "another request starts again");
        assert_eq!(share(known, 79, true, 1_011_000), 0, "a leaving cluster is drained at once");
    }
}
