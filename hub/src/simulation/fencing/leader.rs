//! The hub, as its leader decides. Every command is committed at once.

use std::time::Duration;

use api::hub::{InstanceClaim, RenewLeaseResponse};
use hub_state::{
    Action, ClaimDecision, ClaimTime, Command, FactContent, FeatureLevel, Grants, HistoryId, Instances, Join,
    LeaseClock, NewToken, SignedFact, Standing, State, Statement,
};
use mesh::model::ClusterName;

use crate::peer::NodeResponse;
use crate::timing::millis;
use crate::wire;

pub(super) const LEASE: Duration = Duration::from_secs(10);
/// The Unix time at which a simulation begins.
pub(super) const EPOCH_MS: u64 = 1_800_000_000_000;

/// The member whose instances are simulated.
pub(super) fn member() -> ClusterName {
    "site".parse().unwrap()
}

/// The member that calls the simulated member.
pub(super) fn caller() -> ClusterName {
    "central".parse().unwrap()
}

pub(super) struct Leader {
    pub(super) state: State,
    /// How far the leader's wall clock is ahead; negative if it is behind.
    pub(super) clock_error_ms: i64,
    /// When this node begins to lead.
    pub(super) elected_at: Duration,
    clock: LeaseClock,
    /// The greatest holder epoch before the last restore.
    pub(super) lost_epoch: u64,
}

impl Leader {
    pub(super) fn new() -> Self {
        let clock = LeaseClock::new(millis(LEASE), 0);
        let mut leader =
            Self { state: State::default(), clock_error_ms: 0, elected_at: Duration::ZERO, clock, lost_epoch: 0 };
        let raise = Action::RaiseFeatureLevel { level: FeatureLevel::LATEST, history_id: HistoryId([1; 16]) };
        leader.commit(raise, Duration::ZERO);

        leader.join(caller(), Duration::ZERO);
        leader
    }

    /// Admits a cluster with a token.
    pub(super) fn join(&mut self, cluster: ClusterName, now: Duration) {
        let id = format!("{cluster}-{}", self.state.revision());
        let trust_domain: mesh::model::TrustDomain = format!("{cluster}.demo").parse().unwrap();
        let token = NewToken {
            id: id.clone(),
            secret_sha256: [1; 32],
            cluster: cluster.clone(),
            trust_domain: trust_domain.clone(),
            expires_at_ms: u64::MAX,
        };
        let statement = Statement::Bundle { trust_domain: trust_domain.clone() };
        let content = FactContent { cluster: cluster.clone(), serial: 1, statement };
        let join = Join {
            token_id: id.clone(),
            secret_sha256: [1; 32],
            cluster,
            trust_domain,
            request_id: id,
            key_fingerprint: [2; 32],
            bundle: SignedFact { bytes: vec![3], content },
        };

        self.commit(Action::CreateToken(token), now);
        self.commit(Action::Join(join), now);
    }

    pub(super) fn instances(&self) -> Instances {
        self.state.instances(&member())
    }

    fn unix_ms(&self, now: Duration) -> u64 {
        (EPOCH_MS + millis(now)).saturating_add_signed(self.clock_error_ms)
    }

    pub(super) fn commit(&mut self, action: Action, now: Duration) {
        let command = Command { actor: "hub".to_owned(), now_ms: self.unix_ms(now), action };
        self.state.apply(&command).outcome.unwrap();
    }

    /// Changes the leader. The new leader starts at `elected_at`, and has heard from nobody.
    pub(super) fn change(&mut self, elected_at: Duration) {
        self.elected_at = elected_at;
        self.clock = LeaseClock::new(millis(LEASE), millis(elected_at));
    }

    pub(super) fn restore(&mut self, backup: State, history: HistoryId, elected_at: Duration) {
        self.lost_epoch = self.lost_epoch.max(self.instances().holder_epoch);
        self.state = backup.restored(history, self.unix_ms(elected_at), "operator", Some(Grants::OnceConfirmed));
        self.change(elected_at);
    }

    pub(super) fn expire_leases(&mut self, now: Duration) {
        for (cluster, epoch) in self.clock.expired(self.state.resources(), millis(now)) {
            self.commit(Action::ExpireLease { cluster, epoch }, now);
        }
        for (cluster, instance) in self.clock.stopped(self.state.resources(), millis(now)) {
            self.commit(Action::NoteStoppedInstance { cluster, instance }, now);
        }
    }

    pub(super) fn answer(&mut self, cluster: ClusterName, claim: InstanceClaim, now: Duration) -> RenewLeaseResponse {
        let claim = wire::members::claim(cluster, claim).unwrap();
        let time = ClaimTime { monotonic_ms: millis(now), unix_ms: self.unix_ms(now) };
        self.clock.handle_reach(&claim.cluster, claim.reach, self.state.resources(), time.monotonic_ms);

        let (answer, last_action) = loop {
            match self.clock.decide_claim(&self.state, &claim.cluster, &claim.claim, claim.checkpoint, time) {
                ClaimDecision::Pending(action) => self.commit(action, now),
                ClaimDecision::Outdated => break (NodeResponse::Outdated, None),
                ClaimDecision::Refused { standing, holder_epoch, change } => {
                    break (NodeResponse::claimed(standing, holder_epoch), change);
                }
                ClaimDecision::Held { holder_epoch, new_checkpoint } => {
                    break (NodeResponse::claimed(Standing::Serving, holder_epoch), new_checkpoint);
                }
            }
        };

        if let Some(action) = last_action {
            self.commit(action, now);
        }
        wire::members::to_verdict(&answer)
    }
}
