//! One live instance for each name.

use hub_state::HolderSign::{Awaited, Heard, ReachedBy, Stalled, Unheard};
use hub_state::Standing::{Fenced, Serving, Waiting};
use hub_state::{Action, ApplyResult, Claim, Claimant, Instances, LeaseClock, Mark, Reach, Reached, State};

use super::support::*;

fn held_by_blue() -> Instances {
    let mut instances = Instances::default();
    assert_eq!(instances.claim(&claim("blue"), true, Unheard, 10), Serving);
    instances
}

#[test]
fn a_newcomer_gets_the_name_only_if_its_holder_is_gone() {
    for (is_live, sign, expected) in
        [(true, Heard, Fenced), (true, Unheard, Waiting), (false, Awaited, Waiting), (false, Unheard, Serving)]
    {
        assert_eq!(held_by_blue().claim(&claim("green"), is_live, sign.clone(), 20), expected, "{is_live}, {sign:?}");
    }
}

#[test]
fn a_newcomer_waits_while_the_holders_gateways_are_reached() {
    let mut instances = held_by_blue();
    let reached = || ReachedBy(cluster("west2"));
    assert_eq!(instances.claim(&claim("green"), false, reached(), 20), Waiting);
    assert_eq!(instances.fenced[0].witness, Some(cluster("west2")));
    assert_eq!(instances.clone().claim(&claim("green"), false, Unheard, 30), Serving);

    // The holder's agents return, and later the holder is lost.
    for sign in [Heard, reached(), Unheard] {
        assert_eq!(instances.claim(&claim("green"), false, sign, 30), Fenced);
    }
}

#[test]
fn a_snapshot_that_has_overtaken_its_original_is_listed_and_waits() {
    let east = cluster("east");
    let mut state = latest();
    let snapshot = Claim { previous_id: "blue".to_owned(), ..claim("green") };
    let mark = |count| Mark { count, at_ns: 1 };
    let note = |count| Action::NoteMark {
        cluster: cluster("east"),
        instance: "blue".to_owned(),
        mark: mark(count),
        start: Default::default(),
    };
    revision(apply(&mut state, Action::ClaimName { cluster: east.clone(), claim: claim("blue"), sign: Unheard }));
    revision(apply(&mut state, note(4)));
    assert!(state.has_overtaken_holder(&east, &snapshot, mark(5)));
    assert!(!state.has_overtaken_holder(&east, &claim("a replacement"), mark(5)));

    let mut instances = state.instances(&east);
    assert_eq!(instances.claim(&snapshot, true, Stalled, 20), Waiting);
    assert!(instances.is_holder_stalled());
    assert_eq!(instances.clone().claim(&snapshot, false, Unheard, 30), Serving, "the original's agents stop");

    // The original's API server returns.
    revision(apply(&mut state, note(5)));
    assert!(!state.has_overtaken_holder(&east, &snapshot, mark(5)));
    assert_eq!(instances.claim(&snapshot, true, Heard, 30), Fenced);
    assert!(!instances.is_holder_stalled());
    assert_eq!(instances.claim(&snapshot, true, Stalled, 40), Fenced);
}

#[test]
fn a_new_agent_waits_while_other_members_reach_only_gateways_that_it_does_not_know() {
    let state = latest();
    let none: &[u32] = &[];
    for (name, reached, gateways, is_new, count, now_ms, must_wait) in [
        ("a snapshot", &[1, 2][..], &[3][..], true, 4, 200, true),
        ("a snapshot, at a restored hub", &[1, 2], &[3], true, 50, 200, true),
        ("a snapshot, before the witnesses have called", none, &[3], true, 4, 1, true),
        ("a restart of the agents", &[1, 2], &[2], true, 4, 200, false),
        ("a restart of the cluster", none, &[3], true, 4, 200, false),
        ("an agent that has published", &[1, 2], none, false, 4, 200, false),
        ("a join", &[1], none, true, 0, 200, false),
    ] {
        let mut clock = LeaseClock::new(100, 0);
        let members = [(cluster("east"), Reached { tenure: 10, processes: reached.iter().copied().collect() })].into();
        clock.handle_reach(&cluster("west2"), Reach { agent: 1, members }, state.resources(), now_ms);
        let [mark, recorded] = [count, count.min(4)].map(|count| Mark { count, at_ns: 0 });
        let gateways = gateways.iter().copied().collect();
        let claimant =
            Claimant { agent: 2, mark, has_replicas: true, leads: true, is_new, gateways, ..Claimant::default() };
        let proof = clock.handle_claimant((cluster("east"), "blue".to_owned()), &claimant, (recorded, 10), now_ms);
        assert_eq!(proof.must_wait, must_wait, "{name}");
    }
}

#[test]
fn an_agent_waits_while_other_members_prefer_a_twin_of_its_gateway() {
    let state = latest();
    for (name, passed_over_tenure, is_witnessed, must_wait) in [
        ("a clone", 10, true, true),
        ("its original", 0, true, false),
        ("a report from before a handover", 9, true, false),
        ("only a restricted member says so", 10, false, false),
    ] {
        let mut clock = LeaseClock::new(100, 0);
        let reached = is_witnessed.then(|| (cluster("east"), Reached { tenure: 10, processes: [1].into() }));
        let reach = Reach { agent: 1, members: reached.into_iter().collect() };
        clock.handle_reach(&cluster("west2"), reach, state.resources(), 200);
        let claimant = Claimant { passed_over_tenure, ..Claimant::default() };
        let proof = clock.handle_claimant((cluster("east"), "blue".to_owned()), &claimant, (Mark::default(), 10), 200);
        assert_eq!(proof.must_wait, must_wait, "{name}");
    }
}

#[test]
fn only_a_current_report_of_an_unrestricted_member_speaks_for_the_holder() {
    // Each report has an agent and the tenure that it reaches. The holder's tenure is 10.
    let sign = |state: &State, witness, reports: &[(u64, Option<u64>)], now_ms| {
        let mut clock = LeaseClock::new(100, 0);
        for &(agent, tenure) in reports {
            let reached = tenure.map(|tenure| (cluster("east"), Reached { tenure, ..Reached::default() }));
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
        assert_eq!(instances.claim(&claim(&number.to_string()), true, Heard, 20), Fenced);
    }
    assert_eq!(instances.fenced.len(), 16);
    let rebooted = Claim { previous_id: "0".to_owned(), ..claim("rebooted") };
    for copy in [claim("0"), rebooted, Claim { was_fenced: true, ..claim("9999") }] {
        assert_eq!(instances.claim(&copy, false, Unheard, 30), Fenced);
    }
}

#[test]
fn an_original_that_counted_as_lost_is_fenced_but_its_backup_is_not() {
    let mut instances = held_by_blue();
    assert_eq!(instances.claim(&claim("green"), false, Unheard, 20), Serving);
    let of_blue = |id| Claim { previous_id: "blue".to_owned(), held_since_ms: 10, ..claim(id) };
    assert_eq!(
        ["blue", "restored"].map(|id| instances.clone().claim(&of_blue(id), false, Unheard, 30)),
        [Fenced, Serving]
    );
}

#[test]
fn a_restored_hub_learns_of_a_later_handover_in_either_order() {
    let later = |id: &str, was_fenced| Claim { previous_id: id.to_owned(), was_fenced, held_since_ms: 50, ..claim(id) };
    let [old, new] = [(later("blue", true), Fenced), (later("green", false), Serving)];
    for order in [[&old, &new], [&new, &old]] {
        let mut instances = held_by_blue();
        for (claim, expected) in order.repeat(2) {
            assert_eq!(instances.claim(claim, true, Unheard, 60), *expected);
        }
    }
}

#[test]
fn only_the_holder_writes_before_and_after_a_handover() {
    fn write_as(state: &mut State, id: &str) -> ApplyResult {
        let action = Box::new(transact(east(), id, vec![export("east", "a/a", state.revision(), &[])]));
        apply(state, Action::OfInstance { cluster: cluster("east"), instance: id.to_owned(), uptime: None, action })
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
}

#[test]
fn only_the_first_to_show_the_highest_mark_speaks_for_an_id_also_after_restarts() {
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
        let mark = Mark { count, at_ns };
        let noted = apply(
            &mut state,
            Action::NoteMark { cluster: cluster("east"), instance: id.to_owned(), mark, start: Default::default() },
        );
        assert!(noted.changes.is_empty(), "no watcher is woken");
        state = State::from_rows(state.rows()).unwrap();
        assert_eq!(mark.is_behind(state.mark(&cluster("east"), id)), is_behind, "{name}");
    }
}
