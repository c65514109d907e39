//! The wiring: load what was known, listen, and start the tasks.

mod error;

use std::path::PathBuf;
use std::pin::Pin;
use std::sync::Arc;
use std::time::{Duration, Instant};

use api::agent::certificate_authority_server::CertificateAuthorityServer;
use discovery::keep_alive;
use discovery::server::{Server, Snapshot, accept_anonymous, accept_mtls};
use hub_client::MemberFile;
use identity::{ClusterCa, Credentials, PeerPolicy, TrustBundles};
use mesh::model::{MeshId, TrustDomain};
use mesh::request::HTTP2_BOUNDS;
use telemetry::{Readiness, Registry, Shutdown};
use tokio::net::TcpListener;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

use crate::admin::{DebugState, admin};
use crate::config::{Config, Source};
use crate::exports::reconcile::Exporter;
use crate::exports::signed_exports::SignedExports;
use crate::facts::{self, Importer};
use crate::hub::HubConnector;
use crate::kubernetes::probes::answer_probes;
use crate::kubernetes::start::{AgentState, Cluster, ClusterView};
use crate::leadership::Leadership;
use crate::listeners::PortAllocator;
use crate::metrics::Metrics;
use crate::publish::{Publisher, read_registrations};
use crate::revisions::RevisionAllocator;
use crate::source::{self, Content, ContentSenders, Files};
use crate::trust::authority::{LiveAuthority, store};
use crate::trust::ca::CaService;
use crate::trust::federation::{Federation, FederationContext};
use crate::trust::own_svid;
use crate::trust::peer_trust::PeerTrust;
use crate::trust::revocations;
use crate::trust::rotation::{CaMetrics, Rotator, Site};
use config::{Finding, LocalCluster};
pub use error::RunError;

/// ALPN of gRPC.
const ALPN: &[&[u8]] = &[b"h2"];
/// How long streams may go on after the first signal.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(2);
/// How long the exit waits for the release of the Lease. Without one the Lease expires.
const RELEASE_TIMEOUT: Duration = Duration::from_secs(4);

/// The open listeners.
#[derive(Debug)]
pub struct Listeners {
    /// The listener for delta xDS.
    pub discovery: TcpListener,
    /// The certificate authority.
    pub ca: TcpListener,
    /// Health, metrics and debug.
    pub admin: TcpListener,
    /// The webhooks that add sidecars to pods and validate configuration.
    pub webhook: Option<TcpListener>,
}

/// Runs an agent on the addresses of its configuration until shutdown.
pub async fn run(config: Config, shutdown: Shutdown) -> Result<(), RunError> {
    let listeners = listen(&config).await?;
    let served = Box::pin(serve(config, listeners, shutdown.clone())).await;
    shutdown.end();
    shutdown.wait_idle(RELEASE_TIMEOUT).await;
    served
}

/// Runs an agent on listeners that are open already.
pub async fn serve(config: Config, mut listeners: Listeners, shutdown: Shutdown) -> Result<(), RunError> {
    let registry = Registry::new("agent");
    let metrics = Metrics::register(&registry);
    identity::files::create_private_dir(&config.state_dir()).map_err(RunError::Directory)?;
    let (cluster, starting) =
        match config.source {
            Source::Directory(_) => (None, None),
            Source::Kubernetes => {
                let starting = answer_probes(&listeners.admin, registry.clone())
                    .map_err(|source| RunError::Listen { field: "admin", address: config.listen.admin, source })?;
                let Some(cluster) = sendable(Cluster::open(&config, &shutdown)).await? else { return Ok(()) };
                (Some(cluster), Some(starting))
            }
        };
    let stop = shutdown.draining();
    let leadership = cluster.as_ref().map_or_else(Leadership::sole, Cluster::leadership);
    let mesh_id = mesh_id(&config)?;
    let (authority_tx, authority) =
        watch::channel(Arc::new(store::restore(&config.data_dir, load_ca(&config, &mesh_id)?)?));
    let ca = Arc::clone(&authority.borrow().ca);
    let restored = RestoredState::load(&config, &ca)?;

    let credentials = own_svid::credentials(&authority, config.svid_ttl, &stop).map_err(RunError::Own)?;
    let svid = credentials.watch_svid();

    let (files_tx, files) = watch::channel(Arc::new(restored.files));
    let (local_tx, local) = watch::channel(Arc::clone(&restored.content.local));
    let (content_tx, content) = watch::channel(Arc::new(restored.content));
    let (compiled_tx, compiled) = watch::channel(None);
    let (findings_tx, findings) = watch::channel(Arc::<Vec<Finding>>::default());
    let (in_force_tx, in_force) = watch::channel(Arc::default());
    let (facts_tx, facts) = watch::channel(Arc::new(restored.facts));
    let (signed_exports_tx, signed_exports) = watch::channel(Arc::new(restored.signed_exports));
    let (snapshots_tx, snapshots) = watch::channel(None::<Arc<Snapshot>>);
    let server = Server::new(snapshots.clone());
    let (client, mirror) = (watch::Sender::new(None), watch::Sender::new(None));
    let (trust_tx, trust) = watch::channel(Arc::default());
    let rotator = Rotator {
        trust: trust.clone(),
        cluster: config.cluster.clone(),
        site: Site { data_dir: config.data_dir.clone(), kubernetes: cluster.as_ref().map(Cluster::trust_objects) },
        svid_ttl: config.svid_ttl,
        authority: authority_tx,
        facts: facts.clone(),
        mirror: mirror.subscribe(),
        client: client.subscribe(),
        snapshots: snapshots.clone(),
        clients: server.clients(),
        leadership: leadership.clone(),
        metrics: CaMetrics::register(&registry),
    };
    let debug_state = DebugState {
        files: files.clone(),
        local: local.clone(),
        findings,
        in_force,
        compiled: compiled.clone(),
        signed_exports: signed_exports.clone(),
        facts: facts.clone(),
        snapshots: snapshots.clone(),
        clients: server.clients(),
        objects: cluster.as_ref().map(Cluster::objects),
        leadership: leadership.clone(),
    };

    let senders = ContentSenders { content: content_tx, local: local_tx };
    let trust_domain = ca.trust_domain().clone();
    if let Some(cluster) = &cluster {
        cluster.start_properties(&config.cluster, &mesh_id, &stop);
        let (facts, local) = (facts.clone(), local.clone());
        let state = AgentState { snapshots, in_force: compiled.clone(), facts, signed_exports, local };
        let view = sendable(cluster.start(&config, &authority, state, metrics.clone(), &stop)).await;
        let Some(view) = view else { return Ok(()) };
        let compile = move |view: &ClusterView, current: &Content| view.compile(current, &trust_domain);
        let first = compile(&view.borrow(), &Content::default());
        first.into_iter().for_each(|first| senders.publish(first));
        tokio::spawn(senders.follow(view, compile));
    } else if let Source::Directory(directory) = &config.source {
        tokio::spawn(source::follow(directory.clone(), manifests_path(&config), files_tx, stop.clone()));
        tokio::spawn(senders.follow(files, move |files, current| current.updated(files, &trust_domain)));
    }
    revocations::start(&config.data_dir, &trust_tx, &stop)?;
    let context = FederationContext {
        mesh_id: mesh_id.clone(),
        own: ca.trust_domain().clone(),
        data_dir: config.data_dir.clone(),
        content: content.clone(),
        facts: facts.clone(),
        leadership: leadership.clone(),
        trust: trust_tx,
    };
    let federation = Federation::start(context, &credentials, config.listen.ca.ip(), &stop)?;
    let credentials = revocations::enforcing(&credentials, trust.clone());
    let mut publisher = Publisher {
        trust: trust.clone(),
        mesh_id: mesh_id.clone(),
        cluster: config.cluster.clone(),
        authority: authority.clone(),
        data_dir: config.data_dir.clone(),
        content: content.clone(),
        facts,
        snapshots: snapshots_tx,
        findings: findings_tx,
        compiled: compiled_tx,
        in_force: in_force_tx,
        revisions: restored.revisions,
        listeners: restored.listeners.shared(leadership.clone()),
        metrics: metrics.clone(),
        last: None,
    };
    // The first snapshot is complete before the first client can connect.
    publisher.publish(&read_registrations(&config.data_dir.join("bootstrap")));
    tokio::spawn(publisher.run(stop.clone()));
    let named = local.clone();
    let hub_tasks = HubTasks {
        trust: trust.clone(),
        client,
        mirror,
        svid,
        local,
        content,
        facts: facts_tx,
        signed_exports: signed_exports_tx,
        metrics,
        leadership,
    };
    let hub_answers = hub_tasks.start(&config, &mesh_id, &authority, &stop);
    cluster.iter().for_each(|cluster| cluster.start_serving(hub_answers.clone()));
    tokio::spawn(stop.clone().run_until_cancelled_owned(sendable(rotator.run(Instant::now()))));

    if let (Some(cluster), Some(webhook)) = (&cluster, listeners.webhook.take()) {
        cluster.start_webhook(webhook, &config, &authority, compiled, &stop);
    }
    let authority = CaService::new(authority, &config.data_dir, config.svid_ttl, named).with_revocations(trust.clone());
    let authority = match &cluster {
        Some(cluster) => authority.for_pods(cluster.token_reviewer()),
        None => authority,
    };
    let admin = admin(registry, Readiness::new(), debug_state, trust, federation);
    drop(starting);
    Box::pin(serve_all(listeners, credentials, authority, server, admin, shutdown)).await
}

/// Hides a future's type, whose lifetimes keep the compiler from seeing that it may be sent.
fn sendable<'a, T>(future: impl Future<Output = T> + Send + 'a) -> Pin<Box<dyn Future<Output = T> + Send + 'a>> {
    Box::pin(future)
}

/// The channel ends that the tasks for the hub hold.
struct HubTasks {
    trust: watch::Receiver<Arc<PeerTrust>>,
    client: watch::Sender<Option<hub_client::HubClient>>,
    mirror: watch::Sender<Option<Arc<facts::HubMirror>>>,
    svid: watch::Receiver<Option<Arc<identity::Svid>>>,
    content: watch::Receiver<Arc<Content>>,
    local: watch::Receiver<Arc<LocalCluster>>,
    facts: watch::Sender<Arc<facts::RemoteFacts>>,
    signed_exports: watch::Sender<Arc<SignedExports>>,
    metrics: Metrics,
    leadership: Leadership,
}

impl HubTasks {
    /// Starts what talks to the hub and what reads it. Returns whether the hub answers.
    fn start(
        self,
        config: &Config,
        mesh_id: &MeshId,
        authority: &LiveAuthority,
        stop: &CancellationToken,
    ) -> watch::Receiver<bool> {
        let (answers_tx, answers) = watch::channel(false);
        let (client, mirror) = (self.client.subscribe(), self.mirror.subscribe());
        let importer = Importer {
            own: config.cluster.clone(),
            own_trust_domain: authority.borrow().ca.trust_domain().clone(),
            hub_trust_domain: TrustDomain::of_hub(mesh_id),
            acceptance: config.acceptance,
            trust: self.trust.clone(),
            data_dir: config.data_dir.clone(),
            mirror: mirror.clone(),
            facts: self.facts,
            metrics: self.metrics.clone(),
            leadership: self.leadership.clone(),
        };
        tokio::spawn(importer.run(stop.clone()));
        let exporter = Exporter {
            cluster: config.cluster.clone(),
            authority: authority.clone(),
            content: self.content,
            group_labels: config.group_labels.clone(),
            trust: self.trust,
            local: self.local,
            mirror,
            client,
            signed_exports: self.signed_exports,
            metrics: self.metrics.clone(),
            leadership: self.leadership.clone(),
        };
        tokio::spawn(exporter.run(stop.clone()));
        let connector = HubConnector {
            data_dir: config.data_dir.clone(),
            svid: self.svid,
            client: self.client,
            mirror: self.mirror,
            answers: answers_tx,
            metrics: self.metrics,
            leadership: self.leadership,
            shutdown: stop.clone(),
        };
        tokio::spawn(connector.run());
        answers
    }
}

/// What was known when the agent last ran, and the directory as it is now.
struct RestoredState {
    files: Files,
    content: Content,
    facts: facts::RemoteFacts,
    signed_exports: SignedExports,
    revisions: RevisionAllocator,
    listeners: PortAllocator,
}

impl RestoredState {
    fn load(config: &Config, ca: &ClusterCa) -> Result<Self, RunError> {
        let path = manifests_path(config);
        let restored = source::restore(&path)?;
        let files = match &config.source {
            Source::Directory(directory) => source::poll(directory, &path, &restored).unwrap_or(restored),
            Source::Kubernetes => restored,
        };
        Ok(Self {
            content: Content { gateways: config.gateways.clone(), ..Content::of(&files, ca.trust_domain()) },
            files,
            facts: facts::load(&config.data_dir)?,
            signed_exports: SignedExports::load(&config.state_dir().join("exports.json"), config.cluster.clone())?,
            revisions: match config.source {
                Source::Directory(_) => RevisionAllocator::load(&config.state_dir().join("revision.json"))?,
                Source::Kubernetes => RevisionAllocator::ByClock { last: 0 },
            },
            listeners: PortAllocator::load(&config.state_dir().join("listeners.json"))?,
        })
    }
}

fn manifests_path(config: &Config) -> PathBuf {
    config.state_dir().join("manifests.json")
}

/// The CA that joining created, perhaps for another trust domain than the default one, or a new one.
fn load_ca(config: &Config, mesh_id: &MeshId) -> Result<ClusterCa, RunError> {
    let directory = config.data_dir.join("ca");
    if directory.join("ca.crt").exists() {
        return ClusterCa::load(&directory).map_err(RunError::Ca);
    }
    ClusterCa::of_cluster(&config.data_dir, &TrustDomain::of_cluster(&config.cluster, mesh_id)).map_err(RunError::Ca)
}

/// The mesh of the configuration, else the one that the cluster joined.
fn mesh_id(config: &Config) -> Result<MeshId, RunError> {
    match &config.mesh_id {
        Some(mesh_id) => Ok(mesh_id.clone()),
        None => Ok(MemberFile::load(&config.data_dir).map_err(RunError::NoMember)?.mesh_id),
    }
}

async fn listen(config: &Config) -> Result<Listeners, RunError> {
    let open = |field, address| async move {
        let bound = telemetry::listen(address).await;
        bound.map_err(|source| RunError::Listen { field, address, source })
    };
    let discovery = open("discovery", config.listen.discovery).await?;
    if let Err(error) = keep_alive::set_tcp_keep_alive(&discovery) {
        tracing::warn!(%error, "cannot enable TCP keep-alive on the discovery listener");
    }
    Ok(Listeners {
        discovery,
        ca: open("ca", config.listen.ca).await?,
        admin: open("admin", config.listen.admin).await?,
        webhook: match config.listen.webhook {
            Some(address) => Some(open("webhook", address).await?),
            None => None,
        },
    })
}

async fn serve_all(
    listeners: Listeners,
    credentials: Credentials,
    authority: CaService,
    server: Server,
    admin: telemetry::Admin,
    shutdown: Shutdown,
) -> Result<(), RunError> {
    let Some(own) = credentials.svid() else { return Ok(()) };
    let peers = PeerPolicy::trust_domain(own.id().trust_domain().clone());
    let mutual = credentials.server_config(peers, ALPN).map_err(RunError::Tls)?;
    // Without roots after it: the chain may be full of cross-certificates.
    let open = Credentials::new(credentials.watch_svid(), watch::channel(Arc::new(TrustBundles::new())).1);
    let open = open.server_config_without_client_cert(ALPN).map_err(RunError::Tls)?;
    let draining = shutdown.draining();
    let standby = server.standby_service(draining.clone());
    let discovery = grpc_server().add_service(standby).add_service(server.into_service()).serve_with_incoming_shutdown(
        accept_mtls(listeners.discovery, mutual, credentials, draining.clone()),
        draining.clone().cancelled_owned(),
    );
    let ca = grpc_server()
        .timeout(Duration::from_secs(10))
        .add_service(CertificateAuthorityServer::new(authority).max_decoding_message_size(64 * 1024))
        .serve_with_incoming_shutdown(
            accept_anonymous(listeners.ca, open, draining.clone()),
            draining.clone().cancelled_owned(),
        );
    tracing::info!("serving");
    let finish = async {
        shutdown.draining().cancelled().await;
        tokio::time::sleep(DRAIN_TIMEOUT).await;
        shutdown.end();
    };
    tokio::select! {
        served = async { tokio::join!(discovery, ca) } => {
            served.0.map_err(|error| RunError::Serve("discovery", error))?;
            served.1.map_err(|error| RunError::Serve("ca", error))?;
        }
        served = admin.serve(listeners.admin, shutdown.clone()) => served.map_err(RunError::Admin)?,
        () = finish => {}
    }
    shutdown.end();
    Ok(())
}

/// A gRPC server with the limits of all listeners.
fn grpc_server() -> tonic::transport::Server {
    tonic::transport::Server::builder()
        .http2_keepalive_interval(Some(keep_alive::PING_INTERVAL))
        .http2_keepalive_timeout(Some(keep_alive::PING_TIMEOUT))
        .max_concurrent_streams(16)
        .http2_max_header_list_size(HTTP2_BOUNDS.header_list)
        .http2_max_pending_accept_reset_streams(Some(HTTP2_BOUNDS.pending_accept_resets))
        .http2_max_local_error_reset_streams(Some(HTTP2_BOUNDS.local_error_resets))
}
