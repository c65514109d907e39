//! Whether this installation holds its cluster's name, or is a copy (ADR 42). Pure.

use std::path::{Path, PathBuf};
use std::time::Duration;

use admin_api::agent::Standing;
use api::hub::{self, Instance, InstanceClaim, RenewLeaseResponse};
use hub_client::Lineage;
use mesh::timers::HANDOVER_GRACE;
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

/// How often the holder marks its stored state, unless the hub asks for a mark earlier.
pub(crate) const MARK_INTERVAL: Duration = Duration::from_secs(60);

/// Replicas share a mark within a few renewals of the lease.
const SHARED_MARK_DEADLINE: Duration = Duration::from_secs(20);

const FENCED: &str =
    "this instance of the cluster is fenced, because another has its name; hint: see `hubctl cluster instances`";
const WAITING: &str = "another instance of this cluster may still be serving; hint: see `hubctl cluster instances`";
const OUTDATED: &str = "the hub has seen newer state of this member than this agent has\n\
    hint: if this is a copy from a snapshot, stop it; otherwise, check that the agent can read and store its state";

/// The hub's last decision, in `state/instance.json`. A copy inherits it, but has another id.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Verdict {
    instance: String,
    is_fenced: bool,
    held_since_ms: u64,
    /// It was fenced with the state of another instance, unlike a replacement that has joined with a token.
    #[serde(default)]
    is_copy: bool,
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
    /// They open no flows to other clusters either, because the jobs of a copy would repeat those of its original.
    pub is_isolated: bool,
}

/// This installation, and what the hub has said about it.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct OwnInstance {
    pub(crate) instance: Instance,
    surroundings: Instance,
    /// Only ever what was stored, so that a restart is not behind the hub.
    pub(crate) lineage: Lineage,
    /// Whether the hub has found the lineage outdated, once it has seen it.
    is_outdated: Option<bool>,
    /// See [`RenewLeaseResponse::is_mark_due`].
    is_mark_due: bool,
    /// Since when it has waited for the name, or for a mark ([`RenewLeaseResponse::awaits_mark`]).
    waits_since: Option<Instant>,
    /// It has waited for longer than a replica or a rejoin needs.
    pub(crate) is_overdue: bool,
    pub(crate) standing: Standing,
    pub(crate) verdict: Option<Verdict>,
    /// Why the last renewal of the lease failed.
    pub(crate) hub_error: Option<String>,
    /// After a handover, the tenure with which it serves until this time.
    leaving: Option<(u64, Instant)>,
}

impl OwnInstance {
    pub(crate) fn new(surroundings: Instance, lineage: Lineage, verdict: Option<Verdict>) -> Self {
        let instance = lineage.instance(&surroundings);
        let standing = match &verdict {
            None => Standing::Unknown,
            Some(it) if it.is_fenced => Standing::Fenced,
            Some(it) if it.instance == instance.id => Standing::Serving,
            Some(_) => Standing::Waiting,
        };
        Self { instance, surroundings, lineage, standing, verdict, ..Self::default() }
    }

    /// What the leading agent stores next, given the age of the lineage in this process.
    pub(crate) fn next_lineage(&self, age: Duration, now_ns: u64) -> Option<Lineage> {
        let Lineage { mark_count, branched_at_ns, .. } = self.lineage;
        // Each mark waits until the hub has seen the last, so a copy without a network cannot overtake its original.
        let is_outdated = self.is_outdated?;
        let marked = Lineage { mark_count: mark_count.saturating_add(1), marked_at_ns: now_ns, branched_at_ns };
        let branch = Some(now_ns.max(branched_at_ns.unwrap_or(0).saturating_add(1)));
        if is_outdated {
            return Some(Lineage { branched_at_ns: branch, ..self.lineage });
        }
        if self.is_contested() {
            // With its own id it is listed. With a mark that no agent of the old id can read, it is not fenced.
            return Some(Lineage { branched_at_ns: branch, ..marked });
        }
        let is_time = (mark_count == 0 || age >= MARK_INTERVAL) && self.waits_since.is_none();
        let is_due = self.standing == Standing::Serving && (is_time || self.is_mark_due);
        is_due.then_some(marked)
    }

    /// Adopts a stored lineage, unless the store has gone back beneath a running agent. Returns whether it did.
    pub(crate) fn follow(&mut self, stored: Lineage) -> bool {
        let order = |it: Lineage| (it.branched_at_ns, it.mark_count);
        if order(stored) <= order(self.lineage) {
            return false;
        }
        if stored.branched_at_ns != self.lineage.branched_at_ns {
            let branched = Self::new(self.surroundings.clone(), stored, self.verdict.take());
            *self = Self { waits_since: self.waits_since, is_overdue: self.is_overdue, ..branched };
        }
        self.lineage = stored;
        self.is_outdated = None;
        true
    }

    pub(crate) fn claim(&self, shortfall: String, is_late: bool) -> InstanceClaim {
        let Verdict { instance: previous_id, is_fenced: was_fenced, held_since_ms, .. } =
            self.verdict.clone().unwrap_or_default();
        InstanceClaim {
            instance: Some(self.instance.clone()),
            previous_id,
            was_fenced,
            held_since_ms,
            shortfall,
            is_late,
            mark_count: self.lineage.mark_count,
            marked_at_ns: self.lineage.marked_at_ns,
            ..InstanceClaim::default()
        }
    }

    pub(crate) fn handle_answer(&mut self, answer: &RenewLeaseResponse, now: Instant) {
        self.is_outdated = Some(answer.is_outdated);
        self.hub_error = answer.is_outdated.then(|| OUTDATED.to_owned());
        // This may be a replica of the holder that has yet to read the last mark, so its proxies keep serving.
        if answer.is_outdated {
            return;
        }
        self.is_mark_due = answer.is_mark_due;
        let is_waiting = answer.standing() == hub::Standing::Waiting;
        // After a handover, the wait for a mark begins anew.
        let since = self.waits_since.filter(|_| is_waiting || self.standing == Standing::Serving);
        self.waits_since = (is_waiting || answer.awaits_mark).then(|| since.unwrap_or(now));
        self.is_overdue = self.waits_since.is_some_and(|since| now >= since + SHARED_MARK_DEADLINE);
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
            let is_inherited = self.verdict.as_ref().is_some_and(|it| it.is_copy || it.instance != self.instance.id);
            self.verdict = Some(Verdict {
                is_copy: standing == Standing::Fenced && is_inherited,
                instance: self.instance.id.clone(),
                is_fenced: standing == Standing::Fenced,
                held_since_ms: answer.held_since_ms.max(known_ms),
            });
        }
        self.standing = standing;
    }

    pub(crate) fn may_publish(&self) -> bool {
        matches!(self.standing, Standing::Serving | Standing::Untracked)
            && self.is_outdated != Some(true)
            && self.waits_since.is_none()
    }

    /// It has the id of the holder, but may be a snapshot of it.
    pub(crate) fn is_contested(&self) -> bool {
        self.is_overdue && self.standing == Standing::Serving
    }

    /// Why it publishes nothing, if that lasts until an operator acts.
    pub(crate) fn why_unpublished(&self) -> Option<&'static str> {
        match self.standing {
            Standing::Fenced => Some(FENCED),
            _ => self.is_overdue.then_some(WAITING),
        }
    }

    /// A waiting instance stays open, because it may be the original after a reboot. The callers' gateways decide.
    pub(crate) fn fence(&self, now: Instant) -> Fence {
        let open = |tenure| Fence { tenure, ..Fence::default() };
        let is_isolated = self.verdict.as_ref().is_some_and(|it| it.is_copy);
        match (self.standing, self.leaving.filter(|(_, until)| now < *until)) {
            (Standing::Unknown | Standing::Untracked, _) => open(None),
            (Standing::Serving, _) => open(self.verdict.as_ref().map(|it| it.held_since_ms)),
            (_, Some((tenure, _))) => open(Some(tenure)),
            (Standing::Waiting, None) => open(Some(0)),
            (Standing::Fenced, None) => Fence { tenure: Some(0), is_closed: true, is_isolated },
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn start(id: &str, from: &OwnInstance) -> OwnInstance {
        OwnInstance::new(Instance { id: id.to_owned(), ..Instance::default() }, from.lineage, from.verdict.clone())
    }

    fn answer(standing: hub::Standing, held_since_ms: u64) -> RenewLeaseResponse {
        RenewLeaseResponse { standing: standing.into(), held_since_ms, ..Default::default() }
    }

    fn serving() -> OwnInstance {
        let mut own = start("a", &OwnInstance::default());
        own.handle_answer(&answer(hub::Standing::Serving, 7), Instant::now());
        own
    }

    #[test]
    fn the_stored_files_keep_their_meaning() {
        let lineage = serde_json::from_str(include_str!("state/golden/lineage.json")).unwrap();
        let verdict = serde_json::from_str(include_str!("state/golden/instance.json")).unwrap();
        let own = start("a", &OwnInstance { lineage, verdict, ..OwnInstance::default() });
        assert_eq!(own.instance.id, "da667ab7ecfe");
        assert_eq!(own.claim(String::new(), false).mark_count, 6);
        assert!(own.fence(Instant::now()).is_isolated);
    }

    #[test]
    fn a_mark_follows_only_one_that_the_hub_has_seen() {
        let mut own = serving();
        assert!(own.follow(own.next_lineage(Duration::ZERO, 1).unwrap()));
        assert_eq!(own.next_lineage(MARK_INTERVAL, 2), None);
        own.handle_answer(&answer(hub::Standing::Serving, 7), Instant::now());
        assert_eq!(own.next_lineage(Duration::ZERO, 2), None);
        assert!(own.follow(own.next_lineage(MARK_INTERVAL, 2).unwrap()));
        assert!(!own.follow(Lineage::default()), "etcd is restored beneath it");
        assert_eq!((own.instance.id.as_str(), own.lineage.mark_count, own.may_publish()), ("a", 2, true));
    }

    #[test]
    fn the_leader_marks_for_a_new_agent_which_neither_publishes_nor_marks_meanwhile() {
        let now = Instant::now();
        let mut leader = serving();
        assert!(leader.follow(leader.next_lineage(Duration::ZERO, 1).unwrap()));
        let mut new = start("a", &leader);
        new.handle_answer(&RenewLeaseResponse { awaits_mark: true, ..answer(hub::Standing::Serving, 7) }, now);
        assert_eq!(new.why_unpublished(), None);
        assert_eq!((new.may_publish(), new.next_lineage(MARK_INTERVAL, 2)), (false, None));
        assert_eq!(new.fence(now), leader.fence(now), "it may be a replica, so its proxies serve");

        leader.handle_answer(&RenewLeaseResponse { is_mark_due: true, ..answer(hub::Standing::Serving, 7) }, now);
        assert!(leader.follow(leader.next_lineage(Duration::ZERO, 2).unwrap()));
        assert_eq!(leader.next_lineage(Duration::ZERO, 3), None);
    }

    #[test]
    fn an_agent_that_shares_no_mark_becomes_an_instance_that_is_ahead() {
        let now = Instant::now();
        let later = now + SHARED_MARK_DEADLINE;
        let awaits_mark = RenewLeaseResponse { awaits_mark: true, ..answer(hub::Standing::Serving, 7) };
        let mut own = serving();
        own.handle_answer(&awaits_mark, now);
        own.handle_answer(&awaits_mark, later);
        assert!(own.follow(own.next_lineage(Duration::ZERO, 5).unwrap()));
        let claim = own.claim(String::new(), false);
        assert_eq!((claim.previous_id.as_str(), claim.mark_count), ("a", 1));
        assert_ne!(own.instance.id, "a");

        own.handle_answer(&answer(hub::Standing::Waiting, 7), later);
        assert_eq!((own.why_unpublished(), own.next_lineage(MARK_INTERVAL, 6)), (Some(WAITING), None));
        own.handle_answer(&RenewLeaseResponse { held_since_ms: 9, ..awaits_mark }, later);
        assert_eq!(own.next_lineage(MARK_INTERVAL, 6), None, "a replica reads a mark after the handover");
    }

    #[test]
    fn the_agents_of_a_snapshot_become_one_new_instance() {
        let now = Instant::now();
        let [mut leader, mut replica] = [serving(), serving()];
        leader.handle_answer(&RenewLeaseResponse { is_outdated: true, ..answer(hub::Standing::Waiting, 0) }, now);
        assert!(!leader.may_publish() && leader.hub_error.is_some());
        let branch = leader.next_lineage(Duration::ZERO, 5).unwrap();
        assert!(leader.follow(branch) && replica.follow(branch));
        assert_ne!(leader.instance.id, "a");
        assert_eq!(leader.fence(now).tenure, Some(0));
        assert_eq!([&replica, &start("a", &leader)], [&leader; 2]);
    }

    #[test]
    fn a_copy_calls_nobody_but_both_sides_of_a_replacement_do() {
        let now = Instant::now();
        for (name, mut own, expected) in [
            ("a copy", start("b", &serving()), true),
            ("a replacement", start("b", &OwnInstance::default()), false),
            ("the replaced instance", serving(), false),
        ] {
            for _renewal in 0..2 {
                own.handle_answer(&answer(hub::Standing::Fenced, 9), now);
                assert_eq!(own.fence(now + HANDOVER_GRACE).is_isolated, expected, "{name}");
            }
            own.handle_answer(&answer(hub::Standing::Serving, 11), now);
            assert!(!own.fence(now).is_isolated, "{name}");
        }
    }

    #[test]
    fn a_copy_inherits_a_fence_but_no_tenure() {
        let now = Instant::now();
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
