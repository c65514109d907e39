//! Brings signed exports and hub in sync with the manifests. Its only input is the current state: an edit, a message of
//! the hub, a timer and a restart run the same function.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use api::hub::{ClusterQuota, TransactRequest};
use hub_client::{HubClient, HubError, OwnInstance, Standing};
use identity::now_ms;
use mesh::CollectTree as _;
use mesh::model::{ClusterName, Connectivity, ServiceName};
use rand::RngExt;
use tokio::sync::watch;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::outbox::{Outbox, Subject};
use super::planned::Planned;
use super::pod_range::RangeClaim;
use super::quota::{self, Reasons};
use super::refused::RefusedExports;
use super::saver::Saver;
use super::signed_exports::{SignedExports, SignedExportsError};
use super::{ExportChange, ExportedConfigs, name_of, plan_exports, relay_request};
use crate::facts::HubMirror;
use crate::hub::{BACKOFF, wait_for_retry};
use crate::leadership::Leadership;
use crate::metrics::Metrics;
use crate::source::Content;
use crate::state;
use crate::trust::authority::LiveAuthority;
use crate::trust::peer_trust::PeerTrust;

/// At most one publication of counts per export in this time, and the period of the timer.
const COUNT_UPDATE_INTERVAL: Duration = Duration::from_secs(1);
/// How long the hub's watch may take to contain a transaction before the state is compared again.
const WATCH_TIMEOUT: Duration = Duration::from_secs(5);

/// The task that keeps the hub in sync.
pub(crate) struct Exporter {
    pub(crate) cluster: ClusterName,
    pub(crate) authority: LiveAuthority,
    pub(crate) content: watch::Receiver<Arc<Content>>,
    pub(crate) configs: watch::Receiver<Arc<ExportedConfigs>>,
    pub(crate) connectivity: Connectivity,
    pub(crate) group_labels: BTreeSet<String>,
    /// For the revoked identities, which are announced with the gateways.
    pub(crate) trust: watch::Receiver<Arc<PeerTrust>>,
    pub(crate) mirror: watch::Receiver<Option<Arc<HubMirror>>>,
    pub(crate) client: watch::Receiver<Option<HubClient>>,
    pub(crate) own: watch::Receiver<OwnInstance>,
    pub(crate) signed_exports: watch::Sender<Arc<SignedExports>>,
    pub(crate) metrics: Metrics,
    pub(crate) leadership: Leadership,
}

impl Exporter {
    pub(crate) async fn run(mut self, shutdown: CancellationToken) {
        let mut published: BTreeMap<ServiceName, Instant> = BTreeMap::new();
        let mut timer = tokio::time::interval(COUNT_UPDATE_INTERVAL);
        timer.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
        let (mut outbox, mut quota) = (Outbox::default(), None);
        let mut backoff = BACKOFF;
        let mut saver = Saver::default();
        let mut range_claim = RangeClaim::default();
        // The timer runs only while something is left to do: a round costs as much as there are exports.
        let mut is_settled = false;
        let mut was_copy = false;
        let mut signed_under = None;
        let mut planned = Planned::new(&self.cluster, Arc::default(), Arc::default());
        let mut compared = None;

        loop {
            let hub_resources = |mirror: &Option<Arc<HubMirror>>| mirror.as_ref().map(|it| Arc::clone(&it.resources));
            tokio::select! {
                () = shutdown.cancelled() => return,
                _ = timer.tick(), if !is_settled => {}
                changed = self.content.changed() => {
                    let Ok(()) = changed else { return };
                    let content = Arc::clone(&self.content.borrow_and_update());
                    if is_settled && planned.follow(&self.cluster, &self.group_labels, &content) {
                        continue;
                    }
                }
                changed = self.mirror.changed() => {
                    let Ok(()) = changed else { return };
                    // The hub also announces revisions that change nothing for this cluster.
                    let resources = hub_resources(&self.mirror.borrow_and_update());
                    if is_settled && resources.zip(compared.as_ref()).is_some_and(|(new, old)| Arc::ptr_eq(&new, old)) {
                        continue;
                    }
                }
                Ok(()) = self.authority.changed() => {}
                Ok(()) = self.client.changed() => {}
                Ok(()) = self.own.changed() => {}
                Ok(()) = self.configs.changed() => {}
                Ok(()) = self.trust.changed() => {}
                () = self.leadership.changed() => {}
            }

            let content = Arc::clone(&self.content.borrow_and_update());
            let configs = Arc::clone(&self.configs.borrow_and_update());
            if !Arc::ptr_eq(&content, &planned.content) || !Arc::ptr_eq(&configs, &planned.configs) {
                planned = Planned::new(&self.cluster, content, configs);
            }
            compared = hub_resources(&self.mirror.borrow_and_update());
            let is_copy = matches!(self.own.borrow().standing, Standing::Waiting | Standing::Fenced);
            was_copy |= is_copy;
            let record = self.mirror.borrow().as_ref().and_then(|it| it.member(self.signed_exports.borrow().cluster()));
            let scope_time = record.map(|it| it.scope_set_at_ms);

            let round = async {
                let leads = self.leadership.leads();
                self.reload().await?;
                if !leads {
                    return Ok(true);
                }

                // After a restore of the hub, importers expect a new serial for an export that a scope had withdrawn.
                let has_new_scope = signed_under.zip(scope_time).is_some_and(|(old, new)| old != new);
                let renews_all = has_new_scope || (was_copy && !is_copy);
                let unsigned = self.sign(&planned, &mut published, quota.as_ref(), &mut saver, renews_all).await?;
                was_copy = is_copy;
                signed_under = scope_time.or(signed_under);

                let why_unpublished = self.own.borrow().why_unpublished();
                if let Some(why) = why_unpublished {
                    let reasons = planned.configs.keys().map(|name| (name.clone(), why.to_owned()));
                    self.report(RefusedExports { reasons: reasons.collect_tree() }).await?;
                }
                if is_copy {
                    return Ok(published.is_empty());
                }

                let has_range = self.claim_pod_range(&mut range_claim).await?;
                let in_sync = self.write(&mut outbox, &mut quota, unsigned).await?;
                // Changes are held back only for exports in `published`.
                Ok::<_, ReconcileError>(has_range && in_sync && published.is_empty())
            };

            let outcome = tokio::select! {
                () = shutdown.cancelled() => return,
                outcome = round => outcome,
            };

            self.metrics.refused_exports(self.signed_exports.borrow().refused.reasons.len());
            is_settled = matches!(outcome, Ok(true)) && !self.signed_exports.borrow().is_unstored;
            match outcome {
                Ok(_) => backoff.reset(),
                Err(error) => {
                    tracing::warn!(error = &error as &dyn std::error::Error, "the exports are not in sync");
                    wait_for_retry(&mut backoff).await;
                }
            }
        }
    }

    /// Takes over what another agent of the cluster has signed.
    async fn reload(&mut self) -> Result<(), SignedExportsError> {
        let (path, cluster) = (self.signed_exports.borrow().path().to_owned(), self.cluster.clone());
        let news = [&path, &RefusedExports::path(&path)].map(|file| self.leadership.take_news(file));
        if news.contains(&true)
            && let Ok(stored) = tokio::task::spawn_blocking(move || SignedExports::load(&path, cluster)).await
        {
            self.signed_exports.send_replace(Arc::new(stored?));
        }
        Ok(())
    }

    /// Signs what the manifests request and is not signed yet. Returns what it left out.
    async fn sign(
        &self,
        Planned { content, configs, .. }: &Planned,
        published: &mut BTreeMap<ServiceName, Instant>,
        quota: Option<&ClusterQuota>,
        saver: &mut Saver,
        renews_all: bool,
    ) -> Result<Reasons, ReconcileError> {
        let mirror = self.mirror.borrow().clone();
        let ca = Arc::clone(&self.authority.borrow().ca);
        let mut signed_exports = SignedExports::clone(&self.signed_exports.borrow());
        // What the hub has may be that of another instance, which a copy must not take for its own.
        if let Some(mirror) = mirror.as_ref().filter(|_| self.own.borrow().may_publish()) {
            signed_exports.adopt_from_hub(&ca, mirror);
        }

        let unix = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_secs();
        let now = Instant::now();
        let signed = signed_exports.exports();
        let mut steps = plan_exports(&self.cluster, &self.group_labels, &content.local, configs, &signed, unix);
        super::keep_while_lost(&mut steps, &signed, &content.losses());
        let unsigned = quota::hold_back_signing(&mut steps, &signed, quota);
        steps.retain(|step| !is_rate_limited(step, published, now));
        for name in steps.iter().filter_map(published_name) {
            published.insert(name, now);
        }
        published.retain(|_, at| now.saturating_duration_since(*at) < COUNT_UPDATE_INTERVAL);

        signed_exports.apply_changes(&ca, steps, now_ms()).map_err(SignedExportsError::Sign)?;
        let revoked = self.trust.borrow().revoked.announced(ca.trust_domain());
        signed_exports
            .set_gateways(&ca, &content.gateways, &self.connectivity, revoked, now_ms())
            .map_err(SignedExportsError::Sign)?;
        signed_exports.sign_anew(&ca, renews_all, now_ms()).map_err(SignedExportsError::Sign)?;
        signed_exports.raise_floor_if_due(&ca, mirror.as_deref(), now_ms()).map_err(SignedExportsError::Sign)?;

        if !signed_exports.is_unstored && signed_exports == **self.signed_exports.borrow() {
            return Ok(unsigned);
        }
        self.signed_exports
            .send_replace(Arc::new(saver.save(signed_exports).await.map_err(SignedExportsError::State)?));
        Ok(unsigned)
    }

    /// Asks the hub for a range of global pod addresses if one is needed. Returns true if there was nothing to claim,
    /// or if the agent is not connected to the hub.
    async fn claim_pod_range(&self, claim: &mut RangeClaim) -> Result<bool, HubError> {
        let client = self.client.borrow().clone();
        let mirror = self.mirror.borrow().clone();
        let (Some(client), Some(mirror)) = (client, mirror) else { return Ok(true) };
        let signed = Arc::clone(&self.signed_exports.borrow());
        claim.ensure(&client, &signed, &mirror).await
    }

    /// Writes to the hub what differs there; returns whether there was nothing to write.
    async fn write(
        &mut self,
        outbox: &mut Outbox,
        quota: &mut Option<ClusterQuota>,
        unsigned: Reasons,
    ) -> Result<bool, ReconcileError> {
        let client = self.client.borrow().clone();
        let mirror = self.mirror.borrow().clone();
        let mut reasons = self.signed_exports.borrow().beyond_limits();
        let (Some(client), Some(mirror)) = (client, mirror) else {
            // What the hub said last stands until it can be asked again.
            let known = self.signed_exports.borrow().refused.reasons.clone();
            self.report(RefusedExports { reasons: known.into_iter().chain(reasons).collect_tree() }).await?;
            return Ok(true);
        };
        let mut operations = self.signed_exports.borrow().hub_operations(&mirror);
        operations.retain(|it| Subject::of(it).service().is_none_or(|name| !reasons.contains_key(&name)));
        let ca = Arc::clone(&self.authority.borrow().ca);
        let request = relay_request::operation((&self.cluster, &ca), &self.connectivity.relays, &mirror, now_ms());
        operations.extend(request.map_err(SignedExportsError::Sign)?);
        let in_sync = operations.is_empty();
        // Nothing announces a new limit, and one that is out of date would let a namespace take all of a lowered quota.
        let is_refusing = !self.signed_exports.borrow().refused.reasons.is_empty();
        let is_adding = operations.iter().any(|it| quota::adds_export(it, &self.cluster, &mirror));
        if is_adding || (!in_sync && (is_refusing || quota.is_none())) {
            // A hub of an earlier release names no quota, and then nothing is shared.
            *quota = Some(client.renew_lease().await?.quota.unwrap_or_default());
        }
        reasons
            .extend(quota.iter().flat_map(|it| quota::hold_back_writes(&mut operations, &self.cluster, &mirror, it)));
        reasons.extend(unsigned);
        outbox.begin_round(operations, Instant::now());
        let revision = self.send(&client, outbox).await?;
        reasons
            .extend(outbox.refused_exports().map(|(name, why)| (name, format!("the hub rejected the export: {why}"))));
        self.report(RefusedExports { reasons }).await?;
        if revision > 0 {
            let caught_up = self.mirror.wait_for(|mirror| mirror.as_ref().is_some_and(|it| it.revision >= revision));
            // Too late or ended: the next round compares again.
            let _late = tokio::time::timeout(WATCH_TIMEOUT, caught_up).await.map(drop);
        }
        Ok(in_sync)
    }

    /// Sends the transactions of a round; returns the revision of the last that the hub took, or 0.
    async fn send(&self, client: &HubClient, outbox: &mut Outbox) -> Result<u64, HubError> {
        let mut revision = 0;
        while let Some(operations) = outbox.poll_transaction().filter(|_| self.leadership.leads()) {
            let request_id = format!("{:032x}", rand::rng().random::<u128>());
            let request = TransactRequest { request_id, compare: Vec::new(), operations: operations.clone() };
            match client.transact(request).await {
                Ok(response) => {
                    revision = response.revision;
                    outbox.handle_commit(&operations);
                    self.metrics.published(operations.len());
                    tracing::info!(facts = operations.len(), revision, "published to the hub");
                }
                Err(HubError::Refused { message, .. }) => {
                    if let Some(fact) = outbox.handle_refusal(operations, &message, Instant::now()) {
                        tracing::warn!(
                            ?fact,
                            reason = message,
                            "the hub rejected a signed fact; sending the others without it"
                        );
                    }
                }
                Err(error) => return Err(error),
            }
        }
        Ok(revision)
    }

    /// Puts the reasons on the exports.
    async fn report(&self, refused: RefusedExports) -> Result<(), SignedExportsError> {
        if refused == self.signed_exports.borrow().refused || !self.leadership.leads() {
            return Ok(());
        }
        let path = RefusedExports::path(self.signed_exports.borrow().path());
        if let Ok(stored) = tokio::task::spawn_blocking(move || state::write_or_reload(&path, refused)).await {
            let stored = stored?;
            self.signed_exports.send_modify(|signed| Arc::make_mut(signed).refused = stored);
        }
        Ok(())
    }
}

/// Why the hub is not in sync.
#[derive(Debug, thiserror::Error)]
enum ReconcileError {
    #[error("the signed exports are not up to date")]
    SignedExports(#[from] SignedExportsError),
    #[error("failed to write the exports to the hub")]
    Hub(#[from] HubError),
}

fn is_rate_limited(step: &ExportChange, published: &BTreeMap<ServiceName, Instant>, now: Instant) -> bool {
    let ExportChange::Publish { export, only_counts: true } = step else { return false };
    let last = name_of(export).and_then(|name| published.get(&name).copied());
    last.is_some_and(|last| now.saturating_duration_since(last) < COUNT_UPDATE_INTERVAL)
}

fn published_name(step: &ExportChange) -> Option<ServiceName> {
    match step {
        ExportChange::Publish { export, .. } => name_of(export),
        ExportChange::Withdraw(_) => None,
    }
}
