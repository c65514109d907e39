//! The one source of chance.

use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};

/// A seeded generator; clones share it.
#[derive(Debug, Clone)]
pub(super) struct Dice(Arc<Mutex<StdRng>>);

impl Dice {
    pub(super) fn new(seed: u64) -> Self {
        Self(Arc::new(Mutex::new(StdRng::seed_from_u64(seed))))
    }

    /// A generator whose use does not shift this one's.
    pub(super) fn fork(&self) -> Self {
        Self::new(self.number(0..u64::MAX))
    }

    pub(super) fn number(&self, range: Range<u64>) -> u64 {
        self.0.lock().random_range(range)
    }

    pub(super) fn index(&self, length: usize) -> usize {
        self.number(0..length as u64) as usize
    }

    pub(super) fn percent(&self, chance: u64) -> bool {
        self.number(0..100) < chance
    }

    pub(super) fn pick<T: Clone>(&self, choices: &[T]) -> T {
        choices[self.index(choices.len())].clone()
    }

    /// Lets some milliseconds of simulated time pass.
    pub(super) async fn pause(&self, milliseconds: Range<u64>) {
        tokio::time::sleep(Duration::from_millis(self.number(milliseconds))).await;
    }
}
