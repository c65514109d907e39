//! What the pods of a group in another cluster mean for the choice of that group, and of a pod in it (ADR 40).

use super::pick::Load;

/// A request then prefers other groups, because each further pod costs a round trip between the clusters.
pub const PODS_TRIED_MAX: usize = 3;

/// The most pods to which connections are opened only to spread requests. Others get their turn as connections are replaced.
pub const PODS_MAX: usize = 16;

/// The state of a group's best pod. A proxy knows only the pods that it has connected to, and takes the others of the
/// `count` to be well.
pub fn best_pod(known: impl ExactSizeIterator<Item = Load>, count: usize) -> Load {
    if known.len() < count {
        return Load::default();
    }
    let mut best: Option<Load> = None;
    for pod in known {
        if pod.class() == 0 {
            return pod;
        }
        best = best.filter(|best| best.class() <= pod.class()).or(Some(pod));
    }
    best.unwrap_or_default()
}

/// The pods of a group that one attempt stays away from, by name.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct ShunnedPods {
    /// They get no new connection if there is another pod.
    pub avoided: Vec<String>,
    /// Their open connections are not used either, because a better pod exists.
    pub excluded: Vec<String>,
    /// They get the attempt only if the balancer picks them.
    pub failing: Vec<String>,
    /// The subset of `failing` that answers nothing.
    pub silent: Vec<String>,
}

impl ShunnedPods {
    /// No pod is shunned.
    pub const NONE: Self = Self { avoided: Vec::new(), excluded: Vec::new(), failing: Vec::new(), silent: Vec::new() };

    /// Judges the known pods of a group that has `count`. Ejections are ignored below `min_health_percent`, and
    /// doubts if no pod is free of them.
    pub fn of<'a>(
        known: impl ExactSizeIterator<Item = (&'a str, Load)>,
        count: usize,
        min_health_percent: usize,
    ) -> Self {
        let count = count.max(known.len());
        let mut troubled: Vec<_> =
            known.filter(|(_, load)| load.class() > 0 || load.is_failing() || load.condition.is_silent()).collect();
        let ejected = troubled.iter().filter(|(_, load)| load.condition.is_ejected()).count();
        if (count - ejected) * 100 < min_health_percent * count {
            troubled.iter_mut().for_each(|(_, load)| load.condition = load.condition.readmitted());
        }

        if best_pod(troubled.iter().map(|(_, load)| *load), count).condition.is_doubted() {
            troubled.iter_mut().for_each(|(_, load)| load.condition = load.condition.without_doubt());
        }

        let best = best_pod(troubled.iter().map(|(_, load)| *load), count).class();
        let names = |is_one: &dyn Fn(&Load) -> bool| {
            troubled.iter().filter(|(_, load)| is_one(load)).map(|(name, _)| (*name).to_owned()).collect()
        };
        Self {
            avoided: names(&|load| load.class() > 0),
            excluded: names(&|load| load.class() > best),
            failing: names(&|load| load.is_failing() || load.condition.is_silent()),
            silent: names(&|load| load.condition.is_silent()),
        }
    }

    /// The failing pods, for a choice without the load balancer. They are spared only while the others can take their load.
    pub fn spared(&self, count: usize) -> &[String] {
        let are_few = |pods: &&Vec<String>| 2 * pods.len() <= count;
        [&self.failing, &self.silent].into_iter().find(are_few).map_or(&[], Vec::as_slice)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::request::{Condition, Fault};

    #[test]
    fn a_silent_pod_is_spared_although_all_others_fail() {
        let failing = Load { error_share: 1.0, ..Load::default() };
        let pods = [
            ("a", failing),
            ("b", Load { condition: Condition::Failing(Fault::Slow), ..Load::default() }),
            ("c", failing),
        ];
        assert_eq!(ShunnedPods::of(pods.into_iter(), 3, 0).spared(3), ["b"]);
    }

    #[test]
    fn a_doubted_pod_is_shunned_unless_all_are() {
        let doubted = Load { condition: Condition::Doubted(None), ..Load::default() };
        let shunned = |other| ShunnedPods::of([("a", doubted), ("b", other)].into_iter(), 2, 0);
        assert_eq!(shunned(Load::default()).excluded, ["a"]);
        assert_eq!(shunned(doubted), ShunnedPods::default());
    }

    #[test]
    fn a_pod_is_excluded_only_while_the_group_may_have_a_better_one() {
        let ejected = Load { condition: Condition::Ejected(None), ..Load::default() };
        let tried = Load { tried: true, ..Load::default() };
        let excluded =
            |count, percent| ShunnedPods::of([("a", ejected), ("b", tried)].into_iter(), count, percent).excluded;
        assert_eq!(excluded(3, 0), ["a", "b"]);
        assert_eq!(excluded(2, 0), ["a"]);
        assert_eq!(excluded(2, 60), ["b"]);
        assert_eq!([2, 3].map(|count| best_pod([ejected, tried].into_iter(), count)), [tried, Load::default()]);
    }
}
