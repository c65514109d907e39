//! Which of the installations that have a member's keys holds its name (ADR 42).

use mesh::model::ClusterName;
use serde::{Deserialize, Serialize};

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
    /// When the name last changed hands, in Unix milliseconds. It only grows.
    pub held_since_ms: u64,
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
    /// [`Instances::held_since_ms`] in that answer.
    pub held_since_ms: u64,
    /// See [`FencedInstance::shortfall`].
    pub shortfall: String,
    /// It did not reach the hub at once, so the holder may have been cut off too.
    pub is_late: bool,
}

/// What an instance writes into its stored state at intervals. A snapshot has the instance's id, but falls behind.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Mark {
    /// Grows by one each time.
    pub count: u64,
    /// Differs between two instances that continue from the same count.
    pub at_ns: u64,
}

impl Mark {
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
    /// Its agents call, but the claimant has continued their stored state. They may only have lost their API server.
    Stalled,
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

    /// Whether an instance waits because the holder stores nothing. The holder's next marks fence it.
    pub fn is_holder_stalled(&self) -> bool {
        self.fenced.iter().any(|it| it.is_running && it.is_waiting && it.witness.is_none())
    }

    /// Answers a claim, and records what follows from it.
    pub fn claim(&mut self, claim: &Claim, is_lease_live: bool, sign: HolderSign, now_ms: u64) -> Standing {
        let id = &claim.instance.id;
        // A hub that was restored from a backup learns of a later handover from either of the two instances.
        let is_hub_behind = claim.held_since_ms > self.held_since_ms;
        if self.is_held_by(id) {
            if !(is_hub_behind && claim.was_fenced) {
                self.held_since_ms = self.held_since_ms.max(claim.held_since_ms);
                return Standing::Serving;
            }
            self.holder = None;
        } else if is_hub_behind && !claim.was_fenced && claim.previous_id == *id {
            self.hand_over(claim.instance.clone(), claim.held_since_ms);
            return Standing::Serving;
        }
        let listed =
            [id, &claim.previous_id].into_iter().filter_map(|id| self.find_fenced(id)).find(|it| !it.is_waiting);
        let was_replaced = listed.is_some_and(|it| it.was_replaced);
        let entry = |is_waiting, witness| FencedInstance {
            instance: claim.instance.clone(),
            is_running: true,
            was_replaced,
            shortfall: claim.shortfall.clone(),
            is_waiting,
            witness,
        };
        // Another instance has served since this one did, so their data has diverged.
        let is_superseded = claim.previous_id == *id && claim.held_since_ms < self.held_since_ms;
        if listed.is_some() || claim.was_fenced || is_superseded || (sign == HolderSign::Heard && self.holder.is_some())
        {
            self.fence(entry(false, None));
            return Standing::Fenced;
        }
        if self.holder.is_some() && sign == HolderSign::Stalled {
            self.fence(entry(true, None));
            return Standing::Waiting;
        }
        if self.holder.is_some() && (is_lease_live || sign == HolderSign::Awaited) {
            return Standing::Waiting;
        }
        if let (Some(_), HolderSign::ReachedBy(witness)) = (&self.holder, sign) {
            // The report may be older than a crash of the holder, so it is no reason for a lasting fence.
            self.fence(entry(true, Some(witness)));
            return Standing::Waiting;
        }
        // The previous holder is not fenced, so that its backups can still replace a successor that is lost.
        self.holder = None;
        self.hand_over(claim.instance.clone(), now_ms.max(claim.held_since_ms.saturating_add(1)));
        Standing::Serving
    }

    /// Gives the name to an instance, and fences its holder.
    pub(crate) fn hand_over(&mut self, to: Instance, now_ms: u64) {
        self.fenced.retain(|it| it.instance.id != to.id);
        self.held_since_ms = now_ms.max(self.held_since_ms.saturating_add(1));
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
