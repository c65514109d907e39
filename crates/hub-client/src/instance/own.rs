//! Whether this installation holds its member's name, as its agent knows it (ADR 42). Pure.

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use api::hub::{self, Instance, InstanceClaim, RenewLeaseResponse};
use mesh::model::HolderEpoch;
use mesh::timers::HANDOVER_GRACE;
use serde::{Deserialize, Serialize};

use super::Lineage;

/// How long an instance normally waits for the name after a reboot or a rejoin, at most. A longer wait is reported.
const WAIT_EXPECTED: Duration = Duration::from_secs(20);

const FENCED: &str =
    "this instance of the cluster is fenced, because another has its name; hint: see `hubctl cluster instances`";
const WAITING: &str = "another instance of this cluster may still be serving; hint: see `hubctl cluster instances`";
const OUTDATED: &str = "the hub has seen newer state of this member than this agent has\n\
    hint: if this is a copy from a snapshot, stop it; otherwise, check that the agent can read and store its state";

/// The hub's last decision about this instance, stored in `state/instance.json`. A copy of the installation inherits
/// the file, but has another instance ID.
///
/// The default value replaces a damaged file. It matches no instance, so the agent waits for the hub as it does after a
/// reboot.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Verdict {
    instance: String,
    is_fenced: bool,
    #[serde(rename = "held_since_ms")]
    holder_epoch: u64,
    /// Whether the instance was fenced while it had the stored state of another instance. False for a replacement that
    /// has joined with a token.
    #[serde(default)]
    is_copy: bool,
}

impl Verdict {
    /// Returns the path of the file in an agent's data directory.
    pub fn path(data_dir: &Path) -> PathBuf {
        data_dir.join("state/instance.json")
    }
}

/// What the hub has said about this instance.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Standing {
    /// The hub has not answered yet.
    #[default]
    Unknown,
    /// The hub is below feature level 4, and does not track instances.
    Untracked,
    /// This instance holds the name.
    Serving,
    /// This instance gets the name if the holder has stopped.
    Waiting,
    /// This instance gets the name only by a handover.
    Fenced,
}

/// Which flows the cluster's proxies may serve, as the agent tells them.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Fence {
    /// The proxies serve all flows, and the gateways present this holder epoch.
    Open(HolderEpoch),
    /// The proxies accept no flows from other clusters.
    Closed,
    /// The proxies neither accept flows from other clusters nor open flows to them, because the jobs of a copy would
    /// repeat the jobs of its original.
    Isolated,
}

impl Default for Fence {
    fn default() -> Self {
        Self::Open(HolderEpoch::Untracked)
    }
}

impl Fence {
    /// Returns the holder epoch that the cluster's gateways present to other gateways.
    pub fn holder_epoch(self) -> HolderEpoch {
        match self {
            Self::Open(holder_epoch) => holder_epoch,
            Self::Closed | Self::Isolated => HolderEpoch::Unconfirmed,
        }
    }

    /// Whether other clusters may call this one.
    pub fn is_open(self) -> bool {
        matches!(self, Self::Open(_))
    }
}

/// What the hub has said about the stored checkpoint.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
enum CheckpointStatus {
    #[default]
    Unseen,
    Current,
    /// The hub has seen a later checkpoint, so the stored state may come from a snapshot.
    Outdated,
}

/// How long an instance has waited for the name.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Wait {
    Since(Instant),
    Overdue,
}

/// The grace period in which a replaced instance still serves, while its callers connect to its successor.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Grace {
    holder_epoch: HolderEpoch,
    until: Instant,
}

/// This installation, and what the hub has said about it.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct OwnInstance {
    /// The ID and description of this instance.
    pub instance: Instance,
    /// The lineage as it was last stored. It never runs ahead of the store, so that a restarted agent is not behind the
    /// hub.
    pub lineage: Lineage,
    /// Whether this instance holds the name, waits for it or is fenced.
    pub standing: Standing,
    /// The hub's last decision, which the leading agent stores.
    pub verdict: Option<Verdict>,
    /// Why the last renewal of the lease failed.
    pub hub_error: Option<String>,
    surroundings: Instance,
    checkpoint_status: CheckpointStatus,
    wait: Option<Wait>,
    grace: Option<Grace>,
}

impl OwnInstance {
    /// Builds the state of a starting agent from its surroundings and from what it has stored.
    pub fn new(surroundings: Instance, lineage: Lineage, verdict: Option<Verdict>) -> Self {
        let instance = lineage.instance(&surroundings);
        let standing = match &verdict {
            None => Standing::Unknown,
            Some(it) if it.is_fenced => Standing::Fenced,
            Some(it) if it.instance == instance.id => Standing::Serving,
            Some(_) => Standing::Waiting,
        };

        Self { instance, surroundings, lineage, standing, verdict, ..Self::default() }
    }

    /// Returns the lineage that the leading agent should store next, or `None` if no change is due. `is_checkpoint_old`
    /// tells whether the interval between checkpoints has passed.
    pub fn next_lineage(&self, is_checkpoint_old: bool, now_ns: u64) -> Option<Lineage> {
        let Lineage { checkpoint_count, branched_at_ns, .. } = self.lineage;
        match self.checkpoint_status {
            // A new checkpoint waits until the hub has seen the previous one, so that a copy without a network cannot
            // overtake its original.
            CheckpointStatus::Unseen => None,
            CheckpointStatus::Outdated => {
                let branch = now_ns.max(branched_at_ns.unwrap_or(0).saturating_add(1));
                Some(Lineage { branched_at_ns: Some(branch), ..self.lineage })
            }
            CheckpointStatus::Current => {
                let is_due = self.standing == Standing::Serving && (checkpoint_count == 0 || is_checkpoint_old);
                is_due.then_some(Lineage {
                    checkpoint_count: checkpoint_count.saturating_add(1),
                    checkpoint_at_ns: now_ns,
                    branched_at_ns,
                })
            }
        }
    }

    /// Adopts a stored lineage if it is newer than the current one, and returns whether it did. An older lineage is
    /// ignored, because the store may have been restored while the agent was running.
    pub fn follow(&mut self, stored: Lineage) -> bool {
        let order = |it: Lineage| (it.branched_at_ns, it.checkpoint_count);
        if order(stored) <= order(self.lineage) {
            return false;
        }

        if stored.branched_at_ns != self.lineage.branched_at_ns {
            *self = Self::new(self.surroundings.clone(), stored, self.verdict.take());
        }
        self.lineage = stored;
        self.checkpoint_status = CheckpointStatus::Unseen;
        true
    }

    /// Builds the claim that the agent sends when it renews the lease.
    pub fn claim(&self, shortfall: String, is_late: bool) -> InstanceClaim {
        let verdict = self.verdict.clone().unwrap_or_default();
        InstanceClaim {
            instance: Some(self.instance.clone()),
            previous_id: verdict.instance,
            was_fenced: verdict.is_fenced,
            held_since_ms: verdict.holder_epoch,
            shortfall,
            is_late,
            mark_count: self.lineage.checkpoint_count,
            marked_at_ns: self.lineage.checkpoint_at_ns,
            ..InstanceClaim::default()
        }
    }

    /// Applies the hub's answer to a claim.
    pub fn handle_answer(&mut self, answer: &RenewLeaseResponse, now: Instant) {
        self.hub_error = answer.is_outdated.then(|| OUTDATED.to_owned());
        if answer.is_outdated {
            // This agent may be a replica of the holder that has not read the last checkpoint yet, so its proxies keep
            // serving.
            self.checkpoint_status = CheckpointStatus::Outdated;
            return;
        }
        self.checkpoint_status = CheckpointStatus::Current;

        let standing = match answer.standing() {
            hub::Standing::Serving => Standing::Serving,
            hub::Standing::Waiting => Standing::Waiting,
            hub::Standing::Fenced => Standing::Fenced,
            // A hub that was restored from an older backup must not lift a fence.
            hub::Standing::Unspecified if self.standing == Standing::Fenced => return,
            hub::Standing::Unspecified => Standing::Untracked,
        };

        self.wait = (standing == Standing::Waiting).then(|| match self.wait.unwrap_or(Wait::Since(now)) {
            Wait::Since(since) if now < since + WAIT_EXPECTED => Wait::Since(since),
            _ => Wait::Overdue,
        });

        if self.standing == Standing::Serving && standing != Standing::Serving {
            self.grace = Some(Grace { holder_epoch: self.holder_epoch(), until: now + HANDOVER_GRACE });
        }

        if matches!(standing, Standing::Serving | Standing::Fenced) {
            self.verdict = Some(self.next_verdict(standing == Standing::Fenced, answer.held_since_ms));
        }

        self.standing = standing;
    }

    fn next_verdict(&self, is_fenced: bool, holder_epoch: u64) -> Verdict {
        let known = self.verdict.as_ref();
        let is_inherited = known.is_some_and(|it| it.is_copy || it.instance != self.instance.id);
        Verdict {
            instance: self.instance.id.clone(),
            is_fenced,
            holder_epoch: known.map_or(holder_epoch, |it| it.holder_epoch.max(holder_epoch)),
            is_copy: is_fenced && is_inherited,
        }
    }

    fn holder_epoch(&self) -> HolderEpoch {
        self.verdict.as_ref().map(|it| it.holder_epoch).into()
    }

    /// Whether the agent may write to the hub.
    pub fn may_publish(&self) -> bool {
        matches!(self.standing, Standing::Serving | Standing::Untracked)
            && self.checkpoint_status != CheckpointStatus::Outdated
    }

    /// Returns why the agent publishes nothing, if that lasts until an operator acts.
    pub fn why_unpublished(&self) -> Option<&'static str> {
        match self.standing {
            Standing::Fenced => Some(FENCED),
            _ => (self.wait == Some(Wait::Overdue)).then_some(WAITING),
        }
    }

    /// Returns which flows the proxies may serve now. A waiting instance stays open, because it may be the original
    /// after a reboot.
    pub fn fence(&self, now: Instant) -> Fence {
        let is_copy = self.verdict.as_ref().is_some_and(|it| it.is_copy);
        match (self.standing, self.grace.filter(|it| now < it.until)) {
            (Standing::Unknown | Standing::Untracked, _) => Fence::Open(HolderEpoch::Untracked),
            (Standing::Serving, _) => Fence::Open(self.holder_epoch()),
            (_, Some(grace)) => Fence::Open(grace.holder_epoch),
            (Standing::Waiting, None) => Fence::Open(HolderEpoch::Unconfirmed),
            (Standing::Fenced, None) if is_copy => Fence::Isolated,
            (Standing::Fenced, None) => Fence::Closed,
        }
    }
}

#[cfg(test)]
mod tests;
