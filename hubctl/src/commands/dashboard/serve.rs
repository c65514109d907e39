//! The console's HTTP server.

use std::convert::Infallible;
use std::rc::Rc;
use std::time::Duration;

use admin_api::Failure;
use anyhow::Result;
use http::header::{ALLOW, CONTENT_TYPE, LOCATION};
use http::{HeaderValue, Request, Response, StatusCode};
use http_body_util::combinators::UnsyncBoxBody;
use http_body_util::{BodyExt as _, Full, StreamBody};
use hyper::body::{Bytes, Frame, Incoming};
use hyper_util::rt::{TokioIo, TokioTimer};
use serde_json::Value;
use tokio::net::TcpListener;
use tokio::sync::mpsc;

use super::access::{Access, Verdict};
use super::api::{Api, Refusal, Reply};
use super::assets;

type Body = UnsyncBoxBody<Bytes, Infallible>;

/// On every response. The page may load only its own files, and no other page may embed them.
const HEADERS: [(&str, &str); 5] = [
    ("content-security-policy", "default-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"),
    ("cross-origin-resource-policy", "same-origin"),
    ("x-content-type-options", "nosniff"),
    ("referrer-policy", "no-referrer"),
    ("cache-control", "no-store"),
];
/// The longest request line with its headers, in bytes.
const HEAD_MAX: usize = 64 * 1024;
/// The pause after a failed `accept`, usually for lack of file descriptors.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);

/// Serves forever, on this thread.
pub(super) async fn run(listener: TcpListener, access: Access, api: Api) -> Result<()> {
    let shared = Rc::new((access, api));
    let accept = async {
        loop {
            let Ok((stream, _)) = listener.accept().await else {
                tokio::time::sleep(ACCEPT_PAUSE).await;
                continue;
            };
            let _ = stream.set_nodelay(true);
            let shared = Rc::clone(&shared);
            let service = hyper::service::service_fn(move |request| {
                let shared = Rc::clone(&shared);
                Box::pin(async move { respond(&shared.0, &shared.1, &request).await })
            });
            let mut http = hyper::server::conn::http1::Builder::new();
            // With a timer, hyper closes connections that send no complete request.
            http.timer(TokioTimer::new()).max_buf_size(HEAD_MAX);
            tokio::task::spawn_local(http.serve_connection(TokioIo::new(stream), service));
        }
    };
    tokio::task::LocalSet::new().run_until(accept).await
}

async fn respond(access: &Access, api: &Api, request: &Request<Incoming>) -> Result<Response<Body>> {
    let (path, query) = (request.uri().path(), request.uri().query().unwrap_or_default());
    let refuse = |status, error, hint| failure(path, status, &Failure::new(error, hint));
    let reopen = "open the whole address that `hubctl dashboard` printed";
    let mut response = match access.check(request.method(), request.uri(), request.headers()) {
        Verdict::Foreign => {
            refuse(StatusCode::FORBIDDEN, "the request is for another host or from another site", reopen)?
        }
        Verdict::Unauthorized => refuse(StatusCode::UNAUTHORIZED, "the token is missing or wrong", reopen)?,
        Verdict::NotReadOnly => {
            let mut response = refuse(StatusCode::METHOD_NOT_ALLOWED, "the console is read-only", "use GET")?;
            response.headers_mut().insert(ALLOW, HeaderValue::from_static("GET, HEAD"));
            response
        }
        Verdict::Redirect(location) => {
            Response::builder().status(StatusCode::SEE_OTHER).header(LOCATION, location).body(Body::default())?
        }
        Verdict::File => match assets::find(path) {
            Some((media_type, content)) => whole(StatusCode::OK, media_type, content)?,
            None => refuse(StatusCode::NOT_FOUND, "the console has no such page", reopen)?,
        },
        Verdict::Allowed => match Box::pin(api.answer(path, query)).await {
            Ok(Reply::Document(json)) => whole(StatusCode::OK, "application/json", json.into())?,
            Ok(Reply::Tap(items)) => {
                Response::builder().header(CONTENT_TYPE, "text/event-stream").body(events(items))?
            }
            Err(Refusal { status, failure: why }) => failure(path, status, &why)?,
        },
    };
    for (name, value) in HEADERS {
        response.headers_mut().insert(name, HeaderValue::from_static(value));
    }
    Ok(response)
}

/// JSON for the page's requests, and text for a person who opened an address.
fn failure(path: &str, status: StatusCode, failure: &Failure) -> Result<Response<Body>> {
    if path.starts_with("/api/") {
        return whole(status, "application/json", serde_json::to_vec(failure)?.into());
    }
    let text = format!("error: {}\nhint: {}\n", failure.error, failure.hint.as_deref().unwrap_or_default());
    whole(status, "text/plain; charset=utf-8", text.into())
}

fn whole(status: StatusCode, media_type: &str, content: Bytes) -> Result<Response<Body>> {
    Ok(Response::builder().status(status).header(CONTENT_TYPE, media_type).body(Full::new(content).boxed_unsync())?)
}

/// Server-sent events. When the browser leaves, the receiver is dropped, which ends the tap.
fn events(items: mpsc::Receiver<Value>) -> Body {
    let frames = futures_util::stream::unfold(items, |mut items| async move {
        let json = items.recv().await?;
        Some((Ok(Frame::data(Bytes::from(format!("data: {json}\n\n")))), items))
    });
    StreamBody::new(frames).boxed_unsync()
}
