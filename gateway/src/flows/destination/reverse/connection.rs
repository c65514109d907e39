//! One reverse connection, at the gateway that dials it.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use api::tunnel::ReverseHello;
use mesh::transport::Transport;
use telemetry::next_tick;
use tokio::sync::{oneshot, watch};
use tokio_util::sync::{CancellationToken, DropGuard};
use tokio_util::task::AbortOnDropHandle;

use crate::flows::context::Context;
use crate::flows::destination::{quic, tcp};
use crate::paths::{Target, dial};
use crate::tunnel::heartbeat::{self, Answers, Echoes};
use crate::tunnel::opener::Opener;
use crate::tunnel::stream::ConnectionFlows;

/// How often a connection that is no longer needed is checked for streams.
const RETIRED_CHECK: Duration = Duration::from_secs(1);

/// Dropping it retires the connection, whose flows continue.
pub(super) struct ReverseConnection {
    echoes: Arc<Echoes>,
    _retire: DropGuard,
}

impl ReverseConnection {
    /// Dials, and serves the streams of the other gateway in a task. `changed` is notified when it goes down or up.
    pub(super) async fn dial(
        context: &Arc<Context>,
        target: &Target,
        transport: Transport,
        changed: watch::Sender<()>,
    ) -> Result<Self, String> {
        let paths = context.paths.context();
        let (sender, first_stream) = oneshot::channel();
        let (serving, answers) = match transport {
            Transport::Quic => {
                let connected = dial::quic(paths, target, 0, api::REVERSE_ALPN).await?;
                let answers = Answers::Acknowledgements(Opener::Quic(connected.0.clone()));
                (telemetry::spawn(quic::serve(Arc::clone(context), connected, Some(sender))), answers)
            }
            Transport::Tcp => {
                let dialled = dial::tcp(paths, target, api::REVERSE_TCP_ALPN).connect().await?;
                let serving = tcp::serve(Arc::clone(context), dialled.stream, dialled.peer, Some(sender));
                // Tracked: draining waits until the last stream's end has been sent.
                (context.shutdown.spawn(serving), Answers::Bytes(dialled.bytes))
            }
        };
        let serving = AbortOnDropHandle::new(serving);
        let connected_at = Instant::now();
        let mut io = first_stream.await.map_err(|_| "the gateway rejected the connection; hint: see its log, and if this cluster has a new CA, run `hubctl trust accept` there")?;
        let rtt = connected_at.elapsed();
        let is_proxied = paths.proxy_to(target).is_some();
        let hello = ReverseHello {
            gateway: context.name.clone(),
            is_proxied,
            instance: context.instance,
            tenure: context.current_view().holder_epoch().into(),
            place: paths.holders.place,
        };
        heartbeat::send_hello(&mut io, &hello).await.map_err(|error| error.to_string())?;

        let echoes = Arc::new(Echoes::new(changed));
        let retired = CancellationToken::new();
        let connection = Self { echoes: Arc::clone(&echoes), _retire: retired.clone().drop_guard() };
        let flows = io.flows().clone();
        let draining = context.shutdown.draining();
        telemetry::spawn(async move {
            tokio::select! {
                biased;
                () = draining.cancelled() => drop(serving.detach()),
                // This ends the connection too: without heartbeats, nothing would replace it.
                _ = heartbeat::send(io, rtt, answers, &echoes) => {}
                () = until_unused(&retired, &flows) => {}
            }
            echoes.set_missing(true);
        });
        Ok(connection)
    }

    pub(super) fn is_passed_over(&self) -> bool {
        self.is_up() && self.echoes.is_passed_over.load(Ordering::Relaxed)
    }

    /// Whether its heartbeats are answered.
    pub(super) fn is_up(&self) -> bool {
        !self.echoes.are_missing()
    }
}

/// A path that has taken a connection watches pods on it, and closes it itself. On other connections, only heartbeats are left.
async fn until_unused(retired: &CancellationToken, flows: &ConnectionFlows) {
    retired.cancelled().await;
    while flows.streams() > 1 {
        next_tick(RETIRED_CHECK).await;
    }
}
