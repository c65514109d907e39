//! Gathers the evidence on targets for [`condition`].

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Instant;

use mesh::model::{MTLS_PORT, View};
use mesh::request::{ClusterReach, Condition, Evidence, Health, RouteDecision, Target, condition};

use super::destinations::Destination;
use super::spillover::Verdicts;
use crate::doubts::Subject;
use crate::outbound::Engine;
use crate::outbound::target_key::TargetKey;

impl Engine {
    /// What is known about an upstream, whatever the call.
    pub(crate) fn evidence<'a>(&self, key: &TargetKey, health: &'a Health) -> Evidence<'a> {
        let cluster = key.cluster().map_or(ClusterReach::Reachable, |it| self.remote_dialer.gateways.reach(it));
        Evidence { cluster, is_overdue: self.is_overdue(key), ..health.into() }
    }

    fn is_overdue(&self, key: &TargetKey) -> bool {
        self.doubts().contains(|| match key {
            TargetKey::Local(address) => Some(Subject::Proxy(SocketAddr::new(address.ip(), MTLS_PORT))),
            TargetKey::Remote(key) => Some(Subject::Remote(key.clone())),
            TargetKey::Named(..) | TargetKey::Cluster(_) => None,
        })
    }
}

/// Judges the targets of one decision.
#[derive(Clone, Copy)]
pub(crate) struct Judge<'a> {
    pub(crate) engine: &'a Engine,
    pub(crate) decision: &'a RouteDecision,
    pub(crate) destination: &'a Destination,
}

impl Verdicts for Judge<'_> {
    fn decision(&self) -> &RouteDecision {
        self.decision
    }

    fn view(self) -> Arc<View> {
        self.engine.view()
    }

    fn of(self, target: &Target, now: Instant) -> Condition {
        let Some(key) = TargetKey::of(self.decision, target) else { return Condition::Good };
        condition(
            Evidence { heeds_refusals: false, is_overdue: false, ..self.evidence(&key, &self.engine.health.get(&key)) },
            now,
        )
    }
}

impl Judge<'_> {
    /// The condition of a target for the load balancer, apart from that of its pods.
    pub(crate) fn target(self, key: &TargetKey, health: &Health, now: Instant) -> Condition {
        condition(self.evidence(key, health), now)
    }

    fn evidence<'h>(self, key: &TargetKey, health: &'h Health) -> Evidence<'h> {
        Evidence {
            is_ejected: self.destination.is_ejected(self.decision, key),
            heeds_refusals: self.decision.protocol.is_udp(),
            is_sticky: self.decision.is_sticky(),
            ..self.engine.evidence(key, health)
        }
    }

    /// The condition of a pod, compared with the others of its group. They have the same cluster.
    pub(super) fn pod_of_group(self, key: &TargetKey, health: &Health, now: Instant) -> Condition {
        let evidence = Evidence {
            is_ejected: self.destination.is_ejected(self.decision, key),
            is_overdue: self.engine.is_overdue(key),
            is_sticky: self.decision.is_sticky(),
            ..health.into()
        };
        condition(evidence, now)
    }
}
