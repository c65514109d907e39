//! Clients without local pods prefer the nearest cluster, and that adds at most a few points to their failures.

use super::conditions::{CALM, Conditions, EVERYWHERE, Sickness, WEST};
use super::first_seed;
use super::harm::{HARM_MAX, assert_no_harm_in_random_incidents, mean_harm};
use super::world::{Policy, Setup, World};
use crate::fixture::Random;

const NEAREST: Policy = Policy::Remote { prefers_nearest: true };
const POLICIES: [Policy; 2] = [Policy::Remote { prefers_nearest: false }, NEAREST];
const APART: Conditions = Conditions { round_trips: [0.0, 0.016, 0.29], timeout: 3.0, ..CALM };

fn run(clients: usize, phases: &[(u32, Conditions)]) -> World {
    World::run(Setup { random: Random::from_seed(first_seed()), clients, policy: NEAREST }, phases)
}

#[test]
fn distance_adds_at_most_three_points_to_the_failures_of_any_incident() {
    assert_no_harm_in_random_incidents(POLICIES);
}

#[test]
fn a_near_cluster_that_cannot_take_all_calls_does_no_harm() {
    let tight = Conditions { timeout: 0.6, ..APART };
    let busy = Conditions { own_load_of_others: 0.7, ..tight };

    let mut random = Random::from_seed(first_seed());
    for (name, calm, incident) in [
        ("150 % of its capacity", APART, Conditions { load: 1.5, ..APART }),
        ("the same with a tight timeout", tight, Conditions { load: 1.5, ..tight }),
        ("its own callers leave no room", busy, busy),
        ("it is slow", APART, APART.with(WEST, Sickness::Slow(4.0))),
        ("it hangs", APART, APART.with(WEST, Sickness::Hangs(1.0))),
        ("it fails one call in ten", APART, APART.with(WEST, Sickness::Errors(0.1, 500))),
    ] {
        for clients in [1, 10, 100] {
            let harm = mean_harm(&mut random, POLICIES, clients, calm, incident);
            println!("{name}, {clients} clients: {harm:.1} points");
            assert!(harm <= HARM_MAX);
        }
    }
}

#[test]
fn calm_traffic_goes_to_the_near_cluster() {
    for (conditions, least) in [
        (APART, 99.0),
        (Conditions { varies: true, workers: 8, ..APART }, 95.0),
        (Conditions { long_polls: 0.05, timeout: 100.0, ..APART }, 95.0),
        (Conditions { burst: 100, workers: 200, load: 0.01, ..APART }, 99.0),
        (APART.with(EVERYWHERE, Sickness::Errors(0.002, 500)), 90.0),
        (APART.with(EVERYWHERE, Sickness::Errors(0.1, 500)), 70.0),
        (APART.with(EVERYWHERE, Sickness::Errors(1.0, 500)), 90.0),
    ] {
        for clients in [1, 10] {
            let near = run(clients, &[(300, conditions)]).percent(0..300).at(WEST);
            println!("{clients} clients: {near:.1} %");
            assert!(near >= least, "{conditions:?}");
        }
    }
}

#[test]
fn calls_return_to_the_near_cluster_after_an_incident() {
    for incident in [Conditions { load: 1.5, ..APART }, APART.with(WEST, Sickness::Errors(0.5, 500))] {
        for clients in [1, 10, 100] {
            let world = run(clients, &[(15, APART), (135, incident), (300, APART)]);
            let [during, after] = [15..135, 225..300].map(|seconds| world.percent(seconds).at(WEST));
            println!("{clients} clients: {during:.1} % during the incident, {after:.1} % after it");
            assert!(during < 75.0 && after > 95.0, "{incident:?}");
        }
    }
}
