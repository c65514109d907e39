//! Decides in each round which exports to sign, and which operations to send to the hub. It looks only at the exports
//! whose inputs have changed, and at those that an earlier round has left unfinished. Pure.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use api::hub::{ClusterQuota, Kind, Operation};
use api::trust::Export;
use config::resolve::lost::Losses;
use identity::{ClusterCa, IssueError};
use mesh::model::{ClusterName, ServiceName, is_marker};
use tokio::time::Instant;

use super::export_set::ExportSet;
use super::global_positions::Positions;
use super::outbox::Subject;
use super::quota::{self, Reasons};
use super::requested::RequestedExports;
use super::signed_exports::SignedExports;
use super::{ExportChange, ExportedConfigs, differ_in_counts_only};
use crate::facts::HubMirror;
use crate::outdated::Outdated;
use crate::source::Content;

/// At most one publication of counts per export in this time.
pub(super) const COUNT_UPDATE_INTERVAL: Duration = Duration::from_secs(1);

/// The inputs of one round.
#[derive(Clone)]
pub(crate) struct Round {
    pub(crate) content: Arc<Content>,
    pub(crate) configs: ExportedConfigs,
    pub(crate) ca: Arc<ClusterCa>,
    pub(crate) mirror: Option<Arc<HubMirror>>,
    /// Whether this instance has the cluster's name. If not, what the hub has may be that of another instance.
    pub(crate) may_publish: bool,
}

/// What one round remembers for the next.
pub(crate) struct Planner {
    cluster: ClusterName,
    requested: RequestedExports,
    /// The inputs of the last round, and the exports with which it began.
    last: Option<(Round, ExportSet)>,
    /// The services of the current round.
    outdated: Outdated,
    /// The services for which the current round has found something to do.
    unfinished: Outdated,
    /// When the exports were signed that must wait before their counts are signed again.
    published: BTreeMap<ServiceName, Instant>,
}

impl Planner {
    /// `labels` distinguish the groups of an export.
    pub(crate) fn new(cluster: ClusterName, labels: BTreeSet<String>) -> Self {
        Self {
            requested: RequestedExports::new(cluster.clone(), labels),
            cluster,
            last: None,
            outdated: Outdated::All,
            unfinished: Outdated::NOTHING,
            published: BTreeMap::new(),
        }
    }

    /// Begins a round. If the previous one was not [finished](Self::finish), its services are looked at again.
    pub(crate) fn begin(&mut self, round: &Round, signed: &SignedExports) {
        let changed = self.requested.update(&round.content.local, &round.configs);
        self.outdated.extend(changed.into_iter().map(Some));

        let signed = signed.exports();
        match self.last.replace((round.clone(), signed.clone())) {
            Some((last, signed_before)) if is_comparable(&last, round) => {
                self.note_signed(&signed_before, signed);
                if let Some((before, after)) = last.mirror.zip(round.mirror.as_ref()) {
                    self.outdated.extend(changed_in_hub(&self.cluster, &before, after));
                }
            }
            _ => self.outdated = Outdated::All,
        }
    }

    fn note_signed(&mut self, before: &ExportSet, after: &ExportSet) {
        self.outdated.extend(after.changed_since(before).into_iter().cloned().map(Some));

        // One export may have released a position that another one lacks.
        if before.global_positions() != after.global_positions() {
            self.outdated.extend(after.global_positions().keys().cloned().map(Some));
        }
    }

    /// Signs the exports that are requested and not signed yet. Returns those that exceed the quota.
    pub(crate) fn sign(
        &mut self,
        round: &Round,
        signed: &mut SignedExports,
        quota: Option<&ClusterQuota>,
        now: Instant,
        now_ms: u64,
    ) -> Result<Reasons, IssueError> {
        if let Some(mirror) = round.mirror.as_ref().filter(|_| round.may_publish) {
            signed.adopt_from_hub(&round.ca, mirror, &self.outdated);
        }

        let mut steps = plan_exports(&self.requested, signed.exports(), &self.outdated, now_ms / 1000);
        self.unfinished.extend(steps.iter().map(ExportChange::service));
        keep_while_lost(&mut steps, signed.exports(), &round.content.losses());
        let unsigned = quota::hold_back_signing(&mut steps, signed.exports(), quota);
        self.limit_rate(&mut steps, now);

        signed.apply_changes(&round.ca, steps, now_ms)?;
        signed.renew_old(&round.ca, &self.outdated, now_ms)?;
        Ok(unsigned)
    }

    /// Removes the changes of counts that follow the previous version too closely.
    fn limit_rate(&mut self, steps: &mut Vec<ExportChange>, now: Instant) {
        self.published.retain(|_, at| now.saturating_duration_since(*at) < COUNT_UPDATE_INTERVAL);
        steps.retain(|step| {
            let (ExportChange::Publish { only_counts, .. }, Some(name)) = (step, step.service()) else { return true };
            let must_wait = *only_counts && self.published.contains_key(&name);
            if !must_wait {
                self.published.insert(name, now);
            }
            !must_wait
        });
    }

    /// Whether a change may be waiting for [`COUNT_UPDATE_INTERVAL`] to pass.
    pub(super) fn is_waiting(&self) -> bool {
        !self.published.is_empty()
    }

    /// The operations that bring the hub in sync with what is signed now.
    pub(crate) fn operations(&mut self, signed: &SignedExports, mirror: &HubMirror) -> Vec<Operation> {
        if let Some((_, at_start)) = &self.last {
            self.outdated.extend(signed.exports().changed_since(at_start).into_iter().cloned().map(Some));
        }

        let operations = signed.hub_operations(mirror, &self.outdated);
        self.unfinished.extend(operations.iter().map(Subject::of).filter(Subject::is_export).map(|it| it.service()));
        operations
    }

    /// Ends a round that has called [`Self::sign`] and, if it has a mirror and may publish, [`Self::operations`].
    pub(crate) fn finish(&mut self) {
        self.outdated = std::mem::replace(&mut self.unfinished, Outdated::NOTHING);
    }
}

/// Compares the outdated ones of the requested exports with the last signed ones. `now` (Unix seconds) dates exports
/// whose ServiceExport has no time.
pub(super) fn plan_exports(
    requested: &RequestedExports,
    signed: &ExportSet,
    outdated: &Outdated,
    now: u64,
) -> Vec<ExportChange> {
    let mut steps = Vec::new();
    let mut positions = None;

    for (name, requested) in requested.among(outdated) {
        let previous = signed.get(name);
        let created_at = requested.created_at.or(previous.map(|previous| previous.created_at)).unwrap_or(now);
        let mut export = Export { created_at, ..requested.export.clone() };
        if requested.has_global_addresses {
            let positions = positions.get_or_insert_with(|| Positions::of(signed.global_positions()));
            export.global_positions = positions.assign(name, &export.pods, previous);
        }

        match previous.map(|previous| Export { serial: 0, ..previous.clone() }) {
            Some(previous) if previous == export => {}
            previous => {
                let only_counts = previous.is_some_and(|previous| differ_in_counts_only(&previous, &export));
                steps.push(ExportChange::Publish { export, only_counts });
            }
        }
    }

    let unwanted = signed.among(outdated).into_iter().filter(|(name, _)| !requested.is_wanted(name));
    steps.extend(unwanted.map(|(name, _)| ExportChange::Withdraw(name.clone())));
    steps
}

/// Leaves exports as they are signed where a lost object may be why they differ: the gateways keep those services too.
fn keep_while_lost(steps: &mut Vec<ExportChange>, signed: &ExportSet, losses: &Losses<'_>) {
    for (_, reach) in &losses.all {
        let is_held = |name: ServiceName| signed.get(&name).is_some() && reach.services.contains(&name.to_string());
        steps.retain(|step| !step.service().is_some_and(is_held));
    }
}

/// Whether an export that was in order in one round still is in the next, unless it has changed itself.
fn is_comparable(last: &Round, next: &Round) -> bool {
    last.ca.root_der() == next.ca.root_der()
        && last.may_publish == next.may_publish
        && last.mirror.is_some() == next.mirror.is_some()
}

/// The cluster's exports that differ between two versions of the hub. `None` stands for all of them: the gateways have
/// the floor, and a name that is no service's cannot be looked up.
fn changed_in_hub(cluster: &ClusterName, before: &HubMirror, after: &HubMirror) -> Vec<Option<ServiceName>> {
    let own = after.changed_since(before).filter(|key| key.cluster == cluster.as_str());
    own.filter_map(|key| match key.kind() {
        Kind::Export if !is_marker(&key.name) => Some(key.name.parse().ok()),
        Kind::Gateways => Some(None),
        _ => None,
    })
    .collect()
}
