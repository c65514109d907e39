//! Whether this installation holds its member's name, as its agent knows it (ADR 42). Pure.

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use api::hub::{self, Instance, InstanceClaim, RenewLeaseResponse};
use mesh::model::HolderEpoch;
use mesh::timers::HANDOVER_GRACE;
use serde::{Deserialize, Serialize};

use super::Lineage;

/// A reboot or a rejoin gets the name within this time. A longer wait is reported.
const WAIT_EXPECTED: Duration = Duration::from_secs(20);

const FENCED: &str =
    "this instance of the cluster is fenced, because another has its name; hint: see `hubctl cluster instances`";
const WAITING: &str = "another instance of this cluster may still be serving; hint: see `hubctl cluster instances`";
const OUTDATED: &str = "the hub has seen newer state of this member than this agent has\n\
    hint: if this is a copy from a snapshot, stop it; otherwise, check that the agent can read and store its state";

/// The hub's last decision, in `state/instance.json`. A copy inherits it, but has another ID.
///
/// The default replaces a damaged file. It is about no instance, so the agent waits for the hub as after a reboot.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Verdict {
    instance: String,
    is_fenced: bool,
    #[serde(rename = "held_since_ms")]
    holder_epoch: u64,
    /// It was fenced with the state of another instance, unlike a replacement that has joined with a token.
    #[serde(default)]
    is_copy: bool,
}

impl Verdict {
    /// Where the agent stores it.
    pub fn path(data_dir: &Path) -> PathBuf {
        data_dir.join("state/instance.json")
    }
}

/// What the hub has said about this instance.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Standing {
    /// Nothing yet.
    #[default]
    Unknown,
    /// The hub is below feature level 4, and knows no instances.
    Untracked,
    /// It has the name.
    Serving,
    /// It gets the name if the holder has stopped.
    Waiting,
    /// Only a handover gives it the name.
    Fenced,
}

/// What the cluster's proxies are told.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Fence {
    /// They serve, and their gateways present this holder epoch.
    Open(HolderEpoch),
    /// They accept no flows from other clusters.
    Closed,
    /// They open no flows to other clusters either, because the jobs of a copy would repeat those of its original.
    Isolated,
}

impl Default for Fence {
    fn default() -> Self {
        Self::Open(HolderEpoch::Untracked)
    }
}

impl Fence {
    /// What the gateways present.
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
    /// The hub has seen a later one, so the stored state may come from a snapshot.
    Outdated,
}

/// How long an instance has waited for the name.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Wait {
    Since(Instant),
    Overdue,
}

/// The time for which a replaced instance still serves, while its callers connect to its successor.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Grace {
    holder_epoch: HolderEpoch,
    until: Instant,
}

/// This installation, and what the hub has said about it.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct OwnInstance {
    /// Its ID and description.
    pub instance: Instance,
    /// Only ever what was stored, so that a restart is not behind the hub.
    pub lineage: Lineage,
    /// Whether it has the name.
    pub standing: Standing,
    /// What the leading agent stores.
    pub verdict: Option<Verdict>,
    /// Why the last renewal of the lease failed.
    pub hub_error: Option<String>,
    surroundings: Instance,
    checkpoint_status: CheckpointStatus,
    wait: Option<Wait>,
    grace: Option<Grace>,
}

impl OwnInstance {
    /// The instance that an agent finds when it starts.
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

    /// What the leading agent stores next. `is_checkpoint_old` tells whether the interval between checkpoints has passed.
    pub fn next_lineage(&self, is_checkpoint_old: bool, now_ns: u64) -> Option<Lineage> {
        let Lineage { checkpoint_count, branched_at_ns, .. } = self.lineage;
        match self.checkpoint_status {
            // Each checkpoint waits until the hub has seen the last, so a copy without a network cannot overtake its original.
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

    /// Adopts a stored lineage, unless the store has gone back beneath a running agent. Returns whether it did.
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

    /// What the agent says when it renews the lease.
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
            // This may be a replica of the holder that has yet to read the last checkpoint, so its proxies keep serving.
            self.checkpoint_status = CheckpointStatus::Outdated;
            return;
        }
        self.checkpoint_status = CheckpointStatus::Current;

        let standing = match answer.standing() {
            hub::Standing::Serving => Standing::Serving,
            hub::Standing::Waiting => Standing::Waiting,
            hub::Standing::Fenced => Standing::Fenced,
            // An older backup of the hub lifts no fence.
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

    /// Why it publishes nothing, if that lasts until an operator acts.
    pub fn why_unpublished(&self) -> Option<&'static str> {
        match self.standing {
            Standing::Fenced => Some(FENCED),
            _ => (self.wait == Some(Wait::Overdue)).then_some(WAITING),
        }
    }

    /// What the proxies are told. A waiting instance stays open, because it may be the original after a reboot.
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
