//! Renews the cluster's lease, and learns from each answer whether this instance has the name.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use api::hub::{InstanceClaim, RenewLeaseResponse};
use hub_client::{HubClient, OwnInstance, Standing};
use mesh::model::ClusterName;
use tokio::sync::watch;
use tokio::time::Instant;

use super::retry::{BACKOFF, reset_backoff_if_unreachable, wait_for_retry};
use super::{Cadence, lineage};
use crate::facts::HubMirror;
use crate::leadership::Leadership;
use crate::metrics::Metrics;
use crate::state;
use crate::traffic::GatewayReach;

/// Without an answer yet, the hub's default lease is assumed.
const DEFAULT_TTL: Duration = Duration::from_secs(10);
/// How often an instance asks that waits for the name, and how often a verdict that is not stored is tried again.
const SHORT_INTERVAL: Duration = Duration::from_secs(1);
/// The deadline of the first claim. One that takes longer has met an outage.
const PROMPT_DEADLINE: Duration = Duration::from_secs(3);

/// What callers would lose if this instance replaced the one in the hub.
pub(crate) type Shortfall = Box<dyn Fn(&HubMirror) -> String + Send + Sync>;

/// Every agent of a cluster has one: the cluster serves also while none of them leads.
pub(crate) struct LeaseKeeper {
    pub(crate) cluster: ClusterName,
    pub(crate) cadence: Cadence,
    pub(crate) verdict_path: PathBuf,
    pub(crate) lineage_path: PathBuf,
    pub(crate) own: watch::Sender<OwnInstance>,
    /// The client of the tasks that publish. It is absent unless this instance has the name.
    pub(crate) writer: watch::Sender<Option<HubClient>>,
    /// Whether the last renewal succeeded.
    pub(crate) answers: watch::Sender<bool>,
    pub(crate) mirror: watch::Receiver<Option<Arc<HubMirror>>>,
    pub(crate) shortfall: Shortfall,
    pub(crate) reach: watch::Receiver<GatewayReach>,
    pub(crate) leadership: Leadership,
    pub(crate) checkpoint_interval: Duration,
    pub(crate) metrics: Metrics,
}

impl LeaseKeeper {
    /// Separate loops, so that a store that hangs costs no lease.
    pub(super) async fn run(&self, client: &HubClient) {
        let checkpoints =
            lineage::keep(&self.lineage_path, self.checkpoint_interval, &self.own, self.leadership.clone());
        tokio::join!(self.renew(client), self.store_verdicts(), checkpoints);
    }

    async fn renew(&self, client: &HubClient) {
        let mut backoff = BACKOFF;
        let mut is_late = false;
        let agent = rand::random();

        loop {
            let mirror = self.mirror.borrow().clone();
            let own = self.own.borrow().clone();
            let shortfall = match mirror.as_deref() {
                _ if own.may_publish() => String::new(),
                Some(mirror) => (self.shortfall)(mirror),
                None => "its agent is starting".to_owned(),
            };
            let is_prompt = !is_late && matches!(own.standing, Standing::Unknown | Standing::Waiting);
            let caller = if is_prompt { client.clone().with_deadline(PROMPT_DEADLINE) } else { client.clone() };
            let reached = self.reach.borrow().reached(Instant::now().into_std());
            let claim = InstanceClaim { reached, agent, ..own.claim(shortfall, is_late) };

            let renewed = caller.claim_lease(Some(claim)).await;
            self.answers.send_if_modified(|answers| std::mem::replace(answers, renewed.is_ok()) != *answers);
            match renewed {
                // Ignore an answer to a claim whose checkpoint or instance ID has changed since.
                Ok(_) if own.lineage != self.own.borrow().lineage => {}
                Ok(response) => {
                    backoff.reset();
                    let interval = self.handle_answer(&response, client.clone());
                    // A handover must not wait for the next renewal.
                    let holder = |mirror: &Option<Arc<HubMirror>>| mirror.as_ref()?.member(&self.cluster)?.holder;
                    let known = holder(&mirror);
                    let mut mirrors = self.mirror.clone();
                    tokio::select! {
                        _ = mirrors.wait_for(|it| holder(it) != known) => {}
                        () = tokio::time::sleep(interval) => {}
                    }
                }
                Err(error) => {
                    is_late = true;
                    tracing::warn!(error = &error as &dyn std::error::Error, "failed to renew the lease");
                    self.own.send_modify(|own| own.hub_error = Some(error.for_member()));
                    reset_backoff_if_unreachable(&error, &mut backoff);
                    wait_for_retry(&mut backoff).await;
                }
            }
        }
    }

    /// Returns the time until the next renewal.
    fn handle_answer(&self, response: &RenewLeaseResponse, client: HubClient) -> Duration {
        let mut next = self.own.borrow().clone();
        let before = next.standing;
        next.handle_answer(response, Instant::now().into_std());
        let standing = next.standing;

        if standing == Standing::Fenced && before != standing {
            let hint = "stop this instance, or run `hubctl cluster handover`";
            tracing::error!(
                instance = next.instance.id,
                hint,
                "this instance is fenced, because another has the cluster's name"
            );
        }
        if standing == Standing::Waiting
            && next.why_unpublished().is_some()
            && self.own.borrow().why_unpublished().is_none()
        {
            tracing::warn!(why = next.why_unpublished(), "this agent publishes nothing");
        }

        let writer = next.may_publish().then(|| client.with_instance(&next.instance.id));
        self.own.send_if_modified(|own| std::mem::replace(own, next) != *own);
        self.writer.send_if_modified(|known| std::mem::replace(known, writer).is_some() != known.is_some());
        let record = self.mirror.borrow().as_ref().and_then(|mirror| mirror.member(&self.cluster));
        self.metrics.renewed(record.map_or(0, |it| it.copies().count()));

        let ttl = if response.ttl_ms > 0 { Duration::from_millis(response.ttl_ms) } else { DEFAULT_TTL };
        if response.standing() == api::hub::Standing::Waiting {
            SHORT_INTERVAL.min(ttl / 3)
        } else {
            self.cadence.renewal(ttl)
        }
    }

    async fn store_verdicts(&self) {
        let mut own = self.own.subscribe();
        let mut leadership = self.leadership.clone();
        let mut stored = own.borrow().verdict.clone();
        loop {
            let verdict = own.borrow_and_update().verdict.clone();
            if let Some(verdict) = verdict.filter(|it| leadership.leads() && stored.as_ref() != Some(it)) {
                let path = self.verdict_path.clone();
                // A failure shows among the unstored files.
                let written = tokio::task::spawn_blocking(move || state::write_or_reload(&path, verdict)).await;
                stored = written.ok().and_then(Result::ok);
                tokio::time::sleep(SHORT_INTERVAL).await;
                continue;
            }
            tokio::select! {
                _ = own.changed() => {}
                () = leadership.changed() => {}
            }
        }
    }
}
