//! A request body that can be sent more than once.

use std::collections::VecDeque;
use std::future::poll_fn;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use bytes::{Bytes, BytesMut};
use http::HeaderMap;
use http_body::{Body as HttpBody, Frame, SizeHint};
use http_body_util::BodyExt;
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::oneshot;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::{Body, BodyError};

/// The most bytes of a request body that are kept for another attempt. The limit bounds the memory that one request
/// holds: a longer body is forwarded, but cannot be sent again.
pub const REPLAY_MAX: usize = 64 * 1024;

/// What keeping a part costs at least, in bytes.
const PART_COST: usize = 64;

#[derive(Clone)]
enum Part {
    Data(Bytes),
    Trailers(HeaderMap),
}

impl Part {
    fn into_frame(self) -> Frame<Bytes> {
        match self {
            Self::Data(data) => Frame::data(data),
            Self::Trailers(trailers) => Frame::trailers(trailers),
        }
    }
}

struct ReplayState {
    source: Body,
    /// What was read and may be needed again.
    kept: VecDeque<Part>,
    kept_bytes: usize,
    /// How much of `kept` the current attempt has taken.
    cursor: usize,
    /// Whether what is read is still kept.
    keep: bool,
    /// Some of what was read is gone, so no further attempt is possible.
    lost: bool,
    ended: bool,
    /// The source has failed.
    broken: bool,
    /// Bytes taken from the source.
    bytes: u64,
    /// The length that the client declared.
    declared: Option<u64>,
    /// An attempt has polled the source, which wakes only one reader.
    has_reader: bool,
    /// The attempt that may read; older ones are void.
    attempt: u64,
    /// Receivers of a copy of the whole body.
    copies: Vec<oneshot::Sender<Option<Bytes>>>,
    /// Cancelled when the whole body was read, or can no longer be; made when a timeout waits for that.
    fully_read: Option<CancellationToken>,
    /// When `fully_read` was cancelled.
    fully_read_at: Option<Instant>,
}

/// The body of one request across its attempts. Bodies longer than [`REPLAY_MAX`] pass, but only once.
/// Most requests have no body, and need no state.
pub struct Replay(Option<Arc<Mutex<ReplayState>>>);

impl Replay {
    /// Takes over the body of a request.
    pub fn new(source: Body) -> Self {
        if source.is_end_stream() {
            return Self(None);
        }
        let declared = source.size_hint().exact();
        Self(Some(Arc::new(Mutex::new(ReplayState {
            source,
            kept: VecDeque::new(),
            kept_bytes: 0,
            cursor: 0,
            keep: true,
            lost: false,
            ended: false,
            broken: false,
            bytes: 0,
            declared,
            has_reader: false,
            attempt: 0,
            copies: Vec::new(),
            fully_read: None,
            fully_read_at: None,
        }))))
    }

    fn state(&self) -> Option<MutexGuard<'_, ReplayState>> {
        self.0.as_deref().map(Mutex::lock)
    }

    /// A copy of the whole body once it was read; `None` when it is longer than [`REPLAY_MAX`] or broke off.
    pub fn copy(&self) -> oneshot::Receiver<Option<Bytes>> {
        let (sender, receiver) = oneshot::channel();
        let Some(mut shared) = self.state() else {
            let _has_receiver = sender.send(Some(Bytes::new()));
            return receiver;
        };
        shared.copies.push(sender);
        if shared.ended || shared.lost || !shared.keep {
            shared.send_copies();
        }
        receiver
    }

    /// Resolves when a timeout expires that starts now or, as in Envoy, when the client has sent the whole body. Never
    /// resolves without a timeout.
    pub fn timeout(&self, timeout: Option<Duration>) -> impl Future<Output = ()> + Send + use<> {
        // Boxed: most routes have none.
        let expiry = timeout.filter(|timeout| !timeout.is_zero()).map(|timeout| Box::pin(self.expiry(timeout)));
        async move {
            match expiry {
                Some(expiry) => expiry.await,
                None => std::future::pending().await,
            }
        }
    }

    fn expiry(&self, timeout: Duration) -> impl Future<Output = ()> + Send + use<> {
        let started = Instant::now();
        let unread = self.state().filter(|state| !state.is_fully_read());
        let upload = unread.map(|mut state| state.fully_read.get_or_insert_default().clone()).zip(self.0.clone());
        async move {
            let mut since = started;
            if let Some((fully_read, shared)) = upload {
                fully_read.run_until_cancelled(poll_fn(|cx| shared.lock().poll_read_ahead(cx))).await;
                fully_read.cancelled().await;
                since = shared.lock().fully_read_at.unwrap_or(started);
            }
            tokio::time::sleep(timeout.saturating_sub(since.elapsed())).await;
        }
    }

    /// The body from its first byte, for the next attempt; `None` when bytes were released already. Earlier bodies end with
    /// [`BodyError::Superseded`].
    pub fn attempt(&self) -> Option<Body> {
        let Some(state) = &self.0 else { return Some(super::empty()) };
        let mut shared = state.lock();
        if shared.lost {
            return None;
        }
        shared.attempt += 1;
        shared.cursor = 0;
        let attempt = shared.attempt;
        if shared.ended && shared.kept.is_empty() {
            return Some(super::empty());
        }
        drop(shared);
        Some(AttemptBody { shared: state.clone(), attempt }.boxed_unsync())
    }

    /// Whether there is no body.
    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_none()
    }

    /// Reads the body before the first attempt, for at most this time. Returns whether all of it is kept.
    pub(crate) async fn buffer_whole(&self, timeout: Duration) -> bool {
        let Some(shared) = &self.0 else { return true };
        if shared.lock().declared.is_some_and(|length| length > REPLAY_MAX as u64) {
            return false;
        }
        let _elapsed = tokio::time::timeout(timeout, poll_fn(|cx| shared.lock().poll_read_ahead(cx))).await;
        let state = shared.lock();
        state.ended && state.keep && !state.lost
    }

    /// Whether [`Replay::attempt`] would yield a body.
    pub fn is_replayable(&self) -> bool {
        self.state().is_none_or(|state| !state.lost)
    }

    /// Bytes read from the client so far.
    pub fn bytes(&self) -> u64 {
        self.state().map_or(0, |state| state.bytes)
    }

    /// The response has started: nothing needs to be kept any longer.
    pub fn mark_response_started(&self) {
        let Some(mut shared) = self.state() else { return };
        // A copy needs the rest as well; it is bounded, too.
        if shared.copies.is_empty() || shared.lost {
            shared.keep = false;
            shared.release_sent_parts();
        }
    }

    /// A handle that only counts, for the record of the request; `None` without a body.
    pub fn counter(&self) -> Option<impl Fn() -> u64 + Send + 'static> {
        self.0.clone().map(|shared| move || shared.lock().bytes)
    }
}

impl ReplayState {
    /// Frees what the current attempt has taken, once nothing is kept any longer.
    fn release_sent_parts(&mut self) {
        if !self.keep && self.cursor > 0 {
            self.kept.drain(..self.cursor);
            self.cursor = 0;
            self.lost = true;
        }
    }

    /// A writer that has the declared bytes does not poll for the end of the stream.
    fn is_fully_read(&self) -> bool {
        self.ended || self.broken || self.declared == Some(self.bytes)
    }

    /// Reads what fits into the buffer while no attempt has a connection. Otherwise the timeout of a request with a body
    /// would not cover the wait for a connection.
    fn poll_read_ahead(&mut self, cx: &mut Context<'_>) -> Poll<()> {
        while !self.has_reader && self.keep && !self.ended && !self.broken {
            // The attempt finds `broken` set, and the failure is reported as that of the upload.
            let _failed = ready!(self.poll_source(cx));
        }
        Poll::Ready(())
    }

    /// Moves the next frame of the source, if there is one, to `kept`.
    fn poll_source(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), BodyError>> {
        let read = ready!(Pin::new(&mut self.source).poll_frame(cx)).transpose().map(|frame| {
            // A body may not be polled again after its last byte or its trailers.
            self.ended = frame.as_ref().is_none_or(Frame::is_trailers) || self.source.is_end_stream();
            if let Some(frame) = frame {
                self.store(frame);
            }
        });
        if read.is_err() {
            (self.lost, self.broken) = (true, true);
        }
        if self.ended || self.broken || !self.keep {
            self.send_copies();
        }
        if self.is_fully_read()
            && let Some(fully_read) = self.fully_read.take()
        {
            self.fully_read_at = Some(Instant::now());
            fully_read.cancel();
        }
        Poll::Ready(read)
    }

    fn send_copies(&mut self) {
        if self.copies.is_empty() {
            return;
        }
        let whole = self.ended && !self.lost && self.keep;
        let copy = whole.then(|| {
            let mut bytes = BytesMut::with_capacity(self.kept_bytes);
            for part in &self.kept {
                if let Part::Data(data) = part {
                    bytes.extend_from_slice(data);
                }
            }
            bytes.freeze()
        });
        for sender in self.copies.drain(..) {
            // The receiver may be gone.
            let _gone = sender.send(copy.clone());
        }
    }

    fn store(&mut self, frame: Frame<Bytes>) {
        let part = frame.into_data().map(Part::Data).or_else(|frame| frame.into_trailers().map(Part::Trailers));
        let Ok(part) = part else { return };
        let length = if let Part::Data(data) = &part { data.len() } else { 0 };
        self.bytes += length as u64;
        // Parts cost more than their bytes, and a client can make them as small and as many as it likes.
        let cost = if matches!(part, Part::Data(_)) { length.max(PART_COST) } else { 0 };
        self.keep &= self.kept_bytes + cost <= REPLAY_MAX;
        if self.keep {
            self.kept_bytes += cost;
        }
        self.kept.push_back(part);
    }
}

/// The body of one attempt.
struct AttemptBody {
    shared: Arc<Mutex<ReplayState>>,
    attempt: u64,
}

impl HttpBody for AttemptBody {
    type Data = Bytes;
    type Error = BodyError;

    fn poll_frame(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Result<Frame<Bytes>, BodyError>>> {
        let mut shared = self.shared.lock();
        // A source that has failed reports a regular end next.
        if shared.attempt != self.attempt || shared.broken {
            return Poll::Ready(Some(Err(BodyError::Superseded)));
        }
        loop {
            if let Some(part) = shared.kept.get(shared.cursor).cloned() {
                shared.cursor += 1;
                shared.release_sent_parts();
                return Poll::Ready(Some(Ok(part.into_frame())));
            }
            if shared.ended {
                return Poll::Ready(None);
            }
            shared.has_reader = true;
            ready!(shared.poll_source(cx))?;
        }
    }

    fn is_end_stream(&self) -> bool {
        let shared = self.shared.lock();
        shared.attempt == self.attempt
            && !shared.broken
            && shared.cursor == shared.kept.len()
            && (shared.ended || shared.source.is_end_stream())
    }

    fn size_hint(&self) -> SizeHint {
        let shared = self.shared.lock();
        let is_unsent = shared.cursor == 0 && !shared.lost;
        shared.declared.filter(|_| is_unsent).map_or_else(SizeHint::default, SizeHint::with_exact)
    }
}

#[cfg(test)]
mod tests;
