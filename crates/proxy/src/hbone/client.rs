//! Opens flows on an HTTP/2 connection.

use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};

use bytes::Bytes;
use h2::client::ResponseFuture;
use h2::{RecvStream, SendStream};
use http::{HeaderName, HeaderValue, Request, Response, response};
use rustls::AlertDescription;
use tokio::sync::oneshot;

use super::{H2Io, H2Reader, H2Writer};
use crate::http2::{ClientState, H2Client, Receiver};

/// Why a request could not be sent; no byte of it reached the peer's application.
#[derive(Debug, thiserror::Error)]
pub enum RequestError {
    /// The authority or path is invalid.
    #[error("{0:?} is not a valid request target")]
    Target(String),
    /// The connection is going away or gone, perhaps after the peer's TLS alert.
    #[error("the connection accepts no more requests")]
    Connection(#[source] h2::Error, Option<AlertDescription>),
}

/// Why a flow was not accepted.
#[derive(Debug, thiserror::Error)]
pub enum ResponseError {
    /// The peer responded with something else than 2xx; the headers contain the reason.
    #[error("the peer rejected the request with status {}", .0.status.as_u16())]
    Refused(Box<response::Parts>),
    /// The stream or its connection failed before the response, perhaps with the peer's TLS alert.
    #[error("the stream failed before the response")]
    Failed(#[source] h2::Error, Option<AlertDescription>),
    /// The connection's task is gone.
    #[error("the connection ended before the response")]
    Gone,
}

impl ResponseError {
    /// Whether the peer is known to have done nothing with the stream (RFC 9113, section 8.7).
    pub(crate) fn is_refusal(&self) -> bool {
        match self {
            Self::Refused(_) => true,
            // With TLS 1.3 a client learns only now that its certificate is rejected.
            Self::Failed(error, alert) if error.is_io() => alert.is_some(),
            Self::Failed(error, _) => {
                error.is_remote() && (error.is_go_away() || error.reason() == Some(h2::Reason::REFUSED_STREAM))
            }
            Self::Gone => false,
        }
    }

    /// Whether the peer reset the stream. h2 then does not send a response that was still queued.
    pub(crate) fn is_cancellation(&self) -> bool {
        matches!(self, Self::Failed(error, _) if error.is_remote() && error.is_reset() && error.reason() == Some(h2::Reason::CANCEL))
    }
}

impl H2Client {
    /// Opens a flow by CONNECT. The flow takes bytes at once; its reads wait for the response.
    pub async fn connect(
        &self,
        authority: &str,
        headers: Vec<(HeaderName, HeaderValue)>,
    ) -> Result<Connecting, RequestError> {
        let target = || RequestError::Target(authority.to_owned());
        let request = Request::connect(authority).body(()).map_err(|_| target())?;
        if request.uri().authority().is_none() {
            return Err(target());
        }
        self.open(request, headers).await
    }

    /// Opens a flow of UDP datagrams by CONNECT-UDP (RFC 9298), as capsules. The response shows whether the peer accepts it:
    /// to wait for its settings, as RFC 8441 requires, would cost a round trip, and both ends are ours.
    pub async fn connect_udp(
        &self,
        host: &str,
        port: u16,
        mut headers: Vec<(HeaderName, HeaderValue)>,
    ) -> Result<Connecting, RequestError> {
        // The colons of an IPv6 address are escaped (RFC 9298, section 2).
        let segment = host.trim_matches(['[', ']']).replace(':', "%3A");
        let target = format!("https://{host}:{port}/.well-known/masque/udp/{segment}/{port}/");
        let request = Request::builder().method(http::Method::CONNECT).uri(&target).body(());
        let mut request = request.map_err(|_| RequestError::Target(target))?;
        request.extensions_mut().insert(h2::ext::Protocol::from_static(super::CONNECT_UDP));
        headers.push((super::CAPSULE_PROTOCOL, HeaderValue::from_static("?1")));
        self.open(request, headers).await
    }

    async fn open(
        &self,
        mut request: Request<()>,
        headers: Vec<(HeaderName, HeaderValue)>,
    ) -> Result<Connecting, RequestError> {
        request.headers_mut().extend(headers);
        let (response, stream) = self.send(request, false).await?;
        let (answer_tx, answer) = oneshot::channel();
        let (body_tx, body) = oneshot::channel();
        self.state.begin_request();
        tokio::spawn(await_answer(response, answer_tx, body_tx, Arc::clone(&self.state)));
        let reader = H2Reader::awaiting(body, Arc::new(self.state.flows.enter()));
        let io = H2Io::join(reader, H2Writer::new(stream).metered(self.state.meter.writer()));
        Ok(Connecting { io, answer: ConnectResponse(answer) })
    }

    /// Sends a GET without a body and waits for the head of its response.
    pub async fn get(&self, path: &str) -> Result<Response<RecvStream>, ResponseError> {
        let request = Request::get(format!("http://isthmus{path}")).body(());
        let request = request.map_err(|_| ResponseError::Gone)?;
        let (response, _stream) = self.send(request, true).await.map_err(|error| match error {
            RequestError::Connection(error, alert) => ResponseError::Failed(error, alert),
            RequestError::Target(_) => ResponseError::Gone,
        })?;
        response.await.map_err(|error| ResponseError::Failed(error, self.state.alert()))
    }

    async fn send(&self, request: Request<()>, end: bool) -> Result<(ResponseFuture, SendStream<Bytes>), RequestError> {
        let failed = |error| RequestError::Connection(error, self.state.alert());
        let mut requests = self.requests.clone().ready().await.map_err(failed)?;
        requests.send_request(request, end).map_err(failed)
    }
}

/// Waits for the response of one flow, so that it makes progress whether or not anyone polls for it.
async fn await_answer(
    response: ResponseFuture,
    result_sender: oneshot::Sender<Result<response::Parts, ResponseError>>,
    mut body: oneshot::Sender<Receiver>,
    connection: Arc<ClientState>,
) {
    let result = tokio::select! {
        // Poll the response first. A refusal also ends the flow, and the refusal must not be lost, because it decides
        // whether another attempt is made.
        biased;
        response = response => response,
        // The flow was dropped; dropping the response too lets h2 forget the stream.
        () = body.closed() => return,
    };
    // The receiver may be gone: the flow's reads tell enough.
    let _ = result_sender.send(match result {
        Err(error) => Err(ResponseError::Failed(error, connection.alert())),
        Ok(response) => {
            connection.unanswered.count_response();
            let (parts, received) = response.into_parts();
            if parts.status.is_success() {
                let _ = body.send(Receiver::of_flow(received, &connection.meter));
                Ok(parts)
            } else {
                Err(ResponseError::Refused(Box::new(parts)))
            }
        }
    });
}

/// A flow that was requested.
#[derive(Debug)]
pub struct Connecting {
    /// Takes bytes at once; reads yield what follows a positive response, and fail after a negative one.
    pub io: H2Io,
    /// Resolves with the response's head. Need not be polled for `io` to work.
    pub answer: ConnectResponse,
}

/// Waits for the response to a CONNECT.
#[derive(Debug)]
pub struct ConnectResponse(oneshot::Receiver<Result<response::Parts, ResponseError>>);

impl Future for ConnectResponse {
    type Output = Result<response::Parts, ResponseError>;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        Pin::new(&mut self.0).poll(cx).map(|answer| answer.unwrap_or(Err(ResponseError::Gone)))
    }
}
