//! A restore undoes no decision (ADR 56).

use hub_state::{
    Acceptance, Action, Command, Decision, Effect, FeatureLevel, Grants, HandIn, HistoryId, Join, Key, NameState,
    OperatorRole, State, Tagged, TokenState,
};
use proptest::prelude::*;

use super::support::*;

const RESTORED_AT_MS: u64 = 1_800_000_000_000;

fn restored(backup: &State, grants: Grants) -> State {
    restored_again(backup, grants, 1)
}

fn restored_again(backup: &State, grants: Grants, count: u8) -> State {
    let at_ms = RESTORED_AT_MS + u64::from(count) * 1000;
    let state = backup.clone().restored(HistoryId([100 + count; 16]), at_ms, "operator", Some(grants));
    State::from_rows(state.rows()).unwrap()
}

fn hand_in(state: &mut State, decisions: Vec<Decision>, completed_by: Option<&str>) {
    let hand_in = HandIn { decisions, completed_by: completed_by.map(cluster) };
    revision(apply(state, Action::ReturnDecisions(Tagged(hand_in))));
    assert_eq!(State::from_rows(state.rows()).as_ref(), Ok(&*state));
}

fn accept(name: &str) -> Action {
    Action::AcceptDecisions(Tagged(Acceptance::Members([cluster(name)].into())))
}

/// Applies an action at a time that grows with the revision, and returns whether it was accepted.
fn decide(state: &mut State, action: Action) -> bool {
    let now_ms = 1 + state.revision() % 1000;
    apply_at(state, now_ms, action).outcome.is_ok()
}

fn set_exports(state: &mut State, name: &str, may_export: &str) -> bool {
    let replaces_set_at_ms = state.scope_of_name(&cluster(name)).map_or(0, |it| it.set_at_ms);
    let scope = scope([may_export, "*", "*", "*"]);
    decide(state, Action::SetScope { cluster: cluster(name), scope, replaces_set_at_ms })
}

fn exports(state: &State, name: &str) -> String {
    state.scope_of_name(&cluster(name)).map_or("*".to_owned(), |it| it.scope.may_export.to_string())
}

fn admit(state: &mut State, name: &str, ca: u8) -> bool {
    let id = state.revision().to_string();
    decide(state, reusing_name(token(&id, name, &format!("{name}.demo"))))
        && decide(state, Action::Join(Join { key_fingerprint: [ca; 32], ..join(&id, name) }))
}

fn remove(state: &mut State, name: &str) -> bool {
    departure(name).into_iter().all(|step| decide(state, step))
}

fn is_member(state: &State, name: &str) -> bool {
    state.name_state(&cluster(name)) == NameState::Member
}

fn report(state: &State) -> Vec<String> {
    let line = |it: hub_state::Returned| {
        format!("{} {}{}", it.subject.name(), it.effect.as_str(), if it.is_waiting { " waits" } else { "" })
    };
    state.returned().into_iter().map(line).collect()
}

/// A backup with east, west2, acme and the credential ci, and the state after a decision of each kind.
fn backup_and_later() -> (State, State) {
    let mut state = latest();
    assert!(admit(&mut state, "acme", 1) && set_exports(&mut state, "acme", "a,b"));
    assert!(decide(&mut state, create_credential("ci", OperatorRole::Admin, 1)));
    let backup = state.clone();

    assert!(remove(&mut state, "west2") && set_exports(&mut state, "acme", "b,c") && admit(&mut state, "site", 1));
    assert!(decide(&mut state, revoke_credential("ci")));
    (backup, state)
}

#[test]
fn a_mesh_file_does_not_confirm_the_peers_of_a_backup() {
    let (backup, _) = backup_and_later();
    let plan = |state: &State, keeps_peers| {
        let scope = Some(hub_state::WantedScope { scope: scope(["a", "", "", "*"]), keeps_peers });
        let members = vec![hub_state::WantedMember { cluster: cluster("acme"), scope, quota: None }];
        state.plan_mesh(&hub_state::WantedMesh { joins: Vec::new(), members }, hub_state::Omitted::Kept)
    };
    let waiting = restored(&backup, Grants::OnceConfirmed);

    assert!(plan(&waiting, true).unwrap_err().to_string().starts_with("scope.peers: the hub was restored"));
    assert!(plan(&waiting, false).is_ok() && plan(&backup, true).is_ok());
}

#[test]
fn what_takes_rights_returns_at_once_and_what_gives_rights_waits_for_a_member_without_a_scope() {
    let (backup, later) = backup_and_later();
    let mut state = restored(&backup, Grants::OnceConfirmed);

    for unable in [None, Some("acme"), Some("west2"), Some("site")] {
        hand_in(&mut state, later.decisions(), unable);
        let expected =
            ["acme narrower scope", "acme wider scope waits", "site join waits", "west2 removal", "ci revocation"];
        assert_eq!(report(&state), expected, "{unable:?}");
    }
    assert!(!is_member(&state, "west2") && !is_member(&state, "site") && state.awaits_confirmation());
    assert_eq!(exports(&state, "acme"), "b");
    assert!(state.credentials().all(|it| it.revoked));

    hand_in(&mut state, Vec::new(), Some("east"));
    assert!(is_member(&state, "site") && !state.awaits_confirmation());
    assert_eq!(state.scope_of_name(&cluster("acme")), later.scope_of_name(&cluster("acme")));
    assert_eq!(state.news_in(HandIn { decisions: later.decisions(), completed_by: Some(cluster("east")) }), None);
}

#[test]
fn a_declined_join_or_scope_returns_only_by_name() {
    let (backup, later) = backup_and_later();
    let mut state = restored(&backup, Grants::Declined);

    hand_in(&mut state, later.decisions(), Some("east"));
    assert!(!is_member(&state, "west2") && !is_member(&state, "site"));
    assert_eq!(exports(&state, "acme"), "b");

    assert_eq!(refusal(apply(&mut state, accept("west2"))), "invalid");
    revision(apply(&mut state, accept("site")));
    assert!(is_member(&state, "site"));
    assert_eq!(exports(&state, "acme"), "b");

    let mut again = restored_again(&state, Grants::OnceConfirmed, 2);
    hand_in(&mut again, later.decisions(), Some("east"));
    assert_eq!(exports(&again, "acme"), "b", "another restore does not undo the refusal");
}

#[test]
fn a_rejected_join_or_scope_does_not_return_with_the_confirmation() {
    let (backup, later) = backup_and_later();
    let mut state = restored(&backup, Grants::OnceConfirmed);
    hand_in(&mut state, later.decisions(), None);

    let rejection = Acceptance::Rejection([cluster("acme"), cluster("site")].into());
    revision(apply(&mut state, Action::AcceptDecisions(Tagged(rejection))));
    hand_in(&mut state, later.decisions(), Some("east"));

    assert_eq!(state.name_state(&cluster("site")), NameState::Removed);
    assert_eq!(exports(&state, "acme"), "b");
}

#[test]
fn an_operator_can_confirm_in_place_of_a_member() {
    let (backup, later) = backup_and_later();
    let mut state = restored(&backup, Grants::OnceConfirmed);
    let confirm = || Action::AcceptDecisions(Tagged(Acceptance::Confirmation));

    revision(apply(&mut state, confirm()));
    hand_in(&mut state, later.decisions(), None);

    assert!(is_member(&state, "site"));
    assert_eq!(refusal(apply(&mut latest(), confirm())), "invalid");
}

#[test]
fn a_decision_after_the_restore_stays_and_hides_no_other_part_of_an_earlier_one() {
    let (backup, later) = backup_and_later();
    let mut state = restored(&backup, Grants::OnceConfirmed);
    assert!(set_exports(&mut state, "acme", "z") && set_exports(&mut state, "west2", "z"));
    assert!(admit(&mut state, "site", 2));

    hand_in(&mut state, later.decisions(), Some("east"));

    assert_eq!(exports(&state, "acme"), "z");
    assert_eq!(state.cluster(&cluster("site")).unwrap().key_fingerprint, [2; 32]);
    assert!(!is_member(&state, "west2"));
}

#[test]
fn a_removed_member_does_not_return_with_its_own_join() {
    let (backup, mut later) = backup_and_later();
    let before_removal = later.decisions();
    assert!(remove(&mut later, "site"));

    for order in [[&before_removal, &later.decisions()], [&later.decisions(), &before_removal]] {
        let mut state = restored(&backup, Grants::OnceConfirmed);
        order.into_iter().for_each(|decisions| hand_in(&mut state, decisions.clone(), Some("east")));
        assert_eq!(state.name_state(&cluster("site")), NameState::Removed);
    }

    let mut never_restored = later.clone();
    hand_in(&mut never_restored, before_removal, Some("east"));
    assert_eq!(never_restored, later);
}

#[test]
fn a_replaced_key_stays_revoked_after_two_restores() {
    let mut state = latest();
    let mut backups = vec![state.clone()];
    for key in 1..=3 {
        assert!(decide(&mut state, create_credential("ci", OperatorRole::Admin, key)));
        backups.push(state.clone());
        if key < 3 {
            assert!(decide(&mut state, revoke_credential("ci")));
            backups.push(state.clone());
        }
    }
    let revoked = &backups[..backups.len() - 1];

    for (first, cut_off) in revoked.iter().flat_map(|first| backups.iter().map(move |cut_off| (first, cut_off))) {
        let mut once = restored(first, Grants::OnceConfirmed);
        hand_in(&mut once, cut_off.decisions(), None);
        hand_in(&mut once, state.decisions(), Some("east"));
        assert_eq!(once.news_in(HandIn { decisions: state.decisions(), completed_by: None }), None);

        for second in revoked {
            let mut twice = restored_again(second, Grants::OnceConfirmed, 2);
            hand_in(&mut twice, once.decisions(), Some("east"));
            assert!(twice.credentials().all(|it| it.revoked), "{:?}", [first, cut_off, second].map(State::revision));
        }
    }
}

#[test]
fn a_site_returns_as_a_site_with_its_scope_and_its_later_roots() {
    let mut later = latest();
    revision(apply(&mut later, site_credential("stores", 3, 9)));
    let backup = later.clone();

    let actor = "spiffe://hub.demo/ns/isthmus-operators/sa/stores".to_owned();
    let action = Action::JoinUnattended { join: join("1", "store-1"), scope: None };
    revision(later.apply(&Command { actor, now_ms: 1000, action }));
    let key = Key::Bundle(cluster("east"));
    revision(write(&mut later, hub_state::Operation::Put { key, fact: bundle("east", "east.demo", 9) }));

    for backup in [backup, latest(), versioned()] {
        let mut state = restored(&backup, Grants::OnceConfirmed);
        hand_in(&mut state, later.decisions(), Some("east"));

        assert!(state.is_site(&cluster("store-1")) && !state.is_site(&cluster("east")));
        assert_eq!(exports(&state, "store-1"), "store-1");
        assert_eq!(state.bundle(&cluster("east")).unwrap().content.serial, 9);
        assert_eq!(state.feature_level(), FeatureLevel::TAGGED);
        assert_eq!(Vec::from_iter(state.returned().iter().map(|it| it.effect)), [Effect::Join]);
    }
}

#[test]
fn a_restore_revokes_the_unused_tokens() {
    let mut backup = latest();
    revision(apply(&mut backup, token("open", "north", "north.demo")));

    let state = backup.restored(HistoryId([8; 16]), 1500, "operator", Some(Grants::OnceConfirmed));

    assert_eq!(state.token_states(1500)["open"], TokenState::Revoked);
}

#[derive(Debug, Clone)]
enum Step {
    Join(&'static str, u8),
    Remove(&'static str),
    Scope(&'static str, &'static str),
    CreateCredential(&'static str),
    RevokeCredential(&'static str),
    BackUp,
    /// A member keeps what it has now, and is then cut off.
    CutOff,
    /// A restore from one of the backups. The members that were cut off hand in before or after east.
    Restore(prop::sample::Index, bool),
}

fn step() -> impl Strategy<Value = Step> {
    let name = || prop::sample::select(vec!["north", "south", "west2"]);
    let credential = || prop::sample::select(vec!["ci", "ops"]);

    prop_oneof![
        (name(), 1..3_u8).prop_map(|(name, ca)| Step::Join(name, ca)),
        name().prop_map(Step::Remove),
        (name(), prop::sample::select(vec!["", "a", "b", "a,b", "*"])).prop_map(|(name, list)| Step::Scope(name, list)),
        credential().prop_map(Step::CreateCredential),
        credential().prop_map(Step::RevokeCredential),
        Just(Step::BackUp),
        Just(Step::CutOff),
        any::<(prop::sample::Index, bool)>().prop_map(|(backup, is_before)| Step::Restore(backup, is_before)),
    ]
}

/// Who is a member, with which CA and scope. A removed member gets no wider scope back, because it has no rights.
fn memberships(state: &State) -> Vec<String> {
    let describe = |name| {
        let name = cluster(name);
        let scope = state.details(&name).and_then(|it| it.scope.as_ref());
        format!("{name} {:?} {:?} {scope:?}", state.name_state(&name), state.cluster(&name))
    };
    ["east", "north", "south", "west2"].map(describe).to_vec()
}

fn keys(state: &State, revoked: bool) -> Vec<[u8; 32]> {
    state.credentials().filter(|it| it.revoked == revoked).map(|it| it.issued.key_sha256).collect()
}

/// A keeper holds on to a decision whose content is unchanged, with its old numbers.
fn follow(kept: &[Decision], state: &State) -> Vec<Decision> {
    let known = |new: Decision| kept.iter().find(|it| it.content == new.content).cloned().unwrap_or(new);
    state.decisions().into_iter().map(known).collect()
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(150))]

    #[test]
    fn no_sequence_of_restores_from_any_backups_undoes_a_decision(steps in prop::collection::vec(step(), 1..40)) {
        let mut state = latest();
        let mut backups = vec![state.clone()];
        let mut cut_off = Vec::new();
        let mut kept = state.decisions();
        let mut revoked = Vec::new();

        for (count, step) in (1..).zip(steps) {
            // The time of a join tells it from an earlier one, and here it must not repeat in a new history.
            let at = |state: &mut State, action| drop(apply_at(state, 1000 + u64::from(count), action));
            match step {
                Step::Join(name, ca) => {
                    let id = count.to_string();
                    at(&mut state, reusing_name(token(&id, name, &format!("{name}.demo"))));
                    at(&mut state, Action::Join(Join { key_fingerprint: [ca; 32], ..join(&id, name) }));
                }
                Step::Remove(name) => drop(remove(&mut state, name)),
                Step::Scope(name, list) => drop(set_exports(&mut state, name, list)),
                Step::CreateCredential(name) => at(&mut state, create_credential(name, OperatorRole::ReadOnly, count)),
                Step::RevokeCredential(name) => {
                    at(&mut state, revoke_credential(name));
                    revoked.extend(keys(&state, true));
                }
                Step::BackUp => backups.push(state.clone()),
                Step::CutOff => cut_off.push(kept.clone()),
                Step::Restore(backup, is_before) => {
                    let before = std::mem::replace(&mut state, restored_again(backup.get(&backups), Grants::OnceConfirmed, count));
                    let mut hand_ins = Vec::from_iter(cut_off.iter().map(|it: &Vec<Decision>| (it.clone(), None)));
                    hand_ins.insert(if is_before { hand_ins.len() } else { 0 }, (kept.clone(), Some("east")));
                    for (decisions, member) in hand_ins {
                        hand_in(&mut state, decisions, member);
                    }

                    prop_assert_eq!(memberships(&state), memberships(&before));
                    prop_assert!(keys(&state, false).iter().all(|key| !revoked.contains(key)));
                }
            }
            kept = follow(&kept, &state);
        }
    }
}
