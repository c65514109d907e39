//! The parts of policies, with the workloads that they apply to.

use std::sync::Arc;

use mesh::model::Workload;

use crate::resolve::policies::Selection;

/// A part of a policy and the workloads that it applies to.
pub(super) struct Scoped<T> {
    pub(super) scope: Arc<Selection>,
    pub(super) part: Arc<T>,
}

pub(super) fn selected<T>(parts: &[Scoped<T>], key: &str, workload: &Workload) -> Vec<Arc<T>> {
    let mine = parts.iter().filter(|scoped| scoped.scope.selects(key, workload));
    mine.map(|scoped| scoped.part.clone()).collect()
}
