//! The order of the cases within a round.

use rand::SeedableRng as _;
use rand::rngs::StdRng;
use rand::seq::SliceRandom as _;

/// Shuffles the cases, so that none always follows the same other one. The round's number is the seed. Round 1 keeps the
/// given order, which becomes that of the tables.
pub(crate) fn shuffled<T>(cases: impl IntoIterator<Item = T>, round: u32) -> Vec<T> {
    let mut cases: Vec<T> = cases.into_iter().collect();
    if round > 1 {
        cases.shuffle(&mut StdRng::seed_from_u64(round.into()));
    }
    cases
}
