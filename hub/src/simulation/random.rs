//! Runs that nobody planned: agents, an operator and the nemesis at once. Afterwards the hub must work again.

use std::ops::Range;
use std::sync::Arc;
use std::thread;

use hub_state::FeatureLevel;
use tokio::task::JoinSet;
use tokio_util::sync::CancellationToken;

use super::clients::{Agent, CLUSTERS};
use super::dice::Dice;
use super::duplicates;
use super::nemesis::cause_faults;
use super::operator::Operator;
use super::world::{Setup, World, simulate};

/// `FROM..TO`, or one seed, whose story and logs are then printed.
const SEEDS_VARIABLE: &str = "ISTHMUS_SEEDS";
const SEEDS_DEFAULT: Range<u64> = 0..30;
const FAULTS_PER_SEED: u64 = 20;

/// What happened in a run.
#[derive(Debug, PartialEq, Eq)]
struct Summary {
    writes: u64,
    snapshots_installed: u64,
    member_changes: u64,
    trace: Vec<(u64, u64)>,
}

fn run(seed: u64) -> Summary {
    let dice = Dice::new(!seed);
    let setup = Setup {
        voters: dice.pick(&[1, 3, 3, 3, 5]),
        snapshot_every: dice.pick(&[3, 10, 40]),
        level: dice.pick(&[FeatureLevel::INITIAL, FeatureLevel::FLOOR, FeatureLevel::LATEST]),
        rtt_ms: dice.pick(&[0, 0, 20, 150, 300]),
    };
    simulate(seed, setup, story)
}

async fn story(world: &Arc<World>) -> Summary {
    world.note(world.setup);
    let agent = |name| {
        let world = Arc::clone(world);
        async move { Agent::join(&world, name).await.run().await }
    };
    let mut agents: JoinSet<()> = CLUSTERS.into_iter().map(agent).collect();
    agents.spawn(duplicates::run(Arc::clone(world)));
    let stop = CancellationToken::new();
    let operator = telemetry::spawn(Operator::new(world).run(stop.clone()));
    cause_faults(world, FAULTS_PER_SEED).await;

    world.note("the faults end");
    world.heal();
    stop.cancel();
    drop(agents);
    let operator = world.in_time("the operator", operator).await.unwrap();
    world.in_time("a join", Agent::join(world, "south")).await.write(1).await;
    world.list_present_members();
    world.until("all nodes to have everything", || world.has_converged()).await;
    let invariants = world.invariants();
    Summary {
        writes: invariants.acknowledged() as u64,
        snapshots_installed: world.network.links().snapshots_installed,
        member_changes: operator.member_changes,
        trace: invariants.trace(),
    }
}

fn seeds() -> Range<u64> {
    let Ok(text) = std::env::var(SEEDS_VARIABLE) else { return SEEDS_DEFAULT };
    let number = |text: &str| text.parse::<u64>().expect("seeds are a number, or FROM..TO");
    if let Some((from, to)) = text.split_once("..") {
        return number(from)..number(to);
    }
    telemetry::init_logging("hub");
    number(&text)..number(&text) + 1
}

/// Runs the seeds on all cores. A run is deterministic because it stays on one thread.
fn run_all(seeds: Range<u64>) -> Vec<(u64, thread::Result<Summary>)> {
    let cores = thread::available_parallelism().unwrap().get();
    let run_share = |core| {
        let share = seeds.clone().skip(core).step_by(cores);
        share.map(|seed| (seed, std::panic::catch_unwind(|| run(seed)))).collect::<Vec<_>>()
    };
    thread::scope(|scope| {
        let workers: Vec<_> = (0..cores).map(|core| scope.spawn(move || run_share(core))).collect();
        workers.into_iter().flat_map(|worker| worker.join().unwrap()).collect()
    })
}

#[test]
fn random_faults_break_no_invariant() {
    let (mut passed, mut failed) = (Vec::new(), Vec::new());
    for (seed, outcome) in run_all(seeds()) {
        match outcome {
            Ok(summary) => passed.push(summary),
            Err(_) => {
                println!("REPRODUCE WITH: {SEEDS_VARIABLE}={seed} cargo test -p isthmus-hub --lib random_faults");
                failed.push(seed);
            }
        }
    }
    let sum = |part: fn(&Summary) -> u64| passed.iter().map(part).sum::<u64>();
    println!(
        "{} seeds passed: {} faults, {} acknowledged writes, {} states checked, {} snapshots installed, {} changes of members",
        passed.len(),
        sum(|_| FAULTS_PER_SEED),
        sum(|run| run.writes),
        sum(|run| run.trace.len() as u64),
        sum(|run| run.snapshots_installed),
        sum(|run| run.member_changes),
    );
    assert!(failed.is_empty(), "these seeds failed: {failed:?}");
}

#[test]
fn a_seed_repeats() {
    for seed in 0..3 {
        assert_eq!(run(seed), run(seed), "seed {seed}");
    }
}
