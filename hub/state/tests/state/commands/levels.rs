//! Raising the feature level, and restoring.

use hub_state::{Action, FeatureLevel, HistoryId, NodeChange, Retired, RowError, State, format};

use crate::commands::support::*;

const REMOVAL: Action = Action::ChangeNode { id: 3, change: NodeChange::Remove };

#[test]
fn raising_the_level_versions_every_row_and_admits_new_actions() {
    let mut state = two_members();
    assert_eq!(state.check_before_proposing(&REMOVAL).unwrap_err().code(), "feature-level");
    assert_eq!(refusal(apply(&mut state, REMOVAL)), "feature-level");
    let rows = apply(&mut state, raise()).rows;
    assert_eq!(rows.len(), state.rows().len());
    for row in rows {
        assert_eq!(format::level_of(&row.value.unwrap()), Ok(FeatureLevel::VERSIONED));
    }
    assert!(apply(&mut state, raise()).outcome.unwrap().replayed);
    assert_eq!(revision(apply(&mut state, REMOVAL)), revision(apply(&mut state, REMOVAL)));
    assert!(state.is_node_removed(3) && state.highest_node_id() == 3);
    assert_eq!(refusal(apply(&mut state, Action::ChangeNode { id: 3, change: NodeChange::AddVoter })), "invalid");
}

fn at(level: FeatureLevel) -> State {
    let mut state = two_members();
    revision(apply(&mut state, Action::RaiseFeatureLevel { level, history_id: HistoryId([7; 16]) }));
    state
}

#[test]
fn a_tagged_command_does_what_its_form_at_the_floor_does() {
    let forms = requests(FeatureLevel::FLOOR).into_iter().zip(requests(FeatureLevel::LATEST));

    for (plain, tagged) in forms {
        revision(apply(&mut at(FeatureLevel::FLOOR), plain.clone()));
        assert_eq!(tagged.feature_level(), FeatureLevel::TAGGED);

        let [expected, found] = [plain, tagged].map(|action| apply(&mut at(FeatureLevel::LATEST), action));
        assert_eq!(found, expected);
    }
}

#[test]
fn no_tagged_command_enters_the_log_at_the_floor() {
    let state = at(FeatureLevel::FLOOR);

    for action in requests(FeatureLevel::LATEST) {
        let wrapped = Action::OfInstance {
            cluster: cluster("east"),
            instance: "blue".to_owned(),
            retired: Retired::default(),
            action: Box::new(action.clone()),
        };
        for action in [action, wrapped] {
            assert_eq!(
                state.check_before_proposing(&action).unwrap_err().to_string(),
                "this needs feature level 6, and the hub is at 5; hint: upgrade every hub node, then run `hubctl hub \
                 feature-level --raise`; raising ends the downgrade to 0.6.0"
            );
        }
    }
}

#[test]
fn nobody_is_told_to_end_the_downgrade_for_a_level_that_the_hub_reaches_by_itself() {
    let text = two_members().check_before_proposing(&REMOVAL).unwrap_err().to_string();
    assert!(text.contains("by itself") && !text.contains("--raise"), "{text}");
}

#[test]
fn a_restore_without_decisions_keeps_the_level_of_its_backup_from_the_floor_on() {
    for level in [FeatureLevel::FLOOR, FeatureLevel::LATEST] {
        let restored = at(level).restored(HistoryId([1; 16]), 1_800_000_000_000, "me", None);
        assert!(restored.rows().values().all(|row| format::level_of(row) == Ok(level)), "{level}");
    }
}

#[test]
fn rows_of_a_later_release_are_not_taken_for_damage() {
    let level = FeatureLevel::new(FeatureLevel::LATEST.get() + 1);
    assert_eq!(State::from_rows([(b"z", format::encode(level, &0))]), Err(RowError::NewerLevel(level)));
}

#[test]
fn each_restore_continues_with_revisions_and_addresses_of_its_own() {
    for mut backup in [two_members(), versioned()] {
        apply(&mut backup, REMOVAL);
        revision(write(&mut backup, export("east", "a/kept", 1, &[])));
        let (mut last_revision, mut addresses) = (backup.revision(), vec![2]);
        for attempt in [1, 2] {
            let history_id = HistoryId([attempt; 16]);
            let restored =
                backup.clone().restored(history_id, 1_800_000_000_000 + u64::from(attempt) * 1000, "me", None);
            let mut state = State::from_rows(restored.rows()).unwrap();
            assert_eq!((state.feature_level(), state.history_id()), (FeatureLevel::FLOOR, Some(history_id)));
            assert_eq!(state.resources(), backup.resources());
            assert!(!state.is_node_removed(3) && state.audit().next().unwrap().action.starts_with("restore"));
            assert!(state.revision() > last_revision + 500_000);
            last_revision = revision(write(&mut state, export("east", "a/new", 1, &[])));
            let new = address(&state, "a/new").unwrap();
            assert!(addresses.iter().all(|earlier| new.abs_diff(*earlier) > 20_000));
            addresses.push(new);
        }
    }
}
