//! Sequences that chance rarely produces, and the promises of the manual about copies.

use std::time::Duration;

use super::events::Event::{
    self, BackUp, BackUpHub, ChangeLeader, CutFromCaller, CutFromHub, CutHub, DamageVerdict, HandOver, Pause, Reboot,
    RestartCaller, Restore, RestoreHub, StartCopy, StartReplacement, StopOne,
};
use super::installation::Ground;
use super::world::World;
use super::{RECOVERY, for_each_seed};

const SEEDS: u64 = 20;
/// The index of the first installation. Installations are numbered in the order of their start.
const ORIGINAL: usize = 0;
const SECOND: usize = 1;
/// A time that is long enough for a checkpoint, and for any decision of the hub.
const A_WHILE: Duration = Duration::from_secs(70);

impl World {
    /// Applies short events to an installation one after the other, and runs for `A_WHILE` after each.
    fn meet_in_turn(&mut self, index: usize, events: &[Event]) {
        for event in events {
            self.meet(*event, index, Duration::from_secs(3));
            self.run_for(A_WHILE);
        }
    }

    fn has_name(&self, index: usize) -> bool {
        self.leader.instances().is_held_by(&self.installations[index].id())
    }
}

#[test]
fn a_machine_that_has_rebooted_is_restored_after_its_hub() {
    for_each_seed(SEEDS, |world| {
        world.meet_in_turn(ORIGINAL, &[BackUp, BackUpHub, Reboot, RestoreHub, Restore]);
        world.until_recovered(RECOVERY);
    });
}

#[test]
fn a_copy_stays_fenced_when_its_original_is_lost_even_if_it_forgets_the_fence() {
    for_each_seed(SEEDS, |world| {
        world.meet_in_turn(ORIGINAL, &[BackUp, StartCopy, StopOne]);
        world.meet_in_turn(0, &[DamageVerdict]);
        assert!(!world.has_name(0));
    });
}

#[test]
fn a_copy_stays_fenced_at_a_hub_that_has_never_seen_it() {
    for_each_seed(SEEDS, |world| {
        world.meet_in_turn(ORIGINAL, &[BackUp, RestartCaller, BackUpHub, StartCopy, StopOne, RestoreHub]);
        assert!(!world.has_name(0));
    });
}

#[test]
fn a_copy_that_is_first_after_an_outage_of_the_hub_does_not_get_the_name() {
    for outage in [ChangeLeader, CutHub] {
        for_each_seed(SEEDS, |world| {
            world.meet_in_turn(ORIGINAL, &[BackUp, RestartCaller]);
            world.meet(CutFromCaller, ORIGINAL, 3 * A_WHILE);
            world.meet(outage, ORIGINAL, A_WHILE);
            world.meet_in_turn(ORIGINAL, &[StartCopy, RestartCaller]);
            assert!(world.has_name(ORIGINAL), "{outage:?}");
        });
    }
}

#[test]
fn a_handover_outlasts_a_restore_of_the_hub() {
    for_each_seed(SEEDS, |world| {
        world.meet_in_turn(ORIGINAL, &[StartReplacement, BackUpHub]);
        world.meet_in_turn(SECOND, &[HandOver, RestoreHub]);
        assert!(world.has_name(SECOND));

        world.meet_in_turn(ORIGINAL, &[StopOne]);
        world.meet(Reboot, 0, A_WHILE);
        world.meet_in_turn(0, &[RestoreHub]);
        world.until_recovered(RECOVERY);
    });
}

#[test]
fn a_snapshot_without_a_network_does_not_overtake_its_original() {
    for_each_seed(SEEDS, |world| {
        if world.installations[ORIGINAL].ground == Ground::Machine {
            return;
        }

        world.meet_in_turn(ORIGINAL, &[BackUp]);
        world.meet(StartCopy, ORIGINAL, Duration::ZERO);
        world.meet(CutFromHub, SECOND, 5 * A_WHILE);
        world.meet(CutFromCaller, SECOND, 5 * A_WHILE);
        world.meet(Pause, ORIGINAL, 4 * A_WHILE);
        world.run_for(6 * A_WHILE);
        assert!(world.has_name(ORIGINAL) && !world.has_name(SECOND));
    });
}

#[test]
fn a_restarted_caller_waits_for_the_holder_while_the_hub_is_down() {
    for_each_seed(SEEDS, |world| {
        world.meet(ChangeLeader, ORIGINAL, 2 * A_WHILE);
        world.meet_in_turn(ORIGINAL, &[StartReplacement]);
        world.meet(DamageVerdict, SECOND, Duration::ZERO);
        world.run_for(Duration::from_secs(5));

        world.meet(CutFromCaller, ORIGINAL, Duration::from_secs(5));
        world.meet(RestartCaller, ORIGINAL, Duration::ZERO);
        world.run_for(Duration::from_secs(4));
        assert!(world.caller.reached(world.start + world.now).is_none());
    });
}

#[test]
fn an_earlier_holder_writes_nothing_while_the_gateway_of_its_successor_serves() {
    for_each_seed(SEEDS, |world| {
        world.meet(Pause, ORIGINAL, A_WHILE * 3 / 2);
        world.meet_in_turn(ORIGINAL, &[StartReplacement]);
        world.meet(CutFromHub, SECOND, 2 * A_WHILE);
        world.run_for(A_WHILE);
        assert!(world.has_name(SECOND));
    });
}
