//! Spillover under load moves the requests that another cluster can serve better, and no others.

use super::conditions::{CALM, Conditions, EAST, Sickness, WEST};
use super::first_seed;
use super::world::{Policy, Setup, World};
use crate::fixture::Random;

fn with_on_load(clients: usize, phases: &[(u32, Conditions)]) -> World {
    World::run(
        Setup { random: Random::from_seed(first_seed()), clients, policy: Policy::LocalFirst { on_load: true } },
        phases,
    )
}

#[test]
fn an_incident_moves_requests_to_the_near_cluster_until_it_ends() {
    for clients in [1, 10, 100] {
        for (incident, most) in [
            (Conditions { load: 1.5, ..CALM }, 1.0),
            (CALM.with(EAST, Sickness::Slow(4.0)), 1.0),
            (CALM.with(EAST, Sickness::Errors(0.3, 500)), 8.0),
        ] {
            let world = with_on_load(clients, &[(15, CALM), (135, incident), (270, CALM)]);

            let during = world.percent(15..135);
            let after = world.percent(150..270);

            println!("{clients} clients: {during:.1?}");
            assert!(during.failed < most && during.at(WEST) > 0.9 * during.remote(), "{incident:?}");
            assert!(after.remote() < 1.0, "{after:?}");
        }
    }
}

#[test]
fn a_standby_that_serves_nothing_does_not_hide_one_that_is_well() {
    for clients in [1, 10] {
        for sickness in [Sickness::Hangs(1.0), Sickness::Errors(1.0, 429)] {
            let incident = Conditions { load: 1.5, timeout: 3.0, ..CALM }.with(WEST, sickness);
            let during = with_on_load(clients, &[(15, CALM), (135, incident)]).percent(15..135);
            println!("{clients} clients, {sickness:?}: {during:.1?}");
            assert!(during.failed < 10.0, "a third fail without spillover");
        }
    }
}

#[test]
fn long_polls_do_not_hide_an_overload() {
    let calm = Conditions { long_polls: 0.05, ..CALM };
    let during = with_on_load(10, &[(120, calm), (240, Conditions { load: 1.5, ..calm })]).percent(120..240);
    assert!(during.failed < 1.0, "{during:?}");
}

#[test]
fn calm_traffic_stays_local() {
    for conditions in [
        CALM,
        CALM.with(EAST, Sickness::Errors(0.02, 500)),
        Conditions { long_polls: 0.05, ..CALM },
        Conditions { long_polls: 0.05, timeout: 10.0, ..CALM },
        Conditions { varies: true, workers: 8, ..CALM },
        Conditions { varies: true, workers: 100, work: 2.0, load: 0.8, ..CALM },
        Conditions { burst: 100, workers: 200, load: 0.01, ..CALM },
    ] {
        let percent = with_on_load(10, &[(300, conditions)]).percent(60..300);
        assert!(percent.remote() < 1.0, "{percent:?} {conditions:?}");
    }
}

#[test]
fn an_overload_from_the_first_request_neither_oscillates_nor_becomes_usual() {
    let world = with_on_load(10, &[(700, Conditions { load: 1.5, ..CALM })]);
    for second in (20..690).step_by(10) {
        let percent = world.percent(second..second + 10);
        assert!(percent.failed < 1.0 && (18.0..50.0).contains(&percent.remote()), "{second}: {percent:?}");
    }
}

#[test]
fn an_application_that_stays_slower_gets_its_requests_back() {
    let roomy = Conditions { workers: 100, load: 0.01, ..CALM };
    let world = with_on_load(10, &[(60, roomy), (660, roomy.with(EAST, Sickness::Slow(10.0)))]);
    assert!(world.percent(60..90).remote() > 30.0);
    assert!(world.percent(600..660).remote() < 1.0);
}

#[test]
fn the_requests_of_one_failing_pod_mostly_stay_in_its_cluster() {
    for varies in [false, true] {
        let calm = Conditions { varies, load: 0.3, workers: 8, ..CALM };
        let incident = calm.with(0..1, Sickness::Errors(1.0, 500));

        let during = with_on_load(10, &[(15, calm), (135, incident)]).percent(15..135);
        println!("{during:.1?}");
        assert!(during.failed < 3.0 && during.remote() < 33.3 / 2.0);
    }
}
