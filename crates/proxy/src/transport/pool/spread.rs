//! Spreads requests over the pods of another cluster. Its gateway picks a pod for each connection, so a pool keeps connections
//! to several pods, among which the load balancer chooses.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Instant;

use mesh::request::{PODS_MAX, ShunnedPods};
use mesh::timers::POD_SEARCH_INTERVAL;

use super::{Pooled, PooledConnection, SlotState};

/// Returns the position of one of the pods.
pub(crate) type PickPod<'a> = dyn Fn(&[&str]) -> Option<usize> + Sync + 'a;

/// Which pod of a group gets a request.
#[derive(Clone, Copy)]
pub struct PodChoice<'a> {
    /// How many are healthy.
    pub count: usize,
    /// Those that have failed.
    pub shunned: &'a ShunnedPods,
    /// With `None`, the pod that has the fewest gets it.
    pub pick: Option<&'a PickPod<'a>>,
}

impl PodChoice<'_> {
    /// Sorts the connections, from those to the chosen pod to those that the request must not take. Returns how many it may take.
    pub(super) fn arrange<C: Pooled>(&self, state: &mut SlotState<C>, now: Instant) -> usize {
        let ShunnedPods { excluded, failing, .. } = self.shunned;
        if self.count <= 1 && excluded.is_empty() && failing.is_empty() {
            return state.connections.len();
        }
        let Some(chosen) = self.choose(&state.connections).cloned() else {
            return if has_no_other_pod(state, now) { state.connections.len() } else { 0 };
        };
        let rank = |member: &Arc<PooledConnection<C>>| {
            let is_other = member.connection.pod() != chosen.connection.pod();
            (is_other && (member.leads_to(excluded) || member.leads_to(failing)), is_other)
        };
        state.connections.sort_by_cached_key(rank);
        state.connections.partition_point(|member| !rank(member).0)
    }

    /// Marks all connections as due for replacement if the group has gained pods that the pool has no room for. The new
    /// pods then get their share of the requests too.
    pub(super) fn follow_count<C: Pooled>(&self, state: &mut SlotState<C>) {
        let before = std::mem::replace(&mut state.pod_count, self.count);
        if self.count > before.max(PODS_MAX) {
            state.connections.iter().for_each(|member| member.life.outdate());
        }
    }

    /// Returns the unused connection whose pod has the fewest flows. In a tie, the connection that has been unused
    /// longest wins. Returns `None` if another pod has at least two flows fewer, because a new pod would otherwise
    /// never catch up.
    pub(super) fn least_busy_unused<'s, C: Pooled>(
        &self,
        state: &'s SlotState<C>,
    ) -> Option<&'s Arc<PooledConnection<C>>> {
        let leases = leases_by_pod(state.connections.iter());
        let unused = state.connections.iter().filter(|it| it.active() == 0 && !it.leads_to(&self.shunned.avoided));
        let best = unused.min_by_key(|member| (leases[member.connection.pod()], *member.last_used.lock()))?;

        let fewest = leases
            .iter()
            .filter(|(pod, _)| !self.shunned.avoided.iter().any(|it| it == *pod))
            .map(|(_, flows)| *flows)
            .min()?;
        (leases[best.connection.pod()] <= fewest + 1).then_some(best)
    }

    /// A connection to the chosen pod.
    fn choose<'c, C: Pooled>(&self, all: &'c [Arc<PooledConnection<C>>]) -> Option<&'c Arc<PooledConnection<C>>> {
        let allowed = || all.iter().filter(|member| !member.leads_to(&self.shunned.excluded));
        let leases = leases_by_pod(allowed());
        let Some(pick) = self.pick else {
            return allowed().min_by_key(|member| (leases[member.connection.pod()], *member.last_used.lock()));
        };
        let pods = Vec::from_iter(leases.into_keys());
        let pod = *pods.get(pick(&pods)?)?;
        all.iter().find(|member| member.connection.pod() == pod)
    }

    /// What a dial avoids, so that it reaches a further pod, or else the chosen one.
    pub(super) fn avoided<C: Pooled>(&self, state: &SlotState<C>, now: Instant) -> Vec<String> {
        let others = pods_if_too_few(state, self, now).unwrap_or_else(|| {
            let chosen = self.choose(&state.connections).map(|member| member.connection.pod());
            state.connections.iter().map(|member| member.connection.pod()).filter(|pod| Some(*pod) != chosen).collect()
        });
        let avoided = &self.shunned.avoided;
        avoided
            .iter()
            .cloned()
            .chain(others.into_iter().map(str::to_owned).filter(|it| !avoided.contains(it)))
            .collect()
    }

    /// For a pool that takes any connection: removes those to pods that have failed, and returns what a dial avoids.
    pub(super) fn evict_shunned<C: Pooled>(&self, state: &mut SlotState<C>) -> Vec<String> {
        let ShunnedPods { avoided, excluded, .. } = self.shunned;
        let failing = self.shunned.spared(self.count);
        state.connections.retain(|member| !member.leads_to(excluded) && !member.leads_to(failing));
        [avoided, failing].concat()
    }
}

fn leases_by_pod<'c, C: Pooled>(
    members: impl Iterator<Item = &'c Arc<PooledConnection<C>>>,
) -> BTreeMap<&'c str, usize> {
    let mut leases = BTreeMap::new();
    members.for_each(|member| *leases.entry(member.connection.pod()).or_default() += member.active());
    leases
}

/// Whether a gateway has just picked a pod that the dial avoided.
pub(super) fn has_no_other_pod<C>(state: &SlotState<C>, now: Instant) -> bool {
    state.found_no_new_pod.is_some_and(|at| now.duration_since(at) < POD_SEARCH_INTERVAL)
}

/// The pods that need no connection, if further ones should be looked for. They are avoided, or have one that carries no bulk
/// and is not due for replacement.
fn pods_if_too_few<'a, C: Pooled>(
    state: &'a SlotState<C>,
    choice: &PodChoice<'a>,
    now: Instant,
) -> Option<BTreeSet<&'a str>> {
    if choice.count <= 1 || has_no_other_pod(state, now) {
        return None;
    }
    let good = state.connections.iter().filter(|it| it.is_young(now) && (it.active() == 0 || it.connection.is_light()));
    let mut pods = BTreeSet::new();
    for pod in good.map(|it| it.connection.pod()).chain(choice.shunned.avoided.iter().map(String::as_str)) {
        pods.insert(pod);
        if pods.len() >= wanted_pods(choice) {
            return None;
        }
    }
    Some(pods)
}

fn wanted_pods(choice: &PodChoice<'_>) -> usize {
    choice.count.min(PODS_MAX + choice.shunned.avoided.len())
}

/// For how many additional pods to dial.
pub(super) fn missing_pods<C: Pooled>(state: &SlotState<C>, choice: &PodChoice<'_>, now: Instant) -> usize {
    pods_if_too_few(state, choice, now).map_or(0, |pods| wanted_pods(choice) - pods.len())
}
