//! Pings that detect a silent peer. A short silence only keeps new streams away: a process may stand still for a while, and
//! TCP connections survive that.

use std::fmt;
use std::pin::pin;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use h2::{Ping, PingPong};
use http::{HeaderMap, HeaderName, HeaderValue};
use mesh::model::{ConnectionPool, Http2KeepAlive, TcpKeepAlive};
use mesh::timers::LONG_SILENCE;
use mesh::transport::Silence;
use rustls::AlertDescription;
use tokio::sync::{Mutex, watch};
use tokio::time::{Instant, timeout};
use tokio_util::sync::{CancellationToken, WaitForCancellationFuture};

/// On a CONNECT to another cluster: the `tcpKeepalive` of its service, as milliseconds between pings and to wait for an answer.
/// With it the server's side gives up as early as the client's.
pub(crate) const KEEP_ALIVE: HeaderName = HeaderName::from_static("x-isthmus-keep-alive");

/// How often a ping without an answer is looked at.
const TICK: Duration = Duration::from_secs(1);

/// How a peer is pinged. Any byte counts as an answer: that to a ping may wait behind a download.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Pings {
    /// Time between pings while no stream is open.
    pub idle: Duration,
    /// Time between pings while a stream is open.
    pub in_use: Duration,
    /// Without an answer for this long, the connection gets no new streams.
    pub silent_after: Duration,
    /// Without an answer for this long, the connection is closed.
    pub dead_after: Duration,
}

impl Pings {
    /// For flows to a proxy in the local cluster.
    pub const FLOWS: Self = Self {
        idle: Duration::from_secs(10),
        in_use: Duration::from_secs(2),
        silent_after: Duration::from_secs(5),
        dead_after: LONG_SILENCE,
    };
    /// For requests to a sidecar in the local cluster.
    pub const REQUESTS: Self =
        Self { silent_after: Duration::from_secs(10), ..Self::every(Duration::from_secs(15), LONG_SILENCE) };
    /// For flows to another cluster. They outlive an outage as long as the tunnel below does, whose gateways watch the path.
    pub const ACROSS_CLUSTERS: Self = Self::every(Duration::from_secs(30), LONG_SILENCE);

    /// Pings that only close a connection.
    pub const fn every(interval: Duration, dead_after: Duration) -> Self {
        Self { idle: interval, in_use: interval, silent_after: dead_after, dead_after }
    }

    /// The pings of flows to another cluster, if their destination asks for more than [`Self::ACROSS_CLUSTERS`].
    pub(crate) fn of_remote_flows(pool: &ConnectionPool) -> Option<Self> {
        pool.keep_alive.as_ref().and_then(Self::for_tcp_keep_alive)
    }

    /// The pings of requests to another cluster. By default there are none: requests outlive short outages, and the
    /// gateways watch the path.
    pub(crate) fn of_remote_requests(pool: &ConnectionPool) -> Option<Self> {
        pool.http2_keep_alive.map(Self::from).or_else(|| Self::of_remote_flows(pool))
    }

    /// Pings that give up when the kernel would with these settings; `None` if that is no sooner than between clusters by
    /// default. What is not set has the value of Linux.
    fn for_tcp_keep_alive(keep_alive: &TcpKeepAlive) -> Option<Self> {
        let time = keep_alive.time.unwrap_or(Duration::from_secs(7200));
        let interval = keep_alive.interval.unwrap_or(Duration::from_secs(75));
        let total = time.saturating_add(interval.saturating_mul(keep_alive.probes.unwrap_or(9)));
        // A silence is noticed after one to two intervals.
        let between = (time / 2).min(Self::ACROSS_CLUSTERS.in_use);
        let pings = Self::shorter(between, total - between * 2);
        (pings != Self::ACROSS_CLUSTERS).then_some(pings)
    }

    fn shorter(interval: Duration, dead_after: Duration) -> Self {
        let longest = Self::ACROSS_CLUSTERS;
        Self::every(interval.clamp(TICK, longest.in_use), dead_after.clamp(TICK, longest.dead_after))
    }

    /// The value of [`KEEP_ALIVE`].
    pub(crate) fn to_header(self) -> Option<HeaderValue> {
        format!("{},{}", self.in_use.as_millis(), self.dead_after.as_millis()).try_into().ok()
    }

    /// What a client asks for with [`KEEP_ALIVE`].
    pub(crate) fn of_headers(headers: &HeaderMap) -> Option<Self> {
        let text = String::from_utf8_lossy(headers.get(KEEP_ALIVE)?.as_bytes());
        let (interval, dead_after) = text.split_once(',')?;
        let duration = |millis: &str| millis.parse().ok().map(Duration::from_millis);
        Some(Self::shorter(duration(interval)?, duration(dead_after)?))
    }
}

impl From<Http2KeepAlive> for Pings {
    fn from(policy: Http2KeepAlive) -> Self {
        Self::every(policy.interval, policy.timeout)
    }
}

/// Whether discovery has removed a peer. Then a short silence ends its connections.
#[derive(Clone, Default)]
pub struct IsRemoved(Option<Arc<dyn Fn() -> bool + Send + Sync>>);

impl IsRemoved {
    pub(crate) fn new(is_removed: impl Fn() -> bool + Send + Sync + 'static) -> Self {
        Self(Some(Arc::new(is_removed)))
    }
}

impl fmt::Debug for IsRemoved {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("IsRemoved")
    }
}

/// The signs of life of one connection's peer.
#[derive(Debug)]
pub(crate) struct Liveness {
    pings: watch::Sender<Option<Pings>>,
    is_removed: IsRemoved,
    reads: AtomicU64,
    /// The connection sends nothing more, not even a ping.
    pub(super) is_closing: AtomicBool,
    /// Why the peer ended TLS. h2 keeps only the text of an I/O error.
    pub(super) alert: OnceLock<AlertDescription>,
    /// HTTP/2 allows one ping at a time.
    peer: Mutex<Option<PingPong>>,
    /// Cancelled by the first bytes.
    heard: CancellationToken,
    silent: CancellationToken,
    /// Reading the token takes a lock, and pools ask all their connections for each request.
    was_silent: AtomicBool,
}

impl Liveness {
    pub(crate) fn new(pings: Option<Pings>, is_removed: IsRemoved) -> Arc<Self> {
        Arc::new(Self {
            pings: watch::Sender::new(pings),
            is_removed,
            reads: AtomicU64::new(0),
            is_closing: AtomicBool::new(false),
            alert: OnceLock::new(),
            peer: Mutex::default(),
            heard: CancellationToken::new(),
            silent: CancellationToken::new(),
            was_silent: AtomicBool::new(false),
        })
    }

    /// A number that grows whenever bytes arrive.
    pub(super) fn reads(&self) -> u64 {
        self.reads.load(Ordering::Relaxed)
    }

    /// Resolves with the answer. It must not be cancelled while the connection lives.
    pub(super) async fn ping(&self) {
        if let Some(peer) = &mut *self.peer.lock().await {
            // An error means that the connection is ending by itself.
            let _ = peer.ping(Ping::opaque()).await;
        }
    }

    pub(super) fn set_silent(&self) {
        self.was_silent.store(true, Ordering::Release);
        self.silent.cancel();
    }

    pub(crate) fn set_pings(&self, pings: Option<Pings>) {
        self.pings.send_if_modified(|known| std::mem::replace(known, pings) != pings);
    }

    pub(super) fn note_received(&self) {
        if self.reads.fetch_add(1, Ordering::Relaxed) == 0 {
            self.heard.cancel();
        }
    }

    /// Resolves when the peer has sent anything.
    pub(crate) fn heard(&self) -> WaitForCancellationFuture<'_> {
        self.heard.cancelled()
    }

    /// Whether the peer has been silent, now or earlier.
    pub(crate) fn was_silent(&self) -> bool {
        self.was_silent.load(Ordering::Acquire)
    }

    /// Resolves when [`Liveness::was_silent`].
    pub(crate) fn silent(&self) -> WaitForCancellationFuture<'_> {
        self.silent.cancelled()
    }

    /// Pings the peer, and resolves when the connection is to be closed. Idle ones are pinged too, so that a dead one is
    /// found before its next stream.
    pub(crate) async fn until_dead(&self, peer: Option<PingPong>, is_in_use: impl Fn() -> bool) {
        *self.peer.lock().await = peer;
        let (mut changes, mut quiet_for) = (self.pings.subscribe(), Duration::ZERO);
        loop {
            let reads = self.reads();
            let Some(pings) = *changes.borrow_and_update() else {
                // The sender is a field of `self`, so this cannot fail.
                let _ = changes.changed().await;
                continue;
            };
            if timeout(pings.in_use, changes.changed()).await.is_ok() {
                continue;
            }
            quiet_for = if self.reads() == reads { quiet_for + pings.in_use } else { Duration::ZERO };
            if quiet_for.is_zero() || quiet_for < pings.idle && !is_in_use() {
                continue;
            }
            let is_dead = |silence| {
                if silence < pings.silent_after {
                    return false;
                }
                self.set_silent();
                silence >= pings.dead_after || self.is_removed.0.as_ref().is_some_and(|is_removed| is_removed())
            };
            if !self.answers(TICK.min(pings.silent_after), is_dead).await {
                return;
            }
            quiet_for = Duration::ZERO;
        }
    }

    /// Pings the peer. Until it answers, `is_dead` judges its silence after each `tick`. Other bytes end a silence too,
    /// because the answer may wait behind a download.
    pub(super) async fn answers(&self, tick: Duration, mut is_dead: impl FnMut(Duration) -> bool) -> bool {
        let now = || Instant::now().into_std();
        let mut silence = Silence::default();
        let mut answer = pin!(self.ping());
        loop {
            let reads = self.reads();
            silence.expect_answer(now());
            silence.plan(now() + tick);
            if timeout(tick, &mut answer).await.is_ok() {
                return true;
            }

            silence.observe(now());
            if self.reads() != reads {
                silence.record_answer();
            }
            if is_dead(silence.length(now())) {
                return false;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tcp_keep_alive_only_shortens_the_silence_and_reaches_the_server() {
        let seconds = Duration::from_secs;
        for (time, interval, probes, expected) in [
            (None, None, None, None),
            (Some(7200), Some(1), Some(1), None),
            (Some(10), Some(5), Some(3), Some((5, 15))),
            (Some(100), Some(1), Some(3), Some((30, 43))),
            (Some(10), None, None, Some((5, 120))),
            (Some(0), Some(0), Some(0), Some((1, 1))),
            (Some(u64::MAX), Some(u64::MAX), Some(u32::MAX), None),
        ] {
            let keep_alive = TcpKeepAlive { time: time.map(seconds), interval: interval.map(seconds), probes };
            let pings = Pings::for_tcp_keep_alive(&keep_alive);
            assert_eq!(pings, expected.map(|(every, dead)| Pings::every(seconds(every), seconds(dead))));
            let headers = pings.and_then(Pings::to_header).map(|value| (KEEP_ALIVE, value));
            assert_eq!(Pings::of_headers(&headers.into_iter().collect()), pings);
        }
    }
}
