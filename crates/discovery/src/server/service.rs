//! The gRPC service around [`Session`].

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Instant;

use admin_api::agent::{DISCOVERY_LEVEL_MIN, VERSION_MIN};
use api::standby::standby_server;
use api::xds::aggregated_discovery_service_server::{AggregatedDiscoveryService, AggregatedDiscoveryServiceServer};
use api::xds::{DeltaDiscoveryRequest, DeltaDiscoveryResponse};
use grpc_listener::ClientIdentity;
use mesh::model::SpiffeId;
use parking_lot::Mutex;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;
use tonic::{Request, Response, Status, Streaming};

use super::changes::LatestChanges;
use super::outdated::OutdatedClients;
use super::responses::{self, Responses};
use super::session::{MAX_UNKNOWN_TYPES, Session, SyncProgress};
use super::snapshot::{Peer, Snapshot};
use super::standby::StandbyServer;
use crate::kind::Kind;
use crate::types::{Role, announce_level, announced_level, announced_version};

/// The largest request accepted: 20,000 names with their versions fit.
const MAX_MESSAGE: usize = 4 * 1024 * 1024;
/// Responses in flight to one client: each type has at most one unacknowledged.
const IN_FLIGHT: usize = Kind::ALL.len() + MAX_UNKNOWN_TYPES;

/// A connected client, for `/debug/clients`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ClientState {
    /// `<role>~<namespace>/<workload>`.
    pub node: String,
    /// Authenticated by TLS.
    pub identity: String,
    /// The certificate with which it connected, DER.
    pub certificate: Arc<[u8]>,
    /// The client's [protocol level](crate::types::LEVEL).
    pub level: u32,
    /// What it runs, by its own account.
    pub software: Software,
    /// How far it has come with each kind.
    pub progress: BTreeMap<Kind, SyncProgress>,
}

/// The role and the version of a client.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Software {
    /// The role in its node id.
    pub role: Role,
    /// Any text that the client has sent.
    pub version: String,
}

/// The connected clients.
#[derive(Debug, Clone, Default)]
pub struct ConnectedClients {
    clients: Arc<Mutex<BTreeMap<u64, ClientState>>>,
    outdated: Arc<Mutex<OutdatedClients>>,
    next: Arc<std::sync::atomic::AtomicU64>,
}

impl ConnectedClients {
    /// All clients that have a stream now.
    pub fn list(&self) -> Vec<ClientState> {
        self.clients.lock().values().cloned().collect()
    }

    /// How many of the clients run each software.
    pub fn count_by_software(&self) -> BTreeMap<Software, u32> {
        let mut counts = BTreeMap::new();
        for client in self.clients.lock().values() {
            *counts.entry(client.software.clone()).or_default() += 1;
        }
        counts
    }

    /// The node ids of the clients that were rejected lately because of their version.
    pub fn outdated(&self) -> Vec<String> {
        self.outdated.lock().list(Instant::now())
    }

    fn register(&self, certificate: Arc<[u8]>) -> ClientRegistration {
        let id = self.next.fetch_add(1, std::sync::atomic::Ordering::Relaxed);
        ClientRegistration { clients: self.clone(), id, certificate }
    }
}

/// An entry in the list of clients; removed on drop.
struct ClientRegistration {
    clients: ConnectedClients,
    id: u64,
    certificate: Arc<[u8]>,
}

impl ClientRegistration {
    fn update(&self, session: &Session, level: u32, version: &str) {
        let mut clients = self.clients.clients.lock();
        let state = clients.entry(self.id).or_insert_with(|| ClientState {
            node: session.peer().node.to_string(),
            identity: session.peer().identity.to_string(),
            certificate: Arc::clone(&self.certificate),
            level,
            software: Software { role: session.peer().node.role, version: version.to_owned() },
            progress: BTreeMap::new(),
        });
        state.progress.extend(session.progress().iter().map(|(kind, progress)| (*kind, progress.clone())));
    }
}

impl Drop for ClientRegistration {
    fn drop(&mut self) {
        self.clients.clients.lock().remove(&self.id);
    }
}

/// Serves snapshots; `None` means that nothing is known yet and clients wait.
#[derive(Debug, Clone)]
pub struct Server {
    snapshots: watch::Receiver<Option<Arc<Snapshot>>>,
    changes: LatestChanges,
    clients: ConnectedClients,
}

impl Server {
    /// A server of these snapshots.
    pub fn new(snapshots: watch::Receiver<Option<Arc<Snapshot>>>) -> Self {
        Self { snapshots, changes: LatestChanges::default(), clients: ConnectedClients::default() }
    }

    /// The connected clients.
    pub fn clients(&self) -> ConnectedClients {
        self.clients.clone()
    }

    /// The tonic service for standby copies of the same snapshots. Once `draining` is cancelled, it sends changes
    /// without a pause.
    pub fn standby_service(&self, draining: CancellationToken) -> standby_server::StandbyServer<StandbyServer> {
        StandbyServer::start(self.snapshots.clone(), draining)
    }

    /// The tonic service. It needs connections from [`super::accept_mtls`]: without a TLS identity every stream is
    /// rejected.
    pub fn into_service(self) -> AggregatedDiscoveryServiceServer<Self> {
        AggregatedDiscoveryServiceServer::new(self).max_decoding_message_size(MAX_MESSAGE)
    }
}

#[tonic::async_trait]
impl AggregatedDiscoveryService for Server {
    type DeltaAggregatedResourcesStream = Responses<DeltaDiscoveryResponse>;

    async fn delta_aggregated_resources(
        &self,
        request: Request<Streaming<DeltaDiscoveryRequest>>,
    ) -> Result<Response<Self::DeltaAggregatedResourcesStream>, Status> {
        let peer = request.extensions().get::<ClientIdentity>().and_then(|client| client.0.clone());
        let peer = peer.ok_or_else(|| Status::unauthenticated("a client certificate is required"))?;
        let level = announced_level(request.metadata());
        let version = announced_version(request.metadata());
        let (tx, rx) = responses::channel(IN_FLIGHT);
        let stream = ClientStream {
            requests: request.into_inner(),
            responses: tx,
            snapshots: self.snapshots.clone(),
            changes: self.changes.clone(),
            registration: self
                .clients
                .register(peer.chain().first().map(|der| der.as_ref().into()).unwrap_or_default()),
            level,
            version,
        };
        telemetry::spawn(stream.run(peer.id.clone()));
        let mut response = Response::new(rx);
        announce_level(response.metadata_mut());
        Ok(response)
    }
}

/// One client's stream.
struct ClientStream {
    requests: Streaming<DeltaDiscoveryRequest>,
    responses: responses::Sender<DeltaDiscoveryResponse>,
    snapshots: watch::Receiver<Option<Arc<Snapshot>>>,
    changes: LatestChanges,
    registration: ClientRegistration,
    /// The client's [protocol level](crate::types::LEVEL).
    level: u32,
    version: String,
}

impl ClientStream {
    async fn run(mut self, client: SpiffeId) {
        if let Err(status) = self.serve(client).await {
            tracing::warn!(%status, "rejected a discovery stream");
            // The client may be gone already.
            let _gone = self.responses.send(Box::new(Err(status))).await;
        }
    }

    async fn serve(&mut self, client: SpiffeId) -> Result<(), Status> {
        let Some(first) = self.requests.message().await? else { return Ok(()) };
        let node = first.node.as_ref().map(|node| node.id.as_str()).unwrap_or_default();
        let node = node.parse().map_err(|error| Status::invalid_argument(format!("{error}")))?;
        let peer = Peer::admit(client, node).map_err(|error| Status::permission_denied(error.to_string()))?;
        if self.level < DISCOVERY_LEVEL_MIN {
            self.reject_outdated(&peer).await;
            return Ok(());
        }

        let mut session = Session::new(peer);
        handle(&mut session, &first)?;
        self.take_snapshot(&mut session);
        loop {
            while let Some(response) = session.poll_response() {
                // It is never full: there is room for every type. Closed means that the client is gone.
                if self.responses.try_send(Box::new(Ok(response))).is_err() {
                    return Ok(());
                }
            }
            self.registration.update(&session, self.level, &self.version);
            tokio::select! {
                request = self.requests.message() => match request {
                    Ok(Some(request)) => handle(&mut session, &request)?,
                    Ok(None) | Err(_) => return Ok(()),
                },
                changed = self.snapshots.changed() => {
                    if changed.is_err() {
                        return Err(Status::unavailable("the agent is shutting down"));
                    }
                    self.take_snapshot(&mut session);
                }
                () = self.responses.closed() => return Ok(()),
            }
        }
    }

    /// Ends the stream of a client that is too old. The client keeps trying, so only its first attempt is logged.
    async fn reject_outdated(&mut self, peer: &Peer) {
        let why = format!(
            "the proxy is older than {VERSION_MIN}, so this agent does not configure it; hint: upgrade the proxy, or \
             restart its pod"
        );
        let is_first = self.registration.clients.outdated.lock().record(&peer.node, Instant::now());
        if is_first {
            tracing::error!(node = %peer.node, "{why}");
        }

        let _gone = self.responses.send(Box::new(Err(Status::failed_precondition(why)))).await;
    }

    fn take_snapshot(&mut self, session: &mut Session) {
        let Some(snapshot) = self.snapshots.borrow_and_update().clone() else { return };
        match session.snapshot().and_then(|before| self.changes.between(before, &snapshot)) {
            Some(changes) => session.handle_changes(snapshot, &changes),
            None => session.handle_snapshot(snapshot),
        }
    }
}

fn handle(session: &mut Session, request: &DeltaDiscoveryRequest) -> Result<(), Status> {
    match &request.error_detail {
        Some(status) if status.code == 0 => {
            let (node, parts) = (&session.peer().node, &status.message);
            tracing::warn!(
                %node,
                parts,
                "a client does not recognize part of its configuration; hint: upgrade the client"
            );
        }
        Some(error) => {
            tracing::error!(node = %session.peer().node, refused = error.message, "a client rejected a resource");
        }
        None => {}
    }
    session.handle_request(request).map_err(|error| Status::invalid_argument(error.to_string()))
}
