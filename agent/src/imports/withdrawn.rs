//! What an importer remembers of withdrawn exports, so that the hub cannot replay their earlier versions. Pure.
//!
//! **Guarantee:** no export is accepted with a serial below the one that was last accepted under its name. That takes no space
//! for a name once its exporter has signed a floor above it, and at most [`WITHDRAWN_MAX`] serials before that.

use std::cmp::Reverse;
use std::sync::Arc;

use api::trust::{Export, Signed};

use super::{AcceptedFact, AcceptedFacts, AcceptedMember};

/// The most withdrawn exports of all members together. Only exporters that sign no floor, or hidden ones, leave that many.
pub(crate) const WITHDRAWN_MAX: usize = 4096;

impl AcceptedFact<Export> {
    /// A withdrawn export. Its serial is all that is left of it.
    pub(super) fn withdrawn(serial: u64) -> Self {
        Self { signed: Signed::default(), value: Export { serial, ..Export::default() }, present: false }
    }
}

impl AcceptedMember {
    /// The serial below which the member has no export, as it has signed.
    pub(crate) fn export_floor(&self) -> u64 {
        self.gateways.as_ref().map_or(0, |it| it.value.export_floor)
    }

    /// The serials of its withdrawn exports, the newest first.
    fn withdrawn_serials(&self) -> Vec<u64> {
        let mut serials = Vec::from_iter(self.exports.values().filter(|it| !it.present).map(|it| it.value.serial));
        serials.sort_unstable_by_key(|it| Reverse(*it));
        serials
    }
}

/// Forgets the withdrawn exports that a floor covers, and beyond [`WITHDRAWN_MAX`] the oldest of the members that have most.
pub(crate) fn forget(accepted: &mut AcceptedFacts) {
    let uncovered =
        |member: &AcceptedMember| member.withdrawn_serials().partition_point(|it| *it >= member.export_floor());
    let counts = Vec::from_iter(accepted.members.values().map(|member| uncovered(member)));
    let share = fair_share(counts.clone(), WITHDRAWN_MAX);

    for (member, count) in accepted.members.values_mut().zip(counts) {
        if let Some(&newest_forgotten) = member.withdrawn_serials().get(count.min(share)) {
            Arc::make_mut(member).exports.retain(|_, it| it.present || it.value.serial > newest_forgotten);
        }
    }
}

/// The greatest limit for each count with which their sum is within a total.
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
