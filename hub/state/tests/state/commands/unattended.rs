//! Joins without a token, and the limits of a credential for sites.

use hub_state::{Action, ApplyResult, Command, FeatureLevel, HistoryId, Join, Key, Operation, Role, State};

use super::support::*;

fn with_stores(max_joins: u32) -> State {
    let mut state = latest();
    apply(&mut state, Action::RaiseFeatureLevel { level: FeatureLevel::RECOVERY, history_id: HistoryId([7; 16]) });
    revision(apply(&mut state, site_credential("stores", 3, max_joins)));
    state
}

fn as_stores(state: &mut State, action: Action) -> ApplyResult {
    let actor = "spiffe://hub.demo/ns/isthmus-operators/sa/stores".to_owned();
    state.apply(&Command { actor, now_ms: 1000, action })
}

fn site(token_id: &str, name: &str) -> Action {
    Action::JoinUnattended { join: join(token_id, name), scope: None }
}

/// Checks that an action is rejected with the reason `why`, and that no row has changed.
#[track_caller]
fn assert_refused(state: &mut State, action: Action, why: &str) {
    let before = state.rows();
    let refusal = as_stores(state, action).outcome.unwrap_err().to_string();

    assert!(refusal.contains(why), "{refusal}");
    assert_eq!(state.rows(), before);
}

fn sites(state: &State) -> Vec<String> {
    state.sites_of(&"stores".parse().unwrap()).map(ToString::to_string).collect()
}

fn evict(state: &mut State, name: &str) {
    revision(apply(
        state,
        transact(Role::Operator, name, vec![Operation::Delete { key: Key::Cluster(cluster(name)) }]),
    ));
}

#[test]
fn a_site_gets_the_scope_of_its_name_and_counts_once() {
    let mut state = with_stores(2);
    revision(as_stores(&mut state, site("a", "store-1")));
    assert!(as_stores(&mut state, site("b", "store-1")).outcome.unwrap().replayed);
    assert_eq!(state.scope_of_name(&cluster("store-1")).unwrap().scope, scope(["store-1", "shop/api", "", "east"]));

    assert_refused(&mut state, site("c", "shop"), "only names that match store-*");
    let broken = Join { bundle: bundle("other", "other.demo", 1), ..join("c", "store-2") };
    assert_refused(&mut state, Action::JoinUnattended { join: broken, scope: None }, "store-2");

    revision(as_stores(&mut state, token("d", "store-2", "store-2.demo")));
    assert_refused(&mut state, site("e", "store-3"), "limit of 2 joins");
    assert_refused(&mut state, token("e", "store-3", "store-3.demo"), "limit of 2 joins");
    assert_eq!(sites(&state), ["store-1", "store-2"]);
    assert_eq!(State::from_rows(state.rows()).unwrap().rows(), state.rows());
}

#[test]
fn a_site_takes_neither_a_name_nor_the_rights_of_another() {
    let mut state = with_stores(10);
    member(&mut state, "store-1");

    let other_ca = Join { key_fingerprint: [8; 32], ..join("a", "store-1") };
    assert_refused(&mut state, Action::JoinUnattended { join: other_ca, scope: None }, "with another CA");
    assert_refused(&mut state, token("a", "store-1", "store-1.demo"), "belongs to a member");
    assert_refused(&mut state, reusing_name(token("a", "store-2", "store-2.demo")), "cannot reuse a name");
    let wider = with_scope(token("a", "store-2", "store-2.demo"), scope(["store-1", "", "", "east"]));
    assert_refused(&mut state, wider, "above the ceiling");
}

#[test]
fn a_removed_member_does_not_return() {
    let mut state = with_stores(10);
    revision(as_stores(&mut state, token("spare", "store-1", "store-1.demo")));
    revision(as_stores(&mut state, site("a", "store-1")));
    evict(&mut state, "store-1");

    assert_refused(&mut state, site("b", "store-1"), "was removed");
    assert_refused(&mut state, token("b", "store-1", "store-1.demo"), "was removed");
    let with_spare = Join { bundle: bundle("store-1", "store-1.demo", 2), ..join("spare", "store-1") };
    assert_eq!(refusal(apply(&mut state, Action::Join(with_spare))), "token-unknown");

    revision(apply(&mut state, site("c", "listed")));
    for step in departure("listed") {
        revision(apply(&mut state, step));
        assert!(apply(&mut state, site("d", "listed")).outcome.unwrap_err().to_string().contains("was removed"));
    }
}

#[test]
fn an_edited_entry_changes_no_scope() {
    let mut state = with_stores(1);
    let narrow = scope(["a", "", "", "*"]);
    revision(apply(&mut state, Action::JoinUnattended { join: join("a", "listed"), scope: Some(narrow.clone()) }));

    for scope in [None, Some(scope(["*", "*", "*", "*"])), Some(scope(["", "", "", ""]))] {
        assert!(
            apply(&mut state, Action::JoinUnattended { join: join("b", "listed"), scope }).outcome.unwrap().replayed
        );
    }
    assert_eq!(state.scope_of_name(&cluster("listed")).unwrap().scope, narrow);
}

#[test]
fn revoking_ends_new_joins_and_a_successor_counts_anew() {
    let mut state = with_stores(3);
    revision(as_stores(&mut state, site("a", "store-1")));
    revision(as_stores(&mut state, token("b", "store-2", "store-2.demo")));
    revision(apply(&mut state, revoke_credential("stores")));

    assert_refused(&mut state, site("c", "store-3"), "revoked");
    assert_eq!(refusal(apply(&mut state, Action::Join(join("b", "store-2")))), "token-unknown");
    assert!(state.cluster(&cluster("store-1")).is_some());

    revision(apply(&mut state, site_credential("stores", 4, 1)));
    revision(as_stores(&mut state, site("c", "store-3")));
    assert_eq!(sites(&state), ["store-3"]);
}
