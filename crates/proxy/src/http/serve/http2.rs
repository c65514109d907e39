//! Serves a connection of HTTP/2 whose client is not a proxy of the mesh.

use std::cell::RefCell;
use std::pin::pin;
use std::task::{Context, Waker};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use bytes::Bytes;
use h2::RecvStream;
use h2::server::{Builder, SendResponse};
use http::header::{CONTENT_LENGTH, DATE, HeaderValue};
use http::{Request, Response};
use http_body::Body as _;
use mesh::request::{HTTP2_BOUNDS, RESET_BURST_MAX};

use super::activity::{ActiveRequest, Activity};
use super::client_stream::ClientStream;
use super::handler::Handler;
use crate::http::body::{self, Body};
use crate::http::extended_connect::{self, PendingWebSocket};
use crate::http::h2body::{self, H2Body};
use crate::http::interim::InterimRelay;
use crate::io::listen::ListenerLimits;
use crate::io::stream::BoxedStream;
use crate::io::when_woken::when_woken;
use crate::transport::http2::{self, IsRemoved, Liveness, PeerIo, Pings, STREAM_WINDOW, StreamWindow};

/// Like `STREAM_WINDOW`, but for a whole connection of a client outside the mesh, and for the overhead of its small
/// frames. It bounds the memory of that client, whose streams alone share it.
const CONNECTION_WINDOW: u32 = 128 * STREAM_WINDOW;
/// The least that HTTP/2 allows, and its default.
const MAX_FRAME: u32 = 16 * 1024;

fn builder(limits: &ListenerLimits, window: &StreamWindow) -> Builder {
    let mut builder = http2::server_builder(window, MAX_FRAME);
    builder
        .max_header_list_size(HTTP2_BOUNDS.header_list)
        .max_concurrent_streams(limits.max_concurrent_streams)
        .max_send_buffer_size(HTTP2_BOUNDS.send_buffer);
    if limits.is_own_workload {
        builder.max_pending_accept_reset_streams(usize::MAX);
    } else {
        builder
            .initial_connection_window_size(CONNECTION_WINDOW)
            .data_frame_budget(CONNECTION_WINDOW as usize)
            .max_pending_accept_reset_streams(RESET_BURST_MAX)
            .max_concurrent_reset_streams(RESET_BURST_MAX)
            .max_local_error_reset_streams(Some(RESET_BURST_MAX));
    }
    if limits.http2_websockets {
        builder.enable_connect_protocol();
    }
    builder
}

/// Serves requests until the client closes, or until the last stream has ended after `drain` has resolved.
pub(super) async fn serve(
    io: ClientStream<BoxedStream>,
    limits: &ListenerLimits,
    activity: Activity,
    handle: Handler,
    drain: impl Future,
) -> Result<(), h2::Error> {
    let pings = Pings::every(HTTP2_BOUNDS.keep_alive, HTTP2_BOUNDS.keep_alive_timeout);
    let (liveness, mut window) = (Liveness::new(Some(pings), IsRemoved::default()), StreamWindow::new(STREAM_WINDOW));
    let io = PeerIo::boxed(Box::new(io), liveness.clone(), Duration::ZERO);
    let mut connection = builder(limits, &window).handshake::<_, Bytes>(io).await?;
    let mut unresponsive = pin!(when_woken(liveness.until_dead(connection.ping_pong(), || true)));
    let mut window_changed = pin!(when_woken(window.changed()));
    let (mut drain, mut is_draining) = (pin!(drain), false);
    loop {
        tokio::select! {
            accepted = connection.accept() => {
                let Some((request, respond)) = accepted.transpose()? else { return Ok(()) };
                spawn_stream(request, respond, &handle, activity.begin());
            }
            _ = &mut drain, if !is_draining => {
                is_draining = true;
                connection.graceful_shutdown();
            }
            () = &mut window_changed => {
                window.update(|window| connection.set_initial_window_size(window));
                window_changed.set(when_woken(window.changed()));
            }
            () = &mut unresponsive => {
                tracing::debug!("an HTTP/2 client does not answer pings");
                return Ok(());
            }
        }
    }
}

fn spawn_stream(
    request: Request<RecvStream>,
    mut respond: SendResponse<Bytes>,
    handle: &Handler,
    mut active: ActiveRequest,
) {
    let (mut head, received) = request.into_parts();
    let (body, websocket) = match extended_connect::is_websocket(&head) {
        true => (body::empty(), Some(PendingWebSocket::translate(&mut head, received))),
        false => (H2Body::wrap(received, &head.headers), None),
    };
    let request = Request::from_parts(head, body);
    let relay = InterimRelay::of(&request);
    let mut handler = handle(request);
    // Reset streams do not count against the stream limit, so one read could otherwise start thousands of tasks.
    if respond.poll_reset(&mut Context::from_waker(Waker::noop())).is_ready() {
        return;
    }
    tokio::spawn(async move {
        let Some(mut response) = h2body::await_response(&mut respond, relay, handler.as_mut()).await else { return };
        drop(handler);
        active.mark_answered();
        if let Some(websocket) = websocket {
            let Some(declined) = websocket.complete(&mut respond, response) else { return };
            response = declined;
        }
        complete_head(&mut response);
        if let Some((stream, body)) = h2body::send_head(&mut respond, response) {
            h2body::send_response_body(stream, body).await;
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
