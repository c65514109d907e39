//! Simulates the agents and the gateway of one member, the hub's leader and a caller's gateway together, under random
//! events (ADR 42).
//!
//! The decisions of all three, the hub's state and the conversions between their messages are the production code.
//! Raft, which the other simulations cover, and all I/O are left out. `world` checks the guarantee at every step, `keeper`
//! checks that a restore undoes no decision (ADR 56), and `events` defines what can happen.

mod caller;
mod events;
mod installation;
mod keeper;
mod leader;
mod scenarios;
mod world;

use std::time::Duration;

use super::dice::Dice;
use events::Event;
use installation::Ground;
use world::World;

/// The time after the last fault within which a member's only instance must publish and get flows.
const RECOVERY: Duration = Duration::from_secs(25);

const SEEDS: u64 = 400;

/// Runs `rounds` worlds with consecutive seeds. `ISTHMUS_ROUNDS` overrides the number, and `ISTHMUS_SEED` sets the
/// first seed.
fn for_each_seed(rounds: u64, run: impl Fn(&mut World)) {
    let number = |name, default: u64| std::env::var(name).map_or(default, |it| it.parse().unwrap());
    let first = number("ISTHMUS_SEED", 1);

    for seed in (0..number("ISTHMUS_ROUNDS", rounds)).map(|round| first.wrapping_add(round)) {
        println!("ISTHMUS_SEED={seed}");
        let dice = Dice::new(seed);
        let mut world = World::new(dice.pick(&[Ground::Machine, Ground::Kubernetes]), dice);
        world.until_recovered(RECOVERY);
        world.run_for(Duration::from_secs(5));
        run(&mut world);
    }
}

fn meet_events(world: &mut World, choices: &[Event]) {
    for _ in 0..world.dice.number(1..25) {
        let event = world.dice.pick(choices);
        let index = world.dice.index(world.installations.len());
        let duration = Duration::from_millis(world.dice.number(500..world.dice.pick(&[5000, 40_000])));
        world.meet(event, index, duration);

        let pause_max_ms = world.dice.pick(&[3000, 20_000, 90_000]);
        world.run_for(Duration::from_millis(world.dice.number(0..pause_max_ms)));
    }
    world.heal();
}

#[test]
fn a_member_without_a_copy_is_never_taken_for_one() {
    for_each_seed(SEEDS, |world| {
        meet_events(world, Event::WITHOUT_COPIES);
        world.until_recovered(RECOVERY);
    });
}

#[test]
fn one_instance_writes_and_gets_the_flows_whatever_its_copies_do() {
    for_each_seed(SEEDS, |world| {
        meet_events(world, &[Event::WITHOUT_COPIES, Event::WITH_COPIES, Event::WITH_COPIES].concat());
        world.run_for(RECOVERY);
        world.keep_one_installation();
        world.until_recovered(RECOVERY);
    });
}
