//! The election of the agent that writes, by the Lease `agent`. The holder renews it; the others only watch it.

mod decide;

use std::pin::pin;
use std::time::{Duration, SystemTime};

use backoff::Backoff;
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

use decide::{LEASE_DURATION, Observation, RENEW_DEADLINE, RENEW_INTERVAL, next_claim};

/// The Lease.
const NAME: &str = "agent";
/// The least time between two claims; it grows while they fail.
const BACKOFF: Backoff = Backoff::new(Duration::from_millis(500), RENEW_INTERVAL);

/// How the election stands for one agent.
#[derive(Debug, Clone)]
pub(crate) struct Standing {
    /// Whether it holds the Lease.
    pub(crate) holds: watch::Receiver<bool>,
    /// Since when the API server fails. A watch on a server that hangs looks like one on a quiet cluster; the Lease shows the
    /// difference, because it changes all the time.
    pub(crate) away_since: watch::Receiver<Option<SystemTime>>,
}

/// What an agent does about the Lease.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum LeaseRole {
    /// It claims it.
    Candidate,
    /// It only reads it, to know whether the API server answers.
    Observer,
}

/// Takes part in the election under the name `own`, and releases the Lease when the agent drains.
pub(crate) fn start(client: Client, own: String, role: LeaseRole, shutdown: &Shutdown) -> Standing {
    let mut candidate = Candidate {
        leases: Api::namespaced(client, SYSTEM_NAMESPACE),
        own,
        role,
        lease: Lease::default(),
        seen_since: Instant::now(),
        renewed: None,
        holds: watch::Sender::new(false),
        away_since: watch::Sender::new(None),
    };
    let standing = Standing { holds: candidate.holds.subscribe(), away_since: candidate.away_since.subscribe() };
    let draining = shutdown.draining();
    shutdown.spawn(async move {
        draining.run_until_cancelled(Box::pin(candidate.run())).await;
        candidate.set_renewed(None);
        if let Err(error) = candidate.release().await {
            tracing::info!(%error, "the Lease was not released; it expires");
        }
    });
    standing
}

struct Candidate {
    leases: Api<Lease>,
    own: String,
    role: LeaseRole,
    /// As it was seen last; empty if there is none. A claim names its version, so it fails if this is outdated.
    lease: Lease,
    seen_since: Instant,
    /// When the last successful claim was sent; `None` unless this agent holds the Lease.
    renewed: Option<Instant>,
    holds: watch::Sender<bool>,
    away_since: watch::Sender<Option<SystemTime>>,
}

impl Candidate {
    async fn run(&mut self) {
        // A watch that fails only delays: a refused claim reads the Lease too.
        let mut changes = pin!(watch_object(self.leases.clone(), NAME).default_backoff().filter_map(Result::ok));
        let (mut backoff, mut not_before) = (BACKOFF, Instant::now());
        loop {
            let due = next_claim(&self.own, self.observation(), self.renewed).max(not_before);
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
                () = sleep_until(due) => {
                    match timeout_at(self.deadline(), self.claim()).await {
                        Ok(Ok(())) => backoff.reset(),
                        failed => self.report(failed.ok().and_then(Result::err)),
                    }
                    not_before = Instant::now() + backoff.next_delay(&mut rand::rng());
                }
            }
        }
    }

    /// Until when a claim must have succeeded.
    fn deadline(&self) -> Instant {
        self.renewed.unwrap_or_else(Instant::now) + RENEW_DEADLINE
    }

    fn observation(&self) -> Observation<'_> {
        let seconds = self.lease.spec.as_ref().and_then(|spec| u64::try_from(spec.lease_duration_seconds?).ok());
        let duration = seconds.map_or(LEASE_DURATION, Duration::from_secs);
        Observation { holder: holder(&self.lease), duration, since: self.seen_since }
    }

    fn observe(&mut self, lease: Lease) {
        self.away_since.send_if_modified(|since| since.take().is_some());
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
            let error = error.map_or_else(|| "the API server does not answer".to_owned(), |error| error.to_string());
            tracing::warn!(error, "the Lease cannot be claimed; the agent goes on serving");
        }
    }

    /// Acquires or renews the Lease, or reads it if it has changed meanwhile.
    async fn claim(&mut self) -> kube::Result<()> {
        if self.role == LeaseRole::Observer {
            return self.read().await;
        }
        let (sent, lease) = (Instant::now(), claimed(self.lease.clone(), &self.own, Timestamp::now()));
        let written = match lease.metadata.resource_version {
            Some(_) => self.leases.replace(NAME, &PostParams::default(), &lease).await,
            None => self.leases.create(&PostParams::default(), &lease).await,
        };
        match written {
            Ok(lease) => {
                self.observe(lease);
                self.set_renewed(Some(sent));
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
    async fn release(&self) -> kube::Result<()> {
        let found = self.leases.get_opt(NAME).await?;
        let Some(mut lease) = found.filter(|lease| holder(lease) == self.own) else { return Ok(()) };
        lease.spec.get_or_insert_default().holder_identity = None;
        self.leases.replace(NAME, &PostParams::default(), &lease).await.map(drop)
    }
}

fn holder(lease: &Lease) -> &str {
    lease.spec.as_ref().and_then(|spec| spec.holder_identity.as_deref()).unwrap_or_default()
}

/// The Lease in the hands of `own`.
fn claimed(mut lease: Lease, own: &str, now: Timestamp) -> Lease {
    lease.metadata.name = Some(NAME.to_owned());
    let labels = [("app.kubernetes.io/part-of", "isthmus"), ("app.kubernetes.io/managed-by", "isthmus-agent")];
    lease.labels_mut().extend(labels.map(|(key, value)| (key.to_owned(), value.to_owned())));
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
