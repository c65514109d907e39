//! Starts and stops an ingress or egress gateway.

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use discovery::{Client, ClientConfig, Role};
use identity::bootstrap::Credential;
use proxy::io::listen::Lifecycle;
use proxy::io::workers::Workers;
use proxy::overload::shares_of_process;
use proxy::records::access::{AccessLogs, Recorder};
use proxy::records::metrics::Metrics;
use proxy::records::trace::{ProxyRole, Tracer};
use proxy::transport::resolve::{Resolve, ShimResolver, SystemResolver};
use telemetry::{AccessLog, Admin, Control, Readiness, Registry, Shutdown};

use super::config::Config;
use super::error::{RunError, bind};
use crate::edge::{DiscoveryDirectory, Edge, EdgeComponents};

/// How long the last lines of the access log may take.
const FLUSH: Duration = Duration::from_secs(1);

/// Where an edge gateway listens.
#[derive(Debug, Clone)]
pub(super) struct EdgeListenConfig {
    pub(super) mtls: SocketAddr,
    pub(super) bind: IpAddr,
    pub(super) dns: Option<SocketAddr>,
}

/// Runs an edge gateway until it is shut down and has drained.
pub(super) async fn run(config: Config, listen_config: EdgeListenConfig, shutdown: Shutdown) -> Result<(), RunError> {
    let registry = Registry::new("gateway");
    let readiness = Readiness::new();
    let waiting = readiness.block("waiting for a certificate or configuration from the agent");
    let mtls = bind(listen_config.mtls).await?;
    let admin_listener = bind(config.admin).await?;
    let _own_listeners = super::own_listeners::protect(config.admin, &[listen_config.mtls]);
    let credential = Credential::load(&config.credential)?;
    let workload = credential.workload.clone();
    let namespace = credential.namespace()?;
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
    let workers =
        Workers::start(telemetry::worker_threads(Some(telemetry::gateway_cpus()))).map_err(RunError::Workers)?;
    let life = Lifecycle::new(shutdown.draining(), shutdown.ended()).with_workers(&workers).with_shares(shares);
    let edge = Edge::start(EdgeComponents {
        directory: Arc::new(DiscoveryDirectory(client.clone())),
        views: client.view(),
        credentials: client.credentials(),
        limiter: client.rate_limiter(),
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
    let admin = admin.with_debug_clients(telemetry::DebugClients::own_namespace_and(&config.debug_from));
    let reporter = client.report_traffic(move || live.take());
    telemetry::spawn(admin.clone().serve_status_beside(config.admin, shutdown.clone()));
    let serving = telemetry::spawn(admin.serve(admin_listener, shutdown.clone()));
    telemetry::spawn(edge.serve_mesh(mtls));
    tracing::info!(%workload, mtls = %listen_config.mtls, bind = %listen_config.bind, "serving");
    telemetry::spawn(async move {
        client.ready().await;
        drop(waiting);
    });
    let drain = config.drain;
    shutdown.spawn(async move {
        life.draining.cancelled().await;
        life.drain(drain).await;
    });
    shutdown.finish(drain + FLUSH).await;
    workers.stop(FLUSH).await;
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
