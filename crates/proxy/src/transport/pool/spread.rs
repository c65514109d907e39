//! Chooses the pod of a call to another cluster. Its gateway picks a pod for each connection, so a pool keeps connections
//! to several pods. Only their calls in progress count in the choice, never their connections.

use std::collections::BTreeMap;
use std::time::Instant;

use mesh::request::{PODS_MAX, ShunnedPods};
use mesh::timers::POD_SEARCH_INTERVAL;
use mesh::transport::{PodFit, PodRule, Sharing};

use super::pooled::Pooled;
use super::slot::{Member, SlotState};

/// Returns the position of one of the pods.
pub(crate) type PickPod<'a> = dyn Fn(&[&str]) -> Option<usize> + Sync + 'a;

/// What a call knows about the pods of its group.
#[derive(Clone, Copy)]
pub(crate) struct PodChoice<'a> {
    /// How many are healthy.
    pub(crate) count: usize,
    /// Those that have failed.
    pub(crate) shunned: &'a ShunnedPods,
    /// With `None`, the pod that has the fewest calls gets it.
    pub(crate) pick: Option<&'a PickPod<'a>>,
}

impl PodChoice<'_> {
    /// A destination that is one pod or server.
    pub(super) const ONE: Self = Self { count: 1, shunned: &ShunnedPods::NONE, pick: None };

    /// Marks all connections as due for replacement if the group has gained pods that the pool has no room for. The new
    /// pods then get their share of the requests too.
    pub(super) fn follow_count<C>(&self, state: &mut SlotState<C>) {
        let before = std::mem::replace(&mut state.pod_count, self.count);
        if self.count > before.max(PODS_MAX) {
            state.members.iter_mut().for_each(|member| member.life.outdate());
        }
    }
}

/// The pod for one call, and the pods that its pool lacks.
pub(super) struct Spread<'a> {
    shunned: &'a ShunnedPods,
    /// The failing pods from which the call stays away, unless one of them is chosen.
    spared: &'a [String],
    chosen: Chosen,
    /// How many pods should have a connection, and have none.
    pub(super) unknown_pods: usize,
    /// Whether a pod has no connection that later calls could use.
    lacks_pod: bool,
    /// Whether a gateway has just picked a pod that the dial avoided.
    has_no_other_pod: bool,
}

enum Chosen {
    /// Any pod that is not shunned.
    Any,
    /// Any pod, because the group has only shunned ones.
    EvenShunned,
    Pod(String),
    /// A pod that has no connection yet.
    New,
}

/// How a pool uses one pod.
#[derive(Clone, Copy)]
struct PodUse {
    /// Its calls in progress, and those that wait for a dial to it.
    calls: usize,
    last_used: Instant,
    /// Whether it has a connection that will take later calls.
    is_covered: bool,
}

impl<'a> Spread<'a> {
    /// Chooses the pod. A call that `is_late` no longer waits for a new one.
    pub(super) fn of<C: Pooled>(
        state: &SlotState<C>,
        choice: &PodChoice<'a>,
        sharing: &Sharing,
        is_late: bool,
        now: Instant,
    ) -> Self {
        let PodChoice { count, shunned, pick } = *choice;
        let has_no_other_pod = state.found_no_new_pod.is_some_and(|at| now - at < POD_SEARCH_INTERVAL);
        let spared = if sharing.pod == PodRule::Any { shunned.spared(count) } else { &shunned.failing };
        let mut spread =
            Self { shunned, spared, chosen: Chosen::Any, unknown_pods: 0, lacks_pod: false, has_no_other_pod };

        if sharing.pod != PodRule::Any && (count > 1 || *shunned != ShunnedPods::NONE) {
            let mut pods = pod_uses(state, sharing, now);
            if count > 1 && !has_no_other_pod {
                let wanted = count.saturating_sub(shunned.avoided.len()).min(PODS_MAX);
                let others = pods.iter().filter(|(pod, _)| !contains(&shunned.avoided, pod));
                spread.unknown_pods = wanted.saturating_sub(others.clone().count());
                spread.lacks_pod = others.filter(|(_, it)| it.is_covered).count() < wanted;
            }

            pods.retain(|pod, _| !contains(&shunned.excluded, pod));
            let waits_for_new_pod = sharing.pod == PodRule::Required && spread.unknown_pods > 0 && !is_late;
            spread.chosen = match choose(&pods, pick) {
                Some(pod) if !waits_for_new_pod || pods[pod].calls == 0 => Chosen::Pod(pod.to_owned()),
                _ => Chosen::New,
            };
        }

        if has_no_other_pod && state.members.iter().all(|member| spread.fit(member) == PodFit::Shunned) {
            spread.chosen = Chosen::EvenShunned;
        }
        spread
    }

    /// How a connection suits the call.
    pub(super) fn fit<C: Pooled>(&self, member: &Member<C>) -> PodFit {
        let pod = member.connection.pod();
        match &self.chosen {
            _ if member.is_aside => PodFit::Shunned,
            Chosen::EvenShunned => PodFit::Chosen,
            Chosen::Pod(chosen) if chosen == pod => PodFit::Chosen,
            _ if contains(&self.shunned.excluded, pod) || contains(self.spared, pod) => PodFit::Shunned,
            Chosen::Any => PodFit::Chosen,
            Chosen::Pod(_) | Chosen::New => PodFit::Other,
        }
    }

    /// Whether a further connection would let later calls reach a pod. `has_missed`: this call did not reach its own.
    pub(super) fn seeks_pod(&self, has_missed: bool) -> bool {
        self.lacks_pod || (has_missed && !self.has_no_other_pod)
    }

    /// The pod for which the next dial is meant, and the pods that it avoids to get there. Without such a pod, it looks
    /// for a further one.
    pub(super) fn steer<C: Pooled>(&self, state: &SlotState<C>, now: Instant) -> (Option<String>, Vec<String>) {
        let mut avoided = self.shunned.avoided.clone();
        let for_pod = match &self.chosen {
            Chosen::Any | Chosen::EvenShunned => return (None, [&avoided, self.spared].concat()),
            Chosen::Pod(pod) if !self.lacks_pod => Some(pod.clone()),
            Chosen::Pod(_) | Chosen::New => None,
        };

        for member in state.members.iter().filter(|member| !member.is_aside) {
            let pod = member.connection.pod();
            let is_avoided = for_pod.as_ref().map_or_else(|| covers_pod(member, true, now), |wanted| wanted != pod);
            if is_avoided && !contains(&avoided, pod) {
                avoided.push(pod.to_owned());
            }
        }
        (for_pod, avoided)
    }
}

/// The pods to which a call could take a connection.
fn pod_uses<'s, C: Pooled>(state: &'s SlotState<C>, sharing: &Sharing, now: Instant) -> BTreeMap<&'s str, PodUse> {
    let mut pods: BTreeMap<&str, PodUse> = BTreeMap::new();
    for member in state.members.iter().filter(|member| !member.is_aside) {
        let last_used = member.last_used();
        let pod = pods.entry(member.connection.pod()).or_insert(PodUse { calls: 0, last_used, is_covered: false });
        pod.last_used = pod.last_used.max(last_used);
        // A flow dials for its pod anyway if bulk data is in the way.
        pod.is_covered |= covers_pod(member, sharing.pod != PodRule::Required, now);
    }

    let mut add = |pod: &str, calls| pods.get_mut(pod).into_iter().for_each(|pod| pod.calls += calls);
    state.for_each_open(|leased| add(leased.connection.pod(), leased.active()));
    state.dials.iter().flatten().for_each(|pod| add(pod, 1));
    pods
}

/// Whether a connection will take later calls to its pod.
fn covers_pod<C: Pooled>(member: &Member<C>, avoids_bulk: bool, now: Instant) -> bool {
    member.life.is_young(now) && (!avoids_bulk || member.active() == 0 || member.connection.is_light())
}

/// The pod that the load balancer picks, or else the one with the fewest calls that has been unused longest.
fn choose<'p>(pods: &BTreeMap<&'p str, PodUse>, pick: Option<&PickPod<'_>>) -> Option<&'p str> {
    let Some(pick) = pick else {
        return pods.iter().min_by_key(|(_, it)| (it.calls, it.last_used)).map(|(pod, _)| *pod);
    };
    let names = Vec::from_iter(pods.keys().copied());
    names.get(pick(&names)?).copied()
}

fn contains(pods: &[String], pod: &str) -> bool {
    pods.iter().any(|it| it == pod)
}
