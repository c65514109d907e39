//! Brings signed exports and hub in sync with the manifests. Its only input is the current state: an edit, a message of
//! the hub, a timer and a restart run the same function.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use api::hub::{ClusterQuota, TransactRequest};
use hub_client::{HubClient, HubError, OwnInstance, Standing};
use identity::now_ms;
use mesh::CollectTree as _;
use mesh::model::{ClusterName, Connectivity};
use rand::RngExt;
use tokio::sync::watch;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::hub_usage::HubUsage;
use super::outbox::{Outbox, Subject};
use super::planner::{COUNT_UPDATE_INTERVAL, Planner, Round};
use super::pod_range::RangeClaim;
use super::quota::{self, Reasons};
use super::refused::RefusedExports;
use super::saver::Saver;
use super::signed_exports::{CatchUp, SignedExports, SignedExportsError};
use super::{ExportedConfigs, relay_request};
use crate::facts::HubMirror;
use crate::hub::{BACKOFF, wait_for_retry};
use crate::leadership::Leadership;
use crate::metrics::Metrics;
use crate::source::Content;
use crate::state;
use crate::trust::authority::LiveAuthority;
use crate::trust::peer_trust::PeerTrust;

/// How long the hub's watch may take to contain a transaction before the state is compared again.
const WATCH_TIMEOUT: Duration = Duration::from_secs(5);

/// The task that keeps the hub in sync.
pub(crate) struct Exporter {
    pub(crate) cluster: ClusterName,
    pub(crate) authority: LiveAuthority,
    pub(crate) content: watch::Receiver<Arc<Content>>,
    pub(crate) configs: watch::Receiver<ExportedConfigs>,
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

/// What the task keeps from round to round.
struct Progress {
    planner: Planner,
    saver: Saver,
    catch_up: CatchUp,
    outbox: Outbox,
    usage: HubUsage,
    /// The cluster's quota, as the hub last stated it.
    quota: Option<ClusterQuota>,
    range_claim: RangeClaim,
    /// Whether another instance has had the cluster's name since the exports were signed.
    was_copy: bool,
    /// The time of the scope under which the exports were signed.
    signed_under: Option<u64>,
}

impl Exporter {
    pub(crate) async fn run(mut self, shutdown: CancellationToken) {
        let mut progress = Progress {
            planner: Planner::new(self.cluster.clone(), self.group_labels.clone()),
            saver: Saver::default(),
            catch_up: CatchUp::default(),
            outbox: Outbox::default(),
            usage: HubUsage::default(),
            quota: None,
            range_claim: RangeClaim::default(),
            was_copy: false,
            signed_under: None,
        };
        let mut backoff = BACKOFF;
        // The timer runs only while something is left to do.
        let mut timer = tokio::time::interval(COUNT_UPDATE_INTERVAL);
        timer.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
        let mut is_settled = false;

        loop {
            tokio::select! {
                () = shutdown.cancelled() => break,
                () = telemetry::until(progress.catch_up.due()) => {}
                _ = timer.tick(), if !is_settled => {}
                changed = self.content.changed() => if changed.is_err() { break },
                changed = self.mirror.changed() => if changed.is_err() { break },
                Ok(()) = self.authority.changed() => {}
                Ok(()) = self.client.changed() => {}
                Ok(()) = self.own.changed() => {}
                Ok(()) = self.configs.changed() => {}
                Ok(()) = self.trust.changed() => {}
                () = self.leadership.changed() => {}
            }

            let Some(outcome) = shutdown.run_until_cancelled(Box::pin(self.round(&mut progress))).await else { break };

            self.metrics.refused_exports(self.signed_exports.borrow().refused.reasons.len());
            is_settled = matches!(outcome, Ok(true)) && !self.signed_exports.borrow().is_unstored;
            match outcome {
                Ok(_) => backoff.reset(),
                Err(error) => {
                    tracing::warn!(error = &error as &dyn std::error::Error, "the exports are not in sync");
                    shutdown.run_until_cancelled(wait_for_retry(&mut backoff)).await;
                }
            }
        }

        self.flush(&mut progress).await;
    }

    /// Leaves the changes in the main file, where 0.6.0 finds them.
    async fn flush(&self, progress: &mut Progress) {
        if progress.catch_up.due().is_some() && self.leadership.leads() {
            let mut signed = SignedExports::clone(&self.signed_exports.borrow());
            progress.catch_up.force(&mut signed);
            // The updates still have everything.
            let _failed = progress.saver.save(signed).await;
        }
    }

    /// Signs and writes what differs. Returns whether nothing is left to do.
    async fn round(&mut self, progress: &mut Progress) -> Result<bool, ReconcileError> {
        let is_copy = matches!(self.own.borrow().standing, Standing::Waiting | Standing::Fenced);
        progress.was_copy |= is_copy;
        let leads = self.leadership.leads();
        self.reload().await?;
        if !leads {
            progress.catch_up = CatchUp::Unknown;
            return Ok(true);
        }

        let client = self.client.borrow_and_update().clone().filter(|_| !is_copy);
        let round = Round {
            content: Arc::clone(&self.content.borrow_and_update()),
            configs: self.configs.borrow_and_update().clone(),
            ca: Arc::clone(&self.authority.borrow_and_update().ca),
            mirror: self.mirror.borrow_and_update().clone(),
            may_publish: client.is_some() && self.own.borrow().may_publish(),
        };
        progress.planner.begin(&round, &self.signed_exports.borrow());

        // After a restore of the hub, importers expect a new serial for an export that a scope had withdrawn.
        let scope_time = round.mirror.as_ref().and_then(|it| it.member(&self.cluster)).map(|it| it.scope_set_at_ms);
        let has_new_scope = progress.signed_under.zip(scope_time).is_some_and(|(old, new)| old != new);
        let renews_all = has_new_scope || (progress.was_copy && !is_copy);
        let unsigned = self.sign(&round, progress, renews_all).await?;
        progress.was_copy = is_copy;
        progress.signed_under = scope_time.or(progress.signed_under);

        let why_unpublished = self.own.borrow().why_unpublished();
        if let Some(why) = why_unpublished {
            let reasons = round.configs.keys().map(|name| (name.clone(), why.to_owned()));
            self.report(RefusedExports { reasons: reasons.collect_tree() }).await?;
        }

        let is_in_sync = match client.filter(|_| round.may_publish).zip(round.mirror) {
            Some((client, mirror)) => {
                let signed = Arc::clone(&self.signed_exports.borrow());
                let has_range = progress.range_claim.ensure(&client, &signed, &mirror).await?;
                self.write(&client, &mirror, progress, unsigned).await? && has_range
            }
            None if is_copy => true,
            None => self.report_without_hub().await.map(|()| true)?,
        };
        progress.planner.finish();
        Ok(is_in_sync && !progress.planner.is_waiting())
    }

    /// Takes over what another agent of the cluster has signed.
    async fn reload(&mut self) -> Result<(), SignedExportsError> {
        let known = SignedExports::clone(&self.signed_exports.borrow());
        let path = known.path().to_owned();
        let [is_replaced, has_other_reasons, has_updates] =
            [&path, &RefusedExports::path(&path), &SignedExports::updates_path(&path)]
                .map(|file| self.leadership.take_news(file));

        let stored = if is_replaced || has_other_reasons {
            tokio::task::spawn_blocking(move || SignedExports::load(&path, known.cluster().clone())).await
        } else if has_updates {
            tokio::task::spawn_blocking(move || known.with_stored_updates()).await
        } else {
            return Ok(());
        };
        if let Ok(stored) = stored {
            self.signed_exports.send_replace(Arc::new(stored?));
        }
        Ok(())
    }

    /// Signs what the manifests request and is not signed yet. Returns what it left out.
    async fn sign(
        &self,
        round: &Round,
        progress: &mut Progress,
        renews_all: bool,
    ) -> Result<Reasons, SignedExportsError> {
        let ca = &round.ca;
        let mut signed = SignedExports::clone(&self.signed_exports.borrow());
        let unsigned = progress.planner.sign(round, &mut signed, progress.quota.as_ref(), Instant::now(), now_ms())?;

        let revoked = self.trust.borrow().revoked.announced(ca.trust_domain());
        signed.set_gateways(ca, &round.content.gateways, &self.connectivity, revoked, now_ms())?;
        if renews_all {
            signed.renew_all(ca, now_ms())?;
        }
        signed.raise_floor_if_due(ca, round.mirror.as_deref(), now_ms())?;
        progress.catch_up.follow(&self.signed_exports.borrow(), &mut signed, Instant::now().into_std());

        if signed.is_unstored || signed != **self.signed_exports.borrow() {
            self.signed_exports.send_replace(Arc::new(progress.saver.save(signed).await?));
        }
        Ok(unsigned)
    }

    /// The reasons that the hub gave last stand until it can be asked again.
    async fn report_without_hub(&self) -> Result<(), SignedExportsError> {
        let signed = Arc::clone(&self.signed_exports.borrow());
        let mut refused = signed.refused.clone();
        refused.reasons.extend(signed.exports().beyond_limits().clone());
        self.report(refused).await
    }

    /// Writes to the hub what differs there; returns whether there was nothing to write.
    async fn write(
        &mut self,
        client: &HubClient,
        mirror: &HubMirror,
        progress: &mut Progress,
        unsigned: Reasons,
    ) -> Result<bool, ReconcileError> {
        let Progress { planner, outbox, usage, quota, .. } = progress;
        let signed = Arc::clone(&self.signed_exports.borrow());
        let mut reasons: Reasons = signed.exports().beyond_limits().clone().into_iter().collect_tree();
        let mut operations = planner.operations(&signed, mirror);
        operations.retain(|it| Subject::of(it).service().is_none_or(|name| !reasons.contains_key(&name)));

        let ca = Arc::clone(&self.authority.borrow().ca);
        let request = relay_request::operation((&self.cluster, &ca), &self.connectivity.relays, mirror, now_ms());
        operations.extend(request.map_err(SignedExportsError::Sign)?);
        let in_sync = operations.is_empty();

        // Nothing announces a new limit, and one that is out of date would let a namespace take all of a lowered quota.
        let is_refusing = !signed.refused.reasons.is_empty();
        let is_adding = operations.iter().any(|it| quota::adds_export(it, &self.cluster, mirror));
        if is_adding || (!in_sync && (is_refusing || quota.is_none())) {
            // A hub of an earlier release names no quota, and then nothing is shared.
            *quota = Some(client.renew_lease().await?.quota.unwrap_or_default());
        }
        usage.follow(&self.cluster, mirror);
        reasons.extend(quota.iter().flat_map(|it| quota::hold_back_writes(&mut operations, &self.cluster, usage, it)));
        reasons.extend(unsigned);

        outbox.begin_round(operations, Instant::now());
        let revision = self.send(client, outbox).await?;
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
