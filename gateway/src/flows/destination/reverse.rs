//! The connections that an outbound-only gateway dials, so that other clusters can open flows to it (ADR 36).
//!
//! The other end cannot dial, so this end notices a silence, replaces the connection, and falls back to TCP.

mod connection;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Instant;

use admin_api::gateway::ReverseRow;
use mesh::model::HolderEpoch;
use mesh::transport::{Transport, TransportChoice, TransportObservation, needs_reverse_connections};
use parking_lot::{Mutex, MutexGuard};
use telemetry::until;
use tokio::sync::watch;
use tokio_util::task::AbortOnDropHandle;

use crate::flows::context::Context;
use crate::paths::Target;
use crate::paths::redial::Redial;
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
        let mut holder_epoch = HolderEpoch::Untracked;

        while let Some(Ok(())) = draining.run_until_cancelled(views.changed()).await {
            let view = Arc::clone(&views.borrow_and_update());
            let targets = Target::all(&view, |cluster| needs_reverse_connections(&view, cluster));

            let mut diallers = self.diallers();
            // Dial again when the holder epoch changes, because a connection states it only when it begins.
            if std::mem::replace(&mut holder_epoch, view.holder_epoch()) != holder_epoch {
                diallers.clear();
            }
            diallers.retain(|target, _| targets.contains(target));
            for target in targets {
                diallers.entry(target).or_insert_with_key(|target| {
                    let changed = watch::Sender::default();
                    let slot = |transport| Slot {
                        context: Arc::clone(&context),
                        target: target.clone(),
                        transport,
                        is_wanted: AtomicBool::new(false),
                        changed: changed.clone(),
                        state: Mutex::default(),
                    };
                    let dialler = Arc::new(Dialler { quic: slot(Transport::Quic), tcp: slot(Transport::Tcp) });
                    let task = telemetry::spawn(Arc::clone(&dialler).run());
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
        self.0.lock()
    }
}

/// The connections to one gateway.
struct Dialler {
    quic: Slot,
    tcp: Slot,
}

/// The newest connection over one transport.
struct Slot {
    context: Arc<Context>,
    target: Target,
    transport: Transport,
    is_wanted: AtomicBool,
    /// Notified when a slot of the dialler goes up or down, or becomes wanted.
    changed: watch::Sender<()>,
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

    fn is_passed_over(&self) -> bool {
        self.state().current.as_ref().is_some_and(ReverseConnection::is_passed_over)
    }

    fn state(&self) -> MutexGuard<'_, SlotState> {
        self.state.lock()
    }
}

impl Redial for Slot {
    type Connection = ReverseConnection;

    async fn until_wanted(&self) {
        // The sender lives as long as `self`.
        let mut changes = self.changed.subscribe();
        while (self.is_up() || !self.is_wanted.load(Ordering::Relaxed)) && changes.changed().await.is_ok() {}
    }

    /// It continues if the old connection recovers, because the other end may have switched already.
    async fn connect(&self) -> Result<ReverseConnection, String> {
        ReverseConnection::dial(&self.context, &self.target, self.transport, self.changed.clone()).await
    }

    async fn hold(&self, connection: ReverseConnection) {
        *self.state() = SlotState { current: Some(connection), last_error: None };
        self.changed.send_replace(());
        self.until_wanted().await;
    }

    fn record_failure(&self, error: &str) {
        if self.state().last_error.replace(error.to_owned()).as_deref() != Some(error) {
            let Target { cluster, gateway, .. } = &self.target;
            let transport = self.transport.as_str();
            tracing::warn!(%cluster, gateway = gateway.name, transport, error, "cannot dial a reverse connection");
        }
    }
}

impl Dialler {
    async fn run(self: Arc<Self>) {
        let Slot { context, target, .. } = &self.quic;
        context.credentials.ready().await;
        let is_proxied = context.paths.context().proxy_to(target).is_some();
        let may_fall_back = context.paths.context().tunnel.fallback;
        self.quic.is_wanted.store(!is_proxied, Ordering::Relaxed);
        let choose = async {
            let mut choice = TransportChoice::new(Instant::now());
            let mut changes = self.quic.changed.subscribe();
            loop {
                let now = Instant::now();
                let quic_usable = self.quic.is_up();
                let tcp_usable = self.tcp.is_up();
                choice.observe(now, TransportObservation { quic_usable, tcp_usable, ..Default::default() });

                let needs_tcp = is_proxied || (may_fall_back && choice.needs_tcp(now));
                if self.tcp.is_wanted.swap(needs_tcp, Ordering::Relaxed) != needs_tcp {
                    self.tcp.changed.send_replace(());
                }
                tokio::select! {
                    _ = changes.changed() => {}
                    () = until(choice.deadline(now)) => {}
                }
            }
        };
        tokio::join!(choose, self.quic.keep_connected(), self.tcp.keep_connected());
    }

    fn used(&self) -> Option<&Slot> {
        [&self.quic, &self.tcp].into_iter().find(|slot| slot.is_up())
    }

    fn row(&self) -> ReverseRow {
        let used = self.used();
        let is_passed_over = used.is_some_and(Slot::is_passed_over);
        let transport = used.filter(|_| !is_passed_over).map(|slot| slot.transport);
        let last_error = match is_passed_over {
            true => Some(
                "another instance has this name; hint: stop this copy, or run `hubctl cluster handover`".to_owned(),
            ),
            false => [&self.tcp, &self.quic].iter().find_map(|slot| slot.state().last_error.clone()),
        };
        ReverseRow {
            cluster: self.quic.target.cluster.to_string(),
            remote_gateway: self.quic.target.gateway.name.clone(),
            transport: transport.map(Into::into),
            last_error: last_error.filter(|_| transport.is_none()),
        }
    }
}
