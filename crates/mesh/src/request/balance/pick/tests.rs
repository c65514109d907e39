use std::collections::BTreeMap;

use proptest::prelude::*;

use super::*;
use crate::fixture::Mesh;
use crate::model::{HashKey, HashTable, Host, Namespace, OutlierDetection, TrafficPolicy};
use crate::request::{Affinity, RouteRequest, route};

const AVOIDED: Condition = Condition::Avoided(crate::request::Obstacle::Unreachable);

fn decision(local: u8, remote: u32) -> RouteDecision {
    let mut mesh = Mesh::east().local("reviews", local);
    if remote > 0 {
        mesh = mesh.import("reviews", "west", remote);
    }
    let host = Host::parse("reviews.default.svc.clusterset.local", &Namespace::new("default").unwrap());
    route(&mesh.view(), &RouteRequest::to(&host, 9080))
}

fn name(pick: &Pick) -> String {
    match &pick.target {
        Target::Local { endpoint, .. } => endpoint.clone(),
        Target::Hostname { host, .. } => host.clone(),
        Target::Remote { cluster, .. } => cluster.to_string(),
    }
}

/// Picks with the named targets in the given state.
fn check(decision: &RouteDecision, states: &[(&str, Load)], expected: &[&str]) {
    let states: BTreeMap<&str, Load> = states.iter().copied().collect();
    for entropy in [0, 1, 7 << 32, (1 << 32) | 1, u64::MAX] {
        let load = |target: &Target| {
            let pick = Pick { tier: 0, target: target.clone() };
            states.get(name(&pick).as_str()).copied().unwrap_or_default()
        };
        let picked = name(&pick(decision, &load, entropy).unwrap());
        assert!(expected.contains(&picked.as_str()), "{picked} is not one of {expected:?}");
    }
}

#[test]
fn another_cluster_is_used_only_when_no_local_target_is_left() {
    let ejected = Load { condition: AVOIDED, ..Load::default() };
    let tried = Load { tried: true, ..Load::default() };
    let both = decision(2, 3);
    check(&both, &[], &["reviews-1", "reviews-2"]);
    check(&both, &[("reviews-1", ejected)], &["reviews-2"]);
    check(&both, &[("reviews-1", ejected), ("reviews-2", tried)], &["west"]);
    check(&both, &[("reviews-1", ejected), ("reviews-2", ejected), ("west", ejected)], &["reviews-1", "reviews-2"]);
    check(&decision(1, 0), &[("reviews-1", tried)], &["reviews-1"]);
}

fn with(local: u8, change: impl FnOnce(&mut TrafficPolicy)) -> RouteDecision {
    let mut decision = decision(local, 0);
    let mut policy = (*decision.policy).clone();
    change(&mut policy);
    decision.policy = policy.into();
    decision
}

/// How often each of the named targets is picked in `turns` picks.
fn counts(decision: &RouteDecision, load: &dyn Fn(&Target) -> Load, turns: u64) -> BTreeMap<String, u32> {
    let mut counts = BTreeMap::new();
    for turn in 0..turns {
        // A cheap mix is random enough here.
        let entropy = (turn + 1).wrapping_mul(0x9e37_79b9_7f4a_7c15) ^ (turn << 7);
        let draw = TieBreak { round_robin_counter: turn, ..entropy.into() };
        *counts.entry(name(&pick(decision, load, draw).unwrap())).or_insert(0) += 1;
    }
    counts
}

#[test]
fn an_endpoint_that_outlier_detection_ejected_gets_nothing() {
    let out = Load { condition: Condition::Ejected(None), ..Load::default() };
    check(&decision(2, 3), &[("reviews-1", out)], &["reviews-2"]);
    check(&decision(1, 3), &[("reviews-1", out)], &["west"]);
    assert_eq!(pick(&decision(1, 0), &|_| out, 7), None);
    let panics = with(2, |policy| {
        policy.outlier = Some(OutlierDetection { min_health_percent: 60, ..OutlierDetection::default() });
    });
    check(&panics, &[("reviews-1", out)], &["reviews-1", "reviews-2"]);
}

#[test]
fn a_locality_gets_the_load_that_its_healthy_endpoints_can_carry() {
    let mut decision = with(20, |policy| {
        policy.locality = LocalityPolicy::Failover { regions: Vec::new() };
        policy.outlier = Some(OutlierDetection::default());
    });
    let RouteOutcome::Forward { tiers } = &mut decision.outcome else { panic!("{decision:?}") };
    let all = tiers[0].targets.clone();
    *tiers = all.chunks(10).map(|targets| Tier::new(targets.to_vec())).collect();
    for (healthy, percent) in [([8, 10], 100), ([5, 10], 70), ([1, 10], 14), ([0, 10], 0), ([1, 3], 25), ([1, 0], 100)]
    {
        let load = |target: &Target| {
            let index = all.iter().position(|known| known == target).unwrap();
            Load {
                condition: if index % 10 < healthy[index / 10] { Condition::Good } else { Condition::Ejected(None) },
                ..Load::default()
            }
        };
        let near = (0..2000_u64).filter(|entropy| pick(&decision, &load, *entropy).unwrap().tier == 0).count();
        assert!(near.abs_diff(percent * 20) <= 40, "{healthy:?}: {near} of 2000");
    }
}

#[test]
fn round_robin_takes_turns_by_weight() {
    let mut decision = with(3, |policy| policy.balancer = Balancer::RoundRobin);
    let load = |_: &Target| Load::default();
    let turn = |decision: &RouteDecision, turn| {
        name(&pick(decision, &load, TieBreak { round_robin_counter: turn, ..9.into() }).unwrap())
    };
    let names: Vec<String> = (0..4).map(|number| turn(&decision, number)).collect();
    assert_eq!(names, ["reviews-1", "reviews-2", "reviews-3", "reviews-1"]);
    let RouteOutcome::Forward { tiers } = &mut decision.outcome else { panic!("{decision:?}") };
    let mut targets = tiers[0].targets.clone();
    for (target, share) in targets.iter_mut().zip([5, 3, 2]) {
        let Target::Local { weight, .. } = target else { panic!("{target:?}") };
        *weight = share;
    }
    *tiers = [Tier::new(targets)].into();
    assert_eq!(counts(&decision, &load, 20).into_values().collect::<Vec<_>>(), [10, 6, 4]);
    assert_ne!(turn(&decision, 0), turn(&decision, 1), "the heaviest does not take all its turns at once");
}

#[test]
fn equal_hashes_get_the_same_endpoint_until_it_is_gone() {
    for table in [HashTable::Ring { minimum_size: 1024 }, HashTable::Maglev { size: 65537 }] {
        let mut decision = with(5, |policy| {
            policy.balancer = Balancer::ConsistentHash { key: HashKey::SourceIp, table };
        });
        decision.affinity = Some(Affinity { hash: 0x1234_5678_9abc_def0, set_cookie: None });
        let first = counts(&decision, &|_| Load::default(), 50);
        assert_eq!(first.len(), 1, "{first:?}");
        let gone = first.into_keys().next().unwrap();
        let load = |target: &Target| match target {
            Target::Local { endpoint, .. } if *endpoint == gone => Load { condition: AVOIDED, ..Load::default() },
            _ => Load::default(),
        };
        let second = counts(&decision, &load, 50);
        assert!(second.len() == 1 && !second.contains_key(&gone), "{second:?}");
        decision.affinity = None;
        assert!(counts(&decision, &|_| Load::default(), 50).len() > 1, "without a hash any endpoint does");
    }
}

#[test]
fn a_new_endpoint_starts_slowly() {
    let decision = with(2, |policy| {
        policy.balancer = Balancer::Random;
        policy.warmup = Some(Warmup { duration: Duration::from_secs(100), minimum_percent: 10.0, aggression: 1.0 });
    });
    for (seconds, least, most) in [(0, 40, 150), (50, 270, 400), (100, 450, 550)] {
        let load = |target: &Target| match target {
            Target::Local { endpoint, .. } if endpoint == "reviews-1" => {
                Load { age: Some(Duration::from_secs(seconds)), ..Load::default() }
            }
            _ => Load::default(),
        };
        let count = counts(&decision, &load, 1000).get("reviews-1").copied().unwrap_or(0);
        assert!((least..=most).contains(&count), "after {seconds} s: {count} of 1000");
    }
}

#[test]
fn a_pick_looks_at_two_targets_at_most() {
    let hashing = Balancer::ConsistentHash { key: HashKey::SourceIp, table: HashTable::Maglev { size: 1009 } };
    for balancer in [Balancer::LeastRequest, Balancer::RoundRobin, Balancer::Random, hashing] {
        let mut decision = with(200, |policy| {
            policy.balancer = balancer.clone();
            policy.warmup = Some(Warmup { duration: Duration::from_secs(9), minimum_percent: 10.0, aggression: 1.0 });
        });
        decision.affinity = Some(Affinity { hash: 7, set_cookie: None });
        let looks = std::cell::Cell::new(0);
        let load = |_: &Target| {
            looks.set(looks.get() + 1);
            Load::default()
        };
        pick(&decision, &load, TieBreak { may_be_warming: false, ..7.into() }).unwrap();
        assert!(looks.get() <= 2, "{balancer:?}: {looks:?}");
    }
}

#[test]
fn the_load_of_unusable_targets_spreads_evenly() {
    for balancer in [Balancer::LeastRequest, Balancer::RoundRobin, Balancer::Random] {
        let decision = with(4, |policy| policy.balancer = balancer.clone());
        let load = |target: &Target| {
            let is_odd = matches!(target, Target::Local { endpoint, .. } if endpoint.ends_with(['1', '3']));
            Load { condition: if is_odd { AVOIDED } else { Condition::Good }, ..Load::default() }
        };
        let counts = counts(&decision, &load, 2000);
        assert!(counts.values().all(|count| count.abs_diff(1000) < 80), "{balancer:?}: {counts:?}");
    }
}

proptest! {
    #[test]
    fn the_busier_of_the_two_choices_is_never_picked(busy in 1..50_u32, entropy: u64) {
        let decision = decision(2, 0);
        let load = |target: &Target| match target {
            Target::Local { endpoint, .. } if endpoint == "reviews-1" => Load { active: busy, ..Load::default() },
            _ => Load::default(),
        };
        let both_first = (entropy >> 32) % 2 == 0 && (entropy & 0xffff_ffff) % 2 == 0;
        let picked = name(&pick(&decision, &load, entropy).unwrap());
        prop_assert_eq!(picked == "reviews-1", both_first);
    }
}

#[test]
fn a_pod_that_fails_quickly_gets_less_than_its_share() {
    let load = |pod| {
        if pod == 0 { Load { error_share: 0.9, ..Load::default() } } else { Load { active: 10, ..Load::default() } }
    };
    let picks = (0..1600).map(|turn| pick_pod(&Balancer::LeastRequest, 4, &load, &hash_of("", turn).into()));
    let of_failing = picks.filter(|pod| *pod == Some(0)).count();
    assert!((60..140).contains(&of_failing), "{of_failing}");
}
