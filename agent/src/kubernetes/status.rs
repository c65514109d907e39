//! What became of the objects that users write, where they look for it: conditions and events.
//!
//! * A ServiceExport has the conditions of the MCS API: `Valid`, `Ready`, `Conflict`.
//! * The kinds of Istio and of Isthmus have `Programmed`, whose message names the revision since which proxies get the
//!   object, and `Findings`: what analysis says about it.
//! * Kubernetes' own kinds get events only.
//!
//! [`plan()`] is pure; [`run`] writes what it returns. A condition is written when it changes, and again if somebody removed
//! it, which a list from time to time shows.

mod analysis;
mod conditions;
mod in_force;
mod plan;
mod round;
mod warnings;
mod writer;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use config::LocalCluster;
use federation_crds::ManifestKey;
use k8s_openapi::jiff::Timestamp;
use kube::Client;
use mesh::CollectTree as _;
use round::Round;
use tokio::sync::watch;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use crate::exports::signed_exports::SignedExports;
use crate::facts::RemoteFacts;
use crate::kubernetes::retries::Retries;
use crate::kubernetes::watch::Objects;
pub(crate) use conditions::dated;
pub(crate) use in_force::InForce;
use plan::{Analysis, outdated, plan};
use warnings::Warning;
use writer::{Conditions, Writer};

/// Changes that follow each other closely, such as those of `kubectl apply -f DIRECTORY`, are written together.
const SETTLE_TIME: Duration = Duration::from_millis(500);
/// Before the API server is asked again which kinds and objects it has.
const PAUSE: Duration = Duration::from_secs(10);
/// Warnings of one round, so that conditions do not wait for thousands.
const MAX_WARNINGS: usize = 20;
/// How often the API server is asked which conditions objects have.
const RESYNC_INTERVAL: Duration = Duration::from_secs(1800);

/// The inputs from which status conditions are computed.
pub(crate) struct StatusSources {
    /// The newest configuration; `None` before the first snapshot.
    pub(crate) in_force: watch::Receiver<Option<Arc<InForce>>>,
    /// The objects as they were read, with those that are rejected.
    pub(crate) objects: watch::Receiver<Arc<Objects>>,
    /// This cluster's services, with the exports that are not valid.
    pub(crate) local: watch::Receiver<Arc<LocalCluster>>,
    /// This cluster's exports.
    pub(crate) signed_exports: watch::Receiver<Arc<SignedExports>>,
    /// The facts of other clusters, including their exports.
    pub(crate) facts: watch::Receiver<Arc<RemoteFacts>>,
    /// Whether this agent is the one that writes.
    pub(crate) may_write: watch::Receiver<bool>,
}

/// Keeps the conditions in sync until shutdown.
pub(crate) async fn run(client: Client, sources: StatusSources, shutdown: CancellationToken) {
    let (results, analysis) = watch::channel(Arc::default());
    let analyzing = analysis::run(sources.in_force.clone(), results);
    let mut reporter = Reporter {
        analysis,
        writer: Writer::new(client),
        sources,
        known: None,
        retries: Retries::default(),
        last: None,
        unwritten: BTreeSet::new(),
        warnings: BTreeSet::new(),
        warned: BTreeSet::new(),
    };
    let work = async {
        let mut due = Instant::now();
        loop {
            // One change reaches most sources in turn. Once a round is near, the others need not wake this task.
            let is_near = due <= Instant::now() + SETTLE_TIME;
            tokio::select! {
                changed = reporter.sources.changed(), if !is_near => {
                    if changed.is_err() {
                        return;
                    }
                    due = due.min(Instant::now() + SETTLE_TIME);
                }
                Ok(()) = reporter.analysis.changed(), if !is_near => due = due.min(Instant::now() + SETTLE_TIME),
                () = tokio::time::sleep_until(due) => due = Box::pin(reporter.reconcile()).await,
            }
        }
    };
    tokio::select! {
        () = shutdown.cancelled() => {}
        () = analyzing => {}
        () = work => {}
    }
}

impl StatusSources {
    fn mark_unchanged(&mut self) {
        self.in_force.mark_unchanged();
        self.objects.mark_unchanged();
        self.local.mark_unchanged();
        self.signed_exports.mark_unchanged();
        self.facts.mark_unchanged();
        self.may_write.mark_unchanged();
    }

    async fn changed(&mut self) -> Result<(), watch::error::RecvError> {
        tokio::select! {
            changed = self.in_force.changed() => changed,
            changed = self.objects.changed() => changed,
            changed = self.local.changed() => changed,
            changed = self.signed_exports.changed() => changed,
            changed = self.facts.changed() => changed,
            changed = self.may_write.changed() => changed,
        }
    }
}

/// The conditions that objects have.
struct Known {
    conditions: Conditions,
    /// When to list them again.
    outdated_at: Instant,
}

struct Reporter {
    writer: Writer,
    sources: StatusSources,
    analysis: watch::Receiver<Arc<Analysis>>,
    known: Option<Known>,
    retries: Retries<ManifestKey, ()>,
    last: Option<Round>,
    /// The objects whose conditions could not be written yet.
    unwritten: BTreeSet<ManifestKey>,
    /// The warnings that hold.
    warnings: BTreeSet<Warning>,
    /// The warnings that were recorded and still hold.
    warned: BTreeSet<Warning>,
}

impl Reporter {
    /// Writes what differs. Returns when to compare again if nothing happens.
    async fn reconcile(&mut self) -> Instant {
        let now = Instant::now();
        let later = now + RESYNC_INTERVAL;
        self.sources.mark_unchanged();
        self.analysis.mark_unchanged();

        let in_force = self.sources.in_force.borrow().clone();
        if !*self.sources.may_write.borrow() {
            // Another agent writes from now on: what is known here becomes outdated.
            (self.known, self.last) = (None, None);
            return later;
        }
        let Some(in_force) = in_force else { return later };
        if self.known.as_ref().is_none_or(|known| known.outdated_at <= now) {
            match self.writer.list().await {
                Ok(conditions) => (self.known, self.last) = (Some(Known { conditions, outdated_at: later }), None),
                Err(error) => {
                    tracing::warn!(error = &error as &dyn std::error::Error, "cannot determine the status of objects");
                    return now + PAUSE;
                }
            }
        }
        let Some(known) = &mut self.known else { return later };
        let round = Round {
            in_force,
            analysis: Arc::clone(&self.analysis.borrow_and_update()),
            objects: Arc::clone(&self.sources.objects.borrow_and_update()),
            local: Arc::clone(&self.sources.local.borrow_and_update()),
            signed_exports: Arc::clone(&self.sources.signed_exports.borrow_and_update()),
            facts: Arc::clone(&self.sources.facts.borrow_and_update()),
        };
        for key in self.last.iter().flat_map(|last| round.deleted_since(last)) {
            known.conditions.remove(key);
        }
        if self.last.as_ref().is_none_or(|last| round.may_have_other_warnings(last)) {
            self.warnings = round.warnings();
        }
        let keys = &outdated(&round.inputs(), self.last.as_ref().map(Round::inputs).as_ref()) | &self.unwritten;
        let mut changes = plan(&round.inputs(), keys, &known.conditions, Timestamp::now());
        self.unwritten = changes.iter().map(|change| change.key.clone()).collect_tree();
        self.last = Some(round);
        // A kind whose CRD was installed since the list.
        if changes.iter().any(|change| !self.writer.serves(change.key.kind)) {
            changes.retain(|change| self.writer.serves(change.key.kind));
            known.outdated_at = known.outdated_at.min(now + PAUSE);
        }
        self.retries.retain(|key| self.unwritten.contains(key) && self.writer.serves(key.kind));
        changes.retain(|change| self.retries.may_try(&change.key, &(), now));
        for (key, outcome) in self.writer.write_all(changes).await {
            match outcome {
                Ok(conditions) => {
                    self.unwritten.remove(&key);
                    known.conditions.insert(key, conditions);
                }
                Err(error) => {
                    if self.retries.handle_failure(&key, (), now, &mut rand::rng()) {
                        tracing::warn!(object = %key, error = &error as &dyn std::error::Error, "failed to write the object's status");
                    }
                }
            }
        }
        let next = self.retries.next().unwrap_or(later).min(known.outdated_at);
        if self.warn().await { next } else { next.min(now + PAUSE) }
    }

    /// Records warnings that are new; returns whether none is left.
    async fn warn(&mut self) -> bool {
        let warnings = &self.warnings;
        self.warned.retain(|warning| warnings.contains(warning));
        let new: Vec<Warning> = warnings.difference(&self.warned).take(MAX_WARNINGS).cloned().collect();
        for warning in new {
            self.writer.warn(&warning).await;
            self.warned.insert(warning);
        }
        self.warned.len() == warnings.len()
    }
}

#[cfg(test)]
mod tests;
