//! Control over the output of an HTTP/1 connection that hyper's server does not offer: interim responses, and a wait until
//! its buffer has been written.
//!
//! hyper flushes the stream only when its own buffer is empty, so bytes that are written then are in order. The handler and
//! the stream are polled by the same task.

use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll, ready};

use http::{HeaderMap, Response};
use parking_lot::{Mutex, MutexGuard};
use tokio::io::AsyncWrite;

/// What hyper writes by itself when the body of a request with `expect: 100-continue` is first polled.
const AUTOMATIC_CONTINUE: &[u8] = b"HTTP/1.1 100 Continue\r\n\r\n";

/// Shared by the stream of a connection and its requests.
#[derive(Clone, Default)]
pub(super) struct Outbox(Arc<State>);

#[derive(Default)]
struct State {
    /// Heads that are not written yet.
    unsent: Mutex<Vec<u8>>,
    is_flush_requested: AtomicBool,
    suppresses_continue: AtomicBool,
    is_truncated: AtomicBool,
    owes_failure: AtomicBool,
}

impl Outbox {
    fn unsent(&self) -> MutexGuard<'_, Vec<u8>> {
        self.0.unsent.lock()
    }

    /// Queues an interim response. The final response must wait until [`Outbox::poll_flushed`] is ready.
    pub(super) fn push(&self, head: &Response<()>) {
        let status = head.status();
        let reason = status.canonical_reason().unwrap_or_default();
        self.push_head(format!("HTTP/1.1 {} {reason}\r\n", status.as_u16()).as_bytes(), head.headers());
    }

    /// Queues a head that consists of the complete lines in `start`, and `headers`.
    pub(super) fn push_head(&self, start: &[u8], headers: &HeaderMap) {
        let mut unsent = self.unsent();
        unsent.extend_from_slice(start);
        for (name, value) in headers {
            unsent.extend_from_slice(&[name.as_str().as_bytes(), b": ", value.as_bytes(), b"\r\n"].concat());
        }
        unsent.extend_from_slice(b"\r\n");
        self.request_flush();
    }

    /// Makes [`Outbox::poll_flushed`] wait until everything that hyper has buffered so far is written.
    pub(super) fn request_flush(&self) {
        self.0.is_flush_requested.store(true, Ordering::Relaxed);
    }

    /// Ready when no flush is outstanding. The flush wakes the task.
    pub(super) fn poll_flushed(&self) -> Poll<()> {
        if self.0.is_flush_requested.load(Ordering::Relaxed) { Poll::Pending } else { Poll::Ready(()) }
    }

    /// The response has broken off, and its framing will tell the client so.
    pub(super) fn mark_truncated(&self) {
        self.0.is_truncated.store(true, Ordering::Relaxed);
    }

    /// A response without framing has broken off, and the stream has yet to tell the client so.
    pub(super) fn set_owes_failure(&self, owes_failure: bool) {
        self.0.owes_failure.store(owes_failure, Ordering::Relaxed);
    }

    pub(super) fn owes_failure(&self) -> bool {
        self.0.owes_failure.load(Ordering::Relaxed)
    }

    pub(super) fn is_truncated(&self) -> bool {
        self.0.is_truncated.load(Ordering::Relaxed)
    }

    /// Drops hyper's own `100 Continue` if that is what it writes next. Its buffer must be empty.
    pub(super) fn suppress_continue(&self) {
        self.0.suppresses_continue.store(true, Ordering::Relaxed);
    }

    /// How many bytes at the start of one of hyper's writes are to be dropped, if any.
    pub(super) fn suppressed(&self, written: &[u8]) -> Option<usize> {
        let suppresses = &self.0.suppresses_continue;
        if !suppresses.load(Ordering::Relaxed) {
            return None;
        }
        suppresses.store(false, Ordering::Relaxed);
        written.starts_with(AUTOMATIC_CONTINUE).then_some(AUTOMATIC_CONTINUE.len())
    }

    /// Flushes the stream, with the interim responses that are queued.
    pub(super) fn poll_flush(&self, cx: &mut Context<'_>, io: &mut (impl AsyncWrite + Unpin)) -> Poll<io::Result<()>> {
        if self.poll_flushed().is_ready() {
            return Pin::new(io).poll_flush(cx);
        }
        let mut unsent = self.unsent();
        while !unsent.is_empty() {
            match ready!(Pin::new(&mut *io).poll_write(cx, &unsent))? {
                0 => return Poll::Ready(Err(io::ErrorKind::WriteZero.into())),
                count => drop(unsent.drain(..count)),
            }
        }
        unsent.shrink_to_fit();
        ready!(Pin::new(io).poll_flush(cx))?;
        self.0.is_flush_requested.store(false, Ordering::Relaxed);
        cx.waker().wake_by_ref();
        Poll::Ready(Ok(()))
    }
}
