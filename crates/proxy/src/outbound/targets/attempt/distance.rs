//! Moves a first attempt to the nearest clusters.

use std::time::Instant;

use mesh::request::{DistanceFacts, Pick, Target, place};

use super::Attempts;
use super::distance_entry::DistanceEntry;
use super::selected::SelectedTarget;

impl Attempts<'_> {
    /// Returns the pick that the attempt takes instead of `picked`, and its entry. Later attempts take what the load
    /// balancer has picked, because the nearest clusters may have failed the first.
    pub(super) fn prefer_nearest(&self, picked: Pick, now: Instant) -> (Pick, Option<DistanceEntry>) {
        if self.made > 0 || self.declined.is_some() || picked.target.cluster().is_none() {
            return (picked, None);
        }

        let placed = self.with_distance_facts(now, |facts| {
            let placement = place(self.current(), picked.tier, &picked.target, facts)?;
            let moves = !placement.distance.is_nearest && self.may_move_to_nearest(now);
            let moved = moves.then(|| placement.pick_nearest(self.current(), facts, &rand::random::<u64>().into()));
            Some(moved.flatten().map_or((None, placement.distance), |(pick, distance)| (Some(pick), distance)))
        });
        let Some((moved, distance)) = placed else { return (picked, None) };

        (moved.unwrap_or(picked), Some(DistanceEntry::new(&self.destination, distance, self.is_request)))
    }

    /// Whether a first attempt would now go to a nearer cluster. The gateways report their round trips only when the
    /// proxy has connected to them, which is after the first picks.
    pub(super) fn has_nearer_target(&self, chosen: &SelectedTarget) -> bool {
        let now = Instant::now();
        let is_far = |facts: &DistanceFacts<'_>| {
            place(self.current(), chosen.tier, &chosen.target, facts).is_some_and(|it| !it.distance.is_nearest)
        };
        self.made == 1 && self.with_distance_facts(now, is_far) && self.may_move_to_nearest(now)
    }

    /// The answer holds for the whole call, so that it does not go back and forth.
    fn may_move_to_nearest(&self, now: Instant) -> bool {
        *self.moves_to_nearest.get_or_init(|| self.destination.spillover.distances().moves_call(now, rand::random()))
    }

    fn with_distance_facts<T>(&self, now: Instant, decide: impl FnOnce(&DistanceFacts<'_>) -> T) -> T {
        decide(&DistanceFacts {
            load: &|target: &Target| self.load_of(target, now),
            round_trip: &|cluster| self.engine.remote_dialer.gateways.round_trip(cluster),
        })
    }
}
