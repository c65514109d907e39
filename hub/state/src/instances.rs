//! Which of the installations that have a member's keys holds its name (ADR 42).

use mesh::model::ClusterName;
use serde::{Deserialize, Serialize};

use crate::feature_level::FeatureLevel;

/// The most fenced instances that are listed. The others remember by themselves that they are fenced.
const FENCED_MAX: usize = 16;

/// One Kubernetes cluster, or one data directory during one boot.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Instance {
    /// The same for all its agents.
    pub id: String,
    /// Helps an operator to find it.
    pub description: String,
}

/// An instance that gets the name only by a handover, unless it waits.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct FencedInstance {
    /// Which one it is.
    pub instance: Instance,
    /// Its agent is in contact with the hub.
    pub is_running: bool,
    /// It had the name until a handover.
    pub was_replaced: bool,
    /// What callers would lose if it got the name.
    pub shortfall: String,
    /// It gets the name when the holder has stopped.
    pub is_waiting: bool,
    /// The member that still reaches the holder's gateways, if the instance waits for that reason.
    pub witness: Option<ClusterName>,
}

/// The instances of one member.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Instances {
    /// The only one that may write.
    pub holder: Option<Instance>,
    /// The fencing token: when the name last changed hands, in Unix milliseconds. It only grows.
    pub holder_epoch: u64,
    /// The oldest first.
    pub fenced: Vec<FencedInstance>,
}

/// What an agent says when it renews the lease.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Claim {
    /// Where it runs.
    pub instance: Instance,
    /// The instance that got the last answer in the agent's state. It differs after a reboot, and in a copy.
    pub previous_id: String,
    /// Whether that answer was [`Standing::Fenced`].
    pub was_fenced: bool,
    /// [`Instances::holder_epoch`] in that answer.
    pub holder_epoch: u64,
    /// See [`FencedInstance::shortfall`].
    pub shortfall: String,
    /// It did not reach the hub at once, so the holder may have been cut off too.
    pub is_late: bool,
}

/// What an instance writes into its stored state at intervals. A snapshot has the instance's id, but falls behind.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Checkpoint {
    /// Grows by one each time.
    pub count: u64,
    /// Differs between two instances that continue from the same count.
    pub at_ns: u64,
}

impl Checkpoint {
    /// Whether an agent with the same id has come further, or has reached this count first.
    pub fn is_behind(self, latest: Self) -> bool {
        self.count <= latest.count && self != latest
    }
}

/// What the leader has heard of the holder since an instance first claimed the name.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum HolderSign {
    /// Both run at once.
    Heard,
    /// It may yet call.
    Awaited,
    /// Nothing. It is gone once its lease has ended.
    Unheard,
    /// Its agents are silent, but this member reaches its gateways.
    ReachedBy(ClusterName),
    /// The holder's agents call the hub, but store nothing. No leader reports this, but stored logs can have it.
    Stalled,
}

/// The inputs that decide a claim, other than the member's instances.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Circumstances {
    /// Whether the member's lease has not run out.
    pub is_lease_live: bool,
    /// What the leader has heard of the holder.
    pub sign: HolderSign,
    /// The leader's time, in Unix milliseconds.
    pub now_ms: u64,
    /// The feature level whose rules apply.
    pub level: FeatureLevel,
}

/// The hub's answer to a claim.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Standing {
    /// It has the name.
    Serving,
    /// It gets the name if the holder has stopped.
    Waiting,
    /// Only a handover gives it the name.
    Fenced,
}

impl Instances {
    /// Whether this instance has the name.
    pub fn is_held_by(&self, id: &str) -> bool {
        self.holder.as_ref().is_some_and(|holder| holder.id == id)
    }

    pub(crate) fn find_fenced(&self, id: &str) -> Option<&FencedInstance> {
        self.fenced.iter().find(|it| it.instance.id == id)
    }

    /// Answers a claim, and records what follows from it. ADR 42 has these rules as a table.
    pub fn claim(&mut self, claim: &Claim, circumstances: Circumstances) -> Standing {
        let Circumstances { is_lease_live, sign, now_ms, level } = circumstances;

        if claim.holder_epoch > self.holder_epoch {
            self.catch_up(claim, level);
        }

        if self.is_held_by(&claim.instance.id) {
            return Standing::Serving;
        }

        let has_holder = self.holder.is_some();
        let listed = self.lasting_fence(claim, level);
        let entry = FencedInstance {
            instance: claim.instance.clone(),
            is_running: true,
            was_replaced: listed.is_some_and(|it| it.was_replaced),
            shortfall: claim.shortfall.clone(),
            is_waiting: false,
            witness: None,
        };

        // Feature level 4 fences an earlier holder even if its successor is gone, and therefore also fences a restored
        // snapshot of that holder.
        let is_superseded = level < FeatureLevel::RECOVERY
            && claim.previous_id == claim.instance.id
            && claim.holder_epoch < self.holder_epoch;
        if listed.is_some() || claim.was_fenced || is_superseded || (has_holder && sign == HolderSign::Heard) {
            self.fence(entry);
            return Standing::Fenced;
        }

        match sign {
            _ if !has_holder => {}
            HolderSign::Stalled => return self.list_as_waiting(entry, None),
            HolderSign::Awaited => return Standing::Waiting,
            _ if is_lease_live => return Standing::Waiting,
            // The witness's report may be older than a crash of the holder, so it does not justify a lasting fence.
            HolderSign::ReachedBy(witness) => return self.list_as_waiting(entry, Some(witness)),
            HolderSign::Heard | HolderSign::Unheard => {}
        }

        self.succeed(claim.instance.clone(), now_ms.max(claim.holder_epoch.saturating_add(1)));
        Standing::Serving
    }

    /// Updates a restored hub from a claim that has a later holder epoch than the hub knows. Such a claim shows what
    /// has happened since the backup.
    fn catch_up(&mut self, claim: &Claim, level: FeatureLevel) {
        let is_listed_as_holder = self.is_held_by(&claim.instance.id);
        let has_served_since = !claim.was_fenced && claim.previous_id == claim.instance.id;

        if is_listed_as_holder && claim.was_fenced {
            self.holder = None;
        } else if is_listed_as_holder {
            self.holder_epoch = claim.holder_epoch;
        } else if has_served_since && level >= FeatureLevel::RECOVERY {
            // Do not fence the listed holder, because the claimant may be the same machine after a reboot. A holder
            // that was really replaced is fenced by its own claim.
            self.succeed(claim.instance.clone(), claim.holder_epoch);
        } else if has_served_since {
            self.hand_over(claim.instance.clone(), claim.holder_epoch);
        }
    }

    /// Returns the entry that fences the claimant, or the instance whose stored state the claimant has. Entries of
    /// waiting instances do not count.
    fn lasting_fence(&self, claim: &Claim, level: FeatureLevel) -> Option<&FencedInstance> {
        let is_lifted_since_backup = claim.holder_epoch > self.holder_epoch && !claim.was_fenced;
        if is_lifted_since_backup && level >= FeatureLevel::RECOVERY {
            return None;
        }

        let ids = [&claim.instance.id, &claim.previous_id];
        ids.into_iter().filter_map(|id| self.find_fenced(id)).find(|it| !it.is_waiting)
    }

    fn list_as_waiting(&mut self, entry: FencedInstance, witness: Option<ClusterName>) -> Standing {
        self.fence(FencedInstance { is_waiting: true, witness, ..entry });
        Standing::Waiting
    }

    /// Gives the name to an instance without fencing the previous holder, so that a backup of the previous holder can
    /// replace the successor if that is lost.
    fn succeed(&mut self, successor: Instance, now_ms: u64) {
        self.holder = None;
        self.hand_over(successor, now_ms);
    }

    /// Gives the name to an instance, and fences its holder.
    pub(crate) fn hand_over(&mut self, to: Instance, now_ms: u64) {
        self.fenced.retain(|it| it.instance.id != to.id);
        self.holder_epoch = now_ms.max(self.holder_epoch.saturating_add(1));
        if let Some(instance) = self.holder.replace(to) {
            self.fence(FencedInstance {
                instance,
                is_running: false,
                was_replaced: true,
                shortfall: String::new(),
                is_waiting: false,
                witness: None,
            });
        }
    }

    fn fence(&mut self, new: FencedInstance) {
        if let Some(known) = self.fenced.iter_mut().find(|it| it.instance.id == new.instance.id) {
            *known = new;
            return;
        }
        if self.fenced.len() >= FENCED_MAX {
            // A replaced instance may not have heard of it, so it is forgotten last.
            let stopped = self.fenced.iter().enumerate().filter(|(_, it)| !it.is_running);
            let Some((oldest, _)) = stopped.min_by_key(|(_, it)| it.was_replaced) else { return };
            self.fenced.remove(oldest);
        }
        self.fenced.push(new);
    }
}
