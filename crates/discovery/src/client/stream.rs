//! Follows the agent: connect, open, merge, acknowledge, and again.

use std::future::Future;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use admin_api::agent::{DISCOVERY_LEVEL_MIN, VERSION_MIN};
use api::xds::aggregated_discovery_service_client::AggregatedDiscoveryServiceClient;
use api::xds::{DeltaDiscoveryRequest, DeltaDiscoveryResponse};
use backoff::Backoff;
use identity::{Credentials, PeerPolicy, Svid, TrustBundles};
use mesh::model::View;
use tokio::sync::{Notify, mpsc, watch};
use tokio::time::Instant;
use tokio_stream::wrappers::UnboundedReceiverStream;
use tokio_util::sync::CancellationToken;
use tonic::Streaming;
use tonic::transport::Channel;

use super::bundles::{TrustAnchors, is_same_trust};
use super::cache::CachedResponses;
use super::connect::{self, ALPN, BACKOFF, ConnectError};
use super::metrics::Metrics;
use super::session::{DiscoveryState, Session};
use super::shared::Shared;
use super::standby::{self, SharedCopy};
use crate::types::{announce_level, announce_version, announced_level};

/// The largest response accepted.
const MAX_MESSAGE: usize = 16 * 1024 * 1024;
/// Bound on connecting and opening the stream.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(15);

/// Where whole states go.
pub(super) struct StateSenders {
    pub(super) view: watch::Sender<Arc<View>>,
    pub(super) state: watch::Sender<DiscoveryState>,
    pub(super) bundles: watch::Sender<Arc<TrustBundles>>,
    pub(super) saved: watch::Sender<CachedResponses>,
}

/// The task that owns the session.
pub(super) struct StreamTask {
    pub(super) dialer: dial::Dialer,
    pub(super) session: Session,
    pub(super) standby: SharedCopy,
    /// The connection of the open stream, for traffic reports. It outlasts a shutdown, for the last report.
    pub(super) channel: watch::Sender<Option<Channel>>,
    /// Set when a connection fails or a lookup times out, until the agent's next response. Meanwhile new subscriptions
    /// are answered from the standby copy.
    pub(super) is_agent_unavailable: bool,
    pub(super) addresses: Vec<String>,
    pub(super) credentials: Credentials,
    pub(super) anchors: TrustAnchors,
    pub(super) missed_rotation: Arc<Notify>,
    pub(super) senders: StateSenders,
    pub(super) shared: Arc<Shared>,
    pub(super) metrics: Metrics,
    pub(super) shutdown: CancellationToken,
}

/// Why a stream ended.
#[derive(Debug, thiserror::Error)]
enum StreamEnd {
    #[error("no discovery address is configured")]
    NoAddress,
    #[error("TLS cannot be set up")]
    Tls(#[source] identity::TlsConfigError),
    #[error("connecting to the agent timed out")]
    TimedOut,
    #[error(transparent)]
    Connect(#[from] ConnectError),
    #[error("the agent is older than {VERSION_MIN}, so this proxy does not follow it; hint: upgrade the agent")]
    OutdatedAgent,
    #[error("the agent ended the stream")]
    Status(#[from] Box<tonic::Status>),
    #[error("the agent closed the stream")]
    Closed,
    #[error("the client's certificate was replaced")]
    Rotated,
    #[error("the client is shut down")]
    Shutdown,
}

/// Both directions of an open stream.
struct OpenStream {
    channel: Channel,
    requests: mpsc::UnboundedSender<DeltaDiscoveryRequest>,
    responses: Streaming<DeltaDiscoveryResponse>,
    /// The SVID from before the handshake, which used this one or a later one.
    svid: Option<Arc<Svid>>,
}

/// Why the task wakes while a stream is open.
enum Event {
    Shutdown,
    Rotated,
    Subscriptions,
    Response(Result<Option<DeltaDiscoveryResponse>, tonic::Status>),
}

impl StreamTask {
    pub(super) async fn run(mut self) {
        let mut backoff = BACKOFF;
        for attempt in 0_usize.. {
            let end = self.attempt(attempt, &mut backoff).await;
            self.session.handle_disconnected();
            self.mark_disconnected();
            if !matches!(end, StreamEnd::Shutdown) {
                self.channel.send_replace(None);
            }
            let wait = match end {
                StreamEnd::Shutdown => return,
                StreamEnd::Rotated => Duration::ZERO,
                end => {
                    let wait = backoff.next_delay(&mut rand::rng());
                    tracing::warn!(error = &end as &dyn std::error::Error, "the discovery stream was interrupted");
                    self.is_agent_unavailable = true;
                    self.follow_wanted();
                    wait
                }
            };
            if self.run_disconnected(tokio::time::sleep(wait)).await.is_none() {
                return;
            }
        }
    }

    async fn attempt(&mut self, attempt: usize, backoff: &mut Backoff) -> StreamEnd {
        let credentials = self.credentials.clone();
        if self.run_disconnected(async move { credentials.ready().await }).await.is_none() {
            return StreamEnd::Shutdown;
        }
        let address = self.addresses.get(attempt % self.addresses.len().max(1)).cloned();
        let opening = open_stream(
            self.dialer,
            address,
            self.credentials.clone(),
            self.anchors.trust_domain().clone(),
            Arc::clone(&self.missed_rotation),
        );
        let open = match self.run_disconnected(tokio::time::timeout(CONNECT_TIMEOUT, opening)).await {
            None => return StreamEnd::Shutdown,
            Some(Err(_elapsed)) => return StreamEnd::TimedOut,
            Some(Ok(Err(end))) => return end,
            Some(Ok(Ok(open))) => open,
        };
        self.run_stream(open, backoff).await
    }

    /// Waits for something while there is no stream; subscriptions are noted meanwhile. `None` on shutdown.
    async fn run_disconnected<F: Future>(&mut self, future: F) -> Option<F::Output> {
        tokio::pin!(future);
        loop {
            tokio::select! {
                () = self.shutdown.cancelled() => return None,
                output = &mut future => return Some(output),
                () = self.shared.subscriptions_changed.notified() => drop(self.follow_wanted()),
            }
        }
    }

    async fn run_stream(&mut self, mut open: OpenStream, backoff: &mut Backoff) -> StreamEnd {
        for request in self.session.handle_connected() {
            // A closed stream shows as an error of `responses`.
            let _closed = open.requests.send(request);
        }
        self.channel.send_replace(Some(open.channel.clone()));
        let rotated = svid_rotated(self.credentials.clone(), open.svid.take());
        tokio::pin!(rotated);
        let mut standby =
            Box::pin(standby::follow(open.channel.clone(), self.session.node().clone(), self.standby.clone()));
        loop {
            let event = tokio::select! {
                () = self.shutdown.cancelled() => Event::Shutdown,
                () = &mut rotated => Event::Rotated,
                () = self.shared.subscriptions_changed.notified() => Event::Subscriptions,
                response = open.responses.message() => Event::Response(response),
                status = &mut standby => Event::Response(Err(status)),
            };
            match event {
                Event::Shutdown => return StreamEnd::Shutdown,
                Event::Rotated => return StreamEnd::Rotated,
                Event::Subscriptions => {
                    for request in self.follow_wanted() {
                        let _closed = open.requests.send(request);
                    }
                }
                Event::Response(Err(status)) => return StreamEnd::Status(Box::new(status)),
                Event::Response(Ok(None)) => return StreamEnd::Closed,
                Event::Response(Ok(Some(response))) => {
                    backoff.reset();
                    if let Some(reply) = self.handle_response(&response) {
                        let _closed = open.requests.send(reply);
                    }
                }
            }
        }
    }

    /// Subscribes to what is wanted, and to nothing else.
    fn follow_wanted(&mut self) -> Vec<DeltaDiscoveryRequest> {
        let wanted = self.shared.subscriptions.lock().wanted();
        let unwanted: Vec<_> = self.session.subscribed().difference(&wanted).cloned().collect();
        let missing: Vec<_> = wanted.difference(self.session.subscribed()).cloned().collect();
        let mut requests = Vec::new();
        if !unwanted.is_empty() {
            requests = self.session.handle_unsubscribe(unwanted);
            self.publish();
        }
        requests.extend(missing.into_iter().filter_map(|name| self.session.handle_subscribe(name)));
        self.is_agent_unavailable |= self.shared.lookup_timed_out.swap(false, Ordering::Relaxed);
        if self.is_agent_unavailable {
            self.shared.agent_unavailable.notify_one();
            self.answer_from_standby();
        }
        requests
    }

    fn answer_from_standby(&mut self) {
        let copy = Arc::clone(&self.standby.borrow());
        let lookups = self.session.handle_agent_unavailable(&copy);
        if lookups > 0 {
            self.metrics.standby_lookups(lookups);
            self.publish();
        }
    }

    fn handle_response(&mut self, response: &DeltaDiscoveryResponse) -> Option<DeltaDiscoveryRequest> {
        self.mark_connected();
        self.is_agent_unavailable = false;
        let Some(handled) = self.session.handle_response(response) else {
            tracing::warn!(type_url = response.type_url, "a response of a type that was not requested is ignored");
            return None;
        };
        for rejected in &handled.rejected {
            self.metrics.rejected();
            tracing::error!(%rejected, "rejected a resource from the agent; keeping its previous version");
        }
        for resource in &handled.not_understood {
            tracing::warn!(
                resource,
                "this proxy does not recognize part of a resource and applies the rest; hint: upgrade the proxy"
            );
        }
        self.publish();
        Some(handled.reply)
    }

    /// Publishes the session's state: trust first, so that nothing in the view is dialled without its bundle.
    fn publish(&self) {
        let known = self.session.state();
        if !is_same_trust(&self.senders.view.borrow(), &known.view) {
            let bundles = self.anchors.bundles(&known.view);
            self.senders.bundles.send_if_modified(|current| {
                let changed = **current != bundles;
                if changed {
                    *current = Arc::new(bundles);
                }
                changed
            });
        }
        self.metrics.revision(known.view.revision);
        self.senders.view.send_if_modified(|current| {
            let changed = !Arc::ptr_eq(current, &known.view);
            *current = Arc::clone(&known.view);
            changed
        });
        self.senders.state.send_replace(known.clone());
        self.senders.saved.send_replace(Arc::new(self.session.export()));
    }

    fn mark_connected(&self) {
        *self.shared.disconnected_at.lock() = None;
        *self.shared.cache_age.lock() = Duration::ZERO;
        self.metrics.connected(true);
    }

    fn mark_disconnected(&self) {
        self.shared.disconnected_at.lock().get_or_insert_with(Instant::now);
        self.metrics.connected(false);
    }
}

async fn open_stream(
    dialer: dial::Dialer,
    address: Option<String>,
    credentials: Credentials,
    trust_domain: mesh::model::TrustDomain,
    missed_rotation: Arc<Notify>,
) -> Result<OpenStream, StreamEnd> {
    let address = address.ok_or(StreamEnd::NoAddress)?;
    let policy = PeerPolicy::System { account: "agent", trust_domain: Some(trust_domain) };
    let config = credentials.client_config(policy, ALPN).map_err(StreamEnd::Tls)?;
    let svid = credentials.svid();
    let channel = connect::connect(dialer, &address, config, &credentials, Some(missed_rotation)).await?;
    let mut client = AggregatedDiscoveryServiceClient::new(channel.clone()).max_decoding_message_size(MAX_MESSAGE);
    let (requests, outgoing) = mpsc::unbounded_channel();
    let mut request = tonic::Request::new(UnboundedReceiverStream::new(outgoing));
    announce_level(request.metadata_mut());
    announce_version(request.metadata_mut());
    let response = client.delta_aggregated_resources(request).await.map_err(Box::new)?;
    if announced_level(response.metadata()) < DISCOVERY_LEVEL_MIN {
        return Err(StreamEnd::OutdatedAgent);
    }

    Ok(OpenStream { channel, requests, responses: response.into_inner(), svid })
}

/// Resolves when the SVID is another one than the stream was opened with.
async fn svid_rotated(credentials: Credentials, used: Option<Arc<Svid>>) {
    let mut svids = credentials.watch_svid();
    let gone = svids.wait_for(|svid| svid.as_ref().map(Arc::as_ptr) != used.as_ref().map(Arc::as_ptr)).await.is_err();
    if gone {
        // The issuer ended, which only shutdown does.
        std::future::pending::<()>().await;
    }
}

#[cfg(test)]
mod tests;
