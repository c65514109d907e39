//! The credentials of operators.

use hub_state::OperatorRole::{Admin, ReadOnly, TokenCreator};
use hub_state::{
    AUDIT_KEPT, AccessDenied, Action, CREDENTIALS_KEPT, Command, FeatureLevel, HistoryId, Operator, Permission, State,
    TOKEN_TTL_MAX_SECONDS, TokenState,
};

use super::support::*;

fn raised() -> State {
    let mut state = versioned();
    revision(apply(&mut state, raise_for_credentials()));
    state
}

fn named(name: &str) -> Operator {
    Operator::Named(name.parse().unwrap())
}

fn inspect(state: &State, operator: &Operator, key: u8) -> Result<(), AccessDenied> {
    state.authorize_operator(operator, &[key; 32], Permission::Inspect, 0)
}

#[test]
fn credentials_need_their_level_and_the_migration_keeps_everything() {
    for mut state in [two_members(), versioned()] {
        let before = state.clone();
        assert_eq!(refusal(apply(&mut state, create_credential("a", Admin, 1))), "feature-level");
        assert_eq!(refusal(apply(&mut state, revoke_credential("operator"))), "feature-level");
        revision(apply(&mut state, raise_for_credentials()));
        assert_eq!((state.resources(), state.tokens()), (before.resources(), before.tokens()));
        assert!(before.history_id().is_none_or(|id| state.history_id() == Some(id)));
        assert_eq!(inspect(&state, &Operator::Shared, 0), Ok(()));
    }
}

#[test]
fn a_name_that_is_used_again_does_not_revive_its_old_key() {
    let mut state = raised();
    revision(apply(&mut state, create_credential("a", ReadOnly, 1)));
    assert!(apply(&mut state, create_credential("a", ReadOnly, 1)).outcome.unwrap().replayed);
    assert_eq!(refusal(apply(&mut state, create_credential("a", Admin, 1))), "invalid");
    assert_eq!(refusal(apply(&mut state, create_credential("a", Admin, 2))), "credential-exists");
    revision(apply(&mut state, revoke_credential("a")));
    assert_eq!(refusal(apply(&mut state, create_credential("a", ReadOnly, 1))), "invalid", "a late retry");
    assert_eq!(inspect(&state, &named("a"), 1), Err(AccessDenied::Revoked("a".into())));
    revision(apply(&mut state, create_credential("a", Admin, 2)));
    assert_eq!(inspect(&state, &named("a"), 1), Err(AccessDenied::Unknown("a".into())));
    assert_eq!(inspect(&state, &named("a"), 2), Ok(()));
    let late = state.authorize_operator(&named("a"), &[2; 32], Permission::Inspect, CREDENTIAL_EXPIRY_MS);
    assert_eq!(late, Err(AccessDenied::Expired("a".into())));
}

#[test]
fn only_an_administrator_that_works_lets_another_be_revoked() {
    let mut state = raised();
    revision(apply(&mut state, create_credential("reader", ReadOnly, 1)));
    assert_eq!(refusal(apply(&mut state, revoke_credential("operator"))), "last-administrator");
    revision(apply(&mut state, create_credential("a", Admin, 2)));
    assert_eq!(
        refusal(apply_at(&mut state, CREDENTIAL_EXPIRY_MS, revoke_credential("operator"))),
        "last-administrator"
    );
    let after_rotation = Action::RevokeCredential { name: "operator".parse().unwrap(), roots: vec!["second".into()] };
    assert_eq!(refusal(apply(&mut state, after_rotation)), "last-administrator");
    assert_eq!(inspect(&state, &Operator::Shared, 0), Ok(()));

    revision(apply(&mut state, revoke_credential("operator")));
    assert_eq!(inspect(&state, &Operator::Shared, 0), Err(AccessDenied::Revoked("operator".into())));
    assert_eq!(refusal(apply(&mut state, revoke_credential("a"))), "last-administrator");
    assert_eq!(refusal(apply(&mut state, revoke_credential("root"))), "credential-unknown");
    assert_eq!(refusal(apply(&mut state, create_credential("operator", Admin, 3))), "invalid");
    revision(apply_at(&mut state, CREDENTIAL_EXPIRY_MS, revoke_credential("reader")));
}

#[test]
fn only_ended_credentials_make_room() {
    let mut state = raised();
    for number in 0..CREDENTIALS_KEPT {
        let action = create_credential(&format!("c{number}"), ReadOnly, 1);
        revision(state.apply(&Command { actor: "me".into(), now_ms: 0, action }));
    }
    assert_eq!(refusal(apply(&mut state, create_credential("more", ReadOnly, 1))), "invalid");
    revision(apply(&mut state, revoke_credential("c7")));
    revision(apply(&mut state, create_credential("more", ReadOnly, 1)));
    assert_eq!(state.credentials().count(), CREDENTIALS_KEPT);
    assert_eq!(inspect(&state, &named("c7"), 1), Err(AccessDenied::Unknown("c7".into())));
}

#[test]
fn tokens_of_automation_do_not_displace_the_rest_of_the_audit_log() {
    let mut state = raised();
    let before = state.audit().count();
    let actor = named("ci").id(&"demo".parse().unwrap()).unwrap().to_string();
    for number in 0..=AUDIT_KEPT {
        let action = token(&format!("t{number}"), "north", "north.demo");
        revision(state.apply(&Command { actor: actor.clone(), now_ms: u64::MAX, action }));
    }
    assert_eq!(state.audit().count(), before + AUDIT_KEPT);
}

#[test]
fn a_restore_keeps_credentials_and_revocations() {
    let mut state = raised();
    revision(apply(&mut state, create_credential("a", Admin, 1)));
    revision(apply(&mut state, revoke_credential("operator")));
    let state = State::from_rows(state.restored(HistoryId([9; 16]), 5000, "me", None).rows()).unwrap();
    assert_eq!(state.feature_level(), FeatureLevel::FLOOR);
    assert!(inspect(&state, &named("a"), 1).is_ok() && inspect(&state, &Operator::Shared, 0).is_err());
}

#[test]
fn a_write_that_follows_its_actors_revocation_in_the_log_is_rejected() {
    for (operator, name) in [(Operator::Shared, "operator"), (named("a"), "a")] {
        let mut state = raised();
        revision(apply(&mut state, create_credential("a", Admin, 1)));
        let actor = operator.id(&"demo".parse().unwrap()).unwrap().to_string();
        let mut write = |action| state.apply(&Command { actor: actor.clone(), now_ms: 0, action });
        revision(write(revoke_credential(name)));
        assert_eq!(refusal(write(create_credential("b", Admin, 2))), "credential-revoked");
    }
}

#[test]
fn automation_leaves_room_for_the_tokens_of_administrators() {
    let mut state = raised();
    revision(apply(&mut state, create_credential("ci", TokenCreator, 1)));
    let actor = named("ci").id(&"demo".parse().unwrap()).unwrap().to_string();
    let commands = (0..1010).map(|number| token(&format!("t{number}"), "north", "north.demo"));
    let results = commands.map(|action| state.apply(&Command { actor: actor.clone(), now_ms: 0, action }));
    assert_eq!(results.filter(|result| result.outcome.is_ok()).count(), 1000);
    revision(apply(&mut state, token("urgent", "south", "south.demo")));
}

/// A state at this level with the administrator `a` and the token creator `ci`.
fn with_pipeline(level: FeatureLevel) -> State {
    let mut state = raised();
    revision(apply(&mut state, Action::RaiseFeatureLevel { level, history_id: HistoryId([7; 16]) }));
    revision(apply(&mut state, create_credential("a", Admin, 1)));
    revision(apply(&mut state, create_credential("ci", TokenCreator, 2)));
    state
}

/// Creates a token whose id is the name of its cluster.
fn invite(state: &mut State, creator: &Operator, name: &str, expires_at_ms: u64) {
    let Action::CreateToken(new) = token(name, name, &format!("{name}.demo")) else { unreachable!() };
    let action = Action::CreateToken(hub_state::NewToken { expires_at_ms, ..new });
    let actor = creator.id(&"demo".parse().unwrap()).unwrap().to_string();
    revision(state.apply(&Command { actor, now_ms: 1000, action }));
}

/// Whether the leader proposes the join, and the state applies it.
fn joins(state: &State, name: &str) -> bool {
    let action = Action::Join(join(name, name));
    state.check_before_proposing(&action).is_ok() && apply(&mut state.clone(), action).outcome.is_ok()
}

#[test]
fn a_revocation_ends_the_unused_tokens_of_that_credential_alone() {
    let creators = [("operator", Operator::Shared), ("a", named("a")), ("ci", named("ci"))];
    for level in [FeatureLevel::FLOOR, FeatureLevel::LATEST] {
        for (revoked, creator) in &creators {
            let mut state = with_pipeline(level);
            for (name, operator) in &creators {
                invite(&mut state, operator, name, 2000);
            }
            invite(&mut state, &Operator::RootHolder, "of-root", 2000);
            invite(&mut state, creator, "used", 2000);
            revision(apply(&mut state, Action::Join(join("used", "used"))));
            let before = state.tokens().clone();

            revision(apply(&mut state, revoke_credential(revoked)));

            for name in ["operator", "a", "ci", "of-root", "used"] {
                assert_eq!(joins(&state, name), name != *revoked, "{name} after {revoked} at level {level}");
            }
            if level == FeatureLevel::FLOOR {
                assert_eq!(state.tokens(), &before, "the previous release applies the same log");
                assert_eq!(state.token_states(1000)[revoked], TokenState::Revoked);
            } else {
                assert!(!state.tokens().contains_key(*revoked));
            }
        }
    }
}

#[test]
fn neither_a_new_credential_of_the_name_nor_a_new_level_revives_a_token() {
    let mut state = with_pipeline(FeatureLevel::FLOOR);
    invite(&mut state, &named("ci"), "old", 2000);
    revision(apply(&mut state, revoke_credential("ci")));
    revision(apply(&mut state, create_credential("ci", TokenCreator, 3)));
    invite(&mut state, &named("ci"), "new", 2000);
    assert_eq!([joins(&state, "old"), joins(&state, "new")], [false, true]);

    let raise = Action::RaiseFeatureLevel { level: FeatureLevel::LATEST, history_id: HistoryId([7; 16]) };
    revision(apply(&mut state, raise));
    let state = State::from_rows(state.rows()).unwrap();
    assert_eq!([joins(&state, "old"), joins(&state, "new")], [false, true]);
}

#[test]
fn a_credential_cannot_save_a_token_by_flooding_the_audit_log() {
    for level in [FeatureLevel::FLOOR, FeatureLevel::LATEST] {
        let mut state = with_pipeline(level);
        invite(&mut state, &named("ci"), "hidden", 2000);
        // It expires so late that it must have been created after the revocation.
        invite(&mut state, &named("a"), "later", 2000 + TOKEN_TTL_MAX_SECONDS * 1000);
        for number in 0..AUDIT_KEPT {
            invite(&mut state, &named("ci"), &format!("t{number}"), 1);
        }
        assert!(joins(&state, "hidden"));

        revision(apply(&mut state, revoke_credential("ci")));
        assert_eq!([joins(&state, "hidden"), joins(&state, "later")], [false, true]);
    }
}
