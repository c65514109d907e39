//! The encoding of everything that the hub stores or sends to its other nodes.
//!
//! Level 1 is plain postcard. Later levels are ten bytes 0xFF, the level as a varint, then postcard. No varint begins
//! with those bytes, so the two forms cannot be confused.
//!
//! Postcard has neither tags nor defaults, so a released type never changes; the golden files in `tests/` see to that.
//! Enums may grow at their end, and a [`crate::Tagged`] payload may gain fields. All changes of one release share one
//! new level, `FeatureLevel::LATEST`. Nothing that the hub writes at a lower level may contain them.
//!
//! # Adding a field to a tagged payload
//!
//! 1. Add the field with `#[serde(default, skip_serializing_if = "…")]`. Its default must mean what its absence meant.
//! 2. A value other than the default needs the new level. For a command, `into_action` must then return the tagged
//!    form, and `Action::feature_level` the new level. The hub rejects the command until its level is raised.
//! 3. Add a sample to `tests/state/commands/golden/samples.rs`, and write the golden files of the new level again.
//!
//! # Adding a command or a record
//!
//! 1. Append a variant with a `Tagged` payload to `Action`, `Record` or `Value`. Give a command its level in
//!    `Action::feature_level`.
//! 2. Convert stored data in `state/raise.rs`; all rows are written again by that command.
//! 3. Make every changed rule depend on `State::feature_level`: older log entries must apply as they did.

use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::feature_level::FeatureLevel;

const MARKER: [u8; 10] = [0xff; 10];

/// Bytes that cannot be decoded.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum FormatError {
    /// A later release wrote them.
    #[error(
        "the data has feature level {0}, this build supports up to {latest}; hint: run a newer release",
        latest = FeatureLevel::LATEST
    )]
    NewerLevel(FeatureLevel),
    /// This many bytes follow the value.
    #[error("{0} unexpected bytes follow the data")]
    TrailingBytes(usize),
    /// They are damaged, or of another type.
    #[error("the data is malformed")]
    Malformed,
}

/// Encodes a value in the format of a level.
#[expect(clippy::expect_used, reason = "postcard fails only on sequences without a length, and the hub has none")]
pub fn encode<T: Serialize + ?Sized>(level: FeatureLevel, value: &T) -> Vec<u8> {
    let encoded = match level > FeatureLevel::INITIAL {
        true => postcard::to_vec(&(MARKER, level, value)),
        false => postcard::to_vec(value),
    };
    encoded.expect("sequences have lengths")
}

/// Decodes a value of any level that this build supports.
pub fn decode<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, FormatError> {
    let (_, body) = split(bytes)?;
    match postcard::take_from_bytes(body) {
        Ok((value, [])) => Ok(value),
        Ok((_, rest)) => Err(FormatError::TrailingBytes(rest.len())),
        Err(_) => Err(FormatError::Malformed),
    }
}

/// The level at which the bytes were encoded, if this build supports it.
pub fn level_of(bytes: &[u8]) -> Result<FeatureLevel, FormatError> {
    split(bytes).map(|(level, _)| level)
}

fn split(bytes: &[u8]) -> Result<(FeatureLevel, &[u8]), FormatError> {
    let Some(rest) = bytes.strip_prefix(&MARKER) else { return Ok((FeatureLevel::INITIAL, bytes)) };
    match postcard::take_from_bytes::<FeatureLevel>(rest) {
        Ok((level, _)) if level > FeatureLevel::LATEST => Err(FormatError::NewerLevel(level)),
        Ok((level, body)) if level > FeatureLevel::INITIAL => Ok((level, body)),
        _ => Err(FormatError::Malformed),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn plain_postcard_reads_level_1_and_refuses_level_2() {
        let read = |level| postcard::from_bytes::<u64>(&encode(level, &u64::MAX)).ok();
        assert_eq!(read(FeatureLevel::INITIAL), Some(u64::MAX));
        assert_eq!(read(FeatureLevel::VERSIONED), None);
    }

    #[test]
    fn added_fields_missing_fields_and_newer_levels_are_distinct_errors() {
        for level in [FeatureLevel::INITIAL, FeatureLevel::VERSIONED] {
            assert_eq!(decode(&encode(level, &u64::MAX)), Ok(u64::MAX));
            assert_eq!(decode::<u8>(&encode(level, &(1u8, 2u8))), Err(FormatError::TrailingBytes(1)));
            assert_eq!(decode::<(u8, u8)>(&encode(level, &1u8)), Err(FormatError::Malformed));
        }
        let newer = FeatureLevel::new(FeatureLevel::LATEST.get() + 1);
        assert_eq!(decode::<u8>(&encode(newer, &1u8)), Err(FormatError::NewerLevel(newer)));
    }
}
