//! Ingress and egress gateways, which serve the Gateway objects of the configuration.
//!
//! An edge gateway is a workload with its own identity and no application. [`listeners`] opens and closes ports as the
//! workload's configuration says; [`connection`] terminates TLS, or forwards it by SNI; [`requests`] applies policies
//! (tokens, authorization, rate limits) and passes every request to the outbound engine, which routes it. Mesh peers
//! connect by mTLS on one port for all, and reach the same servers.

mod client_auth;
mod connection;
mod connection_info;
mod datagrams;
mod debug;
mod directory;
mod forwarded;
mod listeners;
mod requests;
mod responses;
mod servers;

use std::net::{IpAddr, SocketAddr};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use discovery::{Client, ClientConfig, Role};
use identity::Credentials;
use identity::bootstrap::Credential;
use mesh::model::{Namespace, View};
use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use proxy::io::listen::{Lifecycle, ListenerLimits};
use proxy::outbound::{Directory, Outbound, OutboundConfig};
use proxy::overload::shares_of_process;
use proxy::policy::enforcer::{PolicyEnforcer, Reauthorizer};
use proxy::records::access::{AccessLogs, Recorder};
use proxy::records::metrics::Metrics;
use proxy::records::trace::{ProxyRole, Tracer};
use proxy::tls::ServerConfigs;
use proxy::transport::resolve::{Resolve, ShimResolver, SystemResolver};
use telemetry::{AccessLog, Admin, Control, Readiness, Registry, Shutdown};
use tokio::sync::{Semaphore, watch};

use crate::config::Config;
use crate::run_error::{RunError, bind};

/// How long the last lines of the access log may take.
const FLUSH: Duration = Duration::from_secs(1);
/// How long a client may take to send a request's head.
const HEAD_TIMEOUT: Duration = Duration::from_secs(60);

/// Where an edge gateway listens.
#[derive(Debug, Clone)]
pub(crate) struct EdgeListenConfig {
    pub(crate) mtls: SocketAddr,
    pub(crate) bind: IpAddr,
    pub(crate) dns: Option<SocketAddr>,
}

/// The components of an edge gateway, wherever its view and credentials come from.
pub(crate) struct EdgeComponents {
    pub(crate) directory: Arc<dyn Directory>,
    pub(crate) views: watch::Receiver<Arc<View>>,
    pub(crate) credentials: Credentials,
    pub(crate) resolver: Arc<dyn Resolve>,
    pub(crate) recorder: Recorder,
    pub(crate) life: Lifecycle,
    pub(crate) namespace: Namespace,
    pub(crate) bind: IpAddr,
    /// How long connections of a removed listener may continue.
    pub(crate) drain: Duration,
    pub(crate) readiness: Readiness,
    pub(crate) registry: Registry,
}

/// A running edge gateway.
pub(crate) struct Edge {
    directory: Arc<dyn Directory>,
    credentials: Credentials,
    outbound: Outbound,
    guard: PolicyEnforcer,
    reauthorizer: Reauthorizer,
    responses: responses::ResponseEditor,
    tls: ServerConfigs,
    recorder: Recorder,
    life: Lifecycle,
    limits: ListenerLimits,
    handshakes: Semaphore,
    bind: IpAddr,
    drain: Duration,
    readiness: Readiness,
    refused: Family<RefusedLabels, Counter>,
    listeners: Mutex<listeners::Listeners>,
}

/// Labels of rejected handshakes.
#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
struct RefusedLabels {
    /// The port number in the Gateway object.
    port: u16,
    /// `not_tls`: the client sent nothing, or something other than TLS. `no_server`: no server on the port matches the
    /// SNI. `no_certificate`: the server has no usable certificate. `handshake`: TLS failed or timed out, or the client
    /// is not allowed.
    reason: &'static str,
}

impl Edge {
    /// Starts the engine and follows the configuration; ports are opened as soon as a view names them.
    pub(crate) fn start(parts: EdgeComponents) -> Arc<Self> {
        let outbound = Outbound::start(OutboundConfig {
            dialer: dial::Dialer::unmarked(),
            directory: parts.directory.clone(),
            credentials: parts.credentials.clone(),
            resolver: parts.resolver,
            recorder: parts.recorder.clone(),
            life: parts.life.clone(),
            namespace: parts.namespace,
        });
        let help = "TLS connections rejected on a Gateway port";
        let refused: Family<RefusedLabels, Counter> = parts.registry.make("isthmus_gateway_tls_refused", help);
        let limits = ListenerLimits {
            listener: "edge",
            header_timeout: HEAD_TIMEOUT,
            http2_websockets: true,
            ..ListenerLimits::default()
        };
        let guard = PolicyEnforcer::new(outbound.own_calls());
        let edge = Arc::new(Self {
            reauthorizer: Reauthorizer::start(guard.clone(), parts.directory.clone()),
            guard,
            responses: responses::ResponseEditor::new(&parts.registry),
            tls: ServerConfigs::new(parts.credentials.clone()),
            handshakes: Semaphore::new(limits.max_handshakes),
            directory: parts.directory,
            credentials: parts.credentials,
            outbound,
            recorder: parts.recorder,
            life: parts.life,
            limits,
            bind: parts.bind,
            drain: parts.drain,
            readiness: parts.readiness,
            refused,
            listeners: Mutex::default(),
        });
        tokio::spawn(edge.clone().follow(parts.views));
        edge
    }

    fn view(&self) -> Arc<View> {
        self.directory.view()
    }

    fn refuse_tls(&self, port: u16, reason: &'static str) {
        self.refused.get_or_create(&RefusedLabels { port, reason }).inc();
        telemetry::record_shed_connection("edge", reason);
    }
}

/// Runs an edge gateway until it is shut down and has drained.
pub(crate) async fn run(config: Config, listen_config: EdgeListenConfig, shutdown: Shutdown) -> Result<(), RunError> {
    let registry = Registry::new("gateway");
    let readiness = Readiness::new();
    let waiting = readiness.block("waiting for a certificate or configuration from the agent");
    let (mtls, admin_listener) = (bind(listen_config.mtls).await?, bind(config.admin).await?);
    let _own_listeners = crate::own_listeners::protect(config.admin, &[listen_config.mtls]);
    let credential = Credential::load(&config.credential)?;
    let (workload, namespace) = (credential.workload.clone(), credential.namespace()?);
    let client_config =
        ClientConfig { role: Role::Edge, credential, cache_dir: config.cache_dir, dialer: dial::Dialer::unmarked() };
    let client = Client::start(client_config, shutdown.ended(), &registry)?;
    client.report_expiry(&readiness);
    let access = AccessLog::stdout(&registry).map_err(RunError::AccessLog)?;
    let metrics = Metrics::default();
    metrics.register(&registry);
    let logs = AccessLogs::new(access.clone(), client.view(), &registry);
    let log_records = logs.exporter.clone();
    let tracer = Tracer::new(ProxyRole::EdgeGateway, listen_config.bind, &registry);
    let spans = tracer.exporter.clone();
    let shares = shares_of_process(&registry).map_err(RunError::MemoryGuard)?;
    let life = Lifecycle::new(shutdown.draining(), shutdown.ended()).with_shares(shares);
    let edge = Edge::start(EdgeComponents {
        directory: Arc::new(directory::DiscoveryDirectory(client.clone())),
        views: client.view(),
        credentials: client.credentials(),
        resolver: resolver(listen_config.dns)?,
        recorder: Recorder::new(metrics, move |record| logs.record(record)).with_tracer(tracer),
        life: life.clone(),
        namespace,
        bind: listen_config.bind,
        drain: config.drain,
        readiness: readiness.clone(),
        registry: registry.clone(),
    });
    edge.outbound.export(spans.clone());
    edge.outbound.export(log_records.clone());
    let live = Arc::clone(&edge.recorder.live);
    let control = Control::start(config.admin, Some(live.tap_opener()), &shutdown);
    let admin = edge.admin(control.announce_on(Admin::new(registry, readiness)));
    let reporter = client.report_traffic(move || live.take());
    tokio::spawn(admin.clone().serve_status_beside(config.admin, shutdown.clone()));
    let serving = tokio::spawn(admin.serve(admin_listener, shutdown.clone()));
    tokio::spawn(edge.serve_mesh(mtls));
    tracing::info!(%workload, mtls = %listen_config.mtls, bind = %listen_config.bind, "serving");
    tokio::spawn(async move {
        client.ready().await;
        drop(waiting);
    });
    let drain = config.drain;
    shutdown.spawn(async move {
        life.draining.cancelled().await;
        life.drain(drain).await;
    });
    shutdown.finish(drain + FLUSH).await;
    tokio::join!(spans.flush(FLUSH), log_records.flush(FLUSH));
    reporter.finish().await;
    access.flush(FLUSH).await;
    match serving.await {
        Ok(served) => Ok(served?),
        Err(_) => Ok(()),
    }
}

/// Resolves hosts outside the mesh.
fn resolver(dns: Option<SocketAddr>) -> Result<Arc<dyn Resolve>, RunError> {
    Ok(match dns {
        Some(shim) => Arc::new(ShimResolver::new(shim, dial::Dialer::unmarked()).map_err(RunError::Resolver)?),
        None => Arc::new(SystemResolver),
    })
}

#[cfg(test)]
mod tests;
