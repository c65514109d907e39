//! The receiving direction of a stream, whose unread bytes take little more memory than their number.
//!
//! `h2` keeps a few hundred bytes for each frame that waits, and the whole buffer into which it was read. So a task moves the
//! frames of a longer stream into a compact queue while they wait.

use std::collections::VecDeque;
use std::sync::{Arc, Weak};
use std::task::{Context, Poll, Wake, Waker};
use std::time::Duration;

use bytes::Bytes;
use futures_util::FutureExt;
use h2::RecvStream;
use http::HeaderMap;
use parking_lot::Mutex;
use tokio::sync::Notify;
use tokio::time::Instant;
use tokio_util::task::AbortOnDropHandle;

use super::meter::{ConnectionMeter, StreamMeter};

/// How long frames may wait in `h2`. A reader that keeps up takes them sooner, without a copy.
const COMPACT_AFTER: Duration = Duration::from_millis(100);
/// Frames of so many bytes are kept as they are, and smaller ones are merged up to it.
const LARGE: usize = 16 * 1024;
/// A stream with such a frame before its end is not a single small message.
const SMALL_MESSAGE: usize = 4 * 1024;

type Data = Option<Result<Bytes, h2::Error>>;

#[derive(Debug)]
pub(crate) struct Receiver {
    /// Until it is known to be a longer one. Most are a single message, and need no task.
    stream: Option<RecvStream>,
    has_read: bool,
    compacted: Option<Compacted>,
    meter: StreamMeter,
}

#[derive(Debug)]
struct Compacted {
    queue: Arc<Mutex<Queue>>,
    wakers: Arc<Wakers>,
    _task: AbortOnDropHandle<()>,
}

#[derive(Debug)]
struct Queue {
    stream: RecvStream,
    /// Wakes the [`Wakers`].
    waker: Waker,
    chunks: VecDeque<Bytes>,
    /// Small frames that follow the chunks.
    tail: Vec<u8>,
    /// What follows all of them.
    error: Option<h2::Error>,
    has_ended: bool,
}

/// `h2` wakes one task for a stream. This wakes the reader, and the task that compacts.
#[derive(Debug, Default)]
struct Wakers {
    /// Set while the reader waits for a frame.
    reader: Mutex<Option<Waker>>,
    may_have_frames: Notify,
}

impl Wakers {
    /// Resolves when frames may wait. A lone message that the reader has taken at once does not count, so a quiet stream
    /// starts no timer. A busy one does, because that costs less than a look at each frame.
    async fn until_frames_may_wait(&self) {
        loop {
            let quiet_since = Instant::now();
            self.may_have_frames.notified().await;
            // The read of the same frame has notified too.
            self.may_have_frames.notified().now_or_never();

            if quiet_since.elapsed() < COMPACT_AFTER || self.reader.lock().is_none() {
                return;
            }
        }
    }
}

impl Wake for Wakers {
    fn wake(self: Arc<Self>) {
        let reader = self.reader.lock().take();
        reader.into_iter().for_each(Waker::wake);
        self.may_have_frames.notify_one();
    }
}

impl Receiver {
    /// For the body of a request or response.
    pub(crate) fn of_body(stream: RecvStream, meter: &ConnectionMeter) -> Self {
        Self { stream: Some(stream), has_read: false, compacted: None, meter: meter.reader() }
    }

    /// For a flow of bytes.
    pub(crate) fn of_flow(stream: RecvStream, meter: &ConnectionMeter) -> Self {
        Self { stream: None, has_read: false, compacted: Some(Compacted::start(stream)), meter: meter.flow_reader() }
    }

    pub(crate) fn poll_data(&mut self, cx: &mut Context<'_>) -> Poll<Data> {
        if let Some(stream) = &mut self.stream {
            let data = stream.poll_data(cx);
            let is_longer = match &data {
                Poll::Ready(Some(Ok(data))) => {
                    let has_read = std::mem::replace(&mut self.has_read, true);
                    (has_read || data.len() >= SMALL_MESSAGE) && !stream.is_end_stream()
                }
                Poll::Ready(_) => false,
                Poll::Pending => self.has_read,
            };
            if !is_longer {
                return data;
            }
            self.compacted = self.stream.take().map(Compacted::start);
            if data.is_ready() {
                return data;
            }
        }
        self.compacted.as_ref().map_or(Poll::Ready(None), |compacted| compacted.poll_data(cx))
    }

    /// To be called after the end of the data.
    pub(crate) fn poll_trailers(&mut self, cx: &mut Context<'_>) -> Poll<Result<Option<HeaderMap>, h2::Error>> {
        match (&mut self.stream, &self.compacted) {
            (Some(stream), _) => stream.poll_trailers(cx),
            (None, Some(compacted)) => compacted.queue.lock().stream.poll_trailers(cx),
            (None, None) => Poll::Ready(Ok(None)),
        }
    }

    pub(crate) fn is_end_stream(&self) -> bool {
        match (&self.stream, &self.compacted) {
            (Some(stream), _) => stream.is_end_stream(),
            (None, compacted) => compacted.as_ref().is_none_or(|compacted| compacted.queue.lock().is_at_end()),
        }
    }

    /// The bytes that were read.
    pub(crate) fn total(&self) -> u64 {
        self.meter.total()
    }

    /// Dropping the stream is no cancellation from now on.
    pub(crate) fn note_end(&mut self) {
        self.meter.end();
    }

    /// Lets the peer send so many more bytes. That fails only on a stream that is gone, which the next read reports.
    pub(crate) fn release(&mut self, count: usize) {
        self.meter.add(count);
        let _ = match (&mut self.stream, &self.compacted) {
            (Some(stream), _) => stream.flow_control().release_capacity(count),
            (None, Some(compacted)) => compacted.queue.lock().stream.flow_control().release_capacity(count),
            (None, None) => Ok(()),
        };
    }
}

impl Compacted {
    fn start(stream: RecvStream) -> Self {
        let wakers = Arc::new(Wakers::default());
        let (chunks, tail) = Default::default();
        let waker = Waker::from(Arc::clone(&wakers));
        let queue = Arc::new(Mutex::new(Queue { stream, waker, chunks, tail, error: None, has_ended: false }));
        let task = tokio::spawn(compact(Arc::downgrade(&queue), Arc::clone(&wakers)));
        Self { queue, wakers, _task: AbortOnDropHandle::new(task) }
    }

    fn poll_data(&self, cx: &mut Context<'_>) -> Poll<Data> {
        // Before the stream is polled, or a frame that arrives in between would wake nobody.
        *self.wakers.reader.lock() = Some(cx.waker().clone());
        let data = self.queue.lock().poll_next();
        if data.is_ready() {
            *self.wakers.reader.lock() = None;
            // The reader may never come back, and `h2` reports further frames only after a poll that found none.
            self.wakers.may_have_frames.notify_one();
        }
        data
    }
}

/// Holds the queue weakly, so that dropping the receiver releases the stream at once.
async fn compact(queue: Weak<Mutex<Queue>>, wakers: Arc<Wakers>) {
    loop {
        tokio::time::sleep(COMPACT_AFTER).await;
        if queue.upgrade().is_none_or(|queue| queue.lock().take_waiting_frames().is_ready()) {
            return;
        }
        wakers.until_frames_may_wait().await;
    }
}

impl Queue {
    fn poll_stream(&mut self) -> Poll<Data> {
        if self.has_ended {
            return Poll::Ready(self.error.take().map(Err));
        }
        let data = self.stream.poll_data(&mut Context::from_waker(&self.waker));
        self.has_ended = matches!(data, Poll::Ready(None | Some(Err(_))));
        data
    }

    fn poll_next(&mut self) -> Poll<Data> {
        if self.chunks.is_empty() {
            self.finish_tail();
        }
        let Some(chunk) = self.chunks.pop_front() else { return self.poll_stream() };
        Poll::Ready(Some(Ok(chunk)))
    }

    fn is_at_end(&self) -> bool {
        self.chunks.is_empty() && self.tail.is_empty() && self.error.is_none() && self.stream.is_end_stream()
    }

    /// Ready at the end of the stream.
    fn take_waiting_frames(&mut self) -> Poll<()> {
        while !self.has_ended {
            match self.poll_stream() {
                Poll::Ready(Some(Ok(frame))) => self.push(frame),
                Poll::Ready(Some(Err(error))) => self.error = Some(error),
                Poll::Ready(None) | Poll::Pending => break,
            }
        }
        if self.has_ended { Poll::Ready(()) } else { Poll::Pending }
    }

    fn push(&mut self, frame: Bytes) {
        if frame.len() >= LARGE {
            self.finish_tail();
            return self.chunks.push_back(frame);
        }
        self.tail.extend_from_slice(&frame);
        if self.tail.len() >= LARGE {
            self.finish_tail();
        }
    }

    fn finish_tail(&mut self) {
        if !self.tail.is_empty() {
            self.chunks.push_back(std::mem::take(&mut self.tail).into_boxed_slice().into());
        }
    }
}

#[cfg(test)]
mod tests {
    use std::future::poll_fn;

    use http::{Request, Response};

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn frames_that_wait_are_merged_and_keep_their_order_and_their_end() {
        for is_reset in [false, true] {
            let (client, server) = tokio::io::duplex(64 * 1024);
            let (mut requests, connection) = h2::client::handshake(client).await.unwrap();
            telemetry::spawn(connection);
            let (_response, mut sender) =
                requests.send_request(Request::post("http://a/").body(()).unwrap(), false).unwrap();
            let mut builder = h2::server::Builder::new();
            let mut server = builder.data_frame_budget(usize::MAX).handshake::<_, Bytes>(server).await.unwrap();
            let (request, mut respond) = server.accept().await.unwrap().unwrap();
            let _response = respond.send_response(Response::new(()), false).unwrap();
            telemetry::spawn(async move { server.accept().await.map(drop) });
            let mut receiver = Receiver::of_flow(request.into_body(), &ConnectionMeter::default());

            // The reader takes a lone message, waits for the next, and then never comes back.
            tokio::time::sleep(COMPACT_AFTER * 3).await;
            sender.send_data(Bytes::from_static(b"lone"), false).unwrap();
            assert_eq!(poll_fn(|cx| receiver.poll_data(cx)).await.unwrap().unwrap(), "lone");
            assert!(poll_fn(|cx| receiver.poll_data(cx)).now_or_never().is_none());
            tokio::time::sleep(COMPACT_AFTER * 3).await;

            let sent: Vec<u8> = (0..=255).cycle().take(20_000).collect();
            for message in sent.chunks(20) {
                sender.send_data(Bytes::copy_from_slice(message), false).unwrap();
                tokio::time::sleep(Duration::from_millis(10)).await;
            }
            match is_reset {
                true => sender.send_reset(h2::Reason::CANCEL),
                false => sender.send_data(Bytes::new(), true).unwrap(),
            }
            tokio::time::sleep(COMPACT_AFTER * 3).await;
            assert!(!receiver.is_end_stream());
            let mut chunks = Vec::new();
            let end = loop {
                match poll_fn(|cx| receiver.poll_data(cx)).await {
                    Some(Ok(chunk)) => chunks.push(chunk),
                    end => break end,
                }
            };
            assert_eq!((chunks.len(), chunks.concat(), end.is_some()), (2, sent, is_reset));
        }
    }
}
