//! The ports of a gateway: opened and closed as its configuration says, while it runs.

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use admin_api::edge::{ListenerRow, ServerRow};
use mesh::model::{Listener, View};
use proxy::io::listen::accept;
use tokio::net::TcpListener;
use tokio::sync::watch;

use super::Edge;
use super::listener_state::{Key, State};
use super::servers::listener;

/// How long to wait before a port that could not be bound is tried again.
const RETRY: Duration = Duration::from_secs(1);

impl Edge {
    /// Follows the views until draining.
    pub(super) async fn follow(self: Arc<Self>, mut views: watch::Receiver<Arc<View>>) {
        loop {
            let view = views.borrow_and_update().clone();
            self.tls.observe(&view);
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
            let mut listeners = self.listeners.lock();
            listeners.retain(|key, state| {
                if let State::Open { life, .. } = state
                    && !desired.contains(key)
                {
                    tracing::info!(address = %key.address, port = key.port, udp = key.udp, "closed a listener");
                    life.draining.cancel();
                }
                desired.contains(key)
            });
            let open = |key: &&Key| !matches!(listeners.get(key), Some(State::Open { .. }));
            desired.iter().filter(open).copied().collect()
        };
        let mut failed = false;
        for key in missing {
            let opened = if key.udp { self.open_udp(key) } else { self.open_tcp(key).await };
            failed |= opened.is_err();
            let state = opened.unwrap_or_else(|error| self.fail(view, key, &error));
            self.listeners.lock().insert(key, state);
        }
        failed
    }

    fn desired_listeners(&self, view: &View) -> Vec<Key> {
        let Some(config) = view.workload.as_ref().and_then(|it| it.config.gateway.as_ref()) else { return Vec::new() };
        let key = |listener: &Listener, udp| {
            let address = SocketAddr::new(listener.bind.unwrap_or(self.bind), listener.target_port);
            Key { address, port: listener.port, udp }
        };
        let tcp = config.listeners.iter().map(|listener| key(listener, false));
        tcp.chain(config.udp_listeners.iter().map(|listener| key(listener, true))).collect()
    }

    async fn open_tcp(self: &Arc<Self>, Key { address, port, .. }: Key) -> io::Result<State> {
        let listener = TcpListener::bind(telemetry::bind_address(address)).await?;
        let address = listener.local_addr()?;
        tracing::info!(%address, port, "opened a listener");
        let life = self.life.child();
        let edge = self.clone();
        let own = life.clone();
        // The process waits for the listener, and the listener for its connections.
        self.life.spawn(async move {
            // A route to this listener would loop, and its requests would have the gateway's address as their source.
            let _own = dial::OwnListener::new(address, dial::Access::Public);
            accept(listener, &edge.limits, &own, |accepted| {
                let edge = edge.clone();
                let life = own.clone();
                async move { edge.serve_connection(accepted, port, life).await }
            })
            .await;
            own.drain(edge.drain).await;
        });
        Ok(State::Open { address, life })
    }

    fn open_udp(self: &Arc<Self>, Key { address, port, .. }: Key) -> io::Result<State> {
        let life = self.life.child();
        let address = self.listen_for_datagrams(telemetry::bind_address(address), port, life.clone())?;
        tracing::info!(%address, port, "opened a UDP listener");
        Ok(State::Open { address, life })
    }

    fn fail(&self, view: &View, Key { address, port, udp }: Key, error: &io::Error) -> State {
        tracing::warn!(%address, port, udp, %error, "cannot bind a Gateway port");
        let of_tcp = listener(view, port).zip(view.workload.as_deref());
        let is_essential = udp || of_tcp.is_none_or(|(listener, workload)| listener.is_essential_to(workload));
        let unready = is_essential.then(|| self.readiness.block("cannot bind a Gateway port"));
        State::Failed { error: error.to_string(), _unready: unready }
    }

    /// Every listener with what it serves.
    pub(super) fn rows(&self) -> Vec<ListenerRow> {
        let view = self.view();
        let config = view.workload.as_ref().and_then(|workload| workload.config.gateway.clone()).unwrap_or_default();
        let listeners = self.listeners.lock();
        let row = |(Key { address: desired, port, udp }, state): (&Key, &State)| {
            let (address, state, error) = match state {
                State::Open { address, .. } => (address, "open", None),
                State::Failed { error, .. } => (desired, "failed", Some(error.clone())),
            };
            let listener = if *udp { config.udp_listener(*port) } else { config.listener(*port) };
            let servers = listener.map(servers).unwrap_or_default();
            ListenerRow {
                port: *port,
                udp: *udp,
                address: address.to_string(),
                state: state.to_owned(),
                error,
                servers,
            }
        };
        listeners.iter().map(row).collect()
    }

    /// Where a port of the configuration is bound.
    #[cfg(test)]
    pub(super) fn address(&self, port: u16) -> Option<SocketAddr> {
        let listeners = self.listeners.lock();
        listeners.iter().find_map(|(key, state)| match state {
            State::Open { address, .. } if key.port == port => Some(*address),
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
