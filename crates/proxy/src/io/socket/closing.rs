//! Keeps a finished connection charged until its send queue is empty.
//!
//! The kernel would deliver the queue of a closed socket too. But that memory would count against the proxy's cgroup and
//! for no source, and the proxy could not free it.

use std::future::poll_fn;
use std::mem::MaybeUninit;
use std::os::fd::AsRawFd;
use std::pin::{Pin, pin};
use std::task::{Context, Poll, ready};
use std::time::Duration;

use socket2::SockRef;
use tokio::net::TcpStream;
use tokio::runtime::Handle;
use tokio::time::{Instant, Sleep, sleep};

use crate::overload::Share;
use crate::overload::send_queue::unacknowledged;

/// How long a peer may take none of the last bytes.
pub(super) const DELIVERY_TIMEOUT: Duration = Duration::from_secs(300);
/// The shorter limit after a failure, and for a client that still sends. That client may never read before its write has failed.
pub(super) const SHORT_DELIVERY_TIMEOUT: Duration = Duration::from_secs(1);
/// The kernel signals no empty queue. The time between two checks doubles from this value.
const INTERVAL_MIN: Duration = Duration::from_millis(5);
const INTERVAL_MAX: Duration = Duration::from_secs(1);

/// Keeps the connection of a stream that was shut down open, if it has bytes to deliver. If the process exits meanwhile or
/// has no descriptor left, the kernel delivers them.
pub(super) fn keep_until_delivered(stream: &TcpStream, share: Share, stall_timeout: Duration) {
    let socket = SockRef::from(stream);
    if undelivered(&socket).is_some()
        && let Ok(runtime) = Handle::try_current()
        && let Ok(socket) = socket.try_clone()
    {
        share.set_socket(Some(socket.as_raw_fd()));
        runtime.spawn(Closing { socket, share }.run(stall_timeout));
    }
}

/// The bytes before the FIN that the peer can still get, if there are any.
fn undelivered(socket: &socket2::Socket) -> Option<u64> {
    let bytes = unacknowledged(socket.as_raw_fd()).saturating_sub(1);
    // A connection that was reset keeps its count, but has no peer.
    (bytes > 0 && socket.peer_addr().is_ok()).then_some(bytes)
}

struct Closing {
    socket: socket2::Socket,
    share: Share,
}

impl Closing {
    async fn run(self, stall_timeout: Duration) {
        let stall_timeout = || match self.socket.peek(&mut [MaybeUninit::uninit()]) {
            Ok(1..) => SHORT_DELIVERY_TIMEOUT,
            _ => stall_timeout,
        };
        let mut delivery = Delivery::default();
        let delivered = pin!(poll_fn(|cx| delivery.poll(cx, &self.socket, stall_timeout)));
        if self.share.unless_shed(delivered).await != Some(true) {
            let _ = self.socket.set_linger(Some(Duration::ZERO));
        }
    }
}

impl Drop for Closing {
    fn drop(&mut self) {
        self.share.set_socket(None);
    }
}

/// The wait for an empty send queue.
#[derive(Debug)]
pub(super) struct Delivery {
    next_check: Option<Pin<Box<Sleep>>>,
    interval: Duration,
    least: u64,
    moved_at: Instant,
}

impl Default for Delivery {
    fn default() -> Self {
        Self { next_check: None, interval: INTERVAL_MIN, least: u64::MAX, moved_at: Instant::now() }
    }
}

impl Delivery {
    /// Ready when nothing is left to deliver; false if the peer stalls for `stall_timeout` before that.
    pub(super) fn poll(
        &mut self,
        cx: &mut Context<'_>,
        socket: &socket2::Socket,
        stall_timeout: impl Fn() -> Duration,
    ) -> Poll<bool> {
        while let Some(left) = undelivered(socket) {
            if let Some(next_check) = &mut self.next_check {
                ready!(next_check.as_mut().poll(cx));
            }
            if left < self.least {
                self.least = left;
                self.moved_at = Instant::now();
            }
            if self.moved_at.elapsed() >= stall_timeout() {
                return Poll::Ready(false);
            }
            self.next_check = Some(Box::pin(sleep(self.interval)));
            self.interval = (self.interval * 2).min(INTERVAL_MAX);
        }
        Poll::Ready(true)
    }
}
