//! Which proxies enforce which shared rate limits.

use std::collections::BTreeMap;

use imbl::OrdMap;
use mesh::model::WorkloadConfig;
use rate_limit::Rate;

/// The shared limits of a cluster, by `RateLimit::id`.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct SharedLimits {
    by_limit: OrdMap<String, OrdMap<Enforcer, Rate>>,
    by_enforcer: OrdMap<Enforcer, BTreeMap<String, Rate>>,
}

/// Who enforces the limits of a pod, with the pod's `<namespace>/<name>`.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Enforcer {
    /// The pod's sidecar, or the pod itself if it is an ingress or egress gateway.
    Own(String),
    /// The east-west gateways, for an unmeshed pod. These sort last.
    Gateways(String),
}

impl SharedLimits {
    /// Replaces the limits of a pod; `None` if the pod is gone.
    pub fn set(&mut self, enforcer: Enforcer, config: Option<&WorkloadConfig>) {
        let limits = config.into_iter().flat_map(WorkloadConfig::shared_limits);
        let limits: BTreeMap<String, Rate> = limits.map(|limit| (limit.id(), limit.as_ref().into())).collect();
        if self.by_enforcer.get(&enforcer).map_or(limits.is_empty(), |known| *known == limits) {
            return;
        }
        for id in self.by_enforcer.remove(&enforcer).unwrap_or_default().into_keys() {
            let others = self.by_limit.remove(&id).unwrap_or_default().without(&enforcer);
            self.by_limit.extend((!others.is_empty()).then_some((id, others)));
        }
        for (id, rate) in &limits {
            self.by_limit.entry(id.clone()).or_default().insert(enforcer.clone(), *rate);
        }
        self.by_enforcer.extend((!limits.is_empty()).then_some((enforcer, limits)));
    }

    /// The rate of a limit and the number of pods that share it, if `asking` enforces it. A gateway serves every
    /// unmeshed pod, so the pod that it names does not matter.
    pub(super) fn get(&self, id: &str, asking: &Enforcer) -> Option<(Rate, usize)> {
        let enforcers = self.by_limit.get(id)?;
        let rate = match (asking, enforcers.get_max()?) {
            (Enforcer::Gateways(_), (Enforcer::Gateways(_), rate)) => rate,
            _ => enforcers.get(asking)?,
        };
        Some((*rate, enforcers.len()))
    }
}
