//! The process: credentials, discovery, listeners, admin.

use std::io;
use std::net::{Ipv6Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use admin_api::sidecar::{DnsCapture, GetDnsCapture};
use dial::{Access, Chooser, Dialer, OwnListener};
use discovery::{Client, ClientConfig, Role};
use identity::bootstrap::Credential;
use mesh::model::NameError;
use mesh::request::PortScope;
use proxy::directory::Directory;
use proxy::inbound::{Application, Inbound, InboundConfig, InterceptionMode};
use proxy::io::listen::{Lifecycle, ListenerLimits};
use proxy::io::workers::Workers;
use proxy::outbound::{Outbound, OutboundConfig};
use proxy::overload::shares_of_process;
use proxy::policy::enforcer::PolicyEnforcer;
use proxy::records::access::{AccessLogs, Recorder};
use proxy::records::metrics::Metrics;
use proxy::records::trace::{ProxyRole, Tracer};
use proxy::transport::resolve::{Resolve, SystemResolver};
use telemetry::{AccessLog, Admin, CONTROL_PORT, Control, Readiness, ReadyBlock, Registry, Shutdown};
use tokio::net::{TcpListener, UdpSocket};
use tokio::signal::unix::{SignalKind, signal};

use crate::app_metrics::{self, AppMetricsError};
use crate::config::Config;
use crate::datagrams::{TransparentUdpProxy, listen_udp_on_all_addresses};
use crate::debug::admin_api;
use crate::directory::DiscoveryDirectory;
use crate::dns::DnsRelay;
use crate::explicit::ExplicitProxy;
use crate::forward::Forward;
use crate::probes::{Probes, ProbesError};
use crate::resolver::ShimResolver;
use crate::transparent::{TransparentProxy, listen_on_all_addresses};

/// Why the sidecar cannot run.
#[derive(Debug, thiserror::Error)]
pub enum RunError {
    /// The credential cannot be used.
    #[error("cannot load the credential")]
    Credential(#[source] identity::bootstrap::BootstrapError),
    /// The credential names no workload.
    #[error("invalid workload in the credential file: expected <namespace>/<name>")]
    Workload(#[source] NameError),
    /// Discovery cannot start.
    #[error("discovery cannot start")]
    Discovery(#[source] discovery::StartError),
    /// The DNS shim cannot be queried.
    #[error("the resolver for `dns` cannot start")]
    Resolver(#[source] io::Error),
    /// The access log has no thread.
    #[error("the access log cannot start")]
    AccessLog(#[source] io::Error),
    /// The workers have no threads.
    #[error("the worker threads cannot start")]
    Workers(#[source] io::Error),
    /// The probes of the application cannot be done.
    #[error("cannot set up the application's probes")]
    Probes(#[source] ProbesError),
    /// The application's metrics cannot be merged.
    #[error("cannot set up the merging of the application's metrics")]
    AppMetrics(#[source] AppMetricsError),
    /// Sockets cannot be marked.
    #[error(
        "capture.mark: sockets cannot be marked with {mark}\nhint: grant CAP_NET_ADMIN or CAP_NET_RAW; or set \
         `mark: 0`, run the sidecar as a dedicated user and apply the capture with --proxy-uid"
    )]
    Mark {
        /// The packet mark that could not be set.
        mark: u32,
        /// The system's error.
        source: io::Error,
    },
    /// The sidecar may not connect from the addresses of clients.
    #[error(
        "capture.interception_mode: the sidecar is not permitted to connect from client addresses\nhint: TPROXY \
         needs CAP_NET_RAW or CAP_NET_ADMIN"
    )]
    Transparent(#[source] io::Error),
    /// A listener cannot be bound.
    #[error(
        "{what} cannot listen on {address}\nhint: check that the address is local and that no other process uses it"
    )]
    Bind {
        /// The name of the listener.
        what: &'static str,
        /// The listen address.
        address: SocketAddr,
        /// The system's error.
        source: io::Error,
    },
}

/// All listeners, bound before the sidecar reports ready.
struct Listeners {
    outbound: Option<TcpListener>,
    captured_outbound: Vec<TcpListener>,
    captured_inbound: Vec<TcpListener>,
    captured_datagrams: Vec<UdpSocket>,
    mtls: TcpListener,
    admin: TcpListener,
    plain: Vec<(u16, TcpListener)>,
    forwards: Vec<(Forward, TcpListener)>,
}

/// Runs the sidecar until it is shut down. It starts without its agent and without its application.
pub async fn run(config: Config, shutdown: Shutdown) -> Result<(), RunError> {
    let registry = Registry::new("sidecar");
    let readiness = Readiness::new();
    let waiting = readiness.block("waiting for a certificate or configuration from the agent");
    let probes = Probes::from_environment().map_err(RunError::Probes)?;
    let scraped = app_metrics::Target::from_environment(config.bind, &config.reserved_ports());
    let scraped = scraped.map_err(RunError::AppMetrics)?;
    let mut listeners = bind(&config).await?;
    let _own_listeners = own_listeners(&config);
    let dialer = dialer(&config)?;
    if config.capture.is_some_and(|capture| capture.mode == InterceptionMode::Tproxy) {
        Dialer::check_transparent().map_err(RunError::Transparent)?;
    }
    let mut credential = Credential::load(&config.credential).map_err(RunError::Credential)?;
    if let Some(host) = &config.agent_host {
        for address in credential.ca_addresses.iter_mut().chain(&mut credential.discovery_addresses) {
            *address = format!("{host}:{}", address.rsplit(':').next().unwrap_or_default());
        }
    }
    let (workload, namespace) = (credential.workload.clone(), credential.namespace().map_err(RunError::Workload)?);
    let client_config = ClientConfig { role: Role::Sidecar, credential, cache_dir: config.cache_dir.clone(), dialer };
    let client = Client::start(client_config, shutdown.ended(), &registry).map_err(RunError::Discovery)?;
    let access_log = AccessLog::stdout(&registry).map_err(RunError::AccessLog)?;
    let metrics = Metrics::default();
    metrics.register(&registry);
    let logs = AccessLogs::new(access_log.clone(), client.view(), &registry);
    let log_records = logs.exporter.clone();
    let recorder = Recorder::new(metrics, move |record| logs.record(record));
    let tracer = Tracer::new(ProxyRole::Sidecar, config.bind, &registry);
    let spans = tracer.exporter.clone();
    let recorder = recorder.with_tracer(tracer);
    let live = Arc::clone(&recorder.live);
    let control = Control::start(config.listen_admin, Some(live.tap_opener()), &shutdown);
    let reporter = client.report_traffic(move || live.take());
    let workers = Workers::start(telemetry::worker_threads(None)).map_err(RunError::Workers)?;
    let shares = shares_of_process(&registry).map_err(RunError::Workers)?;
    let life = Lifecycle::new(shutdown.draining(), shutdown.ended()).with_workers(&workers).with_shares(shares);
    telemetry::spawn(await_pod_termination(life.clone()));
    let directory: Arc<dyn Directory> =
        Arc::new(DiscoveryDirectory { client: client.clone(), by_address: config.capture.is_some() });
    let outbound = Outbound::start(OutboundConfig {
        directory: directory.clone(),
        credentials: client.credentials(),
        resolver: resolver(config.dns, dialer)?,
        recorder: recorder.clone(),
        life: life.clone(),
        namespace,
        dialer,
    });
    outbound.export(spans.clone());
    outbound.export(log_records.clone());
    let inbound = Inbound::start(InboundConfig {
        unmeshed_server: None,
        host_hops: std::collections::BTreeMap::new(),
        directory,
        credentials: client.credentials(),
        recorder,
        life: life.clone(),
        limits: ListenerLimits::default(),
        ports: config.ports.clone(),
        application: config.capture.map(|capture| application(&config, capture.mode)),
        policy_enforcer: PolicyEnforcer::new(outbound.own_calls(), client.rate_limiter()),
        dialer,
    });
    client.report_expiry(&readiness);
    let scope = config.capture.map_or(PortScope::Declared, |_| PortScope::All);
    let admin = control.announce_on(admin_api(&client, (&inbound, &outbound), scope, registry.clone(), readiness));
    let admin = admin.with_debug_clients(telemetry::DebugClients::own_namespace_and(&config.debug_from));
    let admin = app_metrics::serve_on(admin, scraped, &registry, dialer);
    let admin = serve_pod(
        &config,
        probes.serve_on(admin, config.bind, dialer.chosen_by(Chooser::Pod)),
        dialer,
        &client,
        &shutdown,
    )
    .await?;
    let transparent = TransparentProxy::new(outbound.clone(), inbound.clone(), life.clone());
    let datagrams = TransparentUdpProxy::new(outbound.clone(), life.clone(), dialer);
    for (forward, listener) in listeners.forwards.drain(..) {
        telemetry::spawn(forward.serve(listener, outbound.clone(), life.clone()));
    }
    let explicit = ExplicitProxy::new(outbound, life.clone(), config.bind);
    serve(listeners, Handlers { inbound, explicit, transparent, datagrams }, admin, &shutdown);
    tracing::info!(workload = %workload, mtls = %config.listen_mtls, "serving");
    telemetry::spawn(become_ready(client, control, waiting));
    let drain = config.drain;
    shutdown.spawn(async move {
        life.draining.cancelled().await;
        life.drain(drain).await;
    });
    shutdown.finish(drain + Duration::from_secs(1)).await;
    workers.stop(Duration::from_secs(1)).await;
    tokio::join!(spans.flush(Duration::from_secs(1)), log_records.flush(Duration::from_secs(1)));
    reporter.finish().await;
    access_log.flush(Duration::from_secs(1)).await;
    Ok(())
}

/// The application starts once the sidecar is ready, so the control listener must leave the application's ports first.
async fn become_ready(client: Client, control: Control, waiting: ReadyBlock) {
    client.ready().await;
    let workload = client.view().borrow().workload.clone();
    if workload.is_some_and(|workload| workload.ports.iter().any(|port| port.number == CONTROL_PORT)) {
        control.release_usual_port().await;
    }
    drop(waiting);
}

/// Starts what only an application in the same network namespace uses: DNS, and Istio's routes to wait for the sidecar and
/// to end it.
async fn serve_pod(
    config: &Config,
    admin: Admin,
    dialer: Dialer,
    client: &Client,
    shutdown: &Shutdown,
) -> Result<Admin, RunError> {
    if config.capture.is_none() {
        return Ok(admin);
    }
    let status = SocketAddr::new(Ipv6Addr::UNSPECIFIED.into(), telemetry::STATUS_PORT);
    telemetry::spawn(admin.clone().serve_status(status, shutdown.clone()));
    let admin = admin.with_quit();
    let Some(dns) = &config.dns_capture else { return Ok(admin) };
    let relay = DnsRelay::start(dns, dialer, client.view()).await;
    let relay = relay.map_err(|(address, source)| RunError::Bind { what: "DNS capture", address, source })?;
    Ok(admin.document(move |GetDnsCapture| {
        let relay = relay.clone();
        async move { DnsCapture { reaches_shim: relay.reaches_shim().await } }
    }))
}

/// Keeps routes away from every listener but those that stand in for the application's ports.
fn own_listeners(config: &Config) -> Vec<OwnListener> {
    let anywhere = |port| SocketAddr::new(Ipv6Addr::UNSPECIFIED.into(), port);
    let of_capture = config.capture.iter().flat_map(|it| [it.outbound_port, it.inbound_port, telemetry::STATUS_PORT]);
    let of_dns = config.dns_capture.iter().flat_map(|dns| &dns.name_servers).map(|server| server.listener());
    let local = of_capture.map(anywhere).chain(of_dns).chain(config.outbound_listeners()).chain([config.listen_admin]);
    let local = local.map(|address| OwnListener::new(address, Access::Local));
    local.chain([OwnListener::new(config.listen_mtls, Access::Public)]).collect()
}

/// Marks the sidecar's own sockets if the kernel identifies them by a mark.
fn dialer(config: &Config) -> Result<Dialer, RunError> {
    let Some(mark) = config.capture.and_then(|capture| capture.mark) else { return Ok(Dialer::unmarked()) };
    let dialer = Dialer::marked(mark);
    dialer.check().map_err(|source| RunError::Mark { mark, source })?;
    Ok(dialer)
}

fn application(config: &Config, mode: InterceptionMode) -> Application {
    Application { address: config.bind, reserved: config.reserved_ports(), mode }
}

/// Resolves hosts outside the mesh.
fn resolver(dns: Option<SocketAddr>, dialer: Dialer) -> Result<Arc<dyn Resolve>, RunError> {
    Ok(match dns {
        Some(shim) => Arc::new(ShimResolver::new(shim, dialer).map_err(RunError::Resolver)?),
        None => Arc::new(SystemResolver),
    })
}

async fn bind(config: &Config) -> Result<Listeners, RunError> {
    let listen = async |what, address: SocketAddr| {
        let bound = telemetry::listen(address).await;
        bound.map_err(|source| RunError::Bind { what, address, source })
    };
    let outbound = match config.listen_outbound {
        Some(address) => Some(listen("the explicit proxy", address).await?),
        None => None,
    };
    let mut plain = Vec::new();
    // With capture the application listens on its ports itself.
    for port in
        config.ports.iter().filter(|port| config.capture.is_none() && config.plain_text && !port.protocol.is_udp())
    {
        let address = SocketAddr::new(config.bind, port.number);
        plain.push((port.number, listen("a port of the workload", address).await?));
    }
    let mut forwards = Vec::new();
    for forward in &config.forwards {
        forwards.push((forward.clone(), listen("a forward", forward.listen).await?));
    }
    let on_all = |what, port: u16| {
        let address = SocketAddr::new(Ipv6Addr::UNSPECIFIED.into(), port);
        move |source| RunError::Bind { what, address, source }
    };
    let everywhere = |what, port: Option<u16>| match port {
        Some(port) => listen_on_all_addresses(port).map_err(on_all(what, port)),
        None => Ok(Vec::new()),
    };
    let captured_datagrams = match config.capture.filter(|capture| capture.udp) {
        Some(capture) => listen_udp_on_all_addresses(capture.outbound_port)
            .map_err(on_all("UDP capture (needs CAP_NET_ADMIN or CAP_NET_RAW)", capture.outbound_port))?,
        None => Vec::new(),
    };
    let (outbound_port, inbound_port) =
        config.capture.map(|capture| (capture.outbound_port, capture.inbound_port)).unzip();
    Ok(Listeners {
        captured_outbound: everywhere("outbound capture", outbound_port)?,
        captured_inbound: everywhere("inbound capture", inbound_port)?,
        captured_datagrams,
        outbound,
        mtls: listen("mTLS", config.listen_mtls).await?,
        admin: listen("admin", config.listen_admin).await?,
        plain,
        forwards,
    })
}

/// The handlers of the listeners.
struct Handlers {
    inbound: Inbound,
    explicit: ExplicitProxy,
    transparent: TransparentProxy,
    datagrams: TransparentUdpProxy,
}

/// SIGUSR1 says that the pod has begun to terminate. A native sidecar gets SIGTERM only after the application has ended.
async fn await_pod_termination(life: Lifecycle) {
    match signal(SignalKind::user_defined1()) {
        Ok(mut signals) => {
            signals.recv().await;
            tracing::info!("the pod terminates: asking peers to reconnect");
            life.terminating.cancel();
        }
        Err(error) => tracing::warn!(%error, "SIGUSR1 cannot be handled"),
    }
}

fn serve(listeners: Listeners, handlers: Handlers, admin: Admin, shutdown: &Shutdown) {
    let Handlers { inbound, explicit, transparent, datagrams } = handlers;
    let ended = shutdown.clone();
    telemetry::spawn(async move {
        if let Err(error) = admin.serve(listeners.admin, ended).await {
            tracing::error!(%error, "the admin listener failed");
        }
    });
    if let Some(listener) = listeners.outbound {
        telemetry::spawn(async move { explicit.serve(listener).await });
    }
    for listener in listeners.captured_outbound {
        let transparent = transparent.clone();
        telemetry::spawn(async move { transparent.serve_outbound(listener).await });
    }
    for listener in listeners.captured_inbound {
        let transparent = transparent.clone();
        telemetry::spawn(async move { transparent.serve_inbound(listener).await });
    }
    for listener in listeners.captured_datagrams {
        let datagrams = datagrams.clone();
        telemetry::spawn(async move { datagrams.serve(listener).await });
    }
    let mtls = inbound.clone();
    telemetry::spawn(async move { mtls.serve_mtls(listeners.mtls).await });
    for (number, listener) in listeners.plain {
        let inbound = inbound.clone();
        telemetry::spawn(async move { inbound.serve_plain(listener, number).await });
    }
}
