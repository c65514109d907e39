//! Random choices: all of a decision are derived from one number.

use crate::model::{FractionalPercent, WeightedDestination};

/// The purposes of random choices. They are independent, so that a fault says nothing about the destination.
#[derive(Clone, Copy)]
pub(super) enum DrawPurpose {
    Destination,
    Delay,
    Abort,
    Cookie,
    Mirror(usize),
    /// The cluster of a tier, by the number of the tier.
    Cluster(usize),
    /// Whether a draining cluster takes part, by its index.
    Draining(usize),
    /// The split of each exporter.
    Split,
    /// Whether the evacuated local cluster takes part.
    Evacuation,
}

/// A number that depends on the entropy and the purpose only, evenly distributed (splitmix64).
pub(super) fn draw(entropy: u64, purpose: DrawPurpose) -> u64 {
    let position = match purpose {
        DrawPurpose::Destination => 1,
        DrawPurpose::Delay => 2,
        DrawPurpose::Abort => 3,
        DrawPurpose::Cookie => 4,
        DrawPurpose::Mirror(index) => 5_u64.wrapping_add(index as u64),
        DrawPurpose::Cluster(tier) => (1_u64 << 32).wrapping_add(tier as u64),
        DrawPurpose::Draining(index) => (1_u64 << 33).wrapping_add(index as u64),
        DrawPurpose::Split => 1 << 34,
        DrawPurpose::Evacuation => 1 << 35,
    };
    let state = entropy.wrapping_add(position.wrapping_mul(0x9e37_79b9_7f4a_7c15));
    let mixed = (state ^ (state >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    mixed ^ (mixed >> 31)
}

/// Whether this request is within the share.
pub(super) fn hits(share: FractionalPercent, entropy: u64, purpose: DrawPurpose) -> bool {
    share.hits((draw(entropy, purpose) >> 32) as u32)
}

/// One of several destinations by weight: its index, and the sum. Without any weight the first one counts.
pub(super) fn destination(destinations: &[WeightedDestination], entropy: u64) -> Option<(usize, u64)> {
    let weights = destinations.iter().map(|destination| destination.weight);
    let index = by_weight(weights.clone(), draw(entropy, DrawPurpose::Destination)).unwrap_or(0);
    (!destinations.is_empty()).then(|| (index, weights.map(u64::from).sum()))
}

/// The index of one of a few weights, which grows with the drawn number; `None` if all are 0.
pub(super) fn by_weight(mut weights: impl Iterator<Item = u32> + Clone, drawn: u64) -> Option<usize> {
    let total: u64 = weights.clone().map(u64::from).sum();
    let point = (u128::from(drawn) * u128::from(total)) >> 64;
    let mut end = 0;
    weights.position(|weight| {
        end += u128::from(weight);
        point < end
    })
}
