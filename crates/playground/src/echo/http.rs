//! HTTP/1.1, HTTP/2 and, by content type, gRPC on one port.

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use fleet::echo::pb::echo_server::EchoServer;
use http::{HeaderValue, Request, Response, StatusCode, Version, header};
use http_body_util::{BodyExt, Full, StreamBody};
use hyper::body::Frame;
use hyper::body::Incoming;
use hyper_util::rt::{TokioExecutor, TokioIo, TokioTimer};
use hyper_util::server::conn::auto;
use parking_lot::Mutex;
use tokio::net::TcpStream;
use tokio_util::sync::CancellationToken;
use tonic::body::Body;
use tonic::codegen::Service;

use super::answer::describe;
use super::control::{ResponseOverrides, State, parse_status};
use super::grpc::EchoService;
use super::raw_target::{RawTarget, escape_first};
use super::websocket;

/// Chunk size of a streamed response, in bytes.
const CHUNK: usize = 64 * 1024;
/// Maximum size of the response of `/bytes/<n>`.
const BYTES_MAX: u64 = 16 * 1024 * 1024 * 1024;

pub(super) async fn serve(stream: TcpStream, state: Arc<State>, shutdown: CancellationToken) {
    let Some(Ok((stream, raw))) = shutdown.run_until_cancelled(escape_first(stream)).await else { return };
    let raw = Mutex::new(raw);
    let service = hyper::service::service_fn(move |mut request: Request<Incoming>| {
        let raw = raw.lock().take();
        if let Some(raw) = raw {
            request.extensions_mut().insert(raw);
        }
        let state = state.clone();
        async move { Ok::<_, Infallible>(answer(request, &state).await) }
    });
    let mut builder = auto::Builder::new(TokioExecutor::new());
    builder.http1().timer(TokioTimer::new());
    builder.http2().timer(TokioTimer::new()).max_concurrent_streams(1000).adaptive_window(true);
    let connection = builder.serve_connection_with_upgrades(TokioIo::new(stream), service);
    let mut connection = std::pin::pin!(connection);
    // A client that disconnects is not worth a log line of the application.
    tokio::select! {
        _ = connection.as_mut() => return,
        () = shutdown.cancelled() => {}
    }
    connection.as_mut().graceful_shutdown();
    let _ = connection.await;
}

async fn answer(request: Request<Incoming>, state: &Arc<State>) -> Response<Body> {
    let content_type = request.headers().get(header::CONTENT_TYPE);
    if content_type.is_some_and(|value| value.as_bytes().starts_with(b"application/grpc")) {
        let mut server = EchoServer::new(EchoService { state: state.clone() });
        return match server.call(request).await {
            Ok(response) => response,
            Err(never) => match never {},
        };
    }
    if let Some(key) = websocket::key(request.headers()) {
        return websocket::accept(request, &key);
    }
    let (head, mut body) = request.into_parts();
    let path: Vec<&str> = head.uri.path().trim_matches('/').split('/').collect();
    match path[..] {
        ["control", "seen"] => return json(StatusCode::OK, &state.request_stats()),
        ["control", "metrics"] => {
            let text = format!("echo_requests_total {}\n", state.request_stats().requests);
            return respond(StatusCode::OK, "text/plain; version=0.0.4", Body::new(Full::new(Bytes::from(text))));
        }
        ["control", "fail", count, status] if state.inject_failures(count, status) => {
            return plain(StatusCode::OK, "as you wish");
        }
        ["control", "slow", millis] if state.slow_down(millis) => return plain(StatusCode::OK, "as you wish"),
        ["control", ..] => {
            return plain(StatusCode::BAD_REQUEST, "expected seen, metrics, slow/<ms> or fail/<n>/<status>");
        }
        ["bytes", count] => {
            return match count.parse() {
                Ok(count) if count <= BYTES_MAX => bytes(count),
                _ => plain(StatusCode::BAD_REQUEST, "invalid number of bytes"),
            };
        }
        _ => {}
    }
    let mut body_bytes = 0;
    while let Some(frame) = body.frame().await {
        match frame {
            Ok(frame) => body_bytes += frame.data_ref().map_or(0, |data| data.len() as u64),
            Err(_) => return plain(StatusCode::BAD_REQUEST, "the body is incomplete"),
        }
    }
    let protocol = if head.version == Version::HTTP_2 { "http/2" } else { "http/1.1" };
    let mut answer = describe(&state.whoami, &head, protocol, body_bytes);
    if let Some(RawTarget(raw)) = head.extensions.get() {
        answer.path = String::from_utf8_lossy(&mesh::request::restore_target(&answer.path, raw)).into_owned();
    }
    let failing = state.count(&answer);
    let mut overrides = ResponseOverrides::from_headers(&head.headers);
    match path[..] {
        ["status", code] => match parse_status(code) {
            Some(status) => overrides.status = Some(status),
            None => return plain(StatusCode::BAD_REQUEST, "invalid status code"),
        },
        ["delay", millis] => {
            let Ok(millis) = millis.parse() else {
                return plain(StatusCode::BAD_REQUEST, "invalid number of milliseconds");
            };
            overrides.delay = Duration::from_millis(millis);
        }
        _ => {}
    }
    tokio::time::sleep(overrides.delay + state.queue()).await;
    let mut response = json(failing.or(overrides.status).unwrap_or(StatusCode::OK), &answer);
    response.headers_mut().extend(overrides.headers);
    response
}

fn json(status: StatusCode, answer: &impl serde::Serialize) -> Response<Body> {
    let mut text = serde_json::to_vec(answer).unwrap_or_default();
    text.push(b'\n');
    respond(status, "application/json", Body::new(Full::new(Bytes::from(text))))
}

fn plain(status: StatusCode, text: &'static str) -> Response<Body> {
    respond(status, "text/plain", Body::new(Full::new(Bytes::from_static(text.as_bytes()))))
}

/// Streams `count` bytes without a content length, so that every hop must forward them as they arrive.
fn bytes(count: u64) -> Response<Body> {
    let block = Bytes::from(vec![b'x'; CHUNK]);
    let sizes = (0..count.div_ceil(CHUNK as u64)).map(move |index| {
        let left = count - index * CHUNK as u64;
        usize::try_from(left).unwrap_or(CHUNK).min(CHUNK)
    });
    let frames = sizes.map(move |size| Ok::<_, Infallible>(Frame::data(block.slice(..size))));
    respond(StatusCode::OK, "application/octet-stream", Body::new(StreamBody::new(tokio_stream::iter(frames))))
}

fn respond(status: StatusCode, content_type: &'static str, body: Body) -> Response<Body> {
    let mut response = Response::new(body);
    *response.status_mut() = status;
    response.headers_mut().insert(header::CONTENT_TYPE, HeaderValue::from_static(content_type));
    response
}
