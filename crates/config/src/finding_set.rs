//! The findings of a cluster that changes.

use std::sync::Arc;

use imbl::OrdMap;
use mesh::model::{ObjectRef, changed_shared_keys};

use crate::finding::{Code, Finding, Severity};

/// Distinct findings, sorted. Clones share what they do not change.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct FindingSet {
    /// With the number of computations that report each one.
    counts: OrdMap<Arc<Finding>, usize>,
}

impl FindingSet {
    /// All of them.
    pub fn iter(&self) -> impl Iterator<Item = &Finding> {
        self.counts.keys().map(Arc::as_ref)
    }

    /// Those about one object.
    pub fn of(&self, object: ObjectRef) -> impl Iterator<Item = &Finding> {
        let (path, message, hint) = Default::default();
        let lowest = Finding { object: object.clone(), path, code: Code(""), severity: Severity::Info, message, hint };
        self.counts.range(Arc::new(lowest)..).map(|(it, _)| &**it).take_while(move |it| it.object == object)
    }

    /// Whether it has a finding.
    pub fn contains(&self, finding: &Finding) -> bool {
        self.counts.contains_key(finding)
    }

    /// The findings that came or went.
    pub fn changed_since<'a>(&'a self, before: &'a Self) -> impl Iterator<Item = &'a Finding> {
        let changed = changed_shared_keys(&before.counts, &self.counts).into_iter().map(Arc::as_ref);
        changed.filter(|it| self.contains(it) != before.contains(it))
    }

    pub(crate) fn add(&mut self, finding: Arc<Finding>) {
        *self.counts.entry(finding).or_default() += 1;
    }

    pub(crate) fn remove(&mut self, finding: &Finding) {
        match self.counts.get_mut(finding) {
            Some(count) if *count > 1 => *count -= 1,
            _ => _ = self.counts.remove(finding),
        }
    }
}

impl FromIterator<Finding> for FindingSet {
    fn from_iter<I: IntoIterator<Item = Finding>>(findings: I) -> Self {
        Self { counts: findings.into_iter().map(|it| (Arc::new(it), 1_usize)).collect() }
    }
}
