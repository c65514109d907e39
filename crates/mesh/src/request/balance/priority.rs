//! How load moves to the next locality as the endpoints of a nearer one fail (Envoy's priority levels).

use crate::request::spillover::local_share::LocalHealth;

/// A locality is taken to have this capacity, in percent of the load (Envoy's overprovisioning factor).
const OVERPROVISIONING: usize = 140;

/// The level that gets a request, by a random number. Each takes the share that its healthy endpoints can carry and leaves the
/// rest to the next; if all together cannot carry the load, they share it in that proportion. `None`: nothing is healthy.
pub(super) fn choose_level(levels: impl Iterator<Item = LocalHealth>, entropy: u64) -> Option<usize> {
    let (mut total, mut bounds) = (0, Vec::new());
    for level in levels {
        total = (total + (OVERPROVISIONING * level.healthy).div_ceil(level.known.max(1))).min(100);
        bounds.push(total);
        if total == 100 {
            break;
        }
    }
    // Mixed, because the same number also chooses the cluster and the endpoint.
    let point = (entropy.wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 32).checked_rem(total as u64)?;
    bounds.iter().position(|bound| point < *bound as u64)
}
