//! The connections that an outbound-only gateway dials, so that other clusters can open flows to it (ADR 36).
//!
//! The other end cannot dial, so this end notices a silence, replaces the connection, and falls back to TCP.

mod connection;

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Instant;

use admin_api::gateway::ReverseRow;
use mesh::transport::{Transport, TransportChoice, TransportObservation, needs_reverse_connections};
use tokio::time::{sleep, timeout};
use tokio_util::task::AbortOnDropHandle;

use crate::flows::context::Context;
use crate::paths::Target;
use crate::paths::dial::{BACKOFF, CONNECT_TIMEOUT};
use crate::tunnel::ticks::{TICK, next_tick};
use connection::ReverseConnection;

type Diallers = BTreeMap<Target, (Arc<Dialler>, AbortOnDropHandle<()>)>;

/// The reverse connections to all gateways that may call this cluster; clones share them.
#[derive(Clone, Default)]
pub(crate) struct ReverseConnections(Arc<Mutex<Diallers>>);

impl ReverseConnections {
    /// Follows the view until the gateway drains.
    pub(crate) async fn follow(self, context: Arc<Context>) {
        let mut views = context.view.clone();
        let draining = context.shutdown.draining();
        views.mark_changed();
        while let Some(Ok(())) = draining.run_until_cancelled(views.changed()).await {
            let view = Arc::clone(&views.borrow_and_update());
            let targets = Target::all(&view, |cluster| needs_reverse_connections(&view, cluster));
            let mut diallers = self.diallers();
            diallers.retain(|target, _| targets.contains(target));
            for target in targets {
                diallers.entry(target).or_insert_with_key(|target| {
                    let dialler =
                        Arc::new(Dialler { target: target.clone(), quic: Slot::default(), tcp: Slot::default() });
                    let task = telemetry::spawn(Arc::clone(&dialler).run(Arc::clone(&context)));
                    (dialler, AbortOnDropHandle::new(task))
                });
            }
        }
        self.diallers().clear();
    }

    /// What `/debug/reverse-connections` shows.
    pub(crate) fn rows(&self) -> Vec<ReverseRow> {
        self.diallers().values().map(|(dialler, _)| dialler.row()).collect()
    }

    fn diallers(&self) -> MutexGuard<'_, Diallers> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// The connections to one gateway.
struct Dialler {
    target: Target,
    quic: Slot,
    tcp: Slot,
}

/// The newest connection over one transport.
#[derive(Default)]
struct Slot {
    is_wanted: AtomicBool,
    state: Mutex<SlotState>,
}

#[derive(Default)]
struct SlotState {
    current: Option<ReverseConnection>,
    last_error: Option<String>,
}

impl Slot {
    fn is_up(&self) -> bool {
        self.state().current.as_ref().is_some_and(ReverseConnection::is_up)
    }

    fn state(&self) -> MutexGuard<'_, SlotState> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Dialler {
    async fn run(self: Arc<Self>, context: Arc<Context>) {
        context.credentials.ready().await;
        let is_proxied = context.paths.context().proxy_to(&self.target).is_some();
        let may_fall_back = context.paths.context().tunnel.fallback;
        self.quic.is_wanted.store(!is_proxied, Ordering::Relaxed);
        let choose = async {
            let mut choice = TransportChoice::new(Instant::now());
            loop {
                let now = Instant::now();
                let quic_usable = self.quic.is_up();
                let tcp_usable = self.tcp.is_up();
                choice.observe(now, TransportObservation { quic_usable, tcp_usable, ..Default::default() });
                self.tcp.is_wanted.store(is_proxied || (may_fall_back && choice.needs_tcp(now)), Ordering::Relaxed);
                next_tick(TICK).await;
            }
        };
        tokio::join!(choose, self.keep_up(&context, Transport::Quic), self.keep_up(&context, Transport::Tcp));
    }

    fn slot(&self, transport: Transport) -> &Slot {
        if transport == Transport::Quic { &self.quic } else { &self.tcp }
    }

    /// An attempt continues if the old connection recovers, because the other end may have switched already.
    async fn keep_up(&self, context: &Arc<Context>, transport: Transport) {
        let slot = self.slot(transport);
        let mut backoff = BACKOFF;
        loop {
            let attempted_at = Instant::now();
            while slot.is_up() || !slot.is_wanted.load(Ordering::Relaxed) {
                next_tick(TICK).await;
            }
            if attempted_at.elapsed() > CONNECT_TIMEOUT {
                backoff.reset();
            }
            let dialling = Box::pin(ReverseConnection::dial(context, &self.target, transport));
            match timeout(CONNECT_TIMEOUT, dialling).await {
                Ok(Ok(connection)) => *slot.state() = SlotState { current: Some(connection), last_error: None },
                Ok(Err(error)) => self.record_failure(transport, error),
                Err(_) => self.record_failure(transport, "connecting took too long".to_owned()),
            }
            let delay = backoff.next_delay(&mut rand::rng());
            sleep(delay).await;
        }
    }

    fn record_failure(&self, transport: Transport, error: String) {
        if self.slot(transport).state().last_error.replace(error.clone()).as_ref() != Some(&error) {
            let Target { cluster, gateway, .. } = &self.target;
            let transport = transport.as_str();
            tracing::warn!(%cluster, gateway = gateway.name, transport, error, "cannot dial a reverse connection");
        }
    }

    fn row(&self) -> ReverseRow {
        let transport = [Transport::Quic, Transport::Tcp].into_iter().find(|it| self.slot(*it).is_up());
        let last_error = [&self.tcp, &self.quic].iter().find_map(|slot| slot.state().last_error.clone());
        ReverseRow {
            cluster: self.target.cluster.to_string(),
            remote_gateway: self.target.gateway.name.clone(),
            transport: transport.map(Into::into),
            last_error: last_error.filter(|_| transport.is_none()),
        }
    }
}
