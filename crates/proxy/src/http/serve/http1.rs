//! Serves a connection of HTTP/1.

use std::future::poll_fn;
use std::pin::{Pin, pin};
use std::task::{Context, Poll, ready};

use bytes::Bytes;
use http::{Request, Response, StatusCode, Version};
use http_body::{Body as HttpBody, Frame, SizeHint};
use hyper::body::Incoming;
use hyper::server::conn::http1::Builder;
use hyper::service::service_fn;
use hyper_util::rt::TokioIo;

use super::activity::{ActiveRequest, Activity};
use super::client_stream::ClientStream;
use super::handler::{Handler, Reset};
use super::outbox::Outbox;
use super::request_body::RequestBody;
use crate::http::body::{self, Body, BodyError};
use crate::http::interim::InterimRelay;
use crate::io::detect::Rewind;
use crate::io::stream::BoxedStream;
use crate::overload::Share;

/// Serves requests until the client closes, or until the request in flight is answered after `drain` has resolved.
pub(super) async fn serve(
    io: ClientStream<BoxedStream>,
    activity: Activity,
    handle: Handler,
    drain: impl Future,
) -> hyper::Result<()> {
    let (raw_targets, outbox, current) = (io.raw_targets.clone(), io.outbox.clone(), io.current.clone());
    let (of_requests, begun) = (activity.clone(), current.clone());
    let service = service_fn(move |mut request: Request<Incoming>| {
        if let Some(raw) = raw_targets.pop() {
            request.extensions_mut().insert(raw);
        }
        respond(request.map(body::incoming), &handle, (of_requests.begin(), begun.begin()), outbox.clone())
    });
    let mut builder = Builder::new();
    // hyper's timeout for heads also runs between requests, so `ClientStream` has its own.
    builder.header_read_timeout(None).max_buf_size(mesh::request::HEAD_MAX);
    let mut connection = pin!(builder.serve_connection(TokioIo::new(io), service).with_upgrades());
    let (mut drain, mut is_draining) = (pin!(drain), false);
    poll_fn(|cx| {
        if !is_draining && drain.as_mut().poll(cx).is_ready() {
            is_draining = true;
            connection.as_mut().graceful_shutdown();
        }
        match connection.as_mut().poll(cx) {
            Poll::Pending => current.poll_shed(cx, || activity.is_busy()).map(Ok),
            ended => ended,
        }
    })
    .await
}

/// The stream that was served, after an upgrade or CONNECT on it; `None` if it was served by something else.
pub fn upgraded_stream(upgraded: hyper::upgrade::Upgraded) -> Option<BoxedStream> {
    let parts = upgraded.downcast::<TokioIo<ClientStream<BoxedStream>>>().ok()?;
    let (unread, io) = parts.io.into_inner().into_parts();
    Some(Rewind::boxed([parts.read_buf, unread].concat().into(), io))
}

/// Runs the handler of one request, and writes its interim responses.
fn respond(
    mut request: Request<Body>,
    handle: &Handler,
    (mut active, share): (ActiveRequest, Share),
    outbox: Outbox,
) -> impl Future<Output = Result<Response<ResponseBody>, Reset>> + use<> {
    let is_framed = request.version() == Version::HTTP_11;
    let mut relay = InterimRelay::of(&request);
    let request_body = RequestBody::share(&mut request);
    let mut handler = handle(request, share);

    async move {
        if relay.awaits_continue() {
            // The server decides on the body. An earlier response may still be in hyper's buffer.
            outbox.request_flush();
            poll_fn(|_| outbox.poll_flushed()).await;
            outbox.suppress_continue();
        }

        let mut response = poll_fn(|cx| relay.poll_response(cx, handler.as_mut(), |head| outbox.push(&head))).await;
        poll_fn(|_| outbox.poll_flushed()).await;
        if let Some(reset) = response.extensions().get() {
            return Err(*reset);
        }

        if let Some(body) = request_body.filter(|_| response.status() != StatusCode::SWITCHING_PROTOCOLS) {
            body.settle(response.headers_mut(), relay.awaits_continue());
        }
        // The server's version is of its hop. From this one hyper derives the framing and keep-alive for any client.
        *response.version_mut() = Version::HTTP_11;
        active.mark_answered();
        Ok(response.map(|inner| ResponseBody { inner, failure: None, is_framed, outbox, _active: active }))
    }
}

/// Holds back the failure of a body until what came before it has been written. On a failure hyper closes the connection
/// and discards its buffer, which may still contain the head.
struct ResponseBody {
    inner: Body,
    failure: Option<BodyError>,
    /// The client gets a length or chunks. An HTTP/1.0 client may notice a failure only by a reset.
    is_framed: bool,
    outbox: Outbox,
    _active: ActiveRequest,
}

impl HttpBody for ResponseBody {
    type Data = Bytes;
    type Error = BodyError;

    fn poll_frame(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Result<Frame<Bytes>, BodyError>>> {
        if self.failure.is_none() {
            match ready!(Pin::new(&mut self.inner).poll_frame(cx)) {
                Some(Err(error)) => self.failure = Some(error),
                frame => return Poll::Ready(frame),
            }
            if self.is_framed {
                self.outbox.mark_truncated();
            } else {
                self.outbox.set_owes_failure(true);
            }
            self.outbox.request_flush();
            // hyper does not flush after every poll of a body.
            cx.waker().wake_by_ref();
        }
        ready!(self.outbox.poll_flushed());
        Poll::Ready(self.failure.take().map(Err))
    }

    fn is_end_stream(&self) -> bool {
        self.failure.is_none() && self.inner.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.inner.size_hint()
    }
}
