//! The server side: passes every stream to a handler before the response.

use std::future::Future;
use std::sync::Arc;

use bytes::Bytes;
use h2::server::SendResponse;
use h2::{Reason, RecvStream};
use http::{HeaderName, HeaderValue, Method, Request, Response, StatusCode};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio_util::sync::CancellationToken;

use super::{H2Io, H2Reader, H2Writer, HandshakeError, Settings};
use crate::http2::{ConnectionMeter, Pings, Receiver, Server, StreamGuard, shed_reason};
use crate::io::when_woken::when_woken;

/// Serves one HTTP/2 connection until the peer ends it, it fails, or — after `drain` — its last stream has ended.
///
/// Every stream's handler runs on a task of its own. `drain` sends GOAWAY; streams that are open continue. Dropping the future
/// ends the connection and thereby all its streams at once. An error after the handshake is not returned: the streams report
/// it.
pub async fn serve<T, H, F>(
    io: T,
    settings: &Settings,
    drain: CancellationToken,
    handler: H,
) -> Result<(), HandshakeError>
where
    T: AsyncRead + AsyncWrite + Unpin + Send + 'static,
    H: Fn(Incoming) -> F + Send + Sync + 'static,
    F: Future<Output = ()> + Send + 'static,
{
    let handshake = tokio::time::timeout(settings.handshake_timeout, Server::handshake(Box::new(io), settings)).await;
    let server = handshake.map_err(|_| HandshakeError::Timeout)?.map_err(HandshakeError::Http2)?;
    let served = server.run(when_woken(drain.cancelled()), |request, respond, connection| {
        let (parts, body) = request.into_parts();
        if settings.follows_keep_alive && parts.method == Method::CONNECT {
            connection.liveness.set_pings(Pings::of_headers(&parts.headers).or(settings.pings));
            connection.meter.read_round_trip_header(&parts.headers);
        }
        let request = Request::from_parts(parts, ());
        let (meter, in_use) = (connection.meter.clone(), Arc::new(connection.streams.enter()));
        tokio::spawn(handler(Incoming { request, body, respond, meter, in_use }));
    });
    if let Err(error) = served.await {
        tracing::debug!(%error, "HTTP/2 connection failed");
        shed_reason(&error).inspect(|reason| telemetry::record_shed_connection(settings.listener, reason));
    }
    Ok(())
}

/// A stream that the peer opened, without a response yet. Dropping it resets the stream.
#[derive(Debug)]
pub struct Incoming {
    /// The head of the request.
    pub request: Request<()>,
    /// What follows it.
    pub body: RecvStream,
    /// Sends the response.
    pub respond: SendResponse<Bytes>,
    pub(crate) meter: ConnectionMeter,
    in_use: Arc<StreamGuard>,
}

impl Incoming {
    /// Whether the stream is for UDP datagrams, as capsules.
    pub fn is_connect_udp(&self) -> bool {
        self.protocol().is_some_and(|protocol| protocol.as_str() == super::CONNECT_UDP)
    }

    /// The protocol that an extended CONNECT requests.
    pub fn protocol(&self) -> Option<&h2::ext::Protocol> {
        self.request.extensions().get()
    }

    /// Responds with 200 and takes the stream as a flow.
    pub fn accept(self, headers: Vec<(HeaderName, HeaderValue)>) -> Result<H2Io, h2::Error> {
        let (_, reader, responder) = self.split();
        Ok(H2Io::join(reader, responder.accept(headers)?))
    }

    /// Responds with `status` and no body. The rest of a request body is discarded.
    pub fn refuse(self, status: StatusCode, headers: Vec<(HeaderName, HeaderValue)>) {
        let (_, _reader, responder) = self.split();
        responder.refuse(status, headers);
    }

    /// Splits the stream, so that its bytes can be read before the response.
    pub fn split(self) -> (Request<()>, H2Reader, Responder) {
        let reader = H2Reader::open(Receiver::of_flow(self.body, &self.meter), Arc::clone(&self.in_use));
        (self.request, reader, Responder { respond: self.respond, _in_use: self.in_use })
    }
}

/// Responds to one stream. Dropping it without a response resets the stream.
#[derive(Debug)]
pub struct Responder {
    respond: SendResponse<Bytes>,
    _in_use: Arc<StreamGuard>,
}

impl Responder {
    /// Responds with 200; what is written follows.
    pub fn accept(mut self, headers: Vec<(HeaderName, HeaderValue)>) -> Result<H2Writer, h2::Error> {
        let stream = self.respond.send_response(response(StatusCode::OK, headers), false)?;
        Ok(H2Writer::new(stream))
    }

    /// Responds with `status` and no body.
    pub fn refuse(mut self, status: StatusCode, headers: Vec<(HeaderName, HeaderValue)>) {
        // Fails only when the peer is gone.
        let _ = self.respond.send_response(response(status, headers), true);
    }

    /// Resets the stream without a response.
    pub fn reset(mut self, reason: Reason) {
        self.respond.send_reset(reason);
    }

    /// Resolves when the peer reset the stream before the response.
    pub async fn abandoned(&mut self) {
        let _ = std::future::poll_fn(|cx| self.respond.poll_reset(cx)).await;
    }
}

fn response(status: StatusCode, headers: Vec<(HeaderName, HeaderValue)>) -> Response<()> {
    let mut response = Response::new(());
    *response.status_mut() = status;
    response.headers_mut().extend(headers);
    response
}
