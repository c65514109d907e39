//! Serves HTTP on one stream of any kind, within limits and with a graceful end.

mod activity;
mod client_stream;
mod current_request;
mod handler;
mod http1;
mod http2;
mod outbox;
mod parse_error;
mod request_body;

use std::io;
use std::pin::{Pin, pin};
use std::task::{Context, Waker};

use telemetry::record_shed_connection;
use tokio::io::AsyncWrite;

use crate::http::body::chain;
use crate::io::listen::{Lifecycle, ListenerLimits};
use crate::io::stream::{BoxFuture, BoxedStream};
use crate::io::when_woken::when_woken;
use activity::Activity;
use client_stream::{ClientStream, SlowHead};
pub(crate) use handler::Reset;
pub use handler::{ErrorHeaders, Handler, handler};
pub use http1::upgraded_stream;
pub use parse_error::Http1ParseError;

/// Serves HTTP/1.1 and HTTP/2 with prior knowledge, detected by the first bytes, until the client closes or the last
/// request after draining is answered. A connection without requests is closed after the idle timeout. `Some`: it ended
/// because the client sent a malformed request, which has been answered.
pub fn serve<'a>(
    io: BoxedStream,
    limits: &'a ListenerLimits,
    life: &'a Lifecycle,
    handle: Handler,
) -> BoxFuture<'a, Option<Http1ParseError>> {
    Box::pin(serve_connection(io, limits, life, handle, None, None))
}

/// Serves a connection as [`serve`] does, and also drains this one connection when `closing` resolves.
pub(crate) fn serve_until<'a>(
    io: BoxedStream,
    limits: &'a ListenerLimits,
    life: &'a Lifecycle,
    handle: Handler,
    closing: BoxFuture<'a, ()>,
) -> BoxFuture<'a, Option<Http1ParseError>> {
    Box::pin(serve_connection(io, limits, life, handle, None, Some(closing)))
}

/// Like [`serve`], with headers for the listener's own error responses.
pub fn serve_with_error_headers<'a>(
    io: BoxedStream,
    limits: &'a ListenerLimits,
    life: &'a Lifecycle,
    handle: Handler,
    error_headers: ErrorHeaders,
) -> BoxFuture<'a, Option<Http1ParseError>> {
    Box::pin(serve_connection(io, limits, life, handle, Some(error_headers), None))
}

async fn serve_connection(
    io: BoxedStream,
    limits: &ListenerLimits,
    life: &Lifecycle,
    handle: Handler,
    error_headers: Option<ErrorHeaders>,
    closing: Option<BoxFuture<'_, ()>>,
) -> Option<Http1ParseError> {
    let activity = Activity::new();
    let mut io = ClientStream::new(io, limits.header_timeout, activity.clone());
    io.error_headers = error_headers;
    let untimed = io.untimed.clone();
    let idle = async {
        // Where a slow head cannot be told from idling, the shorter time counts.
        if untimed.run_until_cancelled(activity.idle(limits.idle_timeout)).await.is_none() {
            activity.idle(limits.header_timeout).await;
        }
    };

    let closing = async {
        let Some(closing) = closing else { return idle.await };
        tokio::select! {
            () = idle => {}
            () = closing => {}
        }
    };
    let mut drain = pin!(when_woken(life.draining.run_until_cancelled(closing)));

    let detected = tokio::select! {
        biased;
        detected = io.detect_http2() => Some(detected),
        _ = &mut drain => None,
    };
    if !matches!(detected, Some(Ok(_))) {
        // No request has begun, so nothing is cut off. Browsers and pools open such connections ahead of time.
        let _ = Pin::new(&mut io).poll_shutdown(&mut Context::from_waker(Waker::noop()));
    }
    let error = match detected? {
        Err(error) => ConnectionError::Detection(error),
        Ok(false) => ConnectionError::Http1(Box::pin(http1::serve(io, activity.clone(), handle, drain)).await.err()?),
        Ok(true) => tokio::select! {
            served = Box::pin(http2::serve(io, limits, activity.clone(), handle, drain)) => {
                ConnectionError::Http2(served.err()?)
            }
            () = when_woken(activity.reset_flood()), if !limits.is_own_workload => ConnectionError::ResetFlood,
        },
    };
    tracing::debug!(error = chain(&error), "HTTP connection failed");
    if let Some(reason) = error.shed_reason() {
        record_shed_connection(limits.listener, reason);
    }
    let ConnectionError::Http1(error) = error else { return None };
    Http1ParseError::of(&error)
}

#[derive(Debug, thiserror::Error)]
enum ConnectionError {
    #[error(transparent)]
    Detection(io::Error),
    #[error(transparent)]
    Http1(hyper::Error),
    #[error(transparent)]
    Http2(h2::Error),
    #[error("the client resets too many requests")]
    ResetFlood,
}

impl ConnectionError {
    /// Why the connection was closed, as a reason for `telemetry::record_shed_connection`; `None`: it just ended.
    fn shed_reason(&self) -> Option<&'static str> {
        let slow_head = |error: &io::Error| error.get_ref()?.is::<SlowHead>().then_some("slow-head");
        match self {
            Self::Detection(error) => slow_head(error),
            Self::Http1(error) => std::error::Error::source(error)
                .and_then(|cause| slow_head(cause.downcast_ref()?))
                .or_else(|| Http1ParseError::of(error).map(Http1ParseError::as_str)),
            Self::Http2(error) => crate::http2::shed_reason(error),
            Self::ResetFlood => Some("resets"),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use http::{Request, Response};
    use http_body_util::BodyExt;
    use hyper::client::conn::http2;
    use hyper_util::rt::{TokioExecutor, TokioIo};
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tokio::time::Instant;

    use super::*;
    use crate::http::body::{self, Body};
    use crate::overload::{Cost, Resource, Shares, Source};

    #[tokio::test(start_paused = true)]
    async fn an_idle_connection_is_closed_and_one_with_a_slow_response_is_not() {
        let (client_io, server_io) = tokio::io::duplex(64 * 1024);
        let server = telemetry::spawn(async move {
            let handle = |_| async {
                tokio::time::sleep(Duration::from_secs(3 * 3600)).await;
                Response::new(body::full("late"))
            };
            serve(Box::new(server_io), &ListenerLimits::default(), &Lifecycle::default(), handler(handle)).await;
        });
        let (mut requests, connection) = http2::handshake(TokioExecutor::new(), TokioIo::new(client_io)).await.unwrap();
        let client = telemetry::spawn(connection);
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
        let server = telemetry::spawn(async move {
            let handle = |_| std::future::pending();
            serve(Box::new(server_io), &limits, &Lifecycle::default(), handler(handle)).await
        });
        let (mut requests, connection) = h2::client::handshake(client_io).await.unwrap();
        telemetry::spawn(connection);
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

    #[tokio::test(start_paused = true)]
    async fn a_request_that_is_reset_before_it_is_accepted_holds_no_memory() {
        let (mut client, io) = tokio::io::duplex(1 << 20);
        client.write_all(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0").await.unwrap();
        for stream in (1..4000_u32).step_by(2).map(u32::to_be_bytes) {
            let headers = [&b"\0\0\x06\x01\x04"[..], &stream, b"\x83\x86\x84\x01\x01x"].concat();
            let reset = [&b"\0\0\x04\x03\0"[..], &stream, b"\0\0\0\x08"].concat();
            client.write_all(&[headers, reset].concat()).await.unwrap();
        }
        let (handlers, (report, mut reports)) = (std::sync::Arc::new(()), tokio::sync::mpsc::unbounded_channel());
        let handle = handler(move |_| {
            report.send(std::sync::Arc::strong_count(&handlers) - 1).unwrap();
            let alive = handlers.clone();
            async move {
                let _alive = alive;
                std::future::pending().await
            }
        });
        telemetry::spawn(async {
            serve(Box::new(io), &ListenerLimits::default(), &Lifecycle::default(), handle).await
        });
        for _ in 0..2000 {
            assert_eq!(reports.recv().await, Some(0), "handlers of earlier requests");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_response_that_is_not_read_keeps_its_share_and_a_rejection_is_reset() {
        for is_admitted in [true, false] {
            let (client_io, server_io) = tokio::io::duplex(64 * 1024);
            let shares = Shares::new(Cost { bytes: u64::MAX, handles: 2 }, Resource::Flows, Default::default());
            let of_server = shares.clone();
            let handle: Handler = Box::new(move |_, share| {
                if is_admitted {
                    of_server.admit(&share, Source::Own, Cost::FLOW).unwrap();
                }
                Box::pin(async { Response::new(body::full("complete")) })
            });
            telemetry::spawn(async {
                serve(Box::new(server_io), &ListenerLimits::default(), &Lifecycle::default(), handle).await
            });
            let handshake = h2::client::Builder::new().initial_window_size(0).handshake::<_, bytes::Bytes>(client_io);
            let (mut requests, connection) = handshake.await.unwrap();
            telemetry::spawn(connection);
            let (response, _) = requests.send_request(Request::get("http://a/").body(()).unwrap(), true).unwrap();
            let mut body = response.await.unwrap().into_body();
            let is_reset = tokio::time::timeout(Duration::from_secs(30), body.data()).await.is_ok();
            let has_room = shares.open(Source::Own, Cost::FLOW).is_ok();
            assert_eq!((is_reset, has_room), (!is_admitted, !is_admitted));
            drop(body);
            tokio::time::sleep(Duration::from_secs(1)).await;
            assert!(shares.open(Source::Own, Cost::FLOW).is_ok(), "the client has cancelled the request");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn an_http2_client_that_does_not_answer_pings_is_disconnected() {
        let (seconds, _) = served(&["PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0"], false).await;
        assert!((150..=210).contains(&seconds), "{seconds}");
    }

    #[tokio::test(start_paused = true)]
    async fn an_expectation_behind_a_pipelined_request_gets_no_automatic_continue() {
        let (mut client, io) = tokio::io::duplex(64);
        telemetry::spawn(async move {
            let handle = |request: Request<Body>| async move {
                let _withheld = tokio::time::timeout(Duration::from_secs(1), request.into_body().collect()).await;
                Response::new(body::full("x".repeat(1000)))
            };
            serve(Box::new(io), &ListenerLimits::default(), &Lifecycle::default(), handler(handle)).await
        });
        let requests = "GET / HTTP/1.1\r\n\r\nPUT / HTTP/1.1\r\nexpect: 100-continue\r\ncontent-length: 1\r\n\r\n";
        client.write_all(requests.as_bytes()).await.unwrap();
        let mut responses = String::new();
        client.read_to_string(&mut responses).await.unwrap();
        let statuses: Vec<_> = responses.split("HTTP/1.1 ").filter_map(|response| response.get(..3)).collect();
        assert_eq!(statuses, ["200", "200"]);
    }

    /// For how many seconds a connection is served whose client sends these pieces, 4 s apart, and the responses.
    async fn served(pieces: &[&str], closes: bool) -> (u64, String) {
        let (mut client, io) = tokio::io::duplex(4096);
        let server = telemetry::spawn(async move {
            let handle = |request: Request<Body>| async move {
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
        let mut responses = Vec::new();
        client.read_to_end(&mut responses).await.unwrap();
        (server.await.unwrap(), String::from_utf8_lossy(&responses).into_owned())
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

    #[tokio::test]
    async fn a_drain_closes_unused_and_idle_connections_without_a_reset() {
        for request in ["", "GET / HTTP/1.1\r\n\r\n"] {
            let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
            let mut client = dial::Dialer::unmarked().connect(listener.local_addr().unwrap()).await.unwrap();
            let io =
                Box::new(crate::io::socket::Socket::accepted(listener.accept().await.unwrap().0, Default::default()));
            let life = Lifecycle::default();
            let draining = life.draining.clone();
            let handle = handler(|_| async { Response::new(body::empty()) });
            telemetry::spawn(async move { serve(io, &ListenerLimits::default(), &life, handle).await });
            if !request.is_empty() {
                client.write_all(request.as_bytes()).await.unwrap();
                client.read_u8().await.unwrap();
            }
            draining.cancel();
            client.read_to_end(&mut Vec::new()).await.unwrap();
        }
    }
}
