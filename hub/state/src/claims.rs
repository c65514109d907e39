//! How the leader answers an agent that claims its member's name (ADR 42).

use mesh::model::ClusterName;

use crate::command::Action;
use crate::instances::{Checkpoint, Circumstances, Claim, Standing};
use crate::lease_clock::LeaseClock;
use crate::retired::Retired;
use crate::state::State;

/// The leader's two clocks, in milliseconds.
#[derive(Debug, Clone, Copy)]
pub struct ClaimTime {
    /// The monotonic time of [`LeaseClock`], which decides whether an instance is silent.
    pub monotonic_ms: u64,
    /// The wall-clock time. It is used only to number holder epochs, so it may jump.
    pub unix_ms: u64,
}

/// The leader's decision about a claim.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ClaimDecision {
    /// The claim is ignored, because it comes from a snapshot of an instance.
    Outdated,
    /// The claimant may get the name. The leader commits this action, and then decides again.
    Pending(Action),
    /// The claimant does not have the name.
    Refused {
        /// Whether the claimant waits or is fenced.
        standing: Standing,
        /// The holder epoch of the current holder.
        holder_epoch: u64,
        /// The action that the leader commits before it answers, if any.
        change: Option<Action>,
    },
    /// The claimant has the name, and its lease is renewed.
    Held {
        /// The claimant's holder epoch.
        holder_epoch: u64,
        /// The action that records the claimant's new checkpoint, if it has one. The answer does not depend on its
        /// success.
        new_checkpoint: Option<Action>,
    },
}

impl LeaseClock {
    /// Decides how the leader answers a claim. The claim is tried on a copy of the member's instances, so that only a
    /// claim that changes them goes through the log.
    pub fn decide_claim(
        &mut self,
        state: &State,
        cluster: &ClusterName,
        claim: &Claim,
        checkpoint: Checkpoint,
        now: ClaimTime,
    ) -> ClaimDecision {
        let instance = &claim.instance.id;
        let recorded_checkpoint = state.checkpoint(cluster, instance);
        if checkpoint.is_behind(recorded_checkpoint) {
            return ClaimDecision::Outdated;
        }

        let before = state.instances(cluster);
        let sign = self.handle_claim(cluster, claim, &before, now.monotonic_ms);
        let circumstances = state.circumstances(cluster, sign.clone(), now.unix_ms);
        let Circumstances { is_lease_live, .. } = circumstances;
        let mut after = before.clone();
        let standing = after.claim(claim, circumstances);
        let change =
            (after != before).then(|| Action::ClaimName { cluster: cluster.clone(), claim: claim.clone(), sign });

        // A refusal is final, not pending. Two agents of a copy may report different shortfalls, and would never finish
        // if each claim were decided again after its change.
        if standing != Standing::Serving {
            return ClaimDecision::Refused { standing, holder_epoch: after.holder_epoch, change };
        }

        self.handle_renewal(cluster, now.monotonic_ms);
        let revival = (!is_lease_live).then(|| Action::ReviveLease { cluster: cluster.clone() });
        if let Some(action) = change.or(revival) {
            return ClaimDecision::Pending(action);
        }

        let new_checkpoint = (checkpoint != recorded_checkpoint).then(|| Action::NoteCheckpoint {
            cluster: cluster.clone(),
            instance: instance.clone(),
            checkpoint,
            retired: Retired::default(),
        });
        ClaimDecision::Held { holder_epoch: after.holder_epoch, new_checkpoint }
    }
}
