//! What a node does all the time: it probes the others, notices a lost quorum, and as leader falls silent to be replaced.

use std::sync::Arc;
use std::time::Duration;

use tokio::task::JoinSet;
use tokio::time::Instant;

use super::handle::Consensus;
use super::leadership::leadership;
use super::reachable::Dialable;
use crate::raft_types::is_quorum;
use crate::timing::Timing;

/// A leader with a full disk yields once in this interval.
const YIELD_INTERVAL: Duration = Duration::from_secs(30);
/// How often a node that leads alone looks at its disk, for its metrics. Each write looks by itself.
const DISK_INTERVAL: Duration = Duration::from_secs(5);

impl Consensus {
    /// Keeps track of whether this node has a quorum, and whether as leader it is to be silent.
    pub(super) async fn watch_quorum(self: Arc<Self>) {
        loop {
            let (timing, leads) = (self.timing(), leadership(&self.raft).is_some());
            let disk_full = self.environment.disk_full().is_some();
            self.peers.set_yielding(leads && self.should_yield(disk_full));
            if !leads {
                self.timers().yielded_at = None;
            } else if !self.peers.is_silent() && self.leadership_confirmed_within(timing.election_timeout).is_some() {
                self.timers().in_quorum_at = Instant::now();
            }
            let silence = self.timers().in_quorum_at.elapsed();
            self.report_quorum(silence < timing.quorum_timeout() || self.confirmed_leadership().is_some());
            self.report_voters(disk_full);

            if *self.is_alone.borrow() {
                let _ = tokio::time::timeout(DISK_INTERVAL, self.rest_while_alone()).await;
                // It has been its own quorum until now.
                self.timers().in_quorum_at = Instant::now();
            } else {
                tokio::time::sleep(timing.heartbeat_interval).await;
            }
        }
    }

    fn should_yield(&self, disk_full: bool) -> bool {
        let yielded_within = |time| self.timers().yielded_at.is_some_and(|at| at.elapsed() < time);
        let lacks_space = disk_full && self.others_have_space() && !yielded_within(YIELD_INTERVAL);
        // Between two silences, the answers to its heartbeats tell it whether it has been replaced.
        let is_unreachable = self.dialable() == Dialable::No && !yielded_within(self.timing().yield_time() * 4 / 3);
        if is_unreachable {
            tracing::warn!(
                "the other nodes cannot dial this leader, so it gives way; hint: check its load balancer and firewall"
            );
        }
        if lacks_space || is_unreachable {
            self.timers().yielded_at = Some(Instant::now());
        }
        // Without a quorum, its heartbeats would only keep those that still hear them from electing another.
        yielded_within(self.timing().yield_time()) || !is_quorum(self.members().membership(), |id| self.reaches(id))
    }

    /// Whether the other voters could write without this one.
    pub(super) fn others_have_space(&self) -> bool {
        let has_space = |id| id != self.id() && self.reaches(id) && !self.peers.contacts().is_disk_full(id);
        is_quorum(self.members().membership(), has_space)
    }

    fn report_quorum(&self, has_quorum: bool) {
        self.metrics.has_quorum.set(i64::from(has_quorum));
        if self.has_quorum.send_if_modified(|known| std::mem::replace(known, has_quorum) != has_quorum) {
            match has_quorum {
                true => tracing::info!("this node has a quorum"),
                false => tracing::warn!("this node has no quorum; closing its watches and not renewing leases"),
            }
        }
    }

    /// Measures the round trips, and witnesses the nodes that this one exchanges no entries with.
    pub(super) async fn probe_members(self: Arc<Self>) {
        let mut pending = JoinSet::new();
        loop {
            for (id, address) in self.addresses().into_iter().filter(|(id, _)| *id != self.id()) {
                let peers = Arc::clone(&self.peers);
                peers.contacts().count_probe(id);
                pending.spawn(async move {
                    let status = peers.probe(id, &address).await?;
                    let takes_part = status.admitted && status.history_id == peers.envelope(id).history_id;
                    if takes_part { peers.witness(id).await } else { Ok(()) }
                });
            }
            tokio::time::sleep(self.timing().election_timeout / 2).await;
            while pending.try_join_next().is_some() {}
            let rtt =
                self.members().voter_ids().filter_map(|id| self.peers.contacts().rtt(id)).max().unwrap_or_default();
            self.peers.set_timing(Timing::new(self.settings.timing, rtt));
            self.metrics.voter_rtt.set(rtt.as_secs_f64());
            self.metrics.election_timeout.set(self.timing().election_timeout.as_secs_f64());
            self.rest_while_alone().await;
        }
    }

    fn report_voters(&self, is_own_disk_full: bool) {
        let is_disk_full = |id| match id == self.id() {
            true => is_own_disk_full,
            false => self.peers.contacts().is_disk_full(id),
        };

        let members = self.members();
        let available = members.voter_ids().filter(|id| self.reaches(*id) && !is_disk_full(*id));
        self.metrics.available_voters.set(available.count() as u64);
        self.metrics.voters.set(members.voter_ids().count() as u64);
    }
}
