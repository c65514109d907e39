//! The wiring: load what was known, listen, and start the tasks.

use std::path::PathBuf;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use api::agent::certificate_authority_server::CertificateAuthorityServer;
use discovery::server::{Server, Snapshot, accept_anonymous, accept_mtls};
use hub_client::{MemberFile, MemberFileError};
use identity::{CaError, ClusterCa, Credentials, PeerPolicy, TrustBundles};
use mesh::model::{MeshId, MeshInfo, TrustDomain};
use mesh::request::HTTP2_BOUNDS;
use telemetry::{Readiness, Registry, Shutdown};
use tokio::net::TcpListener;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

use crate::admin::{DebugState, admin};
use crate::ca::CaService;
use crate::config::{Config, Source};
use crate::exports::reconcile::Exporter;
use crate::exports::signed_exports::SignedExports;
use crate::facts::{self, Importer};
use crate::hub::HubConnector;
use crate::kubernetes::probes::answer_probes;
use crate::kubernetes::start::{AgentState, Cluster, ClusterError, ClusterView};
use crate::leadership::Leadership;
use crate::listeners::PortAllocator;
use crate::metrics::Metrics;
use crate::own_svid;
use crate::publish::{Publisher, read_registrations};
use crate::revisions::RevisionAllocator;
use crate::source::{self, Content, ContentSenders, Files};
use crate::state::StateError;
use config::{Finding, LocalCluster};

/// ALPN of gRPC.
const ALPN: &[&[u8]] = &[b"h2"];
/// How long streams may go on after the first signal.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(2);
/// How long the exit waits for the release of the Lease. Without one the Lease expires.
const RELEASE_TIMEOUT: Duration = Duration::from_secs(4);
/// An idle client that vanished silently is noticed after two of these.
const KEEP_ALIVE: Duration = Duration::from_secs(5);

/// Why an agent cannot run.
#[derive(Debug, thiserror::Error)]
pub enum RunError {
    /// A directory cannot be made.
    #[error("the data directory cannot be used")]
    Directory(#[source] identity::files::FileError),
    /// The agent cannot work in its Kubernetes cluster.
    #[error("the cluster cannot be used")]
    Cluster(#[from] ClusterError),
    /// Neither the configuration names the mesh, nor has the cluster joined one.
    #[error("the mesh is not known: the cluster has not joined one")]
    NoMember(#[source] MemberFileError),
    /// The CA cannot be loaded or made.
    #[error("the cluster's CA cannot be used")]
    Ca(#[source] CaError),
    /// The agent cannot issue its own SVID.
    #[error("the agent cannot issue its own certificate")]
    Own(#[source] identity::IssueError),
    /// The CA's root is no bundle.
    #[error("the CA's root cannot be used")]
    Bundle(#[source] identity::BundleError),
    /// The last-good state cannot be used.
    #[error("the last-good state cannot be used")]
    State(#[from] StateError),
    /// A listener cannot be opened.
    #[error("field `listen.{field}`: cannot listen on {address}\nhint: is another agent running there?")]
    Listen {
        /// Which listener.
        field: &'static str,
        /// Its address.
        address: std::net::SocketAddr,
        /// The system's error.
        source: std::io::Error,
    },
    /// TLS cannot be set up.
    #[error("TLS cannot be set up")]
    Tls(#[source] identity::TlsConfigError),
    /// A listener failed.
    #[error("the listener `{0}` failed")]
    Serve(&'static str, #[source] tonic::transport::Error),
    /// The admin listener failed.
    #[error("the listener `admin` failed")]
    Admin(#[source] telemetry::AdminError),
}

/// The open listeners.
#[derive(Debug)]
pub struct Listeners {
    /// Delta discovery.
    pub discovery: TcpListener,
    /// The certificate authority.
    pub ca: TcpListener,
    /// Health, metrics and debug.
    pub admin: TcpListener,
    /// The webhook that adds sidecars to pods.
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
    let ca = Arc::new(load_ca(&config, &mesh_id)?);
    let restored = RestoredState::load(&config, &ca)?;

    let (svid_tx, svid) = watch::channel(Some(Arc::new(own_svid::issue(&ca, config.svid_ttl).map_err(RunError::Own)?)));
    // A bundle's serial only matters to importers, which read it from the signed fact.
    let bundle = ca.bundle(hub_client::FIRST_BUNDLE_SERIAL).map_err(RunError::Bundle)?;
    let (_bundles_tx, bundles) = watch::channel(Arc::new(TrustBundles::from(bundle)));
    let credentials = Credentials::new(svid.clone(), bundles);
    tokio::spawn(own_svid::rotate(Arc::clone(&ca), config.svid_ttl, svid_tx, shutdown.draining()));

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
        let (facts, local) = (facts.clone(), local.clone());
        let state = AgentState { snapshots, in_force: compiled, facts, signed_exports, local };
        let view = sendable(cluster.start(&config, &ca, state, metrics.clone(), &stop)).await;
        let Some(view) = view else { return Ok(()) };
        let compile = move |view: &ClusterView, current: &Content| view.compile(current, &trust_domain);
        let first = compile(&view.borrow(), &Content::default());
        first.into_iter().for_each(|first| senders.publish(first));
        tokio::spawn(senders.follow(view, compile));
    } else if let Source::Directory(directory) = &config.source {
        tokio::spawn(source::follow(directory.clone(), manifests_path(&config), files_tx, stop.clone()));
        tokio::spawn(senders.follow(files, move |files, current| current.updated(files, &trust_domain)));
    }
    let mut publisher = Publisher {
        mesh: mesh_info(&config, mesh_id.clone(), &ca),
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
    let hub_tasks =
        HubTasks { svid, local, content, facts: facts_tx, signed_exports: signed_exports_tx, metrics, leadership };
    hub_tasks.start(&config, &mesh_id, &ca, &stop);

    if let (Some(cluster), Some(webhook)) = (&cluster, listeners.webhook.take()) {
        cluster.start_webhook(webhook, &ca, &stop);
    }
    let authority = CaService::new(ca, &config.data_dir, config.svid_ttl, named);
    let authority = match &cluster {
        Some(cluster) => authority.for_pods(cluster.token_reviewer()),
        None => authority,
    };
    let admin = admin(registry, Readiness::new(), debug_state);
    drop(starting);
    Box::pin(serve_all(listeners, credentials, authority, server, admin, shutdown)).await
}

/// Hides a future's type, whose lifetimes keep the compiler from seeing that it may be sent.
fn sendable<'a, T>(future: impl Future<Output = T> + Send + 'a) -> Pin<Box<dyn Future<Output = T> + Send + 'a>> {
    Box::pin(future)
}

/// The channel ends that the tasks for the hub hold.
struct HubTasks {
    svid: watch::Receiver<Option<Arc<identity::Svid>>>,
    content: watch::Receiver<Arc<Content>>,
    local: watch::Receiver<Arc<LocalCluster>>,
    facts: watch::Sender<Arc<facts::RemoteFacts>>,
    signed_exports: watch::Sender<Arc<SignedExports>>,
    metrics: Metrics,
    leadership: Leadership,
}

impl HubTasks {
    /// Starts what talks to the hub and what reads it.
    fn start(self, config: &Config, mesh_id: &MeshId, ca: &Arc<ClusterCa>, stop: &CancellationToken) {
        let (client_tx, client) = watch::channel(None);
        let (mirror_tx, mirror) = watch::channel(None);
        let importer = Importer {
            own: config.cluster.clone(),
            own_trust_domain: ca.trust_domain().clone(),
            hub_trust_domain: TrustDomain::of_hub(mesh_id),
            acceptance: config.acceptance,
            data_dir: config.data_dir.clone(),
            mirror: mirror.clone(),
            facts: self.facts,
            metrics: self.metrics.clone(),
            leadership: self.leadership.clone(),
        };
        tokio::spawn(importer.run(stop.clone()));
        let exporter = Exporter {
            cluster: config.cluster.clone(),
            ca: Arc::clone(ca),
            content: self.content,
            group_labels: config.group_labels.clone(),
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
            client: client_tx,
            mirror: mirror_tx,
            metrics: self.metrics,
            leadership: self.leadership,
            shutdown: stop.clone(),
        };
        tokio::spawn(connector.run());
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
    ClusterCa::load_or_create(&directory, &TrustDomain::of_cluster(&config.cluster, mesh_id)).map_err(RunError::Ca)
}

/// The mesh of the configuration, else the one that the cluster joined.
fn mesh_id(config: &Config) -> Result<MeshId, RunError> {
    match &config.mesh_id {
        Some(mesh_id) => Ok(mesh_id.clone()),
        None => Ok(MemberFile::load(&config.data_dir).map_err(RunError::NoMember)?.mesh_id),
    }
}

fn mesh_info(config: &Config, mesh_id: MeshId, ca: &ClusterCa) -> MeshInfo {
    MeshInfo {
        mesh_id,
        cluster: config.cluster.clone(),
        trust_domain: ca.trust_domain().clone(),
        roots: vec![ca.root_der().as_ref().to_vec()],
        bundle_serial: hub_client::FIRST_BUNDLE_SERIAL,
    }
}

async fn listen(config: &Config) -> Result<Listeners, RunError> {
    let open = |field, address| async move {
        let bound = telemetry::bind_with_retry(address, || TcpListener::bind(address)).await;
        bound.map_err(|source| RunError::Listen { field, address, source })
    };
    Ok(Listeners {
        discovery: open("discovery", config.listen.discovery).await?,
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
    let open = credentials.server_config_without_client_cert(ALPN).map_err(RunError::Tls)?;
    let draining = shutdown.draining();
    let discovery = grpc_server().add_service(server.into_service()).serve_with_incoming_shutdown(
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
        .http2_keepalive_interval(Some(KEEP_ALIVE))
        .http2_keepalive_timeout(Some(KEEP_ALIVE))
        .max_concurrent_streams(16)
        .http2_max_header_list_size(HTTP2_BOUNDS.header_list)
        .http2_max_pending_accept_reset_streams(Some(HTTP2_BOUNDS.pending_accept_resets))
        .http2_max_local_error_reset_streams(Some(HTTP2_BOUNDS.local_error_resets))
}
