//! One HTTP/2 stream as a byte stream.

use std::future::Future;
use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use bytes::{Buf, Bytes};
use h2::{Reason, SendStream};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::sync::oneshot;

use crate::http2::{QueuedFrames, Receiver, StreamCounter, StreamGuard, StreamMeter};
use crate::io::copy::{ChunkBuffer, ChunkStream};
use crate::io::stream::AbortableStream;

/// A frame of so many bytes is worth a write of its own. Smaller ones are copied together.
const LARGE_FRAME: usize = 32 * 1024;
/// How long the reset of a stream waits for the bytes that were written before it.
const RESET_DELAY_MAX: Duration = Duration::from_secs(1);

/// A flow on an HTTP/2 connection, both directions.
///
/// Shutdown sends `END_STREAM`; dropping it before both directions ended sends `RST_STREAM(CANCEL)`.
#[derive(Debug)]
pub struct H2Io {
    reader: H2Reader,
    writer: H2Writer,
}

impl H2Io {
    /// Joins the two directions of one stream.
    pub fn join(reader: H2Reader, writer: H2Writer) -> Self {
        Self { reader, writer }
    }

    /// An accepted stream of a connection that is not HBONE.
    pub(crate) fn of_stream(received: Receiver, sent: SendStream<Bytes>) -> Self {
        Self::join(H2Reader::open(received, Arc::new(StreamCounter::default().enter())), H2Writer::new(sent))
    }

    /// Sends the first bytes of a new flow ahead of time. Its user still writes them, and then they are skipped.
    pub(crate) fn send_early(&mut self, bytes: Bytes) {
        self.writer.sent_early = bytes.len();
        // The response reports a stream that has failed.
        let _ = self.writer.send(bytes, false);
    }

    /// Resolves when the peer has reset the stream, or its connection has ended.
    pub async fn reset_by_peer(&mut self) {
        std::future::poll_fn(|cx| self.writer.poll_failure(cx)).await;
    }

    /// Why the stream no longer takes bytes; pending while it does.
    pub(crate) fn poll_write_failure(&mut self, cx: &mut Context<'_>) -> Poll<io::Error> {
        self.writer.poll_failure(cx)
    }

    /// Splits the two directions.
    pub fn split(self) -> (H2Reader, H2Writer) {
        (self.reader, self.writer)
    }

    /// Ends the stream at once, both directions, with a reason that the peer sees.
    pub fn reset(mut self, reason: Reason) {
        self.writer.reset(reason);
    }
}

impl ChunkStream for H2Io {
    fn poll_read_chunk(&mut self, cx: &mut Context<'_>, buffer: &mut ChunkBuffer) -> Poll<io::Result<Bytes>> {
        let reader = &mut self.reader;
        if reader.chunk.is_empty() {
            let Poll::Ready(chunk) = reader.poll_chunk(cx) else {
                buffer.release_if_unshared();
                return Poll::Pending;
            };
            reader.chunk = chunk?.unwrap_or_default();
        }

        if reader.chunk.len() < LARGE_FRAME {
            return buffer.poll_read(cx, reader);
        }
        reader.release(reader.chunk.len());
        Poll::Ready(Ok(std::mem::take(&mut reader.chunk)))
    }

    fn poll_write_chunk(&mut self, cx: &mut Context<'_>, chunk: &mut Bytes) -> Poll<io::Result<()>> {
        self.writer.poll_send(cx, chunk.len(), |count| chunk.slice(..count)).map_ok(|count| chunk.advance(count))
    }
}

/// Dropping it before its end always resets it.
impl AbortableStream for H2Io {
    fn abort(&self) {}
}

impl AsyncRead for H2Io {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.reader).poll_read(cx, buffer)
    }
}

impl AsyncWrite for H2Io {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.writer).poll_write(cx, bytes)
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.writer).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.writer).poll_shutdown(cx)
    }
}

/// Where the bytes of an [`H2Reader`] come from.
#[derive(Debug)]
enum Source {
    /// The response has not come yet.
    Awaiting(oneshot::Receiver<Receiver>),
    Open(Receiver),
    /// All bytes were received.
    Ended,
    /// The peer refused the stream, or it failed.
    Failed,
}

/// The receiving direction of a stream.
#[derive(Debug)]
pub struct H2Reader {
    source: Source,
    /// What was received but not read; its flow control is not released yet.
    chunk: Bytes,
    _in_use: Arc<StreamGuard>,
}

impl H2Reader {
    /// Reads a body that is there already.
    pub(super) fn open(body: Receiver, in_use: Arc<StreamGuard>) -> Self {
        Self { source: Source::Open(body), chunk: Bytes::new(), _in_use: in_use }
    }

    /// Reads the body of a response that is yet to come.
    pub(super) fn awaiting(body: oneshot::Receiver<Receiver>, in_use: Arc<StreamGuard>) -> Self {
        Self { source: Source::Awaiting(body), chunk: Bytes::new(), _in_use: in_use }
    }

    /// Lets the peer send so many more bytes.
    fn release(&mut self, count: usize) {
        if let Source::Open(body) = &mut self.source {
            body.release(count);
        }
    }

    /// The next bytes, whole as they were received; `None` at the end.
    fn poll_chunk(&mut self, cx: &mut Context<'_>) -> Poll<io::Result<Option<Bytes>>> {
        loop {
            match &mut self.source {
                Source::Awaiting(body) => match ready!(Pin::new(body).poll(cx)) {
                    Ok(body) => self.source = Source::Open(body),
                    Err(_) => self.source = Source::Failed,
                },
                Source::Open(body) => match ready!(body.poll_data(cx)) {
                    Some(Ok(bytes)) if bytes.is_empty() => {}
                    Some(Ok(bytes)) => return Poll::Ready(Ok(Some(bytes))),
                    Some(Err(error)) => {
                        self.source = Source::Failed;
                        return Poll::Ready(Err(stream_error(error)));
                    }
                    None => {
                        body.note_end();
                        self.source = Source::Ended;
                    }
                },
                Source::Ended => return Poll::Ready(Ok(None)),
                Source::Failed => {
                    let message = "the peer rejected the stream or the connection failed";
                    return Poll::Ready(Err(io::Error::new(io::ErrorKind::ConnectionReset, message)));
                }
            }
        }
    }
}

impl AsyncRead for H2Reader {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        if buffer.remaining() == 0 {
            return Poll::Ready(Ok(()));
        }
        let this = &mut *self;
        // A caller may hand in a buffer that holds bytes of earlier reads.
        let before = buffer.filled().len();
        // As much as fits and is there: one read for many small frames.
        while buffer.remaining() > 0 {
            if this.chunk.is_empty() {
                match this.poll_chunk(cx) {
                    Poll::Ready(Ok(Some(chunk))) => this.chunk = chunk,
                    // Reported by the next read; the bytes so far are good.
                    Poll::Ready(Ok(None) | Err(_)) | Poll::Pending if buffer.filled().len() > before => break,
                    Poll::Ready(Ok(None)) => break,
                    Poll::Ready(Err(error)) => return Poll::Ready(Err(error)),
                    Poll::Pending => return Poll::Pending,
                }
            }
            let count = this.chunk.len().min(buffer.remaining());
            buffer.put_slice(&this.chunk[..count]);
            this.chunk.advance(count);
            this.release(count);
        }
        Poll::Ready(Ok(()))
    }
}

/// The sending direction of a stream.
#[derive(Debug)]
pub struct H2Writer {
    /// Taken on drop.
    stream: Option<SendStream<Bytes>>,
    queued: QueuedFrames,
    /// `END_STREAM` or `RST_STREAM` was sent.
    ended: bool,
    /// So many of the next bytes were sent already.
    sent_early: usize,
    /// Set on a client's connection.
    meter: Option<StreamMeter>,
}

impl H2Writer {
    pub(super) fn new(stream: SendStream<Bytes>) -> Self {
        Self { stream: Some(stream), queued: QueuedFrames::default(), ended: false, sent_early: 0, meter: None }
    }

    pub(super) fn metered(mut self, meter: StreamMeter) -> Self {
        self.meter = Some(meter);
        self
    }

    fn stream(&mut self) -> io::Result<&mut SendStream<Bytes>> {
        self.stream.as_mut().ok_or_else(|| io::ErrorKind::BrokenPipe.into())
    }

    /// Queues a frame; false if the stream takes none.
    fn send(&mut self, bytes: Bytes, is_last: bool) -> bool {
        self.meter.iter_mut().for_each(|meter| meter.add(bytes.len()));
        let frame = self.queued.track(bytes);
        self.stream().is_ok_and(|stream| stream.send_data(frame, is_last).is_ok())
    }

    /// Ends the stream at once, both directions.
    pub fn reset(&mut self, reason: Reason) {
        self.ended = true;
        self.stream.iter_mut().for_each(|stream| stream.send_reset(reason));
    }

    /// Sends as many of `length` bytes as the peer's window allows, which `first` returns by their number.
    fn poll_send(
        &mut self,
        cx: &mut Context<'_>,
        length: usize,
        first: impl FnOnce(usize) -> Bytes,
    ) -> Poll<io::Result<usize>> {
        if length == 0 {
            return Poll::Ready(Ok(0));
        }
        if self.ended {
            return Poll::Ready(Err(io::ErrorKind::BrokenPipe.into()));
        }
        if self.sent_early > 0 {
            let count = self.sent_early.min(length);
            self.sent_early -= count;
            return Poll::Ready(Ok(count));
        }
        loop {
            let count = self.stream()?.capacity().min(length);
            if count > 0 {
                return match self.send(first(count), false) {
                    true => Poll::Ready(Ok(count)),
                    false => self.poll_failure(cx).map(Err),
                };
            }
            self.stream()?.reserve_capacity(length);
            match ready!(self.stream()?.poll_capacity(cx)) {
                Some(Ok(_)) => {}
                Some(Err(_)) | None => return self.poll_failure(cx).map(Err),
            }
        }
    }

    /// Why the stream no longer takes bytes; pending while it does.
    fn poll_failure(&mut self, cx: &mut Context<'_>) -> Poll<io::Error> {
        let Some(stream) = &mut self.stream else { return Poll::Ready(io::ErrorKind::BrokenPipe.into()) };
        match ready!(stream.poll_reset(cx)) {
            Ok(Reason::NO_ERROR | Reason::STREAM_CLOSED) => Poll::Ready(io::ErrorKind::BrokenPipe.into()),
            Ok(reason) => Poll::Ready(stream_error(reason.into())),
            Err(error) => Poll::Ready(stream_error(error)),
        }
    }
}

impl AsyncWrite for H2Writer {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        self.poll_send(cx, bytes.len(), |count| Bytes::copy_from_slice(&bytes[..count]))
    }

    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        // The connection's task writes the data.
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        if self.ended {
            return Poll::Ready(Ok(()));
        }
        self.meter.iter_mut().for_each(StreamMeter::end_unconfirmed);
        self.ended = self.send(Bytes::new(), true);
        if self.ended { Poll::Ready(Ok(())) } else { self.poll_failure(cx).map(Err) }
    }
}

impl Drop for H2Writer {
    fn drop(&mut self) {
        // The connection may close as soon as the stream is gone, and then reads its meter.
        self.meter = None;
        // A flow without `END_STREAM` is reset: the peer must not take a truncated flow for a complete one. When the sending
        // direction did end, h2 itself cancels the rest of the receiving one.
        let (Some(mut stream), has_ended) = (self.stream.take(), self.ended) else { return };
        let mut end = move || {
            if !has_ended {
                stream.send_reset(Reason::CANCEL);
            }
        };
        let Some(runtime) = tokio::runtime::Handle::try_current().ok().filter(|_| !self.queued.is_empty()) else {
            return end();
        };
        // What an application sent just before its reset is often the reason for it.
        let queued = self.queued.clone();
        runtime.spawn(async move {
            let _ = tokio::time::timeout(RESET_DELAY_MAX, queued.written()).await;
            end();
        });
    }
}

/// The I/O error that readers and writers of a failed stream get.
fn stream_error(error: h2::Error) -> io::Error {
    let kind = if error.is_reset() || error.is_go_away() {
        io::ErrorKind::ConnectionReset
    } else if let Some(error) = error.get_io() {
        // TLS inside the flow may accept an unexpected end as its own (`TlsClose::lenient`).
        if error.kind() == io::ErrorKind::UnexpectedEof { io::ErrorKind::ConnectionReset } else { error.kind() }
    } else {
        io::ErrorKind::BrokenPipe
    };
    io::Error::new(kind, error)
}
