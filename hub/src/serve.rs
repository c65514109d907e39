//! Assembles a node, runs it, and shuts it down.

mod admin;
mod listeners;
mod revoked;

use std::sync::Arc;
use std::time::Duration;

use anyhow::Context as _;
use api::hub::hub_backup_server::HubBackupServer;
use api::hub::hub_decisions_server::HubDecisionsServer;
use api::hub::hub_peer_server::HubPeerServer;
use api::hub::hub_renewals_server::HubRenewalsServer;
use api::hub::hub_reports_server::HubReportsServer;
use api::hub::hub_server::HubServer;
use api::hub::join_decisions_server::JoinDecisionsServer;
use api::hub::join_server::JoinServer;
use hub_state::Role;
use mesh::model::TrustDomain;
use mesh::request::HTTP2_BOUNDS;
use telemetry::{Readiness, Registry, Shutdown};
use tokio::net::TcpListener;
use tokio_util::sync::CancellationToken;
use tonic::service::Interceptor;
use tonic::service::interceptor::InterceptedService;
use tonic::transport::Server;
use tonic::{Request, Status};

use crate::api::HubService;
use crate::backup::BackupService;
use crate::config::Config;
use crate::consensus::Consensus;
use crate::decisions::DecisionService;
use crate::disk::Disk;
use crate::environment::Machine;
use crate::join::{JoinEntries, JoinService};
use crate::mesh_file::MeshService;
use crate::metrics::Metrics;
use crate::node::{Inner, Node};
use crate::peer::{self, PeerChannels};
use crate::peer_service::PeerService;
use crate::restore;
use crate::streams::{RenewalService, ReportService};
use crate::succession::{self, Superseded};
use crate::trust::{CertificateService, CredentialService, NodeTrust};

/// How long open calls may take after the drain began.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(3);
/// The largest message from a client: a transaction.
const CLIENT_MESSAGE_MAX: usize = 8 * 1024 * 1024;
/// The largest renewal on a stream, which keeps it. It names each member that the agent's gateways reach.
const RENEWAL_MAX: usize = 1024 * 1024;
/// The largest message on the join listener.
const ANONYMOUS_MESSAGE_MAX: usize = 256 * 1024;
/// The largest message to a client: a snapshot of what it sees.
const CLIENT_RESPONSE_MAX: usize = 64 * 1024 * 1024;
const STREAMS_PER_CONNECTION: u32 = 256;
const KEEP_ALIVE: Duration = Duration::from_secs(10);

/// Bound listeners; tests bind them to ephemeral ports before the members' addresses are written down.
#[derive(Debug)]
pub struct Listeners {
    /// Mutual TLS: `Hub` and `HubPeer`.
    pub api: TcpListener,
    /// TLS: `Join` and `JoinDecisions` only.
    pub join: TcpListener,
    /// The admin listener (plain HTTP).
    pub admin: TcpListener,
}

/// Runs a node on the addresses of its configuration until a signal stops it.
///
/// This is not `async`, because the crate that awaits a future compiles it: the binary would compile the node again.
pub fn run(config: Config) -> anyhow::Result<()> {
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(2)
        .enable_all()
        .build()
        .context("cannot start the async runtime")?;
    runtime.block_on(async {
        let shutdown = Shutdown::on_signals().context("cannot install signal handlers")?;
        listen_and_serve(config, shutdown).await
    })
}

async fn listen_and_serve(config: Config, shutdown: Shutdown) -> anyhow::Result<()> {
    let bind = async |name: &str, address| {
        let bound = telemetry::listen(address).await;
        bound.with_context(|| format!("listen.{name}: cannot listen on {address}"))
    };
    let listeners = Listeners {
        api: bind("api", config.listen_api).await?,
        join: bind("join", config.listen_join).await?,
        admin: bind("admin", config.listen_admin).await?,
    };
    serve(config, listeners, shutdown).await
}

/// Serves on bound listeners until the shutdown; when this returns, all files are released.
pub async fn serve(config: Config, listeners: Listeners, shutdown: Shutdown) -> anyhow::Result<()> {
    identity::install_crypto();
    let registry = Registry::new("hub");
    let readiness = Readiness::new();
    let no_leader = readiness.block("no leader is known");
    let metrics = Metrics::register(&registry);

    NodeTrust::check_files(&config)?;
    succession::check_not_superseded(&config.data_dir)?;
    let disk = Disk::new(config.node_id, &config.data_dir, metrics.clone());
    let for_storage = config.clone();
    let opened = tokio::task::spawn_blocking(move || restore::open_storage(&for_storage)).await??;
    metrics.rebuilds.inc_by(u64::from(opened.rebuild_reason.is_some()));

    let trust = NodeTrust::load(&config, opened.state_machine.replica(), &registry)?;
    let credentials = trust.credentials();
    let transport = PeerChannels::new(credentials.clone(), TrustDomain::of_hub(&config.mesh_id))?;
    let consensus =
        Consensus::start(config.consensus(), opened, transport, Arc::new(Machine(disk)), metrics.clone()).await?;
    let node = Node { inner: Arc::new(Inner { mesh: config.mesh_id.clone(), consensus, credentials, metrics }) };

    let background = CancellationToken::new();
    telemetry::spawn(background.clone().run_until_cancelled_owned(Arc::clone(&trust).run(node.clone())));
    telemetry::spawn(background.clone().run_until_cancelled_owned(crate::address_sweeps::run(node.clone())));
    telemetry::spawn(
        background.clone().run_until_cancelled_owned(Box::pin(crate::cluster_profiles::run(node.clone()))),
    );
    telemetry::spawn(admin::update_gauges(node.clone(), background.clone()));
    // Open admin connections outlive the listeners, so the guard must outlive a node that fails before it has a leader.
    let mut no_leader = Some(no_leader);
    let become_ready = async {
        if node.raft().server_metrics().wait_for(|metrics| metrics.current_leader.is_some()).await.is_ok() {
            drop(no_leader.take());
        }
        std::future::pending().await
    };

    // On the heap: the servers' futures are large, and this one is awaited by whoever runs a node.
    let serving = Box::pin(serve_listeners(&config, listeners, &node, &trust, (registry, readiness), &shutdown));
    let served = tokio::select! {
        served = serving => served,
        never = become_ready => never,
    };
    background.cancel();
    node.consensus().stop().await;
    if let Some(superseded) = served.as_ref().err().and_then(anyhow::Error::downcast_ref::<Superseded>) {
        superseded.record(&config.data_dir);
    }
    shutdown.end();
    served
}

async fn serve_listeners(
    config: &Config,
    listeners: Listeners,
    node: &Node,
    trust: &Arc<NodeTrust>,
    (registry, readiness): (Registry, Readiness),
    shutdown: &Shutdown,
) -> anyhow::Result<()> {
    let draining = shutdown.draining();
    let api = listeners::accept_api(node, listeners.api, &draining)?;
    let join = listeners::accept_join(node, listeners.join, &draining)?;
    let feed = crate::watch::Feed::start(node.replica().clone(), draining.clone());
    let hub = Arc::new(HubService { node: node.clone(), feed, trust: Arc::clone(trust), draining: draining.clone() });
    let certificates = CertificateService::new(node.clone(), Arc::clone(trust));
    let renewals = RenewalService(Arc::clone(&hub));
    let reports = ReportService { certificates: Arc::clone(&certificates), draining: draining.clone() };
    let decisions = DecisionService::start(node.clone(), Arc::clone(trust), draining.clone());
    let entries = Arc::new(JoinEntries::new(&config.joins));
    // Dropping the set ends the task.
    let mut refreshing = tokio::task::JoinSet::new();
    refreshing.spawn(Arc::clone(&entries).run(node.clone()));
    let mesh_service = MeshService::server(node.clone(), Arc::clone(&entries));
    let join_service = JoinService { node: node.clone(), trust: Arc::clone(trust), entries };
    let admin = admin::admin(node, registry, readiness)
        .with_debug_clients(telemetry::DebugClients::localhost_and(&config.debug_from));
    tracing::info!(node = config.node_id, mesh = %config.mesh_id, "the hub node is serving");

    let api = server()
        .add_service(InterceptedService::new(
            HubServer::from_arc(hub)
                .max_decoding_message_size(CLIENT_MESSAGE_MAX)
                .max_encoding_message_size(CLIENT_RESPONSE_MAX),
            require_role(node, trust, |role| matches!(role, Role::Operator | Role::Agent(_))),
        ))
        .add_service(InterceptedService::new(
            HubDecisionsServer::new(decisions.clone()),
            require_role(node, trust, |role| matches!(role, Role::Operator | Role::Agent(_))),
        ))
        .add_service(InterceptedService::new(
            HubRenewalsServer::new(renewals).max_decoding_message_size(RENEWAL_MAX),
            require_role(node, trust, |role| matches!(role, Role::Agent(_))),
        ))
        .add_service(InterceptedService::new(
            HubReportsServer::new(reports).max_decoding_message_size(CertificateService::REQUEST_MAX),
            require_role(node, trust, |role| matches!(role, Role::Agent(_))),
        ))
        .add_service(InterceptedService::new(
            HubBackupServer::new(BackupService { node: node.clone() }),
            require_role(node, trust, |role| *role == Role::Operator),
        ))
        .add_service(InterceptedService::new(
            HubPeerServer::new(PeerService { node: node.clone() })
                .max_decoding_message_size(peer::MESSAGE_MAX)
                .max_encoding_message_size(peer::MESSAGE_MAX),
            require_role(node, trust, |role| *role == Role::Hub),
        ))
        .add_service(InterceptedService::new(certificates.server(), require_role(node, trust, |_| true)))
        .add_service(InterceptedService::new(
            CredentialService::server(join_service.clone()),
            require_role(node, trust, |role| *role == Role::Operator),
        ))
        .add_service(InterceptedService::new(mesh_service, require_role(node, trust, |role| *role == Role::Operator)))
        .serve_with_incoming_shutdown(api, draining.clone().cancelled_owned());
    let join = server()
        .add_service(JoinServer::new(join_service).max_decoding_message_size(ANONYMOUS_MESSAGE_MAX))
        .add_service(JoinDecisionsServer::new(decisions).max_decoding_message_size(ANONYMOUS_MESSAGE_MAX))
        .serve_with_incoming_shutdown(join, draining.clone().cancelled_owned());
    let admin = telemetry::spawn(admin.serve(listeners.admin, shutdown.clone()));
    let overdue = async {
        draining.cancelled().await;
        tokio::select! {
            () = tokio::time::sleep(DRAIN_TIMEOUT) => {}
            () = async { shutdown.ended().cancelled().await } => {}
        }
    };
    let result = tokio::select! {
        served = async { tokio::try_join!(api, join) } => served.map(|_| ()).context("a listener failed"),
        () = overdue => Ok(()),
        error = node.consensus().run() => Err(error),
    };
    admin.abort();
    result
}

/// Rejects callers whose role may call nothing in a service, before their message is read. Each RPC then checks what
/// the role may do.
fn require_role(
    node: &Node,
    trust: &Arc<NodeTrust>,
    admits: fn(&Role) -> bool,
) -> impl Interceptor + Clone + Send + Sync + 'static {
    let (node, trust) = (node.clone(), Arc::clone(trust));
    move |request: Request<()>| match admits(&node.role_of(&request)?) {
        true => {
            trust.observe_caller(&request);
            Ok(request)
        }
        false => Err(Status::permission_denied("the caller's role is not allowed to use this service")),
    }
}

fn server() -> Server {
    Server::builder()
        .max_concurrent_streams(STREAMS_PER_CONNECTION)
        .http2_keepalive_interval(Some(KEEP_ALIVE))
        .http2_keepalive_timeout(Some(KEEP_ALIVE))
        .http2_max_header_list_size(HTTP2_BOUNDS.header_list)
        .http2_max_pending_accept_reset_streams(Some(HTTP2_BOUNDS.pending_accept_resets))
        .http2_max_local_error_reset_streams(Some(HTTP2_BOUNDS.local_error_resets))
}
