//! Raising the feature level, and restoring.

use hub_state::{Action, FeatureLevel, HistoryId, NodeChange, RowError, State, format};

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
                backup.clone().restored(history_id, 1_800_000_000_000 + u64::from(attempt) * 1000, "me", &[].into());
            let mut state = State::from_rows(restored.rows()).unwrap();
            assert_eq!((state.feature_level(), state.history_id()), (FeatureLevel::VERSIONED, Some(history_id)));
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
