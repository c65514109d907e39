//! Scopes of members, and ceilings of token creators.

use hub_state::{Action, ApplyResult, Command, Join, Key, Role, State, Viewer, projection};
use mesh::model::Scope;

use super::support::*;

fn set(state: &mut State, name: &str, lists: [&str; 4]) -> ApplyResult {
    let replaces_set_at_ms = state.scope_of_name(&cluster(name)).map_or(0, |it| it.set_at_ms);
    apply(state, Action::SetScope { cluster: cluster(name), scope: scope(lists), replaces_set_at_ms })
}

fn scope_of(state: &State, name: &str) -> Scope {
    state.scope_of_name(&cluster(name)).unwrap().scope.clone()
}

#[test]
fn narrowing_withdraws_exports_and_refuses_their_return() {
    assert_eq!(refusal(set(&mut versioned(), "east", ["a", "", "", "*"])), "feature-level");
    let mut state = latest();
    revision(write(&mut state, export("east", "a/a", 1, &[])));
    revision(write(&mut state, export("east", "b/b", 1, &[])));
    revision(set(&mut state, "east", ["a", "", "", "*"]));
    let is_exported = |name: &str| state.resources().contains_key(&Key::Export(cluster("east"), name.parse().unwrap()));
    assert_eq!(["a/a", "b/b"].map(is_exported), [true, false]);
    assert_eq!(refusal(write(&mut state, export("east", "b/b", 2, &[]))), "outside-scope");
}

#[test]
fn a_change_does_not_overwrite_one_that_its_operator_has_not_seen() {
    let mut state = latest();
    revision(set(&mut state, "east", ["a", "", "", "*"]));
    let stale = Action::SetScope { cluster: cluster("east"), scope: Scope::unrestricted(), replaces_set_at_ms: 0 };
    assert_eq!(refusal(apply(&mut state, stale)), "invalid");
}

#[test]
fn joining_again_only_narrows_a_scope() {
    let mut state = latest();
    let first = scope(["a,b", "c", "", "*"]);
    let join_with = |state: &mut State, id: &str, serial, scope: Option<Scope>| {
        let plain = token(id, "site", "site.demo");
        revision(apply(state, scope.map_or(plain.clone(), |scope| with_scope(plain, scope))));
        revision(apply(state, Action::Join(Join { bundle: bundle("site", "site.demo", serial), ..join(id, "site") })));
        scope_of(state, "site")
    };
    assert_eq!(join_with(&mut state, "1", 1, Some(first.clone())), first);
    assert_eq!(join_with(&mut state, "2", 2, None), first);
    for step in departure("site") {
        revision(apply(&mut state, step));
    }
    assert_eq!(join_with(&mut state, "3", 3, Some(scope(["b,d", "*", "*", "east"]))), scope(["b", "c", "", "east"]));
}

#[test]
fn a_cluster_that_the_hub_has_lost_joins_only_within_its_last_scope() {
    let mut state = latest();
    let last = scope(["a", "b/api", "", "*"]);
    revision(apply(&mut state, token("all", "site", "site.demo")));
    revision(apply(&mut state, with_scope(token("wider", "site", "site.demo"), scope(["a", "b", "", "*"]))));
    revision(apply(&mut state, with_scope(token("same", "site", "site.demo"), last.clone())));
    let check = |state: &State, id| {
        state.check_last_scope(&cluster("site"), state.token_scope(id), &last).map_err(|it| it.to_string())
    };

    let options = "--may-export 'a' --may-import 'b/api' --may-call-as '' --peers '*'";
    assert!(check(&state, "all").unwrap_err().contains(options));
    assert!(check(&state, "wider").unwrap_err().contains("before: may-import b\n"));
    assert_eq!(check(&state, "same"), Ok(()));

    // The hub knows better than a member that has missed a change.
    revision(apply(&mut state, Action::Join(join("same", "site"))));
    revision(set(&mut state, "site", ["*", "*", "*", "*"]));
    assert_eq!(check(&state, "all"), Ok(()));
}

#[test]
fn a_join_does_not_narrow_a_running_member() {
    let mut state = latest();
    revision(set(&mut state, "east", ["a,b", "", "", "*"]));
    revision(apply(&mut state, with_scope(token("1", "east", "east.demo"), scope(["a", "", "", "*"]))));
    let again = Action::Join(Join { key_fingerprint: [4; 32], ..join("1", "east") });
    assert!(apply(&mut state, again.clone()).outcome.unwrap_err().to_string().contains("would take may-export b"));
    revision(apply(&mut state, Action::ExpireLease { cluster: cluster("east"), epoch: 1 }));
    revision(apply(&mut state, again));
    assert_eq!(scope_of(&state, "east").may_export.to_string(), "a");
}

#[test]
fn every_token_of_a_creator_stays_under_its_ceiling() {
    let mut state = latest();
    let ceiling = scope(["a", "b/api", "a", "east"]);
    revision(apply(&mut state, creator_with_ceiling("ci", ceiling.clone())));
    let actor = "spiffe://hub.demo/ns/isthmus-operators/sa/ci";
    let mut create = |action| state.apply(&Command { actor: actor.to_owned(), now_ms: 1000, action });
    let site = |id| token(id, "site", "site.demo");
    for wider in [["*", "", "", "east"], ["", "b", "", "east"], ["", "", "b", "east"], ["", "", "", "west2"]] {
        assert_eq!(refusal(create(with_scope(site("1"), scope(wider)))), "above-ceiling");
    }
    revision(create(site("1")));
    revision(create(with_scope(site("2"), scope(["a/x", "", "", "*"]))));
    assert_eq!(state.token_scope("1"), Some(&ceiling));
    assert_eq!(state.token_scope("2"), Some(&scope(["a/x", "", "", "east"])));
}

#[test]
fn a_customer_learns_nothing_of_another_one() {
    let mut state = latest();
    member(&mut state, "globex");
    for (name, peers) in [("east", "west2,globex"), ("west2", "east"), ("globex", "*")] {
        revision(set(&mut state, name, ["*", "*", "*", peers]));
        let operations = vec![export(name, &format!("{name}/app"), 1, &[])];
        revision(apply(&mut state, transact(Role::Agent(cluster(name)), "1", operations)));
    }
    let seen = format!("{:?}", projection(state.resources(), &Viewer::Cluster(cluster("west2"))));
    assert!(seen.contains("east") && !seen.contains("globex"), "{seen}");
}
