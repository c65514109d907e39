//! The body of an HTTP/1 request whose response may come before its end (RFC 9112 §9.3, §9.6).
//!
//! hyper closes the connection when a body is dropped unread. The client's next request would fail, and a client that is
//! still writing would get a reset in place of the response. So the rest of the body is read and discarded.

use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use bytes::Bytes;
use http::header::{CONNECTION, CONTENT_LENGTH, HeaderValue, TRANSFER_ENCODING};
use http::{HeaderMap, Request, Version};
use http_body::{Body as HttpBody, Frame, SizeHint};
use http_body_util::BodyExt;
use mesh::request::parse_value;
use parking_lot::{Mutex, MutexGuard};
use tokio::runtime::Handle;
use tokio::time::timeout;

use crate::http::body::{Body, BodyError};

/// A connection stays open if at most this many bytes of the body are outstanding. A client with more should stop sending.
const OUTSTANDING_MAX: usize = 64 * 1024;
/// How long the rest of a body may take.
const DISCARD_TIMEOUT: Duration = Duration::from_secs(30);
/// How long a connection that is to be closed waits for further bytes. Its client may be waiting for the close.
const LINGER: Duration = Duration::from_secs(1);

/// Shared by the handler, which reads the body, and the listener, which decides about the connection.
pub(super) struct RequestBody(Arc<Mutex<State>>);

struct State {
    body: Body,
    progress: Progress,
    /// The bytes that are not read yet, unless the body is chunked.
    outstanding: Option<usize>,
    /// The client wants to use the connection again.
    keeps_alive: bool,
    /// The longest pause while the rest is discarded; `None`: it is not read.
    discard_timeout: Option<Duration>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Progress {
    Unread,
    Begun,
    Ended,
    Failed,
}

impl RequestBody {
    /// `None` for a request without a body.
    pub(super) fn share(request: &mut Request<Body>) -> Option<Self> {
        if request.body().is_end_stream() {
            return None;
        }
        let keeps_alive = request.version() == Version::HTTP_11 && !says_close(request.headers());
        let length = request.headers().get(CONTENT_LENGTH).and_then(parse_value);
        let outstanding = length.filter(|_| !request.headers().contains_key(TRANSFER_ENCODING));
        let body = std::mem::take(request.body_mut());
        let state = Arc::new(Mutex::new(State {
            body,
            progress: Progress::Unread,
            outstanding,
            keeps_alive,
            discard_timeout: None,
        }));
        *request.body_mut() = Self(Arc::clone(&state)).boxed_unsync();
        Some(Self(state))
    }

    /// Adds `connection: close` to the headers of the response, unless the connection can take another request.
    pub(super) fn settle(self, response: &mut HeaderMap, awaits_continue: bool) {
        let mut state = self.lock();
        if state.has_ended() {
            return;
        }
        // The client's next bytes could be the body or another request (RFC 9110 §10.1.1).
        let is_withheld = awaits_continue && state.progress == Progress::Unread;
        let is_coming = !is_withheld && state.progress != Progress::Failed;
        let is_short = state.outstanding.is_some_and(|outstanding| outstanding <= OUTSTANDING_MAX);
        if is_coming && is_short && state.keeps_alive && !says_close(response) {
            state.discard_timeout = Some(DISCARD_TIMEOUT);
        } else {
            state.discard_timeout = is_coming.then_some(LINGER);
            response.insert(CONNECTION, HeaderValue::from_static("close"));
        }
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.0.lock()
    }
}

fn says_close(headers: &HeaderMap) -> bool {
    let mut options = headers.get_all(CONNECTION).iter().flat_map(|value| value.as_bytes().split(|byte| *byte == b','));
    options.any(|option| option.trim_ascii().eq_ignore_ascii_case(b"close"))
}

impl HttpBody for RequestBody {
    type Data = Bytes;
    type Error = BodyError;

    fn poll_frame(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Result<Frame<Bytes>, BodyError>>> {
        let mut state = self.lock();
        let polled = ready!(Pin::new(&mut state.body).poll_frame(cx));
        let read = polled.as_ref().and_then(|frame| frame.as_ref().ok()?.data_ref()).map_or(0, Bytes::len);
        state.outstanding = state.outstanding.map(|outstanding| outstanding.saturating_sub(read));
        state.progress = match &polled {
            Some(Ok(frame)) if frame.is_data() => Progress::Begun,
            Some(Ok(_)) | None => Progress::Ended,
            Some(Err(_)) => Progress::Failed,
        };
        Poll::Ready(polled)
    }

    fn is_end_stream(&self) -> bool {
        self.lock().body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.lock().body.size_hint()
    }
}

impl State {
    fn has_ended(&self) -> bool {
        self.progress == Progress::Ended || self.body.is_end_stream()
    }
}

impl Drop for State {
    fn drop(&mut self) {
        if let Some(discard_timeout) = self.discard_timeout.filter(|_| !self.has_ended())
            && let Ok(runtime) = Handle::try_current()
        {
            runtime.spawn(discard(std::mem::take(&mut self.body), discard_timeout));
        }
    }
}

async fn discard(mut body: Body, discard_timeout: Duration) {
    let read = async { while let Ok(Some(Ok(_))) = timeout(discard_timeout, body.frame()).await {} };
    let _late = timeout(DISCARD_TIMEOUT, read).await;
}
