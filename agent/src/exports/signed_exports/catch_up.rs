//! When `exports.json` catches up with the updates. Pure.
//!
//! **Guarantee:** the main file has a change within [`DELAY_MAX`], and at shutdown. Only new counts of pods wait until the
//! updates are full.

use std::time::{Duration, Instant};

use discovery::write_delay;

use super::SignedExports;
use super::main_file::MainFile;
use crate::exports::differ_in_counts_only;

/// How long the main file lacks a change at most. 0.6.0 would publish its outdated exports again.
const DELAY_MAX: Duration = Duration::from_secs(15);

/// What the leader owes the main file.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum CatchUp {
    /// Another process has written the updates.
    #[default]
    Unknown,
    Needless,
    Due(Instant),
}

impl CatchUp {
    /// When to call [`Self::follow`], even if nothing changes.
    pub(crate) fn due(self) -> Option<Instant> {
        if let Self::Due(at) = self { Some(at) } else { None }
    }

    /// Notes the changes since `before`. If it is time, the next save of `signed` writes the main file.
    pub(crate) fn follow(&mut self, before: &SignedExports, signed: &mut SignedExports, now: Instant) {
        let has_changed = |name| match before.exports.get(name).zip(signed.exports.get(name)) {
            Some((old, new)) => old.serial != new.serial && !differ_in_counts_only(old, new),
            None => before.exports.get(name).or(signed.exports.get(name)).is_some(),
        };
        let is_behind = signed.main_file.updated().any(|name| *self != Self::Needless || has_changed(name));

        match *self {
            _ if !is_behind => *self = Self::Needless,
            Self::Due(at) if at <= now => self.force(signed),
            Self::Due(_) => {}
            Self::Unknown | Self::Needless => *self = Self::Due(now + write_delay(signed.exports.len()).min(DELAY_MAX)),
        }
    }

    /// Makes the next save of `signed` write the main file.
    pub(crate) fn force(&mut self, signed: &mut SignedExports) {
        signed.main_file = MainFile::Outdated;
        *self = Self::Needless;
    }
}
