//! Sends a body on an HTTP/2 stream, as the peer's window allows.

use std::future::poll_fn;
use std::pin::pin;
use std::task::Poll;
use std::time::Duration;

use bytes::Bytes;
use h2::{Reason, SendStream};
use http_body::Body as _;
use http_body_util::BodyExt;
use tokio::time::{sleep, timeout};

use crate::http::body::{Body, BodyError, chain};
use crate::http2::{PeerKind, QueuedFrames, StreamMeter};
use crate::overload::{Direction, Share};

/// The error code with which the stream of a shed request is reset.
pub(super) const SHED_REASON: Reason = Reason::ENHANCE_YOUR_CALM;

/// The first piece of a body is handed to h2 without waiting for the peer's window if it has at most so many bytes, so
/// that it leaves together with the head.
const SMALL: usize = 16 * 1024;
/// A response of up to this many bytes to a client in the mesh is over when h2 has it, which saves a wake of its task.
const UNTRACKED_MAX: usize = 2 * 1024;

/// How long the body of a rejection may wait for its client. It counts for no source, so nothing else would free it.
const REJECTION_TIMEOUT: Duration = Duration::from_secs(1);

/// Delay between a failure of a response's body and the reset of its stream. A reset discards the frames that h2 has not
/// written yet, the head included, and h2 does not report when it has written them.
const RESET_DELAY: Duration = Duration::from_millis(20);

struct Sender<'a> {
    /// Set for a request. It is dropped before the stream, because a connection reads its meter when it closes.
    meter: Option<StreamMeter>,
    stream: SendStream<Bytes>,
    /// Set for a response. The body of a request reports its own waits.
    share: Option<&'a Share>,
    /// Bytes that may still be sent without being tracked.
    untracked: usize,
    queued: Option<QueuedFrames>,
}

pub(super) async fn send_request_body(stream: SendStream<Bytes>, body: Body, meter: StreamMeter) {
    Sender { stream, share: None, untracked: usize::MAX, queued: None, meter: Some(meter) }.send(body).await;
}

/// Sends the body of a response. If the body breaks off, the peer gets what came before and then a reset.
///
/// The request keeps its share until h2 has written the last frame. Otherwise a client could leave any number of complete
/// responses in the proxy's memory.
pub(crate) async fn send_response_body(stream: SendStream<Bytes>, body: Body, share: &Share, client: PeerKind) {
    let untracked = if client == PeerKind::Outside { 0 } else { UNTRACKED_MAX };
    let mut sender = Sender { stream, share: Some(share), untracked, queued: None, meter: None };
    let is_sent = share.unless_shed(pin!(sender.send(body))).await.is_some();
    if !is_sent {
        sender.stream.send_reset(SHED_REASON);
    }
}

impl Sender<'_> {
    async fn send(&mut self, mut body: Body) {
        let mut is_first = true;
        let is_complete = loop {
            let frame = tokio::select! {
                biased;
                frame = body.frame() => frame,
                _ = poll_fn(|cx| self.stream.poll_reset(cx)) => return,
            };
            match frame.map(|frame| frame.map(http_body::Frame::into_data)) {
                None => break self.stream.send_data(Bytes::new(), true).is_ok(),
                Some(Err(error)) => {
                    tracing::debug!(error = chain(&error), "a body was aborted");
                    drop(body);
                    if self.share.is_some() {
                        Box::pin(sleep(RESET_DELAY)).await;
                    }
                    return self.stream.send_reset(reset_reason(&error));
                }
                Some(Ok(Ok(data))) => {
                    let (data, last) = (self.track(data), body.is_end_stream());
                    let is_sent = if std::mem::take(&mut is_first) && (1..=SMALL).contains(&data.len()) {
                        self.stream.send_data(data, last).is_ok()
                    } else {
                        self.send_data(data, last).await
                    };
                    if !is_sent || last {
                        break is_sent;
                    }
                }
                Some(Ok(Err(frame))) => {
                    if let Ok(trailers) = frame.into_trailers() {
                        break self.stream.send_trailers(trailers).is_ok();
                    }
                }
            }
        };
        drop(body);
        if is_complete {
            self.meter.iter_mut().for_each(StreamMeter::end);
        }
        if let Some(queued) = self.queued.take().filter(|_| is_complete) {
            self.set_blocked(true);
            let written = Box::pin(queued.written());
            if self.share.is_none_or(Share::is_admitted) {
                written.await;
            } else if Box::pin(timeout(REJECTION_TIMEOUT, written)).await.is_err() {
                self.stream.send_reset(SHED_REASON);
            }
        }
    }

    fn track(&mut self, data: Bytes) -> Bytes {
        self.meter.iter_mut().for_each(|meter| meter.add(data.len()));
        let left = self.untracked.checked_sub(data.len());
        self.untracked = left.unwrap_or(0);
        if left.is_some() { data } else { self.queued.get_or_insert_default().track(data) }
    }

    fn set_blocked(&self, is_blocked: bool) {
        self.share.inspect(|share| share.set_blocked(Direction::ToClient, is_blocked));
    }

    /// Sends as the peer's window allows; false when the peer went away.
    async fn send_data(&mut self, mut data: Bytes, last: bool) -> bool {
        while !data.is_empty() {
            self.stream.reserve_capacity(data.len());
            let granted = poll_fn(|cx| {
                let granted = match self.stream.capacity() {
                    0 => self.stream.poll_capacity(cx),
                    capacity => Poll::Ready(Some(Ok(capacity))),
                };
                self.set_blocked(granted.is_pending());
                granted
            });
            match granted.await {
                Some(Ok(0)) => {}
                Some(Ok(granted)) => {
                    let part = data.split_to(granted.min(data.len()));
                    let end = last && data.is_empty();
                    if self.stream.send_data(part, end).is_err() {
                        return false;
                    }
                    if end {
                        return true;
                    }
                }
                Some(Err(_)) | None => return false,
            }
        }
        !last || self.stream.send_data(Bytes::new(), true).is_ok()
    }
}

/// gRPC tells a sender that cancelled its stream from one that failed.
fn reset_reason(error: &BodyError) -> Reason {
    let mut causes = std::iter::successors(Some(error as &dyn std::error::Error), |error| error.source());
    let is_cancelled = causes
        .any(|cause| cause.downcast_ref::<h2::Error>().is_some_and(|error| error.reason() == Some(Reason::CANCEL)));
    if is_cancelled { Reason::CANCEL } else { Reason::INTERNAL_ERROR }
}
