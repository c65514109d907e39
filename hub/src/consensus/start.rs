//! Starting, running and stopping a node.

use std::sync::Arc;
use std::time::Duration;

use anyhow::Context as _;
use openraft::SnapshotPolicy;
use parking_lot::Mutex;
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::Instant;

use super::admission::had_leader;
use super::advertising::advertise;
use super::handle::{Consensus, Settings, Timers};
use super::leases::Leases;
use super::proposer::{BatchWriter, Proposer};
use super::read_index::ReadIndex;
use crate::environment::Environment;
use crate::metrics::Metrics;
use crate::peer::{Peers, Transport};
use crate::raft_runtime;
use crate::raft_types::Raft;
use crate::storage::OpenedStorage;
use crate::timing::{Timing, millis};

impl Consensus {
    /// Starts Raft on opened stores. The node answers messages from then on, and acts by itself in [`Self::run`].
    pub(crate) async fn start(
        settings: Settings,
        storage: OpenedStorage,
        transport: impl Transport,
        environment: Arc<dyn Environment>,
        metrics: Metrics,
    ) -> anyhow::Result<Arc<Self>> {
        let OpenedStorage { log, state_machine, participation, .. } = storage;
        let (replica, closer) = (state_machine.replica(), state_machine.closer());
        let timing = Timing::new(settings.timing, Duration::ZERO);
        let recorded = participation.clone().unwrap_or_default();
        let location = settings.location().map(str::to_owned);
        let peers = Peers::new(Box::new(transport), location, replica.clone(), log.clone(), recorded, timing);
        let raft = Raft::new(settings.id, raft_config(&settings, timing)?, Arc::clone(&peers), log, state_machine);
        let is_alone = watch::Sender::new(false);
        let raft = raft_runtime::resting_while(is_alone.subscribe(), Box::pin(raft));
        let raft = raft.await.context("cannot start Raft from the stored data")?;
        // Raft's metrics tell what is stored once it has answered.
        let members = raft.with_raft_state(|state| Arc::clone(state.membership_state.effective())).await?;
        let last_log_id = raft.data_metrics().borrow().last_log;
        if participation.is_none_or(|recorded| !recorded.admitted && had_leader(last_log_id)) {
            // An earlier build ran here, and may have counted on any member.
            let adopt = peers.change_participation(|participation| {
                participation.admitted = true;
                participation.witnessed.extend(members.nodes().map(|(id, _)| *id));
            });
            adopt.await?;
        }
        let (proposer, queue) = Proposer::new();
        let writer = BatchWriter {
            queue,
            raft: raft.clone(),
            replica: replica.clone(),
            peers: Arc::clone(&peers),
            environment: Arc::clone(&environment),
            metrics: metrics.clone(),
            initial_feature_level: settings.initial_feature_level,
        };
        telemetry::spawn(writer.run());
        Ok(Arc::new(Self {
            leases: Leases::new(settings.lease_ttl),
            settings,
            raft,
            replica,
            peers,
            environment,
            metrics,
            proposer,
            closer,
            timers: Mutex::new(Timers { in_quorum_at: Instant::now(), yielded_at: None }),
            has_quorum: watch::Sender::new(true),
            is_alone,
            read_index: ReadIndex::default(),
            changing_members: tokio::sync::Mutex::default(),
        }))
    }

    /// Runs until it is dropped. Returns only if the node cannot continue, for example because a disk failed: the process
    /// must end then.
    pub(crate) async fn run(self: &Arc<Self>) -> anyhow::Error {
        let mut tasks = JoinSet::new();
        tasks.spawn(Arc::clone(self).follow_solitude());
        tasks.spawn(Arc::clone(self).watch_quorum());
        tasks.spawn(Arc::clone(self).probe_members());
        tasks.spawn(Arc::clone(self).stand_for_elections());
        tasks.spawn(Arc::clone(self).expire_leases());
        tasks.spawn(Arc::clone(self).finish_member_changes());
        tasks.spawn(Arc::clone(self).raise_to_floor());
        tasks.spawn(advertise(Arc::clone(self)));
        let enter = async {
            self.seek_admission().await?;
            self.form_hub().await
        };
        // These metrics change seldom, and their sender ends with Raft's task.
        let stopped = async { drop(self.raft.server_metrics().wait_for(|_| false).await) };
        tokio::select! {
            Err(error) = enter => error,
            Some(superseded) = self.peers.superseded() => superseded.into(),
            () = stopped => anyhow::anyhow!("raft stopped: {:?}", self.raft.metrics().borrow().running_state),
        }
    }

    /// When this returns, all files are released.
    pub(crate) async fn stop(&self) {
        self.closer.interrupt();
        if let Err(error) = self.raft.shutdown().await {
            tracing::warn!(%error, "raft did not stop cleanly");
        }
        self.closer.close().await;
        self.peers.log.close().await;
    }
}

fn raft_config(settings: &Settings, timing: Timing) -> anyhow::Result<Arc<openraft::Config>> {
    let leader_lease = millis(timing.leader_lease());
    let config = openraft::Config {
        enable_elect: false,
        // Without elections of its own, openraft uses the longest timeout only as the leader's lease.
        election_timeout_max: leader_lease,
        election_timeout_min: leader_lease - 1,
        // It sends one at every tick, which is one and a half of this.
        heartbeat_interval: millis(timing.heartbeat_interval) * 2 / 3,
        max_payload_entries: 256,
        snapshot_policy: SnapshotPolicy::LogsSinceLast(settings.snapshot_every),
        max_in_snapshot_log_to_keep: (settings.snapshot_every / 5).max(1),
        ..openraft::Config::default()
    };
    Ok(Arc::new(config.validate()?))
}
