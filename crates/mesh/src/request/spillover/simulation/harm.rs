//! Checks that spillover does no harm, by running the same requests through the same incident with and without
//! `onLoad`.

use super::conditions::{CALM, Conditions, EAST, EVERYWHERE, Sickness, WEST};
use super::first_seed;
use super::world::{Percent, Policy, Setup, World};
use crate::fixture::Random;

/// The most percentage points that a policy may add to the failures.
pub(super) const HARM_MAX: f64 = 3.0;
/// The seconds at which an incident begins and ends.
const BEGIN: u32 = 15;
const END: u32 = 135;

pub(super) fn meet(setup: Setup, calm: Conditions, incident: Conditions) -> Percent {
    World::run(setup, &[(BEGIN, calm), (END, incident)]).percent(BEGIN..END)
}

/// A policy without and with `onLoad`.
const ON_LOAD: [Policy; 2] = [Policy::LocalFirst { on_load: false }, Policy::LocalFirst { on_load: true }];

/// Returns the percentage points that the second policy adds to the failures: of the clients, or of all callers if that is more.
fn harm([without, with]: &[Percent; 2]) -> f64 {
    (with.failed - without.failed).max(with.failed_anywhere - without.failed_anywhere)
}

fn mean_of_runs(runs: u32, random: &mut Random, run: impl Fn(Random) -> f64) -> f64 {
    (0..runs).map(|_| run(random.fork())).sum::<f64>() / f64::from(runs)
}

/// Returns the harm of an incident, averaged over several runs to remove the effect of chance.
///
/// A queue near its capacity amplifies any difference, so two runs can be ten points apart although no request has
/// moved. Runs are added until the mean is clearly within the limit, and all of them count.
pub(super) fn mean_harm(
    random: &mut Random,
    policies: [Policy; 2],
    clients: usize,
    calm: Conditions,
    incident: Conditions,
) -> f64 {
    const RUNS_MAX: u32 = 32;

    let mut sum = 0.0;
    for runs in 1..RUNS_MAX {
        let random = random.fork();
        sum += harm(&policies.map(|policy| meet(Setup { random: random.clone(), clients, policy }, calm, incident)));
        if sum / f64::from(runs) < HARM_MAX - 1.5 / f64::from(runs).sqrt() {
            return sum / f64::from(runs);
        }
    }
    sum / f64::from(RUNS_MAX - 1)
}

/// Checks the harm of random incidents. `ISTHMUS_ROUNDS` sets their number, and `ISTHMUS_SEED` the seed of the first.
/// `docs/benchmarks.md` has the result of a long run.
pub(super) fn assert_no_harm_in_random_incidents(policies: [Policy; 2]) {
    let rounds = std::env::var("ISTHMUS_ROUNDS").map_or(60, |it| it.parse().unwrap());
    let first = first_seed();

    let mut harms = Vec::new();
    for seed in (0..rounds).map(|round| first.wrapping_add(round)) {
        let mut random = Random::from_seed(seed);
        let clients = random.one_of(&[1, 10, 100]);
        let calm = Conditions::draw_calm(&mut random);
        let incident = calm.draw_incident(&mut random);

        let harm = mean_harm(&mut random, policies, clients, calm, incident);
        if harm > HARM_MAX {
            println!("{harm:.1} points with ISTHMUS_SEED={seed}: {clients} clients, {incident:?}");
        }
        harms.push(harm);
    }

    harms.sort_by(f64::total_cmp);
    let [best, median, worst] = [0, harms.len() / 2, harms.len() - 1].map(|index| harms[index]);
    println!("points added in {rounds} incidents: {best:.1} at best, {median:.1} in the median, {worst:.1} at worst");
    assert!(worst <= HARM_MAX);
}

#[test]
fn on_load_adds_at_most_three_points_to_the_failures_of_any_incident() {
    assert_no_harm_in_random_incidents(ON_LOAD);
}

#[test]
fn on_load_does_no_harm_in_everyday_incidents() {
    let failing = Conditions { timeout: 3.0, ..CALM }.with(EAST, Sickness::Errors(0.2, 500));
    let others = WEST.start..EVERYWHERE.end;
    let far = Conditions { round_trips: [0.0, 0.18, 0.18], timeout: 1.0, ..CALM };
    let tight = Conditions { work: 0.7, workers: 14, ..far };
    let mut broken_path = tight;
    broken_path.pods.iter_mut().for_each(|paths| paths[1] = Sickness::Errors(1.0, 500));
    let waiting = Conditions { dependency: 0.65, has_paths_in_turn: true, grace: 0.5, ..far };

    let mut random = Random::from_seed(first_seed());
    for (name, calm, incident) in [
        ("unused standbys hang", CALM, failing.with(others.clone(), Sickness::Hangs(1.0))),
        ("unused standbys answer 429", CALM, failing.with(others, Sickness::Errors(1.0, 429))),
        ("a path is broken everywhere", tight, broken_path),
        ("the same with a route timeout", tight, Conditions { is_timeout_known: true, ..broken_path }),
        ("the same in every fourth request", waiting, Conditions { pods: broken_path.pods, ..waiting }),
        ("a shared database is slow", far, Conditions { dependency: 0.75, ..far }),
    ] {
        for clients in [1, 10, 100] {
            let harm = mean_harm(&mut random, ON_LOAD, clients, calm, incident);
            println!("{name}, {clients} clients: {harm:.1} points");
            assert!(harm <= HARM_MAX);
        }
    }
}

#[test]
fn a_long_calm_time_gives_many_clients_no_more_to_lose() {
    let calm = Conditions { round_trips: [0.0, 0.18, 0.18], timeout: 1.0, ..CALM };
    let phases = [(900, calm), (1020, Conditions { dependency: 0.75, ..calm })];
    let mut random = Random::from_seed(first_seed());

    let harm = mean_of_runs(2, &mut random, |random| {
        let run = |on_load| {
            World::run(Setup { random: random.clone(), clients: 75, policy: Policy::LocalFirst { on_load } }, &phases)
        };
        harm(&[false, true].map(|on_load| run(on_load).percent(900..1020)))
    });
    assert!(harm <= HARM_MAX, "{harm:.1} points");
}

#[test]
fn when_all_clusters_are_overloaded_requests_stay_at_home() {
    let calm = Conditions { own_load_of_others: 0.5, ..CALM };
    let phases = [(15, calm), (615, Conditions { load: 1.2, own_load_of_others: 1.2, ..CALM })];
    let random = Random::from_seed(first_seed());
    let run = |on_load| {
        World::run(Setup { random: random.clone(), clients: 10, policy: Policy::LocalFirst { on_load } }, &phases)
            .percent(15..615)
    };

    let results = [false, true].map(run);
    assert!(harm(&results) < HARM_MAX && results[1].remote() < 5.0, "{results:.1?}");
}

#[test]
fn no_pod_gets_more_traffic_for_being_sicker() {
    /// The difference, in percentage points, that chance alone stays below.
    const CHANCE: f64 = 3.0;
    let mut random = Random::from_seed(first_seed());

    let backgrounds = [Sickness::Well, Sickness::Errors(0.3, 429), Sickness::Errors(0.1, 500)];
    let timeouts = [0.3, 3.0, 100.0].into_iter().cycle().skip(random.one_of(&[0, 1, 2]));
    for (background, timeout) in backgrounds.into_iter().zip(timeouts) {
        let calm = Conditions { timeout, workers: 20, load: 0.05, ..CALM }.with(EVERYWHERE, background);
        let mut slow = calm;
        slow.pods[0][0] = Sickness::Slow(10.0);
        let incidents =
            [calm, slow, calm.with(0..1, Sickness::Errors(1.0, 429)), calm.with(0..1, Sickness::Hangs(1.0))];

        for on_load in [false, true] {
            let clients = random.one_of(&[1, 10]);
            let [well, slow, rejecting, hanging] = incidents.map(|incident| {
                let share = |random| {
                    meet(Setup { random, clients, policy: Policy::LocalFirst { on_load } }, calm, incident).at(0..1)
                };
                mean_of_runs(3, &mut random.clone(), share)
            });

            let shares = format!("well {well:.1}, slow {slow:.1}, rejecting {rejecting:.1}, hanging {hanging:.1}");
            println!("{background:?}, {clients} clients, onLoad {on_load}, {timeout} s: {shares}");
            assert!(slow.max(rejecting) <= well + CHANCE && hanging <= slow.min(rejecting) + CHANCE);
        }
    }
}
