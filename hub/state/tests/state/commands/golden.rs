//! The bytes of every command, outcome, row and rejection at each feature level.
//!
//! The file of a released level never changes; `hub_state::format` says how to add a field. `ISTHMUS_WRITE_GOLDEN=1`
//! writes the files that are missing.

mod recovery;
mod samples;

use std::collections::BTreeSet;
use std::fmt::Debug;

use hub_state::{Action, Command, FeatureLevel, Refusal, State, format};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde::de::value::{Error, U32Deserializer};

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect::<Vec<_>>().concat()
}

fn encoded<T: Serialize + DeserializeOwned + PartialEq + Debug>(level: FeatureLevel, value: &T) -> String {
    let bytes = format::encode(level, value);
    assert_eq!(format::decode(&bytes).as_ref(), Ok(value));
    hex(&bytes)
}

fn actions(level: FeatureLevel) -> Vec<Action> {
    let after_restore = (level >= FeatureLevel::TAGGED).then(recovery::actions);
    [samples::actions(level), after_restore.unwrap_or_default()].concat()
}

fn transcript(level: FeatureLevel) -> Vec<String> {
    let (mut state, mut lines) = (State::default(), Vec::new());
    for action in actions(level) {
        if matches!(action, Action::ReturnDecisions(_)) {
            state = recovery::restored(state);
            lines.extend(recovery::decisions().iter().map(|it| format!("decision {}", encoded(level, it))));
        }

        let command = Command { actor: "actor".to_owned(), now_ms: 1000, action };
        let applied = state.apply(&command);
        assert!(!applied.rows.is_empty(), "{command:?}: {:?}", applied.outcome);
        lines.push(format!("command {} {}", command.action.name(), encoded(level, &command)));
        lines.push(format!("  outcome {}", encoded(level, &applied.outcome)));
        for row in applied.rows {
            lines.push(format!(
                "  row {} {}",
                row.key.escape_ascii(),
                row.value.as_deref().map_or("deleted".to_owned(), hex)
            ));
        }
        assert_eq!(State::from_rows(state.rows()).as_ref(), Ok(&state));
    }
    lines.extend(samples::refusals(level).iter().map(|it| format!("refusal {} {}", it.code(), encoded(level, it))));
    lines
}

#[test]
fn every_level_keeps_its_bytes() {
    for level in (1..=FeatureLevel::LATEST.get()).map(FeatureLevel::new) {
        let path = format!("{}/tests/golden/level-{level}.txt", env!("CARGO_MANIFEST_DIR"));
        let found = transcript(level);
        if std::env::var_os("ISTHMUS_WRITE_GOLDEN").is_some() && !std::fs::exists(&path).unwrap() {
            std::fs::write(&path, found.join("\n") + "\n").unwrap();
        }
        let golden = std::fs::read_to_string(&path).unwrap();
        for (index, (found, golden)) in found.iter().zip(golden.lines()).enumerate() {
            assert_eq!(found, golden, "{path}:{}; hint: a change needs a new feature level", index + 1);
        }
        assert_eq!(found.len(), golden.lines().count(), "{path}");
    }
}

/// Whether the samples have each variant of an enum.
fn is_complete<T: Serialize + DeserializeOwned>(samples: &[T]) -> bool {
    let variants: BTreeSet<u8> =
        samples.iter().map(|sample| format::encode(FeatureLevel::INITIAL, sample)[0]).collect();
    let one_more = T::deserialize(U32Deserializer::<Error>::new(variants.len().try_into().unwrap()));
    one_more.is_err_and(|error| error.to_string().contains("expected variant index"))
}

#[test]
fn every_action_and_refusal_has_a_sample() {
    assert!(is_complete::<Action>(&actions(FeatureLevel::LATEST)));
    assert!(is_complete::<Refusal>(&samples::refusals(FeatureLevel::LATEST)));
    assert!(!is_complete::<Action>(&samples::actions(FeatureLevel::INITIAL)));
}
