//! One HTTP/1.1 connection to a server.

mod driver;
mod head_scanner;
mod reads_first;

use std::future::poll_fn;
use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, Waker, ready};

use http::{Request, Response};
use hyper::client::conn::TrySendError;
use hyper::client::conn::http1::{Builder, SendRequest};
use hyper_util::rt::TokioIo;
use mesh::request::HEAD_MAX;
use parking_lot::{Mutex, MutexGuard};
use tokio::io::{AsyncRead, ReadBuf};

use crate::http::body::{self, Body, chain};
use crate::http::interim;
use crate::io::delegate::delegate_async_write;
use crate::io::stream::BoxedIo;
use crate::overload::pressure::poll_may_read;
use driver::Driver;
use head_scanner::HeadScanner;
pub(crate) use reads_first::ReadsFirst;

/// Sends requests on one connection, one at a time.
pub(crate) struct Http1Client {
    requests: SendRequest<Body>,
    driver: Driver,
    interims: Interims,
}

impl Http1Client {
    /// Starts HTTP/1.1 on a stream.
    pub(crate) async fn handshake(inner: BoxedIo) -> hyper::Result<Self> {
        let interims = Interims::default();
        let (requests, connection) = Builder::new()
            .max_header_size(HEAD_MAX)
            // A proxy corrects both in responses (RFC 9112 §5.1, §5.2).
            .allow_obsolete_multiline_headers_in_responses(true)
            .allow_spaces_after_header_name_in_responses(true)
            .handshake(TokioIo::new(ScannedStream { inner, interims: interims.clone() }))
            .await?;
        let driver = Driver::spawn(Box::pin(async move {
            if let Err(error) = connection.with_upgrades().await {
                tracing::debug!(error = chain(&error), "a connection to a server failed");
            }
        }));
        Ok(Self { requests, driver, interims })
    }

    /// Sends a request and waits for the head of its final response. Interim responses go to [`interim::forward`].
    #[expect(clippy::result_large_err, reason = "the error returns the request, so that it can be retried")]
    pub(crate) fn send(
        &mut self,
        request: Request<Body>,
    ) -> impl Future<Output = Result<Response<Body>, TrySendError<Request<Body>>>> {
        self.interims.lock().scanner.begin();
        let mut claim = self.driver.claim();
        let (response, interims) = (self.requests.try_send_request(request), &self.interims);
        async move {
            let mut response = std::pin::pin!(tokio::task::unconstrained(response));
            poll_fn(|cx| {
                claim.drive(cx.waker());
                std::mem::take(&mut interims.lock().heads).into_iter().for_each(interim::forward);
                // Only `drive` can complete it. Tokio's budget must not hide a response, because nothing would wake this task.
                let response = ready!(response.as_mut().poll(&mut Context::from_waker(Waker::noop())));
                claim.stop_waiting();
                let response = response.map(|response| response.map(body::incoming_with_first_piece));
                // After a short body, this makes the connection ready for the next request.
                claim.drive(Waker::noop());
                Poll::Ready(response)
            })
            .await
        }
    }

    /// Whether no byte of the last request's final response has arrived.
    pub(crate) fn is_unanswered(&self) -> bool {
        self.interims.lock().scanner.is_unanswered()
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

/// Carries interim responses from the connection to the request.
#[derive(Clone, Default)]
struct Interims(Arc<Mutex<InterimState>>);

#[derive(Default)]
struct InterimState {
    scanner: HeadScanner,
    heads: Vec<Response<()>>,
}

impl Interims {
    fn lock(&self) -> MutexGuard<'_, InterimState> {
        self.0.lock()
    }

    fn scan(&self, input: &mut [u8]) -> usize {
        let InterimState { scanner, heads } = &mut *self.lock();
        scanner.scan(input, |head| {
            if heads.len() <= interim::INTERIM_MAX {
                heads.push(head);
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
