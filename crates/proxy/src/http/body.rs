//! Message bodies: one boxed type for every hop, with the wrappers that the engine needs.
//!
//! [`Replay`] lets a request be sent again while it is small and has no response; [`TrackedBody`] reports how a body ended,
//! which is when a request is over, recorded, and its connection released. [`LimitedBody`] enforces a size limit.

mod coalesced;
mod limited;
mod replay;
mod upload;

use std::future::Future;
use std::pin::Pin;
use std::task::{Context, Poll, Waker};

use bytes::Bytes;
use http_body::{Body as HttpBody, Frame, SizeHint};
use http_body_util::combinators::UnsyncBoxBody;
use http_body_util::{BodyExt, Empty, Full};
use hyper::body::Incoming;
use mesh::request::Failure;
pub use telemetry::with_causes as chain;

use crate::http::headers;

pub(crate) use coalesced::CoalescingBody;
pub use limited::{LimitedBody, Oversize};
pub use replay::{REPLAY_MAX, Replay};
pub(crate) use upload::UploadWatch;

/// Why a body broke off.
#[derive(Debug, thiserror::Error)]
pub enum BodyError {
    /// The peer of a hyper connection broke it off.
    #[error("the peer aborted the body")]
    Hyper(#[from] hyper::Error),
    /// The peer of an h2 stream broke it off.
    #[error("the peer reset the stream")]
    H2(#[from] h2::Error),
    /// The request timed out.
    #[error("the request timed out")]
    Timeout,
    /// It is larger than a policy allows.
    #[error("the body exceeds the size limit")]
    TooLarge,
    /// The trailers exceed the size limit for headers.
    #[error("the trailers exceed 64 KiB; hint: send large values in the body")]
    TrailersTooLarge,
    /// It is not in the encoding that its head names.
    #[error("the body is not valid base64")]
    Base64,
    /// Its encoder failed.
    #[error("the body cannot be compressed")]
    Compression(#[source] std::io::Error),
    /// The request is being sent again or has failed, so this copy of its body is void.
    #[error("the attempt was superseded")]
    Superseded,
}

impl BodyError {
    /// How an attempt has failed whose response ends with this error.
    fn failure(&self) -> Failure {
        match self {
            Self::Timeout => Failure::Timeout,
            Self::H2(error) if error.is_reset() => Failure::Reset,
            _ => Failure::Broken,
        }
    }
}

/// The body of every request and response that the engine passes on.
pub type Body = UnsyncBoxBody<Bytes, BodyError>;

/// A body without bytes.
pub fn empty() -> Body {
    Empty::new().map_err(|never| match never {}).boxed_unsync()
}

/// A body of known bytes.
pub fn full(bytes: impl Into<Bytes>) -> Body {
    Full::new(bytes.into()).map_err(|never| match never {}).boxed_unsync()
}

/// The body of a hyper peer, with cleaned trailers ([`headers::clean_trailers`]).
pub fn incoming(body: Incoming) -> Body {
    if body.is_end_stream() {
        return empty();
    }
    CoalescingBody::wrap(body.map_err(BodyError::Hyper).map_frame(clean))
}

/// Like [`incoming`], but takes what has arrived of a body of known length. Most bodies are then complete.
pub(crate) fn incoming_with_first_piece(mut body: Incoming) -> Body {
    if body.size_hint().exact().is_none_or(|length| length == 0) {
        return incoming(body);
    }
    let Poll::Ready(first) = Pin::new(&mut body).poll_frame(&mut Context::from_waker(Waker::noop())) else {
        return incoming(body);
    };
    match first {
        Some(Ok(frame)) if body.is_end_stream() => full(frame.into_data().unwrap_or_default()),
        // A body of known length has no trailers.
        first => CoalescingBody::after(first.map(|it| it.map_err(BodyError::Hyper)), body.map_err(BodyError::Hyper)),
    }
}

fn clean(mut frame: Frame<Bytes>) -> Frame<Bytes> {
    if let Some(trailers) = frame.trailers_mut() {
        headers::clean_trailers(trailers);
    }
    frame
}

/// Breaks a body off at a deadline.
pub struct TimeoutBody {
    inner: Body,
    deadline: Pin<Box<dyn Future<Output = ()> + Send>>,
    over: bool,
}

impl TimeoutBody {
    /// Wraps `inner`, which ends with [`BodyError::Timeout`] when `deadline` comes before its end.
    pub fn wrap(inner: Body, deadline: impl Future<Output = ()> + Send + 'static) -> Body {
        Self { inner, deadline: Box::pin(deadline), over: false }.boxed_unsync()
    }
}

impl HttpBody for TimeoutBody {
    type Data = Bytes;
    type Error = BodyError;

    fn poll_frame(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Result<Frame<Bytes>, BodyError>>> {
        if let Poll::Ready(polled) = Pin::new(&mut self.inner).poll_frame(cx) {
            return Poll::Ready(polled);
        }
        if self.over || self.deadline.as_mut().poll(cx).is_pending() {
            return Poll::Pending;
        }
        self.over = true;
        Poll::Ready(Some(Err(BodyError::Timeout)))
    }

    fn is_end_stream(&self) -> bool {
        self.inner.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.inner.size_hint()
    }
}

/// How a body ended.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BodyEnd {
    /// Data bytes that passed.
    pub bytes: u64,
    /// How it ended.
    pub outcome: BodyOutcome,
    /// `grpc-status` of the trailers, if there were any.
    pub grpc_status: Option<String>,
}

/// The three ways in which a body ends.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum BodyOutcome {
    /// The whole body was forwarded.
    Complete,
    /// It broke off in this way, with this message.
    Broken(Failure, String),
    /// The receiver went away.
    Abandoned,
}

/// A body that reports its end exactly once, also when it is dropped. It removes headers that only the mesh may set from the
/// trailers: some servers read them as headers.
pub struct TrackedBody<F: FnOnce(BodyEnd)> {
    inner: Body,
    bytes: u64,
    declared: Option<u64>,
    grpc_status: Option<String>,
    on_end: Option<F>,
}

impl<F: FnOnce(BodyEnd)> TrackedBody<F> {
    /// Wraps `inner`; `on_end` runs when the last frame passed, on an error, or on drop.
    pub fn wrap(inner: Body, on_end: F) -> Body
    where
        F: Send + 'static,
    {
        let declared = inner.size_hint().exact();
        Self { inner, bytes: 0, declared, grpc_status: None, on_end: Some(on_end) }.boxed_unsync()
    }

    fn end(&mut self, outcome: BodyOutcome) {
        if let Some(on_end) = self.on_end.take() {
            on_end(BodyEnd { bytes: self.bytes, outcome, grpc_status: self.grpc_status.take() });
        }
    }
}

/// `F` is never pinned.
impl<F: FnOnce(BodyEnd)> Unpin for TrackedBody<F> {}

impl<F: FnOnce(BodyEnd)> HttpBody for TrackedBody<F> {
    type Data = Bytes;
    type Error = BodyError;

    fn poll_frame(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Result<Frame<Bytes>, BodyError>>> {
        let mut polled = std::task::ready!(Pin::new(&mut self.inner).poll_frame(cx));
        if let Some(trailers) = polled.as_mut().and_then(|frame| frame.as_mut().ok()).and_then(Frame::trailers_mut) {
            crate::http::headers::strip_trusted_headers(trailers);
        }
        match &polled {
            Some(Ok(frame)) => {
                if let Some(data) = frame.data_ref() {
                    self.bytes += data.len() as u64;
                }
                if let Some(trailers) = frame.trailers_ref() {
                    self.grpc_status = grpc_status(trailers);
                }
            }
            Some(Err(error)) => self.end(BodyOutcome::Broken(error.failure(), chain(error))),
            None => self.end(BodyOutcome::Complete),
        }
        Poll::Ready(polled)
    }

    fn is_end_stream(&self) -> bool {
        self.inner.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.inner.size_hint()
    }
}

impl<F: FnOnce(BodyEnd)> Drop for TrackedBody<F> {
    /// A receiver need not poll again once it has the declared bytes, so the body is not abandoned.
    fn drop(&mut self) {
        let complete = self.inner.is_end_stream() || self.declared == Some(self.bytes);
        self.end(if complete { BodyOutcome::Complete } else { BodyOutcome::Abandoned });
    }
}

pub(crate) static GRPC_STATUS: http::HeaderName = http::HeaderName::from_static("grpc-status");

/// The `grpc-status` among headers or trailers.
pub fn grpc_status(headers: &http::HeaderMap) -> Option<String> {
    let value = String::from_utf8_lossy(headers.get(&GRPC_STATUS)?.as_bytes());
    // Statuses are small numbers; anything else must not become a metric label.
    (value.len() <= 2 && value.bytes().all(|b| b.is_ascii_digit())).then(|| value.into_owned())
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc;

    use super::*;

    #[tokio::test]
    async fn a_body_that_passed_whole_is_complete_and_a_dropped_one_abandoned() {
        let (tx, rx) = mpsc::channel();
        let sender = tx.clone();
        let body = TrackedBody::wrap(full("hello"), move |ending| sender.send(ending).unwrap());
        assert_eq!(body.collect().await.unwrap().to_bytes(), "hello");
        assert_eq!(rx.recv().unwrap(), BodyEnd { bytes: 5, outcome: BodyOutcome::Complete, grpc_status: None });

        drop(TrackedBody::wrap(full("hello"), move |ending| tx.send(ending).unwrap()));
        assert_eq!(rx.recv().unwrap().outcome, BodyOutcome::Abandoned);
    }

    #[tokio::test]
    async fn trailers_lose_headers_that_only_the_mesh_may_set() {
        let mut trailers = http::HeaderMap::new();
        for name in ["x-forwarded-client-cert", "x-isthmus-denial", "grpc-status"] {
            trailers.insert(name, http::HeaderValue::from_static("0"));
        }
        let body = full("hello").with_trailers(std::future::ready(Some(Ok(trailers)))).boxed_unsync();
        let passed = TrackedBody::wrap(body, drop).collect().await.unwrap();
        let names: Vec<&str> = passed.trailers().unwrap().keys().map(http::HeaderName::as_str).collect();
        assert_eq!(names, ["grpc-status"]);
    }
}
