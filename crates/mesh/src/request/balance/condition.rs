//! `condition()`: the one verdict on a pod, a group of pods or a gateway, with its reason (ADR 54).
//!
//! [`Health`] collects the evidence. The balancer, retries and the debug pages read only the verdict.

use std::fmt;
use std::time::Instant;

use super::cluster_reach::ClusterReach;
use super::health::{Fault, Health};

/// What new calls can expect of an upstream, from the best to the worst.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Condition {
    /// Nothing is known against it.
    #[default]
    Good,
    /// Calls reach it, but its application fails them. It loses comparisons with others.
    Failing(Fault),
    /// Its backoff is over, and the next call shows whether it is back.
    Unproven(Option<Fault>),
    /// An answer is overdue. Others of its tier are preferred, but no lower tier.
    Doubted(Option<Fault>),
    /// It gets calls only if no tier has a better upstream.
    Avoided(Obstacle),
    /// Outlier detection has ejected it. The obstacle applies if so many are ejected that ejections are ignored.
    Ejected(Option<Obstacle>),
}

/// Why calls avoid an upstream.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Obstacle {
    /// Its cluster has just returned, and gets only a share of the calls.
    WarmingUp,
    /// Its application serves nothing, and another cluster's does.
    ServesNothing,
    /// Nothing listens at its port.
    Refusing,
    /// No gateway has a path to its cluster.
    NoPath,
    /// An attempt to connect has failed, and its backoff lasts.
    Unreachable,
}

/// What a proxy knows about an upstream.
#[derive(Debug, Clone, Copy)]
pub struct Evidence<'a> {
    /// The outcomes of its attempts.
    pub health: &'a Health,
    /// What the gateways report about its cluster.
    pub cluster: ClusterReach,
    /// Whether outlier detection has ejected it.
    pub is_ejected: bool,
    /// Whether a refusal counts. A group or a TCP port may well accept the next connection.
    pub heeds_refusals: bool,
    /// Whether an answer of its proxy is overdue.
    pub is_overdue: bool,
    /// Whether the call belongs to a session, which leaves its upstream only after a failure.
    pub is_sticky: bool,
}

impl<'a> From<&'a Health> for Evidence<'a> {
    /// An upstream in the local cluster, of which only its attempts are known.
    fn from(health: &'a Health) -> Self {
        Self {
            health,
            cluster: ClusterReach::Reachable,
            is_ejected: false,
            heeds_refusals: true,
            is_overdue: false,
            is_sticky: false,
        }
    }
}

impl Health {
    /// Its condition, if nothing but its attempts is known.
    pub fn condition(&self, now: Instant) -> Condition {
        condition(self.into(), now)
    }
}

/// Judges an upstream.
pub fn condition(evidence: Evidence<'_>, now: Instant) -> Condition {
    let Evidence { health, cluster, is_ejected, heeds_refusals, is_overdue, is_sticky } = evidence;
    let has_outage = health.has_outage(now);
    let is_doubted = !is_sticky && (is_overdue || cluster == ClusterReach::InDoubt);

    let obstacle = if health.is_backing_off(now) {
        Some(Obstacle::Unreachable)
    } else if cluster >= ClusterReach::NoPath && (has_outage || !is_sticky) {
        // A call that tested the upstream would only wait for a path at each gateway.
        Some(Obstacle::NoPath)
    } else {
        (heeds_refusals && health.is_refusing(now)).then_some(Obstacle::Refusing)
    };

    match (obstacle, health.fault(now)) {
        _ if is_ejected => Condition::Ejected(obstacle),
        (Some(obstacle), _) => Condition::Avoided(obstacle),
        (None, fault) if is_doubted => Condition::Doubted(fault),
        (None, fault) if has_outage => Condition::Unproven(fault),
        (None, Some(fault)) => Condition::Failing(fault),
        (None, None) => Condition::Good,
    }
}

impl Condition {
    /// Adds a reason that depends on the call, or on other upstreams.
    #[must_use]
    pub fn with_obstacle(self, obstacle: Option<Obstacle>) -> Self {
        match (self, obstacle) {
            (_, None) => self,
            (Self::Ejected(own), _) => Self::Ejected(own.max(obstacle)),
            (_, Some(obstacle)) => self.max(Self::Avoided(obstacle)),
        }
    }

    /// The condition of a group with this one of its own. What keeps calls from its best pod keeps them from the group.
    #[must_use]
    pub fn with_best_pod(self, pod: Self) -> Self {
        match pod {
            Self::Good | Self::Failing(_) | Self::Unproven(_) => self,
            Self::Doubted(_) => self.max(Self::Doubted(self.fault())),
            Self::Avoided(obstacle) => self.with_obstacle(Some(obstacle)),
            Self::Ejected(_) => pod.with_obstacle(self.obstacle()),
        }
    }

    /// The condition while outlier detection is ignored.
    #[must_use]
    pub fn readmitted(self) -> Self {
        if let Self::Ejected(obstacle) = self { Self::Good.with_obstacle(obstacle) } else { self }
    }

    /// Why calls avoid it, apart from an ejection.
    pub fn obstacle(self) -> Option<Obstacle> {
        match self {
            Self::Avoided(obstacle) => Some(obstacle),
            Self::Ejected(obstacle) => obstacle,
            Self::Good | Self::Failing(_) | Self::Unproven(_) | Self::Doubted(_) => None,
        }
    }

    /// Whether outlier detection has ejected it.
    pub fn is_ejected(self) -> bool {
        matches!(self, Self::Ejected(_))
    }

    /// Whether an answer is overdue, and nothing worse is known.
    pub fn is_doubted(self) -> bool {
        matches!(self, Self::Doubted(_))
    }

    /// The condition while all alternatives are doubted too.
    #[must_use]
    pub(super) fn without_doubt(self) -> Self {
        if let Self::Doubted(fault) = self { fault.map_or(Self::Good, Self::Failing) } else { self }
    }

    /// Whether calls reach it, as far as is known. After a backoff that takes a success, and a doubt is not enough.
    pub fn is_reachable(self) -> bool {
        matches!(self, Self::Good | Self::Failing(_) | Self::Doubted(_))
    }

    /// Whether its application's recent requests have all failed or remained unanswered.
    pub fn serves_nothing(self) -> bool {
        self.fault() >= Some(Fault::Hanging)
    }

    /// Whether it [serves nothing](Self::serves_nothing), and its requests are not merely waiting.
    pub(crate) fn fails_everything(self) -> bool {
        self.fault() >= Some(Fault::OnlyErrors)
    }

    /// Whether its application answers nothing.
    pub(crate) fn is_silent(self) -> bool {
        matches!(self.fault(), Some(Fault::Slow | Fault::Hanging | Fault::LosesRequests))
    }

    fn fault(self) -> Option<Fault> {
        match self {
            Self::Failing(fault) => Some(fault),
            Self::Unproven(fault) | Self::Doubted(fault) => fault,
            Self::Good | Self::Avoided(_) | Self::Ejected(_) => None,
        }
    }
}

/// As `hubctl endpoints` shows it.
impl fmt::Display for Condition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Good => "good",
            Self::Failing(Fault::Errors) => "failing: its last answer was an error",
            Self::Failing(Fault::Slow | Fault::Hanging) => "failing: its answers take unusually long",
            Self::Failing(Fault::OnlyErrors) => "failing: it answers only with errors",
            Self::Failing(Fault::LosesRequests) => "failing: it answers nothing",
            Self::Unproven(_) => "unproven: it has not answered since a connection attempt failed",
            Self::Doubted(_) => "doubted: an answer is overdue",
            Self::Avoided(Obstacle::WarmingUp) => "aside: its cluster is warming up",
            Self::Avoided(Obstacle::ServesNothing) => "aside: it serves nothing, and another cluster does",
            Self::Avoided(Obstacle::Refusing) => "aside: it has refused a connection",
            Self::Avoided(Obstacle::NoPath) => "aside: no gateway has a path to its cluster",
            Self::Avoided(Obstacle::Unreachable) => "aside: the last connection attempt failed",
            Self::Ejected(_) => "ejected by outlier detection",
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::request::Outcome;
    use crate::timers::{BACKOFF_FIRST, FAILURE_MEMORY};

    #[test]
    fn an_unreachable_upstream_is_avoided_then_unproven_and_good_after_a_success() {
        let failed = Instant::now();
        let mut health = Health::default();
        health.record_outcome(Outcome::Failed, || failed);
        assert_eq!(condition((&health).into(), failed), Condition::Failing(Fault::Errors));

        health.record_unreachable(failed, 0.5);
        let later = failed + BACKOFF_FIRST;
        assert_eq!(condition((&health).into(), failed), Condition::Avoided(Obstacle::Unreachable));
        assert_eq!(condition((&health).into(), later), Condition::Unproven(None));

        health.record_reached();
        assert_eq!(condition((&health).into(), later), Condition::Good);
    }

    #[test]
    fn a_session_avoids_a_cluster_without_a_path_only_after_a_failure() {
        let failed = Instant::now();
        let mut health = Health::default();
        let judge =
            |health: &Health, cluster, at| condition(Evidence { cluster, is_sticky: true, ..health.into() }, at);
        assert_eq!(judge(&health, ClusterReach::NoPath, failed), Condition::Good, "the first flow waits for a path");

        health.record_unreachable(failed, 0.5);
        let later = failed + BACKOFF_FIRST;
        for (cluster, expected) in [
            (ClusterReach::Lost, Condition::Avoided(Obstacle::NoPath)),
            (ClusterReach::NoPath, Condition::Avoided(Obstacle::NoPath)),
            (ClusterReach::Unknown, Condition::Unproven(None)),
            (ClusterReach::Reachable, Condition::Unproven(None)),
        ] {
            assert_eq!(judge(&health, cluster, later), expected, "{cluster:?}");
        }
        assert_eq!(judge(&health, ClusterReach::NoPath, later + FAILURE_MEMORY), Condition::Good);
    }

    #[test]
    fn doubts_and_reports_move_all_calls_but_sessions() {
        let health = Health::default();
        for (cluster, is_overdue, expected) in [
            (ClusterReach::Reachable, true, Condition::Doubted(None)),
            (ClusterReach::InDoubt, false, Condition::Doubted(None)),
            (ClusterReach::NoPath, true, Condition::Avoided(Obstacle::NoPath)),
        ] {
            let evidence = Evidence { cluster, is_overdue, ..(&health).into() };
            assert_eq!(condition(evidence, Instant::now()), expected);
            assert_eq!(condition(Evidence { is_sticky: true, ..evidence }, Instant::now()), Condition::Good);
        }
    }

    #[test]
    fn an_ignored_ejection_leaves_the_other_reasons() {
        let refusing = Condition::Avoided(Obstacle::Refusing);
        let ejected = Condition::Ejected(None);
        assert_eq!(ejected.readmitted(), Condition::Good);

        for both in [refusing.with_best_pod(ejected), ejected.with_best_pod(refusing)] {
            assert!(both.is_ejected());
            assert_eq!(both.readmitted(), refusing);
        }
    }

    #[test]
    fn the_errors_of_one_pod_say_nothing_about_its_group() {
        assert_eq!(Condition::Good.with_best_pod(Condition::Failing(Fault::OnlyErrors)), Condition::Good);
    }
}
