//! The state of the mesh, and the routine changes that leave every client a ready pod. Pure.
//!
//! Two Services select the same pods. `solo` exists only in `west`, so no other cluster can hide a failure there. `multi`
//! exists in both serving clusters, and has the weights and the exports that change.

use std::collections::BTreeSet;
use std::fmt;

use rand::RngExt;
use rand::rngs::StdRng;

pub(super) const SERVING: [&str; 2] = ["west", "north"];
pub(super) const VERSIONS: [&str; 2] = ["blue", "green"];
pub(super) const PODS: usize = 3;

/// A kind of routine change.
#[derive(Debug, Clone, Copy)]
#[expect(missing_docs, reason = "the names say it")]
pub enum Change {
    Relabel,
    SwitchSelector,
    Scale,
    RollOut,
    Weights,
    Subsets,
    ReExport,
    Drain,
    EditPolicy,
}

impl Change {
    /// The changes of one round.
    pub const ALL: [Self; 10] = [
        Self::Relabel,
        Self::SwitchSelector,
        Self::SwitchSelector,
        Self::Scale,
        Self::RollOut,
        Self::Weights,
        Self::Subsets,
        Self::ReExport,
        Self::Drain,
        Self::EditPolicy,
    ];
}

#[derive(Clone, PartialEq)]
pub(super) struct Mesh {
    /// In the order of [`SERVING`].
    pub(super) clusters: [Cluster; 2],
    /// The percentage of `multi`'s traffic for the first subset; `None` without a VirtualService.
    pub(super) weight: Option<u32>,
    /// The versions of the two subsets.
    pub(super) subsets: [&'static str; 2],
    /// Counts the edits of the AuthorizationPolicy.
    pub(super) policy: u32,
}

#[derive(Clone, PartialEq)]
pub(super) struct Cluster {
    pub(super) pods: [Pod; PODS],
    /// The version in the Services' selector.
    selector: Option<&'static str>,
    /// Whether `multi` is exported.
    pub(super) is_exported: bool,
    pub(super) is_drained: bool,
}

#[derive(Clone, Copy, PartialEq)]
pub(super) struct Pod {
    pub(super) version: &'static str,
    /// Whether it has the other label of the selector.
    is_labelled: bool,
    pub(super) phase: Phase,
}

#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) enum Phase {
    Ready,
    Terminating,
    Stopped,
}

impl Mesh {
    pub(super) fn new() -> Self {
        let pods = [0, 1, 0].map(|index| Pod { version: VERSIONS[index], is_labelled: true, phase: Phase::Ready });
        let clusters =
            [Some(VERSIONS[0]), None].map(|selector| Cluster { pods, selector, is_exported: true, is_drained: false });
        Self { clusters, weight: None, subsets: VERSIONS, policy: 0 }
    }

    /// The states that one change goes through. None if every such change would leave a client without a pod.
    pub(super) fn plan(&self, change: Change, random: &mut StdRng) -> Vec<Self> {
        let is_routine = |steps: &Vec<Self>| steps[0] != *self && steps.iter().all(Self::is_served);
        std::iter::repeat_with(|| self.propose(change, random)).take(100).find(is_routine).unwrap_or_default()
    }

    fn propose(&self, change: Change, random: &mut StdRng) -> Vec<Self> {
        // Most changes are in `west`, which has both Services and a local client.
        let (cluster, pod) = (usize::from(random.random_ratio(1, 4)), random.random_range(0..PODS));
        let (version, mut next) = (VERSIONS[random.random_range(0..2)], self.clone());
        let current = self.clusters[cluster].pods[pod];
        let with = |changed: Pod| {
            let mut next = self.clone();
            next.clusters[cluster].pods[pod] = changed;
            next
        };
        let stop = [Phase::Terminating, Phase::Stopped].map(|phase| with(Pod { phase, ..current }));
        let start = with(Pod { version, is_labelled: true, phase: Phase::Ready });
        match change {
            Change::Scale | Change::RollOut if current.phase == Phase::Stopped => next = start,
            Change::Scale => return stop.into(),
            Change::RollOut => return stop.into_iter().chain([start]).collect(),
            Change::Relabel if current.phase == Phase::Stopped => {}
            Change::Relabel => next = with(Pod { version, is_labelled: random.random_ratio(2, 3), ..current }),
            Change::SwitchSelector => next.clusters[cluster].selector = random.random_ratio(4, 5).then_some(version),
            Change::Weights => next.weight = random.random_ratio(4, 5).then(|| 25 * random.random_range(0..=4)),
            Change::Subsets => next.subsets.reverse(),
            Change::ReExport => {
                next.clusters[cluster].is_exported = false;
                return vec![next, self.clone()];
            }
            Change::Drain => next.clusters[cluster].is_drained ^= true,
            Change::EditPolicy => next.policy += 1,
        }
        vec![next]
    }

    fn is_served(&self) -> bool {
        let exported: BTreeSet<_> = self.clusters.iter().flat_map(Cluster::exported).collect();
        let mut shares = self.weight.into_iter().flat_map(|weight| [weight, 100 - weight]).zip(self.subsets);
        self.clusters.iter().all(|cluster| !cluster.versions().is_empty())
            && shares.all(|(share, version)| share == 0 || exported.contains(version))
    }
}

impl Cluster {
    /// Whether the EndpointSlices list a pod.
    pub(super) fn selects(&self, pod: &Pod) -> bool {
        pod.phase != Phase::Stopped && pod.is_labelled && self.selector.is_none_or(|version| version == pod.version)
    }

    /// The versions that have a ready endpoint.
    pub(super) fn versions(&self) -> BTreeSet<&'static str> {
        self.pods.iter().filter(|pod| self.selects(pod) && pod.phase == Phase::Ready).map(|pod| pod.version).collect()
    }

    /// The versions of `multi` that other clusters can reach.
    pub(super) fn exported(&self) -> BTreeSet<&'static str> {
        if self.is_exported { self.versions() } else { BTreeSet::new() }
    }
}

impl fmt::Display for Mesh {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (name, cluster) in SERVING.iter().zip(&self.clusters) {
            let mark = |pod: &Pod| if cluster.selects(pod) { '+' } else { '-' };
            let pods = cluster.pods.map(|pod| format!("{}{}/{:?}", mark(&pod), pod.version, pod.phase)).join(" ");
            write!(f, "{name} [{pods}] exported={} drained={}, ", cluster.is_exported, cluster.is_drained)?;
        }
        write!(f, "weight of {} {:?}", self.subsets[0], self.weight)
    }
}
