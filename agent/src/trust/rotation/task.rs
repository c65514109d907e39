//! The task. Each round looks at everything again, so a timer, a restart and a change of leader are the same to it.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime};

use api::hub::{Kind, TransactRequest};
use discovery::server::{ConnectedClients, Snapshot};
use hub_client::HubClient;
use hub_client::ca_rotation::{Blocker, Phase, Status};
use identity::ClusterCa;
use mesh::CollectTree as _;
use mesh::model::ClusterName;
use telemetry::next_tick;
use tokio::sync::watch;

use super::acknowledgements::{self, Received};
use super::own_facts::OwnFacts;
use super::provided::Checked;
use super::proxies::{Proxies, Rotating};
use super::replicas::Reports;
use super::site::{Failure, Site};
use super::status::{self, CaMetrics};
use crate::facts::{HubMirror, RemoteFacts};
use crate::hub::{BACKOFF, wait_for_retry};
use crate::imports::AcceptedFacts;
use crate::leadership::Leadership;
use crate::trust::authority::step::{self, Observed, Step};
use crate::trust::authority::{Authority, store};
use crate::trust::peer_trust::PeerTrust;

/// The pause between rounds.
const INTERVAL: Duration = Duration::from_millis(500);
/// The longest pause while nothing is to be done. A CA comes close to its end without any event.
const IDLE_INTERVAL: Duration = Duration::from_secs(60);

/// What the task reads and writes.
pub(crate) struct Rotator {
    pub(crate) cluster: ClusterName,
    pub(crate) site: Site,
    pub(crate) svid_ttl: Duration,
    pub(crate) authority: watch::Sender<Arc<Authority>>,
    pub(crate) facts: watch::Receiver<Arc<RemoteFacts>>,
    pub(crate) trust: watch::Receiver<Arc<PeerTrust>>,
    pub(crate) mirror: watch::Receiver<Option<Arc<HubMirror>>>,
    pub(crate) client: watch::Receiver<Option<HubClient>>,
    pub(crate) snapshots: watch::Receiver<Option<Arc<Snapshot>>>,
    pub(crate) clients: ConnectedClients,
    pub(crate) leadership: Leadership,
    pub(crate) metrics: CaMetrics,
}

/// Saves a leader work, and may be lost at any time.
#[derive(Default)]
struct Cache {
    received: Received,
    provided: Option<Checked>,
    /// Fingerprint of the CA that was copied last.
    stored_ca: String,
    stored_status: Option<Status>,
}

/// The inputs of one round.
struct Round {
    now: SystemTime,
    authority: Arc<Authority>,
    facts: Arc<RemoteFacts>,
    /// Without the clusters that are revoked here.
    peers: AcceptedFacts,
    mirror: Arc<HubMirror>,
    /// The other clusters that rotate.
    rotating: Rotating,
    reports: Reports,
}

/// What a round has left.
enum Outcome {
    /// A cluster rotates, or the round has changed something, or the CA has a problem.
    Busy,
    /// Nothing is to be done until an input changes. It has the mirror that the round has seen.
    Idle(Arc<HubMirror>),
}

impl Rotator {
    /// Runs for ever. The agent has been serving proxies since `serving_since`.
    pub(crate) async fn run(mut self, serving_since: Instant) {
        let mut proxies = Proxies::new(self.cluster.clone(), serving_since);
        let (mut cache, mut backoff) = (Cache::default(), BACKOFF);
        loop {
            let outcome = match self.round(&mut proxies, &mut cache).await {
                Ok(outcome) => outcome,
                Err(error) => {
                    tracing::warn!(error = &*error as &dyn std::error::Error, "the cluster's CA is not in sync");
                    wait_for_retry(&mut backoff).await;
                    continue;
                }
            };

            backoff.reset();
            tokio::time::sleep(INTERVAL).await;
            if let Outcome::Idle(seen) = outcome {
                self.wait_for_news(&seen).await;
            }
        }
    }

    /// Resolves when an idle task may have something to do.
    async fn wait_for_news(&mut self, seen: &HubMirror) {
        let has_other_bundle = |mirror: &Option<Arc<HubMirror>>| {
            mirror.as_ref().is_some_and(|mirror| {
                let [old, new] = [seen, mirror].map(|it| it.get(Kind::Bundle, &self.cluster, ""));
                old != new || mirror.history_id != seen.history_id
            })
        };

        tokio::select! {
            () = next_tick(IDLE_INTERVAL) => {}
            () = self.site.changed() => {}
            () = self.leadership.changed() => {}
            Ok(()) = self.client.changed() => {}
            true = async { self.mirror.wait_for(has_other_bundle).await.is_ok() } => {}
            true = async { self.facts.wait_for(|facts| !rotating(&facts.accepted).is_empty()).await.is_ok() } => {}
        }
    }

    async fn round(&mut self, proxies: &mut Proxies, cache: &mut Cache) -> Result<Outcome, Failure> {
        let leads = self.leadership.leads();
        self.reload().await?;
        let round = self.gather(proxies).await?;
        if !leads {
            *cache = Cache::default();
            return Ok(round.outcome(false));
        }
        let ca = &round.authority.ca;
        if !ca.handovers().is_empty() && cache.stored_ca != ca.fingerprint() {
            self.site.store_ca(Arc::clone(ca)).await?;
            cache.stored_ca = ca.fingerprint();
        }
        let (request, provided) = (self.site.request().await, self.provided(&round, cache).await);
        let problem = provided.as_ref().err().or(request.as_ref().err()).map(ToString::to_string);
        let problem = problem.or_else(|| cache.provided.as_ref()?.warning.clone());
        let observed = Observed {
            now: round.now,
            request: request.unwrap_or_default(),
            provided: provided.unwrap_or_default(),
            blockers: self.blockers(&round, cache).await?,
            at_hub: self.own_facts(&round).verified_bundle(&round.authority),
            svid_ttl: self.svid_ttl,
        };
        if let Some(step) = step::decide(&round.authority, &observed) {
            return self.take(step, &round).await.map(|()| Outcome::Busy);
        }
        let own = status::of(&self.cluster, &round.authority, observed.blockers);
        let has_problem = problem.is_some();
        self.show(Status { problem, unacknowledged: round.unacknowledged(), ..own }, cache).await?;
        let has_written = self.publish(&round).await?;
        Ok(round.outcome(has_problem || has_written))
    }

    /// Takes over what another agent of the cluster has stored. News count as read only once they are.
    async fn reload(&mut self) -> Result<(), Failure> {
        let mut leadership = self.leadership.clone();
        if leadership.take_news(&store::path(&self.site.data_dir))
            && let Some(stored) = self.site.blocking(|data_dir| store::load(&data_dir)).await?
        {
            self.authority.send_replace(Arc::new(stored));
        }
        self.leadership = leadership;
        Ok(())
    }

    async fn gather(&mut self, proxies: &mut Proxies) -> Result<Round, Failure> {
        let (authority, facts) = (Arc::clone(&self.authority.borrow()), Arc::clone(&self.facts.borrow()));
        self.metrics.observe(&authority, SystemTime::now());
        let peers = self.trust.borrow().without_revoked(&facts.accepted);
        let rotating = rotating(&peers);
        let mut all = rotating.clone();
        all.extend(authority.phase().map(|_| (self.cluster.clone(), authority.serial)));
        let mut reports = Reports::default();
        if !all.is_empty() {
            proxies.handle_clients(self.clients.list(), authority.ca.root_der(), Instant::now());
            let report = self.snapshots.borrow().as_ref().map(|it| proxies.report(&all, it, Instant::now()));
            reports = self.site.exchange(report.unwrap_or_default()).await?;
        }
        let mirror = self.mirror.borrow().clone().unwrap_or_default();
        Ok(Round { now: SystemTime::now(), authority, facts, peers, mirror, rotating, reports })
    }

    async fn provided(&self, round: &Round, cache: &mut Cache) -> Result<Option<Arc<ClusterCa>>, Failure> {
        let Some(files) = self.site.provided().await? else {
            cache.provided = None;
            return Ok(None);
        };
        cache.provided.take_if(|checked| !checked.holds_for(&files, round.now));
        let checked = cache
            .provided
            .get_or_insert_with(|| Checked::new(files, &round.authority, &round.facts.accepted, round.now));
        Ok(Some(checked.verdict.clone().map_err(|why| format!("cacerts is not used: {why}"))?))
    }

    async fn blockers(&mut self, round: &Round, cache: &mut Cache) -> Result<Vec<Blocker>, Failure> {
        let authority = &round.authority;
        let Some(phase) = authority.phase() else { return Ok(Vec::new()) };
        let mut blockers = round.reports.blockers(&self.cluster, authority.serial);
        if phase == Phase::Announcing && self.site.webhook_lacks(authority.roots_pem()).await? {
            blockers.push(Blocker::Webhook);
        }
        let own = self.own_facts(round);
        if own.verified_bundle(authority).is_none_or(|bundle| bundle.serial() != authority.serial) {
            blockers.push(Blocker::Hub);
        }
        if matches!(phase, Phase::Reissuing | Phase::Draining) {
            blockers.extend(own.outdated_fact(&authority.ca));
        }
        if matches!(phase, Phase::Announcing | Phase::Draining) {
            blockers.extend(cache.received.missing(own, authority.serial, &round.peers, &round.facts.hub_facts));
        }
        blockers.sort();
        Ok(blockers)
    }

    async fn take(&self, step: Step, round: &Round) -> Result<(), Failure> {
        let next = Arc::new(step::apply(&round.authority, step.clone(), round.now)?);
        let stored = Arc::clone(&next);
        self.site.blocking(move |data_dir| store::save(&data_dir, &stored)).await?;
        tracing::info!(?step, serial = next.serial, issuer = next.ca.fingerprint(), "the CA rotation advanced");
        self.authority.send_replace(next);
        Ok(())
    }

    async fn show(&self, status: Status, cache: &mut Cache) -> Result<(), Failure> {
        if cache.stored_status.as_ref() != Some(&status) {
            status.problem.iter().for_each(|problem| tracing::warn!(problem, "the cluster's CA needs attention"));
            self.site.store_status(status.clone()).await?;
            cache.stored_status = Some(status);
        }
        Ok(())
    }

    /// Writes the bundle and the acknowledgements, singly, so that one rejection holds up no other. Returns whether
    /// there was anything to write.
    async fn publish(&self, round: &Round) -> Result<bool, Failure> {
        let Some(client) = self.client.borrow().clone().filter(|_| round.mirror.revision > 0) else { return Ok(false) };
        let (own, authority) = (self.own_facts(round), &round.authority);
        let mut delivered = round.rotating.clone();
        delivered.retain(|cluster, serial| round.reports.blockers(cluster, *serial).is_empty());
        let acknowledgements =
            acknowledgements::operations(own, &authority.ca, &round.rotating, &delivered, round.now)?;
        let operations = Vec::from_iter(own.bundle_operation(authority)?.into_iter().chain(acknowledgements));
        let mut refused = Ok(!operations.is_empty());
        for operation in operations {
            let request_id = format!("{:032x}", rand::random::<u128>());
            match client
                .transact(TransactRequest { request_id, compare: Vec::new(), operations: vec![operation] })
                .await
            {
                Ok(_) => {}
                Err(error @ hub_client::HubError::Refused { .. }) => refused = Err(error),
                Err(error) => return Err(error.into()),
            }
        }
        Ok(refused?)
    }

    fn own_facts<'a>(&'a self, round: &'a Round) -> OwnFacts<'a> {
        OwnFacts { mirror: &round.mirror, cluster: &self.cluster }
    }
}

/// The members that have two roots.
fn rotating(peers: &AcceptedFacts) -> Rotating {
    let members = peers.members.iter().filter(|(_, it)| it.bundle.present && it.trust.roots().len() > 1);
    members.map(|(cluster, member)| (cluster.clone(), member.trust.serial())).collect_tree()
}

impl Round {
    fn outcome(self, has_work: bool) -> Outcome {
        let is_busy = has_work || self.authority.phase().is_some() || !self.rotating.is_empty();
        if is_busy { Outcome::Busy } else { Outcome::Idle(self.mirror) }
    }

    fn unacknowledged(&self) -> BTreeMap<ClusterName, Vec<Blocker>> {
        let all =
            self.rotating.iter().map(|(cluster, serial)| (cluster.clone(), self.reports.blockers(cluster, *serial)));
        all.filter(|(_, blockers)| !blockers.is_empty()).collect_tree()
    }
}
