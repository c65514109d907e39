//! An importer while the hub is restored. Since the backup `reviews` changed, `s-0` was withdrawn and `s-1` exported.

use super::*;
use crate::facts::tests::{mirror, resource};
use crate::facts::{RemoteFacts, import, load, save};
use crate::imports::tests::{Signer, policy};

const BEFORE: [&str; 2] = ["default/reviews 9", "default/s-1 1"];

struct Importer {
    west: Signer,
    facts: RemoteFacts,
    history_id: Vec<u8>,
    revision: u64,
}

impl Importer {
    /// Up to date with the hub that was lost; what it sees next is of another history.
    fn new() -> Self {
        let mut this =
            Self { west: Signer::new("west"), facts: RemoteFacts::default(), history_id: Vec::new(), revision: 50 };
        this.sees(this.backup(Standing::Live), 0);
        assert_eq!(this.sees(this.newest(), 0), BEFORE);
        Self { history_id: vec![2; 16], ..this }
    }

    fn member(&self, standing: Standing, facts: Vec<Resource>) -> Vec<Resource> {
        let lease = Lease { cluster: "west".into(), live: standing == Standing::Live, changed_at_ms: 1 };
        [vec![resource(Kind::Lease, "west", "", &lease)], facts].concat()
    }

    fn backup(&self, standing: Standing) -> Vec<Resource> {
        let west = &self.west;
        self.member(standing, vec![west.bundle(1), west.gateways(2, "a:1"), west.export(3), west.exports(2).remove(0)])
    }

    fn newest(&self) -> Vec<Resource> {
        let west = &self.west;
        self.member(
            Standing::Live,
            vec![west.bundle(2), west.gateways(8, "b:1"), west.export(9), west.exports(2).remove(1)],
        )
    }

    /// The exports in effect afterwards, and what is rejected.
    fn sees(&mut self, resources: Vec<Resource>, now_ms: u64) -> Vec<String> {
        self.revision += 1;
        let mirror = HubMirror { history_id: self.history_id.clone(), ..mirror(self.revision, resources) };
        let policy = policy();
        self.facts = import(&self.facts, &policy, &mirror, now_ms);
        let exports = self.facts.accepted.members.values().flat_map(|member| member.offered_to(&policy.own));
        let refused = self.facts.refused.iter().map(|it| it.refusal.reason.as_str().to_owned());
        exports.map(|(name, export)| format!("{name} {}", export.serial)).chain(refused).collect()
    }

    fn restart(&mut self) {
        let directory = tempfile::tempdir().expect("directory");
        std::fs::create_dir(directory.path().join("state")).expect("made");
        save(directory.path(), None, &self.facts).expect("saved");
        self.facts = load(directory.path()).expect("loaded");
    }
}

#[test]
fn nothing_is_lost_or_comes_back_or_is_refused_also_over_restarts() {
    let mut east = Importer::new();
    let accepted = east.facts.accepted.clone();
    for resources in [Vec::new(), east.backup(Standing::Live), east.newest()] {
        east.restart();
        assert_eq!(east.sees(resources, 1), BEFORE);
        assert_eq!(east.facts.accepted, accepted);
    }
    assert!(east.facts.history.awaited.is_empty());
    assert!(
        east.sees(east.backup(Standing::Live), 2).contains(&"replayed".to_owned()),
        "within a history it is a replay"
    );
}

#[test]
fn without_a_history_id_a_lower_revision_shows_the_restore() {
    let mut east = Importer { history_id: Vec::new(), revision: 7, ..Importer::new() };
    assert_eq!(east.sees(east.backup(Standing::Live), 1), BEFORE);
}

#[test]
fn the_wait_runs_out_only_while_the_exporter_could_send() {
    let (mut east, day) = (Importer::new(), 86_400_000);
    east.sees(east.backup(Standing::Stale), 1);
    assert_eq!(east.sees(east.backup(Standing::Stale), day), BEFORE);
    let mut without_s1 = east.newest();
    without_s1.pop();
    assert_eq!(east.sees(without_s1.clone(), day), BEFORE);
    assert!(east.facts.history.is_overdue(day + LIVE_WAIT_MS));
    assert_eq!(east.sees(without_s1, day + LIVE_WAIT_MS), BEFORE[..1]);
}

#[test]
fn a_cluster_that_the_restored_hub_never_shows_is_given_up() {
    let mut east = Importer::new();
    assert_eq!(east.sees(Vec::new(), 0), BEFORE);
    assert!(east.sees(Vec::new(), UNLISTED_WAIT_MS).is_empty());
}

#[test]
fn withdrawals_and_removals_after_the_restore_count_at_once() {
    let mut east = Importer::new();
    east.sees(east.backup(Standing::Live), 1);
    assert_eq!(east.sees(east.member(Standing::Live, vec![east.west.bundle(1)]), 2), BEFORE[1..]);
    assert!(east.sees(Vec::new(), 3).is_empty());
}
