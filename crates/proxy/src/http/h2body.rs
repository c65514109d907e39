//! Requests and responses on streams of crate `h2`. Listeners use it directly because hyper's server sends no interim
//! responses and hides the resets of opaque flows; clients because hyper's would add a channel and a task to each request.

mod send;

use std::future::poll_fn;
use std::pin::{Pin, pin};
use std::task::{Context, Poll, Waker, ready};

use bytes::Bytes;
use h2::client::SendRequest;
use h2::server::SendResponse;
use h2::{RecvStream, SendStream};
use http::{HeaderMap, Method, Request, Response, StatusCode};
use http_body::{Body as HttpBody, Frame, SizeHint};
use mesh::request::parse_value;
use tokio_util::task::AbortOnDropHandle;

use crate::hbone::Incoming;
use crate::http::body::{Body, BodyError, CoalescingBody};
use crate::http::interim::{self, InterimRelay};
use crate::http::{head_size, reply};
use crate::http2::{ConnectionMeter, PeerKind, Receiver};
use crate::overload::Share;
use send::{SHED_REASON, send_request_body};

pub(crate) use send::send_response_body;

/// A body as it comes from the peer; flow control is released as it is read.
pub(crate) struct H2Body {
    stream: Receiver,
    data_ended: bool,
    declared: Option<u64>,
}

impl H2Body {
    /// Wraps what follows a head.
    pub(crate) fn wrap(stream: RecvStream, headers: &HeaderMap, meter: &ConnectionMeter) -> Body {
        if stream.is_end_stream() {
            return crate::http::body::empty();
        }
        let declared = headers.get(http::header::CONTENT_LENGTH).and_then(parse_value);
        CoalescingBody::wrap(Self { stream: Receiver::of_body(stream, meter), data_ended: false, declared })
    }
}

impl Drop for H2Body {
    fn drop(&mut self) {
        // A reader that has the declared length does not wait for the end.
        if self.data_ended || self.declared == Some(self.stream.total()) || self.stream.is_end_stream() {
            self.stream.note_end();
        }
    }
}

impl HttpBody for H2Body {
    type Data = Bytes;
    type Error = BodyError;

    fn poll_frame(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Result<Frame<Bytes>, BodyError>>> {
        while !self.data_ended {
            match ready!(self.stream.poll_data(cx)) {
                Some(Ok(data)) => {
                    if data.is_empty() && self.stream.is_end_stream() {
                        self.data_ended = true;
                        break;
                    }
                    self.stream.release(data.len());
                    return Poll::Ready(Some(Ok(Frame::data(data))));
                }
                Some(Err(error)) => return Poll::Ready(Some(Err(error.into()))),
                None => self.data_ended = true,
            }
        }
        let trailers = ready!(self.stream.poll_trailers(cx));
        Poll::Ready(match trailers {
            Ok(Some(trailers)) if !head_size::may_enter(&trailers) => Some(Err(BodyError::TrailersTooLarge)),
            Ok(Some(mut trailers)) => {
                crate::http::headers::clean_trailers(&mut trailers);
                Some(Ok(Frame::trailers(trailers)))
            }
            Ok(None) => None,
            Err(error) => Some(Err(error.into())),
        })
    }

    fn is_end_stream(&self) -> bool {
        self.stream.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.declared.map_or_else(SizeHint::default, SizeHint::with_exact)
    }
}

/// Opens a stream for a request whose URI is absolute, and queues its head. The result sends its body, also after the
/// response, and waits for the head of that. Dropping it before resets the stream.
pub(crate) fn open<'a>(
    requests: &mut SendRequest<Bytes>,
    request: Request<Body>,
    meter: &'a ConnectionMeter,
) -> Result<impl Future<Output = Result<Response<Body>, h2::Error>> + use<'a>, h2::Error> {
    let (mut head, body) = request.into_parts();
    // A rule may have added one, and h2 rejects them.
    crate::http::headers::strip_hop_by_hop(&mut head.headers);
    let has_content =
        !matches!(head.method, Method::GET | Method::HEAD | Method::DELETE | Method::CONNECT | Method::OPTIONS);
    if let Some(length) = body.size_hint().exact().filter(|length| *length > 0 || has_content) {
        head.headers.entry(http::header::CONTENT_LENGTH).or_insert_with(|| length.into());
    }
    let ended = body.is_end_stream();
    let (mut response, stream) = requests.send_request(Request::from_parts(head, ()), ended)?;
    let rest = (!ended).then_some((stream, body));
    Ok(async move {
        let upload = rest.and_then(|(stream, body)| start_upload(stream, body, meter));
        // The response reports a failure.
        while let Some(Ok(head)) = poll_fn(|cx| response.poll_informational(cx)).await {
            interim::forward(head);
        }
        let (head, stream) = response.await?.into_parts();
        if let Some(upload) = upload.filter(|upload| !upload.is_finished()) {
            meter.note_unconfirmed_upload();
            upload.detach();
        }
        let body = H2Body::wrap(stream, &head.headers, meter);
        Ok(Response::from_parts(head, body))
    })
}

/// Sends what there is of a body, which is mostly all of it; a task sends the rest.
fn start_upload(stream: SendStream<Bytes>, body: Body, meter: &ConnectionMeter) -> Option<AbortOnDropHandle<()>> {
    let mut upload = Box::pin(send_request_body(stream, body, meter.writer()));
    let is_sent = upload.as_mut().poll(&mut Context::from_waker(Waker::noop())).is_ready();
    (!is_sent).then(|| AbortOnDropHandle::new(tokio::spawn(upload)))
}

/// Answers a request with what `handle` returns; when its body breaks off, the stream is reset.
pub(crate) async fn serve<F: Future<Output = Response<Body>>>(
    incoming: Incoming,
    handle: impl FnOnce(Request<Body>, Share) -> F,
) {
    let Incoming { request, body, mut respond, meter, .. } = incoming;
    let body = H2Body::wrap(body, request.headers(), &meter);
    let request = request.map(|()| body);
    let (relay, share) = (InterimRelay::of(&request), Share::default());
    let Some(response) = await_response(&mut respond, relay, pin!(handle(request, share.clone())), &share).await else {
        return;
    };
    if let Some((stream, body)) = send_head(&mut respond, response) {
        send_response_body(stream, body, &share, PeerKind::Proxy).await;
    }
}

/// Waits for the response of a handler and sends the interim responses before it. `None`: the stream was reset.
pub(crate) fn await_response<F: Future<Output = Response<Body>> + ?Sized>(
    respond: &mut SendResponse<Bytes>,
    mut relay: InterimRelay,
    mut handler: Pin<&mut F>,
    share: &Share,
) -> impl Future<Output = Option<Response<Body>>> {
    poll_fn(move |cx| {
        if respond.poll_reset(cx).is_ready() {
            return Poll::Ready(None);
        }
        if share.poll_shed(cx).is_ready() {
            respond.send_reset(SHED_REASON);
            return Poll::Ready(None);
        }
        // Fails only when the peer is gone.
        relay.poll_response(cx, handler.as_mut(), |head| drop(respond.send_informational(head))).map(Some)
    })
}

/// Sends the head of a response. `None`: it has no body, or the peer went away.
pub(crate) fn send_head(
    respond: &mut SendResponse<Bytes>,
    response: Response<Body>,
) -> Option<(SendStream<Bytes>, Body)> {
    let (mut head, body) = within_size_limit(response).into_parts();
    // A rule may have added one, and h2 rejects them.
    crate::http::headers::strip_hop_by_hop(&mut head.headers);
    let ended = body.is_end_stream();
    let stream = respond.send_response(Response::from_parts(head, ()), ended).ok()?;
    (!ended).then_some((stream, body))
}

/// Replaces a response whose head header rules have made too large.
fn within_size_limit(response: Response<Body>) -> Response<Body> {
    if head_size::may_send_response(response.headers()) {
        return response;
    }
    let message = "the response headers exceed 128 KiB; hint: check the header rules of the route and the authorizer";
    reply::text_or_grpc(StatusCode::SERVICE_UNAVAILABLE, message, reply::is_grpc(response.headers()))
}
