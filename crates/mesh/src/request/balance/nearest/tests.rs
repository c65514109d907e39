use std::collections::BTreeMap;
use std::sync::Arc;

use super::*;
use crate::fixture::{Mesh, Random, cluster, decide};
use crate::model::{ClusterTier, ClusterTraffic, ClusterWeight, TrafficPolicy};
use crate::request::{Affinity, Condition, Fault, Obstacle, pick};

const NAMES: [&str; 2] = ["west", "north"];

fn remote() -> Mesh {
    Mesh::east().import("api", "west", 3).import("api", "north", 3)
}

fn round_trips(millis: [Option<u64>; 2]) -> impl Fn(&ClusterName) -> Option<Duration> {
    move |name| millis[NAMES.iter().position(|it| *it == name.as_str())?].map(Duration::from_millis)
}

/// The percentage of calls that `west` gets, rounded to tens.
fn share_of_west(decision: &RouteDecision, millis: [Option<u64>; 2], of_west: Load) -> usize {
    let load = |target: &Target| if target.cluster() == Some(&cluster("west")) { of_west } else { Load::default() };
    let facts = DistanceFacts { load: &load, round_trip: &round_trips(millis) };
    let mut random = Random::seeded();

    let mut calls = BTreeMap::new();
    for _ in 0..5000 {
        let picked = pick(decision, &load, random.next()).unwrap();
        let placement = place(decision, picked.tier, &picked.target, &facts).filter(|it| !it.distance.is_nearest);
        let moved = placement.and_then(|it| it.pick_nearest(decision, &facts, &random.next().into()));
        *calls.entry(moved.map_or(picked, |(pick, _)| pick).target.cluster().cloned()).or_insert(0) += 1;
    }
    (calls.get(&Some(cluster("west"))).unwrap_or(&0) + 250) / 500 * 10
}

#[test]
fn the_nearest_clusters_get_all_calls_and_share_them() {
    for (millis, expected) in [
        ([Some(16), Some(290)], 100),
        ([Some(290), Some(16)], 0),
        ([Some(20), Some(22)], 50),
        ([Some(0), Some(5)], 50),
        ([Some(200), Some(250)], 50),
        ([Some(200), Some(251)], 100),
        ([None, Some(290)], 0),
        ([None, None], 50),
    ] {
        assert_eq!(share_of_west(&decide(remote()), millis, Load::default()), expected, "{millis:?}");
    }
}

#[test]
fn a_near_cluster_in_trouble_gets_no_more_calls_than_the_load_balancer_gives_it() {
    let in_state = |condition| Load { condition, ..Load::default() };
    for load in [
        in_state(Condition::Failing(Fault::Slow)),
        in_state(Condition::Unproven(None)),
        in_state(Condition::Doubted(None)),
        in_state(Condition::Avoided(Obstacle::WarmingUp)),
        in_state(Condition::Ejected(None)),
        Load { tried: true, ..Load::default() },
        Load { capped: true, ..Load::default() },
    ] {
        let share = |millis| share_of_west(&decide(remote()), millis, load);
        assert!(share([Some(16), Some(290)]) <= share([None, None]).max(30), "{load:?}");
    }
}

#[test]
fn what_the_user_has_set_keeps_its_meaning() {
    let tier = |weights: [Option<u32>; 2]| {
        let clusters = NAMES.iter().zip(weights).map(|(name, weight)| ClusterWeight { cluster: cluster(name), weight });
        ClusterTraffic { tiers: vec![ClusterTier { clusters: clusters.collect() }], ..ClusterTraffic::default() }
    };
    let only_north = ClusterTraffic { import_from: Some([cluster("north")].into()), ..ClusterTraffic::default() };
    let weighted = ClusterTraffic { mode: ClusterMode::Weighted, ..ClusterTraffic::default() };
    let policy = TrafficPolicy { locality: LocalityPolicy::Distribute { rules: Vec::new() }, ..Default::default() };

    for (name, decision, expected) in [
        ("one tier", decide(remote().clusters("api", tier([None; 2]))), 50),
        ("the weighted mode", decide(remote().clusters("api", weighted)), 50),
        ("weights", decide(remote().clusters("api", tier([Some(0), Some(1)]))), 0),
        ("importFrom", decide(remote().clusters("api", only_north)), 0),
        ("a drain", decide(remote().draining("west", 0)), 0),
        ("local pods", decide(remote().local("api", 1)), 0),
        ("localities", RouteDecision { policy: Arc::new(policy), ..decide(remote()) }, 50),
    ] {
        assert_eq!(share_of_west(&decision, [Some(16), Some(290)], Load::default()), expected, "{name}");
    }
}

#[test]
fn distance_moves_no_session() {
    let decision = RouteDecision { affinity: Some(Affinity { hash: 1, set_cookie: None }), ..decide(remote()) };
    let RouteOutcome::Forward { tiers } = &decision.outcome else { panic!() };
    assert!(orders_by_distance(&decide(remote()), &tiers[0]) && !orders_by_distance(&decision, &tiers[0]));
}

#[test]
fn clusters_are_described_by_distance() {
    let RouteOutcome::Forward { tiers } = decide(remote()).outcome else { panic!() };
    for (millis, expected) in [
        ([Some(16), Some(290)], "west (16 ms), then north (290 ms)"),
        ([Some(22), Some(20)], "north (20 ms) and west (22 ms)"),
        ([Some(16), None], "west (16 ms), then north (not measured)"),
    ] {
        assert_eq!(describe_distances(&tiers[0], &round_trips(millis)), expected);
    }
}
