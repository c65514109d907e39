//! Serves HTTP on one stream of any kind, within limits and with a graceful end.

mod activity;
mod client_stream;
mod parse_error;

use std::convert::Infallible;

use hyper::body::Incoming;
use hyper::service::service_fn;
use hyper::{Request, Response};
use hyper_util::rt::{TokioExecutor, TokioIo, TokioTimer};
use hyper_util::server::conn::auto;
use mesh::request::{HTTP2_BOUNDS, RESET_BURST_MAX};
use telemetry::record_shed_connection;

use crate::http::body::{Body, chain};
use crate::io::detect::Rewind;
use crate::io::listen::{Lifecycle, ListenerLimits};
use crate::io::stream::{BoxFuture, BoxedStream};
use crate::io::when_woken::when_woken;
use crate::transport::http2;
use activity::Activity;
use client_stream::{ClientStream, RawTargets, SlowHead};
pub use parse_error::Http1ParseError;

/// Bytes that a peer may send on one HTTP/2 stream before they are read.
pub const STREAM_WINDOW: u32 = 256 * 1024;
/// The same for a whole connection of a client outside the mesh; bounds its memory. Only that client's streams share it.
const CONNECTION_WINDOW: u32 = 128 * STREAM_WINDOW;

/// Answers the requests of one connection.
pub type Handler = Box<dyn Fn(Request<Incoming>) -> BoxFuture<'static, Response<Body>> + Send + Sync>;

/// The handler of a function whose futures are not boxed yet.
pub fn handler<F>(handle: impl Fn(Request<Incoming>) -> F + Send + Sync + 'static) -> Handler
where
    F: Future<Output = Response<Body>> + Send + 'static,
{
    Box::new(move |request| Box::pin(handle(request)))
}

/// Serves HTTP/1.1 and HTTP/2 with prior knowledge, detected by the first bytes, until the client closes or the last
/// request after draining is answered. A connection without requests is closed after the idle timeout. `Some`: it ended
/// because the client sent a malformed request, which has been answered.
pub fn serve<'a>(
    io: BoxedStream,
    limits: &'a ListenerLimits,
    life: &'a Lifecycle,
    handle: Handler,
) -> BoxFuture<'a, Option<Http1ParseError>> {
    Box::pin(serve_connection(io, limits, life, handle))
}

async fn serve_connection(
    io: BoxedStream,
    limits: &ListenerLimits,
    life: &Lifecycle,
    handle: Handler,
) -> Option<Http1ParseError> {
    let mut builder = auto::Builder::new(TokioExecutor::new());
    // hyper's timeout for heads also runs between requests, so `ClientStream` has its own.
    builder.http1().header_read_timeout(None).max_buf_size(mesh::request::HEAD_MAX);
    let (window, resets) = match limits.is_own_workload {
        true => (http2::CONNECTION_WINDOW, usize::MAX),
        false => (CONNECTION_WINDOW, RESET_BURST_MAX),
    };
    builder
        .http2()
        .timer(TokioTimer::new())
        .max_header_list_size(HTTP2_BOUNDS.header_list)
        .max_concurrent_streams(limits.max_concurrent_streams)
        .max_pending_accept_reset_streams(resets)
        .max_local_error_reset_streams(resets)
        .max_send_buf_size(HTTP2_BOUNDS.send_buffer)
        .keep_alive_interval(HTTP2_BOUNDS.keep_alive)
        .keep_alive_timeout(HTTP2_BOUNDS.keep_alive_timeout)
        .initial_stream_window_size(STREAM_WINDOW)
        .initial_connection_window_size(window);
    let (activity, raw_targets) = (Activity::new(), RawTargets::default());
    let io = ClientStream::new(io, limits.header_timeout, activity.clone(), raw_targets.clone());
    let untimed = io.untimed.clone();
    let idle = async {
        // Where a slow head cannot be told from idling, the shorter time counts.
        if untimed.run_until_cancelled(activity.idle(limits.idle_timeout)).await.is_none() {
            activity.idle(limits.header_timeout).await;
        }
    };
    let used = activity.clone();
    let service = service_fn(move |mut request: Request<Incoming>| {
        if let Some(raw) = raw_targets.pop() {
            request.extensions_mut().insert(raw);
        }
        let active = used.begin();
        let answer = handle(request);
        async move {
            let mut response = answer.await;
            // The server's version is of its hop. From this one hyper derives the framing and keep-alive for any client.
            *response.version_mut() = http::Version::HTTP_11;
            Ok::<_, Infallible>(active.track_response(response))
        }
    });
    let connection = builder.serve_connection_with_upgrades(TokioIo::new(io), service);
    tokio::pin!(connection);
    let result = tokio::select! {
        result = connection.as_mut() => result,
        _ = when_woken(life.draining.run_until_cancelled(idle)) => {
            connection.as_mut().graceful_shutdown();
            connection.await
        }
        () = when_woken(activity.reset_flood()), if !limits.is_own_workload => {
            record_shed_connection(limits.listener, "resets");
            return None;
        }
    };
    let error = result.err()?;
    tracing::debug!(error = chain(error.as_ref()), "HTTP connection failed");
    let Some(error) = error.downcast_ref::<hyper::Error>() else {
        record_shed_connection(limits.listener, SLOW_HEAD);
        return None;
    };
    if let Some(reason) = shed_reason(error) {
        record_shed_connection(limits.listener, reason);
    }
    Http1ParseError::of(error)
}

/// The stream that [`serve`] was given, after an HTTP/1 upgrade or CONNECT on it; `None` if it was served by something else.
pub fn upgraded_stream(upgraded: hyper::upgrade::Upgraded) -> Option<BoxedStream> {
    let parts = auto::upgrade::downcast::<TokioIo<ClientStream<BoxedStream>>>(upgraded).ok()?;
    let (unread, io) = parts.io.into_inner().into_parts();
    Some(Rewind::boxed([parts.read_buf, unread].concat().into(), io))
}

const SLOW_HEAD: &str = "slow-head";

/// Why a connection was closed, as a reason for `telemetry::record_shed_connection`; `None`: it just ended.
fn shed_reason(error: &hyper::Error) -> Option<&'static str> {
    let ours = |error: &h2::Error| error.is_library() && !error.is_io();
    let cause = std::error::Error::source(error).and_then(|cause| cause.downcast_ref::<h2::Error>());
    let io = std::error::Error::source(error).and_then(|cause| cause.downcast_ref::<std::io::Error>()?.get_ref());
    match error {
        error if error.is_timeout() || io.is_some_and(|cause| cause.is::<SlowHead>()) => Some(SLOW_HEAD),
        _ if cause.is_some_and(|cause| ours(cause) && cause.reason() == Some(h2::Reason::ENHANCE_YOUR_CALM)) => {
            Some("resets")
        }
        _ if cause.is_some_and(ours) => Some("protocol"),
        error => Http1ParseError::of(error).map(Http1ParseError::as_str),
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use http_body_util::BodyExt;
    use hyper::client::conn::http2;
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tokio::time::Instant;

    use super::*;
    use crate::http::body;

    #[tokio::test(start_paused = true)]
    async fn an_idle_connection_is_closed_and_one_with_a_slow_response_is_not() {
        let (client_io, server_io) = tokio::io::duplex(64 * 1024);
        let server = tokio::spawn(async move {
            let handle = |_| async {
                tokio::time::sleep(Duration::from_secs(3 * 3600)).await;
                Response::new(body::full("late"))
            };
            serve(Box::new(server_io), &ListenerLimits::default(), &Lifecycle::default(), handler(handle)).await;
        });
        let (mut requests, connection) = http2::handshake(TokioExecutor::new(), TokioIo::new(client_io)).await.unwrap();
        let client = tokio::spawn(connection);
        let request = || Request::get("http://a/").body(body::empty()).unwrap();
        let answer = requests.send_request(request()).await.unwrap();
        assert_eq!(answer.into_body().collect().await.unwrap().to_bytes(), "late");
        let idle = Instant::now();
        server.await.unwrap();
        let idle = idle.elapsed();
        assert!((Duration::from_secs(3600)..Duration::from_secs(3700)).contains(&idle), "{idle:?}");
        client.await.unwrap().unwrap();
        assert!(requests.send_request(request()).await.is_err());
    }

    /// Whether a connection survives 10,000 requests, of which `at_once` are cancelled every 10 ms.
    async fn survives_resets(limits: ListenerLimits, at_once: usize) -> bool {
        let (client_io, server_io) = tokio::io::duplex(64 * 1024);
        let server = tokio::spawn(async move {
            let handle = |_| std::future::pending();
            serve(Box::new(server_io), &limits, &Lifecycle::default(), handler(handle)).await
        });
        let (mut requests, connection) = h2::client::handshake(client_io).await.unwrap();
        tokio::spawn(connection);
        for _ in 0..10_000 / at_once {
            let request = |_| requests.send_request(Request::get("http://a/").body(()).unwrap(), true);
            let _cancelled: Vec<_> = (0..at_once).map(request).collect();
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
        !server.is_finished()
    }

    #[tokio::test(start_paused = true)]
    async fn only_a_flood_of_resets_from_outside_ends_a_connection() {
        assert!(survives_resets(ListenerLimits::default(), 10).await);
        assert!(!survives_resets(ListenerLimits::default(), 100).await);
        assert!(survives_resets(ListenerLimits::for_own_workload(), 100).await);
    }

    /// For how many seconds a connection is served whose client sends these pieces, 4 s apart, and the responses.
    async fn served(pieces: &[&str], closes: bool) -> (u64, String) {
        let (mut client, io) = tokio::io::duplex(4096);
        let server = tokio::spawn(async move {
            let handle = |request: Request<Incoming>| async move {
                let millis = if request.uri() == "/slow" { 100_000 } else { 10 };
                tokio::time::sleep(Duration::from_millis(millis)).await;
                Response::new(body::full(crate::http::target::on_the_wire(&request)))
            };
            let began = Instant::now();
            serve(Box::new(io), &ListenerLimits::default(), &Lifecycle::default(), handler(handle)).await;
            began.elapsed().as_secs()
        });
        for (number, piece) in pieces.iter().enumerate() {
            tokio::time::sleep(Duration::from_secs(if number == 0 { 0 } else { 4 })).await;
            client.write_all(piece.as_bytes()).await.unwrap();
        }
        if closes {
            client.shutdown().await.unwrap();
        }
        let mut responses = String::new();
        client.read_to_string(&mut responses).await.unwrap();
        (server.await.unwrap(), responses)
    }

    #[tokio::test(start_paused = true)]
    async fn a_head_has_ten_seconds_and_an_idle_connection_an_hour() {
        let whole = "GET / HTTP/1.1\r\n\r\n";
        let cases: [(&[&str], u64); 8] = [
            (&["GET / HTTP/1.1\r\nupgrade: x\r\n\r\n", "GET /"], 10),
            (&[], 10),
            (&["P"], 10),
            (&["PRI * HT"], 10),
            (&[whole], 3600),
            (&[whole, "\r\n"], 3600),
            (&[whole, "GET /", " HTTP/1.1\r\n", "a: 1\r\n"], 14),
            (&["GET /slow HTTP/1.1\r\n\r\n", "GET /"], 110),
        ];
        for (pieces, seconds) in cases {
            assert_eq!(served(pieces, false).await.0, seconds, "{pieces:?}");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_client_that_has_closed_gets_a_quick_response_and_no_slow_one() {
        assert!(served(&["GET /quick HTTP/1.1\r\n\r\n"], true).await.1.ends_with("/quick"));
        assert_eq!(served(&["GET /slow HTTP/1.1\r\n\r\n"], true).await, (0, String::new()));
    }

    #[tokio::test(start_paused = true)]
    async fn pipelined_requests_in_pieces_keep_their_own_targets() {
        let pieces = ["GET /?%22 HTTP/1.1\r\n\r\nGET /?\"", " HTTP/1.1\r\n\r\nGET /<", "> HTTP/1.1\r\n\r\n"];
        let (_, responses) = served(&pieces, false).await;
        let bodies: Vec<_> = responses.split("HTTP/1.1 ").filter_map(|response| response.lines().last()).collect();
        assert_eq!(bodies, ["/?%22", "/?\"", "/<>"]);
    }
}
