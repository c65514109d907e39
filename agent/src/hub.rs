//! The connection to the hub: find it, watch it, renew the lease. The agent works without it for any length of time.

mod cadence;
mod decisions;
mod lease;
mod lineage;
mod membership;
mod retry;
mod summary;

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use backoff::Backoff;
use hub_client::{HubClient, HubError, MemberFile, WatchPosition};
use identity::{Credentials, Svid, TrustBundles};
use tokio::sync::{Notify, watch};
use tokio_util::sync::CancellationToken;

use crate::facts::HubMirror;
use crate::leadership::Leadership;
use crate::metrics::Metrics;
pub(crate) use cadence::Cadence;
use decisions::DecisionKeeper;
pub(crate) use lease::LeaseKeeper;
use membership::Membership;
use retry::reset_backoff_if_unreachable;
pub(crate) use retry::{BACKOFF, wait_for_retry};
pub(crate) use summary::Summarizer;

/// How often `hub.json` is polled before the cluster has joined.
const JOIN_POLL_INTERVAL: Duration = Duration::from_millis(500);

/// The task that maintains the connection.
pub(crate) struct HubConnector {
    pub(crate) data_dir: PathBuf,
    /// Tried before the stored addresses, which are of no use after the hub has moved.
    pub(crate) configured_addresses: Vec<String>,
    pub(crate) svid: watch::Receiver<Option<Arc<Svid>>>,
    pub(crate) lease: LeaseKeeper,
    pub(crate) summarizer: Summarizer,
    /// Notified when a new watch has begun.
    pub(crate) reconnected: Arc<Notify>,
    pub(crate) mirror: watch::Sender<Option<Arc<HubMirror>>>,
    pub(crate) metrics: Metrics,
    pub(crate) leadership: Leadership,
    pub(crate) shutdown: CancellationToken,
}

impl HubConnector {
    pub(crate) async fn run(self) {
        let shutdown = self.shutdown.clone();
        tokio::select! {
            () = shutdown.cancelled() => {}
            () = self.maintain() => {}
        }
    }

    async fn maintain(self) {
        let membership = self.wait_until_joined().await;
        let client = membership.client.clone();
        let decisions = DecisionKeeper::load(&self.data_dir, self.leadership.clone()).await;

        tokio::join!(
            self.lease.run(&client),
            membership.maintain(),
            Box::pin(decisions.run(&client)),
            self.watch(client.clone(), &decisions),
        );
    }

    /// Waits until the cluster has joined and the client can be built.
    async fn wait_until_joined(&self) -> Membership {
        let mut last_error = String::new();
        loop {
            match self.load_member() {
                Ok(joined) => return joined,
                Err(error) if error != last_error => {
                    tracing::info!(reason = error, "not connecting to the hub yet");
                    last_error = error;
                }
                Err(_) => {}
            }
            tokio::time::sleep(JOIN_POLL_INTERVAL).await;
        }
    }

    fn load_member(&self) -> Result<Membership, String> {
        let member = MemberFile::load(&self.data_dir).map_err(|error| error.to_string())?;
        let bundle = member.hub_bundle().map_err(|error| error.to_string())?;
        let bundles = watch::Sender::new(Arc::new(TrustBundles::from(bundle)));
        let credentials = Credentials::new(self.svid.clone(), bundles.subscribe());
        let others = member.hub_addresses.iter().filter(|address| !self.configured_addresses.contains(address));
        let addresses = self.configured_addresses.iter().chain(others).cloned().collect();
        let client = HubClient::new(addresses, credentials, member.hub_trust_domain);
        Ok(Membership {
            path: MemberFile::path(&self.data_dir),
            stored_addresses: member.hub_addresses,
            client: client.map_err(|error| error.to_string())?,
            own: self.lease.own.subscribe(),
            cadence: self.lease.cadence,
            bundles,
            svid: self.svid.clone(),
            leadership: self.leadership.clone(),
            metrics: self.metrics.clone(),
            summarizer: self.summarizer.clone(),
            reconnected: Arc::clone(&self.reconnected),
        })
    }

    /// Mirrors the hub for ever, resuming where it broke.
    async fn watch(&self, client: HubClient, decisions: &DecisionKeeper) {
        let mut mirror = HubMirror::default();
        let mut backoff = BACKOFF;
        loop {
            if let Err(error) = self.watch_once(&client, decisions, &mut mirror, &mut backoff).await {
                tracing::warn!(error = &error as &dyn std::error::Error, "the watch on the hub failed");
                reset_backoff_if_unreachable(&error, &mut backoff);
            }
            self.metrics.hub_lost();
            if !self.leadership.leads() {
                // The leader may hear more meanwhile. As its successor this agent would withdraw that.
                mirror = HubMirror::default();
                self.mirror.send_replace(None);
            }
            wait_for_retry(&mut backoff).await;
        }
    }

    async fn watch_once(
        &self,
        client: &HubClient,
        decisions: &DecisionKeeper,
        mirror: &mut HubMirror,
        backoff: &mut Backoff,
    ) -> Result<(), HubError> {
        let position = WatchPosition { revision: mirror.revision, history_id: mirror.history_id.clone() };
        let mut watch = client.resume(position).await?;
        self.reconnected.notify_one();
        loop {
            let message = watch.next().await?;
            // What a restored hub says before it has this member's decisions could undo one of them.
            let first_revision = decisions.returned_to(&message.history_id).await?;
            backoff.reset();
            mirror.handle_message(message);
            if mirror.revision < first_revision {
                continue;
            }

            // In this order, so that whoever sees the metric finds the membership.
            self.mirror.send_replace(Some(Arc::new(mirror.clone())));
            self.metrics.watching(mirror.revision);
        }
    }
}
