//! What an importer remembers of withdrawn exports, so that the hub cannot replay their earlier versions. Pure.
//!
//! **Guarantee:** no export is accepted with a serial below the one that was last accepted under its name. An exporter
//! can sign a *floor*: a serial below which it has no export. A withdrawn export below the floor takes no space. Of the
//! other withdrawn exports, the importer keeps at most [`WITHDRAWN_MAX`] serials, and the guarantee ends for those that
//! it forgets.

use std::cmp::Reverse;
use std::sync::Arc;

use api::trust::{Export, Signed};
use mesh::model::changed_shared_keys;

use super::{AcceptedFact, AcceptedFacts, AcceptedMember};

/// Maximum number of withdrawn exports that are remembered, for all members together. Only exporters that sign no
/// floor, or that the hub hides, leave that many.
pub(crate) const WITHDRAWN_MAX: usize = 4096;

impl AcceptedFact<Export> {
    /// Creates the record of a withdrawn export, which keeps only the serial.
    pub(crate) fn withdrawn(serial: u64) -> Arc<Self> {
        Arc::new(Self { signed: Signed::default(), value: Export { serial, ..Export::default() }, present: false })
    }
}

impl AcceptedMember {
    /// Returns the member's signed export floor: the serial below which it has no export. 0 if it has signed none.
    pub(crate) fn export_floor(&self) -> u64 {
        self.gateways.as_ref().map_or(0, |it| it.value.export_floor)
    }

    /// Returns the serials of the member's withdrawn exports, the newest first.
    fn withdrawn_serials(&self) -> Vec<u64> {
        let mut serials = Vec::from_iter(self.exports.values().filter(|it| !it.present).map(|it| it.value.serial));
        serials.sort_unstable_by_key(|it| Reverse(*it));
        serials
    }
}

/// Whether [`forget`] can change `after`, given that it cannot change `before`.
pub(crate) fn may_forget(before: &AcceptedFacts, after: &AcceptedFacts) -> bool {
    after.members.iter().any(|(cluster, new)| {
        let Some(old) = before.members.get(cluster) else { return true };
        let is_withdrawn = |name| new.exports.get(name).is_some_and(|fact| !fact.present);
        old.export_floor() != new.export_floor()
            || changed_shared_keys(&old.exports, &new.exports).into_iter().any(is_withdrawn)
    })
}

/// Forgets the withdrawn exports that are below their member's floor. If more than [`WITHDRAWN_MAX`] remain, the
/// members that have the most also lose their oldest ones.
pub(crate) fn forget(accepted: &mut AcceptedFacts) {
    let uncovered =
        |member: &AcceptedMember| member.withdrawn_serials().partition_point(|it| *it >= member.export_floor());
    let counts = Vec::from_iter(accepted.members.values().map(|member| uncovered(member)));
    let share = fair_share(counts.clone(), WITHDRAWN_MAX);

    for (member, count) in accepted.members.values_mut().zip(counts) {
        if let Some(&newest_forgotten) = member.withdrawn_serials().get(count.min(share)) {
            let exports = &mut Arc::make_mut(member).exports;
            for (name, _) in exports.clone().iter().filter(|(_, it)| !it.present && it.value.serial <= newest_forgotten)
            {
                exports.remove(name);
            }
        }
    }
}

/// Returns the highest cap on each of the `counts` that keeps their sum within `total`, or `usize::MAX` if they need no
/// cap.
fn fair_share(mut counts: Vec<usize>, mut total: usize) -> usize {
    counts.sort_unstable();
    for (index, count) in counts.iter().enumerate() {
        let share = total / (counts.len() - index);
        if *count > share {
            return share;
        }
        total -= count;
    }
    usize::MAX
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_member_with_many_withdrawals_takes_no_room_from_one_with_few() {
        assert_eq!(fair_share(vec![90_000, 0, 10], 100), 90);
        assert_eq!(fair_share(vec![90_000, 70, 10], 100), 45);
        assert_eq!(fair_share(vec![60, 30, 10], 100), usize::MAX);
    }
}
