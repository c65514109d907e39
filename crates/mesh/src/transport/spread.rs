//! Chooses the pod of a call to another cluster. Its gateway picks a pod for each connection, so a pool keeps connections
//! to several pods. Only their calls in progress count in the choice, never their connections.

use std::collections::BTreeMap;
use std::time::Instant;

use super::selection::PodFit;
use super::sharing::PodRule;
use crate::request::{PODS_MAX, ShunnedPods};

/// Returns the position of one of the pods.
pub type PickPod<'a> = dyn Fn(&[&str]) -> Option<usize> + Sync + 'a;

/// What a call knows about the pods of its group.
#[derive(Clone, Copy)]
pub struct PodChoice<'a> {
    /// How many are healthy.
    pub count: usize,
    /// Those that have failed.
    pub shunned: &'a ShunnedPods,
    /// With `None`, the pod that has the fewest calls gets it.
    pub pick: Option<&'a PickPod<'a>>,
}

impl PodChoice<'_> {
    /// A destination that is one pod or server.
    pub const ONE: Self = Self { count: 1, shunned: &ShunnedPods::NONE, pick: None };
}

/// The pods to which a call could take a connection, by name.
pub type PodUses<'a> = BTreeMap<&'a str, PodUse>;

/// How a pool uses one pod.
#[derive(Debug, Clone, Copy)]
pub struct PodUse {
    /// Its calls in progress, and those that wait for a dial to it.
    pub calls: usize,
    /// When its last call ended.
    pub last_used: Instant,
    /// Whether it has a connection that will take later calls.
    pub is_covered: bool,
}

/// How far a call may go to reach a pod without a connection.
#[derive(Debug, Clone, Copy)]
pub struct PodSearch {
    /// Whether the call waits for its pod.
    pub rule: PodRule,
    /// Whether the call has waited too long, and takes a pod that has a connection.
    pub is_late: bool,
    /// Whether a gateway has just picked a pod that the dial avoided. It does so only if it has no other.
    pub is_exhausted: bool,
}

/// The pod for one call, and the pods that its pool lacks.
pub struct Spread<'a> {
    shunned: &'a ShunnedPods,
    /// The failing pods from which the call stays away, unless one of them is chosen.
    spared: &'a [String],
    chosen: Chosen,
    /// How many pods should have a connection, and have none.
    pub unknown_pods: usize,
    /// Whether a pod has no connection that later calls could use.
    lacks_pod: bool,
    is_exhausted: bool,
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

/// Where a dial should lead.
#[derive(Debug, PartialEq, Eq)]
pub struct Steering {
    /// The pod for which it is meant. `None` leaves the choice to the gateway.
    pub for_pod: Option<String>,
    /// The gateway picks one of these only if it has no other.
    pub avoided_pods: Vec<String>,
}

impl<'a> Spread<'a> {
    /// Chooses the pod. `uses` is called only if there is a choice.
    pub fn of<'p>(choice: &PodChoice<'a>, search: PodSearch, uses: impl FnOnce() -> PodUses<'p>) -> Self {
        let PodChoice { count, shunned, pick } = *choice;
        let PodSearch { rule, is_late, is_exhausted } = search;
        let spared = if rule == PodRule::Any { shunned.spared(count) } else { &shunned.failing };
        let mut spread = Self { shunned, spared, chosen: Chosen::Any, unknown_pods: 0, lacks_pod: false, is_exhausted };

        let chooses = rule != PodRule::Any && (count > 1 || *shunned != ShunnedPods::NONE);
        if !chooses && !is_exhausted {
            return spread;
        }
        let pods = uses();

        if chooses && count > 1 && !is_exhausted {
            let wanted = count.saturating_sub(shunned.avoided.len()).min(PODS_MAX);
            let others = pods.iter().filter(|(pod, _)| !contains(&shunned.avoided, pod));
            spread.unknown_pods = wanted.saturating_sub(others.clone().count());
            spread.lacks_pod = others.filter(|(_, it)| it.is_covered).count() < wanted;
        }

        if chooses {
            let waits_for_new_pod = rule == PodRule::Required && spread.unknown_pods > 0 && !is_late;
            spread.chosen = match choose(&pods, &shunned.excluded, pick) {
                Some(pod) if !waits_for_new_pod || pods[pod].calls == 0 => Chosen::Pod(pod.to_owned()),
                _ => Chosen::New,
            };
        }

        if is_exhausted && pods.keys().all(|pod| spread.fit(pod) == PodFit::Shunned) {
            spread.chosen = Chosen::EvenShunned;
        }
        spread
    }

    /// How a pod suits the call.
    pub fn fit(&self, pod: &str) -> PodFit {
        match &self.chosen {
            Chosen::EvenShunned => PodFit::Chosen,
            Chosen::Pod(chosen) if chosen == pod => PodFit::Chosen,
            _ if contains(&self.shunned.excluded, pod) || contains(self.spared, pod) => PodFit::Shunned,
            Chosen::Any => PodFit::Chosen,
            Chosen::Pod(_) | Chosen::New => PodFit::Other,
        }
    }

    /// Whether a further connection would let later calls reach a pod. `has_missed`: this call did not reach its own.
    pub fn seeks_pod(&self, has_missed: bool) -> bool {
        self.lacks_pod || (has_missed && !self.is_exhausted)
    }

    /// Steers the next dial to a pod that lacks a connection, or else to the chosen one.
    pub fn steer(&self, pods: &PodUses<'_>) -> Steering {
        let avoided = &self.shunned.avoided;
        let for_pod = match &self.chosen {
            Chosen::Any | Chosen::EvenShunned => {
                return Steering { for_pod: None, avoided_pods: [avoided, self.spared].concat() };
            }
            Chosen::Pod(pod) if !self.lacks_pod => Some(pod.clone()),
            Chosen::Pod(_) | Chosen::New => None,
        };

        let is_unwanted = |pod: &str, used: &PodUse| for_pod.as_ref().map_or(used.is_covered, |wanted| wanted != pod);
        let unwanted = pods.iter().filter(|(pod, used)| is_unwanted(pod, used) && !contains(avoided, pod));
        let avoided_pods = avoided.iter().cloned().chain(unwanted.map(|(pod, _)| (*pod).to_owned())).collect();
        Steering { for_pod, avoided_pods }
    }
}

/// The pod that the load balancer picks, or else the one with the fewest calls that has been unused longest.
fn choose<'p>(pods: &PodUses<'p>, excluded: &[String], pick: Option<&PickPod<'_>>) -> Option<&'p str> {
    let allowed = pods.iter().filter(|(pod, _)| !contains(excluded, pod));
    let Some(pick) = pick else {
        return allowed.min_by_key(|(_, it)| (it.calls, it.last_used)).map(|(pod, _)| *pod);
    };
    let names = Vec::from_iter(allowed.map(|(pod, _)| *pod));
    names.get(pick(&names)?).copied()
}

fn contains(pods: &[String], pod: &str) -> bool {
    pods.iter().any(|it| it == pod)
}

#[cfg(test)]
mod tests {
    use super::*;

    const FLOW: PodSearch = PodSearch { rule: PodRule::Required, is_late: false, is_exhausted: false };

    /// The pods `a` and `b`, with these calls.
    fn uses(calls: [usize; 2]) -> PodUses<'static> {
        let last_used = Instant::now();
        ["a", "b"].into_iter().zip(calls.map(|calls| PodUse { calls, last_used, is_covered: true })).collect()
    }

    #[test]
    fn a_flow_goes_to_an_idle_pod_then_to_a_new_one_and_then_to_the_least_busy() {
        for (count, calls, search, fits, avoided) in [
            (3, [1, 0], FLOW, [PodFit::Other, PodFit::Chosen], "ab"),
            (3, [2, 1], FLOW, [PodFit::Other, PodFit::Other], "ab"),
            (3, [2, 1], PodSearch { is_late: true, ..FLOW }, [PodFit::Other, PodFit::Chosen], "ab"),
            (3, [2, 1], PodSearch { is_exhausted: true, ..FLOW }, [PodFit::Other, PodFit::Chosen], "a"),
            (2, [1, 2], FLOW, [PodFit::Chosen, PodFit::Other], "b"),
        ] {
            let spread = Spread::of(&PodChoice { count, ..PodChoice::ONE }, search, || uses(calls));
            assert_eq!(["a", "b"].map(|pod| spread.fit(pod)), fits, "{count} pods, {calls:?}, {search:?}");
            assert_eq!(spread.steer(&uses(calls)).avoided_pods.concat(), avoided);
        }
    }

    #[test]
    fn excluded_pods_get_calls_only_if_the_gateway_has_no_other() {
        let both = || vec!["a".to_owned(), "b".to_owned()];
        let shunned = &ShunnedPods { avoided: both(), excluded: both(), ..ShunnedPods::NONE };

        for rule in [PodRule::Any, PodRule::Preferred, PodRule::Required] {
            let fits = [false, true].map(|is_exhausted| {
                let search = PodSearch { rule, is_exhausted, ..FLOW };
                Spread::of(&PodChoice { count: 3, shunned, pick: None }, search, || uses([0, 0])).fit("a")
            });
            assert_eq!(fits, [PodFit::Shunned, PodFit::Chosen], "{rule:?}");
        }
    }
}
