//! The share of an HTTP/1 connection's latest request. It lasts until the response has left the proxy's buffers.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll};

use parking_lot::{Mutex, MutexGuard};

use crate::overload::{Direction, Share};

/// Shared by the stream of a connection, its requests and its task.
#[derive(Clone, Default)]
pub(super) struct CurrentRequest(Arc<State>);

#[derive(Default)]
struct State {
    share: Mutex<Option<Share>>,
    is_write_blocked: AtomicBool,
    has_written: AtomicBool,
}

impl CurrentRequest {
    fn share(&self) -> MutexGuard<'_, Option<Share>> {
        self.0.share.lock()
    }

    /// A request begins.
    pub(super) fn begin(&self) -> Share {
        self.share().insert(Share::default()).clone()
    }

    /// Whether the responses to all requests so far have left the proxy's buffers.
    pub(super) fn is_none(&self) -> bool {
        self.share().is_none()
    }

    /// Notes that the client has closed its side of the connection.
    pub(super) fn note_client_close(&self) {
        self.share().iter().for_each(Share::set_client_closed);
    }

    /// Notes the result of a write or flush.
    pub(super) fn note_write<T>(&self, written: Poll<T>) -> Poll<T> {
        self.0.is_write_blocked.store(written.is_pending(), Ordering::Relaxed);
        if written.is_ready() {
            self.0.has_written.store(true, Ordering::Relaxed);
        }
        written
    }

    /// Ready when the request was shed. Call it whenever the connection waits.
    pub(super) fn poll_shed(&self, cx: &Context<'_>, is_busy: impl FnOnce() -> bool) -> Poll<()> {
        let (mut current, is_blocked) = (self.share(), self.0.is_write_blocked.load(Ordering::Relaxed));
        current.take_if(|_| !is_blocked && !is_busy());
        let Some(share) = &*current else { return Poll::Pending };
        if self.0.has_written.swap(false, Ordering::Relaxed) {
            share.set_blocked(Direction::ToClient, false);
        }
        share.set_blocked(Direction::ToClient, is_blocked);
        share.poll_shed(cx)
    }
}
