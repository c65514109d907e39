//! Accepting connections within the shares of their sources, and draining them.
//!
//! A [`Lifecycle`] is shared by everything that serves: `draining` means accept nothing new and finish what runs,
//! `ended` means stop now. Neither is ever reset.

use std::future::Future;
use std::io;
use std::net::SocketAddr;
use std::time::Duration;

use identity::{HandshakeLimiter, HandshakeLimits};
use tokio::net::{TcpListener, TcpStream};
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use crate::io::copy::abort_tcp;
use crate::io::socket::Socket;
use crate::io::when_woken::when_woken;
use crate::io::workers::{WorkerHandles, Workers};
use crate::overload::{Cost, Share, Shares, Source};

pub use identity::run_in_cpu_slot;

/// How long a client's connection is quiet before the kernel probes it.
const KEEP_ALIVE_AFTER: Duration = Duration::from_secs(300);

/// The limits of a listener.
#[derive(Debug, Clone)]
pub struct ListenerLimits {
    /// The listener's name in metrics.
    pub listener: &'static str,
    /// TLS handshakes that may wait for their peers; half of them for one address.
    pub max_pending_handshakes: usize,
    /// TLS handshakes running at once; they are what costs CPU.
    pub max_handshakes: usize,
    /// How long one TLS handshake may take.
    pub handshake_timeout: Duration,
    /// How long a peer may take to send a request's head: the first from when it connects, later ones from their first byte.
    pub header_timeout: Duration,
    /// Requests open at once on one HTTP/2 connection.
    pub max_concurrent_streams: u32,
    /// How long a connection may go without a request, or an opaque one in plain text without a byte
    /// (Envoy's and Istio's default: one hour).
    pub idle_timeout: Duration,
    /// The client is the sidecar's own workload, against which nothing needs to be defended.
    pub is_own_workload: bool,
    /// Whether HTTP/2 clients may open WebSockets (RFC 8441).
    pub http2_websockets: bool,
}

impl Default for ListenerLimits {
    fn default() -> Self {
        Self {
            listener: "inbound",
            max_pending_handshakes: 4096,
            max_handshakes: 64,
            handshake_timeout: Duration::from_secs(5),
            header_timeout: Duration::from_secs(10),
            max_concurrent_streams: 1024,
            idle_timeout: Duration::from_secs(3600),
            is_own_workload: false,
            http2_websockets: false,
        }
    }
}

impl ListenerLimits {
    /// The handshake limiter of a listener for all kinds of peers. A gateway opens a connection for every flow, so one
    /// source may take a large part of the slots.
    pub fn handshakes(&self) -> HandshakeLimiter {
        let (pending, per_source) = (self.max_pending_handshakes, self.max_pending_handshakes / 2);
        HandshakeLimiter::new(HandshakeLimits { cpu_slots: self.max_handshakes, pending, per_source })
    }

    /// For the workload's own connections: it may send a head at its own pace.
    pub fn for_own_workload() -> Self {
        Self { listener: "outbound", is_own_workload: true, header_timeout: Duration::from_secs(75), ..Self::default() }
    }
}

/// The lifecycle of a process: serving, draining, ended.
#[derive(Debug, Clone, Default)]
pub struct Lifecycle {
    /// The pod ends soon: serve everything, but let peers keep no connection.
    pub terminating: CancellationToken,
    /// Take nothing new; finish what runs.
    pub draining: CancellationToken,
    /// Stop now.
    pub ended: CancellationToken,
    /// The capacity that everything which serves takes from.
    pub shares: Shares,
    tasks: TaskTracker,
    workers: WorkerHandles,
}

impl Lifecycle {
    /// Follows tokens that are cancelled elsewhere.
    pub fn new(draining: CancellationToken, ended: CancellationToken) -> Self {
        Self { draining, ended, ..Self::default() }
    }

    /// Limits what is served to this capacity.
    #[must_use]
    pub fn with_shares(self, shares: Shares) -> Self {
        Self { shares, ..self }
    }

    /// For a part of the process that can also drain and end by itself.
    #[must_use]
    pub fn child(&self) -> Self {
        let shares = self.shares.clone();
        let workers = self.workers.clone();
        Self { shares, workers, ..Self::new(self.draining.child_token(), self.ended.child_token()) }
    }

    /// Runs connections on these threads instead of the caller's runtime.
    #[must_use]
    pub fn with_workers(self, workers: &Workers) -> Self {
        Self { workers: workers.handles(), ..self }
    }

    /// Runs a task that draining waits for, on the caller's runtime; it is dropped when the process ends.
    pub fn spawn(&self, task: impl Future<Output = ()> + Send + 'static) {
        let ended = self.ended.clone();
        self.tasks.spawn(async move {
            tokio::select! {
                () = task => {}
                () = when_woken(ended.cancelled()) => {}
            }
        });
    }

    /// Like `spawn`, but on the worker with the fewest connections. `open` makes the task in that worker's context, with
    /// which it must register its sockets.
    pub fn spawn_connection<F>(&self, open: impl FnOnce() -> io::Result<F>) -> io::Result<()>
    where
        F: Future<Output = ()> + Send + 'static,
    {
        let worker = self.workers.least_busy();
        let _context = worker.as_ref().map(|worker| worker.enter());
        let (task, counted) = (Box::pin(open()?), worker.clone());
        self.spawn(async move {
            task.await;
            drop(counted);
        });
        Ok(())
    }

    /// Waits until no task runs; ends nothing.
    pub async fn finished(&self) {
        self.tasks.close();
        self.tasks.wait().await;
    }

    /// Drains: waits until no task runs, at most `grace`, then ends everything.
    pub async fn drain(&self, grace: Duration) {
        self.draining.cancel();
        self.tasks.close();
        // Tasks that still run after the grace period are aborted.
        let _ = tokio::time::timeout(grace, self.tasks.wait()).await;
        self.ended.cancel();
    }
}

/// One accepted connection.
#[derive(Debug)]
pub struct AcceptedConnection {
    /// The accepted socket.
    pub stream: Socket,
    /// The address of the client.
    pub peer: SocketAddr,
    /// Charged to the client's address. It lasts as long as the socket. The connection's task ends when it is shed.
    pub share: Share,
}

impl AcceptedConnection {
    /// With workers, it moves the socket to the runtime of the current context.
    fn register_here(stream: TcpStream, peer: SocketAddr, share: Share, life: &Lifecycle) -> io::Result<Self> {
        let stream = if life.workers.is_empty() { stream } else { TcpStream::from_std(stream.into_std()?)? };
        Ok(Self { stream: Socket::accepted(stream, share.clone()), peer, share })
    }
}

impl ListenerLimits {
    /// Charges a connection to a source. Call it again when a handshake or a load balancer has named the real client. If it
    /// returns false, the connection must be closed.
    pub fn admit(&self, shares: &Shares, connection: &Share, source: Source, cost: Cost) -> bool {
        let admitted = shares.admit(connection, source, cost);
        admitted.inspect_err(|_| telemetry::record_shed_connection(self.listener, "per-source")).is_ok()
    }
}

/// Accepts until draining; every connection runs `handle` in a task of its own.
pub async fn accept<H, F>(listener: TcpListener, limits: &ListenerLimits, life: &Lifecycle, handle: H)
where
    H: Fn(AcceptedConnection) -> F,
    F: Future<Output = ()> + Send + 'static,
{
    if let Err(error) = dial::bound_buffers(&listener, limits.is_own_workload) {
        tracing::warn!(%error, "cannot limit the socket buffers of a listener");
    }
    // Connections inherit it. They may be quiet for long, and those of clients that vanished must not use up the limits.
    let probes = socket2::TcpKeepalive::new().with_time(KEEP_ALIVE_AFTER);
    let has_probes = socket2::SockRef::from(&listener).keepalive().unwrap_or(false);
    if !has_probes && let Err(error) = socket2::SockRef::from(&listener).set_tcp_keepalive(&probes) {
        tracing::warn!(%error, "cannot enable TCP keep-alive on a listener");
    }
    loop {
        let next = async {
            let (stream, peer) = listener.accept().await?;
            // A listener of both families reports IPv4 addresses as IPv4-mapped IPv6.
            let peer = SocketAddr::new(peer.ip().to_canonical(), peer.port());
            let source = if limits.is_own_workload { Source::Own } else { Source::Address(peer.ip()) };
            let share = Share::default();
            if !limits.admit(&life.shares, &share, source, Cost::CONNECTION) {
                abort_tcp(&stream);
                return Ok(None);
            }
            // Fails if the client has closed already, which is no reason to pause.
            let _ = stream.set_nodelay(true);
            Ok::<_, io::Error>(Some(move || AcceptedConnection::register_here(stream, peer, share, life)))
        };
        tokio::select! {
            () = life.draining.cancelled() => return,
            () = life.ended.cancelled() => return,
            accepted = next => match accepted {
                Ok(Some(register)) => {
                    if let Err(error) = life.spawn_connection(|| register().map(|it| until_shed(it.share.clone(), handle(it)))) {
                        tracing::warn!(%error, "cannot hand a connection to a worker thread");
                    }
                }
                Ok(None) => {}
                Err(error) => {
                    telemetry::warn_accept_failed(limits.listener, &error);
                    // Out of file descriptors: give connections time to end instead of spinning.
                    tokio::time::sleep(Duration::from_millis(20)).await;
                }
            },
        }
    }
}

fn until_shed(share: Share, serving: impl Future<Output = ()>) -> impl Future<Output = ()> {
    let serving = Box::pin(serving);
    async move { share.unless_shed(serving).await.unwrap_or_default() }
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt, AsyncWriteExt};

    use super::*;

    #[tokio::test]
    async fn connections_are_spread_over_the_workers_and_draining_waits_for_them() {
        let threads = Workers::start(2).unwrap();
        let life = Lifecycle::default().with_workers(&threads);
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let (address, accepting) = (listener.local_addr().unwrap(), life.clone());
        telemetry::spawn(async move {
            let tell_worker = |mut accepted: AcceptedConnection| async move {
                accepted.stream.write_u8(u8::try_from(crate::io::workers::current()).unwrap()).await.unwrap();
                let _closed = accepted.stream.read_u8().await;
            };
            accept(listener, &ListenerLimits::default(), &accepting, tell_worker).await;
        });
        let (mut clients, mut workers) = (Vec::new(), Vec::new());
        for _ in 0..4 {
            let mut client = TcpStream::connect(address).await.unwrap();
            workers.push(client.read_u8().await.unwrap());
            clients.push(client);
        }
        assert_eq!(workers, [1, 2, 1, 2]);
        assert_eq!(life.tasks.len(), 4);
        drop(clients);
        life.finished().await;
    }
}
