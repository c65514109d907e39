//! Whether this installation holds its cluster's name, or is a copy (ADR 42). Pure.

use std::path::{Path, PathBuf};

use admin_api::agent::Standing;
use api::hub::{self, Instance, InstanceClaim, RenewLeaseResponse};
use mesh::timers::HANDOVER_GRACE;
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

/// The hub's last decision, in `state/instance.json`. A copy inherits it, but has another id.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Verdict {
    instance: String,
    is_fenced: bool,
    held_since_ms: u64,
}

impl Verdict {
    pub(crate) fn path(data_dir: &Path) -> PathBuf {
        data_dir.join("state/instance.json")
    }
}

/// What the cluster's proxies are told.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Fence {
    /// See [`mesh::model::MeshInfo::tenure`].
    pub tenure: Option<u64>,
    /// They accept no flows from other clusters.
    pub is_closed: bool,
}

/// This installation, and what the hub has said about it.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct OwnInstance {
    pub(crate) instance: Instance,
    pub(crate) standing: Standing,
    pub(crate) verdict: Option<Verdict>,
    /// Why the last renewal of the lease failed.
    pub(crate) hub_error: Option<String>,
    /// After a handover, the tenure with which it serves until this time.
    leaving: Option<(u64, Instant)>,
}

impl OwnInstance {
    pub(crate) fn new(instance: Instance, verdict: Option<Verdict>) -> Self {
        let standing = match &verdict {
            None => Standing::Unknown,
            Some(it) if it.is_fenced => Standing::Fenced,
            Some(it) if it.instance == instance.id => Standing::Serving,
            Some(_) => Standing::Waiting,
        };
        Self { instance, standing, verdict, hub_error: None, leaving: None }
    }

    pub(crate) fn claim(&self, shortfall: String, is_late: bool) -> InstanceClaim {
        let Verdict { instance: previous_id, is_fenced: was_fenced, held_since_ms } =
            self.verdict.clone().unwrap_or_default();
        InstanceClaim {
            instance: Some(self.instance.clone()),
            previous_id,
            was_fenced,
            held_since_ms,
            shortfall,
            is_late,
            ..InstanceClaim::default()
        }
    }

    pub(crate) fn handle_answer(&mut self, answer: &RenewLeaseResponse, now: Instant) {
        let known_ms = self.verdict.as_ref().map_or(0, |it| it.held_since_ms);
        let standing = match answer.standing() {
            hub::Standing::Serving => Standing::Serving,
            hub::Standing::Waiting => Standing::Waiting,
            hub::Standing::Fenced => Standing::Fenced,
            // An older backup of the hub lifts no fence.
            hub::Standing::Unspecified if self.standing == Standing::Fenced => return,
            hub::Standing::Unspecified => Standing::Untracked,
        };
        if self.standing == Standing::Serving && standing != Standing::Serving {
            self.leaving = Some((known_ms, now + HANDOVER_GRACE));
        }
        if matches!(standing, Standing::Serving | Standing::Fenced) {
            self.verdict = Some(Verdict {
                instance: self.instance.id.clone(),
                is_fenced: standing == Standing::Fenced,
                held_since_ms: answer.held_since_ms.max(known_ms),
            });
        }
        self.standing = standing;
    }

    pub(crate) fn may_publish(&self) -> bool {
        matches!(self.standing, Standing::Serving | Standing::Untracked)
    }

    /// A waiting instance stays open, because it may be the original after a reboot. The callers' gateways decide.
    pub(crate) fn fence(&self, now: Instant) -> Fence {
        let open = |tenure| Fence { tenure, is_closed: false };
        match (self.standing, self.leaving.filter(|(_, until)| now < *until)) {
            (Standing::Unknown | Standing::Untracked, _) => open(None),
            (Standing::Serving, _) => open(self.verdict.as_ref().map(|it| it.held_since_ms)),
            (_, Some((tenure, _))) => open(Some(tenure)),
            (Standing::Waiting, None) => open(Some(0)),
            (Standing::Fenced, None) => Fence { tenure: Some(0), is_closed: true },
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_copy_inherits_a_fence_but_no_tenure() {
        let now = Instant::now();
        let start = |id: &str, from: &OwnInstance| {
            OwnInstance::new(Instance { id: id.to_owned(), ..Instance::default() }, from.verdict.clone())
        };
        let answer = |standing: hub::Standing, held_since_ms| RenewLeaseResponse {
            standing: standing.into(),
            held_since_ms,
            ..Default::default()
        };
        let mut own = start("a", &OwnInstance::default());
        assert!(!own.may_publish());
        own.handle_answer(&answer(hub::Standing::Serving, 7), now);
        assert_eq!(["a", "b"].map(|id| start(id, &own).fence(now).tenure), [Some(7), Some(0)]);

        own.handle_answer(&answer(hub::Standing::Fenced, 9), now);
        own.handle_answer(&answer(hub::Standing::Unspecified, 0), now);
        assert!(!own.may_publish());
        assert_eq!([now, now + HANDOVER_GRACE].map(|at| own.fence(at).is_closed), [false, true]);
        assert!(start("a", &own).fence(now).is_closed && start("b", &own).fence(now).is_closed);
    }
}
