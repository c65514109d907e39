//! Unmeshed clients: a port for each imported service port that policy opens to them.
//!
//! The port alone determines the destination. The gateway forwards connections as any workload would, under its own
//! identity, and names the client's pod to the server (ADR 48). It uses its own tunnels, or those of another gateway of the
//! cluster while they are better.

use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::{Duration, Instant};

use admin_api::gateway::{ListenerRow, UnidentifiedRow};
use mesh::model::{ClientLookup, Denial, ServiceName, Unidentified, View};
use mesh::request::{admit_unmeshed_client, needs_client_pod, unmeshed_access_differs};
use parking_lot::{Mutex, MutexGuard};
use proxy::io::listen::{AcceptedConnection, Lifecycle, ListenerLimits, accept};
use proxy::io::stream::AbortableStream as _;
use proxy::outbound::{Outbound, UnmeshedCall};
use proxy::policy::open_flow::{UntilDenied, relevant_changes};
use tokio::net::TcpListener;
use tokio::sync::watch;

use super::identify::Identifier;
use crate::flows::withdrawal::until_withdrawn;
use crate::records::metrics::{Metrics, UnmeshedClientLabels};

/// How long to wait before a port that could not be bound is tried again.
const RETRY: Duration = Duration::from_secs(1);

/// What the listeners need.
pub(crate) struct ListenerContext {
    pub(crate) views: watch::Receiver<Arc<View>>,
    pub(crate) outbound: Outbound,
    pub(crate) identifier: Identifier,
    pub(crate) metrics: Metrics,
    pub(crate) life: Lifecycle,
    /// The address that they bind, the same as HBONE's.
    pub(crate) bind: IpAddr,
    /// The gateway's own name.
    pub(crate) name: String,
}

/// The listeners that are open, or should be.
pub(crate) struct UnmeshedClientListeners {
    context: ListenerContext,
    /// Signals the changes after which open connections are checked again.
    access_changes: watch::Receiver<()>,
    /// Never held across an await.
    open: Mutex<BTreeMap<Key, State>>,
}

/// The service port of a listener. When it changes, it is another listener.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Key {
    port: u16,
    service: ServiceName,
    service_port: u16,
}

enum State {
    Open { address: SocketAddr, life: Lifecycle, unidentified: Option<FailedLookup> },
    Failed { error: String },
}

/// The last connection of a listener whose pod was needed and not found.
struct FailedLookup {
    address: IpAddr,
    why: Unidentified,
    at: Instant,
}

impl FailedLookup {
    fn row(&self) -> UnidentifiedRow {
        let address = self.address.to_string();
        let reason = self.why.as_str().to_owned();
        UnidentifiedRow { address, reason, seconds_ago: self.at.elapsed().as_secs() }
    }
}

impl UnmeshedClientListeners {
    pub(crate) fn new(context: ListenerContext) -> Self {
        let views = context.views.clone();
        let current = move || Arc::clone(&views.borrow());
        let access_changes = relevant_changes(context.views.clone(), current, unmeshed_access_differs);
        Self { context, access_changes, open: Mutex::default() }
    }

    /// Follows the views until draining.
    pub(crate) async fn follow(self: Arc<Self>) {
        let mut views = self.context.views.clone();
        loop {
            let view = views.borrow_and_update().clone();
            let failed = self.reconcile(&view).await;
            tokio::select! {
                changed = views.changed() => if changed.is_err() { return },
                () = tokio::time::sleep(RETRY), if failed => {}
                () = self.context.life.draining.cancelled() => return,
            }
        }
    }

    /// Opens missing listeners and closes those no longer needed; returns whether one failed.
    async fn reconcile(self: &Arc<Self>, view: &View) -> bool {
        let desired = desired_listeners(view);
        let missing: Vec<Key> = {
            let mut open = self.open();
            open.retain(|key, state| {
                let keep = desired.contains(key);
                if let (State::Open { life, .. }, false) = (state, keep) {
                    tracing::info!(port = key.port, service = %key.service, "closed a port for unmeshed clients");
                    life.draining.cancel();
                }
                keep
            });
            let is_open = |key: &&Key| matches!(open.get(key), Some(State::Open { .. }));
            desired.iter().filter(|key| !is_open(key)).cloned().collect()
        };
        let mut failed = false;
        for key in missing {
            let address = telemetry::bind_address(SocketAddr::new(self.context.bind, key.port));
            let state = match TcpListener::bind(address).await {
                Ok(listener) => self.serve(listener, address, &key),
                Err(error) => {
                    failed = true;
                    tracing::warn!(%address, service = %key.service, %error, "cannot bind a port for unmeshed clients");
                    State::Failed { error: error.to_string() }
                }
            };
            self.open().insert(key, state);
        }
        failed
    }

    fn serve(self: &Arc<Self>, listener: TcpListener, address: SocketAddr, key: &Key) -> State {
        tracing::info!(%address, service = %key.service, port = key.service_port, "opened a port for unmeshed clients");
        let process = &self.context.life;
        let life =
            Lifecycle::new(process.draining.child_token(), process.ended.clone()).with_shares(process.shares.clone());
        let own = life.clone();
        let of = Arc::clone(self);
        let key = key.clone();
        process.spawn(async move {
            let limits = ListenerLimits { listener: "unmeshed", ..ListenerLimits::default() };
            let forward = |accepted| {
                let of = Arc::clone(&of);
                let key = key.clone();
                async move { of.forward_connection(accepted, &key).await }
            };
            accept(listener, &limits, &own, forward).await;
            // The process waits for the connections, too.
            own.finished().await;
        });
        State::Open { address, life, unidentified: None }
    }

    async fn forward_connection(&self, accepted: AcceptedConnection, key: &Key) {
        let AcceptedConnection { stream, peer, .. } = accepted;
        let source = SocketAddr::new(peer.ip().to_canonical(), peer.port());
        let client = self.identify(key, source.ip()).await;

        let context = &self.context;
        let view = context.views.borrow().clone();
        let gateway = view.cluster().map_or_else(|| context.name.clone(), |own| format!("{own}/{}", context.name));
        let call = UnmeshedCall { gateway, source, client, service: key.service.clone(), port: key.service_port };
        if let Err(reason) = admit_unmeshed_client(&view, &call.service, call.port, &call.client) {
            stream.abort();
            drop(stream);
            return context.outbound.record_denied_call(&call, reason);
        }
        // Release the view now, because the connection may stay open for days.
        drop(view);

        let denied = self.until_denied(call.clone());
        context.outbound.unmeshed_stream(Box::new(stream), call, denied).await;
    }

    /// Finds the pod of a new connection. A failure is kept for `hubctl check` if access to the service depends on the
    /// pod.
    async fn identify(&self, key: &Key, address: IpAddr) -> ClientLookup {
        let ListenerContext { identifier, metrics, .. } = &self.context;
        let needs_pod = self.needs_pod(key);
        let client = if needs_pod { identifier.wait_for(address).await } else { identifier.if_known(address).await };

        let result = client.as_ref().map_or_else(|why| why.as_str(), |_| "identified");
        metrics.unmeshed_clients.get_or_create(&UnmeshedClientLabels { result }).inc();
        metrics.unidentified_clients.inc_by(u64::from(needs_pod && client.is_err()));
        if let (Err(why), true) = (&client, needs_pod)
            && let Some(State::Open { unidentified, .. }) = self.open().get_mut(key)
        {
            *unidentified = Some(FailedLookup { address, why: *why, at: Instant::now() });
        }
        client
    }

    fn needs_pod(&self, key: &Key) -> bool {
        self.context.views.borrow().services.get(&key.service).is_some_and(|service| needs_client_pod(service))
    }

    /// Resolves when a new connection of the same pod would be denied. Moving the listener to another port does not end
    /// open connections.
    fn until_denied(&self, call: UnmeshedCall) -> UntilDenied {
        let UnmeshedCall { service, port, client, .. } = call;
        let denial =
            move |view: &View| admit_unmeshed_client(view, &service, port, &client).err().map(|_| Denial::Policy);
        until_withdrawn(self.context.views.clone(), self.access_changes.clone(), denial)
    }

    pub(crate) fn context(&self) -> &ListenerContext {
        &self.context
    }

    /// Every listener with its service.
    pub(crate) fn rows(&self) -> Vec<ListenerRow> {
        let row = |(key, state): (&Key, &State)| {
            let row =
                ListenerRow { service: key.service.to_string(), port: key.service_port, ..ListenerRow::default() };
            match state {
                State::Open { address, unidentified, .. } => ListenerRow {
                    address: address.to_string(),
                    state: "open".to_owned(),
                    unidentified: unidentified.as_ref().filter(|_| self.needs_pod(key)).map(FailedLookup::row),
                    ..row
                },
                State::Failed { error } => ListenerRow {
                    address: SocketAddr::new(self.context.bind, key.port).to_string(),
                    state: "failed".to_owned(),
                    error: Some(error.clone()),
                    ..row
                },
            }
        };
        self.open().iter().map(row).collect()
    }

    fn open(&self) -> MutexGuard<'_, BTreeMap<Key, State>> {
        self.open.lock()
    }
}

fn desired_listeners(view: &View) -> Vec<Key> {
    let of = |service: &Arc<mesh::model::Service>| {
        let name = service.name.clone();
        let key = move |(service_port, port): (&u16, &u16)| Key {
            port: *port,
            service: name.clone(),
            service_port: *service_port,
        };
        service.listeners.iter().map(key).collect::<Vec<_>>()
    };
    view.services.values().flat_map(of).collect()
}
