//! Serves a connection of HTTP/2 whose client is not a proxy of the mesh.

use std::cell::RefCell;
use std::task::{Context, Waker};
use std::time::{SystemTime, UNIX_EPOCH};

use bytes::Bytes;
use h2::RecvStream;
use h2::server::SendResponse;
use http::header::{CONTENT_LENGTH, DATE, HeaderValue};
use http::{Request, Response};
use http_body::Body as _;

use super::activity::{ActiveRequest, Activity};
use super::client_stream::ClientStream;
use super::handler::{ErrorHeaders, Handler, Reset};
use crate::http::body::{self, Body};
use crate::http::extended_connect::{self, PendingWebSocket};
use crate::http::h2body::{self, H2Body};
use crate::http::interim::InterimRelay;
use crate::http2::{ConnectionMeter, PeerKind, Receiver, Server, ServerState, Settings};
use crate::io::listen::ListenerLimits;
use crate::io::stream::BoxedStream;
use crate::overload::Share;

/// Serves requests until the client closes, or until the last stream has ended after `drain` has resolved.
pub(super) async fn serve(
    io: ClientStream<BoxedStream>,
    limits: &ListenerLimits,
    activity: Activity,
    handle: Handler,
    drain: impl Future,
) -> Result<(), h2::Error> {
    let peer = if limits.is_own_workload { PeerKind::OwnWorkload } else { PeerKind::Outside };
    let settings = Settings {
        max_concurrent_streams: limits.max_concurrent_streams,
        extended_connect: limits.http2_websockets,
        ..Settings::for_application(peer)
    };
    let error_headers = io.error_headers.clone();
    let server = Server::handshake(Box::new(io), &settings).await?;
    let accept = |request, respond, connection: &ServerState| {
        spawn_stream(request, respond, (peer, &connection.meter), &handle, error_headers.as_ref(), activity.begin());
    };
    server.run(drain, accept).await
}

fn spawn_stream(
    request: Request<RecvStream>,
    mut respond: SendResponse<Bytes>,
    (peer, meter): (PeerKind, &ConnectionMeter),
    handle: &Handler,
    error_headers: Option<&ErrorHeaders>,
    mut active: ActiveRequest,
) {
    let (mut head, received) = request.into_parts();
    let (body, websocket) = match extended_connect::is_websocket(&head) {
        true => (body::empty(), Some(PendingWebSocket::translate(&mut head, Receiver::of_flow(received, meter)))),
        false => (H2Body::wrap(received, &head.headers, meter), None),
    };
    let error_headers = error_headers.filter(|_| websocket.is_some()).cloned();

    let request = Request::from_parts(head, body);
    let relay = InterimRelay::of(&request);
    let share = Share::default();
    let mut handler = handle(request, share.clone());

    // Reset streams do not count against the stream limit, so one read could otherwise start thousands of tasks.
    if respond.poll_reset(&mut Context::from_waker(Waker::noop())).is_ready() {
        return;
    }

    tokio::spawn(async move {
        let Some(mut response) = h2body::await_response(&mut respond, relay, handler.as_mut(), &share).await else {
            return;
        };
        drop(handler);
        active.mark_answered();

        match response.extensions().get() {
            Some(Reset::Unprocessed) => return respond.send_reset(h2::Reason::REFUSED_STREAM),
            Some(Reset::MayBeProcessed) => return respond.send_reset(h2::Reason::INTERNAL_ERROR),
            None => {}
        }

        if let Some(websocket) = websocket {
            let status = response.status();
            let Some(declined) = websocket.complete(&mut respond, response) else { return };
            response = declined;
            // Another status means that the handler's response was replaced.
            if let Some(edit) = error_headers.filter(|_| response.status() != status) {
                edit(response.headers_mut());
            }
        }

        complete_head(&mut response);
        if let Some((stream, body)) = h2body::send_head(&mut respond, response) {
            h2body::send_response_body(stream, body, &share, peer).await;
        }
    });
}

/// Adds `date` (RFC 9110 §6.6.1) and a known `content-length` where they are missing, as hyper does for HTTP/1.
fn complete_head(response: &mut Response<Body>) {
    if let Some(length) = response.body().size_hint().exact().filter(|_| !response.body().is_end_stream()) {
        response.headers_mut().entry(CONTENT_LENGTH).or_insert_with(|| length.into());
    }
    response.headers_mut().entry(DATE).or_insert_with(date);
}

/// The current time as a field value, formatted once a second.
fn date() -> HeaderValue {
    thread_local! {
        static LAST: RefCell<(u64, HeaderValue)> = const { RefCell::new((0, HeaderValue::from_static(""))) };
    }
    let now = SystemTime::now();
    let second = now.duration_since(UNIX_EPOCH).unwrap_or_default().as_secs();
    LAST.with_borrow_mut(|last| {
        if last.0 != second
            && let Ok(value) = HeaderValue::try_from(httpdate::fmt_http_date(now))
        {
            *last = (second, value);
        }
        last.1.clone()
    })
}
