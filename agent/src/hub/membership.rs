//! Reports to the hub, and keeps `hub.json` up to date with the hub's addresses and roots.
//!
//! The agent trusts the roots that the hub announces, but reports only those in the file. So what the hub is told outlives a
//! restart, and holds for every agent of the cluster.
//!
//! Each report has the digest of the agent's summary, and the summary itself only if the hub may not have it.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use api::hub::{HubRoots, MemberSummary, SummaryReport, SyncRootsRequest};
use file_changes::FileChanges;
use hub_client::{HubClient, HubError, MemberFile, MemberFileError, OwnInstance, Standing, summary};
use identity::{Svid, TrustBundles, root_hash, unix_ms};
use telemetry::next_tick;
use tokio::sync::{Notify, watch};
use tokio::time::timeout;

use super::{Cadence, Summarizer};
use crate::leadership::Leadership;
use crate::metrics::Metrics;
use crate::state::{self, StateError};
use crate::work::IDLE_TICK;

/// How often the hub is asked while there are two roots.
const SHORT_INTERVAL: Duration = Duration::from_secs(1);

#[derive(Debug, thiserror::Error)]
enum UpdateError {
    #[error(transparent)]
    State(#[from] StateError),
    #[error(transparent)]
    Member(#[from] MemberFileError),
    #[error(transparent)]
    Addresses(#[from] HubError),
    #[error(transparent)]
    Task(#[from] tokio::task::JoinError),
}

/// A rotation takes effect even if the file cannot be written. Both fields are PEM.
struct UnstoredRoots {
    stored: String,
    announced: String,
}

/// The cluster's membership, once it has joined.
pub(super) struct Membership {
    pub(super) path: PathBuf,
    /// The addresses that the file had at startup.
    pub(super) stored_addresses: Vec<String>,
    pub(super) client: HubClient,
    pub(super) own: watch::Receiver<OwnInstance>,
    pub(super) cadence: Cadence,
    /// The trust bundles that the hub client uses.
    pub(super) bundles: watch::Sender<Arc<TrustBundles>>,
    pub(super) svid: watch::Receiver<Option<Arc<Svid>>>,
    pub(super) leadership: Leadership,
    pub(super) metrics: Metrics,
    pub(super) summarizer: Summarizer,
    /// Notified when a new watch has begun. Its node may have restarted, and lost the summary.
    pub(super) reconnected: Arc<Notify>,
}

/// A summary has to be sent again if this changes.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Edition {
    digest: u64,
    /// The hub ignores the summary of an instance that does not have the name.
    standing: Standing,
}

/// The hub's roots and addresses in the agent's member file. The agent reports them to the hub, so that an operator
/// knows when an old root or address is no longer needed.
#[derive(Clone, PartialEq, Eq)]
struct InFile {
    /// The hashes of the roots.
    roots: Vec<String>,
    addresses: Vec<String>,
}

impl Membership {
    /// Two loops, so that the file is followed also while the hub does not answer.
    pub(super) async fn maintain(&self) {
        let (announce, announced) = watch::channel(None);
        let hashes = self.bundles.borrow().iter().flat_map(|it| it.roots()).map(|root| root_hash(root)).collect();
        let (in_file, reported) = watch::channel(InFile { roots: hashes, addresses: self.stored_addresses.clone() });
        tokio::join!(self.sync_roots(announce, reported), self.follow_file(announced, in_file));
    }

    async fn sync_roots(&self, announce: watch::Sender<Option<HubRoots>>, mut in_file: watch::Receiver<InFile>) {
        let mut delivered = None;
        loop {
            let InFile { roots: stored_roots, addresses: stored_addresses } = in_file.borrow_and_update().clone();
            let is_rotating = stored_roots.len() > 1;
            let expires_at_ms = self.svid.borrow().as_ref().map_or(0, |svid| unix_ms(svid.not_after()));
            self.metrics.certificate_ends(expires_at_ms / 1000);

            let content = self.summarizer.summarize();
            let edition = self.edition_of(&content);
            let content = (delivered != Some(edition)).then_some(content);
            let summary = Some(SummaryReport { agent: self.summarizer.agent, digest: edition.digest, content });

            let client = self.client.clone().with_instance(&self.own.borrow().instance.id);
            let answer =
                client.sync_roots(SyncRootsRequest { stored_roots, expires_at_ms, stored_addresses, summary }).await;
            let is_answered = answer.is_ok();
            let cadence = if is_answered { self.cadence } else { Cadence::Normal };
            let interval = if is_rotating { SHORT_INTERVAL } else { cadence.root_sync() };
            match answer {
                Ok(answer) => {
                    delivered = (!answer.wants_summary).then_some(edition);
                    announce.send_replace(Some(answer.roots.unwrap_or_default()));
                }
                // The lease warns of a hub that is unavailable, and one of the first release has no such call.
                Err(error) => tracing::debug!(%error, "failed to fetch the hub's roots"),
            }

            tokio::select! {
                _ = timeout(interval, in_file.changed()) => {}
                () = self.summary_differs_from(delivered), if is_answered => {}
                () = self.reconnected.notified() => delivered = None,
            }
        }
    }

    /// Resolves at a tick, which limits the rate of summaries.
    async fn summary_differs_from(&self, delivered: Option<Edition>) {
        loop {
            next_tick(IDLE_TICK).await;
            if delivered != Some(self.edition_of(&self.summarizer.summarize())) {
                return;
            }
        }
    }

    fn edition_of(&self, content: &MemberSummary) -> Edition {
        Edition { digest: summary::digest(content), standing: self.own.borrow().standing }
    }

    async fn follow_file(&self, mut announced: watch::Receiver<Option<HubRoots>>, in_file: watch::Sender<InFile>) {
        let mut addresses = self.stored_addresses.clone();
        let mut unstored = None;
        let mut file = FileChanges::of([self.path.clone()]);
        let mut leadership = self.leadership.clone();

        loop {
            let roots = tokio::select! {
                // Each answer counts once, or an old one would bring back a root that a new join has replaced.
                Ok(()) = announced.changed() => announced.borrow().clone(),
                () = file.next() => None,
                () = leadership.changed() => None,
                () = self.addresses_differ_from(&addresses) => None,
            };

            if let Err(error) = self.update(roots, &mut addresses, &mut unstored, &in_file).await {
                file.retry();
                tracing::warn!(error = &error as &dyn std::error::Error, "failed to update hub.json");
            }
        }
    }

    /// The client can learn addresses from any answer of the hub.
    async fn addresses_differ_from(&self, known: &[String]) {
        next_tick(IDLE_TICK).await;
        while self.client.addresses() == known {
            next_tick(IDLE_TICK).await;
        }
    }

    /// `addresses` are those that the file had last time. Others come from a new join or another agent, and count.
    async fn update(
        &self,
        announced: Option<HubRoots>,
        addresses: &mut Vec<String>,
        unstored: &mut Option<UnstoredRoots>,
        in_file: &watch::Sender<InFile>,
    ) -> Result<(), UpdateError> {
        let (leads, path) = (self.leadership.leads(), self.path.clone());
        let stored = tokio::task::spawn_blocking(move || state::read::<MemberFile>(&path)).await??;
        let Some(stored) = stored else { return Ok(()) };
        let mut next = stored.clone();
        unstored.take_if(|it| it.stored != stored.hub_roots_pem);
        if let Some(unstored) = unstored {
            next.hub_roots_pem.clone_from(&unstored.announced);
        }
        self.trust(&next)?;
        report(&stored, in_file)?;
        if stored.hub_addresses != *addresses {
            addresses.clone_from(&stored.hub_addresses);
            self.client.set_addresses(addresses.clone())?;
        }
        next.hub_addresses = self.client.addresses();
        if let Some(announced) = announced {
            next.learn_roots(&announced)?;
            *unstored =
                Some(UnstoredRoots { stored: stored.hub_roots_pem.clone(), announced: next.hub_roots_pem.clone() });
            self.trust(&next)?;
        }
        if leads && next != stored {
            let path = self.path.clone();
            let stored = tokio::task::spawn_blocking(move || state::write_or_reload(&path, next)).await??;
            addresses.clone_from(&stored.hub_addresses);
            tracing::info!(?addresses, "stored the hub's addresses and roots");
            self.trust(&stored)?;
            report(&stored, in_file)?;
        }
        Ok(())
    }

    fn trust(&self, stored: &MemberFile) -> Result<(), MemberFileError> {
        let next = Arc::new(TrustBundles::from(stored.hub_bundle()?));
        self.bundles.send_if_modified(|bundles| std::mem::replace(bundles, Arc::clone(&next)) != next);
        Ok(())
    }
}

fn report(stored: &MemberFile, in_file: &watch::Sender<InFile>) -> Result<(), MemberFileError> {
    let roots = stored.hub_bundle()?.roots().iter().map(|root| root_hash(root)).collect();
    let next = InFile { roots, addresses: stored.hub_addresses.clone() };
    in_file.send_if_modified(|known| std::mem::replace(known, next) != *known);
    Ok(())
}
