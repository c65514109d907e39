//! The decisions of clients and servers together, around a queueing model of three clusters with three pods each.
//!
//! `world` is the model, and `conditions` its input. `benefit` checks that spillover helps where it should, and `harm`
//! that it adds at most a few percentage points to the failures. `distance` checks both for the preference of the nearest cluster.

mod benefit;
mod conditions;
mod distance;
mod harm;
mod world;

/// The seed of a simulation: `ISTHMUS_SEED`, or 1. The results are statistics, so they must be the same in every run of
/// CI.
fn first_seed() -> u64 {
    let seed = std::env::var("ISTHMUS_SEED").map_or(1, |it| it.parse().unwrap());
    println!("REPRODUCE WITH: ISTHMUS_SEED={seed}");
    seed
}
