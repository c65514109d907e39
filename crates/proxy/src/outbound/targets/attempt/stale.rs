//! Attempts whose targets change while the request is under way.

use std::time::{Duration, Instant};

use mesh::request::{RouteDecision, StaleTarget, Target, pause_after_stale_target, retarget, skips_listed_pod};

use super::{Attempts, NoRetry, RetrySafety, targets};
use crate::outbound::TargetKey;

impl Attempts<'_> {
    /// The decision that has the targets for the next attempt.
    pub(super) fn current(&self) -> &RouteDecision {
        self.retargeted.as_deref().unwrap_or(self.decision)
    }

    pub(super) fn has_untried_target(&self) -> bool {
        targets(self.current()).any(|target| !self.has_tried(target))
    }

    pub(super) fn has_tried(&self, target: &Target) -> bool {
        if self.tried.is_empty() {
            return false;
        }
        let keys = [TargetKey::of(self.decision, target), TargetKey::of_cluster(self.decision, target)];
        let group = if let [Some(key), None] = &keys { self.state_of_group(target, key, Instant::now()) } else { None };
        keys.iter().flatten().any(|key| self.tried.contains(key))
            || group.is_some_and(|(_, best_pod)| best_pod.tried)
            || skips_listed_pod(target, self.tried.len())
    }

    /// Continues with the targets of the newest view. Returns `false`, and keeps the known targets, if it has none.
    pub(super) fn take_newest_targets(&mut self) -> bool {
        let Some(newer) = retarget(&self.engine.view(), self.decision, rand::random()) else { return true };
        if targets(&newer).next().is_none() {
            return false;
        }
        if newer.outcome != self.current().outcome {
            // Both are positions among the previous tiers.
            (self.deprioritized_tiers, self.pinned_tier) = (0, None);
            self.retargeted = Some(Box::new(newer));
        }
        true
    }

    /// Prepares the next attempt after a target has contradicted the view.
    pub(super) async fn after_stale_target(
        &mut self,
        key: TargetKey,
        propagation: Duration,
        repeatable: RetrySafety,
    ) -> Result<(), NoRetry> {
        let no = |why| Err(NoRetry { why, flag: None });
        self.engine.health.record_unreachable(&key);
        let failing_for = self.engine.health.get(&key).unreachable_for(Instant::now());
        // A target is picked twice only if the untried ones are ejected or over a limit.
        let was_tried = self.tried.contains(&key);
        self.tried.push(key);
        self.pinned_tier = None;
        if !repeatable.replayable {
            return no("the request body cannot be sent again");
        }
        if !self.take_newest_targets() {
            return no("the newest configuration has no target");
        }
        let stale = StaleTarget {
            propagation,
            has_untried_target: !was_tried && self.has_untried_target(),
            elapsed: self.began.elapsed(),
            failing_for,
            connect_timeout: self.decision.connect_timeout,
        };
        let Some(pause) = pause_after_stale_target(&stale) else { return no("the target keeps rejecting requests") };
        self.made -= 1;
        if !pause.is_zero() {
            tokio::time::sleep(pause.mul_f64(rand::random_range(0.5..1.0))).await;
            self.tried.clear();
            self.take_newest_targets();
        }
        Ok(())
    }
}
