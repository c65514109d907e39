//! Metrics about the members. They name no member, because anyone who reaches the admin port can read them.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::AtomicU64;

use api::hub as pb;
use hub_state::{Kind, State};
use mesh::model::ClusterName;
use parking_lot::Mutex;
use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use telemetry::Registry;

use crate::storage::Replica;

/// The most versions that get a label value.
const VERSIONS_MAX: usize = 16;

#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
struct ProblemLabels {
    /// `no-summary`: the member has no recent summary, or its lease has expired. `unreachable`, `not-accepted`, `revoked`, `rejected-facts`: a peer says so about the member. `rejected-objects`: the member has rejected some of its own objects.
    problem: &'static str,
}

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash, EncodeLabelSet)]
struct VersionLabels {
    /// `agent`, `dns`, `edge`, `gateway` or `sidecar`.
    component: String,
    /// The version that members report; `other` after the 16 most common.
    version: String,
}

pub(super) struct MemberMetrics {
    members: Gauge<u64, AtomicU64>,
    problems: Family<ProblemLabels, Gauge<u64, AtomicU64>>,
    versions: Family<VersionLabels, Gauge<u64, AtomicU64>>,
    /// The series that `versions` has.
    known_versions: Mutex<Vec<VersionLabels>>,
    ca_expiry: Gauge<u64, AtomicU64>,
    drain_start: Gauge<u64, AtomicU64>,
    dropped: Counter,
}

impl MemberMetrics {
    pub(super) fn register(registry: &Registry) -> Self {
        Self {
            members: registry.make("isthmus_hub_members", "Member clusters and machines"),
            problems: registry.make("isthmus_hub_member_problems", "Members that have a problem, by their summaries"),
            versions: registry.make("isthmus_hub_member_versions", "Members that run a component in a version"),
            known_versions: Mutex::default(),
            ca_expiry: registry.make(
                "isthmus_hub_member_ca_expiry_timestamp_seconds",
                "Earliest expiry time of a CA that members report, in Unix seconds; 0 without summaries",
            ),
            drain_start: registry.make(
                "isthmus_hub_oldest_drain_timestamp_seconds",
                "Start time of the oldest drain that does not end by itself, in Unix seconds; 0 without one",
            ),
            dropped: registry
                .make("isthmus_hub_summaries_dropped", "Summaries that were dropped because a member sent too many"),
        }
    }

    pub(super) fn count_dropped(&self) {
        self.dropped.inc();
    }

    pub(super) fn update(&self, replica: &Replica, listed: &[pb::ListedSummary]) {
        let members = replica.read(|state| state.of_kind(Kind::Cluster).count());
        self.members.set(members as u64);
        self.drain_start.set(replica.read(oldest_drain_ms).unwrap_or(0) / 1000);

        // What a member has said about its peers is outdated once its lease has expired.
        let is_live = |name: &str| ClusterName::new(name).is_ok_and(|name| replica.read(|state| state.is_live(&name)));
        let current = Vec::from_iter(listed.iter().filter(|it| is_live(&it.cluster)).flat_map(|it| &it.summary));
        let without_summary = ("no-summary", members.saturating_sub(current.len()));
        for (problem, count) in count_problems(&current).into_iter().chain([without_summary]) {
            self.problems.get_or_create(&ProblemLabels { problem }).set(count as u64);
        }

        let expiries = current.iter().map(|it| it.ca_expires_at_ms / 1000);
        self.ca_expiry.set(expiries.filter(|seconds| *seconds > 0).min().unwrap_or(0));
        self.set_versions(count_versions(&current));
    }

    fn set_versions(&self, counts: BTreeMap<VersionLabels, u64>) {
        let mut known = self.known_versions.lock();
        for labels in known.iter().filter(|labels| !counts.contains_key(labels)) {
            self.versions.remove(labels);
        }
        for (labels, count) in &counts {
            self.versions.get_or_create(labels).set(*count);
        }
        *known = counts.into_keys().collect();
    }
}

/// When the oldest drain began, apart from drills.
fn oldest_drain_ms(state: &State) -> Option<u64> {
    let drains = state.of_kind(Kind::Drain).filter_map(|(_, resource)| resource.value.drain());
    drains.filter(|(_, options)| options.for_ms.is_none()).map(|(drain, _)| drain.started_at_ms).min()
}

fn count_problems(summaries: &[&pb::MemberSummary]) -> [(&'static str, usize); 5] {
    let named = |list: fn(&pb::MemberSummary) -> &Vec<String>| {
        BTreeSet::from_iter(summaries.iter().flat_map(|summary| list(summary))).len()
    };
    [
        ("unreachable", named(|it| &it.unreachable)),
        ("not-accepted", named(|it| &it.not_accepted)),
        ("revoked", named(|it| &it.revoked)),
        ("rejected-facts", named(|it| &it.rejected_facts_of)),
        ("rejected-objects", summaries.iter().filter(|it| it.rejected_object_count > 0).count()),
    ]
}

/// How many members run each component in each version.
fn count_versions(summaries: &[&pb::MemberSummary]) -> BTreeMap<VersionLabels, u64> {
    let mut uses: BTreeMap<&str, usize> = BTreeMap::new();
    for processes in summaries.iter().flat_map(|it| &it.versions) {
        *uses.entry(&processes.version).or_default() += 1;
    }
    let mut common = Vec::from_iter(uses.keys().copied());
    common.sort_by_key(|version| Reverse(uses[version]));
    common.truncate(VERSIONS_MAX);

    let labels_of = |pb::ProcessCount { component, version, .. }: &pb::ProcessCount| VersionLabels {
        component: component.clone(),
        version: if common.contains(&version.as_str()) { version.clone() } else { "other".to_owned() },
    };
    let mut counts = BTreeMap::new();
    for labels in summaries.iter().flat_map(|it| BTreeSet::from_iter(it.versions.iter().map(labels_of))) {
        *counts.entry(labels).or_default() += 1;
    }
    counts
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn members_cannot_create_many_series() {
        let running = |version: String| pb::MemberSummary {
            versions: vec![pb::ProcessCount { component: "agent".to_owned(), version, processes: 2 }],
            ..Default::default()
        };
        let versions = (0..100).map(|number| format!("0.0.{number}")).chain(["9.9.9"; 3].map(str::to_owned));
        let summaries = Vec::from_iter(versions.map(running));

        let counts = count_versions(&Vec::from_iter(&summaries));
        let of = |version: &str| counts[&VersionLabels { component: "agent".to_owned(), version: version.to_owned() }];
        assert_eq!((counts.len(), of("9.9.9"), of("other")), (VERSIONS_MAX + 1, 3, 85));
    }
}
