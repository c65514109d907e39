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
mod plan;
mod warnings;
mod writer;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use config::{LocalCluster, Severity};
use federation_crds::ManifestKey;
use k8s_openapi::jiff::Timestamp;
use kube::Client;
use mesh::CollectTree as _;
use tokio::sync::watch;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use crate::exports::signed_exports::SignedExports;
use crate::facts::RemoteFacts;
use crate::kubernetes::retries::Retries;
use crate::kubernetes::watch::Objects;
pub(crate) use conditions::dated;
pub(crate) use plan::InForce;
use plan::{Analysis, Inputs, plan};
use warnings::{Warning, warnings};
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
    let analyzing = analysis::run(sources.in_force.clone(), sources.may_write.clone(), results);
    let mut reporter = Reporter {
        analysis,
        writer: Writer::new(client),
        sources,
        known: None,
        retries: Retries::default(),
        uids: BTreeMap::new(),
        warned: BTreeSet::new(),
    };
    let work = async {
        let mut due = Instant::now();
        loop {
            tokio::select! {
                changed = reporter.sources.changed() => {
                    if changed.is_err() {
                        return;
                    }
                    due = due.min(Instant::now() + SETTLE_TIME);
                }
                Ok(()) = reporter.analysis.changed() => due = due.min(Instant::now() + SETTLE_TIME),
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
    /// The objects of the last round.
    uids: BTreeMap<ManifestKey, Option<String>>,
    /// The warnings that were recorded and still hold.
    warned: BTreeSet<Warning>,
}

impl Reporter {
    /// Writes what differs. Returns when to compare again if nothing happens.
    async fn reconcile(&mut self) -> Instant {
        let now = Instant::now();
        let later = now + RESYNC_INTERVAL;
        let in_force = self.sources.in_force.borrow_and_update().clone();
        if !*self.sources.may_write.borrow_and_update() {
            // Another agent writes from now on: what is known here becomes outdated.
            self.known = None;
            return later;
        }
        let Some(in_force) = in_force else { return later };
        if self.known.as_ref().is_none_or(|known| known.outdated_at <= now) {
            match self.writer.list().await {
                Ok(conditions) => self.known = Some(Known { conditions, outdated_at: later }),
                Err(error) => {
                    tracing::warn!(error = &error as &dyn std::error::Error, "cannot determine the status of objects");
                    return now + PAUSE;
                }
            }
        }
        let Some(known) = &mut self.known else { return later };
        let refused = self.sources.objects.borrow_and_update().refused.clone();
        // An object that was deleted and made again has no conditions, although name and generation are the same.
        let objects =
            in_force.inventory.manifests.iter().filter(|manifest| manifest.kind().descriptor().is_configuration());
        let objects = objects.map(|manifest| (manifest.key(), manifest.metadata().uid.clone()));
        let uids = refused.keys().map(|key| (key.clone(), None)).chain(objects).collect_tree();
        for (key, uid) in std::mem::replace(&mut self.uids, uids) {
            if self.uids.get(&key).is_none_or(|now| uid.is_some() && *now != uid) {
                known.conditions.remove(&key);
            }
        }
        let analysis = Arc::clone(&self.analysis.borrow_and_update());
        let mut changes = {
            let inputs = Inputs {
                in_force: &in_force,
                analysis: &analysis,
                refused: &refused,
                local: &self.sources.local.borrow_and_update(),
                signed_exports: &self.sources.signed_exports.borrow_and_update(),
                accepted: &self.sources.facts.borrow_and_update().accepted,
            };
            plan(&inputs, &known.conditions, Timestamp::now())
        };
        // A kind whose CRD was installed since the list.
        if changes.iter().any(|change| !self.writer.serves(change.key.kind)) {
            changes.retain(|change| self.writer.serves(change.key.kind));
            known.outdated_at = known.outdated_at.min(now + PAUSE);
        }
        self.retries.retain(|key| changes.iter().any(|change| change.key == *key));
        changes.retain(|change| self.retries.may_try(&change.key, &(), now));
        for (key, outcome) in self.writer.write_all(changes).await {
            match outcome {
                Ok(conditions) => drop(known.conditions.insert(key, conditions)),
                Err(error) => {
                    if self.retries.handle_failure(&key, (), now, &mut rand::rng()) {
                        tracing::warn!(object = %key, error = &error as &dyn std::error::Error, "failed to write the object's status");
                    }
                }
            }
        }
        let next = self.retries.next().unwrap_or(later).min(known.outdated_at);
        // Most Services have an informational finding, which is no reason for a warning.
        let serious = analysis.findings.iter().filter(|finding| finding.severity != Severity::Info);
        let warnings =
            warnings(in_force.findings.iter().chain(serious), &refused, &self.sources.facts.borrow().refused);
        if self.warn(&warnings).await { next } else { next.min(now + PAUSE) }
    }

    /// Records warnings that are new; returns whether none is left.
    async fn warn(&mut self, warnings: &BTreeSet<Warning>) -> bool {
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
