//! Collects the frames of an HTTP/2 connection into one write.
//!
//! h2 flushes after every DATA frame of 256 bytes or more, so each response would be a TLS record and a system call of its
//! own, and would wake the peer.

use std::io::{self, IoSlice};
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

use super::spare_buffers::{self, CAPACITY};
use crate::io::stream::discard_input;
use crate::overload::pressure::poll_may_read;

/// So many bytes are worth a write of their own, and are not copied.
const LARGE_WRITE: usize = CAPACITY / 2;

/// After reading so many bytes in a row it lets other tasks run. HTTP/2 would otherwise read a whole window before any of it
/// is passed on, while the peer waits and the bytes leave the CPU's cache. Below TLS a pending read would not reach it.
const TURN: usize = CAPACITY;

/// The most bytes that wait for a blocked stream. Each control frame adds the DATA frame before it, and each end has one ping
/// and one change of settings under way.
const BACKLOG_MAX: usize = 2 << 20;
/// Like `BACKLOG_MAX`, but for an application's client, whose frames have 16 KiB by default.
const CLIENT_BACKLOG_MAX: usize = 3 * CAPACITY;

/// A stream that puts off flushes: it wakes the task, and writes when that has nothing left to read. No timer is involved;
/// what other tasks add in between goes out with the same write.
///
/// h2 reads nothing while it cannot write a control frame, so two ends that both send bulk could wait for each other forever.
/// A write therefore waits only if h2 has already read what it can. Other writes go to the buffer.
///
/// **Invariant:** its user reads whenever it is woken, until a read is pending. An HTTP/2 connection does.
pub(crate) struct Corked<T> {
    inner: T,
    is_corked: bool,
    buffer: Vec<u8>,
    /// How much of the buffer was written.
    written: usize,
    flush: Flush,
    /// Bytes since a read was last pending.
    read_in_turn: usize,
    /// Set from a pending read to the next pending write, which ends a poll of h2.
    may_write_wait: bool,
    backlog_max: usize,
}

#[derive(PartialEq, Eq)]
enum Flush {
    Done,
    /// Something was written since.
    Needed,
    /// The task was woken for it, or the stream will wake it.
    Due,
}

impl<T> Corked<T> {
    /// For a connection that is HTTP/2.
    pub(crate) fn new(inner: T) -> Self {
        Self { is_corked: true, backlog_max: BACKLOG_MAX, ..Self::open(inner) }
    }

    /// Passes everything on until [`Corked::cork`].
    pub(crate) fn open(inner: T) -> Self {
        Self {
            inner,
            is_corked: false,
            buffer: Vec::new(),
            written: 0,
            flush: Flush::Done,
            read_in_turn: 0,
            may_write_wait: false,
            backlog_max: CLIENT_BACKLOG_MAX,
        }
    }

    /// The connection has turned out to be HTTP/2.
    pub(crate) fn cork(&mut self) {
        self.is_corked = true;
    }

    /// The stream itself.
    pub(crate) fn inner_mut(&mut self) -> &mut T {
        &mut self.inner
    }

    /// The stream of a connection that was never corked.
    pub(crate) fn into_inner(self) -> T {
        self.inner
    }
}

impl<T: AsyncWrite + Unpin> Corked<T> {
    fn poll_write_buffer(&mut self, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        while self.written < self.buffer.len() {
            match ready!(Pin::new(&mut self.inner).poll_write(cx, &self.buffer[self.written..]))? {
                0 => return Poll::Ready(Err(io::ErrorKind::WriteZero.into())),
                count => self.written += count,
            }
        }
        self.written = 0;
        spare_buffers::give_back(&mut self.buffer);
        Poll::Ready(Ok(()))
    }

    fn poll_write_corked(&mut self, cx: &mut Context<'_>, bufs: &[IoSlice<'_>]) -> Poll<io::Result<usize>> {
        if total_length(bufs) >= LARGE_WRITE && self.inner.is_write_vectored() {
            ready!(self.poll_write_buffer(cx))?;
            self.flush = Flush::Needed;
            return Pin::new(&mut self.inner).poll_write_vectored(cx, bufs);
        }
        if self.buffer.len() >= CAPACITY {
            ready!(self.poll_write_buffer(cx))?;
        }
        if self.buffer.capacity() == 0 {
            self.buffer = spare_buffers::take();
        }
        Poll::Ready(Ok(self.fill_buffer(bufs, CAPACITY)))
    }

    /// Takes bytes for which the stream was pending, so the task will be woken if the backlog is full.
    #[cold]
    fn add_to_backlog(&mut self, bufs: &[IoSlice<'_>]) -> Poll<usize> {
        self.buffer.drain(..std::mem::take(&mut self.written));
        let room = self.backlog_max - self.buffer.len();
        if room == 0 {
            return Poll::Pending;
        }
        self.buffer.reserve_exact(total_length(bufs).min(room));
        Poll::Ready(self.fill_buffer(bufs, self.backlog_max))
    }

    /// Returns how many bytes it has added.
    fn fill_buffer(&mut self, bufs: &[IoSlice<'_>], up_to: usize) -> usize {
        let before = self.buffer.len();
        for buf in bufs {
            let room = up_to - self.buffer.len();
            self.buffer.extend_from_slice(&buf[..buf.len().min(room)]);
        }
        self.flush = Flush::Needed;
        self.buffer.len() - before
    }

    fn poll_due_flush(&mut self, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        if self.flush == Flush::Due {
            ready!(self.poll_write_buffer(cx))?;
            ready!(Pin::new(&mut self.inner).poll_flush(cx))?;
            self.flush = Flush::Done;
        }
        Poll::Ready(Ok(()))
    }
}

fn total_length(bufs: &[IoSlice<'_>]) -> usize {
    bufs.iter().map(|buf| buf.len()).sum()
}

impl<T: AsyncRead + AsyncWrite + Unpin> AsyncRead for Corked<T> {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        if self.is_corked && self.read_in_turn >= TURN {
            self.read_in_turn = 0;
            self.may_write_wait = true;
            // A peer that has sent all and closed rejects window updates. The rest must be read before that counts.
            let _later = self.poll_due_flush(cx);
            cx.waker().wake_by_ref();
            return Poll::Pending;
        }
        let before = buf.filled().len();
        let read = match poll_may_read(cx) {
            Poll::Ready(()) => Pin::new(&mut self.inner).poll_read(cx, buf),
            Poll::Pending => Poll::Pending,
        };
        self.may_write_wait = read.is_pending();
        if read.is_pending() {
            self.read_in_turn = 0;
            ready!(self.poll_due_flush(cx))?;
        }
        self.read_in_turn = self.read_in_turn.saturating_add(buf.filled().len() - before);
        read
    }
}

impl<T: AsyncRead + AsyncWrite + Unpin> AsyncWrite for Corked<T> {
    fn poll_write(self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &[u8]) -> Poll<io::Result<usize>> {
        if !self.is_corked {
            return Pin::new(&mut self.get_mut().inner).poll_write(cx, buf);
        }
        self.poll_write_vectored(cx, &[IoSlice::new(buf)])
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bufs: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        if !self.is_corked {
            return Pin::new(&mut self.inner).poll_write_vectored(cx, bufs);
        }
        let written = self.poll_write_corked(cx, bufs);
        if written.is_ready() || std::mem::take(&mut self.may_write_wait) {
            return written;
        }
        self.add_to_backlog(bufs).map(Ok)
    }

    fn is_write_vectored(&self) -> bool {
        self.is_corked || self.inner.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        if !self.is_corked {
            return Pin::new(&mut self.inner).poll_flush(cx);
        }
        if self.flush == Flush::Needed {
            self.flush = Flush::Due;
            cx.waker().wake_by_ref();
        }
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        if self.poll_write_buffer(cx)?.is_pending() {
            discard_input(&mut self.inner, cx);
            return Poll::Pending;
        }
        Pin::new(&mut self.inner).poll_shutdown(cx)
    }
}

#[cfg(test)]
mod tests {
    use std::pin::pin;
    use std::sync::Arc;
    use std::sync::atomic::{AtomicUsize, Ordering};

    use bytes::Bytes;
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tokio_util::io::InspectWriter;

    use super::*;

    /// How many writes a server takes for 32 responses at once, over a pipe that holds so many bytes.
    async fn writes(size: usize, pipe: usize, wrap: fn(Counted) -> Corked<Counted>) -> usize {
        let (client, server) = tokio::io::duplex(pipe);
        let count = Arc::new(AtomicUsize::new(0));
        let counting = Arc::clone(&count);
        let server = wrap(InspectWriter::new(server, Box::new(move |_| _ = counting.fetch_add(1, Ordering::Relaxed))));
        telemetry::spawn(async move {
            let mut connection = h2::server::handshake(server).await.unwrap();
            while let Some(Ok((_, mut respond))) = connection.accept().await {
                telemetry::spawn(async move {
                    let mut body = respond.send_response(http::Response::new(()), false).unwrap();
                    body.send_data(Bytes::from(vec![7; size]), true).unwrap();
                });
            }
        });
        let (mut requests, connection) = h2::client::handshake(Corked::new(client)).await.unwrap();
        telemetry::spawn(connection);
        let mut readers = tokio::task::JoinSet::new();
        for _ in 0..32 {
            requests = requests.ready().await.unwrap();
            let (response, _) =
                requests.clone().send_request(http::Request::get("http://a/").body(()).unwrap(), true).unwrap();
            readers.spawn(async move {
                let (mut body, mut received) = (response.await.unwrap().into_body(), 0);
                while let Some(data) = body.data().await {
                    let length = data.unwrap().len();
                    body.flow_control().release_capacity(length).unwrap();
                    received += length;
                }
                received
            });
        }
        let received = tokio::time::timeout(std::time::Duration::from_secs(1), readers.join_all()).await;
        assert_eq!(received.expect("nothing stalls"), [size; 32]);
        count.load(Ordering::Relaxed)
    }

    type Counted = InspectWriter<tokio::io::DuplexStream, Box<dyn FnMut(&[u8]) + Send>>;

    #[tokio::test(start_paused = true)]
    async fn responses_that_are_ready_together_take_one_write() {
        assert!(writes(1024, 1 << 20, Corked::open).await >= 32);
        let corked = writes(1024, 1 << 20, Corked::new).await;
        assert!(corked <= 3, "{corked} writes, with those of the handshake");
    }

    #[tokio::test]
    async fn a_large_write_is_not_held_back_and_follows_what_was() {
        let mut corked = Corked::new(tokio::io::join(tokio::io::empty(), Vec::new()));
        let large = vec![2; LARGE_WRITE];
        corked.write_all(&[1]).await.unwrap();
        assert!(corked.inner.writer().is_empty());
        corked.write_all(&large).await.unwrap();
        assert!(*corked.inner.writer() == [&[1], &large[..]].concat());
        assert_eq!(corked.buffer.capacity(), 0);
    }

    #[tokio::test]
    async fn a_blocked_write_waits_after_a_pending_read_and_otherwise_when_the_backlog_is_full() {
        let sent: Vec<u8> = (0..251).cycle().take(2 * BACKLOG_MAX).collect();
        let (io, mut peer) = tokio::io::duplex(1000);
        let mut corked = Corked::new(io);
        let cx = &mut Context::from_waker(std::task::Waker::noop());
        assert!(pin!(corked.read_u8()).poll(cx).is_pending());
        let mut rest = &sent[..];
        let writes = [(); 4].map(|()| pin!(corked.write_buf(&mut rest)).poll(cx).map(Result::unwrap));
        assert_eq!(writes, [Poll::Ready(1000), Poll::Pending, Poll::Ready(BACKLOG_MAX), Poll::Pending]);

        let mut received = Vec::new();
        tokio::try_join!(corked.shutdown(), peer.read_to_end(&mut received)).unwrap();
        assert!(received == sent[..1000 + BACKLOG_MAX]);
    }

    #[tokio::test]
    async fn other_tasks_run_while_a_peer_never_stops_sending() {
        let other = telemetry::spawn(async {});
        // Unlike a socket, a slice knows nothing of tokio's budget.
        let sent = vec![0; 16 * TURN];
        let (mut corked, mut received) = (Corked::new(tokio::io::join(&sent[..], Vec::new())), 0);
        while !other.is_finished() {
            received += corked.read(&mut [0; 4096]).await.unwrap();
            assert!(received <= 2 * TURN, "{received} bytes");
        }
    }

    #[tokio::test]
    async fn all_that_a_peer_sent_before_it_closed_is_read_though_writes_fail() {
        let (mut peer, io) = tokio::io::duplex(8 * TURN);
        peer.write_all(&vec![0; 4 * TURN]).await.unwrap();
        drop(peer);
        let mut corked = Corked::new(io);
        corked.write_all(b"a window update").await.unwrap();
        corked.flush().await.unwrap();
        assert_eq!(corked.read_to_end(&mut Vec::new()).await.unwrap(), 4 * TURN);
    }

    #[tokio::test(start_paused = true)]
    async fn nothing_is_left_behind_when_the_stream_takes_little_at_a_time() {
        for (size, pipe) in [(1, 1), (1024, 100), (200_000, 5_000), (200_000, 1 << 20)] {
            assert!(writes(size, pipe, Corked::new).await > 0);
        }
    }
}
