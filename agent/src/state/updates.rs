//! A large state file has a small *file of updates* beside it, so that one change does not rewrite everything (ADR 10).
//!
//! **Guarantee:** the two files together have all that was stored. An update never overrides a later version in the main
//! file, which 0.6.0 or another leader may have written without touching the updates.

use serde::{Deserialize, Serialize};

/// With more updates than this, the main file is written again.
pub(crate) const UPDATES_MAX: usize = 32;

/// Whether it saves work to store only the updated objects of a file.
pub(crate) fn is_worthwhile(updated: usize, total: usize) -> bool {
    total > UPDATES_MAX.max(2 * updated)
}

/// A new value for one entry of a main file. `V` identifies a version of such an entry.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct Update<V, T> {
    /// The version that the main file had; `None` if it had no such entry.
    pub(crate) replaces: Option<V>,
    pub(crate) value: T,
}

impl<V: PartialEq, T> Update<V, T> {
    /// The new value, unless the main file has changed this entry since.
    pub(crate) fn on_top_of(&self, in_main_file: Option<&V>) -> Option<&T> {
        (self.replaces.as_ref() == in_main_file).then_some(&self.value)
    }
}
