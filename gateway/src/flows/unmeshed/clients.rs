//! Unmeshed clients: a port for each imported service port that policy opens to them.
//!
//! The port alone determines the destination. The gateway forwards connections as any workload would, under its own
//! identity, through an HBONE connection to itself or another gateway of the cluster; the server sees the gateway.

use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use admin_api::gateway::ListenerRow;
use mesh::model::{Denial, ServiceName, View};
use proxy::io::listen::{AcceptedConnection, Lifecycle, ListenerLimits, accept};
use proxy::outbound::{OriginalDestination, Outbound};
use proxy::policy::open_flow::UntilDenied;
use tokio::net::TcpListener;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

use crate::flows::withdrawal::until_withdrawn;

/// How long to wait before a port that could not be bound is tried again.
const RETRY: Duration = Duration::from_secs(1);

/// What the listeners need.
pub(crate) struct ListenerContext {
    pub(crate) views: watch::Receiver<Arc<View>>,
    pub(crate) outbound: Outbound,
    pub(crate) life: Lifecycle,
    /// The address that they bind, the same as HBONE's.
    pub(crate) bind: IpAddr,
    /// The gateway's own name.
    pub(crate) name: String,
}

/// The listeners that are open, or should be.
pub(crate) struct UnmeshedClientListeners {
    context: ListenerContext,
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
    Open { address: SocketAddr, life: Lifecycle },
    Failed { error: String },
}

impl UnmeshedClientListeners {
    pub(crate) fn new(context: ListenerContext) -> Self {
        Self { context, open: Mutex::default() }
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
                let closed = own.draining.clone();
                async move { of.forward_connection(accepted, &key, of.until_denied(&key, closed)).await }
            };
            accept(listener, &limits, &own, forward).await;
            // The process waits for the connections, too.
            own.finished().await;
        });
        State::Open { address, life }
    }

    /// Resolves when the service port has no listener. One that only moved to another port ends no connection.
    fn until_denied(&self, key: &Key, listener_closed: CancellationToken) -> UntilDenied {
        let views = self.context.views.clone();
        let Key { service, service_port, .. } = key.clone();
        let denial = move |view: &View| {
            let is_open = view.services.get(&service).is_some_and(|known| known.listeners.contains_key(&service_port));
            (!is_open).then_some(Denial::Policy)
        };
        Box::pin(async move {
            listener_closed.cancelled().await;
            until_withdrawn(views.clone(), views, denial).await
        })
    }

    async fn forward_connection(&self, accepted: AcceptedConnection, key: &Key, denied: UntilDenied) {
        let AcceptedConnection { stream, peer, .. } = accepted;
        let context = &self.context;
        let view = context.views.borrow().clone();
        let gateway = view.cluster().map_or_else(|| context.name.clone(), |own| format!("{own}/{}", context.name));
        let destination = OriginalDestination {
            host: key.service.clusterset_host(),
            port: key.service_port,
            source: Some(SocketAddr::new(peer.ip().to_canonical(), peer.port())),
            transparent: false,
            udp: false,
        };
        context.outbound.unmeshed_stream(Box::new(stream), destination, &gateway, denied).await;
    }

    /// Every listener with its service.
    pub(crate) fn rows(&self) -> Vec<ListenerRow> {
        let row = |(key, state): (&Key, &State)| {
            let (address, state, error) = match state {
                State::Open { address, .. } => (*address, "open", None),
                State::Failed { error } => {
                    (SocketAddr::new(self.context.bind, key.port), "failed", Some(error.clone()))
                }
            };
            let service = key.service.to_string();
            let port = key.service_port;
            ListenerRow { service, port, address: address.to_string(), state: state.to_owned(), error }
        };
        self.open().iter().map(row).collect()
    }

    fn open(&self) -> MutexGuard<'_, BTreeMap<Key, State>> {
        self.open.lock().unwrap_or_else(PoisonError::into_inner)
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
