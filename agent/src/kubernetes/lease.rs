//! The election of the agent that writes, by the Lease `agent`. The holder renews it; the others watch it.
//!
//! A holder that is cut off from the hub cannot tell whether the others are too. So it offers the Lease in an annotation,
//! and releases it when a fit agent answers with another.

mod decide;
mod fitness;

use std::net::SocketAddr;
use std::pin::pin;
use std::time::{Duration, SystemTime};

use backoff::Backoff;
use discovery::server::BucketHolder;
use k8s_openapi::api::coordination::v1::Lease;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::MicroTime;
use k8s_openapi::jiff::Timestamp;
use kube::api::PostParams;
use kube::runtime::{WatchStreamExt as _, watcher::watch_object};
use kube::{Api, Client, ResourceExt as _};
use mesh::model::SYSTEM_NAMESPACE;
use telemetry::Shutdown;
use tokio::sync::watch;
use tokio::time::{Instant, sleep_until, timeout_at};
use tokio_stream::StreamExt as _;

use decide::{LEASE_DURATION, Observation, RENEW_DEADLINE, RENEW_INTERVAL, Step, next_step};
use fitness::Fitness;
pub(crate) use fitness::{Health, Phase, note_loss};

/// Name of the Lease that elects the leading agent.
const NAME: &str = "agent";
/// The annotation with the name of a holder that gives way.
const OFFERED_BY: &str = "isthmus.dev/offered-by";
/// The annotation with the name of an agent that asks for the Lease.
const REQUESTED_BY: &str = "isthmus.dev/requested-by";
/// The annotation `<name>=<ip:port>` with the holder's discovery address. An older agent leaves it unchanged when it
/// acquires the Lease, so it counts only while the name matches.
const HOLDER_ADDRESS: &str = "isthmus.dev/holder-address";
/// The least time between two claims; it grows while they fail.
const BACKOFF: Backoff = Backoff::new(Duration::from_millis(500), RENEW_INTERVAL);

/// How the election stands for one agent.
#[derive(Debug, Clone)]
pub(crate) struct Standing {
    /// Whether it holds the Lease.
    pub(crate) holds: watch::Receiver<bool>,
    /// The last holder that it saw. This outlasts the Lease, so rate limits stay shared while the API server is down.
    pub(crate) bucket_holder: watch::Receiver<BucketHolder>,
    /// Since when the API server fails. A watch on a server that hangs looks like one on a quiet cluster; the Lease shows the
    /// difference, because it changes all the time.
    pub(crate) away_since: watch::Receiver<Option<SystemTime>>,
    /// Where the agent's tasks report.
    pub(crate) health: watch::Sender<Health>,
}

/// What an agent does about the Lease.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum LeaseRole {
    /// The agent tries to acquire the Lease.
    Candidate,
    /// It only reads it, to know whether the API server answers.
    Observer,
}

/// Takes part in the election under the name `own`, and releases the Lease when the agent drains.
pub(crate) fn start(
    client: Client,
    own: String,
    address: Option<SocketAddr>,
    role: LeaseRole,
    shutdown: &Shutdown,
) -> Standing {
    let health = watch::Sender::default();
    let mut candidate = Candidate {
        health: health.subscribe(),
        leases: Api::namespaced(client, SYSTEM_NAMESPACE),
        own,
        address,
        role,
        lease: Lease::default(),
        seen_since: Instant::now(),
        renewed: None,
        holds: watch::Sender::new(false),
        bucket_holder: watch::Sender::default(),
        away_since: watch::Sender::new(None),
    };
    let standing = Standing {
        holds: candidate.holds.subscribe(),
        bucket_holder: candidate.bucket_holder.subscribe(),
        away_since: candidate.away_since.subscribe(),
        health,
    };
    let draining = shutdown.draining();
    shutdown.spawn(async move {
        draining.run_until_cancelled(Box::pin(candidate.run())).await;
        if let Err(error) = candidate.release().await {
            tracing::info!(%error, "failed to release the Lease; it will expire");
        }
    });
    standing
}

struct Candidate {
    leases: Api<Lease>,
    own: String,
    address: Option<SocketAddr>,
    role: LeaseRole,
    health: watch::Receiver<Health>,
    /// As it was seen last; empty if there is none. A claim names its version, so it fails if this is outdated.
    lease: Lease,
    seen_since: Instant,
    /// When the last successful claim was sent; `None` unless this agent holds the Lease.
    renewed: Option<Instant>,
    holds: watch::Sender<bool>,
    bucket_holder: watch::Sender<BucketHolder>,
    away_since: watch::Sender<Option<SystemTime>>,
}

impl Candidate {
    async fn run(&mut self) {
        // A watch that fails only delays: a rejected claim reads the Lease too.
        let mut changes = pin!(watch_object(self.leases.clone(), NAME).default_backoff().filter_map(Result::ok));
        let (mut backoff, mut not_before) = (BACKOFF, Instant::now());
        loop {
            let fitness = match self.role {
                LeaseRole::Candidate => self.health.borrow_and_update().fitness(Instant::now()),
                LeaseRole::Observer => Fitness::Unable,
            };
            let (step, due) = next_step(&self.own, self.observation(), self.renewed, fitness);
            tokio::select! {
                biased;
                () = sleep_until(self.deadline()), if self.renewed.is_some() => self.set_renewed(None),
                Some(lease) = changes.next() => {
                    let lease = lease.unwrap_or_default();
                    // Own claims are known from their answers, which can be newer.
                    if holder(&lease) != self.own {
                        self.observe(lease);
                    }
                }
                Ok(()) = self.health.changed() => {}
                () = sleep_until(due.max(not_before)) => {
                    match timeout_at(self.deadline(), self.take(step, fitness)).await {
                        Ok(Ok(())) => backoff.reset(),
                        failed => self.report(failed.ok().and_then(Result::err)),
                    }
                    // After releasing the Lease, pause so that other agents can acquire it first.
                    let pause = if matches!(step, Step::Release | Step::Read) { RENEW_INTERVAL } else { Duration::ZERO };
                    not_before = Instant::now() + backoff.next_delay(&mut rand::rng()).max(pause);
                }
            }
        }
    }

    /// The time by which a claim must have succeeded.
    fn deadline(&self) -> Instant {
        self.renewed.unwrap_or_else(Instant::now) + RENEW_DEADLINE
    }

    fn observation(&self) -> Observation<'_> {
        let seconds = self.lease.spec.as_ref().and_then(|spec| u64::try_from(spec.lease_duration_seconds?).ok());
        let duration = seconds.map_or(LEASE_DURATION, Duration::from_secs);
        let (holder, annotations) = (holder(&self.lease), self.lease.annotations());
        let is_offered = annotations.get(OFFERED_BY).is_some_and(|name| name == holder);
        let is_requested = is_offered && annotations.contains_key(REQUESTED_BY);
        Observation { holder, duration, since: self.seen_since, is_offered, is_requested }
    }

    fn observe(&mut self, lease: Lease) {
        self.away_since.send_if_modified(|since| since.take().is_some());
        let seen = bucket_holder(&lease, &self.own);
        self.bucket_holder.send_if_modified(|known| std::mem::replace(known, seen) != seen);
        if holder(&lease) != self.own {
            self.set_renewed(None);
        }
        if lease.metadata.resource_version != self.lease.metadata.resource_version {
            (self.lease, self.seen_since) = (lease, Instant::now());
        }
    }

    fn set_renewed(&mut self, renewed: Option<Instant>) {
        self.renewed = renewed;
        let holds = renewed.is_some();
        if self.holds.send_if_modified(|held| std::mem::replace(held, holds) != holds) {
            tracing::info!("this agent {} the Lease", if holds { "holds" } else { "no longer holds" });
        }
    }

    /// Logs the first failure of a series; `None`: there was no answer.
    fn report(&self, error: Option<kube::Error>) {
        if self.away_since.borrow().is_none() {
            self.away_since.send_replace(Some(SystemTime::now()));
            let error = error.map_or_else(|| "the API server is not responding".to_owned(), |error| error.to_string());
            tracing::warn!(error, "cannot acquire the Lease; the agent continues to serve proxies");
        }
    }

    /// Writes the Lease, or reads it if it has changed meanwhile.
    async fn take(&mut self, step: Step, fitness: Fitness) -> kube::Result<()> {
        let (sent, mut lease) = (Instant::now(), self.lease.clone());
        match step {
            Step::Claim => lease = claimed(lease, &self.own, self.address, fitness, Timestamp::now()),
            Step::Request => drop(lease.annotations_mut().insert(REQUESTED_BY.to_owned(), self.own.clone())),
            Step::Read => return self.read().await,
            Step::Release => {
                tracing::warn!(
                    health = ?*self.health.borrow(),
                    "this agent cannot act as leader and is yielding to another agent"
                );
                self.release().await?;
                return self.read().await;
            }
        }
        let written = match lease.metadata.resource_version {
            Some(_) => self.leases.replace(NAME, &PostParams::default(), &lease).await,
            None => self.leases.create(&PostParams::default(), &lease).await,
        };
        match written {
            Ok(lease) => {
                self.observe(lease);
                self.set_renewed((step == Step::Claim).then_some(sent));
                Ok(())
            }
            Err(kube::Error::Api(status))
                if status.is_conflict() || status.is_already_exists() || status.is_not_found() =>
            {
                self.read().await
            }
            Err(error) => Err(error),
        }
    }

    async fn read(&mut self) -> kube::Result<()> {
        let found = self.leases.get_opt(NAME).await?;
        self.observe(found.unwrap_or_default());
        Ok(())
    }

    /// The Lease is read first, because a claim may have been on its way.
    async fn release(&mut self) -> kube::Result<()> {
        self.set_renewed(None);
        let found = self.leases.get_opt(NAME).await?;
        let Some(mut lease) = found.filter(|lease| holder(lease) == self.own) else { return Ok(()) };
        lease.spec.get_or_insert_default().holder_identity = None;
        self.leases.replace(NAME, &PostParams::default(), &lease).await.map(drop)
    }
}

fn holder(lease: &Lease) -> &str {
    lease.spec.as_ref().and_then(|spec| spec.holder_identity.as_deref()).unwrap_or_default()
}

fn bucket_holder(lease: &Lease, own: &str) -> BucketHolder {
    let announced = lease.annotations().get(HOLDER_ADDRESS).and_then(|text| text.split_once('='));
    match announced {
        _ if holder(lease) == own => BucketHolder::This,
        Some((name, address)) if name == holder(lease) => address.parse().map(BucketHolder::Other).unwrap_or_default(),
        _ => BucketHolder::Unknown,
    }
}

/// The Lease in the hands of `own`.
fn claimed(mut lease: Lease, own: &str, address: Option<SocketAddr>, fitness: Fitness, now: Timestamp) -> Lease {
    lease.metadata.name = Some(NAME.to_owned());
    let labels = [("app.kubernetes.io/part-of", "isthmus"), ("app.kubernetes.io/managed-by", "isthmus-agent")];
    lease.labels_mut().extend(labels.map(|(key, value)| (key.to_owned(), value.to_owned())));
    lease.annotations_mut().retain(|key, _| key != OFFERED_BY && key != REQUESTED_BY);
    lease.annotations_mut().extend((fitness == Fitness::Impaired).then(|| (OFFERED_BY.to_owned(), own.to_owned())));
    lease.annotations_mut().extend(address.map(|address| (HOLDER_ADDRESS.to_owned(), format!("{own}={address}"))));
    let spec = lease.spec.get_or_insert_default();
    if spec.holder_identity.replace(own.to_owned()).as_deref() != Some(own) {
        spec.acquire_time = Some(MicroTime(now));
        spec.lease_transitions = Some(spec.lease_transitions.map_or(0, |count| count.saturating_add(1)));
    }
    spec.renew_time = Some(MicroTime(now));
    spec.lease_duration_seconds = i32::try_from(LEASE_DURATION.as_secs()).ok();
    lease
}

#[cfg(test)]
mod tests;
