//! The requests to the control listener. A connection carries one request.

use std::convert::Infallible;
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;

use admin_api::live::{INSTANCE_HEADER, LOG_LEVEL_PATH, TAP_PATH, TAP_SECONDS_MAX, TapOptions};
use bytes::Bytes;
use http::header::CONTENT_TYPE;
use http::{HeaderValue, Method, Request, Response, StatusCode};
use http_body_util::{BodyExt, Either, Full, Limited};
use hyper::body::{Body, Frame, Incoming};
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::{TokioIo, TokioTimer};
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use tokio::net::TcpStream;
use tokio::sync::mpsc;

use crate::log_level;

/// Starts a tap and returns its lines, or says why it cannot.
pub type OpenTap = Box<dyn Fn(TapOptions) -> Result<mpsc::Receiver<Bytes>, String> + Send + Sync>;

/// How long the head of a request may take, and then its body.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);
/// The largest head or body of a request, in bytes.
const REQUEST_MAX: usize = 16 * 1024;
/// How long a connection may last, also if its client stops reading.
const CONNECTION_MAX: Duration = Duration::from_secs(TAP_SECONDS_MAX + 30);

type Answer = Response<Either<Full<Bytes>, Lines>>;
type Rejection = (StatusCode, String);

pub(super) struct Handlers {
    /// The value that requests must have in [`INSTANCE_HEADER`].
    pub(super) instance: String,
    /// `None` in a process that is not a proxy.
    pub(super) tap: Option<OpenTap>,
}

impl Handlers {
    pub(super) async fn serve(&self, stream: TcpStream) {
        let service = service_fn(|request| async {
            let answer = self.answer(request).await;
            Ok::<_, Infallible>(answer.unwrap_or_else(|(status, error)| document(status, &json!({"error": error}))))
        });
        let connection = http1::Builder::new()
            .timer(TokioTimer::new())
            .header_read_timeout(REQUEST_TIMEOUT)
            .max_buf_size(REQUEST_MAX)
            .keep_alive(false)
            .serve_connection(TokioIo::new(stream), service);
        if let Ok(Err(error)) = tokio::time::timeout(CONNECTION_MAX, connection).await {
            tracing::debug!(%error, "a control connection failed");
        }
    }

    async fn answer(&self, request: Request<Incoming>) -> Result<Answer, Rejection> {
        let (head, body) = request.into_parts();
        let body = tokio::time::timeout(REQUEST_TIMEOUT, Limited::new(body, REQUEST_MAX).collect()).await;
        let Ok(Ok(body)) = body else { return Err(invalid("the request is too large or incomplete".to_owned())) };
        // A web page cannot set this header, and neither can someone who only chooses a URL for the application to fetch.
        if head.headers.get(INSTANCE_HEADER).is_none_or(|instance| *instance != *self.instance) {
            let error = format!("{INSTANCE_HEADER} is missing, or is that of another process");
            return Err((StatusCode::MISDIRECTED_REQUEST, error));
        }
        match (&head.method, head.uri.path(), &self.tap) {
            (&Method::POST, LOG_LEVEL_PATH, _) => {
                let level = log_level::change(parse(&body.to_bytes())?).map_err(invalid)?;
                Ok(document(StatusCode::OK, &json!(level)))
            }
            (&Method::POST, TAP_PATH, Some(open)) => {
                let lines = open(parse(&body.to_bytes())?).map_err(|error| (StatusCode::TOO_MANY_REQUESTS, error))?;
                Ok(typed(Either::Right(Lines(lines)), "application/x-ndjson"))
            }
            _ => Err((StatusCode::NOT_FOUND, "not found".to_owned())),
        }
    }
}

fn parse<T: DeserializeOwned>(body: &[u8]) -> Result<T, Rejection> {
    serde_json::from_slice(body).map_err(|error| invalid(format!("invalid request: {error}")))
}

fn invalid(error: String) -> Rejection {
    (StatusCode::BAD_REQUEST, error)
}

fn document(status: StatusCode, value: &Value) -> Answer {
    let mut answer = typed(Either::Left(Full::from(format!("{value}\n"))), "application/json");
    *answer.status_mut() = status;
    answer
}

fn typed(body: Either<Full<Bytes>, Lines>, content_type: &'static str) -> Answer {
    let mut answer = Response::new(body);
    answer.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static(content_type));
    answer
}

/// The body of a tap. Dropping it ends the tap.
struct Lines(mpsc::Receiver<Bytes>);

impl Body for Lines {
    type Data = Bytes;
    type Error = Infallible;

    fn poll_frame(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Result<Frame<Bytes>, Infallible>>> {
        self.0.poll_recv(cx).map(|line| line.map(|line| Ok(Frame::data(line))))
    }
}
