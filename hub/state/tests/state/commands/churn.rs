//! The state grows with the mesh, not with its history.

use hub_state::{
    Action, CREDENTIALS_KEPT, FORMER_MEMBERS_KEPT, Key, Leave, LeaveStep, Operation, OperatorRole, REQUESTS_KEPT, Role,
    SWEEPS_UNTIL_RELEASE, State, TOKENS_KEPT,
};

use super::support::*;

/// Applies an action that must succeed. Unlike `apply`, it does not validate the whole state each time.
fn commit(state: &mut State, action: Action) {
    revision(state.apply(&hub_state::Command { actor: "spiffe://test".to_owned(), now_ms: 1000, action }));
}

fn stored_bytes(state: &State) -> usize {
    state.validate().unwrap();
    assert_eq!(State::from_rows(state.rows()).as_ref(), Ok(state), "the memory has only what the rows have");
    state.rows().into_iter().map(|(key, value)| key.len() + value.len()).sum()
}

/// Checks that the stored state stays bounded over two rounds. The first round fills every limit, and the second must
/// add nothing but longer numbers.
fn assert_bounded(what: &str, bytes_max: usize, round: impl Fn(&mut State, usize)) {
    let mut state = latest();
    let [first, second] = [0, 1].map(|number| {
        round(&mut state, number);
        stored_bytes(&state)
    });
    println!("{what}: {first} bytes, and then {second}");
    assert!(second <= first + first / 50 && second <= bytes_max);
}

fn join_and_leave(state: &mut State, name: &str) {
    commit(state, with_scope(token(name, name, &format!("{name}.demo")), scope(["a", "", "", "*"])));
    commit(state, Action::Join(join(name, name)));
    for step in [LeaveStep::Withdraw, LeaveStep::Remove] {
        commit(state, Action::Leave(Leave { cluster: cluster(name), role: Role::Operator, force: true, step }));
    }
}

/// `ISTHMUS_ROUNDS` sets the number of exports.
#[test]
fn deleted_exports_are_forgotten_with_their_addresses() {
    let count: usize = std::env::var("ISTHMUS_ROUNDS").map_or(4000, |it| it.parse().unwrap());
    let batches = count / 2000;

    assert_bounded(&format!("{count} exports"), 500_000, |state, round| {
        for batch in 0..batches {
            let names = Vec::from_iter((0..1000).map(|number| format!("pr-{round}-{batch}/s-{number}")));
            let delete = |name: &String| Operation::Delete { key: Key::Export(cluster("east"), name.parse().unwrap()) };
            let puts = names.iter().map(|name| export("east", name, 9, &[])).collect();
            commit(state, transact(east(), &format!("put-{round}-{batch}"), puts));
            commit(state, transact(east(), &format!("delete-{round}-{batch}"), names.iter().map(delete).collect()));

            // A cluster has addresses for 20,000 names at a time.
            if batch % 10 == 9 || batch + 1 == batches {
                for _ in 0..=SWEEPS_UNTIL_RELEASE {
                    let sweep = state.next_sweep();
                    commit(state, Action::SweepAddresses { sweep });
                }
            }
        }

        // Fills the lists of requests and of audit entries.
        for _ in 0..hub_state::AUDIT_KEPT {
            let sweep = state.next_sweep();
            commit(state, Action::SweepAddresses { sweep });
        }
        for number in 0..REQUESTS_KEPT {
            let update = vec![export("east", "a/a", (round * REQUESTS_KEPT + number) as u64, &[])];
            commit(state, transact(east(), &format!("update-{round}-{number}"), update));
        }
    });
}

#[test]
fn only_the_latest_former_members_are_remembered() {
    assert_bounded("members", 1_000_000, |state, round| {
        (0..FORMER_MEMBERS_KEPT).for_each(|number| join_and_leave(state, &format!("site-{round}-{number}")));
        assert!(state.scope_of_name(&cluster(&format!("site-{round}-0"))).is_some());
        assert_eq!(state.scope_of_name(&cluster("site-0-999")).is_some(), round == 0);
    });
}

#[test]
fn ended_tokens_and_credentials_make_room() {
    assert_bounded("tokens and credentials", 2_000_000, |state, round| {
        for number in 0..TOKENS_KEPT {
            let id = format!("{round}-{number}");
            commit(state, with_scope(token(&id, "site", "site.demo"), scope(["a", "", "", "*"])));
            commit(state, Action::RevokeToken { id });
        }
        for number in 0..CREDENTIALS_KEPT {
            let name = format!("ci-{round}-{number}");
            commit(state, create_credential(&name, OperatorRole::TokenCreator, 1));
            commit(state, revoke_credential(&name));
        }
    });
}
