//! Weighted choices in logarithmic time.

/// Weights laid end to end.
#[derive(Debug, Clone)]
pub(crate) struct Weights {
    /// The running sums.
    ends: Vec<u64>,
    /// How far each turn of round robin advances.
    step: u64,
}

impl FromIterator<u64> for Weights {
    fn from_iter<I: IntoIterator<Item = u64>>(weights: I) -> Self {
        let mut ends = Vec::new();
        let mut total = 0;
        let mut are_equal = true;
        for weight in weights {
            are_equal &= ends.first().is_none_or(|first| *first == weight);
            total += weight;
            ends.push(total);
        }
        let step = if are_equal { ends.first().copied().unwrap_or(0) } else { mixing_step(total) };
        Self { ends, step }
    }
}

impl Weights {
    /// The index for a random number; `None` if there is no weight.
    pub(crate) fn at(&self, random: u64) -> Option<usize> {
        let point = random.checked_rem(*self.ends.last()?)?;
        Some(self.ends.partition_point(|end| *end <= point))
    }

    /// The index for a value of the round-robin counter. Each index gets its share of every round.
    pub(crate) fn at_turn(&self, turn: u64) -> Option<usize> {
        let point = (u128::from(turn) * u128::from(self.step)).checked_rem((*self.ends.last()?).into())?;
        self.at(point.try_into().ok()?)
    }
}

/// A step near the golden ratio spreads the turns of a heavy target. One that is coprime to the total visits every point.
fn mixing_step(total: u64) -> u64 {
    let near = u64::try_from(u128::from(total) * 61_803_398_875 / 100_000_000_000).unwrap_or(1);
    (near.max(1)..).find(|step| gcd(*step, total) == 1).unwrap_or(1)
}

fn gcd(a: u64, b: u64) -> u64 {
    if b == 0 { a } else { gcd(b, a % b) }
}
