//! One live instance for each name.

use hub_state::HolderSign::{Awaited, Heard, ReachedBy, Stalled, Unheard};
use hub_state::Standing::{Fenced, Serving, Waiting};
use hub_state::{
    Action, ApplyResult, Checkpoint, Circumstances, Claim, FeatureLevel, HolderSign, Instances, LeaseClock, Reach,
    Reached, State,
};

use super::support::*;

fn at(is_lease_live: bool, sign: HolderSign, now_ms: u64) -> Circumstances {
    Circumstances { is_lease_live, sign, now_ms, level: FeatureLevel::LATEST }
}

fn held_by_blue() -> Instances {
    let mut instances = Instances::default();
    assert_eq!(instances.claim(&claim("blue"), at(true, Unheard, 10)), Serving);
    instances
}

#[test]
fn a_newcomer_gets_the_name_only_if_its_holder_is_gone() {
    for (is_live, sign, expected) in
        [(true, Heard, Fenced), (true, Unheard, Waiting), (false, Awaited, Waiting), (false, Unheard, Serving)]
    {
        assert_eq!(
            held_by_blue().claim(&claim("green"), at(is_live, sign.clone(), 20)),
            expected,
            "{is_live}, {sign:?}"
        );
    }
}

#[test]
fn a_newcomer_waits_while_the_holders_gateways_are_reached() {
    let mut instances = held_by_blue();
    let reached = || ReachedBy(cluster("west2"));
    assert_eq!(instances.claim(&claim("green"), at(false, reached(), 20)), Waiting);
    assert_eq!(instances.fenced[0].witness, Some(cluster("west2")));
    assert_eq!(instances.clone().claim(&claim("green"), at(false, Unheard, 30)), Serving);

    // The holder's agents return, and later the holder is lost.
    for sign in [Heard, reached(), Unheard] {
        assert_eq!(instances.claim(&claim("green"), at(false, sign, 30)), Fenced);
    }
}

#[test]
fn a_stored_log_entry_about_a_stalled_holder_applies_as_it_did() {
    let mut instances = held_by_blue();
    assert_eq!(instances.claim(&claim("green"), at(true, Stalled, 20)), Waiting);
    assert!(instances.fenced[0].is_waiting && instances.fenced[0].witness.is_none());
}

#[test]
fn only_a_current_report_of_an_unrestricted_member_speaks_for_the_holder() {
    // Each report is an agent's number and the holder epoch that its gateways reach. The holder's epoch is 10.
    let sign = |state: &State, witness, reports: &[(u64, Option<u64>)], now_ms| {
        let mut clock = LeaseClock::new(100, 0);
        for &(agent, holder_epoch) in reports {
            let reached =
                holder_epoch.map(|holder_epoch| (cluster("east"), Reached { holder_epoch, ..Reached::default() }));
            let members = reached.into_iter().collect();
            clock.handle_reach(&cluster(witness), Reach { agent, members }, state.resources(), 100);
        }
        clock.handle_claim(&cluster("east"), &claim("green"), &held_by_blue(), now_ms)
    };

    let mut state = latest();
    let reached = (1, Some(10));
    assert_eq!(sign(&state, "west2", &[reached, (2, None)], 200), ReachedBy(cluster("west2")));
    assert_eq!(sign(&state, "west2", &[reached, (1, None)], 200), Unheard, "withdrawn");
    assert_eq!(sign(&state, "west2", &[reached], 201), Unheard, "expired");
    assert_eq!(sign(&state, "west2", &[(1, Some(9))], 200), Unheard, "an earlier holder");
    assert_eq!(sign(&state, "east", &[reached], 200), Unheard, "the member itself");
    assert_eq!(sign(&state, "west2", &[], 99), Awaited, "a new leader");

    revision(apply(
        &mut state,
        Action::SetScope { cluster: cluster("west2"), scope: scope(["a", "*", "*", "*"]), replaces_set_at_ms: 0 },
    ));
    assert_eq!(sign(&state, "west2", &[reached], 200), Unheard, "a restricted member");
}

#[test]
fn a_fence_outlasts_the_holder_a_reboot_and_a_flood_of_copies() {
    let mut instances = held_by_blue();
    for number in 0..10_000 {
        assert_eq!(instances.claim(&claim(&number.to_string()), at(true, Heard, 20)), Fenced);
    }
    assert_eq!(instances.fenced.len(), 16);
    let rebooted = Claim { previous_id: "0".to_owned(), ..claim("rebooted") };
    for copy in [claim("0"), rebooted, Claim { was_fenced: true, ..claim("9999") }] {
        assert_eq!(instances.claim(&copy, at(false, Unheard, 30)), Fenced);
    }
}

#[test]
fn an_original_that_counted_as_lost_is_a_newcomer() {
    let mut instances = held_by_blue();
    assert_eq!(instances.claim(&claim("green"), at(false, Unheard, 20)), Serving);

    let original = Claim { previous_id: "blue".to_owned(), holder_epoch: 10, ..claim("blue") };
    let level_4 = Circumstances { level: FeatureLevel::MEMBER_CONTROLS, ..at(false, Unheard, 30) };
    let answers =
        [at(true, Heard, 30), at(false, Unheard, 30), level_4].map(|it| instances.clone().claim(&original, it));
    assert_eq!(answers, [Fenced, Serving, Fenced]);
}

#[test]
fn a_restored_hub_learns_of_a_later_handover_in_either_order() {
    let later = |id: &str, was_fenced| Claim { previous_id: id.to_owned(), was_fenced, holder_epoch: 50, ..claim(id) };
    let [old, new] = [(later("blue", true), Fenced), (later("green", false), Serving)];
    for order in [[&old, &new], [&new, &old]] {
        let mut instances = held_by_blue();
        for (claim, expected) in order.repeat(2) {
            assert_eq!(instances.claim(claim, at(true, Unheard, 60)), *expected);
        }
    }
}

#[test]
fn a_restored_hub_does_not_fence_the_backup_of_a_machine_that_has_rebooted() {
    let rebooted = Claim { previous_id: "green".to_owned(), holder_epoch: 50, ..claim("green") };
    let backup = Claim { previous_id: "blue".to_owned(), holder_epoch: 10, ..claim("restored") };

    for (level, expected) in [(FeatureLevel::MEMBER_CONTROLS, Fenced), (FeatureLevel::RECOVERY, Serving)] {
        let mut instances = held_by_blue();
        assert_eq!(instances.claim(&rebooted, Circumstances { level, ..at(true, Unheard, 60) }), Serving);
        assert_eq!(instances.claim(&backup, Circumstances { level, ..at(false, Unheard, 70) }), expected, "{level}");
    }
}

#[test]
fn only_the_holder_writes_before_and_after_a_handover() {
    fn write_as(state: &mut State, id: &str) -> ApplyResult {
        let action = Box::new(transact(east(), id, vec![export("east", "a/a", state.revision(), &[])]));
        apply(
            state,
            Action::OfInstance {
                cluster: cluster("east"),
                instance: id.to_owned(),
                retired: Default::default(),
                action,
            },
        )
    }

    let mut state = latest();
    for id in ["blue", "green"] {
        revision(apply(&mut state, Action::ClaimName { cluster: cluster("east"), claim: claim(id), sign: Heard }));
    }

    revision(write_as(&mut state, "blue"));
    assert_eq!(refusal(write_as(&mut state, "green")), "fenced");

    let hand_over = |id: &str| Action::HandOver { cluster: cluster("east"), instance: id.to_owned() };
    assert_eq!(refusal(apply(&mut state, hand_over("typo"))), "invalid");
    revision(apply(&mut state, hand_over("green")));
    revision(write_as(&mut state, "green"));

    revision(apply(&mut state, Action::ExpireLease { cluster: cluster("east"), epoch: 1 }));
    assert_eq!(refusal(write_as(&mut state, "blue")), "fenced");
    assert_eq!(refusal(write_as(&mut state, "unknown")), "fenced");
}

#[test]
fn only_the_first_to_show_the_highest_checkpoint_speaks_for_an_id_also_after_restarts() {
    let mut state = latest();
    for (name, id, count, at_ns, is_behind) in [
        ("the original", "blue", 5, 50, false),
        ("its other replica", "blue", 5, 50, false),
        ("an old snapshot, whose clock is ahead", "blue", 4, 99, true),
        ("the original continues", "blue", 6, 60, false),
        ("a new snapshot continues too", "blue", 6, 61, true),
        ("a successor", "green", 1, 70, false),
        ("the old snapshot is restored again", "blue", 4, 99, true),
    ] {
        let checkpoint = Checkpoint { count, at_ns };
        let noted = apply(
            &mut state,
            Action::NoteCheckpoint {
                cluster: cluster("east"),
                instance: id.to_owned(),
                checkpoint,
                retired: Default::default(),
            },
        );
        assert!(noted.changes.is_empty(), "no watcher is woken");
        state = State::from_rows(state.rows()).unwrap();
        assert_eq!(checkpoint.is_behind(state.checkpoint(&cluster("east"), id)), is_behind, "{name}");
    }
}
