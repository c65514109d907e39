//! Starts and stops an east-west gateway.

use std::future::ready;
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use admin_api::gateway::{
    AuthorizeUnmeshed, ExplainClient, GetClusters, GetExportedHosts, GetListeners, GetPaths, GetRelayedTunnels,
    GetReverseConnections, GetView,
};
use discovery::{Client, ClientConfig, ClientPods, Role, TrafficReporter};
use identity::Credentials;
use identity::bootstrap::Credential;
use mesh::model::{Namespace, SYSTEM_NAMESPACE, TrustDomain, View};
use mesh::transport::STREAMS_PER_CONNECTION;
use parking_lot::Mutex;
use proxy::io::listen::Lifecycle;
use proxy::outbound::{Outbound, OutboundConfig};
use proxy::overload::{Direction, Shares, shares_of_process};
use proxy::records::access::Recorder;
use proxy::records::live::Live;
use proxy::records::redact::without_credentials;
use proxy::transport::lane::LaneOffers;
use proxy::transport::pool::own_gateway::OwnGateway;
use proxy::transport::resolve::SystemResolver;
use quinn::{Endpoint, VarInt};
use telemetry::{AccessLog, Admin, Control, Readiness, Registry, Shutdown};
use tokio::net::TcpListener;
use tokio::sync::{mpsc, watch};

use super::config::Config;
use super::error::{RunError, bind};
use super::leaving::serve_while_alone;
use crate::flows::context::{Context, Dial, dial_tcp};
use crate::flows::destination::reverse::ReverseConnections;
use crate::flows::endpoints::Endpoints;
use crate::flows::link_shares::Links;
use crate::flows::quota::{PeerQuotas, Quota, RELAYED_TUNNELS};
use crate::flows::unmeshed::clients::{ListenerContext, UnmeshedClientListeners};
use crate::flows::unmeshed::identify::Identifier;
use crate::flows::unmeshed::servers::{IdentityProvider, UnmeshedServers};
use crate::flows::{destination, source, unmeshed};
use crate::paths::cluster_states;
use crate::paths::{Paths, PathsContext, Reports};
use crate::records::metrics::{Metrics, SocketLabels};
use crate::records::path_traffic::PathTraffic;
use crate::tunnel::quic::{self, Exiting, SharedMinRtt, TransportOptions};
use crate::tunnel::settings::{LaneSettings, TunnelSettings};

/// How long closing the connections may take at the end.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(1);

/// The components of a gateway, wherever its view and credentials come from.
pub struct GatewayComponents {
    /// The gateway's name.
    pub name: String,
    /// A random number other than 0, by which peers recognise this process.
    pub process: u64,
    /// The local trust domain.
    pub trust_domain: TrustDomain,
    /// The view of the mesh.
    pub view: watch::Receiver<Arc<View>>,
    /// The gateway's SVID and the trust bundles.
    pub credentials: Credentials,
    /// HBONE from workloads of the local cluster.
    pub hbone: TcpListener,
    /// Where QUIC listens and connects from.
    pub quic: SocketAddr,
    /// Where the same tunnel over TCP listens; `None`: nowhere. Peers expect it on QUIC's port.
    pub tcp: Option<TcpListener>,
    /// How tunnels are run.
    pub tunnel: TunnelSettings,
    /// Where busy flows may move to lanes.
    pub lanes: LaneSettings,
    /// Where the key of stateless resets is kept; `None`: a new one each time.
    pub state_dir: Option<PathBuf>,
    /// Where metrics go.
    pub registry: Registry,
    /// Where the line per flow goes.
    pub access: AccessLog,
    /// How it stops.
    pub shutdown: Shutdown,
    /// How long it announces that flows may continue when it drains.
    pub drain: Duration,
    /// The capacity of the process.
    pub shares: Shares,
    /// The gateway's namespace.
    pub namespace: Namespace,
    /// Provides certificates for unmeshed pods.
    pub identities: Arc<dyn IdentityProvider>,
    /// Finds the pods of unmeshed clients.
    pub client_pods: ClientPods,
    /// Counts the requests to unmeshed pods.
    pub limiter: proxy::policy::enforcer::RateLimiter,
}

/// A gateway that runs. Dropping it stops nothing: its shutdown does.
pub struct RunningGateway {
    pub(crate) context: Arc<Context>,
    endpoint: Endpoint,
    hbone: SocketAddr,
    pub(crate) listeners: Arc<UnmeshedClientListeners>,
    pub(crate) reverse: ReverseConnections,
    /// The traffic of unmeshed clients and servers.
    live: Arc<Live>,
}

/// Starts the listeners and the tunnels; must be called inside a runtime.
pub fn start(parts: GatewayComponents) -> Result<RunningGateway, RunError> {
    start_with(parts, Arc::new(dial_tcp), PeerQuotas::default())
}

/// As [`start`], with another dialer of endpoints and other quotas.
pub(crate) fn start_with(parts: GatewayComponents, dial: Dial, quotas: PeerQuotas) -> Result<RunningGateway, RunError> {
    let metrics = Metrics::register(&parts.registry);
    quic::FAST_ARRIVALS.register(&parts.registry);

    let min_rtt = SharedMinRtt::default();
    let options = TransportOptions {
        listen: parts.quic,
        tunnel: parts.tunnel,
        state_dir: parts.state_dir.clone(),
        min_rtt: min_rtt.clone(),
        exiting: Exiting::default(),
    };
    let (endpoint, buffers) = quic::endpoint(&options, &parts.credentials)?;
    let mut endpoints = vec![endpoint.clone()];
    for _ in 1..parts.tunnel.connections {
        endpoints.push(quic::client_endpoint(parts.quic.ip(), &parts.tunnel, &min_rtt)?);
    }

    metrics.socket_refused.set(i64::from(buffers.refused()));
    for (direction, bytes) in [("receive", buffers.receive), ("send", buffers.send)] {
        metrics.socket.get_or_create(&SocketLabels { direction }).set(i64::try_from(bytes).unwrap_or(i64::MAX));
    }

    let hbone = parts.hbone.local_addr().map_err(RunError::HboneAddress)?;
    let paths = Paths::new(PathsContext {
        name: parts.name.clone(),
        endpoints,
        credentials: parts.credentials.clone(),
        view: parts.view.clone(),
        metrics: metrics.clone(),
        tunnel: parts.tunnel,
        lanes: parts.lanes.clone(),
        min_rtt,
        exiting: options.exiting,
        reports: Reports::default(),
        arrivals: Default::default(),
        holders: Default::default(),
        ended: Default::default(),
        memories: Default::default(),
    });

    let ended = parts.shutdown.ended();
    let states = cluster_states::follow(parts.registry.clone(), parts.view.clone(), Arc::clone(&paths), ended.clone());
    telemetry::spawn(states);
    telemetry::spawn(super::splice_names::warn_of_unknown(parts.lanes.splice_with.named.clone(), parts.view.clone()));
    let (connections, own_connections) = mpsc::unbounded_channel();
    let own = OwnGateway { name: parts.name.clone(), connections };
    let (unmeshed_servers, listeners, live) = start_unmeshed_engines(&parts, own, hbone.ip(), &metrics);

    // What the connections to one remote gateway carry, so that the shares hold when only one is left.
    let link_streams =
        quotas.streams_per_cluster.min(usize::from(parts.tunnel.connections) * STREAMS_PER_CONNECTION as usize);
    let views = parts.view.clone();
    let current_view = move || Arc::clone(&views.borrow());
    let context = Arc::new(Context {
        export_changes: proxy::policy::open_flow::relevant_changes(
            parts.view.clone(),
            current_view,
            mesh::transport::exports_differ,
        ),
        unmeshed_servers: Arc::clone(&unmeshed_servers),
        hbone_address: hbone,
        name: parts.name,
        trust_domain: parts.trust_domain,
        view: parts.view,
        credentials: parts.credentials,
        shutdown: parts.shutdown,
        drain: parts.drain,
        notice: Default::default(),
        open_flows: Mutex::default(),
        instance: parts.process,
        metrics,
        access: parts.access,
        paths: Arc::clone(&paths),
        endpoints: Endpoints::default(),
        dial,
        peer_connections: Quota::new(quotas.connections_per_gateway),
        cluster_streams: Quota::new(quotas.streams_per_cluster),
        indirect_links: Links::new(
            parts.shares.clone(),
            link_streams.min(STREAMS_PER_CONNECTION as usize),
            Direction::ToClient,
        ),
        relayed_tunnels: Quota::new(RELAYED_TUNNELS),
        serve_relayed: destination::tcp::serve_relayed,
        direct_links: Links::new(parts.shares.clone(), link_streams, Direction::ToClient),
        inbound_links: Links::new(parts.shares.clone(), link_streams, Direction::ToServer),
        shares: parts.shares,
        pods_in_use: Quota::new(usize::MAX),
        pod_watches: Quota::new(quotas.connections_per_gateway),
        hints: Mutex::default(),
        lane_offers: LaneOffers::default(),
    });

    telemetry::spawn(paths.follow(ended.clone()));
    telemetry::spawn(unmeshed_servers.follow(ended));
    telemetry::spawn(Arc::clone(&listeners).follow());
    telemetry::spawn(source::listen(Arc::clone(&context), parts.hbone));
    telemetry::spawn(source::listen_in_memory(Arc::clone(&context), own_connections));
    telemetry::spawn(destination::quic::listen(Arc::clone(&context), endpoint.clone()));
    if let Some(tcp) = parts.tcp {
        telemetry::spawn(destination::tcp::listen(Arc::clone(&context), tcp));
    }
    let reverse = ReverseConnections::default();
    telemetry::spawn(reverse.clone().follow(Arc::clone(&context)));

    Ok(RunningGateway { context, endpoint, hbone, listeners, reverse, live })
}

/// Starts what serves unmeshed clients and servers, with the engines of the sidecars.
fn start_unmeshed_engines(
    parts: &GatewayComponents,
    own: OwnGateway,
    bind: IpAddr,
    gateway_metrics: &Metrics,
) -> (Arc<UnmeshedServers>, Arc<UnmeshedClientListeners>, Arc<Live>) {
    let metrics = proxy::records::metrics::Metrics::default();
    metrics.register(&parts.registry);
    let access = parts.access.clone();
    let recorder = Recorder::new(metrics, move |record| access.record(record));
    let live = Arc::clone(&recorder.live);
    let life = Lifecycle::new(parts.shutdown.draining(), parts.shutdown.ended()).with_shares(parts.shares.clone());

    let config = OutboundConfig {
        directory: Arc::new(parts.view.clone()),
        credentials: parts.credentials.clone(),
        resolver: Arc::new(SystemResolver),
        recorder: recorder.clone(),
        life: life.clone(),
        namespace: parts.namespace.clone(),
        dialer: dial::Dialer::unmarked(),
    };
    let outbound = Outbound::start_in(config, Some(own));

    let views = parts.view.clone();
    let name = parts.name.clone();
    let of = life.clone();
    let engine = outbound.clone();
    let identities = Arc::clone(&parts.identities);
    let limiter = parts.limiter.clone();
    let listen_config =
        unmeshed::servers::EngineContext { identities, limiter, views, recorder, life: of, outbound: engine, name };
    let views = parts.view.clone();
    let name = parts.name.clone();

    let drained = life.clone();
    // Draining waits for connections of unmeshed clients, as for flows.
    parts.shutdown.spawn(async move {
        drained.draining.cancelled().await;
        drained.finished().await;
    });

    let identifier = Identifier::new(parts.client_pods.clone());
    let metrics = gateway_metrics.clone();
    let listeners =
        UnmeshedClientListeners::new(ListenerContext { views, outbound, identifier, metrics, life, bind, name });
    (Arc::new(UnmeshedServers::new(listen_config)), Arc::new(listeners), live)
}

impl RunningGateway {
    /// Where HBONE listens.
    pub fn hbone_address(&self) -> SocketAddr {
        self.hbone
    }

    /// Where QUIC listens.
    pub fn quic_address(&self) -> io::Result<SocketAddr> {
        self.endpoint.local_addr()
    }

    /// Waits for the drain to begin, lets flows continue for at most `drain`, then closes every connection. Returns
    /// whether all flows were done.
    pub async fn finish(self, drain: Duration) -> bool {
        let idle = self.context.shutdown.finish(drain).await;
        let endpoints = &self.context.paths.context().endpoints;
        self.context.paths.context().exiting.begin();
        endpoints.iter().for_each(|endpoint| endpoint.close(VarInt::from_u32(0), b"drained"));
        let closing = async {
            for endpoint in endpoints {
                endpoint.wait_idle().await;
            }
        };
        let _ = tokio::time::timeout(CLOSE_TIMEOUT, closing).await;
        self.context.access.flush(CLOSE_TIMEOUT).await;
        idle
    }

    /// Drains and ends when the process is told to. Returns whether all flows were done.
    async fn leave_on(self, process: &Shutdown) -> bool {
        let own = self.context.shutdown.clone();
        let ended = process.ended();
        telemetry::spawn(async move {
            ended.cancelled().await;
            own.end();
        });
        process.draining().cancelled().await;
        let left = process.ended().run_until_cancelled(serve_while_alone(&self.context)).await;
        self.context.shutdown.drain();
        let drained = self.finish(left.unwrap_or_default()).await;
        process.end();
        drained
    }

    /// Starts to report the traffic of the paths and of unmeshed workloads to the agent.
    fn report_traffic(&self, client: &Client) -> TrafficReporter {
        let context = Arc::clone(&self.context);
        let live = Arc::clone(&self.live);
        let paths = Mutex::new(PathTraffic::default());
        let take = move || {
            let mut paths = paths.lock();
            [paths.take(&context.name, &context.paths.rows()), live.take()].concat()
        };
        let paths = Arc::clone(&self.context.paths);
        client.report_traffic_and_reach(take, move || paths.reach())
    }

    /// Adds the gateway's debug pages.
    fn admin(&self, admin: Admin) -> Admin {
        let listeners = Arc::clone(&self.listeners);
        let paths = Arc::clone(&self.context);
        let view = Arc::clone(&self.context);
        let context = Arc::clone(&self.context);
        let reverse = self.reverse.clone();
        let relaying = Arc::clone(&self.context);
        let probing = Arc::clone(&self.context);
        let clients = Arc::clone(&self.listeners);
        let servers = Arc::clone(&self.context);

        admin
            .document(move |query: ExplainClient| {
                let clients = Arc::clone(&clients);
                async move { unmeshed::explain::client(clients.context(), query).await.into() }
            })
            .document(move |query: AuthorizeUnmeshed| {
                ready(unmeshed::explain::server(&servers.current_view(), &query).into())
            })
            .document(move |GetRelayedTunnels| ready(relaying.relayed_rows()))
            .document(move |GetExportedHosts| unmeshed::host_probes::probe(probing.current_view()))
            .document(move |GetReverseConnections| ready(reverse.rows()))
            .document(move |GetPaths { probe }| {
                let paths = Arc::clone(&paths.paths);
                async move {
                    if probe {
                        paths.connect_idle().await;
                    }
                    paths.rows()
                }
            })
            .document(move |GetListeners| ready(listeners.rows()))
            .document(move |GetClusters| {
                ready(cluster_states::rows(&context.current_view(), &context.paths.rows(), identity::now_ms()))
            })
            .document(move |GetView| ready((&without_credentials(&view.current_view())).into()))
    }
}

/// Where an east-west gateway listens.
pub(super) struct EastWestListenConfig {
    pub(super) hbone: SocketAddr,
    pub(super) quic: SocketAddr,
    pub(super) tunnel: TunnelSettings,
    pub(super) lanes: LaneSettings,
}

/// Runs an east-west gateway until it is shut down and has drained.
pub(super) async fn run(
    config: Config,
    listen_config: EastWestListenConfig,
    shutdown: Shutdown,
) -> Result<(), RunError> {
    let registry = Registry::new("gateway");
    let readiness = Readiness::new();
    let waiting = readiness.block("waiting for a certificate or configuration from the agent");
    let reachability = Readiness::new();
    let unreached = reachability.block("waiting for the clusters that reach the other gateways");

    let credential = Credential::load(&config.credential)?;
    let trust_domain = credential.trust_domain.clone();
    let client_config = ClientConfig {
        role: Role::Gateway,
        credential,
        cache_dir: config.cache_dir.clone(),
        dialer: dial::Dialer::unmarked(),
    };
    let client = Client::start(client_config, shutdown.ended(), &registry)?;
    client.report_expiry(&readiness);

    let admin_listener = bind(config.admin).await?;
    let _own_listeners = super::own_listeners::protect(config.admin, &[listen_config.hbone, listen_config.quic]);
    let accepts_tcp = listen_config.tunnel.fallback && !listen_config.tunnel.outbound_only;

    let running = start(GatewayComponents {
        name: config.name,
        process: rand::random_range(1..=u64::MAX),
        trust_domain,
        view: client.view(),
        credentials: client.credentials(),
        hbone: bind(listen_config.hbone).await?,
        quic: listen_config.quic,
        tcp: if accepts_tcp { Some(bind(listen_config.quic).await?) } else { None },
        tunnel: listen_config.tunnel,
        lanes: listen_config.lanes,
        state_dir: Some(config.cache_dir),
        registry: registry.clone(),
        access: AccessLog::stdout(&registry).map_err(RunError::AccessLog)?,
        shutdown: Shutdown::manual(),
        drain: config.drain,
        shares: shares_of_process(&registry).map_err(RunError::MemoryGuard)?,
        namespace: Namespace::new(SYSTEM_NAMESPACE)?,
        identities: Arc::new(client.unmeshed_identities()),
        client_pods: client.client_pods(),
        limiter: client.rate_limiter(),
    })?;

    let control = Control::start(config.admin, Some(running.live.tap_opener()), &shutdown);
    let admin = running.admin(control.announce_on(Admin::new(registry, readiness).with_reachability(reachability)));
    let admin = admin.with_debug_clients(telemetry::DebugClients::own_namespace_and(&config.debug_from));
    let reporter = running.report_traffic(&client);
    // It stays ready for as long as it takes new flows.
    let own = &running.context.shutdown;
    telemetry::spawn(admin.clone().serve_status_beside(config.admin, own.clone()));
    let serving = telemetry::spawn(admin.serve(admin_listener, own.clone()));

    let context = Arc::clone(&running.context);
    telemetry::spawn(async move {
        client.ready().await;
        drop(waiting);
        super::takeover::until_reached(&context, mesh::transport::TAKEOVER_WAIT_MAX).await;
        drop(unreached);
    });

    let drained = running.leave_on(&shutdown).await;
    reporter.finish().await;
    if !drained {
        tracing::warn!("flows that had neither ended nor moved were reset; hint: on a slow link, raise drain_seconds");
    }
    tracing::info!(drained, "gateway stopped");
    match serving.await {
        Ok(served) => Ok(served?),
        Err(_) => Ok(()),
    }
}
