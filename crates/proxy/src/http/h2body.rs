//! Requests and responses on streams of crate `h2`. The mTLS port is served by it so that resets of opaque flows stay
//! resets; clients use it because hyper's would add a channel and a task to each request.

use std::future::poll_fn;
use std::pin::Pin;
use std::task::{Context, Poll, Waker, ready};

use bytes::Bytes;
use h2::client::SendRequest;
use h2::{Reason, RecvStream, SendStream};
use http::{HeaderMap, Method, Request, Response, StatusCode};
use http_body::{Body as HttpBody, Frame, SizeHint};
use http_body_util::BodyExt;
use tokio_util::task::AbortOnDropHandle;

use crate::http::body::{Body, BodyError, CoalescingBody, chain};
use crate::http::{head_size, reply};
use crate::transport::hbone::Incoming;

/// The first piece of a body is handed to h2 without waiting for the peer's window if it has at most so many bytes, so
/// that it leaves together with the head.
const SMALL: usize = 16 * 1024;

/// A body as it comes from the peer; flow control is released as it is read.
struct H2Body {
    stream: RecvStream,
    data_ended: bool,
    declared: Option<u64>,
}

impl H2Body {
    /// Wraps what follows a head.
    fn wrap(stream: RecvStream, headers: &HeaderMap) -> Body {
        if stream.is_end_stream() {
            return crate::http::body::empty();
        }
        let declared = headers.get(http::header::CONTENT_LENGTH).and_then(|value| value.to_str().ok()?.parse().ok());
        CoalescingBody::wrap(Self { stream, data_ended: false, declared })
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
                    // Fails only on a stream that is gone, which the next read reports.
                    let _ = self.stream.flow_control().release_capacity(data.len());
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
pub(crate) fn open(
    requests: &mut SendRequest<Bytes>,
    request: Request<Body>,
) -> Result<impl Future<Output = Result<Response<Body>, h2::Error>> + use<>, h2::Error> {
    let (mut head, body) = request.into_parts();
    // A rule may have added one, and h2 refuses them.
    crate::http::headers::strip_hop_by_hop(&mut head.headers);
    let has_content =
        !matches!(head.method, Method::GET | Method::HEAD | Method::DELETE | Method::CONNECT | Method::OPTIONS);
    if let Some(length) = body.size_hint().exact().filter(|length| *length > 0 || has_content) {
        head.headers.entry(http::header::CONTENT_LENGTH).or_insert_with(|| length.into());
    }
    let ended = body.is_end_stream();
    let (response, stream) = requests.send_request(Request::from_parts(head, ()), ended)?;
    let rest = (!ended).then_some((stream, body));
    Ok(async move {
        let upload = rest.and_then(|(stream, body)| start_upload(stream, body));
        let (head, stream) = response.await?.into_parts();
        if let Some(upload) = upload {
            upload.detach();
        }
        let body = H2Body::wrap(stream, &head.headers);
        Ok(Response::from_parts(head, body))
    })
}

/// Sends what there is of a body, which is mostly all of it; a task sends the rest.
fn start_upload(stream: SendStream<Bytes>, body: Body) -> Option<AbortOnDropHandle<()>> {
    let mut upload = Box::pin(send_body(stream, body));
    let is_sent = upload.as_mut().poll(&mut Context::from_waker(Waker::noop())).is_ready();
    (!is_sent).then(|| AbortOnDropHandle::new(tokio::spawn(upload)))
}

/// Answers a request with what `handle` returns; when its body breaks off, the stream is reset.
pub(crate) async fn serve<F: Future<Output = Response<Body>>>(
    incoming: Incoming,
    handle: impl FnOnce(Request<Body>) -> F,
) {
    let Incoming { request, body, mut respond, .. } = incoming;
    let body = H2Body::wrap(body, request.headers());
    let response = tokio::select! {
        biased;
        // The peer reset the stream: cancel the request; its record says so.
        _ = poll_fn(|cx| respond.poll_reset(cx)) => return,
        response = handle(request.map(|()| body)) => response,
    };
    let (parts, body) = within_size_limit(response).into_parts();
    let ended = body.is_end_stream();
    let stream = match respond.send_response(Response::from_parts(parts, ()), ended) {
        Ok(stream) if !ended => stream,
        // Either it is over, or the peer went away.
        _ => return,
    };
    send_body(stream, body).await;
}

/// Replaces a response whose head header rules have made too large.
fn within_size_limit(response: Response<Body>) -> Response<Body> {
    if head_size::may_send_response(response.headers()) {
        return response;
    }
    let message = "the response headers exceed 128 KiB; hint: check the header rules of the route and the authorizer";
    reply::text_or_grpc(StatusCode::SERVICE_UNAVAILABLE, message, reply::is_grpc(response.headers()))
}

async fn send_body(mut stream: SendStream<Bytes>, mut body: Body) {
    let mut is_first = true;
    loop {
        let frame = tokio::select! {
            biased;
            frame = body.frame() => frame,
            _ = poll_fn(|cx| stream.poll_reset(cx)) => return,
        };
        match frame {
            None => {
                let _ = stream.send_data(Bytes::new(), true);
                return;
            }
            Some(Err(error)) => {
                tracing::debug!(error = chain(&error), "a body broke off");
                stream.send_reset(if is_cancellation(&error) { Reason::CANCEL } else { Reason::INTERNAL_ERROR });
                return;
            }
            Some(Ok(frame)) => match frame.into_data() {
                Ok(data) => {
                    let last = body.is_end_stream();
                    let is_sent = if std::mem::take(&mut is_first) && (1..=SMALL).contains(&data.len()) {
                        stream.send_data(data, last).is_ok()
                    } else {
                        send_data(&mut stream, data, last).await
                    };
                    if !is_sent || last {
                        return;
                    }
                }
                Err(frame) => {
                    if let Ok(trailers) = frame.into_trailers() {
                        let _ = stream.send_trailers(trailers);
                        return;
                    }
                }
            },
        }
    }
}

/// Whether the sender of a body cancelled its stream, which gRPC tells from a failure.
fn is_cancellation(error: &BodyError) -> bool {
    let mut causes = std::iter::successors(Some(error as &dyn std::error::Error), |error| error.source());
    causes.any(|cause| cause.downcast_ref::<h2::Error>().is_some_and(|error| error.reason() == Some(Reason::CANCEL)))
}

/// Sends as the peer's window allows; false when the peer went away.
async fn send_data(stream: &mut SendStream<Bytes>, mut data: Bytes, last: bool) -> bool {
    while !data.is_empty() {
        stream.reserve_capacity(data.len());
        let granted = poll_fn(|cx| {
            if stream.capacity() > 0 {
                return Poll::Ready(Some(Ok(stream.capacity())));
            }
            stream.poll_capacity(cx)
        });
        match granted.await {
            Some(Ok(0)) => {}
            Some(Ok(granted)) => {
                let part = data.split_to(granted.min(data.len()));
                let end = last && data.is_empty();
                if stream.send_data(part, end).is_err() {
                    return false;
                }
                if end {
                    return true;
                }
            }
            Some(Err(_)) | None => return false,
        }
    }
    !last || stream.send_data(Bytes::new(), true).is_ok()
}
