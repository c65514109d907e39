//! Which changes of the signed exports can be stored without writing `exports.json`. Pure.

use std::collections::BTreeMap;

use api::trust::Export;
use mesh::model::ServiceName;

use crate::state::updates::UPDATES_MAX;

/// How the main file differs from the exports in memory.
#[derive(Debug, Clone, PartialEq)]
pub(crate) enum MainFile {
    /// It is current but for these exports, each with the serial of its last withdrawn version, if it has one.
    CurrentExcept(BTreeMap<ServiceName, Option<u64>>),
    /// It has to be written.
    Outdated,
}

impl MainFile {
    pub(super) const CURRENT: Self = Self::CurrentExcept(BTreeMap::new());

    /// The exports that only the updates have. None if the main file is written anyway.
    pub(super) fn updated(&self) -> impl Iterator<Item = &ServiceName> {
        let updated = if let Self::CurrentExcept(updated) = self { Some(updated) } else { None };
        updated.into_iter().flat_map(BTreeMap::keys)
    }

    /// Notes that an export is added, replaced or withdrawn.
    pub(super) fn note_export(&mut self, name: &ServiceName, before: Option<&Export>, after: Option<&Export>) {
        if !is_update(before, after) {
            *self = Self::Outdated;
        } else if after.is_some() {
            self.note_update(name, None);
        } else if let Some(withdrawn) = before {
            self.note_update(name, Some(withdrawn.serial));
        }
    }

    /// Notes that an export differs from the main file.
    pub(super) fn note_update(&mut self, name: &ServiceName, withdrawn_serial: Option<u64>) {
        match self {
            Self::CurrentExcept(updated) if updated.len() < UPDATES_MAX || updated.contains_key(name) => {
                let known = updated.entry(name.clone()).or_default();
                *known = withdrawn_serial.max(*known);
            }
            _ => *self = Self::Outdated,
        }
    }
}

/// Whether a change may be missing from the main file. A change of global addresses or of an audience may not.
pub(super) fn is_update(before: Option<&Export>, after: Option<&Export>) -> bool {
    match (before, after) {
        (Some(before), Some(after)) => {
            before.global_positions == after.global_positions && before.to_clusters == after.to_clusters
        }
        _ => before.or(after).is_none_or(|export| export.global_positions.is_empty()),
    }
}
