//! A client's stream as the HTTP parser reads it: heads come in time, and their targets are URIs.

use std::collections::VecDeque;
use std::io::{self, IoSlice};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use bytes::{Buf, Bytes};
use http::HeaderMap;
use mesh::request::{HTTP2_PREFACE, Http1Scanner, Scanned, TARGET_MAX, escape_target};
use parking_lot::{Mutex, MutexGuard};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, ReadBuf};
use tokio::time::{Sleep, sleep};
use tokio_util::sync::CancellationToken;

use super::activity::Activity;
use super::current_request::CurrentRequest;
use super::handler::ErrorHeaders;
use super::outbox::Outbox;
use crate::http::target::RawTarget;
use crate::io::batch::Corked;
use crate::io::stream::BoxedStream;

/// How long a request continues after its client has closed. A client that has left looks like one that closed only its sending
/// side and still waits, as `printf … | nc` does.
const HALF_CLOSE_GRACE: Duration = Duration::from_millis(500);

/// The client took too long for a head.
#[derive(Debug, thiserror::Error)]
#[error("timed out reading the request headers")]
pub(super) struct SlowHead;

/// One entry for each request that was read and not yet handled: its target, if that was escaped.
#[derive(Clone, Default)]
pub(super) struct RawTargets(Arc<Mutex<VecDeque<Option<RawTarget>>>>);

impl RawTargets {
    fn lock(&self) -> MutexGuard<'_, VecDeque<Option<RawTarget>>> {
        self.0.lock()
    }

    /// Removes and returns the raw target of the next request.
    pub(super) fn pop(&self) -> Option<RawTarget> {
        self.lock().pop_front().flatten()
    }
}

pub(super) struct ClientStream<T> {
    inner: Corked<T>,
    scanner: Http1Scanner,
    /// The beginning of a target, held back until its end.
    partial_target: Vec<u8>,
    /// Scanned, and not yet read by the parser.
    unread: Bytes,
    pub(super) raw_targets: RawTargets,
    pub(super) outbox: Outbox,
    pub(super) current: CurrentRequest,
    pub(super) error_headers: Option<ErrorHeaders>,
    activity: Activity,
    head_timeout: Duration,
    /// With the number of the head that it is for.
    head_deadline: Option<(u64, Pin<Box<Sleep>>)>,
    grace: Option<Pin<Box<Sleep>>>,
    /// Cancelled when heads can no longer be timed.
    pub(super) untimed: CancellationToken,
}

impl<T> ClientStream<T> {
    pub(super) fn new(inner: T, head_timeout: Duration, activity: Activity) -> Self {
        let (scanner, partial_target, unread, raw_targets, outbox, current) = Default::default();
        Self {
            inner: Corked::open(inner),
            scanner,
            partial_target,
            unread,
            raw_targets,
            outbox,
            current,
            error_headers: None,
            activity,
            head_timeout,
            head_deadline: None,
            grace: None,
            untimed: CancellationToken::new(),
        }
    }

    /// The bytes that were taken from the stream and not passed on, and the stream.
    pub(super) fn into_parts(self) -> (Bytes, T) {
        (self.unread, self.inner.into_inner())
    }

    /// What the parser gets in place of `input`; `None`: the same, as nearly always.
    fn rewrite(&mut self, input: &[u8]) -> Option<Vec<u8>> {
        let (mut output, mut at) = (None::<Vec<u8>>, 0);
        while at < input.len() {
            let scanned = self.scanner.scan(&input[at..]);
            let (Scanned::TargetPart(count) | Scanned::TargetEnd(count) | Scanned::Other(count)) = scanned;
            let bytes = &input[at..at + count];
            let replacement = match scanned {
                Scanned::Other(_) => None,
                Scanned::TargetPart(_) => {
                    self.partial_target.extend_from_slice(bytes);
                    // One that is too long is for the parser to reject.
                    let too_long = self.partial_target.len() > TARGET_MAX;
                    Some(if too_long { std::mem::take(&mut self.partial_target) } else { Vec::new() })
                }
                Scanned::TargetEnd(_) if self.partial_target.is_empty() => self.escape(bytes),
                Scanned::TargetEnd(_) => {
                    let whole = [&std::mem::take(&mut self.partial_target), bytes].concat();
                    self.escape(&whole).or(Some(whole))
                }
            };
            if replacement.is_some() || output.is_some() {
                output
                    .get_or_insert_with(|| input[..at].to_vec())
                    .extend_from_slice(replacement.as_deref().unwrap_or(bytes));
            }
            at += count;
        }
        if self.scanner.is_http2() {
            self.inner.cork();
        }
        if self.scanner.has_lost_track() {
            self.untimed.cancel();
        }
        output
    }

    fn escape(&self, target: &[u8]) -> Option<Vec<u8>> {
        let escaped = escape_target(target);
        self.raw_targets.lock().push_back(escaped.is_some().then(|| RawTarget::new(target)));
        escaped.map(String::into_bytes)
    }

    /// How many bytes at the start of one of hyper's writes must not reach the client as they are, if any.
    fn intercept(&self, written: &[u8]) -> Option<usize> {
        self.outbox.suppressed(written).or_else(|| self.replace_rejection(written))
    }

    /// Queues hyper's response to a request that it cannot parse, with the error headers. hyper has no hook for that
    /// response, but it is the only head that hyper writes while no request is under way.
    fn replace_rejection(&self, written: &[u8]) -> Option<usize> {
        let edit = self.error_headers.as_ref()?;
        let is_rejection = written.starts_with(b"HTTP/1.")
            && written.ends_with(b"\r\n\r\n")
            && !self.scanner.is_http2()
            && self.current.is_none();
        let open_head = written.strip_suffix(b"\r\n").filter(|_| is_rejection)?;
        let mut headers = HeaderMap::new();
        edit(&mut headers);
        self.outbox.push_head(open_head, &headers);
        Some(written.len())
    }

    /// Ready when a head is overdue. Its time runs from when the parser first waits for it.
    fn poll_head_deadline(&mut self, cx: &mut Context<'_>) -> Poll<()> {
        let awaited = self.scanner.awaited_head();
        self.head_deadline.take_if(|(head, _)| Some(*head) != awaited);
        let Some(head) = awaited else { return Poll::Pending };
        self.head_deadline.get_or_insert_with(|| (head, Box::pin(sleep(self.head_timeout)))).1.as_mut().poll(cx)
    }

    /// Ready when the parser may see the end of the stream, at which it drops the request in flight.
    fn poll_grace(&mut self, cx: &mut Context<'_>) -> Poll<()> {
        if self.scanner.is_http2() || !self.activity.is_busy() {
            return Poll::Ready(());
        }

        self.current.note_client_close();
        self.grace.get_or_insert_with(|| Box::pin(sleep(HALF_CLOSE_GRACE))).as_mut().poll(cx)
    }
}

impl<T: AsyncRead + AsyncWrite + Unpin> ClientStream<T> {
    /// Waits until the first bytes show whether the client speaks HTTP/2. The parser reads them again.
    pub(super) async fn detect_http2(&mut self) -> io::Result<bool> {
        let mut first = Vec::with_capacity(HTTP2_PREFACE.len());
        while first.len() < HTTP2_PREFACE.len() && HTTP2_PREFACE.starts_with(&first) {
            if self.read_buf(&mut first).await? == 0 {
                break;
            }
        }
        first.extend_from_slice(&self.unread);
        self.unread = first.into();
        Ok(self.scanner.is_http2())
    }
}

impl<T: AsyncRead + AsyncWrite + Unpin> AsyncRead for ClientStream<T> {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        let before = buf.filled().len();
        while self.unread.is_empty() {
            if Pin::new(&mut self.inner).poll_read(cx, buf)?.is_pending() {
                ready!(self.poll_head_deadline(cx));
                return Poll::Ready(Err(io::Error::new(io::ErrorKind::TimedOut, SlowHead)));
            }
            if buf.filled().len() == before {
                return self.poll_grace(cx).map(Ok);
            }
            let Some(rewritten) = self.rewrite(&buf.filled()[before..]) else { return Poll::Ready(Ok(())) };
            buf.set_filled(before);
            self.unread = rewritten.into();
        }
        let count = self.unread.len().min(buf.remaining());
        buf.put_slice(&self.unread[..count]);
        self.unread.advance(count);
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for ClientStream<BoxedStream> {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &[u8]) -> Poll<io::Result<usize>> {
        let written = match self.intercept(buf) {
            Some(count) => Poll::Ready(Ok(count)),
            None => Pin::new(&mut self.inner).poll_write(cx, buf),
        };
        self.current.note_write(written)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bufs: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        let written = match bufs.iter().find(|buf| !buf.is_empty()).and_then(|first| self.intercept(first)) {
            Some(count) => Poll::Ready(Ok(count)),
            None => Pin::new(&mut self.inner).poll_write_vectored(cx, bufs),
        };
        self.current.note_write(written)
    }

    fn is_write_vectored(&self) -> bool {
        self.inner.is_write_vectored()
    }

    fn poll_flush(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        let Self { outbox, inner, current, .. } = self.get_mut();
        if outbox.owes_failure() {
            ready!(current.note_write(Pin::new(&mut *inner).poll_flush(cx)))?;
            ready!(inner.inner_mut().poll_signal_failure(cx));
            outbox.set_owes_failure(false);
        }
        let flushed = current.note_write(outbox.poll_flush(cx, inner));
        if flushed.is_ready() && outbox.is_truncated() {
            inner.inner_mut().allow_truncation();
        }
        flushed
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.inner).poll_shutdown(cx)
    }
}
