//! The ports of a gateway: opened and closed as its configuration says, while it runs.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::{Arc, PoisonError};
use std::time::Duration;

use admin_api::edge::{ListenerRow, ServerRow};
use mesh::model::{Listener, View};
use proxy::io::listen::{Lifecycle, accept};
use telemetry::ReadyBlock;
use tokio::net::TcpListener;
use tokio::sync::watch;

use super::Edge;

/// How long to wait before a port that could not be bound is tried again.
const RETRY: Duration = Duration::from_secs(1);

/// Listeners by the address that they bind and the port that Gateways name.
pub(super) type Listeners = BTreeMap<(SocketAddr, u16), State>;

/// One listener.
pub(super) enum State {
    /// The listener is accepting connections.
    Open {
        /// The bound address; port 0 of the configuration becomes a free port.
        address: SocketAddr,
        /// Ends with the listener.
        life: Lifecycle,
    },
    /// It cannot be bound; tried again and again.
    Failed {
        /// Why the port could not be bound.
        error: String,
        /// Blocks readiness until it is bound.
        _unready: ReadyBlock,
    },
}

impl Edge {
    /// Follows the views until draining.
    pub(super) async fn follow(self: Arc<Self>, mut views: watch::Receiver<Arc<View>>) {
        loop {
            let view = views.borrow_and_update().clone();
            let failed = self.reconcile(&view).await;
            tokio::select! {
                changed = views.changed() => if changed.is_err() && !failed { return },
                () = tokio::time::sleep(RETRY), if failed => {}
                () = self.life.draining.cancelled() => return,
            }
        }
    }

    /// Opens missing listeners and removes those no longer needed; returns whether one failed.
    async fn reconcile(self: &Arc<Self>, view: &View) -> bool {
        let desired = self.desired_listeners(view);
        let missing: Vec<_> = {
            let mut listeners = self.listeners.lock().unwrap_or_else(PoisonError::into_inner);
            listeners.retain(|key, state| {
                if let State::Open { life, .. } = state
                    && !desired.contains(key)
                {
                    tracing::info!(address = %key.0, port = key.1, "closed a listener");
                    life.draining.cancel();
                }
                desired.contains(key)
            });
            let open = |key: &&(SocketAddr, u16)| !matches!(listeners.get(key), Some(State::Open { .. }));
            desired.iter().filter(open).copied().collect()
        };
        let mut failed = false;
        for key in missing {
            let opened = TcpListener::bind(telemetry::bind_address(key.0)).await;
            let opened = opened.and_then(|listener| Ok((listener.local_addr()?, listener)));
            let state = match opened {
                Ok((address, listener)) => self.open(listener, address, key.1),
                Err(error) => {
                    failed = true;
                    self.fail(key, &error)
                }
            };
            self.listeners.lock().unwrap_or_else(PoisonError::into_inner).insert(key, state);
        }
        failed
    }

    fn desired_listeners(&self, view: &View) -> Vec<(SocketAddr, u16)> {
        let config = view.workload.as_ref().and_then(|workload| workload.config.gateway.as_ref());
        let key = |listener: &Listener| {
            (SocketAddr::new(listener.bind.unwrap_or(self.bind), listener.target_port), listener.port)
        };
        config.map(|config| config.listeners.iter().map(key).collect()).unwrap_or_default()
    }

    fn open(self: &Arc<Self>, listener: TcpListener, address: SocketAddr, port: u16) -> State {
        tracing::info!(%address, port, "opened a listener");
        let life = self.life.child();
        let (edge, own) = (self.clone(), life.clone());
        // The process waits for the listener, and the listener for its connections.
        self.life.spawn(async move {
            // A route to this listener would loop, and its requests would have the gateway's address as their source.
            let _own = dial::OwnListener::new(address, dial::Access::Public);
            accept(listener, &edge.limits, &own, |accepted| {
                let (edge, life) = (edge.clone(), own.clone());
                async move { edge.serve_connection(accepted, port, life).await }
            })
            .await;
            own.drain(edge.drain).await;
        });
        State::Open { address, life }
    }

    fn fail(&self, (address, port): (SocketAddr, u16), error: &std::io::Error) -> State {
        tracing::warn!(%address, port, %error, "cannot bind a Gateway port");
        let unready = self.readiness.block("cannot bind a Gateway port");
        State::Failed { error: error.to_string(), _unready: unready }
    }

    /// Every listener with what it serves.
    pub(super) fn rows(&self) -> Vec<ListenerRow> {
        let view = self.view();
        let config = view.workload.as_ref().and_then(|workload| workload.config.gateway.clone()).unwrap_or_default();
        let listeners = self.listeners.lock().unwrap_or_else(PoisonError::into_inner);
        let row = |((desired, port), state): (&(SocketAddr, u16), &State)| {
            let (address, state, error) = match state {
                State::Open { address, .. } => (address, "open", None),
                State::Failed { error, .. } => (desired, "failed", Some(error.clone())),
            };
            let servers = config.listener(*port).map(servers).unwrap_or_default();
            ListenerRow { port: *port, address: address.to_string(), state: state.to_owned(), error, servers }
        };
        listeners.iter().map(row).collect()
    }

    /// Where a port of the configuration is bound.
    #[cfg(test)]
    pub(super) fn address(&self, port: u16) -> Option<SocketAddr> {
        let listeners = self.listeners.lock().unwrap();
        listeners.iter().find_map(|((_, number), state)| match state {
            State::Open { address, .. } if *number == port => Some(*address),
            _ => None,
        })
    }
}

fn servers(listener: &Listener) -> Vec<ServerRow> {
    let row = |server: &Arc<mesh::model::Server>| ServerRow {
        gateway: server.gateway.clone(),
        hosts: server.hosts.iter().map(|own| own.host.as_str().to_owned()).collect(),
        tls: server.tls.as_ref().map(|tls| tls.mode),
        routes: server.routes.iter().map(|routes| routes.host.as_str().to_owned()).collect(),
    };
    listener.servers.iter().map(row).collect()
}
