//! The client of discovery: one per proxy. It gets the proxy's SVID, keeps it fresh, follows the agent, and publishes
//! whole views.

mod buffer;
mod bundles;
mod cache;
mod client_pods;
mod connect;
mod issue;
mod lookup_stream;
mod metrics;
mod other_agents;
mod rate_limits;
mod readiness;
mod reports;
pub(crate) mod resource_name;
pub(crate) mod session;
mod shared;
mod standby;
mod stream;
mod subscription_lru;
mod unmeshed_identities;

use std::net::IpAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use admin_api::live::EdgeCounts;
use api::traffic::Reach;
use dial::Dialer;
use identity::Credentials;
use identity::bootstrap::Credential;
use mesh::model::{ServiceName, View};
use parking_lot::Mutex;
use rate_limit::RateLimiter;
use tokio::sync::{Notify, watch};
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use crate::types::{NodeId, NodeIdError, Role};
pub use client_pods::{ADDRESSES_PER_LOOKUP, ClientPods};
pub use reports::TrafficReporter;
pub use unmeshed_identities::UnmeshedIdentities;

use lookup_stream::LookupStream;
use other_agents::{GrpcAgents, PodLookups};
use resource_name::ResourceName;
use session::{DiscoveryState, Session};
use shared::Shared;
use subscription_lru::{SubscriptionLru, TouchOutcome};

/// How long a request waits for the agent to report whether a service or an address exists.
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(2);
/// Once the agent has been disconnected for this long, requests do not wait for it to return.
const AGENT_LOST_AFTER: Duration = Duration::from_secs(10);
/// Limit on waiting for the task that reads the standby copy. It never replies about a name that was evicted meanwhile.
const STANDBY_TIMEOUT: Duration = Duration::from_secs(5);

/// The configuration of a client.
#[derive(Debug, Clone)]
pub struct ClientConfig {
    /// The proxy's role.
    pub role: Role,
    /// The proxy's identity and the addresses of its agent.
    pub credential: Credential,
    /// Directory of the last-good cache; created if it is missing.
    pub cache_dir: PathBuf,
    /// Opens connections to the agent.
    pub dialer: Dialer,
}

/// Why a client cannot start.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// The credential's workload is not `<namespace>/<name>`.
    #[error("invalid workload in the credential file")]
    Workload(#[source] NodeIdError),
    /// The credential's trust domain or roots cannot be used.
    #[error("cannot load the credential")]
    Credential(#[source] identity::bootstrap::BootstrapError),
    /// The cache directory cannot be made.
    #[error("cannot create cache_dir {path}; hint: it must be writable by the proxy", path = path.display())]
    CacheDirectory {
        /// The cache directory.
        path: PathBuf,
        /// The system's error.
        source: std::io::Error,
    },
}

/// Whether a requested service or address exists.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ResourcePresence {
    /// The view has it.
    Present,
    /// The agent or the standby copy says that it does not exist, for this client.
    Absent,
    /// The agent did not respond in time, and the standby copy cannot tell.
    Unknown,
}

/// A handle to the client; clones share it.
#[derive(Debug, Clone)]
pub struct Client {
    role: Role,
    view: watch::Receiver<Arc<View>>,
    state: watch::Receiver<DiscoveryState>,
    credentials: Credentials,
    unmeshed_identities: UnmeshedIdentities,
    shared: Arc<Shared>,
    channel: reports::CurrentChannel,
    limiter: RateLimiter,
    dialer: Dialer,
}

impl Client {
    /// Starts the client and returns at once, with the last-good view if there is a cache. Must be called inside a
    /// tokio runtime; the background tasks end with `shutdown`.
    pub fn start(
        config: ClientConfig,
        shutdown: CancellationToken,
        registry: &telemetry::Registry,
    ) -> Result<Self, StartError> {
        let node = node_id(&config)?;
        std::fs::create_dir_all(&config.cache_dir)
            .map_err(|source| StartError::CacheDirectory { path: config.cache_dir.clone(), source })?;
        let metrics = metrics::Metrics::register(registry);
        let mut session = Session::new(node.clone());
        let cache = cache::Cache::new(&config.cache_dir, &node);
        let cache_age = cache.restore(&mut session);
        let mut subscriptions = SubscriptionLru::new(config.role);
        session.subscribed().iter().for_each(|name| drop(subscriptions.touch(name, Instant::now())));

        let anchors = bundles::TrustAnchors::new(&config.credential).map_err(StartError::Credential)?;
        let (bundles_tx, bundles_rx) = watch::channel(Arc::new(anchors.bundles(&session.state().view)));
        let (svid_tx, svid_rx) = watch::channel(None);
        let credentials = Credentials::new(svid_rx, bundles_rx.clone());
        let (view_tx, view) = watch::channel(Arc::clone(&session.state().view));
        let (known_tx, known) = watch::channel(session.state().clone());
        let (saved_tx, saved_rx) = watch::channel(Arc::default());
        let shared = Arc::new(Shared {
            subscriptions: Mutex::new(subscriptions),
            subscriptions_changed: Notify::new(),
            lookup_timed_out: AtomicBool::new(false),
            agent_unavailable: Notify::new(),
            disconnected_at: Mutex::new(Some(Instant::now())),
            cache_age: Mutex::new(cache_age),
        });

        let unmeshed_identities = UnmeshedIdentities::new(
            config.credential.clone(),
            bundles_rx.clone(),
            metrics.clone(),
            config.dialer,
            shutdown.clone(),
        );
        let issuer = issue::Issuer::new(config.credential.clone(), bundles_rx, svid_tx, metrics.clone(), config.dialer);
        let missed_rotation = Arc::clone(&issuer.missed_rotation);
        telemetry::spawn(issuer.run(shutdown.clone()));
        let (channel_tx, channel) = watch::channel(None);
        telemetry::spawn(cache.run(saved_rx, channel.clone(), shutdown.clone()));
        telemetry::spawn(unsubscribe_idle(Arc::clone(&shared), shutdown.clone()));
        let limiter = if config.role == Role::Dns { RateLimiter::default() } else { RateLimiter::new(registry) };
        let tokens = rate_limits::TokenClient {
            limiter: limiter.clone(),
            node: node.to_string(),
            addresses: config.credential.discovery_addresses.clone(),
            trust_domain: anchors.trust_domain().clone(),
            credentials: credentials.clone(),
            dialer: config.dialer,
        };
        telemetry::spawn(shutdown.clone().run_until_cancelled_owned(tokens.run(view.clone())));
        let follower = stream::StreamTask {
            channel: channel_tx,
            session,
            standby: standby::start(&config.cache_dir, Arc::clone(&shared), metrics.clone(), shutdown.clone()),
            is_agent_unavailable: false,
            addresses: config.credential.discovery_addresses.clone(),
            credentials: credentials.clone(),
            anchors,
            missed_rotation,
            senders: stream::StateSenders { view: view_tx, state: known_tx, bundles: bundles_tx, saved: saved_tx },
            shared: Arc::clone(&shared),
            dialer: config.dialer,
            metrics,
            shutdown,
        };
        telemetry::spawn(follower.run());
        Ok(Self {
            role: config.role,
            view,
            state: known,
            credentials,
            unmeshed_identities,
            shared,
            channel,
            limiter,
            dialer: config.dialer,
        })
    }

    /// The last good view, and every later one.
    pub fn view(&self) -> watch::Receiver<Arc<View>> {
        self.view.clone()
    }

    /// The proxy's identity and the trust bundles, both kept current.
    pub fn credentials(&self) -> Credentials {
        self.credentials.clone()
    }

    /// SVIDs of identities under which the proxy serves unmeshed pods; only gateways get any.
    pub fn unmeshed_identities(&self) -> UnmeshedIdentities {
        self.unmeshed_identities.clone()
    }

    /// Starts the task that looks up the pods of unmeshed clients, and returns its handle. Only gateways get answers.
    pub fn client_pods(&self) -> ClientPods {
        let mut channel = self.channel.clone();
        let mut own = channel.borrow_and_update().clone().map(LookupStream::new);
        let agents = GrpcAgents { dialer: self.dialer, credentials: self.credentials.clone() };
        let lookups = Arc::new(PodLookups::new(agents));

        ClientPods::start(move |addresses| {
            if channel.has_changed().unwrap_or(true) {
                own = channel.borrow_and_update().clone().map(LookupStream::new);
            }

            let lookups = Arc::clone(&lookups);
            let own = own.clone();
            async move { lookups.look_up(own, addresses).await }
        })
    }

    /// The proxy's rate limiter, which gets the tokens of shared limits from the agent.
    pub fn rate_limiter(&self) -> RateLimiter {
        self.limiter.clone()
    }

    /// Starts to send the agent what `take` returns: the traffic since its previous call.
    pub fn report_traffic(&self, take: impl Fn() -> Vec<EdgeCounts> + Send + Sync + 'static) -> TrafficReporter {
        TrafficReporter::start(self.channel.clone(), move || (take(), None))
    }

    /// Like [`Self::report_traffic`], for an east-west gateway.
    pub fn report_traffic_and_reach(
        &self,
        take: impl Fn() -> Vec<EdgeCounts> + Send + Sync + 'static,
        reach: impl Fn() -> Reach + Send + Sync + 'static,
    ) -> TrafficReporter {
        TrafficReporter::start(self.channel.clone(), move || (take(), Some(reach())))
    }

    /// Waits until there is an SVID and a view, be it a cached one.
    pub async fn ready(&self) {
        self.credentials.ready().await;
        let mut known = self.state.clone();
        // An error means that the client was shut down: whoever waits is about to end as well.
        let _ended = known.wait_for(|known| known.view.mesh.is_some()).await;
    }

    /// Blocks `readiness` whenever the proxy's certificate has expired, until the client is shut down.
    pub fn report_expiry(&self, readiness: &telemetry::Readiness) {
        telemetry::spawn(readiness::block_while_expired(self.credentials.watch_svid(), readiness.clone()));
    }

    /// Finds out whether a service exists; a sidecar subscribes to it. Waits for the agent's answer up to `timeout`.
    /// Without an agent the last known answer counts, and then the standby copy.
    pub async fn service(&self, name: &ServiceName, timeout: Duration) -> ResourcePresence {
        self.wait_for_resource(&ResourceName::Service(name.clone()), timeout).await
    }

    /// Notes that a service is used, as [`Client::service`] does, without waiting.
    pub fn keep_service(&self, name: &ServiceName) {
        if self.role.is_workload() {
            self.touch_subscription(&ResourceName::Service(name.clone()));
        }
    }

    /// Finds out who has an address, in the same way; only for sidecars.
    pub async fn address(&self, address: IpAddr, timeout: Duration) -> ResourcePresence {
        self.wait_for_resource(&ResourceName::Address(address), timeout).await
    }

    async fn wait_for_resource(&self, resource: &ResourceName, timeout: Duration) -> ResourcePresence {
        if self.role.is_workload() {
            self.touch_subscription(resource);
        }
        let (mut known, role) = (self.state.clone(), self.role);
        let is_answered = |known: &DiscoveryState| presence(known, resource, role).is_some();
        let is_late = tokio::time::timeout(timeout, known.wait_for(is_answered)).await.is_err();
        if is_late && role.is_workload() {
            self.shared.lookup_timed_out.store(true, Ordering::Relaxed);
            self.shared.subscriptions_changed.notify_one();
            let was_read = known.wait_for(|known| is_answered(known) || known.unknown.contains(resource));
            let _in_time = tokio::time::timeout(STANDBY_TIMEOUT, was_read).await.is_ok();
        }
        presence(&known.borrow(), resource, role).unwrap_or(ResourcePresence::Unknown)
    }

    /// The timeout for a lookup that a request waits for.
    pub fn lookup_timeout(&self) -> Duration {
        let is_lost = self.disconnected_for().is_some_and(|lost| lost > AGENT_LOST_AFTER);
        if is_lost { Duration::ZERO } else { LOOKUP_TIMEOUT }
    }

    /// How old the view is: the time since the last contact with the agent; `None` while connected. Before the first
    /// contact it counts from when the cache was written, or from the start.
    pub fn age(&self) -> Option<Duration> {
        let lost_at = *self.shared.disconnected_at.lock();
        lost_at.map(|lost_at| lost_at.elapsed() + *self.shared.cache_age.lock())
    }

    /// For how long this process has been without its agent; `None` while connected.
    pub fn disconnected_for(&self) -> Option<Duration> {
        self.shared.disconnected_at.lock().map(|lost_at| lost_at.elapsed())
    }

    /// Never waits: the request that asks may be dropped wherever it does.
    fn touch_subscription(&self, name: &ResourceName) {
        if self.shared.subscriptions.lock().touch(name, Instant::now()) != TouchOutcome::AlreadySubscribed {
            self.shared.subscriptions_changed.notify_one();
        }
    }
}

fn presence(known: &DiscoveryState, resource: &ResourceName, role: Role) -> Option<ResourcePresence> {
    let present = match resource {
        ResourceName::Service(name) => known.view.services.contains_key(name),
        ResourceName::Address(address) => known.view.addresses.contains_key(address),
    };
    if present {
        return Some(ResourcePresence::Present);
    }
    // The mesh comes after everything else.
    let complete = !role.is_workload() && known.view.mesh.is_some() && known.complete.contains(&resource.kind());
    (complete || known.absent.contains(resource)).then_some(ResourcePresence::Absent)
}

/// Ends subscriptions that were not used for long.
async fn unsubscribe_idle(shared: Arc<Shared>, shutdown: CancellationToken) {
    let mut timer = tokio::time::interval(Duration::from_secs(60));
    loop {
        tokio::select! {
            () = shutdown.cancelled() => return,
            _ = timer.tick() => {}
        }
        // The view may be newer than the standby copy.
        if shared.disconnected_at.lock().is_some() {
            continue;
        }
        let idle = shared.subscriptions.lock().remove_idle(Instant::now());
        if !idle.is_empty() {
            shared.subscriptions_changed.notify_one();
        }
    }
}

fn node_id(config: &ClientConfig) -> Result<NodeId, StartError> {
    let text = format!("{}~{}", config.role.as_str(), config.credential.workload);
    text.parse().map_err(StartError::Workload)
}
