//! The leader's memory of lease renewals; only expiry and revival go through the log.

use std::time::Duration;

use hub_state::{ClaimDecision, ClaimTime, LeaseClock, Reach};
use mesh::model::ClusterName;
use parking_lot::Mutex;
use tokio::time::Instant;

use crate::peer::NameClaim;
use crate::raft_types::Vote;
use crate::storage::Replica;
use crate::timing::millis;

/// Renewals that this node received. The methods take its confirmed leadership: without one it rejects renewals, so
/// afterwards every cluster gets a full time-to-live again.
pub(super) struct Leases {
    clock: Mutex<Option<TermClock>>,
    started: Instant,
    ttl: Duration,
}

struct TermClock {
    leadership: Vote,
    used_at: Instant,
    clock: LeaseClock,
}

impl Leases {
    pub(super) fn new(ttl: Duration) -> Self {
        Self { clock: Mutex::default(), started: Instant::now(), ttl }
    }

    /// How often [`Self::expired`] is to be asked.
    pub(super) fn check_interval(&self) -> Duration {
        (self.ttl / 10).clamp(Duration::from_millis(20), Duration::from_secs(1))
    }

    /// Records a renewal; false without a leadership.
    pub(super) fn renew(&self, leadership: Option<Vote>, cluster: &ClusterName) -> bool {
        self.with_clock(leadership, |clock, now| clock.handle_renewal(cluster, now)).is_some()
    }

    /// Clusters whose live lease ran out, with the epoch of that lease.
    pub(super) fn expired(&self, leadership: Option<Vote>, replica: &Replica) -> Vec<(ClusterName, u64)> {
        let expired = |clock: &mut LeaseClock, now| replica.read(|state| clock.expired(state.resources(), now));
        self.with_clock(leadership, expired).unwrap_or_default()
    }

    /// Decides how to answer a claim. `None` if this node is not the confirmed leader.
    pub(super) fn decide_claim(
        &self,
        leadership: Option<Vote>,
        NameClaim { cluster, claim, checkpoint, .. }: &NameClaim,
        unix_ms: u64,
        replica: &Replica,
    ) -> Option<ClaimDecision> {
        self.with_clock(leadership, |clock, monotonic_ms| {
            replica.read(|state| {
                clock.decide_claim(state, cluster, claim, *checkpoint, ClaimTime { monotonic_ms, unix_ms })
            })
        })
    }

    /// Records what the gateways of a member reach.
    pub(super) fn note_reach(&self, leadership: Option<Vote>, witness: &ClusterName, reach: Reach, replica: &Replica) {
        self.with_clock(leadership, |clock, now| {
            replica.read(|state| clock.handle_reach(witness, reach, state.resources(), now));
        });
    }

    /// The fenced instances that have stopped calling.
    pub(super) fn stopped(&self, leadership: Option<Vote>, replica: &Replica) -> Vec<(ClusterName, String)> {
        let stopped = |clock: &mut LeaseClock, now| replica.read(|state| clock.stopped(state.resources(), now));
        self.with_clock(leadership, stopped).unwrap_or_default()
    }

    fn with_clock<T>(&self, leadership: Option<Vote>, work: impl FnOnce(&mut LeaseClock, u64) -> T) -> Option<T> {
        let now = millis(self.started.elapsed());
        let mut slot = self.clock.lock();
        // A clock that was not asked for so long belongs to a process that was paused, and took no renewals.
        let kept =
            slot.take().filter(|kept| Some(kept.leadership) == leadership && kept.used_at.elapsed() < self.ttl / 2);
        let clock = kept.map_or_else(|| LeaseClock::new(millis(self.ttl), now), |kept| kept.clock);
        Some(work(&mut slot.insert(TermClock { leadership: leadership?, used_at: Instant::now(), clock }).clock, now))
    }
}
