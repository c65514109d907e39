//! What became of earlier writes, and which writes are therefore held back. Pure.

use std::collections::{BTreeMap, BTreeSet};

use mesh::CollectTree as _;
use rand::RngExt;
use serde_json::Value;
use tokio::time::Instant;

use super::mirror::Target;
use super::write::{Action, Write};
use crate::kubernetes::retries::Retries;

/// Remembers a write for as long as it is planned again.
#[derive(Debug, Default)]
pub(super) struct Ledger {
    /// Successful writes, with the resource version of their result. A write can succeed and leave a difference: an older
    /// CRD drops fields, and the API server normalizes quantities.
    done: BTreeMap<Target, Write>,
    retries: Retries<Target, Attempt>,
    /// The messages of the writes that the API server rejects.
    pub(super) rejected: BTreeMap<Target, String>,
    /// When the first write that is held back may be tried again.
    pub(super) next_retry: Option<Instant>,
}

/// What tells attempts apart: the resource version, and an applied object. A new status differs in its times.
type Attempt = (Option<String>, Option<Value>);

impl Ledger {
    /// The lists of writes that are due, of all that are planned.
    pub(super) fn due(&mut self, mut planned: Vec<Vec<Write>>, now: Instant) -> Vec<Vec<Write>> {
        let targets: BTreeSet<&Target> = planned.iter().flatten().map(|write| &write.target).collect_tree();
        self.done.retain(|target, _| targets.contains(target));
        self.rejected.retain(|target, _| targets.contains(target));
        self.retries.retain(|target| targets.contains(target));
        for writes in &mut planned {
            writes.retain(|write| self.done.get(&write.target) != Some(write));
        }
        let may_try = |write: &Write| self.retries.may_try(&write.target, &attempt(write), now);
        planned.retain(|writes| !writes.is_empty() && writes.iter().all(may_try));
        self.next_retry = self.retries.next_after(now);
        planned
    }

    /// Records a write that left its object at `version`.
    pub(super) fn handle_success(&mut self, write: Write, version: Option<String>) {
        self.rejected.remove(&write.target);
        self.retries.retain(|target| *target != write.target);
        self.done.insert(write.target.clone(), Write { version, ..write });
    }

    /// Records a failure; returns whether it is a new one.
    pub(super) fn handle_failure(&mut self, write: &Write, now: Instant, rng: &mut impl RngExt) -> bool {
        self.retries.handle_failure(&write.target, attempt(write), now, rng)
    }
}

fn attempt(write: &Write) -> Attempt {
    let object = if let Action::Apply(object) = &write.action { Some(object.clone()) } else { None };
    (write.version.clone(), object)
}
