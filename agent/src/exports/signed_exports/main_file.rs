//! Which changes of the signed exports can be stored without writing `exports.json`. Pure.

use std::collections::BTreeSet;

use api::trust::Export;
use mesh::model::ServiceName;

/// With more updated exports than this, the main file is written again.
pub(super) const UPDATES_MAX: usize = 32;

/// How the main file differs from the exports in memory.
#[derive(Debug, Clone, PartialEq)]
pub(crate) enum MainFile {
    /// It has earlier versions of these exports, and is otherwise current.
    CurrentExcept(BTreeSet<ServiceName>),
    /// It has to be written.
    Outdated,
}

impl MainFile {
    pub(super) const CURRENT: Self = Self::CurrentExcept(BTreeSet::new());

    /// Notes that an export is added or replaced.
    pub(super) fn note_export(&mut self, name: &ServiceName, before: Option<&Export>, after: &Export) {
        let is_update = before.is_some_and(|before| without_pods(before) == without_pods(after));
        match self {
            Self::CurrentExcept(updated) if is_update && (updated.len() < UPDATES_MAX || updated.contains(name)) => {
                updated.insert(name.clone());
            }
            _ => *self = Self::Outdated,
        }
    }
}

/// What stays of an export while its pods come and go.
pub(super) fn without_pods(export: &Export) -> Export {
    Export { serial: 0, groups: Vec::new(), pods: Vec::new(), unmeshed_pods: Vec::new(), ..export.clone() }
}
