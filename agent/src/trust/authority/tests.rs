//! The state machine, with an agent that dies before and after every write.

use std::time::Duration;

use hub_client::SignedBundle;
use hub_client::ca_rotation::{Blocker, Request};
use identity::{PeerUsage, validate_chain};
use prost::Message as _;

use super::step::{Observed, apply, decide};
use super::*;

const HOUR: Duration = Duration::from_secs(3600);

/// An agent that has nothing but its disk.
struct World {
    disk: tempfile::TempDir,
    observed: Observed,
}

impl World {
    fn new() -> Self {
        let disk = tempfile::tempdir().unwrap();
        std::fs::create_dir(disk.path().join("state")).unwrap();
        ClusterCa::of_cluster(disk.path(), &"east.demo".parse().unwrap()).unwrap();
        let now = SystemTime::now();
        Self {
            disk,
            observed: Observed {
                now,
                request: None,
                provided: None,
                at_hub: None,
                blockers: Vec::new(),
                svid_ttl: HOUR,
            },
        }
    }

    fn restart(&self) -> Authority {
        store::restore(self.disk.path(), ClusterCa::load(&self.disk.path().join("ca")).unwrap()).unwrap()
    }

    fn request(&mut self, force: bool) {
        let options = Options { overlap_seconds: 60, force };
        self.observed.request = Some(Request { replace: self.restart().ca.fingerprint(), generate: true, options });
    }

    /// Takes a step, if there is one, after a first attempt that is lost in a crash.
    fn step(&mut self) -> Option<Authority> {
        self.observed.now += Duration::from_secs(60);
        let attempt =
            |from: Authority| decide(&from, &self.observed).map(|it| apply(&from, it, self.observed.now).unwrap());
        attempt(self.restart())?;
        store::save(self.disk.path(), &attempt(self.restart()).unwrap()).unwrap();
        Some(self.restart())
    }

    fn settle(&mut self) -> Option<Phase> {
        assert!((0..20).any(|_| self.step().is_none()), "it never rests");
        self.restart().phase()
    }
}

fn trusts(bundle: &Authority, ca: &ClusterCa) -> bool {
    let now = SystemTime::now() + 2 * HOUR;
    let svid = ca.issue_with_new_key(&"spiffe://east.demo/ns/a/sa/b".parse().unwrap(), HOUR, now).unwrap();
    validate_chain(svid.chain(), &bundle.bundle().unwrap().into(), PeerUsage::Any, now).is_ok()
}

#[test]
fn a_rotation_ends_once_whatever_step_the_agent_dies_at() {
    // How far the copy in `ca/` gets before each crash.
    for copied in [&[][..], &["ca.key"], &["ca.key", "ca.crt"]] {
        let mut world = World::new();
        assert!(world.step().is_none());
        world.request(false);
        let mut history = vec![world.restart()];
        while let Some(now) = world.step() {
            let before = history.last().unwrap();
            assert!(trusts(before, &now.ca) && trusts(&now, &before.ca), "a peer that is one step behind");
            assert!(now.serial > before.serial || (now.serial == before.serial && now.roots() == before.roots()));
            let signed = hub_client::sign_bundle(&now.ca, &"east".parse().unwrap(), now.serial, now.roots()).unwrap();
            let signed = SignedBundle::decode(&signed.encode_to_vec()).unwrap();
            assert!(history.iter().all(|missed| signed.follows(&missed.bundle().unwrap())));
            let [copy, ca] = ["copy", "ca"].map(|name| world.disk.path().join(name));
            now.ca.save(&copy).unwrap();
            copied.iter().for_each(|name| std::fs::rename(copy.join(name), ca.join(name)).unwrap());
            history.push(now);
            assert!(history.len() < 20);
        }
        let mut phases: Vec<_> = history.iter().filter_map(Authority::phase).collect();
        phases.dedup();
        assert_eq!(phases, [Phase::Announcing, Phase::Reissuing, Phase::Draining, Phase::Retiring]);
        assert!(!trusts(&world.restart(), &history[0].ca));
        assert_eq!(world.restart().roots(), history[1].roots()[1..], "the root that was announced first");
    }
}

#[test]
fn force_skips_clusters_but_neither_the_hub_nor_valid_certificates() {
    let (west, proxy) = (Blocker::Cluster("west".parse().unwrap()), Blocker::Proxy("web".into()));
    let announcing = Some(Phase::Announcing);
    for (blocker, forced, after_ttl) in [
        (west, None, None),
        (proxy, Some(Phase::Reissuing), None),
        (Blocker::Hub, announcing, announcing),
        (Blocker::Webhook, announcing, announcing),
    ] {
        let mut world = World::new();
        world.observed.blockers = vec![blocker];
        world.request(false);
        assert_eq!(world.settle(), announcing);
        world.request(true);
        assert_eq!(world.settle(), forced);
        world.observed.now += HOUR;
        assert_eq!(world.settle(), after_ttl);
    }
}

#[test]
fn a_generated_root_is_replaced_before_it_ends_even_if_a_cluster_never_answers() {
    let mut world = World::new();
    let end = world.restart().ca.not_after();
    world.observed.blockers = vec![Blocker::StaleCluster("west".parse().unwrap())];
    for (hours_left, phase) in [
        (61 * 24, None),
        (60 * 24, Some(Phase::Announcing)),
        (2, Some(Phase::Announcing)),
        (1, Some(Phase::Announcing)),
    ] {
        world.observed.now = end - hours_left * HOUR;
        assert_eq!(world.settle(), phase, "{hours_left}");
    }
    world.observed.now += Duration::from_secs(Options::default().overlap_seconds);
    assert_eq!(world.settle(), Some(Phase::Draining));
    assert!(world.restart().ca.not_after() > end);
}

#[test]
fn the_agent_is_verified_by_a_root_from_six_rotations_ago() {
    let mut world = World::new();
    let first = world.restart();
    for rotations in 1..=7 {
        world.request(false);
        assert_eq!(world.settle(), None);
        assert_eq!(trusts(&first, &world.restart().ca.cross_certified(usize::MAX)), rotations <= 6, "{rotations}");
    }
}

#[test]
fn after_its_state_was_lost_a_cluster_goes_on_above_the_hub_and_a_new_ca_leaves_the_state_behind() {
    let mut world = World::new();
    world.request(false);
    let announced = world.step().unwrap();
    std::fs::remove_file(store::path(world.disk.path())).unwrap();
    (world.observed.request, world.observed.at_hub) = (None, announced.bundle().ok());
    assert_eq!(world.settle(), None);
    assert!(world.restart().serial > announced.serial);
    World::new().restart().ca.save(&world.disk.path().join("ca")).unwrap();
    assert_eq!(world.restart().serial, FIRST_BUNDLE_SERIAL);
}
