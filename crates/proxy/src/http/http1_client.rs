//! One HTTP/1.1 connection to a server.

mod head_scanner;
mod reads_first;

use std::future::poll_fn;
use std::io;
use std::pin::Pin;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Context, Poll, Waker, ready};

use http::{Request, Response};
use hyper::body::Incoming;
use hyper::client::conn::TrySendError;
use hyper::client::conn::http1::{Builder, SendRequest};
use hyper_util::rt::TokioIo;
use mesh::request::HEAD_MAX;
use tokio::io::{AsyncRead, ReadBuf};

use crate::http::body::{Body, chain};
use crate::http::interim;
use crate::io::delegate::delegate_async_write;
use crate::io::stream::BoxedIo;
use crate::overload::pressure::poll_may_read;
use head_scanner::HeadScanner;
pub(crate) use reads_first::ReadsFirst;

/// Sends requests on one connection, one at a time.
pub(crate) struct Http1Client {
    requests: SendRequest<Body>,
    interims: Interims,
}

impl Http1Client {
    /// Starts HTTP/1.1 on a stream, and a task that drives it.
    pub(crate) async fn handshake(inner: BoxedIo) -> hyper::Result<Self> {
        let interims = Interims::default();
        let (requests, connection) = Builder::new()
            .max_header_size(HEAD_MAX)
            // A proxy corrects both in responses (RFC 9112 §5.1, §5.2).
            .allow_obsolete_multiline_headers_in_responses(true)
            .allow_spaces_after_header_name_in_responses(true)
            .handshake(TokioIo::new(ScannedStream { inner, interims: interims.clone() }))
            .await?;
        tokio::spawn(async move {
            if let Err(error) = connection.with_upgrades().await {
                tracing::debug!(error = chain(&error), "a connection to a server failed");
            }
        });
        Ok(Self { requests, interims })
    }

    /// Sends a request and waits for the head of its final response. Interim responses go to [`interim::forward`].
    pub(crate) fn send(
        &mut self,
        request: Request<Body>,
    ) -> impl Future<Output = Result<Response<Incoming>, TrySendError<Request<Body>>>> {
        self.interims.lock().scanner.begin();
        let (response, interims) = (self.requests.try_send_request(request), &self.interims);
        async move {
            let mut response = std::pin::pin!(response);
            poll_fn(|cx| {
                let polled = response.as_mut().poll(cx);
                interims.take(polled.is_pending().then(|| cx.waker())).into_iter().for_each(interim::forward);
                polled
            })
            .await
        }
    }

    /// Whether the connection can take a request now.
    pub(crate) fn is_ready(&self) -> bool {
        self.requests.is_ready()
    }

    /// Waits until the connection can take a request; fails when it has closed.
    pub(crate) async fn ready(&mut self) -> hyper::Result<()> {
        self.requests.ready().await
    }

    pub(crate) fn is_closed(&self) -> bool {
        self.requests.is_closed()
    }
}

/// Carries interim responses from the task of the connection to the task of the request.
#[derive(Clone, Default)]
struct Interims(Arc<Mutex<InterimState>>);

#[derive(Default)]
struct InterimState {
    scanner: HeadScanner,
    heads: Vec<Response<()>>,
    waiting: Option<Waker>,
}

impl Interims {
    fn lock(&self) -> MutexGuard<'_, InterimState> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The interim responses so far. `waiting` is woken for the next one.
    fn take(&self, waiting: Option<&Waker>) -> Vec<Response<()>> {
        let mut state = self.lock();
        state.waiting = waiting.cloned();
        std::mem::take(&mut state.heads)
    }

    fn scan(&self, input: &mut [u8]) -> usize {
        let InterimState { scanner, heads, waiting } = &mut *self.lock();
        scanner.scan(input, |head| {
            if heads.len() <= interim::INTERIM_MAX {
                heads.push(head);
            }
            if let Some(waiting) = waiting.take() {
                waiting.wake();
            }
        })
    }
}

/// Passes what the parser reads through the scanner. hyper's own callback for interim responses costs three allocations
/// for every request.
struct ScannedStream<T> {
    inner: T,
    interims: Interims,
}

impl<T: AsyncRead + Unpin> AsyncRead for ScannedStream<T> {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        ready!(poll_may_read(cx));
        let before = buf.filled().len();
        loop {
            ready!(Pin::new(&mut self.inner).poll_read(cx, buf))?;
            let has_ended = buf.filled().len() == before;
            let length = self.interims.scan(&mut buf.filled_mut()[before..]);
            buf.set_filled(before + length);
            // The parser would take an empty read for the end of the stream.
            if length > 0 || has_ended {
                return Poll::Ready(Ok(()));
            }
        }
    }
}

delegate_async_write!(ScannedStream);
