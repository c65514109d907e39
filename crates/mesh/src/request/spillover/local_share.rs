//! How much of a destination's traffic stays in the local cluster (ClusterTrafficPolicy): overflow in proportion to the
//! missing local endpoints, with a cap, and hysteresis on return. The clock and the entropy are arguments.

use std::time::{Duration, Instant};

use serde::Serialize;

use crate::model::ClusterTraffic;

/// Healthy and known endpoints.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub struct LocalHealth {
    /// Number of endpoints that accept requests.
    pub healthy: usize,
    /// All endpoints.
    pub known: usize,
}

impl LocalHealth {
    /// The share that the local cluster can serve when it is expected to serve all with `percent` of its endpoints.
    fn level(self, percent: u32) -> f64 {
        #[expect(clippy::cast_precision_loss, reason = "a count of endpoints")]
        let share = self.healthy as f64 / self.known.max(1) as f64;
        match (self.healthy, percent) {
            (0, _) => 0.0,
            (_, 0) => 1.0,
            _ => (share * 100.0 / f64::from(percent)).min(1.0),
        }
    }
}

/// The share of requests that the local cluster gets over time. It falls at once with the healthy endpoints, and rises
/// only after enough have been healthy for some time; the threshold to rise is higher than the one to fall.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct LocalShare {
    /// 0 to 1; `None` before the first observation.
    share: Option<f64>,
    /// Since when the share could rise, and the lowest value that it could rise to in that time.
    rising: Option<(Instant, f64)>,
    /// When health was last observed.
    last_observed: Option<Instant>,
}

impl LocalShare {
    /// Takes the health of the local endpoints; returns the share from now on.
    pub fn observe(&mut self, rules: &ClusterTraffic, health: LocalHealth, now: Instant) -> f64 {
        // After a longer gap the state is reset; the shortest memory is a second.
        let memory = rules.return_after.max(Duration::from_secs(1));
        if self.last_observed.is_some_and(|seen| now.duration_since(seen) > memory) {
            *self = Self::default();
        }
        self.last_observed = Some(now);
        let (fall, rise) =
            (health.level(rules.overflow_percent), health.level(rules.return_percent.max(rules.overflow_percent)));
        let share = self.share.unwrap_or(fall);
        if fall < share {
            self.rising = None;
            return self.settle(fall);
        }
        if rise <= share {
            self.rising = None;
            return self.settle(share);
        }
        let (since, least) = self.rising.map_or((now, rise), |(since, least)| (since, least.min(rise)));
        if now.duration_since(since) < rules.return_after {
            self.rising = Some((since, least));
            return self.settle(share);
        }
        self.rising = None;
        self.settle(least)
    }

    fn settle(&mut self, share: f64) -> f64 {
        self.share = Some(share);
        share
    }
}

/// The order in which a request tries clusters.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum SpilloverDecision {
    /// The local cluster first.
    Local,
    /// The others first; the local cluster if they fail.
    Spill,
}

/// Decides for one request, by a random number.
pub fn decide_spillover(
    rules: &ClusterTraffic,
    local_share: f64,
    health: LocalHealth,
    entropy: u64,
) -> SpilloverDecision {
    let cap = if health.healthy == 0 { 1.0 } else { f64::from(rules.max_share_percent) / 100.0 };
    let spill = (1.0 - local_share).clamp(0.0, cap);
    if fraction(entropy) < spill { SpilloverDecision::Spill } else { SpilloverDecision::Local }
}

/// A random number from 0 to 1.
#[expect(clippy::cast_precision_loss, reason = "53 bits fit")]
pub(crate) fn fraction(entropy: u64) -> f64 {
    (entropy >> 11) as f64 / (1_u64 << 53) as f64
}

#[cfg(test)]
mod tests;
