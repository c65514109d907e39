//! Closes the flows that a connection has left, and finds out whether their last bytes arrived.

use std::io;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicIsize, Ordering};
use std::time::Duration;

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::sync::oneshot;
use tokio::time::{sleep, timeout};

use crate::io::stream::Io;

/// How long the peer may take to read the rest of a flow.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(300);
/// How long a transfer yields to a flow that may have fallen silent.
const YIELD_MAX: Duration = Duration::from_secs(20);
/// If a connection outlives the failure of an old flow by this time, nothing was lost with it.
const DOUBT: Duration = Duration::from_secs(5);

/// The old flows of one connection.
#[derive(Default)]
pub(super) struct OldFlows {
    /// Moves whose old flow may still hold bytes. It is negative while the connection is parked.
    unfinished: AtomicIsize,
    has_shut_down: AtomicBool,
}

impl OldFlows {
    pub(super) fn note_move(&self) {
        self.unfinished.fetch_add(1, Ordering::Relaxed);
    }

    pub(super) fn note_shutdown(&self) {
        self.has_shut_down.store(true, Ordering::Relaxed);
    }

    /// Whether a connection that has ended broke off during a move.
    pub(super) fn was_cut(&self) -> bool {
        self.unfinished.load(Ordering::Relaxed) > 0 && !self.has_shut_down.load(Ordering::Relaxed)
    }

    /// Closes a flow in a task of its own. The result resolves when the next flow may have the link.
    pub(super) fn close(self: Arc<Self>, flow: impl Io) -> oneshot::Receiver<()> {
        let (yielding, delivered) = oneshot::channel();
        telemetry::spawn(async move {
            let mut closing = pin!(close(flow));
            let mut closed = timeout(YIELD_MAX, &mut closing).await;
            drop(yielding);
            if closed.is_err() {
                closed = timeout(CLOSE_TIMEOUT, closing).await;
            }
            if !matches!(closed, Ok(Ok(()))) {
                sleep(DOUBT).await;
            }
            self.unfinished.fetch_sub(1, Ordering::Relaxed);
        });
        delivered
    }
}

/// Dropping a flow before the peer has closed it would reset it, with the bytes that the peer has not read yet.
async fn close(mut flow: impl Io) -> io::Result<()> {
    flow.shutdown().await?;
    let mut discarded = [0; 512];
    while flow.read(&mut discarded).await? > 0 {}
    Ok(())
}
